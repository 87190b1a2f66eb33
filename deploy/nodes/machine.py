"""A machine: a root directory, cgroups, and mount, UTS, IPC, network, PID and cgroup namespaces.

Programs keep their default paths in it. When its process 1 is killed, the kernel removes its processes, mounts and links."""

import contextlib
import os
import shlex
import signal
import zlib
from pathlib import Path

from cluster import ClusterError, Process

from .cgroups import Cgroups
from .commands import retry, run
from .requirements import Tools

INIT = str(Path(__file__).resolve().with_name("machine-init"))
ENVIRONMENT = {"HOME": "/root", "PATH": "/opt/bin:/opt/kubernetes:/usr/sbin:/usr/bin"}


class Machine:
    def __init__(self, parent: Path, name: str) -> None:
        self.name = name
        self.directory = parent.resolve() / name
        self.root = self.directory / "root"
        self.cgroups = Cgroups(self.directory / "cgroups")
        # The outer unshare stays out of the machine's cgroups, and exits after everything inside has.
        self.process = Process("init", str(self.directory), [
            "unshare", "--mount", "--uts", "--ipc", "--net", "--pid", "--fork", "--kill-child",
            *self.cgroups.join_command(), "unshare", "--cgroup", INIT, str(self.directory)])

    def pid(self) -> int | None:
        """The host's PID of the machine's process 1."""
        outer = self.process.pid()
        try:
            return int(Path(f"/proc/{outer}/task/{outer}/children").read_text()) if outer else None
        except (OSError, ValueError):
            return None

    def running(self) -> bool:
        try:
            return Path(f"/proc/{self.pid()}/comm").read_text() == "catatonit\n"
        except OSError:
            return False

    def start(self, tools: Tools) -> None:
        if self.running():
            return
        self.stop()  # what an interrupted start or a reboot left
        self.root.mkdir(parents=True, exist_ok=True)
        self.cgroups.create(f"pintle-{zlib.crc32(bytes(self.directory)):08x}-{self.name}")
        self.process.start({**ENVIRONMENT, "DEBIAN_ROOT": tools.root, "KUBERNETES": tools.kubernetes})
        retry(f"{self.name} to boot", lambda: self.running() or self.process.pid() is None)
        if not self.running():
            raise ClusterError(f"{self.name} did not boot:\n{self.process.log_tail()}")

    def stop(self) -> bool:
        """Like a power cut. True if the machine was running."""
        pid = self.pid()
        if pid is None:
            self.process.stop(signal.SIGKILL)
        else:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        self.cgroups.remove()
        retry(f"{self.name} to stop", lambda: self.process.pid() is None)
        return pid is not None

    def command(self, *command: str) -> list[str]:
        """The host's command line that runs `command` in the machine. Start it with ENVIRONMENT."""
        if not self.running():
            raise ClusterError(f"{self.name} is not running")
        return [*self.cgroups.join_command(), "nsenter", f"--target={self.pid()}", "--mount", "--uts", "--ipc", "--net",
                "--pid", "--cgroup", *command]

    def run(self, *command: str, stdin: str = "", timeout: float = 120) -> str:
        return run(self.command(*command), stdin, ENVIRONMENT, timeout, name=f"on {self.name}: {shlex.join(command)}")

    def path(self, path: str) -> Path:
        """The host's path of a file on the machine's disk."""
        return self.root / path.lstrip("/")

    def write(self, path: str, text: str, mode: int = 0o600) -> None:
        target = self.path(path)
        target.parent.mkdir(parents=True, exist_ok=True)
        target.write_text(text)
        target.chmod(mode)

    def daemon_pid(self, name: str) -> str | None:
        """The PID inside the machine, if the daemon is running."""
        inside = Path(f"/proc/{self.pid()}/root")
        try:
            pid = (inside / f"run/{name}.pid").read_text().strip()
        except OSError:
            return None
        return pid if pid and (inside / "proc" / pid).exists() else None

    def start_daemon(self, name: str, *arguments: str) -> None:
        """Does nothing if it is running. Its log is /var/log/NAME.log."""
        if self.daemon_pid(name) is None:
            # A shell's background job ignores SIGINT and SIGQUIT, and containers would inherit that.
            script = 'env --default-signal setsid "$0" "$@" </dev/null >>"/var/log/$0.log" 2>&1 & echo $! >"/run/$0.pid"'
            self.run("sh", "-c", script, name, *arguments)

    def stop_daemon(self, name: str) -> None:
        if pid := self.daemon_pid(name):
            self.run("sh", "-c", f"kill {pid}")
            retry(f"{name} on {self.name} to exit", lambda: self.daemon_pid(name) is None)

    def log_tail(self, name: str, lines: int = 5) -> str:
        log = self.path(f"/var/log/{name}.log")
        return "\n".join(log.read_text(errors="replace").splitlines()[-lines:]) if log.exists() else ""

    def check_daemon(self, name: str) -> None:
        if self.daemon_pid(name) is None:
            raise ClusterError(f"{name} on {self.name} has exited; the end of its log:\n{self.log_tail(name)}")
