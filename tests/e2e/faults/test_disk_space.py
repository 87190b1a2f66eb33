"""Disk space: deleted data is given back, the WAL stays bounded, and a cluster survives and recovers from full disks."""

import contextlib
import glob
import json
import os
import re
import unittest
from pathlib import Path

from tests.e2e.faults.full_disk import NO_SPACE, FullDisk
from tests.lib import http1, timers
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.member import Member
from tests.lib.processes import main, pintle

MIB = 1 << 20
RETRY_ELSEWHERE = "there is no connection available"


def setUpModule():
    timers.shorten(unittest.addModuleCleanup, {"space.snapshot_retry": 3})


class SpaceTest(FullDisk):
    def call(self, i, path, **request):
        """The response of member i's JSON gateway; an error has a "message"."""
        return self.cluster.gateway(i).request(path, request)[1]

    def put_mib(self, i, n):
        """A quarter of it is kept, so that every table has to be rewritten rather than just removed. The error, if any."""
        keys = [b"keep/%d" % n] + [b"drop/%d/%d" % (n, part) for part in range(3)]
        puts = [{"request_put": {"key": encoded(key), "value": encoded(os.urandom(MIB // 4))}} for key in keys]
        return self.call(i, "kv/txn", success=puts).get("message")

    def write(self, i, mib):
        for n in range(mib):
            self.assertIsNone(self.put_mib(i, n))

    def write_until_full(self):
        for n in range(300):
            if self.put_mib(n % self.members, n) == NO_SPACE:
                return
        self.fail("no write was rejected")

    def delete_and_compact(self, i=0):
        deleted = self.call(i, "kv/deleterange", key=encoded(b"drop/"), range_end=encoded(b"drop0"))
        self.assertIn("deleted", deleted)
        self.assertIn("header", self.call(i, "kv/compaction", revision=deleted["header"]["revision"], physical=True))

    def mib_of(self, i, pattern):
        size = 0
        for path in glob.glob(os.path.join(self.cluster.data_dir(i), "member", pattern)):
            with contextlib.suppress(FileNotFoundError):
                size += os.path.getsize(path)
        return size / MIB

    def kept(self, i):
        return self.call(i, "kv/range", key=encoded(b"keep/"), range_end=encoded(b"keep0"), count_only=True).get("count")

    def restart_on_full_disks(self, folders):
        for i, folder in enumerate(folders):
            self.cluster.kill(i)
            self.fill(folder)
        for i in range(self.members):
            self.cluster.start_member(i)
        for i in range(self.members):
            url = self.cluster.client_url(i) + "/health?exclude=NOSPACE"
            wait_for("reads", lambda url=url: http1.get(url).status == 200)

    def recover(self):
        """As docs/operations.md says."""
        kept = wait_for("a read", lambda: self.kept(0))
        self.delete_and_compact()
        self.cluster.etcdctl("defrag", "--cluster")
        self.cluster.etcdctl("alarm", "disarm")
        for i in range(self.members):
            self.cluster.wait_ready(i)
            self.wait_for_writes(i)
            self.assertEqual(self.kept(i), kept)


class OneMemberTest(SpaceTest):
    members = 1

    def test_compacted_data_leaves_the_disk(self):
        self.write(0, 24)
        self.delete_and_compact()
        wait_for("small files", lambda: 6 <= self.mib_of(0, "store-*/*") < 7)

    def test_defragment_frees_what_is_too_little_to_go_by_itself(self):
        self.write(0, 16)
        revision = self.call(0, "kv/deleterange", key=encoded(b"drop/2"), range_end=encoded(b"drop/5"))["header"]["revision"]
        self.call(0, "kv/compaction", revision=revision, physical=True)
        self.cluster.members[0].stop()
        self.restart(0)
        status = self.call(0, "maintenance/status")
        self.assertEqual((int(status["dbSize"]) // MIB, int(status["dbSizeInUse"]) // MIB), (16, 13))
        self.assertEqual(self.call(0, "maintenance/defragment"), {})
        self.assertLess(self.mib_of(0, "store-*/*"), 14)
        self.assertEqual(int(self.call(0, "maintenance/status")["dbSize"]) // MIB, 13)

    def test_a_restart_does_not_forget_compacted_data(self):
        self.write(0, 24)
        self.delete_and_compact()
        self.cluster.members[0].stop()
        self.restart(0)
        wait_for("small files", lambda: 6 <= self.mib_of(0, "store-*/*") < 7)

    def open_backup(self):
        return self.enterContext(http1.stream("POST", self.cluster.client_url(0) + "/v3/maintenance/snapshot", {}))

    def test_deleted_keys_stay_deleted_beside_an_open_backup(self):
        self.write(0, 24)
        backup = self.open_backup()
        self.assertIn(b'"blob"', backup.readline())
        self.delete_and_compact()
        self.assertEqual(self.call(0, "maintenance/defragment"), {})
        self.assertGreater(self.mib_of(0, "store-*/*"), 24)
        self.assertNotIn(b'"error"', backup.read())
        wait_for("small files", lambda: 6 <= self.mib_of(0, "store-*/*") < 7)
        self.cluster.kill(0)
        self.restart(0)
        self.assertEqual(self.call(0, "kv/range", key=encoded(b"\0"), range_end=encoded(b"\0"), count_only=True)["count"], "24")

    def test_a_backup_has_all_small_keys_of_segments_and_of_memory(self):
        for n in range(10):
            puts = [{"request_put": {"key": encoded(b"key/%d/%d" % (n, i)), "value": "dg=="}} for i in range(100)]
            self.assertIn("header", self.call(0, "kv/txn", success=puts))
            if n < 4:
                self.assertEqual(self.call(0, "maintenance/defragment"), {})  # flushes
        path = os.path.join(self.cluster.folder, "backup.db")
        for _ in range(5):
            self.cluster.etcdctl("snapshot", "save", path)
            with open(path, "rb") as file:
                self.assertEqual(len(set(re.findall(rb"key/\d/\d+", file.read()))), 1000)

    def test_stalled_backups_are_ended_before_they_fill_the_disk(self):
        self.on_small_disk(0, 256)
        backups = []
        for _ in range(8):
            self.write(0, 32)
            backup = self.open_backup()
            if backup.status == 200:
                self.assertIn(b'"blob"', backup.readline())
                backups.append(backup)
            else:  # on a short disk, its end can precede the first chunk
                self.assertIn(b"kept too much disk space in use", backup.read())
            self.delete_and_compact()
        self.assertIn(b"kept too much disk space in use", backups[0].read())
        self.assertNotIn("alarm raised", self.log(0))

    def test_failed_transactions_do_not_pin_the_wal(self):
        first = min(glob.glob(os.path.join(self.cluster.data_dir(0), "member", "log", "*.wal")))
        request = {"compare": [{"key": encoded(b"absent"), "target": "VERSION", "version": 1}],
                   "success": [{"request_put": {"key": encoded(b"k"), "value": encoded(bytes(MIB))}}]}
        for _ in range(200):
            self.assertEqual(list(self.call(0, "kv/txn", **request)), ["header"])
            if not os.path.exists(first):
                return
        self.fail("the first segment is still there")

    def test_recovery_after_a_restart_without_a_free_byte(self):
        folder = self.on_small_disk(0, 128)
        self.write_until_full()
        self.restart_on_full_disks([folder])
        self.recover()

    def test_a_deletion_that_does_not_fit_is_rejected_and_works_in_parts(self):
        folder = self.on_small_disk(0, 128)
        for n in range(500):
            puts = [{"request_put": {"key": encoded(b"drop/%d" % (n % 8) + os.urandom(4000))}} for _ in range(100)]
            if self.call(0, "kv/txn", success=puts).get("message") == NO_SPACE:
                break
        self.fill(folder)
        self.assertIn("too full to record", self.cluster.etcdctl("del", "--prefix", "drop/", check=False).stderr)
        parts = [{"request_delete_range": {"key": encoded(b"drop/%d" % n), "range_end": encoded(b"drop/%d" % (n + 1))}}
                 for n in range(8)]
        self.assertIn("too full to record", self.call(0, "kv/txn", success=parts).get("message", ""))
        for part in range(8):
            deleted = json.loads(self.cluster.etcdctl("del", "--prefix", f"drop/{part}", "-w", "json").stdout)
            self.cluster.etcdctl("compact", str(deleted["header"]["revision"]))
            self.cluster.etcdctl("defrag")
        self.wait_for_writes(0)


class ThreeMembersTest(SpaceTest):
    def test_recovery_when_all_are_full(self):
        folders = [self.on_small_disk(i, 96) for i in range(3)]
        self.write_until_full()
        self.restart_on_full_disks(folders)
        self.recover()

    def test_a_full_leader_steps_down_falls_behind_and_catches_up(self):
        folder = self.on_small_disk(0, 200)
        move = ("move-leader", f"{self.member_id(0):x}")
        self.cluster.etcdctl(*move)
        ballast = self.fill(folder)
        wait_for("another leader", lambda: self.cluster.leader() != 0)
        self.write(1, 48)
        wait_for("it to send clients away", lambda: self.put_mib(0, 0) == RETRY_ELSEWHERE)
        for _ in range(10):
            self.cluster.etcdctl("put", "through", "any endpoint")
        self.assertIn("bad leader transferee", self.cluster.etcdctl(*move, check=False).stderr)
        self.assertEqual(self.cluster.metrics(0)["pintle_disk_full"], 1)
        self.assertNotIn("alarm raised", self.log(1))
        new = Member(os.path.dirname(folder), "new")
        flags = new.command(initial_cluster=f"m2={self.cluster.peer_url(1)},new={new.peer_url}")[1:]
        wait_for("a plan to add its successor", lambda: "add new" in pintle(
            "member", "add", "--dry-run", "--", *flags, "--initial-cluster-state=existing", check=False).stdout)
        os.remove(ballast)
        wait_for("it to catch up", lambda: self.kept(0) == "48")

    def test_a_member_whose_snapshot_does_not_fit_sends_clients_away(self):
        folder = self.on_small_disk(0, 200)
        self.cluster.members[0].stop()
        self.wait_for_writes(1)
        self.write(1, 48)
        for i in (1, 2):
            self.assertEqual(self.call(i, "maintenance/defragment"), {})  # trims the log
        ballast = self.fill(folder)
        self.cluster.start_member(0)
        wait_for("it to listen", lambda: http1.get(self.cluster.client_url(0) + "/metrics").status == 200)
        wait_for("it to send clients away",
                 lambda: self.call(0, "kv/put", key="aw==").get("message") == RETRY_ELSEWHERE)
        os.remove(ballast)
        wait_for("it to catch up", lambda: self.kept(0) == "48")
        self.assertIn("installed a snapshot", self.log(0))

    def test_a_repair_that_lacked_space_ends_without_another_write(self):
        folder = self.on_small_disk(0, 200)
        self.write(1, 48)
        wait_for("it to catch up", lambda: self.kept(0) == "48")
        for i in range(3):
            self.assertEqual(self.call(i, "maintenance/defragment"), {})  # trims the log
        self.cluster.members[0].stop()
        Path(folder, "member", Path(folder, "member/store").read_text().split()[0], "diverged").touch()
        ballast = self.fill(folder)
        self.cluster.start_member(0)
        self.cluster.members[0].wait_for_log("failed to install a snapshot")
        self.assertIn("m1 is rebuilding", pintle("status", "--", *self.cluster.members[1].arguments[1:], check=False).stdout)
        os.remove(ballast)
        self.cluster.wait_ready(0)
        self.assertEqual(self.kept(0), "48")


if __name__ == "__main__":
    main()
