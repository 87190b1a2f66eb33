"""A directory archive is neither written nor read while its file system is not mounted."""

import os
import unittest
from pathlib import Path

from tests.e2e.faults.full_disk import mount_small_disk
from tests.e2e.undo.archived_cluster import QUICK_ARCHIVE, Archived, compact, put
from tests.lib import timers
from tests.lib.processes import BINARY, main, run, temporary_directory


class ArchiveMount(Archived, unittest.TestCase):
    def setUp(self):
        timers.shorten(self.addCleanup, QUICK_ARCHIVE)
        self.folder = temporary_directory(self.addCleanup)
        self.disk, self.point = (os.path.join(self.folder, name) for name in ("disk", "mount point"))
        for directory in (self.disk, self.point):
            os.mkdir(directory)
        mount_small_disk(self, self.disk, 32)
        self.addCleanup(run, "umount", "--lazy", self.point, check=False)
        self.archive = os.path.join(self.point, "archive")

    def write(self):
        revision = put(self.cluster, "key")
        compact(self.cluster, revision)  # so that it is archived at once
        return revision

    def start_and_unmount(self):
        run("mount", "--bind", self.disk, self.point)
        self.cluster = self.new_cluster(1, [f"--archive={self.archive}"])
        self.cluster.start()
        self.wait_archived(self.write())
        run("umount", "--lazy", self.point)

    def test_a_lost_mount_is_not_written_underneath_and_leaves_no_gap(self):
        self.start_and_unmount()
        revision = self.write()
        self.wait_finding("archive", "mount point is not mounted")
        self.assertEqual(os.listdir(self.point), [])
        run("mount", "--bind", self.disk, self.point)
        self.assertEqual(self.wait_archived(revision)["gaps"], [])

    def test_a_restart_remembers_the_mount_until_the_note_is_removed(self):
        self.start_and_unmount()
        self.cluster.stop()
        self.cluster.start()
        revision = self.write()
        self.wait_finding("archive", "is not mounted.*fixtures/archive-mount")
        self.assertEqual(os.listdir(self.point), [])
        Path(self.cluster.data_dir(0), "fixtures", "archive-mount").unlink()
        self.wait_archived(revision)

    def test_a_mount_in_fstab_is_expected_from_the_start(self):
        etc = Path(self.folder, "etc")
        etc.mkdir()
        (etc / "fstab").write_text("server:/export " + self.point.replace(" ", r"\040") + "/ nfs nofail 0 0\n")

        def listing():
            """In a mount namespace of its own, with that /etc."""
            return run("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc && exec "$@"', str(etc),
                       BINARY, "archive", "list", f"--from={self.point}", check=False).stderr
        self.assertRegex(listing(), "mount point is not mounted.*/etc/fstab")
        run("mount", "--bind", self.disk, self.point)
        self.assertNotIn("not mounted", listing())


if __name__ == "__main__":
    main()
