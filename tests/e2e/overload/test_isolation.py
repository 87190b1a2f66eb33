"""Flow control, and a noisy neighbour beside a member with 1 GB. PINTLE_SEED chooses what the neighbour does."""

import concurrent.futures
import contextlib
import os
import re
import socket
import time
import unittest
import unittest.mock

from tests.e2e.overload import noisy_neighbour
from tests.e2e.overload.noisy_neighbour import MEGABYTE, NOISY, User
from tests.lib.cluster import Cluster
from tests.lib.deadline import wait_for
from tests.lib.https_server import HttpsServer
from tests.lib.processes import free_ports, main, temporary_directory

FLOW = "/apis/flowcontrol.apiserver.k8s.io/v1/"
MEMORY_LIMIT = 1 << 30
SCHEMA_HEADER = "X-Kubernetes-PF-FlowSchema-UID"
EXECUTING = "apiserver_flowcontrol_current_executing_requests"
# The subjects of their tests: a call to a name that never resolves, and writes that hold their seats until they get 504.
WEBHOOK_TIMEOUT, WRITE_TIMEOUT = 1, 4


class Isolation(unittest.TestCase):
    def start(self, members, *flags):
        directory = temporary_directory(self.addCleanup)
        tokens = noisy_neighbour.write_tokens(directory + "/tokens")
        self.cluster = Cluster(directory, members, secure=True, extra=[f"--api-token-auth-file={tokens}", *flags])
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.port = self.cluster.layout["api"][0]
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=4096))
        noisy_neighbour.prepare(self.port, silent.getsockname()[1])
        self.admin = self.user("admin")

    def user(self, token):
        return self.enterContext(User(self.port, token))

    def memory(self, field):
        with open(f"/proc/{self.cluster.members[0].pid()}/status", encoding="ascii") as status:
            return int(re.search(field + r":\s*(\d+)", status.read())[1]) << 10

    def terms(self):
        return [self.cluster.gateway(i).must("maintenance/status")["raftTerm"] for i in range(self.cluster.size)]

    def test_a_noisy_neighbour_harms_nobody(self):
        self.start(3, *([] if os.environ.get("PINTLE_NO_LIMIT") else [f"--memory-limit-bytes={MEMORY_LIMIT}"]))
        terms, before = self.terms(), self.memory("RssAnon")
        probe, etcd = self.user("admin"), self.cluster.gateway()
        victims = [*noisy_neighbour.victims(self.port, self.enterContext(contextlib.ExitStack())),
                   noisy_neighbour.Victim("readyz", lambda _: probe.must("GET", "/readyz"), 0.5),
                   noisy_neighbour.Victim("etcd", lambda n: etcd.put("key", "x" * 500_000 + str(n)), 1)]
        with noisy_neighbour.running(victims), noisy_neighbour.noise(self.port, int(os.environ.get("PINTLE_SEED", "1")), 300):
            time.sleep(25)
            with noisy_neighbour.all_connections(self.port):
                # A victim that is starved would be served, and not fail, once the noise ends.
                wanted = {victim: len(victim.seconds) + 3 for victim in victims}
                wait_for("every victim to be served", lambda: all(len(each.seconds) >= count for each, count in wanted.items()))
        peak = self.memory("VmHWM")
        print(f"peak {peak >> 20} MiB;", {victim.name: len(victim.seconds) for victim in victims}, flush=True)
        self.assertEqual([failure for victim in victims for failure in victim.failures[:3]], [])
        self.assertLess(peak, MEMORY_LIMIT)
        self.assertEqual(self.terms(), terms)
        self.assertGreater(self.admin.metric("apiserver_flowcontrol_rejected_requests_total"), 0)
        wait_for("all charges to end", lambda: self.admin.metric("pintle_api_memory_bytes") < 1 << 20)
        # The caches have filled meanwhile.
        wait_for("memory to return", lambda: self.memory("RssAnon") < before + MEMORY_LIMIT // 4)

    def confine_noisy(self):
        """To a level of three seats without a queue. Returns the FlowSchema's UID."""
        def dangling():
            conditions = self.admin.must("GET", FLOW + "flowschemas/jail").json["status"].get("conditions", [])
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
        return schema.json["metadata"]["uid"]

    def occupy_three_seats(self):
        """Returns the statuses of three writes that wait for the webhook until their deadline."""
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(3))
        path = f"{NOISY}secrets?timeout={WRITE_TIMEOUT}s"
        writes = [pool.submit(self.user("noisy").send, "POST", path, {"metadata": {"name": "a"}}) for _ in range(3)]
        wait_for("the writes", lambda: self.admin.metric(EXECUTING) == 4)
        return (write.result().status for write in writes)

    def test_a_priority_level_limits_its_users(self):
        self.start(1)
        uid = self.confine_noisy()
        self.assertEqual(self.admin.metric("apiserver_flowcontrol_nominal_limit_seats", priority_level="jail"), 3)
        statuses = self.occupy_three_seats()
        response = self.user("noisy").send("GET", NOISY + "secrets")
        self.assertEqual((response.status, response.headers["Retry-After"], response.headers[SCHEMA_HEADER]), (429, "1", uid))
        response = self.user("quiet").send("GET", "/api/v1/namespaces/quiet/secrets")
        self.assertEqual((response.status, response.headers[SCHEMA_HEADER]), (200, uid), "those who wait hold no seat")
        self.assertEqual(list(statuses), [504] * 3)

    def test_stored_objects_can_be_ignored(self):
        self.start(1, "--api-enable-priority-and-fairness=false")
        self.confine_noisy()
        self.occupy_three_seats()
        response = self.user("noisy").send("GET", NOISY + "secrets")
        self.assertEqual((response.status, response.headers[SCHEMA_HEADER]), (200, None))

    def add_webhook(self, resource, client, **more):
        configuration = noisy_neighbour.silent_webhook(0, [resource])
        configuration["metadata"]["name"] = resource
        configuration["webhooks"][0].update(clientConfig=client, **more, namespaceSelector={
            "matchLabels": {"kubernetes.io/metadata.name": "quiet"}})
        self.admin.must("POST", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", configuration)

    def test_a_webhook_writes_a_service_while_another_name_does_not_resolve(self):
        # glibc reads this file for a name without a dot, before it sends a query. Nobody writes to it.
        aliases = temporary_directory(self.addCleanup) + "/aliases"
        os.mkfifo(aliases)
        with unittest.mock.patch.dict(os.environ, HOSTALIASES=aliases):
            self.start(1)
        service = {"metadata": {"name": "s"}, "spec": {"type": "NodePort", "ports": [{"port": 80}]}}

        def write_service(_, review):
            self.user("admin").must("POST", "/api/v1/namespaces/default/services", service)
            return {**review, "response": {"uid": review["request"]["uid"], "allowed": True}}
        hooks = HttpsServer(self.cluster.folder, free_ports(1)[0])
        self.addCleanup(hooks.close)
        hooks.pages["/"] = write_service
        self.add_webhook("secrets", {"url": "https://hangs/"}, timeoutSeconds=WEBHOOK_TIMEOUT)
        self.add_webhook("services", {"url": hooks.url, "caBundle": hooks.bundle()})
        response = self.admin.send("POST", "/api/v1/namespaces/quiet/secrets", {"metadata": {"name": "s"}})
        self.assertIn("deadline exceeded", response.text)
        self.admin.must("POST", "/api/v1/namespaces/quiet/services", service)
        self.admin.must("GET", "/api/v1/namespaces/default/services/s")

    def test_large_writes_that_wait_hold_up_no_other_of_their_user(self):
        self.start(1)
        secret = {"metadata": {"generateName": "s"}, "stringData": {"a": MEGABYTE}}
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(10))
        writes = [pool.submit(self.user("admin").send, "POST", NOISY + "secrets", secret) for _ in range(10)]
        wait_for("the writes", lambda: self.admin.metric(EXECUTING) == 11)
        self.admin.must("POST", "/api/v1/namespaces/quiet/secrets", secret)
        self.assertFalse(any(write.done() for write in writes))

    def test_a_collection_above_the_share_is_deleted(self):
        self.start(1, f"--memory-limit-bytes={MEMORY_LIMIT // 4}")
        response = self.user("noisy").send("DELETE", NOISY + "configmaps")
        self.assertIn("30 objects were deleted", response.headers["Warning"])
        self.assertIn(len(response.json["items"]), range(1, 30))
        self.assertEqual(self.admin.must("GET", NOISY + "configmaps").json["items"], [])

    def test_default_objects_are_kept(self):
        self.start(1)

        def precedence(name):
            response = self.admin.send("GET", FLOW + "flowschemas/" + name)
            return response.status == 200 and response.json["spec"]["matchingPrecedence"]
        change = {"spec": {"matchingPrecedence": 7}}
        self.assertEqual(self.admin.send("PATCH", FLOW + "flowschemas/catch-all", change).status, 422)
        self.admin.must("PATCH", FLOW + "flowschemas/probes",
                        change | {"metadata": {"annotations": {"apf.kubernetes.io/autoupdate-spec": "false"}}})
        self.admin.must("PATCH", FLOW + "flowschemas/system-nodes", change)
        self.admin.must("DELETE", FLOW + "flowschemas/catch-all")
        wait_for("the defaults", lambda: (precedence("system-nodes"), precedence("catch-all")) == (500, 10000))
        self.assertEqual(precedence("probes"), 7)


if __name__ == "__main__":
    main()
