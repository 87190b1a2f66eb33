"""Members that speak to each other over Unix sockets, plain and under TLS."""

from tests.lib.cluster import Cluster, ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.member import Member
from tests.lib.processes import main


class UnixCluster(Cluster):
    def peer_url(self, i):
        return f"unix://{self.folder}/peer{i + 1}.sock"


class UnixPeers(ClusterTest):
    cluster_type = UnixCluster

    def put_and_get(self, key):
        for i in range(3):
            self.cluster.gateway(i).put(f"{key}{i}", "value")
            self.assertEqual(self.cluster.gateway((i + 1) % 3).get(f"{key}{i}"), b"value")

    def test_reads_writes_and_a_killed_leader(self):
        self.put_and_get("before")
        leader = self.cluster.leader()
        self.cluster.kill(leader)
        other = self.cluster.gateway((leader + 1) % 3)
        wait_for("a write", lambda: other.request("kv/put", {"key": encoded("meanwhile")})[0] == 200)
        # The socket that the killed one has left is in the way of nobody.
        self.cluster.restart(leader)
        self.put_and_get("after")

    def test_a_member_is_added_and_removed(self):
        member, gateway = Member(self.folder, "m4"), self.cluster.gateway()
        member.peer_url = self.cluster.peer_url(3)
        added = gateway.must("cluster/member/add", {"peerURLs": [member.peer_url]})["member"]
        self.addCleanup(member.stop)
        member.start("--initial-cluster-state=existing",
                     initial_cluster=",".join(f"m{i + 1}={self.cluster.peer_url(i)}" for i in range(4)))
        gateway.must("cluster/member/remove", {"ID": added["ID"]})
        wait_for("its end", lambda: member.process.pid() is None)
        self.put_and_get("without")


class UnixsCluster(Cluster):
    def peer_url(self, i):
        return f"unixs://{self.folder}/peer{i + 1}.sock"


class UnixsPeers(ClusterTest):
    cluster_type = UnixsCluster
    extra = ("--peer-auto-tls",)

    def test_reads_and_writes(self):
        self.cluster.gateway(0).put("a", "b")
        self.assertEqual(self.cluster.gateway(2).get("a"), b"b")


if __name__ == "__main__":
    main()
