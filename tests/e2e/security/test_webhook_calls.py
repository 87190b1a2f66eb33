"""How webhooks are called: URLs, connections and errors. The expected URLs are those of kube-apiserver 1.34."""

import contextlib
import json
import signal
import subprocess
import tempfile
import threading

from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.https_server import HttpsServer
from tests.lib.processes import free_ports, main

from tests.lib.sockets import reset_on_close
CONFIGURATIONS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
LONGEST_TIMEOUT = 30  # that the API accepts for a webhook
SHORT_TIMEOUT = 1  # for a webhook that hangs
SLOW_WEBHOOK_SECONDS = 1.5  # longer than a stop takes without a request in flight
STOP_SECONDS = LONGEST_TIMEOUT - 5  # a member must not wait for a call whose client has left
DRY_RUN = "/api/v1/namespaces/default/configmaps?dryRun=All"


def config_map(size):
    return {"metadata": {"name": "a"}, "data": {"a": "x" * size}}


class WebhookCalls(ClusterTest):
    members = 1
    extra = ("--io-threads=1",)

    def setUp(self):
        self.server = HttpsServer(tempfile.mkdtemp(dir=self.folder), free_ports(1)[0], keep_alive=True)
        self.addCleanup(self.server.close)
        self.addCleanup(self.request, "DELETE", CONFIGURATIONS)
        self.calls = []
        self.server.pages["/"] = self.allow
        self.released = threading.Event()
        self.addCleanup(self.released.set)

    def allow(self, handler, review):
        self.calls.append(handler)
        handler.target = handler.requestline.split()[1]  # handler.path has lost repeated slashes
        return {**review, "response": {"uid": review["request"]["uid"], "allowed": True}}

    def hang(self, handler, _):
        self.calls.append(handler)
        self.released.wait()

    def request(self, method, path, body=None):
        """The error message; empty on success."""
        response = self.cluster.api().response(method, path, body)
        return "" if 200 <= response.status < 300 else response.json["message"]

    def configure(self, timeout=LONGEST_TIMEOUT, **client):
        self.request("DELETE", CONFIGURATIONS)
        self.assertEqual("", self.request("POST", CONFIGURATIONS, {"metadata": {"name": "hook"}, "webhooks": [{
            "name": "hook.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "timeoutSeconds": timeout,
            "clientConfig": {"url": self.server.url, "caBundle": self.server.bundle(), **client},
            "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}]}]}))

    def create(self, size=0):
        return self.request("POST", DRY_RUN, config_map(size))

    def connections(self):
        return len(set(self.calls))  # a handler serves one connection

    def test_paths_are_cleaned_and_carry_the_timeout(self):
        for written, called in (("", "/"), ("//check", "/check"), ("/a//b/", "/a/b"), ("/a/./../b", "/b"), ("/a%2Fb", "/a/b"),
                                ("/a%20%41é", "/a%20A%C3%A9"), ("/a:b@c;d", "/a:b@c;d")):
            with self.subTest(written):
                self.configure(url=self.server.url + written)
                self.assertEqual(self.create(), "")
                self.assertEqual(self.calls[-1].target, called + "?timeout=30s")

    def test_a_service_is_called_by_its_name(self):
        self.request("POST", "/api/v1/namespaces/default/services",
                     {"metadata": {"name": "hooks"}, "spec": {"type": "ExternalName", "externalName": "localhost"}})
        self.configure(url=None, service={"namespace": "default", "name": "hooks", "port": self.server.port})
        self.assertEqual(self.create(), "")
        self.assertEqual(self.calls[0].headers["Host"], f"hooks.default.svc:{self.server.port}")

    def test_each_thread_keeps_its_connection(self):
        self.configure()
        self.assertEqual([self.create() for _ in range(10)], [""] * 10)
        self.assertEqual(self.connections(), 1)
        self.assertEqual([self.create(100_000) for _ in range(10)], [""] * 10)  # on the two workers
        self.assertEqual(self.connections(), 3)

    def test_a_connection_is_not_reused_under_another_ca_bundle(self):
        self.configure()
        self.assertEqual(self.create(), "")
        other = HttpsServer(tempfile.mkdtemp(dir=self.folder), free_ports(1)[0])
        self.addCleanup(other.close)
        self.configure(caBundle=other.bundle())
        self.assertIn("tls: ", self.create())
        self.assertEqual(len(self.calls), 1)

    def test_a_call_is_repeated_when_a_reused_connection_closes(self):
        def close_if_reused(handler, review):
            if handler in self.calls:
                raise ConnectionAbortedError
            return self.allow(handler, review)
        self.server.pages["/"] = close_if_reused
        self.configure()
        self.assertEqual([self.create() for _ in range(3)], [""] * 3)
        self.assertEqual(self.connections(), 3)

    def test_a_call_is_repeated_only_once_and_never_after_a_new_connection(self):
        def close(handler, _):
            self.calls.append(handler)
            raise ConnectionAbortedError
        self.configure()
        self.assertEqual(self.create(), "")
        self.server.pages["/"] = close
        for calls in (3, 4):
            self.assertIn("connection closed", self.create())
            self.assertEqual(len(self.calls), calls)

    def test_a_timeout_names_the_url_and_the_deadline(self):
        self.server.pages["/slow"] = self.hang
        self.configure(timeout=SHORT_TIMEOUT, url=self.server.url + "/slow")
        self.assertIn(f'Post "{self.server.url}/slow?timeout=1s": context deadline exceeded', self.create())

    def test_a_stopping_member_finishes_a_write_that_waits_for_its_webhook(self):
        self.configure()
        respond = self.server.pages["/"]
        member = self.cluster.members[0]

        def stop_and_respond(*arguments):
            member.send(signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                member.child.wait(SLOW_WEBHOOK_SECONDS)
            return respond(*arguments)
        self.server.pages["/"] = stop_and_respond
        self.addCleanup(self.cluster.restart, 0)
        self.assertEqual(self.create(), "")

    def test_the_member_stops_cleanly_with_idle_connections_and_calls_in_flight(self):
        self.configure()
        self.assertEqual([self.create(size) for size in (0, 100_000, 100_000)], [""] * 3)
        self.server.pages["/"] = self.hang
        member = self.cluster.members[0]
        self.addCleanup(self.cluster.restart, 0)
        with contextlib.ExitStack() as clients:
            for size in (0, 0, 100_000):
                client = clients.enter_context(self.cluster.api().connect())
                client.raw.request("POST", DRY_RUN, json.dumps(config_map(size)), {"Content-Type": "application/json"})
                reset_on_close(client.raw.sock)
            wait_for("three calls in flight", lambda: len(self.calls) == 6)
        member.send(signal.SIGTERM)
        self.assertIn(member.child.wait(STOP_SECONDS), (0, -signal.SIGTERM), member.log_tail())


if __name__ == "__main__":
    main()
