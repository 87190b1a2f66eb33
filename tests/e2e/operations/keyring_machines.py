"""A test fixture: three members in network namespaces of their own, started with nothing but their keyrings."""

import shutil
import signal
import unittest

from tests.lib.deadline import wait_for
from tests.lib.etcd import etcdctl
from tests.lib.machines import Machine, can_make_them
from tests.lib.member import wait_ready
from tests.lib.pki import client_tls
from tests.lib.processes import BINARY, Process, pintle, temporary_directory


@unittest.skipUnless(can_make_them(), "needs root and network namespaces")
class KeyringMachines(unittest.TestCase):
    """A test sets `writer`, and `etcd` and `access`: the stems of the certificate files for etcdctl and for the API."""

    def setUp(self) -> None:
        self.folder = temporary_directory(self.addCleanup)
        self.machines = [self.machine(number) for number in (1, 2, 3)]
        self.pintle("certs", f"--out={self.folder}", *(f"m{m.number}={m.address}" for m in self.machines))
        self.members = {m.number: self.member(m) for m in self.machines}

    def machine(self, number: int) -> Machine:
        machine = Machine(number)
        self.addCleanup(machine.end)
        return machine

    def pintle(self, *arguments: str) -> str:
        return pintle(*arguments).stdout

    def certs(self, kind: str, name: str, *more: str, keyring: str = "m1") -> str:
        self.pintle("certs", f"--keyring={self.folder}/{keyring}.keyring", f"--out={self.folder}/{name}", kind, name, *more)
        return f"{self.folder}/{name}/{name}"

    def member(self, machine: Machine, *more: str) -> Process:
        name = f"m{machine.number}"
        process = Process(name, self.folder, machine.inside(
            BINARY, f"--keyring={self.folder}/{name}.keyring", f"--data-dir={self.folder}/{name}.etcd", *more))
        process.start()
        self.addCleanup(process.stop)
        return process

    def etcdctl(self, *arguments: str) -> str:
        return etcdctl(f"--cacert={self.etcd}-ca.crt", f"--cert={self.etcd}.crt", f"--key={self.etcd}.key", *arguments,
                       endpoints=",".join(f"https://{m.address}:2379" for m in self.machines)).stdout

    def goes_on(self, what: str, more: int = 30) -> None:
        """Clients write on, whatever has just happened."""
        wanted = len(self.writer.made) + more
        wait_for(f"writes after {what}", lambda: len(self.writer.made) >= wanted)

    def wait_ready(self, machine: Machine) -> None:
        wait_ready(self.members[machine.number], f"https://{machine.address}:2379", f"https://{machine.address}:6443",
                   client_tls((f"{self.etcd}.crt", f"{self.etcd}.key")), f"{self.folder}/m{machine.number}.etcd")

    def replace_the_third(self) -> None:
        lost = self.machines.pop()
        self.members[lost.number].stop(signal.SIGKILL)
        lost.end()
        shutil.rmtree(f"{self.folder}/m3.etcd")
        self.goes_on("a machine was lost")
        listed = self.etcdctl("member", "list")
        self.etcdctl("member", "remove", next(line.split(",")[0] for line in listed.splitlines() if ", m3," in line))
        new = self.machine(4)
        self.pintle("certs", f"--keyring={self.folder}/m1.keyring", f"--out={self.folder}", f"m4={new.address}")
        self.etcdctl("member", "add", "m4", f"--peer-urls=https://{new.address}:2380")
        self.members[4] = self.member(new, "--initial-cluster-state=existing")
        self.wait_ready(new)
        self.machines.append(new)
