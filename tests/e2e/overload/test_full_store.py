"""A client that fills the store, through Pintle's API and under a real kube-apiserver. Exit status 77: no conda."""

import base64
import contextlib
import itertools
import json
import os
import unittest
from pathlib import Path

from tests.lib import http1, kube_apiserver, timers
from tests.lib.api import BOXES, CORE, CRDS, Api, box, box_crd
from tests.lib.cluster import Cluster, EtcdCluster
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.member import Member
from tests.lib.processes import main, pintle, temporary_directory

QUOTA = 8_000_000
MAPS = CORE + "/configmaps"
PODS = CORE + "/pods"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
HELD = {"name": "held", "finalizers": ["t.example/a", "t.example/b"]}


class Cases:
    """Each class has one cluster, so each case leaves the store empty."""

    is_encrypted, prefix = False, "/registry"

    @classmethod
    def start(cls, kind, *flags):
        cls.cluster = kind(cls.directory, 3, extra=[f"--quota-backend-bytes={QUOTA}", "--unsafe-no-fsync", *flags])
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()

    @classmethod
    def encryption_flags(cls, flag):
        keys = [{"name": "a", "secret": base64.b64encode(os.urandom(32)).decode()}]
        path = Path(cls.directory, "encryption")
        path.write_text(json.dumps({
            "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
            "resources": [{"resources": ["configmaps", "pods", "boxes.t.example"], "providers": [{"aescbc": {"keys": keys}}]}]}))
        return [f"{flag}={path}"] if cls.is_encrypted else []

    def write_until_rejected(self, write):
        """The message of the rejection."""
        for number in itertools.count():
            status, value = write(number)
            if status >= 300:
                self.assertEqual(status, self.rejection, value)
                return value["message"]
        return ""

    def findings(self, command):
        report = json.loads(pintle(command, "--json", f"--data-dir={self.cluster.data_dir(1)}", check=False).stdout)
        return [(each["kind"], each["subject"]) for each in report["findings"] if each["topic"] == "space"]

    def assert_others_write(self):
        lease = self.api.create(LEASES, {"metadata": {"generateName": "node-"}, "spec": {}})
        self.api.patch(f"{LEASES}/{lease['metadata']['name']}", {"spec": {"holderIdentity": "node"}})
        self.api.create("/api/v1/nodes", {"metadata": {"generateName": "node-"}})
        self.api.create(CORE + "/secrets", {"metadata": {"generateName": "secret-"}})
        self.api.create("/api/v1/namespaces/kube-public/configmaps", {"metadata": {"generateName": "map-"}})
        self.assertEqual(self.cluster.etcdctl("alarm", "list").stdout, "")

    def delete_held(self, path):
        self.assertIn("deletionTimestamp", self.api.delete(path + "/held")["metadata"])
        for finalizers in (["t.example/b"], None):
            self.api.patch(path + "/held", {"metadata": {"finalizers": finalizers}})
        self.assertEqual(self.api.status(path + "/held"), 404)

    def compact(self):
        revision = self.api.create(CORE + "/secrets", {"metadata": {"generateName": "last-"}})["metadata"]["resourceVersion"]
        self.cluster.gateway().must("kv/compaction", {"revision": revision, "physical": True})
        wait_for("the block to end", lambda: not any(
            self.cluster.metrics(i).total("pintle_store_blocked_kind") for i in range(3)))

    def test_a_controller_creates_objects_without_end(self):
        name = "boxes.t.example in the namespace default" + ("" if self.prefix == "/registry" else " under " + self.prefix)
        self.api.create(CRDS, box_crd("text"))
        self.api.wait_for(BOXES)
        self.api.create(BOXES, {**box("held"), "metadata": HELD})
        numbers = itertools.count()

        def create(_=None):
            return self.api.request("POST", BOXES, box(f"box-{next(numbers)}", text="x" * 100_000))
        while self.cluster.metrics()["etcd_mvcc_db_total_size_in_use_in_bytes"] < 0.72 * QUOTA:
            self.assertEqual(create()[0], 201)
        for command in ("status", "top"):
            wait_for(command, lambda command=command: self.findings(command) == [("KindGrowing", name)])
        self.assertEqual(self.cluster.metrics().total("pintle_store_fastest_growing_kind", kind=name), 1)

        self.assertIn(name + " have grown most", self.write_until_rejected(create))
        self.assertEqual(self.findings("status"), [("KindBlocked", name)])
        wait_for("the web UI", lambda: name + " may not grow" in http1.get(self.cluster.client_url(0) + "/page/overview").text)
        self.assert_others_write()
        self.delete_held(BOXES)
        self.api.delete(BOXES)
        self.compact()
        self.assertEqual(create()[0], 201)

    def test_a_controller_rewrites_a_large_object(self):
        self.api.create(MAPS, {"metadata": HELD})

        def rewrite(number):
            return self.api.request("PATCH", MAPS + "/held", {"data": {"text": f"{number:05}" * 20_000}})
        self.assertIn("configmaps in the namespace default", self.write_until_rejected(rewrite))
        self.assert_others_write()
        self.delete_held(MAPS)
        self.compact()

    def test_a_running_pod_terminates_while_pods_are_blocked(self):
        if self.api.status(CORE + "/serviceaccounts/default") == 404:
            self.api.create(CORE + "/serviceaccounts", {"metadata": {"name": "default"}})

        def create(number):
            return self.api.request("POST", PODS, {
                "metadata": {"name": f"pod-{number}", "annotations": {"text": "x" * (100_000 if number else 1)}},
                "spec": {"containers": [{"name": "a", "image": "a"}], **({} if number else {"nodeName": "node"})}})
        self.assertIn("pods in the namespace default", self.write_until_rejected(create))
        self.assertIn("deletionTimestamp", self.api.delete(PODS + "/pod-0")["metadata"])
        self.api.patch(PODS + "/pod-0/status", {"status": {"message": "stopping"}})
        self.api.delete(PODS + "/pod-0?gracePeriodSeconds=0")
        self.assertEqual(self.api.status(PODS + "/pod-0"), 404)
        self.api.delete(PODS + "/pod-1")
        self.cluster.etcdctl("del", "--prefix", self.prefix + "/pods/")
        self.compact()


