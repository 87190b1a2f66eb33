"""Audit events reach a webhook in batches. A backend that fails or hangs delays no request, and costs bounded memory."""

import json
import socket
import threading
import unittest

from tests.e2e.security.review_webhooks import ReviewWebhooks, respond
from tests.lib.api import CORE
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import main

MAPS = CORE + "/configmaps"


class AuditWebhook(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.hooks = ReviewWebhooks(self.api)
        self.batches = []
        self.hooks.pages["/audit"] = self.receive

    def receive(self, request, batch):
        self.assertEqual((batch["apiVersion"], batch["kind"]), ("audit.k8s.io/v1", "EventList"))
        self.assertEqual(request.headers["Authorization"], "Bearer auditor")
        self.batches.append(batch["items"])
        return {}

    def start(self, *flags, **more):
        policy = self.api.write("policy", {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitStages": ["RequestReceived"],
                                           "rules": [{"level": "Request", "users": ["admin"], "verbs": ["create"]}]})
        self.api.start(f"--audit-policy-file={policy}",
                       "--audit-webhook-config-file=" + self.hooks.kubeconfig("audit", token="auditor"), *flags, **more)

    def create(self, *names, size=0):
        for name in names:
            self.api.create(MAPS, {"metadata": {"name": name}, "data": {"k": "x" * size}})

    def names(self):
        return sorted(event["objectRef"]["name"] for batch in self.batches for event in batch)

    def test_full_batches_go_at_once_and_the_rest_at_the_stop(self):
        self.start("--audit-webhook-batch-max-size=2", "--audit-webhook-batch-max-wait=1h",
                   f"--audit-log-path={self.api.directory}/audit.log")
        self.create(*"abcde")
        wait_for("two batches", lambda: self.names() == [*"abcd"])
        with open(self.api.directory + "/audit.log", encoding="utf-8") as log:
            wait_for("the log", lambda: log.seek(0) or len(log.readlines()) == 5)
        self.api.processes[-1].stop()
        self.assertEqual([len(batch) for batch in self.batches], [2, 2, 1])

    @pintle_only
    def test_a_redirect_keeps_tls_and_takes_no_token_to_another_host(self):
        places, arrivals = [f"https://127.0.0.1:{self.hooks.port}/tls"], []
        self.hooks.pages["/audit"] = lambda *_: (307, places.pop())
        self.hooks.pages["/"] = lambda request, _: arrivals.append((request.path[:4], request.headers["Authorization"])) or {}
        self.start("--audit-webhook-batch-max-size=1", "--audit-webhook-initial-backoff=50ms")
        self.hooks.drop_tls()
        places.append(self.hooks.origin + "/raw")
        self.create("a")
        self.assertEqual(wait_for("the batch", lambda: arrivals), [("/tls", None)])

    @pintle_only
    def test_an_event_lists_fifty_failed_validations(self):
        self.start("--audit-webhook-batch-max-size=3", "--audit-webhook-batch-max-wait=1h")
        group = "/apis/admissionregistration.k8s.io/v1/validatingadmission"
        self.api.create(group + "policies", {"metadata": {"name": "p"}, "spec": {
            "validations": [{"expression": "false"}] * 51, "matchConstraints": {"resourceRules": [
                {"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}]}}})
        self.api.create(group + "policybindings",
                        {"metadata": {"name": "p"}, "spec": {"policyName": "p", "validationActions": ["Audit"]}})
        self.create("a")
        notes = wait_for("the batch", lambda: self.batches)[0][2]["annotations"]
        self.assertEqual(len(json.loads(notes["validation.policy.admission.k8s.io/validation_failure"])), 50)

    def test_a_batch_is_sent_again_and_a_large_event_loses_its_body(self):
        failures = iter([500, 400, 307])
        self.hooks.pages["/audit"] = lambda request, batch: (
            respond(request, status, headers=[("Location", "/audit")]) if (status := next(failures, None))
            else self.receive(request, batch))
        self.start("--audit-webhook-batch-max-size=2", "--audit-webhook-initial-backoff=50ms", "--audit-webhook-truncate-enabled")
        self.create("small")
        self.create("large", size=200_000)
        small, large = wait_for("the batch", lambda: self.batches)[0]
        self.assertIn("requestObject", small)
        self.assertNotIn("requestObject", large)
        self.assertEqual(large["annotations"]["audit.k8s.io/truncated"], "true")

    @pintle_only
    def test_a_backend_that_hangs_costs_bounded_memory_and_is_counted(self):
        released = threading.Event()
        self.addCleanup(released.set)
        self.hooks.pages["/audit"] = lambda request, batch: released.wait(DEADLINE) and self.receive(request, batch)
        self.start("--audit-webhook-batch-max-wait=10ms")
        for number in range(60):
            self.api.request("POST", MAPS + "?dryRun=All", {"metadata": {"name": f"n{number}"}, "data": {"k": "x" * 900_000}})
        self.assertLessEqual(self.api.metrics()["pintle_audit_webhook_buffer_bytes"], 32 << 20)
        released.set()
        wait_for("the buffer to drain", lambda: self.api.metrics()["pintle_audit_webhook_buffer_bytes"] == 0)
        lost = self.api.metrics()['apiserver_audit_error_total{plugin="webhook"}']
        self.assertGreater(lost, 0)
        self.assertEqual(len(set(self.names())) + lost, 60)

    @pintle_only
    def test_a_backend_that_hangs_leaves_connections_for_other_webhooks(self):
        self.hooks.serve("tokens", lambda *_: {"authenticated": True, "user": {"username": "ann"}})
        flags = self.hooks.token_flags("tokens")
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.hooks.origin = f"http://127.0.0.1:{silent.getsockname()[1]}"
        self.start("--audit-webhook-mode=blocking", *flags, wrapper=["prlimit", "--nofile=400"])
        self.create(*(f"n{number}" for number in range(50)))
        self.assertEqual(self.api.username("ann"), "ann")


if __name__ == "__main__":
    main()
