"""One stored value of one member is changed on its disk, with a checksum that is right. The members find out by themselves
which of them is the odd one, and it gets the right store back; no request is answered with the wrong value for long, and
nobody is told to do anything."""

import base64
import glob
import os
import signal
import time

from tests.e2e.faults.fault_cluster import write_and_cut_logs
from tests.lib.cluster import EtcdTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import BUILD, main, run

REWRITE = os.path.join(BUILD, "e2e_rewrite_value")


def change_value(cluster, member, key, value):
    cluster.members[member].stop(signal.SIGTERM)
    store = sorted(glob.glob(os.path.join(cluster.data_dir(member), "member", "store-*")))[-1]
    run(REWRITE, store, key, value)
    cluster.restart(member)


class DivergenceTest(EtcdTest):
    extra = ("--corrupt-check-time=3s",)

    def value_at(self, member, key):
        status, found = self.cluster.gateway(member).request("kv/range", {"key": encoded(key), "serializable": True})
        return base64.b64decode(found["kvs"][0]["value"]).decode() if status == 200 and "kvs" in found else None

    def check(self, member):
        for i in range(20):
            self.cluster.gateway(member).put(f"other/{i}", "x")
        self.cluster.gateway(member).put("victim", "right")
        change_value(self.cluster, member, "victim", "wrong")
        wait_for("the member to have the right value again", lambda: self.value_at(member, "victim") == "right")
        for i in range(3):
            wait_for("all to agree", lambda i=i: self.value_at(i, "victim") == "right")
        self.assertEqual(self.cluster.etcdctl("alarm", "list").stdout, "")
        self.cluster.etcdctl("put", "victim", "newer")
        for i in range(3):
            wait_for("the new value", lambda i=i: self.value_at(i, "victim") == "newer")

    def test_a_metric_has_the_time_of_the_last_comparison(self):
        def compared_at(member):
            return self.cluster.metrics(member)["pintle_content_check_last_compared_timestamp_seconds"]
        began = time.time()
        for i in range(3):
            wait_for("a comparison", lambda i=i: began < compared_at(i) < time.time() + 1)

    def test_a_follower(self):
        self.check((self.cluster.leader() + 1) % 3)

    def test_who_was_leader(self):
        self.check(self.cluster.leader())


class SnapshotDivergenceTest(EtcdTest):
    """The leader with the wrong value sends its store to a third member: that must not make it the majority's."""

    extra = ("--corrupt-check-time=1h", "--snapshot-catchup-entries=100")

    def value_at(self, member, key):
        return self.cluster.gateway(member).get(key, serializable=True).decode()

    def test_a_snapshot_does_not_spread_it_unseen(self):
        rotten = self.cluster.leader()
        self.cluster.gateway(rotten).put("victim", "right")
        away, healthy = [i for i in range(3) if i != rotten]
        change_value(self.cluster, rotten, "victim", "wrong")
        self.cluster.kill(away)
        write_and_cut_logs(self.cluster, (rotten, healthy))
        if self.cluster.leader() != rotten:
            target = self.cluster.gateway(rotten).must("maintenance/status")["header"]["member_id"]
            self.cluster.gateway(healthy).must("maintenance/transfer-leadership", {"targetID": target})
        self.assertEqual(self.value_at(rotten, "victim"), "wrong", "nobody has noticed yet")
        self.cluster.start_member(away)
        wait_for("the alarm", lambda: "CORRUPT" in str(self.cluster.gateway(healthy).request("maintenance/alarm")))
        self.cluster.members[away].wait_for_log("installed a snapshot")
        self.assertEqual(self.value_at(healthy, "victim"), "right", "its store is not thrown away")


if __name__ == "__main__":
    main()
