#!/usr/bin/env python3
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

import noisy_neighbour
from harness import deploy, main, wait_for
from noisy_neighbour import NOISY, User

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
