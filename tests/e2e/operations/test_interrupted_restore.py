"""A restore that fails or is killed leaves the previous data, the restored data, or a member that does not start."""

import glob
import itertools
import os
import resource
import shutil
import signal
import unittest

from tests.e2e.faults.full_disk import mount_small_disk
from tests.lib.deadline import wait_for
from tests.lib.member import Member, is_ready
from tests.lib.processes import main, pintle, run, temporary_directory

PREVIOUS, RESTORED, REJECTED = b"previous", b"restored", "rejected"


class InterruptedRestoreTest(unittest.TestCase):
    def setUp(self):
        self.directory = temporary_directory(self.addCleanup)
        self.disk, self.backup = f"{self.directory}/disk", f"{self.directory}/backup.db"
        self.member = Member(self.directory)
        self.addCleanup(self.member.stop)
        self.flags = [f"--data-dir={self.disk}/data", f"--wal-dir={self.disk}/wal"]
        self.member.data_dir = f"{self.disk}/data"
        self.member.start(*self.flags)
        self.member.gateway.put("key", RESTORED)
        self.member.etcdctl("snapshot", "save", self.backup)
        self.member.gateway.put("key", PREVIOUS)
        self.member.stop()
        os.remove(f"{self.disk}/data/member/reserve")  # 64 MiB
        config = f"{self.directory}/pintle.yaml"
        with open(config, "w", encoding="utf-8") as file:
            file.writelines(flag[2:].replace("=", ": ", 1) + "\n" for flag in self.member.command(*self.flags)[1:])
        self.restore = ["snapshot", "restore", self.backup, "--no-backup", f"--config-file={config}"]
        self.restore_with_data_dir = ["snapshot", "restore", self.backup, *self.flags, "--name=m",
                                      f"--initial-cluster=m={self.member.peer_url}",
                                      f"--initial-advertise-peer-urls={self.member.peer_url}"]

    def outcome_of_a_start(self):
        self.member.start(*self.flags, wait=False)
        wait_for("the member to serve or exit", lambda: not self.member.process.pid() or is_ready(self.member.client_url))
        if not self.member.process.pid():
            self.assertIn("has not finished", self.member.log().splitlines()[-1])
            return REJECTED
        value = self.member.gateway.get("key")
        self.member.stop()
        return value

    def restore_without_space(self, command):
        def limit_file_size():
            signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
            resource.setrlimit(resource.RLIMIT_FSIZE, (100, 100))
        self.assertIn("File too large", pintle(*command, check=False, preexec_fn=limit_file_size).stderr)

    def test_a_failure_leaves_the_previous_data(self):
        os.mkdir(f"{self.disk}/data.restoring")  # it would keep this member from ever being replaced
        self.restore_without_space(self.restore)
        self.assertEqual(os.listdir(f"{self.disk}/data"), ["member"])
        self.assertEqual(sorted(os.listdir(self.disk)), ["data", "wal"])
        self.assertEqual(self.outcome_of_a_start(), PREVIOUS)

    def test_a_failure_on_an_empty_disk_keeps_the_member_from_starting(self):
        for failing, repeated in itertools.product((self.restore, self.restore_with_data_dir), repeat=2):
            with self.subTest(failing=failing[3], repeated=repeated[3]):
                shutil.rmtree(self.disk)
                self.restore_without_space(failing)
                self.assertEqual(self.outcome_of_a_start(), REJECTED)
                pintle(*repeated)
                self.assertEqual(self.outcome_of_a_start(), RESTORED)
                self.assertEqual(glob.glob(f"{self.disk}/**/*restoring", recursive=True), [])

    def test_an_empty_disk_that_is_too_small_keeps_the_member_from_starting(self):
        mount_small_disk(self, self.disk, 1)
        run("mount", "-o", "remount,size=4k", self.disk)
        self.assertIn("has only", pintle(*self.restore, "--dry-run", check=False).stderr)
        self.assertEqual(os.listdir(self.disk), [])
        self.assertIn("has only", pintle(*self.restore, check=False).stderr)
        run("mount", "-o", "remount,size=400m", self.disk)
        self.assertEqual(self.outcome_of_a_start(), REJECTED)
        pintle(*self.restore)
        self.assertEqual(self.outcome_of_a_start(), RESTORED)

    def test_the_files_of_a_killed_restore_do_not_block_the_next(self):
        leftovers = (["data/restoring/member", "wal/restoring"], ["data.restoring/member"])
        for staging, repeated in itertools.product(leftovers, (self.restore, self.restore_with_data_dir)):
            with self.subTest(staging=staging[0], repeated=repeated[3]):
                mount_small_disk(self, self.disk, 200)
                for directory in staging:
                    os.makedirs(f"{self.disk}/{directory}")
                run("fallocate", "--length=200M", f"{self.disk}/{staging[0]}/staged")
                pintle(*repeated)
                self.assertEqual(self.outcome_of_a_start(), RESTORED)

    def test_a_member_whose_store_has_another_name_keeps_it_and_exits(self):
        pintle(*self.restore)  # the WAL cannot refill a restored store
        self.assertEqual(self.outcome_of_a_start(), RESTORED)
        files = f"{self.disk}/data/member"
        os.rename(f"{files}/store-1", f"{files}/store-3")
        with self.assertRaisesRegex(AssertionError, "lost or is outdated"):
            self.member.start(*self.flags)
        shutil.rmtree(f"{files}/store-1")
        os.rename(f"{files}/set-aside-store-3", f"{files}/store-1")
        self.assertEqual(self.outcome_of_a_start(), RESTORED)


if __name__ == "__main__":
    main()
