"""Unreadable records are repaired one by one. Without another copy, they cost nothing but themselves."""

import os

from tests.e2e.faults.damaged_cluster import DATA_LOSS, VALUES, DamagedCluster
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import BUILD, main, run

REWRITE = os.path.join(BUILD, "e2e_rewrite_value")


def put_if_unchanged(key):
    return {"compare": [{"key": encoded(key), "target": "VALUE", "value": encoded(VALUES[key])}],
            "success": [{"request_put": {"key": encoded("outcome"), "value": encoded(key)}}]}


class ClusterTest(DamagedCluster):
    def assert_no_rebuild(self):
        for i in self.all:
            self.assertNotRegex(self.log(i), "rebuilding the store|installed a snapshot")

    def test_all_members_at_once(self):
        self.cluster.start()
        for i in self.all:  # each of the three values is left on one member
            self.flip(i, f"k1{i}")
            self.flip(i, f"k1{(i + 1) % 3}")
        self.wait_until_whole()
        for i in self.all:
            self.assertRegex(self.log(i), f"is corrupt.*k1{i} at revision")
            self.assertLess(self.cluster.metrics(i)["pintle_store_repair_received_bytes_total"], 3 * len(VALUES["k10"]))

        # Without an index file, nothing tells which keys a deleted segment held.
        self.stop_all()
        for i, key in enumerate(("k00", "k40", "k69")):
            self.segment_of(i, key).unlink()
        self.cluster.start()
        self.cluster.gateway().put("k00", VALUES["k00"])
        self.wait_until_whole()
        self.assert_no_rebuild()

    def test_apply_waits_for_the_value(self):
        self.cluster.start()
        for key in ("k10", "k40", "k69"):
            self.flip(1, key)
        self.assertTrue(self.cluster.gateway(0).must("kv/txn", put_if_unchanged("k10"))["succeeded"])
        self.assertEqual(self.cluster.gateway(1).get("outcome"), b"k10")
        self.assertIn("waits for its repair", self.log(1))
        self.cluster.gateway(0).must("kv/put", {"key": encoded("k40"), "ignore_value": True})
        self.assertIs(self.read(1, "k40"), True)
        self.assertTrue(self.cluster.gateway(1).must("kv/txn", put_if_unchanged("k69"))["succeeded"])
        self.wait_until_whole()
        self.assert_no_rebuild()

    def test_the_only_source_has_missed_a_compaction_and_needs_a_snapshot(self):
        self.cluster.start()
        gateway = self.cluster.gateway(0)
        self.cluster.gateway(1).must("kv/deleterange", {"key": encoded("k11")})
        self.cluster.members[1].stop()
        wait_for("a leader", lambda: self.read(0, "k00") is True)
        for _ in range(40):
            revision = gateway.put("k12", VALUES["k12"])["header"]["revision"]
        gateway.must("kv/compaction", {"revision": revision, "physical": True})
        gateway.must("maintenance/defragment")
        self.stop_all()
        self.segment_of(0, "k10").unlink()
        self.all = [0, 1]
        for i in self.all:
            self.cluster.start_member(i)
        self.wait_until_whole()
        self.assertIsNone(gateway.get("k11"))

    def test_a_peer_with_another_history_is_no_source(self):
        run(REWRITE, self.segment_of(1, "k10").parent)
        self.flip(0, "k10")
        self.cluster.start_member(0)
        self.restart(1)
        self.cluster.members[0].wait_for_log("has another history")
        self.assertEqual(self.read(0, "k10"), DATA_LOSS)
        self.restart(2)
        wait_for("the repair", lambda: self.read(0, "k10") is True)

    def test_a_corrupt_alarm_keeps_a_damaged_store(self):
        self.cluster.start()
        self.cluster.gateway(0).must("maintenance/alarm", {"action": "ACTIVATE", "alarm": "CORRUPT"})
        self.cluster.members[0].stop()
        run(REWRITE, self.segment_of(0, "k10").parent)
        self.flip(0, "k10")
        self.cluster.start_member(0)
        wait_for("six rounds", lambda: self.log(0).count("has another history") >= 12 or "rebuilding" in self.log(0))
        self.assert_no_rebuild()

    def test_a_copied_value_outvotes_no_member_after_a_restart(self):
        self.cluster.start()
        self.cluster.gateway().put("victim", "right")
        self.wait_until_whole()
        self.stop_all()
        run(REWRITE, self.segment_of(1, "k10").parent, "victim", "wrong")
        max(self.segment_of(0, "k10").parent.glob("*.ldb")).unlink()
        self.all = [0, 1]
        for i in self.all:
            self.cluster.start_member(i)
        self.cluster.wait_ready(0)
        self.cluster.wait_ready(1)
        self.wait_until_whole()
        self.stop_all()
        for member in self.cluster.members:
            member.arguments.append("--corrupt-check-time=2s")
        self.cluster.start()
        wait_for("a verdict", lambda: "no majority" in self.log(2) or "does not match" in self.log(2))
        self.assertNotIn("does not match", self.log(2))


class SingleMemberTest(DamagedCluster):
    members = 1

    def test_a_damaged_key_stops_nothing_and_can_be_replaced(self):
        self.cluster.start()
        gateway = self.cluster.gateway()
        self.flip(0, "k10")
        self.flip(0, "k40")
        for _ in range(2):
            self.assertEqual(gateway.request("kv/txn", put_if_unchanged("k10"))[1]["code"], DATA_LOSS)
            self.assertEqual(gateway.request("kv/put", {"key": encoded("k40"), "ignore_value": True})[1]["code"], DATA_LOSS)
            self.assertEqual([self.read(0, key) for key in ("k09", "k10", "k11")], [True, DATA_LOSS, True])
            gateway.put("new", "value")
            self.cluster.kill(0)
            self.restart(0)
        wait_for("the metric", lambda: self.cluster.metrics()["pintle_store_unreadable_records"] == 2)
        gateway.put("k10", "replaced")
        revision = gateway.must("kv/deleterange", {"key": encoded("k40")})["header"]["revision"]
        gateway.must("kv/compaction", {"revision": revision})
        wait_for("the damage to end", lambda: self.cluster.metrics()["pintle_store_unreadable_records"] == 0)
        self.cluster.etcdctl("snapshot", "save", os.path.join(self.folder, "backup.db"))

    def test_without_a_segment_it_serves_only_what_is_newer(self):
        path = self.segment_of(0, "k40")
        content = path.read_bytes()
        path.unlink()
        path.symlink_to(path)  # fails to open, like a damaged inode
        self.restart(0)
        self.assertEqual([self.read(0, key) for key in ("k00", "k40", "k69", "absent")], [DATA_LOSS, DATA_LOSS, True, DATA_LOSS])
        self.assertEqual(self.cluster.gateway().request("kv/put", {"key": encoded("k00")})[1]["code"], DATA_LOSS)
        self.cluster.gateway().put("k69", VALUES["k69"])
        self.assertEqual(self.cluster.gateway().request("kv/compaction", {"revision": 2, "physical": True})[1]["code"], DATA_LOSS)
        path.unlink()
        path.write_bytes(content)
        wait_for("the file to be found", lambda: self.read(0, "k40") is True)


if __name__ == "__main__":
    main()
