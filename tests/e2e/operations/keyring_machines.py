"""A test fixture: three members in network namespaces of their own, started with nothing but their keyrings."""

import os
import shutil
import signal
import subprocess
import tempfile
import unittest

from tests.e2e.harness import deploy, wait_for
from tests.e2e.operations.machine_clients import SecureApi
from tests.lib.machines import Machine, can_make_them


@unittest.skipUnless(can_make_them(), "needs root and network namespaces")
class KeyringMachines(unittest.TestCase):
    """A test sets `writer`, and `etcd` and `access`: the stems of the certificate files for etcdctl and for the API."""

    def setUp(self) -> None:
        self.folder = tempfile.mkdtemp(prefix="pintle-e2e-")
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        self.machines = [self.machine(number) for number in (1, 2, 3)]
        self.pintle("certs", f"--out={self.folder}", *(f"m{m.number}={m.address}" for m in self.machines))
        self.members = {m.number: self.member(m) for m in self.machines}

    def machine(self, number: int) -> Machine:
        machine = Machine(number)
        self.addCleanup(machine.end)
        return machine

    def pintle(self, *arguments: str) -> str:
        done = subprocess.run([deploy.BINARY, *arguments], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def certs(self, kind: str, name: str, *more: str, keyring: str = "m1") -> str:
        self.pintle("certs", f"--keyring={self.folder}/{keyring}.keyring", f"--out={self.folder}/{name}", kind, name, *more)
        return f"{self.folder}/{name}/{name}"

    def member(self, machine: Machine, *more: str) -> deploy.Process:
        name = f"m{machine.number}"
        process = deploy.Process(name, self.folder, machine.inside(
            deploy.BINARY, f"--keyring={self.folder}/{name}.keyring", f"--data-dir={self.folder}/{name}.etcd", *more))
        process.start()
        self.addCleanup(process.stop)
        return process

    def etcdctl(self, *arguments: str) -> str:
        done = subprocess.run(["etcdctl", f"--cacert={self.etcd}-ca.crt", f"--cert={self.etcd}.crt", f"--key={self.etcd}.key",
                               "--endpoints=" + ",".join(f"https://{m.address}:2379" for m in self.machines), *arguments],
                              env={**os.environ, "ETCDCTL_API": "3"}, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def goes_on(self, what: str, more: int = 30) -> None:
        """Clients write on, whatever has just happened."""
        wanted = len(self.writer.made) + more
        wait_for(f"writes after {what}", lambda: len(self.writer.made) >= wanted, 60)

    def wait_ready(self, machine: Machine) -> None:
        api = SecureApi([machine], self.access)
        wait_for("readiness", lambda: deploy.http_get(f"https://{machine.address}:6443/readyz", tls=api.context)[0] == 200, 60)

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
