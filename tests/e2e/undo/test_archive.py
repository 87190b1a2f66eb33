"""--archive with a directory: what it keeps, what it restores, and what it says when files or the location fail."""

import os
import shutil
import signal
import time
from pathlib import Path

from tests.e2e.undo.archived_cluster import ArchiveTest, compact, new_key, now, pairs, put, run_pintle, start_etcd
from tests.lib import http1
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import fetch_etcd, main, run


class ThreeMembers(ArchiveTest):
    def test_a_lost_cluster_comes_back_at_a_time_after_elections_and_compactions(self):
        key = f"--archive-key-file={new_key(self.folder)}"
        self.start(key, members=3)
        lease = self.cluster.etcdctl("lease", "grant", "600").stdout.split()[1]
        put(self.cluster, "leased", "top-secret-" * 20, lease=int(lease, 16))
        self.cluster.etcdctl("role", "add", "reader")
        early = put(self.cluster, "a", "1")
        at_early = pairs(self.cluster)
        leader = self.cluster.leader()
        self.cluster.kill(leader)
        self.cluster.start()
        compact(self.cluster, put(self.cluster, "a", "2"))
        self.wait_archived(early + 1)
        last = put(self.cluster, "b", "1")
        moment, expected = now(), pairs(self.cluster)
        self.cluster.etcdctl("del", "", "--prefix")
        compact(self.cluster, put(self.cluster, "c", "1"))
        self.assertIn("equal those of the running cluster", self.pintle("archive", "verify"))
        self.assertEqual(self.status()["archive"]["gaps"], [])
        self.assertFalse([path for path in self.archive.rglob("*") if path.is_file() and b"top-secret" in path.read_bytes()])
        self.assertIn("is encrypted with a key that is not given",
                      run_pintle("history", "--etcd-key=a", "--", f"--archive={self.archive}", status=1))
        self.export(f"--at={early}")
        for member in self.cluster.members:
            member.stop(signal.SIGKILL)

        self.assertEqual(self.read_with_etcd(f"{self.folder}/export.db"), at_early)
        self.assertIn(f"restored to revision {last} with --at",
                      self.pintle("snapshot", "restore", str(self.archive), f"--at={moment}", key, cluster=self.new_cluster(3)))
        self.cluster = self.restored(f"--at={moment}", key, members=3, extra=[f"--archive={self.archive}", key])
        self.assertEqual(pairs(self.cluster), expected)
        self.assertIn("granted with TTL(600s)", self.cluster.etcdctl("lease", "timetolive", lease).stdout)
        self.assertEqual(self.cluster.etcdctl("role", "list").stdout, "reader\n")
        # The new timeline has a series of its own, and the history goes on across both.
        self.assertEqual(self.wait_archived(put(self.cluster, "a", "3"))["otherSeries"], [])
        self.assertEqual(len(list(self.archive.iterdir())), 2)
        self.assertRegex(self.pintle("history", "--etcd-key=a"),
                         r"(?s)created.*\n    1\n.*changed.*\n    2\n.*changed.*\n    3\n")
        self.assertIn("equal those of the running cluster", self.pintle("archive", "verify"))

    def test_a_restored_member_without_a_leader_does_not_say_that_secrets_leave(self):
        self.start()
        self.cluster.stop()
        self.cluster = self.new_cluster(3, [f"--archive={self.archive}"])
        self.pintle("snapshot", "restore", str(self.archive))
        self.cluster.members[0].start()
        status = wait_for("its report", lambda: (found := self.status())["archive"] and found)
        self.assertNotIn("Secrets leave", str(status["findings"]))

    def read_with_etcd(self, backup):
        tools, cluster = fetch_etcd("3.5"), self.new_cluster()
        run(f"{tools}/etcdutl", "snapshot", "restore", backup, f"--data-dir={cluster.data_dir(0)}")
        start_etcd(cluster, [f"{tools}/etcd", f"--data-dir={cluster.data_dir(0)}", *(
            flag for flag in cluster.members[0].arguments if "client-urls" in flag or "listen-peer" in flag)])
        return pairs(cluster)


