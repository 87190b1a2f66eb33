"""A Debian machine with systemd, in namespaces of its own, for tests that install things. Nothing of it outlives the process.

It has its own processes, mounts and network (only loopback), and its disk is in memory. Needs root, cgroup2, and once a
package source, for the archive of the root file system (build/tools/debian-RELEASE.tar).
"""

import itertools
import os
import platform
import shlex
import shutil
import subprocess
import tempfile

from cluster import ClusterError
from tests.lib.deadline import wait_for
from tests.lib.processes import ROOT

SUITES = {12: "bookworm", 13: "trixie"}
ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root",
               "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}
APT = 'APT::Get::Assume-Yes "true";\n'  # what a person would answer
SCRIPT_LIMIT = 900  # a script may download and install packages
# In memory, where a sync for each package costs nothing.
MAKE_BASE = """
. deploy/suite_apt.bash
mount -t tmpfs tmpfs /mnt
TMPDIR=/mnt mmdebstrap --variant=minbase --include=systemd,systemd-sysv,dbus --format=tar "$1" "$0" "$(debian_mirror)"
"""
BOOT = r"""
mount -t tmpfs -o mode=755 tmpfs "$0"
tar -C "$0" -xf "$1"
cd "$0"
mount -t proc proc proc
mount -t sysfs sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
for device in null zero full random urandom tty; do touch dev/$device; mount --bind /dev/$device dev/$device; done
ip link set lo up
pivot_root . mnt
umount -l /mnt
exec env -i container=test /sbin/init
"""


def host_release() -> int:
    """Of Debian: a package that is built here installs only on this one."""
    release = platform.freedesktop_os_release().get("VERSION_ID", "")
    if release not in map(str, SUITES):
        raise ClusterError("this machine is not Debian 12 or 13")
    return int(release)


def base(release: int) -> str:
    """The archive of the root file system, made on first use."""
    archive = os.path.join(ROOT, "build", "tools", f"debian-{release}.tar")
    if not os.path.exists(archive):
        os.makedirs(os.path.dirname(archive), exist_ok=True)
        done = subprocess.run(["unshare", "--mount", "bash", "-ec", MAKE_BASE, archive + ".new", SUITES[release]], cwd=ROOT,
                              capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise ClusterError(f"mmdebstrap failed for Debian {release}: {done.stderr[-2000:]}")
        os.replace(archive + ".new", archive)
    return archive


def cgroup2() -> str:
    """Where the machine we are on has it: alone, or beside the first version."""
    with open("/proc/mounts", encoding="utf-8") as mounts:
        found = [line.split()[1] for line in mounts if line.split()[2] == "cgroup2"]
    if not found:
        raise ClusterError("no cgroup2 here")
    return found[0]


class Machine:
    def __init__(self, release: int) -> None:
        archive = base(release)
        self.place = tempfile.mkdtemp(prefix="pintle-machine-")  # others see it empty
        self.group = os.path.join(cgroup2(), os.path.basename(self.place))
        os.mkdir(self.group)
        enter = f"echo $$ >{shlex.quote(self.group)}/cgroup.procs; exec \"$@\""
        self.process = subprocess.Popen(
            ["bash", "-ec", enter, "enter", "setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--pid", "--ipc", "--uts",
             "--net", "--cgroup", "--propagation", "private", "--fork", "--kill-child", "bash", "-ec", BOOT, self.place, archive],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        try:
            wait_for("systemd", lambda: self.process.poll() is not None or self.up())
            if self.process.poll() is not None:
                raise ClusterError(f"the machine did not start: {self.process.communicate()[1]}")
        except BaseException:
            self.stop()
            raise
        self.root = f"/proc/{self.init()}/root"  # its files, for us; what follows links there (realpath) ends up in ours
        self.write("/etc/apt/apt.conf.d/90test", APT)
        self.write("/etc/hosts", "127.0.0.1 localhost\n::1 localhost\n")
        shutil.copy("/etc/resolv.conf", self.root + "/etc/resolv.conf")

    def up(self) -> bool:
        return bool(self.init()) and self.run("systemctl is-system-running", check=False).strip() in ("running", "degraded")

    def init(self) -> str:
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children", encoding="ascii") as children:
            return children.read().strip()

    def add_address(self, address: str) -> None:
        subprocess.run(["nsenter", "--target", self.init(), "--net", "ip", "address", "add", address + "/32", "dev", "lo"],
                       check=True)

    def write(self, path: str, text: str) -> None:
        with open(self.root + path, "w", encoding="utf-8") as file:
            file.write(text)

    def run(self, script: str, check: bool = True, network: bool = False) -> str:
        """Output of a shell's script, run as root in /root. `network`: with ours, for apt."""
        done = subprocess.run(["nsenter", "--target", self.init(), "--mount", "--pid", "--ipc", "--uts", "--cgroup",
                               *([] if network else ["--net"]), "--wdns=/root", "bash", "-ec", script],
                              env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=SCRIPT_LIMIT, check=False)
        if check and done.returncode != 0:
            raise AssertionError(f"{script}\nended with {done.returncode}:\n{done.stdout}")
        return done.stdout

    def shell(self, commands: str) -> str:
        """Runs commands as in one root shell: exported variables last from call to call. Only apt reaches the outside."""
        output = ""
        for is_apt, lines in itertools.groupby(commands.splitlines(), lambda line: line.startswith("apt ")):
            script = ["touch /run/exported", ". /run/exported", *lines, "export -p >/run/exported"]
            output += self.run("\n".join(script), network=is_apt)
        return output

    def stop(self) -> None:
        if not os.path.exists(self.place):
            return
        self.process.kill()  # and with it everything in its namespaces, files too
        self.process.communicate()
        for folder, _, _ in os.walk(self.group, topdown=False):
            wait_for(f"{folder} to be empty", lambda folder=folder: remove_group(folder))
        os.rmdir(self.place)


def remove_group(folder: str) -> bool:
    try:
        os.rmdir(folder)
    except OSError:
        return False
    return True
