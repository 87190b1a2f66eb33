"""Members with keyrings, a wal-dir and etcd authentication, each in a network namespace, and the operator's commands on them."""

import json
import shutil
import subprocess
import unittest
from pathlib import Path

from tests.lib import machines
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import etcdctl
from tests.lib.processes import BINARY, Process, pintle, temporary_directory

ROOT_USER = "--user=root:secret"


class Host:
    """A network namespace, and a directory for its member's configuration and data."""

    def __init__(self, test, number):
        self.test, self.name = test, f"m{number}"
        self.machine = machines.Machine(number)
        test.addCleanup(self.machine.end)
        self.directory = test.directory / self.name
        self.directory.mkdir()
        self.config, self.keyring = self.directory / "pintle.yaml", self.directory / "keyring"
        self.config.write_text(f"# kept\nkeyring: {self.keyring}\ndata-dir: {self.directory}/data\n"
                               f"wal-dir: {self.directory}/wal\nbcrypt-cost: 4\n")
        self.process = Process(self.name, str(test.directory), self.machine.inside(BINARY, f"--config-file={self.config}"))
        test.addCleanup(self.process.stop)

    def pintle(self, *arguments, status=0):
        done = subprocess.run(self.machine.inside(BINARY, *arguments, f"--config-file={self.config}"), text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=DEADLINE,
                              check=False)
        if status is not None:
            self.test.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def status(self):
        return json.loads(self.pintle("status", "--json", status=None))

    def wait_for_members(self, *names):
        def settled():
            members = self.status()["members"]
            return tuple(each["state"] in ("leader", "follower") and each["name"] for each in members) == names
        wait_for(f"the members {names}", settled)

    def etcdctl(self, *arguments, address=None, **options):
        stem = self.test.directory / "client"
        return etcdctl(f"--cacert={stem}-ca.crt", f"--cert={stem}.crt", f"--key={stem}.key", *arguments,
                       endpoints=f"https://{address or self.machine.address}:2379", **options).stdout

    def value(self):
        return self.etcdctl(ROOT_USER, "get", "key", "--print-value-only").strip()

    def files(self):
        return {path: path.stat().st_mtime_ns for path in self.directory.rglob("*")}

    def certified_hosts(self):
        return (self.directory / "data/fixtures/keyring/etcd.hosts").read_text().split()


@unittest.skipUnless(machines.can_make_them(), "needs root and network namespaces")
class HostsTest(unittest.TestCase):
    def setUp(self):
        self.directory = Path(temporary_directory(self.addCleanup))

    def start_cluster(self):
        hosts = [Host(self, number) for number in (1, 2, 3)]
        for arguments in ([f"{host.name}={host.machine.address},api.example.com" for host in hosts],
                          ["--keyring=m1.keyring", "--etcd-client=client"]):
            pintle("certs", *arguments, cwd=self.directory)
        for host in hosts:
            shutil.move(self.directory / f"{host.name}.keyring", host.keyring)
            host.process.start()
        hosts[0].wait_for_members("m1", "m2", "m3")
        for command in ("put key first", "user add root:secret", "user grant-role root root", "auth enable"):
            hosts[0].etcdctl(*command.split())
        return hosts
