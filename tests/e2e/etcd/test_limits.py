"""More clients than the machine's limits allow: the member lives, serves those that it has taken, and says so."""

import resource
import socket

from tests.lib import http1
from tests.lib.cluster import ClusterTest, EtcdCluster
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import main

SOFT, HARD = 512, 2000
# A client has to be served before the silent connections time out, after 10 s, and so make room.
ROOM_SECONDS = 8


class LimitedCluster(EtcdCluster):
    def __init__(self, *arguments, **keywords):
        super().__init__(*arguments, **keywords)
        for member in self.members:
            member.arguments = ["prlimit", f"--nofile={SOFT}:{HARD}", *member.arguments]


class OpenFiles(ClusterTest):
    cluster_type = LimitedCluster
    members = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))  # our ends of the connections

    def idle(self, count):
        """So many connections that say nothing."""
        port = int(self.cluster.client_url(0).rsplit(":", 1)[1])
        connections = [socket.create_connection(("127.0.0.1", port), DEADLINE) for _ in range(count)]
        self.addCleanup(lambda: [connection.close() for connection in connections])
        return connections

    def put(self):
        return self.cluster.gateway(timeout=ROOM_SECONDS).request("kv/put", {"key": encoded("a")})[0] == 200

    def test_idle_clients_do_not_end_the_member(self):
        connections = self.idle(700)
        self.assertTrue(self.put(), "more than the soft limit, which is raised")
        self.assertEqual(self.soft_limit(), HARD)
        self.assertNotIn("open connections are at 80%", self.log())
        connections += self.idle(50)
        wait_for("a word in the log", lambda: "open connections are at 80%" in self.log())
        self.assertTrue(self.put(), "it is said while there is room")
        connections += self.idle(750)
        self.assertIsNotNone(self.cluster.members[0].pid())
        health = http1.get(self.cluster.client_url(0) + "/health", timeout=ROOM_SECONDS)
        self.assertEqual(health.status, 200, "silent ones make room")
        for connection in connections:
            connection.close()
        wait_for("room again", self.put)

    def soft_limit(self):
        return resource.prlimit(self.cluster.members[0].pid(), resource.RLIMIT_NOFILE)[0]

    def log(self):
        return self.cluster.members[0].log()


if __name__ == "__main__":
    main()
