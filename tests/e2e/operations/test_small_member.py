"""Two members with keyrings and a small third without one, as in docs/two-machines.md."""

import json
import shutil
import signal
import subprocess
from pathlib import Path

from tests.e2e.harness import deploy, main, wait_for
from tests.e2e.operations.keyring_machines import KeyringMachines
from tests.lib.machines import can_make_them, enter


class SmallMemberTest(KeyringMachines):
    def member(self, machine, *more):
        if machine.number != 3:
            return super().member(machine, *more)
        process = self.small_member(machine)
        process.start()
        return process

    def small_member(self, machine):
        self.pintle("certs", f"--keyring={self.folder}/m3.keyring", "--small-member", f"--out={self.folder}/m3")
        Path(self.folder, "m3.keyring").unlink()
        self.config = Path(self.folder, "m3", "pintle.yaml")
        text = self.config.read_text().replace("/etc/pintle", f"{self.folder}/m3")
        text = text.replace("/var/lib/pintle", f"{self.folder}/m3.etcd")
        self.config.write_text(text + f"memory-limit-bytes: {128 << 20}\n")
        process = deploy.Process("m3", self.folder, machine.inside(deploy.BINARY, f"--config-file={self.config}"))
        self.addCleanup(process.stop)
        return process

    def ask(self, number, *arguments):
        return subprocess.run(["etcdctl", f"--cacert={self.etcd}-ca.crt", f"--cert={self.etcd}.crt", f"--key={self.etcd}.key",
                               f"--endpoints=https://{self.machines[number - 1].address}:2379", "--dial-timeout=1s", *arguments],
                              capture_output=True, text=True, check=False)

    def status(self, number):
        done = self.ask(number, "endpoint", "status", "-w", "json")
        return json.loads(done.stdout)[0]["Status"] if done.returncode == 0 else {}

    def leads(self, number):
        status = self.status(number)
        return bool(status) and status.get("leader") == status["header"]["member_id"]

    def large_leader(self, among=(1, 2)):
        return wait_for("a large member to lead", lambda: next(filter(self.leads, among), None))

    def on_the_small_one(self, *arguments):
        return subprocess.run(self.machines[2].inside(deploy.BINARY, *arguments, f"--config-file={self.config}"),
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout

    def test_each_machine_can_be_lost(self):
        self.etcd = self.certs("--etcd-client", "operator")
        wait_for("a healthy cluster", lambda: "The cluster is healthy" in self.on_the_small_one("status"))
        self.assertNotIn("warning", self.on_the_small_one("snapshot", "save", f"{self.folder}/fresh.db"))

        moved = self.ask(self.large_leader(), "move-leader", f"{self.status(3)['header']['member_id']:x}")
        self.assertEqual(moved.returncode, 0, moved.stderr)
        self.large_leader()
        self.assertIn("because of --avoid-leadership", self.members[3].log_tail(100))

        for lost in (1, 2, 3):
            self.members[lost].stop(signal.SIGKILL)
            leader = self.large_leader([number for number in (1, 2) if number != lost])
            self.assertEqual(self.ask(leader, "put", f"without-{lost}", "x").returncode, 0)
            self.members[lost].start()
            wait_for("the member to catch up", lambda lost=lost: "x" in self.ask(lost, "get", f"without-{lost}").stdout)

        for number in (1, 2):
            self.members[number].stop(signal.SIGKILL)
        saved = self.on_the_small_one("snapshot", "save", f"{self.folder}/stale.db")
        self.assertIn("Snapshot saved", saved)
        self.assertIn("may lack acknowledged writes", saved)

    def test_the_small_machine_is_replaced_at_another_address(self):
        self.etcd = self.certs("--etcd-client", "operator")
        wait_for("a healthy cluster", lambda: "The cluster is healthy" in self.on_the_small_one("status"))
        self.members[3].stop(signal.SIGKILL)
        for directory in ("m3", "m3.etcd"):
            shutil.rmtree(f"{self.folder}/{directory}")
        new = self.machines[2] = self.machine(4)
        self.pintle("certs", f"--keyring={self.folder}/m1.keyring", f"--out={self.folder}", f"m3={new.address}")
        process = self.small_member(new)
        self.assertIn("Start m3 now", self.on_the_small_one("member", "replace", "m3"))
        process.start()
        wait_for("a healthy cluster", lambda: "The cluster is healthy" in self.on_the_small_one("status"))


if __name__ == "__main__":
    if can_make_them():
        enter()
    main()
