"""A member that lacks the capacity to call a webhook returns 429. Every webhook here rejects what it is asked, and is
configured to fail open, so a request that succeeds has skipped it."""

import json
import socket
import unittest

from tests.lib import http2
from tests.lib.api import CORE
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.https_server import HttpsServer
from tests.lib.pki import client_tls
from tests.lib.processes import free_ports, main

MAX_CALLS_AT_ONCE = 1000
MAX_RESPONSE_BYTES = 64 << 20


def review_access(_, review):
    wanted = review["spec"].get("resourceAttributes", {})
    denied = wanted.get("resource") == "secrets" or wanted.get("verb", "").startswith("impersonate")
    return {"status": {"allowed": False, "denied": denied}}


@pintle_only
class WebhookOverload(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.hooks = HttpsServer(self.api.directory, free_ports(1)[0])
        self.addCleanup(self.hooks.close)
        self.hooks.pages.update({
            "/access": review_access,
            "/token": lambda *_: {"status": {"authenticated": False}},
            "/image": lambda *_: {"status": {"allowed": False}},
            "/admit": lambda _, review: {**review, "response": {"uid": review["request"]["uid"], "allowed": False}}})

    def kubeconfig(self, name, url):
        return self.api.write(name, {
            "apiVersion": "v1", "kind": "Config", "current-context": "c", "users": [{"name": "u", "user": {}}],
            "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
            "clusters": [{"name": "c", "cluster": {"server": url, "certificate-authority": self.hooks.authority.ca}}]})

    def start(self, access_url):
        images = {"kubeConfigFile": self.kubeconfig("image", self.hooks.url + "/image"), "defaultAllow": True, "denyTTL": -1}
        self.api.start(
            "--authorization-mode=Webhook,AlwaysAllow",
            "--authorization-webhook-config-file=" + self.kubeconfig("access", access_url),
            "--authorization-webhook-cache-unauthorized-ttl=0s", "--authentication-token-webhook-cache-ttl=0s",
            "--authentication-token-webhook-config-file=" + self.kubeconfig("token", self.hooks.url + "/token"),
            "--enable-admission-plugins=ImagePolicyWebhook",
            "--admission-control-config-file=" + self.api.write("admission", {"imagePolicy": images}))

    def status(self, token, path, body=None, headers=None):
        return self.api.request("POST" if body else "GET", path, body, token, headers=headers)[0]

    def add_admission_webhook(self, kind, plural, **more):
        self.assertEqual(201, self.status("admin", f"/apis/admissionregistration.k8s.io/v1/{kind}webhookconfigurations", {
            "metadata": {"name": plural}, "webhooks": [{
                "name": "hook.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "failurePolicy": "Ignore",
                "clientConfig": {"url": self.hooks.url + "/admit", "caBundle": self.hooks.bundle()}, **more,
                "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": [plural]}]}]}))

    def test_a_call_beyond_the_limit_does_not_reach_the_next_authorizer(self):
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=2 * MAX_CALLS_AT_ONCE))
        self.start(f"https://127.0.0.1:{silent.getsockname()[1]}")
        burst = self.enterContext(http2.Connection(self.api.port, tls=client_tls()))
        for i in range(MAX_CALLS_AT_ONCE + 1):
            head = http2.head(f"{CORE}/secrets/s{i}", [("authorization", "Bearer jane")], "GET", "application/json")
            burst.send(http2.frame(http2.HEADERS, http2.END_HEADERS | http2.END_STREAM, 2 * i + 1, head))
        first = next(payload for kind, _, _, payload in burst.frames() if kind == http2.DATA)
        self.assertEqual(json.loads(first)["code"], 429)

    def test_no_webhook_is_skipped_when_its_response_does_not_fit(self):
        self.start(self.hooks.url + "/access")
        self.add_admission_webhook("validating", "configmaps")
        self.add_admission_webhook("mutating", "secrets")
        self.add_admission_webhook("validating", "endpoints", matchConditions=[{
            "name": "a", "expression": "!authorizer.serviceAccount('default', 'a').group('').resource('secrets')"
                                       ".check('get').allowed()"}])
        named = {"metadata": {"name": "a"}}
        access = {"spec": {"user": "jane", "resourceAttributes": {"verb": "get", "resource": "secrets"}}}
        requests = {
            "authorization": (403, "jane", CORE + "/secrets"),
            "impersonation": (403, "jane", CORE, None, {"Impersonate-User": "bob"}),
            "authorization in admission": (400, "admin", CORE + "/endpoints?dryRun=All", named),
            "SubjectAccessReview": (201, "admin", "/apis/authorization.k8s.io/v1/subjectaccessreviews", access),
            "authentication": (401, "unknown", CORE),
            "TokenReview": (201, "admin", "/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": "unknown"}}),
            "validation": (400, "admin", CORE + "/configmaps?dryRun=All", named),
            "mutation": (400, "admin", CORE + "/secrets?dryRun=All", named),
            "image policy": (403, "admin", CORE + "/pods?dryRun=All",
                             {**named, "spec": {"containers": [{"name": "a", "image": "a"}]}})}

        def statuses():
            return {name: self.status(*request[1:]) for name, request in requests.items()}
        verdicts = {name: request[0] for name, request in requests.items()}
        self.assertEqual(statuses(), verdicts)
        self.hooks.pages.update(dict.fromkeys(self.hooks.pages, lambda *_: "x" * MAX_RESPONSE_BYTES))
        self.assertEqual(statuses(), dict.fromkeys(requests, 429))

    def test_an_unreachable_webhook_has_no_opinion(self):
        self.start(f"https://127.0.0.1:{free_ports(1)[0]}")
        self.assertEqual(self.status("jane", CORE + "/secrets"), 200)


if __name__ == "__main__":
    main()