class OneMember(ArchiveTest):
    def test_a_bad_file_is_named(self):
        self.start()
        for value in "123":
            last = put(self.cluster, "key", value)
            self.wait_archived(last)
        self.cluster.stop()
        first, middle, _ = self.segments()
        original = middle.read_bytes()
        name = str(middle.relative_to(self.archive))
        for content, problem in ((original[:-5], "is truncated or corrupt"), (b"", "is truncated or corrupt"),
                                 (b"hello, this is a text file", "is not an archive file"),
                                 (first.read_bytes(), "does not belong there")):
            middle.write_bytes(content)
            self.assertIn(f"{name} {problem}", self.export(status=1))
        middle.unlink()
        self.assertIn(f"{name} is missing", self.export(status=1))
        self.assertIn(f"{name} is missing", self.pintle("archive", "verify", "--offline", status=1))
        self.assertIn(f"{name} is missing", self.pintle("history", "--etcd-key=key"))
        self.assertIn(f"revision {last - 2}", self.export(f"--at={last - 2}"))
        # The store still has the revision, so the member writes it again.
        self.cluster.start()
        wait_for("the repair", lambda: "later writes" not in self.pintle("archive", "list"))
        self.assertIn("equal those of the running cluster", self.pintle("archive", "verify"))
        piece, = self.archive.glob("*/base/*.pieces/*")
        piece.unlink()
        self.assertIn(f"{piece.relative_to(self.archive)} is missing", self.export(status=1))
        self.assertIn("ends with", self.export("--at=2100-01-01T00:00:00Z", status=1))
        self.assertIn("begins with", self.export("--at=2001-01-01T00:00:00Z", status=1))
        self.assertIn("is not a time or a revision", self.export("--at=2026-05-01 10:00", status=2))

    def test_an_outage_leaves_no_gap_after_many_compactions_a_restart_and_a_crash(self):
        self.start()
        self.wait_archived(put(self.cluster, "key", "before"))
        points = []
        with self.outage():
            for stop in (signal.SIGTERM, signal.SIGKILL):
                lease = self.cluster.gateway().must("lease/grant", {"TTL": 600})["ID"]
                put(self.cluster, "key", stop.name, lease=lease)
                points.append((now(), pairs(self.cluster)))
                for i in range(40):
                    compact(self.cluster, put(self.cluster, "key", str(i)))
                self.cluster.etcdctl("defrag")  # so that the WAL cannot bring anything back
                self.cluster.members[0].stop(stop)
                self.cluster.start()
        self.assertEqual(self.wait_archived(put(self.cluster, "key", "after"))["gaps"], [])
        self.assertIn("equal those of the running cluster", self.pintle("archive", "verify"))
        for moment, expected in points:
            self.assertEqual(pairs(self.restored(f"--at={moment}")), expected)
        wait_for("the spool to be removed", lambda: not os.listdir(f"{self.cluster.data_dir(0)}/member/spool"))

    def test_writes_that_are_given_up_cost_a_reported_gap(self):
        self.start()
        put(self.cluster, "key-of-the-past")
        before = put(self.cluster, "key", "before")
        self.wait_archived(before)
        with self.outage():
            self.cluster.etcdctl("del", "key", "--prefix")
            in_gap = now()
            for i in range(6):
                compact(self.cluster, put(self.cluster, "other", str(i)))
            self.cluster.stop()
            shutil.rmtree(f"{self.cluster.data_dir(0)}/member/spool")
            self.cluster.start()
            self.wait_finding("archive", "m1 cannot update the archive")
        gap, = self.wait_archived(put(self.cluster, "key", "after"))["gaps"]
        self.assertEqual(gap["from"]["revision"], before)
        self.wait_finding("archive", "has a gap")
        self.assertIn("with 1 gap", http1.get(self.cluster.client_url(0) + "/page/overview").json["archive"])
        self.assertEqual(self.cluster.metrics()["pintle_archive_gaps"], 1)
        self.assertIn("(gap)", self.pintle("archive", "list"))
        self.assertIn("has a gap between", self.export(f"--at={before + 5}", status=1))
        self.assertEqual(pairs(self.restored()), pairs(self.cluster))
        self.assertIn("may lie in the archive's gap", self.pintle("undo", "--etcd-key=key", status=1))
        put(self.cluster, "key-of-today")
        self.cluster.etcdctl("del", "key-of-today")
        undo = ("undo", "--prefix=key", "--dry-run")
        after_gap = gap["to"]["revision"] + 1
        for since in (in_gap, before + 5):
            self.assertIn(f" --since {after_gap} ", self.pintle(*undo, f"--since={since}", status=1))
        self.assertIn("key-of-the-past", self.pintle(*undo, f"--since={before + 1}"))
        later = self.pintle(*undo, f"--since={after_gap}")
        self.assertIn("key-of-today", later)
        self.assertNotIn("key-of-the-past", later)

    def test_undo_since_a_time_leaves_deletions_without_a_time_alone(self):
        self.cluster = self.new_cluster()
        self.cluster.start()
        for key in ("old/key", "new/key"):
            put(self.cluster, key)
        self.cluster.etcdctl("del", "old/key")
        maps = "/api/v1/namespaces/default/configmaps"
        self.cluster.api().must("POST", maps, {"metadata": {"name": "held", "finalizers": ["example.com/hold"]}})
        self.cluster.api().must("DELETE", maps + "/held")
        since = f"--since={now()}"
        self.cluster.stop()
        self.cluster.members[0].arguments.append(f"--archive={self.archive}")
        self.cluster.start()
        self.wait_archived(1)
        self.cluster.etcdctl("del", "new/key")
        self.cluster.api().patch(maps + "/held", {"metadata": {"finalizers": None}})
        for scope in ("--prefix=old/", "--namespace=default"):
            self.assertIn("came before --since", self.pintle("undo", scope, since, "--dry-run", status=1))
        self.assertRegex(self.pintle("undo", "--prefix=new/", since, "--dry-run", "--overwrite", "--delete-created"),
                         "create +new/key")

    def test_retention_removes_only_what_no_kept_time_needs(self):
        oldest = self.start("--archive-retention=1s")["oldest"]

        def moved():
            put(self.cluster, "key", str(time.time()))
            return (archive := self.status()["archive"])["oldest"] not in (oldest, None) and archive
        archive = wait_for("the first base to go", moved)
        self.assertLess(archive["oldest"]["unixMilliseconds"], (time.time() - 1) * 1000)
        self.cluster.stop()
        self.assertFalse(list(self.archive.glob(f"*/base/*-{oldest['revision']:014d}-*")))
        self.assertIn("Their base equals the writes before it", self.pintle("archive", "verify", "--offline"))

    def test_status_says_when_nothing_leaves_the_machine(self):
        self.start()
        self.wait_finding("offsite", "the archive stays on the machine")
        self.assertNotIn("libcurl", Path(f"/proc/{self.cluster.members[0].pid()}/maps").read_text())
        plain, declined = self.new_cluster(), self.new_cluster(extra=["--archive=none"])
        for cluster in (plain, declined):
            cluster.start()
        self.wait_finding("offsite", "there is no archive", plain)
        wait_for("a status without findings", lambda: self.status(declined)["findings"] == [])

    def test_a_wrong_setting_stops_the_start(self):
        flags = self.new_cluster().members[0].arguments[1:]
        Path(self.folder, "short.key").write_text("c2hvcnQ=\n")
        without_aws = {name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "HOME"))}
        for wrong, problem in ((["--archive=gs://bucket"], "its scheme is not s3 or file"),
                               (["--archive-key-file=key"], "need --archive"),
                               (["--archive=s3://bucket?regoin=x"], "its parameters are"),
                               (["--archive=s3://bucket?endpoint=http://127.0.0.1:1"], "has no credentials"),
                               ([flags[1].replace("data-dir", "archive") + "/archive"], "must not be inside"),
                               ([f"--archive={self.archive}", f"--archive-key-file={self.folder}/short.key"], "is not a key")):
            self.assertIn(problem, run_pintle(*flags, *wrong, status=1, environment=without_aws))

    def test_a_new_base_does_not_merge_deletions_under_a_prefix(self):
        keys = Path(new_key(self.folder))
        self.start(f"--archive-key-file={keys}")
        for name in ("revoked", "wanted"):
            put(self.cluster, f"/app/{name}")
        self.cluster.etcdctl("del", "/app/revoked")
        time.sleep(2.5)  # deletions within two seconds count as one
        self.cluster.etcdctl("del", "/app/wanted")
        self.cluster.stop()
        keys.write_text(Path(new_key(self.folder, "next.key")).read_text() + keys.read_text())
        self.cluster.start()
        wait_for("a base with the new key", lambda: sum(path.is_file() for path in self.archive.glob("*/base/[!.]*")) > 1)
        self.pintle("undo", "--prefix=/app/")
        self.assertEqual(self.cluster.etcdctl("get", "--prefix", "/app/", "--keys-only").stdout.split(), ["/app/wanted"])

    def test_a_thousand_deletions_do_not_hide_the_one_before(self):
        self.start()
        api, config_maps = self.cluster.api(), "/api/v1/namespaces/shop/configmaps"
        api.create("/api/v1/namespaces", {"metadata": {"name": "shop"}})
        api.create(config_maps, {"metadata": {"name": "precious"}})
        for batch in range(11):
            self.cluster.gateway().must("kv/txn", {"success": [{"request_put": {
                "key": encoded(f"/registry/example.com/crumbs/shop/{batch}-{i}"), "value": encoded("x")}} for i in range(100)]})
        api.delete(config_maps + "/precious")
        self.cluster.etcdctl("del", "--prefix", "/registry/example.com/")
        self.assertIn("ConfigMap/precious had been deleted", self.pintle("undo", "namespace/shop", "--at=latest"))


class UsualTimers(ArchiveTest):
    shortened_timers = {}

    def test_if_new_restores_once(self):
        self.start()
        self.wait_archived(put(self.cluster, "key"))
        cluster = self.restored("--if-new")
        put(cluster, "later")
        cluster.stop()
        self.assertIn("is not new", self.pintle("snapshot", "restore", str(self.archive), "--if-new", cluster=cluster))
        self.assertIn("the same for all members", self.pintle("snapshot", "restore", str(self.archive), "--if-new",
                                                              cluster=self.new_cluster(3), status=2))


if __name__ == "__main__":
    main()
