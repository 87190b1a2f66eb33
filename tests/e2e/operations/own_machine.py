"""For tests of commands, which look for members in /proc and /etc."""

import os
import pathlib
import sys

from tests.lib.processes import fetch_etcd, main, run


def contents(*directories: str) -> dict[pathlib.Path, int]:
    return {path: hash(path.is_file() and path.read_bytes())
            for directory in directories for path in pathlib.Path(directory).rglob("*")
            if path.name != "lock"}  # it names the last process that held it


def main_in_namespaces() -> None:
    """Exits with 77 (skipped) if it cannot create them."""
    if os.getpid() != 1:
        unshare = ["unshare", "--net", "--pid", "--kill-child", "--mount-proc", *(["--map-root-user"] if os.geteuid() else [])]
        if run(*unshare, "true", check=False).returncode != 0:
            sys.exit(77)
        fetch_etcd("3.5")  # while there is a network
        os.execvp("unshare", [*unshare, sys.executable, *sys.argv])
    run("ip", "link", "set", "lo", "up")
    # Hides a member that is installed on this machine.
    for installed in filter(os.path.isdir, ("/etc/pintle", "/etc/kubernetes", "/etc/systemd/system", "/run/systemd")):
        run("mount", "-t", "tmpfs", "none", installed)
    main()
