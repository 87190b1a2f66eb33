"""A cluster with members of release 1.1.0, which cannot send single records, repairs itself.

Those members run on segments that this build has written."""

import os

from tests.e2e.faults.damaged_cluster import DATA_LOSS, DamagedCluster
from tests.e2e.faults.full_disk import FullDisk
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import main
from tests.release.upgrade import released


class MixedRepairTest(DamagedCluster, FullDisk):
    def start(self, old):
        for i in old:
            self.cluster.members[i].arguments[0] = released.binary("e7457e30")
        self.cluster.start()

    def repair(self, old, damaged):
        """Returns the members that needed a snapshot."""
        self.start(old)
        for i, key in damaged.items():
            self.flip(i, key)
        self.wait_until_whole()
        return [i for i in self.all if "installed a snapshot" in self.log(i)]

    def test_only_old_peers(self):
        self.assertEqual(self.repair(old=[1, 2], damaged={0: "k10"}), [0])

    def test_all_are_damaged(self):
        self.assertEqual(self.repair(old=[2], damaged={0: "k10", 1: "k20", 2: "k30"}), [2])

    def test_only_the_old_member_has_the_record(self):
        self.assertTrue(self.repair(old=[2], damaged={0: "k10", 1: "k10"}))

    def test_a_snapshot_waits_for_space(self):
        self.start(old=[1, 2])
        ballast = self.fill(self.on_small_disk(0, 128))
        self.wait_for_report(0)
        self.flip(0, "k10")
        self.assertEqual(self.read(0, "k10", serializable=True), DATA_LOSS)
        wait_for("a decision", lambda: "keeping the damaged" in self.log(0) or "rebuilding" in self.log(0))
        self.assertIs(self.read(0, "k30", serializable=True), True)
        os.remove(ballast)
        self.wait_until_whole()

    def lead_beside_an_old_member(self):
        self.start(old=[1])
        self.cluster.gateway(self.cluster.leader()).must("maintenance/transfer-leadership", {"targetID": self.member_id(0)})
        self.cluster.members[2].stop()
        self.flip(0, "k10")

    def test_a_leader_that_takes_writes_while_the_third_member_is_down(self):
        self.lead_beside_an_old_member()

        def is_repaired():
            self.cluster.gateway(1).request("kv/put", {"key": encoded("new")})
            return self.read(0, "k10") is True
        wait_for("the repair", is_repaired)

    def test_an_old_member_that_avoids_leadership(self):
        self.cluster.members[1].arguments.append("--avoid-leadership")
        self.lead_beside_an_old_member()
        wait_for("the repair", lambda: self.read(0, "k10") is True)

    def test_it_keeps_serving_if_the_old_member_is_damaged_too(self):
        self.lead_beside_an_old_member()
        self.flip(1, "k30")
        self.assertEqual(self.read(0, "k10"), DATA_LOSS)
        self.cluster.members[1].wait_for_log("rebuilding the store")
        self.assertNotIn("rebuilding the store", self.log(0))
        self.cluster.members[0].wait_for_log("failed to send a snapshot", times=2)
        self.cluster.gateway(0).put("new", "value")
        self.assertIs(self.read(0, "k30"), True)
        self.restart(2)
        self.wait_until_whole()
        self.assertNotIn("rebuilding the store", self.log(0))


if __name__ == "__main__":
    main()
