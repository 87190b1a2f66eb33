"""What a member does when its history and the cluster's have forked, or can no longer be compared."""

import shutil
from pathlib import Path

from tests.e2e.operations import two_histories as histories
from tests.e2e.undo.archived_cluster import ArchiveTest
from tests.lib.deadline import wait_for
from tests.lib.processes import main, pintle


class Epochs(ArchiveTest):
    def setUp(self) -> None:
        super().setUp()
        self.cluster = self.new_cluster(3)
        self.cluster.start()
        histories.copy_other_disks(self.cluster)

    def test_a_fork_at_the_start_of_a_long_chain_stops_the_member(self) -> None:
        histories.roll_others_back(self.cluster)
        histories.hold_elections(self.cluster, histories.CHAIN_EPOCHS - 10)
        self.cluster.start_member(0)
        wait_for("m1 to yield", lambda: self.cluster.members[0].pid() is None)
        self.assertIn("two histories met", self.cluster.members[0].log())
        self.assertEqual(histories.set_aside(self.cluster), [])

    def test_a_member_that_cannot_be_compared_sets_its_data_aside_and_rejoins(self) -> None:
        cluster = self.cluster
        histories.roll_others_back(cluster)
        histories.hold_elections(cluster, histories.CHAIN_EPOCHS + 2)
        earlier = [Path(cluster.data_dir(0), f"set-aside-unmatched-{i}") for i in range(4)]
        for path in earlier:
            path.mkdir()
        cluster.start_member(0)
        wait_for("m1 to reach the limit", lambda: "takes no snapshot until it can set" in cluster.members[0].log())
        self.assertNotIn("installed a snapshot", cluster.members[0].log())
        unreadable = Path(cluster.data_dir(0), "member/log/unreadable.wal")
        unreadable.mkdir()
        for path in earlier:
            path.rmdir()
        wait_for("the copy to fail", lambda: unreadable.name in cluster.members[0].log())
        self.assertEqual(histories.set_aside(cluster), [])
        unreadable.rmdir()
        cluster.wait_ready(0)
        self.assertEqual([cluster.gateway(0).get(key) for key in ("forgotten", "instead")], [None, b"v"])
        kept, = histories.set_aside(cluster)
        self.assertIn(f"sets its data aside in {kept}", cluster.members[0].log())
        self.assertIn(f"has set its data aside in {kept}", histories.command(cluster, "status").stdout)

        wait_for("the old store to be moved", lambda: list(kept.glob("member/store-*")))
        backup = Path(cluster.folder, "salvaged.db")
        pintle("salvage", str(backup), "--data-dir", str(kept))
        self.assertIn(b"forgotten", backup.read_bytes())

        cluster.restart(0)
        self.assertEqual(histories.set_aside(cluster), [kept])
        shutil.rmtree(kept)
        self.assertNotIn("aside", histories.command(cluster, "status").stdout)

    def test_salvage_needs_consent_for_a_source_that_cannot_be_compared(self) -> None:
        other = self.new_cluster()
        other.start()
        other.stop()
        self.cluster.members[0].stop()
        histories.hold_elections(self.cluster, histories.CHAIN_EPOCHS + 2)
        late = f"{self.folder}/late.db"
        self.pintle("snapshot", "save", late, member=1)
        self.cluster.stop()
        said = self.pintle("salvage", f"{self.folder}/refused.db", f"--from={late}", status=3)
        self.assertIn(f"not using {late}: too many elections", said)
        accepted = (f"--from={late}", "--accept-data-loss")
        self.assertNotIn("not using", self.pintle("salvage", f"{self.folder}/own.db", *accepted, status=3))
        said = self.pintle("salvage", f"{self.folder}/foreign.db", *accepted, cluster=other)
        self.assertIn(f"not using {late}: it is of another cluster", said)


if __name__ == "__main__":
    main()
