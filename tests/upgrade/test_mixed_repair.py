"""A cluster with members of release 1.1.0, which cannot send single records, repairs itself.

Those members run on segments that this build has written."""

from tests.e2e.faults.damaged_cluster import DamagedCluster
from tests.lib.processes import main
from tests.upgrade import released


class MixedRepairTest(DamagedCluster):
    def repair(self, old, damaged):
        """Returns the members that needed a snapshot."""
        for i in old:
            self.cluster.members[i].arguments[0] = released.binary("e7457e30")
        self.cluster.start()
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


if __name__ == "__main__":
    main()
