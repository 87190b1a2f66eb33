"""A damaged store in the metrics, `pintle status`, the other commands and the archive."""

from tests.e2e.operations.damaged_member import DamagedMemberTest, value
from tests.lib import http1
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.metrics import scrape
from tests.lib.processes import main, pintle


class DamageReports(DamagedMemberTest):
    def metric(self, name, **labels):
        return scrape(self.member.client_url).total(name, **labels)

    def test_damage_is_reported_until_the_key_is_replaced_and_compacted(self):
        key = "secret\x1b[2J\n"
        self.begin()
        self.put(key + "1", "b1")
        self.member.stop()
        self.flip(key + "1")
        self.start()
        self.assertNotEqual(self.member.gateway.request("kv/range", {"key": encoded(key)})[0], 200)
        wait_for("the metric", lambda: self.metric("pintle_store_damaged"))
        self.assertEqual(self.metric("pintle_store_unreadable_records"), 1)
        self.assertEqual(self.metric("pintle_health_findings", topic="corruption", severity="problem"), 1)
        wait_for("the key", lambda: r'key "secret\x1b[2J\x0a"' in self.command("status", status=1))
        self.assertRegex(self.command("status", status=1), r"(?s)1 record is unreadable.*current.*pintle salvage")
        self.assertIn("is damaged", http1.get(self.member.client_url + "/page/overview").text)
        self.assertNotIn("secret", http1.get(self.member.peer_url + "/page/member").text)
        for path in ("/livez", "/readyz", "/health"):
            self.assertEqual(http1.get(self.member.client_url + path).status, 200)
        self.assertEqual(self.member.etcdctl("alarm", "list").stdout, "")

        self.compact(self.put(key + "2"))
        wait_for("the end of the damage", lambda: not self.metric("pintle_store_damaged"))
        self.assertIn("The cluster is healthy", self.command("status"))
        self.backup()

    def test_no_member_that_may_have_a_copy_is_removed_meanwhile(self):
        self.begin()
        self.put("a1", "b1")
        started, unused = self.new_member(), self.new_member()
        self.member.gateway.must("cluster/member/add", {"peerURLs": [started.peer_url], "isLearner": True})
        self.addCleanup(started.stop)
        started.start(f"--initial-cluster={self.member.name}={self.member.peer_url},{started.name}={started.peer_url}",
                      "--initial-cluster-state=existing", wait=False)
        wait_for("its first start", lambda: started.name in self.member.etcdctl("member", "list").stdout)
        started.stop()
        self.member.stop()
        self.flip("a1")
        self.flags += ["--max-learners=2"]
        self.start()
        self.assertNotEqual(self.member.gateway.request("kv/range", {"key": encoded("a")})[0], 200)
        wait_for("the metric", lambda: self.metric("pintle_store_damaged"))
        self.assertRegex(self.command("member", "remove", started.name, status=1), "(?s)the only copy.*--accept-data-loss")
        added = self.member.gateway.must("cluster/member/add", {"peerURLs": [unused.peer_url], "isLearner": True})
        self.command("member", "remove", f"{int(added['member']['ID']):x}")

    def test_commands_for_a_stopped_member_notice_damage(self):
        self.begin()
        self.put("a1", "b1", "c1")
        backup = self.backup()
        self.put("d1")
        self.member.stop()
        self.flip("a1")
        self.flip("c1")
        for expected in ("(?s)CORRUPT: key a .*CORRUPT: key c ", "CORRUPT: unknown keys"):
            if "unknown" in expected:
                self.file_with("a1").unlink()
            done = pintle("inspect", "store", self.member.data_dir, check=False)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stdout, expected)
        self.assertIn("cannot be read", self.command("snapshot", "restore", backup))

    def test_damage_to_the_last_archived_record_does_not_stop_the_archive(self):
        self.begin(f"--archive={self.new_path()}")
        wait_for("a base", self.archived)
        self.put("a1")
        self.member.stop()
        self.flip("a1")
        self.start()
        revision = self.put("b1")
        wait_for("the archive", lambda: self.archived() >= revision)
        self.assertEqual(self.metric("pintle_archive_failures_total"), 0)

    def test_a_recovery_notices_damage_and_the_archive_continues_after_a_repair(self):
        self.begin()
        self.put("a1", "b1")
        backup = self.backup()
        self.member.stop()
        peer, own = self.new_member(), self.new_member()
        self.flags += [f"--initial-cluster={own.name}={own.peer_url},{peer.name}={peer.peer_url}"]
        for self.member in (peer, own):
            self.command("snapshot", "restore", backup)
        peer.start(*self.flags, "--avoid-leadership", wait=False)
        self.flags += [f"--archive={self.new_path()}"]
        self.start()
        wait_for("a base", self.archived)
        revision = self.put("c1")
        peer.gateway.get("c")
        peer.stop()
        own.stop()
        self.flip("c1")
        own.start(*self.flags, wait=False)
        wait_for("the finding", lambda: "is damaged" in str(self.status()["findings"]))
        self.assertIn("store is damaged", self.command("member", "recover", "--yes", status=1))
        self.assertIn("store is damaged", self.command("member", "recover", "--dry-run", "--accept-data-loss"))
        own.stop()
        self.file_with("c1").unlink()
        own.start(*self.flags, wait=False)
        wait_for("the finding", lambda: "keys are unknown" in str(self.status()["findings"]))
        self.assertIn("too damaged", self.command("member", "recover", status=1))

        peer.process.start()
        wait_for("the repair", lambda: self.metric("pintle_store_repaired_records_total"))
        wait_for("the end of the damage", lambda: not self.metric("pintle_store_damaged"))
        own.wait_ready()
        self.assertEqual(own.gateway.get("c"), value("c1"))
        self.assertGreater(self.metric("pintle_store_repair_received_bytes_total"), 0)
        self.put("d1")
        wait_for("the archive", lambda: self.archived() > revision)
        self.assertEqual(self.status()["archive"]["gaps"], [])


if __name__ == "__main__":
    main()
