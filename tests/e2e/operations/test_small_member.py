"""Two members with keyrings and a small third without one, as in docs/two-machines.md."""

import shutil
import signal
from pathlib import Path

from tests.e2e.operations.keyring_machines import KeyringMachines
from tests.lib.deadline import wait_for
from tests.lib.etcd import Gateway
from tests.lib.machines import can_make_them, enter
from tests.lib.member import wait_ready
from tests.lib.pki import issued_tls
from tests.lib.processes import BINARY, Process, main, run


class SmallMemberTest(KeyringMachines):
    def setUp(self):
        super().setUp()
        self.etcd = self.certs("--etcd-client", "operator")
        for number in (3, 1, 2):
            self.wait_for_member(number)
        wait_for("a healthy cluster", lambda: "The cluster is healthy" in self.on_the_small_one("status"))

    def wait_for_member(self, number):
        wait_ready(self.members[number], self.gateway(number).url, tls=issued_tls(self.etcd))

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
        process = Process("m3", self.folder, machine.inside(BINARY, f"--config-file={self.config}"))
        self.addCleanup(process.stop)
        return process

    def gateway(self, number):
        return Gateway(f"https://{self.machines[number - 1].address}:2379", issued_tls(self.etcd))

    def large_leader(self, among=(1, 2)):
        return wait_for("a large member to lead", lambda: [number for number in among if self.gateway(number).is_leader()])[0]

    def on_the_small_one(self, *arguments):
        done = run(*self.machines[2].inside(BINARY, *arguments, f"--config-file={self.config}"), check=False)
        return done.stdout + done.stderr

    def test_each_machine_can_be_lost(self):
        self.assertNotIn("warning", self.on_the_small_one("snapshot", "save", f"{self.folder}/fresh.db"))

        small = self.gateway(3).must("maintenance/status")["header"]["member_id"]
        self.gateway(self.large_leader()).must("maintenance/transfer-leadership", {"targetID": small})
        self.members[3].wait_for_log("because of --avoid-leadership")
        self.large_leader()

        for lost in (1, 2, 3):
            self.members[lost].stop(signal.SIGKILL)
            leader = self.large_leader([number for number in (1, 2) if number != lost])
            self.gateway(leader).put(f"without-{lost}", "x")
            self.members[lost].start()
            self.wait_for_member(lost)
            self.assertEqual(self.gateway(lost).get(f"without-{lost}"), b"x")

        for number in (1, 2):
            self.members[number].stop(signal.SIGKILL)
        saved = self.on_the_small_one("snapshot", "save", f"{self.folder}/stale.db")
        self.assertIn("Snapshot saved", saved)
        self.assertIn("may lack acknowledged writes", saved)

    def test_the_small_machine_is_replaced_at_another_address(self):
        self.members[3].stop(signal.SIGKILL)
        self.large_leader()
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