class OwnApi(Cases, unittest.TestCase):
    rejection = 507

    @classmethod
    def setUpClass(cls):
        cls.directory = temporary_directory(cls.addClassCleanup)
        cls.start(Cluster, f"--archive={cls.directory}/archive", *cls.encryption_flags("--api-encryption-provider-config"))
        cls.api = cls.cluster.api(2)


class OwnApiEncrypted(OwnApi):
    is_encrypted = True

    @classmethod
    def setUpClass(cls):
        timers.shorten(cls.addClassCleanup, {"compaction.min_history": 15})
        super().setUpClass()

    def test_history_is_compacted_early_and_the_archive_has_all_of_it(self):
        self.api.create(MAPS, {"metadata": {"name": "hot"}})
        revisions = []

        def rewrite(number):
            status, value = self.api.request("PATCH", MAPS + "/hot", {"data": {"text": f"{number:05}" * 20_000}})
            revisions.append(value["metadata"].get("resourceVersion"))
            return status, value
        wait_for("the archive", lambda: self.cluster.metrics(self.cluster.leader())[
            "pintle_archive_newest_restorable_timestamp_seconds"])
        self.write_until_rejected(rewrite)
        wait_for("space", lambda: self.cluster.metrics()["etcd_mvcc_db_total_size_in_use_in_bytes"] < 0.65 * QUOTA)
        wait_for("the block to end", lambda: rewrite(0)[0] == 200)
        self.assertGreater(self.cluster.metrics()["etcd_debugging_mvcc_compact_revision"], int(revisions[0]))
        self.assertEqual(self.cluster.metrics(self.cluster.leader())["pintle_archive_gaps"], 0)
        pintle("archive", "verify", f"--data-dir={self.cluster.data_dir(0)}")
        self.compact()


class KubeApiserver(Cases, unittest.TestCase):
    rejection = 500

    @classmethod
    def setUpClass(cls):
        cls.directory = temporary_directory(cls.addClassCleanup)
        cls.start(EtcdCluster)
        server = kube_apiserver.KubeApiserver(kube_apiserver.find_program(), cls.directory, [
            f"--token-auth-file={kube_apiserver.write_token_file(cls.directory)}", "--etcd-prefix=" + cls.prefix,
            *cls.encryption_flags("--encryption-provider-config")], ",".join(cls.cluster.client_urls()))
        server.start(cls.enterClassContext(contextlib.ExitStack()))
        server.wait_ready()
        cls.api = Api(server.url, token=kube_apiserver.TOKEN)


