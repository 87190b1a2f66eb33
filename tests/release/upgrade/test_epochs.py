"""Disks that are rolled back to before the feature level rose, or to release 1.2.0, have no epochs to compare."""

from tests.e2e.operations import two_histories as histories
from tests.e2e.undo.archived_cluster import ArchiveTest
from tests.lib.deadline import wait_for
from tests.lib.processes import BINARY, main
from tests.release.upgrade import released


class EpochsTest(ArchiveTest):
    def setUp(self) -> None:
        super().setUp()
        self.previous = released.binary(released.LAST_OF_LEVEL_5)
        self.cluster = self.new_cluster(3)
        for program in (self.previous, BINARY):
            self.cluster.stop()
            for member in self.cluster.members:
                member.arguments[0] = program
            histories.start(self.cluster, 0, 1, 2)
        histories.copy_other_disks(self.cluster)

    def finish(self) -> None:
        wait_for("the level to rise", lambda: histories.command(self.cluster, "upgrade", "finish").returncode == 0)

    def assert_first_member_yields(self) -> None:
        self.cluster.start_member(0)
        wait_for("m1 to yield", lambda: self.cluster.members[0].pid() is None)
        self.assertIn("two histories met", self.cluster.members[0].log())

    def test_a_member_with_epochs_yields_to_a_quorum_without(self) -> None:
        self.finish()
        histories.roll_others_back(self.cluster)
        self.assert_first_member_yields()

    def test_it_yields_to_the_previous_release_which_reads_its_files(self) -> None:
        histories.roll_others_back(self.cluster, self.previous)
        self.assert_first_member_yields()
        refusals = self.cluster.members[0].log().count("two histories met")
        self.cluster.members[0].arguments[0] = self.previous
        self.assert_first_member_yields()
        self.assertGreater(self.cluster.members[0].log().count("two histories met"), refusals)

    def test_disks_from_before_the_rise_catch_up_without_setting_data_aside(self) -> None:
        self.finish()
        self.cluster.gateway(0).put("later", "v")
        histories.roll_back(self.cluster, 1)
        histories.start(self.cluster, 1)
        self.assertEqual(self.cluster.gateway(1).get("later"), b"v")
        self.assertNotIn("aside", self.cluster.members[1].log())


if __name__ == "__main__":
    main()
