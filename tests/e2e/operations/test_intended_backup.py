"""Which cluster `pintle snapshot save` saves, and when a backup counts.

It looks for members in /proc and at the default port, so this runs in namespaces of its own. Exit status 77: it cannot."""

import json
import os
import subprocess
import time
import unittest
from pathlib import Path
from typing import Any

from tests.e2e.operations.own_machine import main_in_namespaces
from tests.lib import http1
from tests.lib.cluster import EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.member import Member, wait_ready
from tests.lib.processes import BINARY, fetch_etcd, pintle, run, temporary_directory

DEFAULT_URL = "http://127.0.0.1:2379"
AT_DEFAULT_PORT = [f"--listen-client-urls={DEFAULT_URL}", f"--advertise-client-urls={DEFAULT_URL}"]


class IntendedBackup(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = temporary_directory(self.addCleanup)
        self.file = Path(self.directory, "backup.db")
        self.own, self.other = Member(self.directory, "own"), Member(self.directory, "other")
        self.addCleanup(self.own.stop)
        self.addCleanup(self.other.stop)

    def save(self, *flags: str, **variables: str) -> subprocess.CompletedProcess[str]:
        return pintle("snapshot", "save", self.file, *flags, check=False, env={"PATH": os.environ["PATH"], **variables})

    def status(self) -> dict[str, Any]:
        return json.loads(pintle("status", "--json", "--", *self.own.process.arguments[1:], check=False).stdout)

    def start_other(self, program: str) -> None:
        self.other.start(*AT_DEFAULT_PORT, program=program, wait=False)
        wait_ready(self.other.process, DEFAULT_URL)

    def test_etcd_at_the_default_port_is_saved_only_if_it_is_named(self) -> None:
        self.start_other(f"{fetch_etcd('3.5')}/etcd")
        self.assertRegex(self.save().stderr, "is not Pintle\n.*--endpoint 127.0.0.1:2379")
        self.assertFalse(self.file.exists())
        self.assertEqual(self.save("--endpoint=127.0.0.1:2379").returncode, 0)
        self.own.start().gateway.put("key", "of the own member")
        self.assertEqual(self.save().returncode, 0)
        self.assertIn(b"of the own member", self.file.read_bytes())

    def test_another_cluster_does_not_stand_in(self) -> None:
        self.own.start()
        self.start_other(BINARY)
        self.assertIn("several members", self.save().stderr)
        misdirected = ["--", *self.own.command(*AT_DEFAULT_PORT)[1:]]
        self.assertIn("another cluster", self.save(*misdirected).stderr)
        self.own.stop()
        self.assertIn("is not running", self.save(*misdirected).stderr)
        self.assertFalse(self.file.exists())

    def test_etcdctls_variable_neither_overrides_a_named_member_nor_means_an_unlisted_one(self) -> None:
        self.start_other(f"{fetch_etcd('3.5')}/etcd")
        self.own.start().gateway.put("key", "of the own member")
        self.assertEqual(self.save(ETCDCTL_ENDPOINTS=f"{DEFAULT_URL},http://127.0.0.1:1").returncode, 2)
        self.assertFalse(self.file.exists())
        self.save("--", *self.own.command()[1:], ETCDCTL_ENDPOINTS=DEFAULT_URL)
        self.assertIn(b"of the own member", self.file.read_bytes())

    def test_a_member_without_a_leader_does_not_overwrite_a_newer_backup(self) -> None:
        cluster = EtcdCluster(self.directory, 3)
        self.addCleanup(cluster.stop)
        cluster.start()
        cluster.members[0].stop()
        cluster.wait_ready(1)
        cluster.gateway(1).put("key", "newer")
        self.save(f"--endpoint={cluster.client_url(1)}")
        cluster.stop()
        cluster.start_member(0)
        wait_for("its port", lambda: http1.get(cluster.client_url(0) + "/version").status == 200)
        stale = f"--endpoint={cluster.client_url(0)}"
        self.assertRegex(self.save(stale).stderr, "(?s)has revision 2, but the member has only 1.*--accept-data-loss")
        self.assertIn(b"newer", self.file.read_bytes())
        self.assertEqual(self.save(stale, "--accept-data-loss").returncode, 0)

    def test_a_backup_counts_once_it_is_stored_and_etcdctls_once_it_is_sent(self) -> None:
        self.own.start()
        self.file.mkdir()  # the whole snapshot arrives, and then cannot get its name
        self.assertEqual(self.save().returncode, 1)
        self.assertIsNone(self.status()["lastBackupAgeSeconds"])
        self.file.rmdir()
        self.assertEqual(self.save().stderr, "")
        self.assertIsNotNone(self.status()["lastBackupAgeSeconds"])
        self.own.stop()
        Path(self.own.data_dir, "member/last_backup").unlink(missing_ok=True)
        self.own.start().etcdctl("snapshot", "save", str(self.file))
        self.assertIsNotNone(self.status()["lastBackupAgeSeconds"])

    def test_a_day_without_backup_or_archive_is_reported_across_restarts(self) -> None:
        def alerts() -> bool:
            metrics = http1.get(self.own.client_url + "/metrics").text
            return 'pintle_health_findings{severity="warning",topic="backup"} 1' in metrics
        self.own.start("--archive=none")
        self.assertFalse(alerts())
        self.own.stop()
        run("touch", f"--date=@{int(time.time()) - 25 * 3600}", f"{self.own.data_dir}/member/identity")
        self.own.start("--archive=none")
        self.assertIn("neither a backup nor an archive for 25 hours", str(self.status()["findings"]))
        wait_for("the alert", alerts)
        self.assertEqual(self.save().returncode, 0)
        wait_for("its end", lambda: not alerts())


if __name__ == "__main__":
    main_in_namespaces()