class KubeApiserverEncrypted(KubeApiserver):
    is_encrypted, prefix = True, "/tenant"


class DeletedDefaultObjects(unittest.TestCase):
    CLASSES = "/apis/scheduling.k8s.io/v1/priorityclasses"

    def setUp(self):
        self.member = Member(temporary_directory(self.addCleanup), api=True)
        self.addCleanup(self.member.stop)
        self.member.start("--quota-backend-bytes=2000000")

    def restart_without_them(self):
        self.member.etcdctl("del", "--prefix", "/registry/priorityclasses/system-")
        self.member.stop()
        self.member.start("--quota-backend-bytes=2000000", wait=False)  # /health fails during an alarm
        wait_for("/readyz", lambda: self.member.api.status("/readyz") == 200)

    def test_a_member_writes_them_although_their_kind_is_blocked(self):
        def create():
            return self.member.api.request("POST", self.CLASSES, {
                "metadata": {"generateName": "large-"}, "value": 1, "description": "x" * 30_000})[0]
        while create() == 201:
            pass
        self.restart_without_them()
        self.assertEqual(self.member.api.status(self.CLASSES + "/system-node-critical"), 200)
        self.assertEqual(create(), 507)

    def test_a_member_is_ready_without_them_while_the_store_rejects_all_writes(self):
        while self.member.etcdctl("put", "plain", "x" * 100_000, check=False).returncode == 0:
            pass
        wait_for("the alarm", lambda: "NOSPACE" in self.member.etcdctl("alarm", "list").stdout)
        self.restart_without_them()
        self.assertEqual(self.member.api.status(self.CLASSES + "/system-node-critical"), 404)


class Budgets(unittest.TestCase):
    def setUp(self):
        self.member = Member(temporary_directory(self.addCleanup))
        self.addCleanup(self.member.stop)

    def test_a_tenant_gets_the_error_of_a_full_store(self):
        self.member.start("--prefix-budget-bytes=/a/=100000, /b/=100000")
        for i in range(9):
            self.member.gateway.put(f"/a/{i}", "x" * 10_000)
        done = self.member.etcdctl("put", "/a/more", "x" * 10_000, check=False)
        reason = "the prefix /a/ would exceed its budget of 100000 bytes"
        self.assertRegex(done.stderr, "Error: .*etcdserver: mvcc: database space exceeded: " + reason)
        self.assertNotEqual(self.member.etcdctl("put", "/a/again", "x" * 10_000, check=False).returncode, 0)
        wait_for("one warning", lambda: self.member.log().count("rejecting writes: " + reason) == 1)
        self.member.gateway.put("/b/0", "x" * 10_000)
        self.assertEqual(self.member.etcdctl("alarm", "list").stdout, "")
        self.assertRegex(pintle("status", f"--data-dir={self.member.data_dir}", check=False).stdout,
                         r"the prefix /a/ has used 9\d kB of its budget of 100 kB")
        self.member.gateway.must("kv/deleterange", {"key": encoded("/a/0")})

    def test_a_put_beyond_its_budget_and_the_quota_raises_no_alarm(self):
        self.member.start("--quota-backend-bytes=100000", "--prefix-budget-bytes=/a/=10000")
        self.assertIn("the prefix /a/", self.member.etcdctl("put", "/a/0", "x" * 120_000, check=False).stderr)
        self.member.gateway.put("/b/0", "x")
        self.assertEqual(self.member.etcdctl("alarm", "list").stdout, "")

    def test_a_mistyped_budget_stops_the_start(self):
        for value in ("/a/", "/a/=1G", "=5", "/a/=-1", "/a/ = 5", "/a/=1,/a/=2"):
            done = pintle(*self.member.command("--prefix-budget-bytes=" + value)[1:], check=False)
            self.assertRegex(done.stderr, "prefix-budget-bytes.*(expected PREFIX=BYTES|two budgets)")


if __name__ == "__main__":
    kube_apiserver.find_program()
    main()
