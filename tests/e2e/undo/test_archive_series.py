"""Several histories at one location: restored, rolled back and copied clusters, and lost keys."""

import os
import shutil
import time

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, new_key, now, pairs, put
from tests.lib.deadline import wait_for
from tests.lib.processes import main


class Series(ArchiveTest):
    def roll_back_after_a_write(self):
        self.cluster.stop()
        shutil.copytree(self.cluster.data_dir(0), f"{self.folder}/image")
        self.cluster.start()
        self.wait_archived(put(self.cluster, "one future"))
        self.cluster.stop()
        shutil.rmtree(self.cluster.data_dir(0))
        os.rename(f"{self.folder}/image", self.cluster.data_dir(0))

    def outlast_retention(self):
        for _ in range(2):
            oldest = self.wait_archived(1)["oldest"]
            wait_for("retention", lambda oldest=oldest: put(self.cluster, "key", str(time.time()))
                     and self.status()["archive"]["oldest"] not in (oldest, None))

    def restore_in_place(self, moment):
        self.cluster.stop()
        self.pintle("snapshot", "restore", f"--at={moment}", "--yes")
        self.cluster.start()
        return self.wait_archived(put(self.cluster, f"after {moment}"))

    def test_an_empty_cluster_with_the_same_settings_neither_mixes_nor_hides_the_lost_one(self):
        lost = self.start("--archive-retention=1s")["series"]
        put(self.cluster, "precious")
        self.cluster.stop()
        shutil.rmtree(self.cluster.data_dir(0))
        self.pintle("member", "start-empty", "--yes")
        self.cluster.start()
        self.wait_finding("archive", f"another cluster has written to the archive's location: {lost}")
        self.assertNotEqual(self.wait_archived(1)["series"], lost)
        self.assertIn("holds several clusters",
                      self.pintle("snapshot", "restore", str(self.archive), cluster=self.new_cluster(), status=1))
        # Nor does a timeline that descends from the empty cluster.
        self.pintle("snapshot", "save", f"{self.folder}/empty.db")
        self.cluster.stop()
        self.pintle("snapshot", "restore", f"{self.folder}/empty.db", "--yes")
        self.cluster.start()
        self.outlast_retention()
        self.assertIn("holds several clusters",
                      self.pintle("snapshot", "restore", str(self.archive), cluster=self.new_cluster(), status=1))
        self.assertEqual(len(pairs(self.restored(f"--series={lost}"))), 1)

    def test_a_machine_that_is_rolled_back_begins_another_series(self):
        first = self.start()["series"]
        self.roll_back_after_a_write()
        self.cluster.start()
        self.assertNotEqual(self.wait_archived(put(self.cluster, "another"))["series"], first)
        self.assertIn("equal those of the running cluster", self.pintle("archive", "verify"))

    def test_a_rollback_whose_evidence_is_compacted_mixes_nothing(self):
        self.start()
        self.roll_back_after_a_write()
        with self.outage():
            self.cluster.start()
            put(self.cluster, "another", "1")
            compact(self.cluster, put(self.cluster, "another", "2"))
        series = self.wait_archived(put(self.cluster, "last"))["series"]
        self.assertEqual(pairs(self.restored(f"--series={series}")), pairs(self.cluster))

    def test_a_second_restore_supersedes_the_first_and_a_missing_base_is_an_error(self):
        self.start()
        put(self.cluster, "a")
        first = now()
        put(self.cluster, "b")
        second = now()
        self.wait_archived(put(self.cluster, "c"))
        self.restore_in_place(second)
        archive = self.restore_in_place(first)
        self.assertEqual(archive["otherSeries"], [])
        self.assertEqual(pairs(self.restored()), pairs(self.cluster))
        self.cluster.stop()
        shutil.rmtree(self.archive / archive["series"] / "base")
        self.assertIn(f"no base in {archive['series']}/base", self.export(status=1))

    def test_a_restored_copy_never_removes_the_files_of_its_origin(self):
        origin = self.start()["series"]
        self.wait_archived(put(self.cluster, "precious"))
        expected = pairs(self.cluster)
        self.cluster.stop()
        self.cluster = self.restored(extra=[f"--archive={self.archive}", "--archive-retention=1s"])
        self.outlast_retention()
        self.assertEqual(pairs(self.restored(f"--series={origin}")), expected)

    def test_the_archive_goes_on_after_its_key_was_lost(self):
        key = f"--archive-key-file={new_key(self.folder)}"
        first = self.start(key)["series"]
        self.cluster.stop()
        new_key(self.folder)
        self.cluster.start()
        series = self.wait_archived(put(self.cluster, "key"))["series"]
        self.assertNotEqual(series, first)
        self.assertEqual(pairs(self.restored(key, f"--series={series}")), pairs(self.cluster))


if __name__ == "__main__":
    main()
