"""--wal-dir: the log on a disk of its own. A member that is started with another one, or without it, does not begin an
empty log: it says which flag is missing, and loses nothing."""

import json
import os
import shutil
import unittest

from tests.e2e.faults.full_disk import NO_SPACE, mount_small_disk
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import encoded
from tests.lib.member import Member
from tests.lib.processes import fetch_etcd, main, pintle, temporary_directory


class WalDir(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_directory(self.addCleanup)
        self.member = Member(self.folder)
        self.addCleanup(self.member.stop)
        self.data, self.wal, self.gateway = self.member.data_dir, self.path("fast/wal"), self.member.gateway

    def path(self, name):
        return os.path.join(self.folder, name)

    def started(self, *extra, **options):
        return self.member.start(*extra, **options).process

    def refused(self, words, *extra):
        process = self.started(*extra, wait=False)
        self.assertEqual(process.child.wait(DEADLINE), 1)
        self.assertIn(words, json.loads(process.log_tail(1))["error"])

    def value(self):
        return self.gateway.get("k").decode()

    def test_a_restart_with_it_and_without_it(self):
        process = self.started("--wal-dir=" + self.wal)
        self.gateway.put("k", "first")
        process.stop()
        self.assertTrue([name for name in os.listdir(self.wal) if name.endswith(".wal")])
        self.assertFalse(os.path.exists(os.path.join(self.data, "member", "log")))
        self.refused("use --wal-dir=" + self.wal)
        self.refused("use --wal-dir=" + self.wal, "--wal-dir=" + self.path("other"))
        self.assertFalse(os.path.exists(self.path("other")))
        # The disk is not there; then it is again.
        os.rename(self.wal, self.wal + ".away")
        self.refused("check that its disk is mounted", "--wal-dir=" + self.wal)
        os.rename(self.wal + ".away", self.wal)
        process = self.started(env={**os.environ, "ETCD_WAL_DIR": self.wal})
        self.assertEqual(self.value(), "first")
        self.assertIn("witness: segment", pintle("inspect", "wal", self.data).stdout)
        process.stop()

    def test_a_disk_of_its_own_that_fills_up(self):
        os.makedirs(self.wal)
        mount_small_disk(self, self.wal, 96)
        process = self.started("--wal-dir=" + self.wal)
        self.gateway.put("k", "before")
        ballast = os.path.join(self.wal, "ballast")
        room = os.statvfs(self.wal)
        with open(ballast, "wb") as f:
            os.posix_fallocate(f.fileno(), 0, room.f_bavail * room.f_frsize - (8 << 20))
        put = {"key": encoded("k"), "value": encoded("full")}
        wait_for("writes to be refused", lambda: self.gateway.request("kv/put", put)[1].get("message") == NO_SPACE)
        process.wait_for_log(f"are free in {self.wal}")
        self.assertIn(self.value(), ("before", "full"))
        os.remove(ballast)
        process.stop()

    def test_a_log_moves_out_of_the_data_dir_and_in_again(self):
        self.started().stop()
        home = os.path.join(self.data, "member", "log")
        self.refused("omit --wal-dir", "--wal-dir=" + self.wal)
        os.makedirs(os.path.dirname(self.wal))
        shutil.move(home, self.wal)
        process = self.started("--wal-dir=" + self.wal)
        self.gateway.put("k", "second")
        process.stop()
        shutil.move(self.wal, home)
        process = self.started()
        self.assertEqual(self.value(), "second")
        process.stop()

    def test_a_restored_member(self):
        process = self.started()
        self.gateway.put("k", "saved")
        self.member.etcdctl("snapshot", "save", self.path("file"), program=os.path.join(fetch_etcd("3.5"), "etcdctl"))
        process.stop()
        peer, self.member.data_dir = self.member.peer_url, self.path("restored")
        done = pintle("snapshot", "restore", self.path("file"), "--data-dir=" + self.member.data_dir, "--wal-dir=" + self.wal,
                      "--name=m", f"--initial-cluster=m={peer}", f"--initial-advertise-peer-urls={peer}")
        self.assertIn("--wal-dir=" + self.wal, done.stdout)
        process = self.started("--wal-dir=" + self.wal)
        self.assertEqual(self.value(), "saved")
        process.stop()


if __name__ == "__main__":
    main()
