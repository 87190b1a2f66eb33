"""Flow control, and a noisy neighbour beside a member with 1 GB. PINTLE_SEED chooses what the neighbour does."""

import concurrent.futures
import contextlib
import json
import os
import re
import socket
import tempfile
import time
import unittest
import unittest.mock

from tests.e2e.overload import noisy_neighbour
from tests.e2e.harness import deploy, main, wait_for
from tests.lib.https_server import HttpsServer
from tests.e2e.overload.noisy_neighbour import MEGABYTE, NOISY, User

FLOW = "/apis/flowcontrol.apiserver.k8s.io/v1/"
MEMORY_LIMIT = 1 << 30
SCHEMA_HEADER = "X-Kubernetes-PF-FlowSchema-UID"


class Isolation(unittest.TestCase):
    def start(self, members, *flags):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        tokens = noisy_neighbour.write_tokens(directory + "/tokens")
        self.cluster = deploy.Cluster(directory, members, secure=True, extra=[f"--api-token-auth-file={tokens}", *flags])
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.port = int(self.cluster.api_url(0).rsplit(":", 1)[1])
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=4096))
        noisy_neighbour.prepare(self.port, silent.getsockname()[1])
        self.admin = self.user("admin")

    def user(self, token):
        user = User(self.port, token)
        self.addCleanup(user.connection.close)
        return user

    def metric(self, series):
        return sum(map(float, re.findall(rf"^{series}\S* (\S+)$", self.admin.must("GET", "/metrics").decode(), re.MULTILINE)))

    def memory(self, field):
        with open(f"/proc/{self.cluster.members[0].pid()}/status", encoding="ascii") as status:
            return int(re.search(field + r":\s*(\d+)", status.read())[1]) << 10

    def terms(self):
        return [each["Status"]["raftTerm"] for each in json.loads(self.cluster.etcdctl("endpoint", "status", "-wjson").stdout)]

    def test_a_noisy_neighbour_harms_nobody(self):
        self.start(3, *([] if os.environ.get("PINTLE_NO_LIMIT") else [f"--memory-limit-bytes={MEMORY_LIMIT}"]))
        terms, before = self.terms(), self.memory("RssAnon")
        probe = self.user("admin")
        victims = [*noisy_neighbour.victims(self.port, self.enterContext(contextlib.ExitStack())),
                   noisy_neighbour.Victim("readyz", lambda _: probe.must("GET", "/readyz"), 0.5),
                   noisy_neighbour.Victim("etcd", lambda n: self.cluster.etcdctl("put", "key", stdin="x" * 500_000 + str(n)), 1)]
        with noisy_neighbour.running(victims), noisy_neighbour.noise(self.port, int(os.environ.get("PINTLE_SEED", "1")), 300):
            time.sleep(25)
        peak = self.memory("VmHWM")
        print(f"peak {peak >> 20} MiB;", {victim.name: len(victim.seconds) for victim in victims}, flush=True)
        self.assertEqual([failure for victim in victims for failure in victim.failures[:3]], [])
        self.assertLess(peak, MEMORY_LIMIT)
        self.assertEqual(self.terms(), terms)
        self.assertGreater(self.metric("apiserver_flowcontrol_rejected_requests_total"), 0)
        wait_for("all charges to end", lambda: self.metric("pintle_api_memory_bytes") < 1 << 20, 40)
        # The caches have filled meanwhile.
        wait_for("memory to return", lambda: self.memory("RssAnon") < before + MEMORY_LIMIT // 4, 30)

    def confine_noisy(self):
        """To a level of three seats without a queue. Returns the FlowSchema's UID."""
        def dangling():
            conditions = json.loads(self.admin.must("GET", FLOW + "flowschemas/jail"))["status"].get("conditions", [])
            return [each["status"] for each in conditions]
        schema = self.admin.must("POST", FLOW + "flowschemas", {"metadata": {"name": "jail"}, "spec": {
            "priorityLevelConfiguration": {"name": "jail"}, "rules": [{
                "subjects": [{"kind": "ServiceAccount", "serviceAccount": {"namespace": name, "name": "*"}}
                             for name in ("noisy", "quiet")],
                "resourceRules": [{"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"], "namespaces": ["*"]}]}]}})
        wait_for("Dangling", lambda: dangling() == ["True"])
        self.admin.must("POST", FLOW + "prioritylevelconfigurations", {"metadata": {"name": "jail"}, "spec": {
            "type": "Limited",
            "limited": {"nominalConcurrencyShares": 1, "borrowingLimitPercent": 0, "limitResponse": {"type": "Reject"}}}})
        wait_for("the level to be found", lambda: dangling() == ["False"])
        return json.loads(schema)["metadata"]["uid"]

    def occupy_three_seats(self):
        """Returns the statuses of three writes that wait for the webhook until their deadline."""
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(3))
        writes = [pool.submit(self.user("noisy").request, "POST", NOISY + "secrets?timeout=4s", {"metadata": {"name": "a"}})
                  for _ in range(3)]
        wait_for("the writes", lambda: self.metric("apiserver_flowcontrol_current_executing_requests") == 4)
        return (write.result()[0].status for write in writes)

    def test_a_priority_level_limits_its_users(self):
        self.start(1)
        uid = self.confine_noisy()
        self.assertEqual(self.metric('apiserver_flowcontrol_nominal_limit_seats{priority_level="jail"'), 3)
        statuses = self.occupy_three_seats()
        response, _ = self.user("noisy").request("GET", NOISY + "secrets")
        self.assertEqual((response.status, response.headers["Retry-After"], response.headers[SCHEMA_HEADER]), (429, "1", uid))
        response, _ = self.user("quiet").request("GET", "/api/v1/namespaces/quiet/secrets")
        self.assertEqual((response.status, response.headers[SCHEMA_HEADER]), (200, uid), "those who wait hold no seat")
        self.assertEqual(list(statuses), [504] * 3)

    def test_stored_objects_can_be_ignored(self):
        self.start(1, "--api-enable-priority-and-fairness=false")
        self.confine_noisy()
        self.occupy_three_seats()
        response, _ = self.user("noisy").request("GET", NOISY + "secrets")
        self.assertEqual((response.status, response.headers[SCHEMA_HEADER]), (200, None))

    def add_webhook(self, resource, client, seconds=10):
        configuration = noisy_neighbour.silent_webhook(0, [resource])
        configuration["metadata"]["name"] = resource
        configuration["webhooks"][0].update(clientConfig=client, timeoutSeconds=seconds, namespaceSelector={
            "matchLabels": {"kubernetes.io/metadata.name": "quiet"}})
        self.admin.must("POST", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", configuration)

    def test_a_webhook_writes_a_service_while_another_name_does_not_resolve(self):
        # glibc reads this file for a name without a dot, before it sends a query. Nobody writes to it.
        aliases = self.enterContext(tempfile.TemporaryDirectory()) + "/aliases"
        os.mkfifo(aliases)
        with unittest.mock.patch.dict(os.environ, HOSTALIASES=aliases):
            self.start(1)
        service = {"metadata": {"name": "s"}, "spec": {"type": "NodePort", "ports": [{"port": 80}]}}

        def write_service(_, review):
            self.user("admin").must("POST", "/api/v1/namespaces/default/services", service)
            return {**review, "response": {"uid": review["request"]["uid"], "allowed": True}}
        hooks = HttpsServer(self.cluster.folder, deploy.free_ports(1)[0])
        self.addCleanup(hooks.close)
        hooks.pages["/"] = write_service
        self.add_webhook("secrets", {"url": "https://hangs/"}, seconds=1)
        self.add_webhook("services", {"url": hooks.url, "caBundle": hooks.bundle()})
        _, text = self.admin.request("POST", "/api/v1/namespaces/quiet/secrets", {"metadata": {"name": "s"}})
        self.assertIn(b"deadline exceeded", text)
        self.admin.must("POST", "/api/v1/namespaces/quiet/services", service)
        self.admin.must("GET", "/api/v1/namespaces/default/services/s")

    def test_large_writes_that_wait_hold_up_no_other_of_their_user(self):
        self.start(1)
        secret = {"metadata": {"generateName": "s"}, "stringData": {"a": MEGABYTE}}
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(10))
        writes = [pool.submit(self.user("admin").request, "POST", NOISY + "secrets", secret) for _ in range(10)]
        wait_for("the writes", lambda: self.metric("apiserver_flowcontrol_current_executing_requests") == 11)
        self.admin.must("POST", "/api/v1/namespaces/quiet/secrets", secret)
        self.assertFalse(any(write.done() for write in writes))

    def test_a_collection_above_the_share_is_deleted(self):
        self.start(1, f"--memory-limit-bytes={MEMORY_LIMIT // 4}")
        response, text = self.user("noisy").request("DELETE", NOISY + "configmaps")
        self.assertIn("30 objects were deleted", response.headers["Warning"])
        self.assertIn(len(json.loads(text)["items"]), range(1, 30))
        self.assertEqual(json.loads(self.admin.must("GET", NOISY + "configmaps"))["items"], [])

    def test_default_objects_are_kept(self):
        self.start(1)

        def precedence(name):
            response, text = self.admin.request("GET", FLOW + "flowschemas/" + name)
            return response.status == 200 and json.loads(text)["spec"]["matchingPrecedence"]
        change = {"spec": {"matchingPrecedence": 7}}
        self.assertEqual(self.admin.request("PATCH", FLOW + "flowschemas/catch-all", change)[0].status, 422)
        self.admin.must("PATCH", FLOW + "flowschemas/probes",
                        change | {"metadata": {"annotations": {"apf.kubernetes.io/autoupdate-spec": "false"}}})
        self.admin.must("PATCH", FLOW + "flowschemas/system-nodes", change)
        self.admin.must("DELETE", FLOW + "flowschemas/catch-all")
        wait_for("the defaults", lambda: (precedence("system-nodes"), precedence("catch-all")) == (500, 10000))
        self.assertEqual(precedence("probes"), 7)


if __name__ == "__main__":
    main()
