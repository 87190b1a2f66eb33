"""Clones and rolled-back disks have the original's IDs and revisions. The commands that compare two copies tell them apart."""

import re
import shutil
import tempfile
from pathlib import Path

from tests.e2e.undo.archived_cluster import ArchiveTest, pairs, put, run_pintle
from tests.lib.deadline import wait_for
from tests.lib.processes import main


class Copies(ArchiveTest):
    def new_path(self) -> Path:
        return Path(tempfile.mkdtemp(dir=self.folder), "new")

    def images(self) -> list[Path]:
        """Stops the cluster, and copies its disks."""
        self.cluster.stop()
        return [shutil.copytree(self.cluster.data_dir(i), self.new_path()) for i in range(len(self.cluster.members))]

    def roll_back(self, images: list[Path]) -> None:
        self.cluster.stop()
        for i, image in enumerate(images):
            shutil.rmtree(self.cluster.data_dir(i))
            shutil.copytree(image, self.cluster.data_dir(i))

    def start_and_write(self, count: int, key: str) -> int:
        self.cluster.start()
        return max(put(self.cluster, f"{key}{i}") for i in range(count))

    def backup(self) -> str:
        file = str(self.new_path())
        self.pintle("snapshot", "save", file)
        return file

    def test_a_restore_counts_the_writes_that_the_backup_of_a_clone_lacks(self) -> None:
        self.cluster = self.new_cluster()
        self.start_and_write(1, "shared")
        fork = self.images()
        self.start_and_write(5, "clone")
        clone = self.backup()
        self.roll_back(fork)
        self.start_and_write(2, "own")
        self.cluster.stop()
        self.assertIn("has 2 writes that the backup lacks", self.pintle("snapshot", "restore", clone, "--dry-run"))

    def test_a_member_of_a_cluster_that_was_rolled_back_saves_its_writes_before_it_joins(self) -> None:
        self.cluster = self.new_cluster(3)
        self.start_and_write(1, "shared")
        fork = self.images()
        self.start_and_write(2, "forgotten")
        wait_for("m3 to catch up", lambda: self.cluster.gateway(2).get("forgotten1"))
        self.roll_back(fork[:2])
        for i in range(2):
            self.cluster.start_member(i)
        self.cluster.wait_ready(0)
        for i in range(5):
            put(self.cluster, f"instead{i}")
        self.cluster.members[2].arguments.append("--initial-cluster-state=existing")
        said = self.pintle("member", "replace", "m3", "--yes", member=2)
        self.assertIn("has 2 writes that the cluster lacks", said)
        self.assertIn(b"forgotten1", Path(re.search(r"as the backup (\S+)\.\n", said)[1]).read_bytes())

    def test_a_member_that_only_lags_is_replaced_without_a_backup(self) -> None:
        self.cluster = self.new_cluster(3)
        self.start_and_write(1, "shared")
        self.cluster.members[2].stop()
        self.cluster.wait_ready(0)
        self.cluster.members[2].arguments.append("--initial-cluster-state=existing")
        # The others report their logs as of their last heartbeat interval.
        wait_for("a plan without a backup", lambda: "lacks" not in self.pintle("member", "replace", "m3", "--dry-run", member=2))
        self.assertNotIn("lacks", self.pintle("member", "replace", "m3", "--yes", member=2))

    def test_backups_of_one_revision_from_different_epochs_form_a_cluster(self) -> None:
        self.cluster = self.new_cluster()
        self.start_and_write(1, "key")
        backups = [self.backup()]
        self.cluster.stop()
        self.cluster.start()
        backups.append(self.backup())
        self.cluster.stop()
        self.cluster = self.new_cluster(2)
        for i, backup in enumerate(backups):
            self.pintle("snapshot", "restore", backup, member=i)
        self.cluster.start()
        self.assertEqual(len(pairs(self.cluster)), 1)
        before, after = (re.findall(r"ID (\w+), (\w+)", run_pintle("inspect", "snapshot", file))
                         for file in (backups[0], self.backup()))
        self.assertEqual((after[:len(before)], after[len(before)][1]), (before, "restore"))

    def test_the_archive_of_a_clone_is_not_ahead_of_the_original(self) -> None:
        self.start(members=3)
        put(self.cluster, "shared")
        fork = self.images()
        self.wait_archived(self.start_and_write(2, "own"))
        own = self.images()
        self.roll_back(fork)
        self.wait_archived(self.start_and_write(7, "clone"))
        self.roll_back(own)
        said = self.pintle("member", "recover", status=1)
        self.assertNotIn("the archive", said)
        # It could also be the history of a majority that was rolled back.
        self.assertIn("a history that has forked from m1's has writes in the series", said)
        self.cluster.start_member(0)
        wait_for("m1 to respond", lambda: any(each["topic"] == "archive" and "forked" in each["message"]
                                              for each in self.status()["findings"]))
        self.assertIn("warning: a history that has forked", self.pintle("member", "recover", "--dry-run"))

    def test_the_archive_is_ahead_of_a_clone_whose_revision_is_higher(self) -> None:
        self.start(members=3)
        put(self.cluster, "shared")
        fork = self.images()
        self.wait_archived(self.start_and_write(2, "archived"))
        self.roll_back(fork)
        away = self.archive.rename(self.new_path())
        self.start_and_write(7, "clone")
        self.cluster.stop()
        shutil.rmtree(self.archive, ignore_errors=True)
        away.rename(self.archive)
        self.assertIn("the archive is ahead of m1 by 2 writes", self.pintle("member", "recover", status=1))


if __name__ == "__main__":
    main()
