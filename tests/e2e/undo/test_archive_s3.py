"""--archive with a real S3 server, SeaweedFS, in a network namespace. Exit status 77: skipped, without root or conda."""

import os
import signal
import sys
import time
import unittest
from pathlib import Path

from tests.e2e.undo.archived_cluster import QUICK_ARCHIVE, Archived, compact, new_key, pairs, put, run_pintle
from tests.e2e.undo.s3_server import SECRET, S3Server, find_weed
from tests.lib import machines, timers
from tests.lib.deadline import wait_for
from tests.lib.processes import main, temporary_directory


class S3(Archived, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        timers.shorten(cls.addClassCleanup, QUICK_ARCHIVE)
        cls.folder = temporary_directory(cls.addClassCleanup)
        cls.server = S3Server(cls.folder, cls.addClassCleanup)

    def credentials(self, secret):
        path = Path(self.folder, "credentials")
        path.write_text("[other]\r\naws_access_key_id=x\r\n"
                        f"[default]\r\naws_access_key_id = pintle\r\naws_secret_access_key = {secret}\r\n")
        return f"--archive-credentials-file={path}"

    def test_the_archive_survives_a_stalled_server_and_wrong_credentials(self):
        url = f"s3://backups/clusters/one?endpoint=https://127.0.0.1:8334&ca-file={self.server.authority.ca}"
        key = f"--archive-key-file={new_key(self.folder)}"
        self.cluster = self.new_cluster(1, [f"--archive={url}", key, self.credentials(SECRET)])
        self.cluster.start()
        for i in range(12):  # more than a segment holds
            put(self.cluster, f"large{i}", os.urandom(500_000).hex())
        series = self.wait_archived(put(self.cluster, "key", "1"))["series"]

        self.server.process.pause()
        try:
            for value in "234":
                compact(self.cluster, put(self.cluster, "key", value))
                time.sleep(0.5)
        finally:
            self.server.process.send(signal.SIGCONT)
        self.credentials("wrong")
        put(self.cluster, "key", "5")
        self.wait_finding("archive", "status 403 SignatureDoesNotMatch")
        self.credentials(SECRET)
        self.assertEqual(self.wait_archived(put(self.cluster, "key", "6"))["gaps"], [])

        # They fill the first page of a listing, and are ignored.
        self.assertTrue(self.server.put(f"backups/clusters/one/{series}/log/00000001/.[0-1000]"))
        self.assertIn("equal those of the running cluster", self.pintle("archive", "verify"))
        expected = pairs(self.cluster)
        self.cluster.members[0].stop(signal.SIGKILL)
        restored = self.new_cluster()
        run_pintle("snapshot", "restore", url, key, "--", *restored.members[0].arguments[1:],
                   environment={**os.environ, "AWS_ACCESS_KEY_ID": "pintle", "AWS_SECRET_ACCESS_KEY": SECRET})
        restored.start()
        self.assertEqual(pairs(restored), expected)

    def test_a_backup_of_several_parts(self):
        self.cluster = self.new_cluster(1)
        self.cluster.start()
        for i in range(40):
            put(self.cluster, f"large{i}", os.urandom(500_000).hex())
        url = "s3://backups/daily/x.db?endpoint=http://127.0.0.1:8333"
        self.pintle("snapshot", "save", url, self.credentials(SECRET))
        copy = f"{self.folder}/x.db"
        self.server.get("backups/daily/x.db", copy)
        self.assertIn("SHA-256 intact", run_pintle("inspect", "snapshot", copy))
        self.assertEqual(run_pintle("snapshot", "status", url, self.credentials(SECRET)), run_pintle("snapshot", "status", copy))
        restored = run_pintle("snapshot", "restore", url, self.credentials(SECRET), f"--data-dir={self.folder}/restored")
        self.assertIn("revision 41,", restored)

    def test_retention_removes_files(self):
        self.cluster = self.new_cluster(1, ["--archive=s3://backups/short?endpoint=http://127.0.0.1:8333",
                                            "--archive-retention=1s", self.credentials(SECRET)])
        self.cluster.start()
        oldest = self.wait_archived(put(self.cluster, "key"))["oldest"]
        wait_for("the first base to go", lambda: self.status()["archive"]["oldest"] != oldest)
        self.cluster.stop()
        self.assertIn("equal those of the archive's files", self.pintle("archive", "verify", "--offline"))

    def test_the_bucket_may_be_in_the_host_name(self):
        url = "s3://backups/virtual?endpoint=http://s3.localhost:8333&addressing=virtual"
        self.cluster = self.new_cluster(1, [f"--archive={url}", self.credentials(SECRET)])
        self.cluster.start()
        series = self.wait_archived(1)["series"]
        self.assertIn(series, self.pintle("archive", "list", "--from=s3://backups/virtual?endpoint=http://127.0.0.1:8333"))

    def test_an_untrusted_certificate_is_rejected(self):
        self.assertIn("certificate", run_pintle("archive", "list", "--", "--archive=s3://backups?endpoint=https://127.0.0.1:8334",
                                                self.credentials(SECRET), status=1))


if __name__ == "__main__":
    find_weed()
    if not machines.can_make_them():
        sys.exit(77)
    machines.enter()
    main()
