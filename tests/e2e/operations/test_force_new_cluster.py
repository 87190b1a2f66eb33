"""--force-new-cluster as the recovery that it is: two of three members are lost for good, the third goes on alone with
all that was acknowledged, and a new cluster grows from it."""

import shutil
import signal
import time

from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import main

NO_QUORUM_SECONDS = 2  # for a write that cannot succeed
RAISE_MARGIN_SECONDS = 2  # after which the clock has passed a term that was raised above a rival


class ForceNewClusterTest(ClusterTest):
    def is_written(self, i, key, **options):
        return self.cluster.gateway(i, **options).request("kv/put", {"key": encoded(key)})[0] == 200

    def keys(self, i, prefix):
        return len(self.cluster.gateway(i).must("kv/range", {"key": encoded(prefix), "range_end": encoded(prefix + "~")})["kvs"])

    def revision(self, i):
        return int(self.cluster.gateway(i).must("kv/range", {"key": encoded("x")})["header"]["revision"])

    def term(self, i):
        return int(self.cluster.gateway(i).must("kv/range", {"key": encoded("x")})["header"]["raft_term"])

    def member_list(self, i):
        return self.cluster.gateway(i).must("cluster/member/list")["members"]

    def restart(self, i, *extra):
        self.cluster.members[i].arguments = [*self.cluster.member_arguments(i), *extra]
        self.cluster.restart(i)

    def leads(self, i):
        new_id = next(m["ID"] for m in self.member_list(i) if self.cluster.peer_url(i) in m["peerURLs"])
        self.cluster.gateway(self.cluster.leader()).request("maintenance/transfer-leadership", {"targetID": new_id})
        return self.cluster.leader() == i

    def test_a_quorum_is_lost_and_the_cluster_lives_on(self):
        for n in range(20):
            self.cluster.gateway(n % 3).put(f"before{n}", "v")
        wait_for("all names to be known", lambda: all("name" in m for m in self.member_list(0)))
        old_id = {m["name"]: m["ID"] for m in self.member_list(0)}
        leader = self.cluster.leader()
        survivor = (leader + 1) % 3
        lost = [i for i in range(3) if i != survivor]
        seen = self.term(survivor)  # it has caught up
        for i in lost:
            self.cluster.kill(i)
        self.assertFalse(self.is_written(survivor, "x", timeout=NO_QUORUM_SECONDS))

        self.restart(survivor, "--force-new-cluster")
        self.assertEqual(self.keys(survivor, "before"), 20)
        self.assertLess(self.revision(survivor), 1000)
        self.assertGreater(self.term(survivor), seen + 10**6)  # the lost members may have held more elections
        # As the chart's recoverFrom does.
        self.restart(survivor)
        self.restart(survivor, "--force-new-cluster", "--raise-revision")
        self.assertGreater(self.revision(survivor), 10**6)
        self.assertEqual([m["ID"] for m in self.member_list(survivor)], [old_id[f"m{survivor + 1}"]])
        self.cluster.gateway(survivor).put("alone", "v")
        # The flag that was left on does nothing more.
        self.restart(survivor, "--force-new-cluster")
        self.assertEqual(self.keys(survivor, "alone"), 1)

        # One that comes back with its old data is told, and ends.
        self.cluster.members[lost[0]].start()
        wait_for("the removed member to end", lambda: self.cluster.members[lost[0]].pid() is None)
        self.assertIn("two timelines met", self.cluster.members[lost[0]].log_tail(20))

        names = {f"m{survivor + 1}": self.cluster.peer_url(survivor)}
        for i in lost:
            shutil.rmtree(self.cluster.data_dir(i))
            wait_for("a member to be added", lambda i=i: self.cluster.etcdctl(
                "member", "add", f"m{i + 1}", "--peer-urls=" + self.cluster.peer_url(i), check=False,
                endpoints=self.cluster.client_url(survivor)).returncode == 0)
            names[f"m{i + 1}"] = self.cluster.peer_url(i)
            cluster = ",".join(f"{name}={url}" for name, url in names.items())
            member = self.cluster.members[i]
            member.arguments = [a for a in self.cluster.member_arguments(i) if not a.startswith("--initial-cluster=")]
            member.arguments += ["--initial-cluster=" + cluster, "--initial-cluster-state=existing"]
            member.start()
            self.cluster.wait_ready(i)
        # It is still in the unit file when the cluster has grown again.
        self.restart(survivor, "--force-new-cluster")
        self.assertIn("--force-new-cluster is ignored", self.cluster.members[survivor].log_tail(200))
        self.assertEqual(len(self.member_list(survivor)), 3)
        for i in range(3):
            self.assertEqual(self.keys(i, "before"), 20)
        self.assertEqual(len(self.member_list(survivor)), 3)
        # A quorum of the new cluster is enough, once the new ones have their votes: then they can lead.
        for i in lost:
            wait_for("a new member to lead", lambda i=i: self.leads(i))
        self.cluster.kill(survivor)
        wait_for("a write without the survivor", lambda: self.is_written(lost[0], "after"))


class NeedlessRecoveryTest(ClusterTest):
    def term(self, i):
        return int(self.cluster.gateway(i).must("maintenance/status")["header"]["raft_term"])

    def test_the_majority_passes_the_term_of_each_recovery(self):
        *majority, lone = self.cluster.members
        self.cluster.gateway(2).put("key", "v")
        for _ in range(2):
            lone.stop()
            time.sleep(RAISE_MARGIN_SECONDS)
            for each in majority:
                each.pause()
            lone.arguments = [*self.cluster.member_arguments(2), "--force-new-cluster"]
            self.cluster.restart(2)
            seen = self.term(2)
            for each in majority:
                each.send(signal.SIGCONT)
            wait_for("the recovered member to yield", lambda: lone.pid() is None)
            wait_for("a higher term", lambda seen=seen: self.term(0) > seen)
            # The flag counts again after a start without it.
            lone.arguments = self.cluster.member_arguments(2)
            lone.start()
            wait_for("the member to refuse", lambda: lone.pid() is None)


if __name__ == "__main__":
    main()
