"""Disk space: deleted data is given back, the WAL stays bounded, and a cluster survives and recovers from full disks."""

import base64
import contextlib
import glob
import json
import os
import re
import urllib.error
import urllib.request

from tests.e2e.harness import deploy, main
from tests.e2e.faults.test_faults_storage import NO_SPACE, FullDisk

MIB = 1 << 20
RETRY_ELSEWHERE = "there is no connection available"


def encoded(data):
    return base64.b64encode(data).decode()


class SpaceTest(FullDisk):
    def call(self, i, path, **request):
        """The response of member i's JSON gateway; an error has a "message"."""
        try:
            with urllib.request.urlopen(f"{self.cluster.client_url(i)}/v3/{path}", json.dumps(request).encode(), 60) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            with error:
                return json.load(error)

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
            self.kill9(i)
            self.fill(folder)
        for i in range(self.members):
            self.cluster.start_member(i)
        for i in range(self.members):
            url = self.cluster.client_url(i) + "/health?exclude=NOSPACE"
            self.eventually("reads", lambda url=url: deploy.http_get(url)[0] == 200)

    def recover(self):
        """As docs/operations.md says."""
        kept = self.eventually("a read", lambda: self.kept(0))
        self.delete_and_compact()
        self.cluster.etcdctl("defrag", "--cluster", "--command-timeout=60s")
        self.cluster.etcdctl("alarm", "disarm")
        for i in range(self.members):
            self.cluster.wait_healthy(i)
            self.eventually("writes", lambda i=i: self.refused(i) == "")
            self.assertEqual(self.kept(i), kept)


class OneMemberTest(SpaceTest):
    members = 1

    def test_compacted_data_leaves_the_disk(self):
        self.write(0, 24)
        self.delete_and_compact()
        self.eventually("small files", lambda: 6 <= self.mib_of(0, "store-*/*") < 7)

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
        self.eventually("small files", lambda: 6 <= self.mib_of(0, "store-*/*") < 7)

    def stalled_backup(self):
        backup = urllib.request.urlopen(self.cluster.client_url(0) + "/v3/maintenance/snapshot", b"{}", 60)
        self.addCleanup(backup.close)
        self.assertIn(b'"blob"', backup.readline())
        return backup

    def test_deleted_keys_stay_deleted_beside_an_open_backup(self):
        self.write(0, 24)
        backup = self.stalled_backup()
        self.delete_and_compact()
        self.assertEqual(self.call(0, "maintenance/defragment"), {})
        self.assertGreater(self.mib_of(0, "store-*/*"), 24)
        self.assertNotIn(b'"error"', backup.read())
        self.eventually("small files", lambda: 6 <= self.mib_of(0, "store-*/*") < 7)
        self.kill9(0)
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
            try:
                backups.append(self.stalled_backup())
            except urllib.error.HTTPError as ended:  # on a short disk, that can precede the first chunk
                self.assertIn(b"kept too much disk space in use", ended.read())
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
        for part in range(8):
            deleted = json.loads(self.cluster.etcdctl("del", "--prefix", f"drop/{part}", "-w", "json").stdout)
            self.cluster.etcdctl("compact", str(deleted["header"]["revision"]))
            self.cluster.etcdctl("defrag", "--command-timeout=60s")
        self.eventually("writes", lambda: self.refused(0) == "")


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
        self.eventually("another leader", lambda: self.leader() != 0)
        self.write(1, 48)
        self.eventually("it to send clients away", lambda: self.put_mib(0, 0) == RETRY_ELSEWHERE)
        for _ in range(10):
            self.cluster.etcdctl("put", "through", "any endpoint")
        self.assertIn("bad leader transferee", self.cluster.etcdctl(*move, check=False).stderr)
        self.assertIn("\npintle_disk_full 1\n", deploy.http_get(self.cluster.client_url(0) + "/metrics")[1])
        self.assertNotIn("alarm raised", self.log(1))
        os.remove(ballast)
        self.eventually("it to catch up", lambda: self.kept(0) == "48", 60)

    def test_a_member_whose_snapshot_does_not_fit_sends_clients_away(self):
        folder = self.on_small_disk(0, 200)
        self.cluster.members[0].stop()
        self.eventually("writes", lambda: self.refused(1) == "")
        self.write(1, 48)
        for i in (1, 2):
            self.assertEqual(self.call(i, "maintenance/defragment"), {})  # trims the log
        ballast = self.fill(folder)
        self.cluster.start_member(0)
        self.eventually("it to listen", lambda: deploy.http_get(self.cluster.client_url(0) + "/metrics")[0] == 200)
        self.eventually("it to send clients away",
                        lambda: self.call(0, "kv/put", key="aw==").get("message") == RETRY_ELSEWHERE, 60)
        os.remove(ballast)
        self.eventually("it to catch up", lambda: self.kept(0) == "48", 60)
        self.assertIn("installed a snapshot", self.log(0))


if __name__ == "__main__":
    main()
