"""Space and maintenance, as an operator of etcd goes about them: hashkv, defrag, the drill after NOSPACE, auto-compaction."""

import json
import time

from tests.lib import http1
from tests.lib.cluster import EtcdTest
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import STORE_ONLY, main

FULL = "etcdserver: mvcc: database space exceeded"


class Operator(EtcdTest):
    def etcdctl(self, *arguments, **keywords):
        return self.cluster.etcdctl(*arguments, **keywords)

    def ask_all(self, method, **body):
        return [self.cluster.gateway(i).must("maintenance/" + method, body) for i in range(self.members)]

    def revision(self):
        return max(int(status["header"]["revision"]) for status in self.ask_all("status"))

    def db_size(self):
        return max(int(status["dbSize"]) for status in self.ask_all("status"))

    def hashes(self, revision=0):
        """(hash, compact revision) of each member."""
        return [(each["hash"], int(each["compact_revision"])) for each in self.ask_all("hashkv", revision=revision)]


class MaintenanceTest(Operator):
    extra = ("--quota-backend-bytes=50000",)

    def test_1_hashkv(self):
        # That the figures are etcd's is tests/unit/kv/hash/kv_hash_test.cc's to show.
        for key, value in (("a", "1"), ("b", "2"), ("a", "3")):
            self.etcdctl("put", key, value)
        self.etcdctl("del", "b")
        last = self.revision()
        wait_for("the same hash everywhere", lambda: len(set(self.hashes())) == 1)
        before = self.hashes(last - 1)
        printed = json.loads(self.etcdctl("endpoint", "hashkv", f"--rev={last - 1}", "-w", "json").stdout)
        self.assertEqual([(each["HashKV"]["hash"], each["HashKV"]["compact_revision"]) for each in printed], before)
        self.assertNotEqual(before, self.hashes(last))
        self.etcdctl("compaction", str(last - 1), "--physical")
        self.etcdctl("defrag")
        wait_for("all members have compacted", lambda: set(c for _, c in self.hashes(last)) == {last - 1})
        self.assertEqual(len(set(self.hashes(last))), 1)
        self.assertEqual(self.hashes(last - 1), before)
        for member in self.cluster.members:
            wait_for("the log to say so", lambda member=member: [
                line for line in member.log().splitlines()
                if '"finished scheduled compaction"' in line and f'"compact-revision":{last - 1}' in line])
        done = self.etcdctl("endpoint", "hashkv", f"--rev={last - 2}", check=False)
        self.assertIn("required revision has been compacted", done.stderr + done.stdout)
        done = self.etcdctl("endpoint", "hashkv", "--rev=999999", check=False)
        self.assertIn("required revision is a future revision", done.stderr + done.stdout)

    def test_2_defrag(self):
        self.assertEqual(self.etcdctl("defrag").stdout.count("Finished defragmenting"), 3)

    def test_3_the_drill_after_nospace(self):
        """https://etcd.io/docs: fill, get the revision, compact, defrag, disarm."""
        refused = None
        for i in range(100):
            status, response = self.cluster.gateway().request("kv/put", {"key": encoded("key"), "value": encoded("v" * 2000)})
            if status != 200:
                refused = response["message"]
                break
        self.assertIn(FULL, refused or "never refused")
        wait_for("the alarm", lambda: "alarm:NOSPACE" in self.etcdctl("alarm", "list").stdout)
        self.assertIn(FULL, self.etcdctl("put", "key", "more", check=False).stderr)
        self.assertIn(FULL, self.etcdctl("lease", "grant", "60", check=False).stderr)
        self.assertGreater(self.db_size(), 45000)
        # What makes room goes on.
        self.assertEqual(self.etcdctl("del", "b").returncode, 0)
        self.etcdctl("compaction", str(self.revision()))
        self.etcdctl("defrag")
        wait_for("the store is small", lambda: self.db_size() < 45000)
        self.assertIn("alarm:NOSPACE", self.etcdctl("alarm", "disarm").stdout)
        self.assertEqual(self.etcdctl("alarm", "list").stdout, "")
        self.assertEqual(self.etcdctl("put", "key", "more").stdout, "OK\n")
        time.sleep(2)  # for an alarm that must not come
        self.assertEqual(self.etcdctl("alarm", "list").stdout, "", "disarmed is disarmed")


class DowngradeTest(Operator):
    """What etcdctl 3.6 sends for downgrade validate, enable and cancel, and what operators look at meanwhile."""

    def downgrade(self, action, version="", member=0):
        status, response = self.cluster.gateway(member).request("maintenance/downgrade", {"action": action, "version": version})
        return response["version" if status == 200 else "message"]

    def get(self, path, member):
        return http1.get(self.cluster.client_url(member) + path).text

    def cluster_versions(self):
        return [json.loads(self.get("/version", i))["etcdcluster"] for i in range(3)]

    def test_there_and_back(self):
        now = json.loads(self.get("/version", 0))["etcdcluster"]
        major, minor, _ = (int(part) for part in now.split("."))
        before = f"{major}.{minor - 1}"
        self.assertEqual(self.downgrade("VALIDATE", before), now)
        self.assertEqual(self.downgrade("VALIDATE", f"{major}.{minor - 2}"),
                         "etcdserver: invalid downgrade target version")
        self.assertEqual(self.downgrade("VALIDATE", "old"), "etcdserver: wrong downgrade target version format")
        # Until the members know that all of them know it.
        wait_for("the downgrade to be enabled",
                 lambda: self.downgrade("ENABLE", before, member=1) == before + ".0")
        wait_for("every member to say so", lambda: self.cluster_versions() == [before + ".0"] * 3)
        self.assertIn(f'etcd_cluster_version{{cluster_version="{before}"}} 1', self.get("/metrics", 2))
        if not STORE_ONLY:
            self.assertEqual(self.cluster.api().status("/apis/resource.k8s.io/v1/devicetaintrules"), 200)
        self.assertEqual(self.downgrade("VALIDATE", f"{major}.{minor - 2}"),
                         "etcdserver: cluster has a downgrade job in progress")
        for i in range(3):
            self.cluster.kill(i)
        self.cluster.start()
        self.assertEqual(self.cluster_versions(), [before + ".0"] * 3)
        self.assertEqual(self.downgrade("CANCEL", member=2), now)
        wait_for("every member to say so", lambda: self.cluster_versions() == [now] * 3)


class AutoCompactionTest(Operator):
    members = 1
    extra = ("--auto-compaction-mode=periodic", "--auto-compaction-retention=1s")

    def test_periodic(self):
        for i in range(20):
            self.cluster.gateway().put("key", str(i))
        wait_for("a compaction", lambda: self.hashes()[0][1] > 2)
        done = self.etcdctl("get", "key", "--rev=2", check=False)
        self.assertIn("required revision has been compacted", done.stderr)


if __name__ == "__main__":
    main()
