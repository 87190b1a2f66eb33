"""Machines of their own for members: network namespaces on one bridge, with addresses that only they know.

The test itself runs in a namespace without anything else in it, so that nothing is left on the machine, and nothing else is
reached: call enter() first of all, as root.
"""

import contextlib
import ctypes
import os
import subprocess
import sys
from collections.abc import Iterator

from tests.lib.processes import run

NETWORK = "10.77.0."


def can_make_them() -> bool:
    return os.geteuid() == 0 and run("unshare", "--net", "true", check=False).returncode == 0


CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)


def enter() -> None:
    """Into a network namespace with a bridge, where the clients are: 10.77.0.254."""
    if LIBC.unshare(CLONE_NEWNET) != 0:
        sys.exit("unshare: " + os.strerror(ctypes.get_errno()))
    run("ip", "link", "set", "lo", "up")
    run("ip", "link", "add", "hub", "type", "bridge")
    run("ip", "address", "add", NETWORK + "254/24", "dev", "hub")
    run("ip", "link", "set", "hub", "up")


class Machine:
    def __init__(self, number: int) -> None:
        self.number = number
        self.address = f"{NETWORK}{number}"
        # Whoever is in the namespace keeps it; it goes with the last one.
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec sleep infinity"], stdout=subprocess.PIPE)
        assert self.holder.stdout is not None
        self.holder.stdout.readline()
        self.holder.stdout.close()
        self.link = f"m{number}-{self.holder.pid}"
        try:
            run("ip", "link", "add", self.link, "type", "veth", "peer", "name", "eth0", "netns", str(self.holder.pid))
            run("ip", "link", "set", self.link, "master", "hub", "up")
            self.do("ip", "link", "set", "lo", "up")
            self.do("ip", "address", "add", self.address + "/24", "dev", "eth0")
            self.do("ip", "link", "set", "eth0", "up")
        except AssertionError:
            self.end()  # a holder that is left keeps the test's output open, and ctest waits for it
            raise

    def inside(self, *command: str) -> list[str]:
        return ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net", *command]

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """This thread's new sockets are the machine's."""
        with open("/proc/thread-self/ns/net", "rb") as own, open(f"/proc/{self.holder.pid}/ns/net", "rb") as other:
            if LIBC.setns(other.fileno(), CLONE_NEWNET) != 0:
                raise OSError(ctypes.get_errno(), "setns")
            try:
                yield
            finally:
                LIBC.setns(own.fileno(), CLONE_NEWNET)

    def do(self, *command: str) -> None:
        run(*self.inside(*command))

    def cut_from(self, other: "Machine") -> None:
        """What either sends to the other is lost: it goes to a card that nobody has."""
        for one, two in ((self, other), (other, self)):
            one.do("ip", "neighbour", "replace", two.address, "lladdr", "02:00:00:00:00:99", "nud", "permanent", "dev", "eth0")

    def join(self, other: "Machine") -> None:
        for one, two in ((self, other), (other, self)):
            one.do("ip", "neighbour", "delete", two.address, "dev", "eth0")

    def end(self) -> None:
        # The kernel destroys a namespace some time after its last process. Until then the address would still answer.
        run("ip", "link", "delete", self.link, check=False)
        self.holder.kill()
        self.holder.wait()
