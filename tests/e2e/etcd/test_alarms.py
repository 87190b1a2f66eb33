"""A store that is full, seen with Debian's etcdctl: what goes on, what is refused, and how it ends."""

from tests.lib import http1
from tests.lib.cluster import EtcdTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import main

FULL = "etcdserver: mvcc: database space exceeded"


class AlarmsTest(EtcdTest):
    extra = ("--quota-backend-bytes=100000",)

    def etcdctl(self, *arguments, **keywords):
        return self.cluster.etcdctl(*arguments, **keywords)

    def health(self, query=""):
        return http1.get(self.cluster.client_url(0) + "/health" + query).text

    def test_full_store(self):
        refused = None
        for i in range(60):
            put = {"key": encoded(f"full/{i}"), "value": encoded("v" * 4000)}
            status, response = self.cluster.gateway().request("kv/put", put)
            if status != 200:
                refused = response["message"]
                break
        self.assertIn(FULL, refused or "never refused")
        wait_for("the alarm", lambda: "alarm:NOSPACE" in self.etcdctl("alarm", "list").stdout)
        self.cluster.members[0].wait_for_log("alarm raised")
        for member in range(3):
            done = self.etcdctl("put", "a", "b", check=False, endpoints=self.cluster.client_url(member))
            self.assertIn(FULL, done.stderr)
        self.assertIn("ALARM NOSPACE", self.health())
        self.assertIn('"true"', self.health("?exclude=NOSPACE"))
        self.assertIn("alarm:NOSPACE", self.etcdctl("endpoint", "status").stdout)
        self.assertIn("v" * 4000, self.etcdctl("get", "full/1").stdout)

        self.etcdctl("del", "full/", "--prefix")
        revision = self.etcdctl("get", "x", "-w", "json").stdout.split('"revision":')[1].split(",")[0]
        self.etcdctl("compaction", revision, "--physical")
        self.assertIn(FULL, self.etcdctl("put", "a", "b", check=False).stderr, "until somebody disarms it")
        self.etcdctl("alarm", "disarm")
        self.assertEqual(self.etcdctl("alarm", "list").stdout, "")
        self.assertEqual(self.etcdctl("put", "a", "b").stdout, "OK\n")
        wait_for("health", lambda: '"true"' in self.health())


if __name__ == "__main__":
    main()
