"""Kubelets and webhooks are reached through the egress selector's proxies, and never without them."""

import http.client
import os
import threading
import unittest
from pathlib import Path

from tests.e2e.security.connect_proxy import start_proxy
from tests.e2e.security.grpc_peers import Konnectivity
from tests.e2e.security.review_webhooks import ReviewWebhooks, respond
from tests.lib.api import CORE
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.deadline import wait_for
from tests.lib.pki import server_tls
from tests.lib.processes import main

NODE = "node.invalid"  # only the proxy can reach it
LOG = os.urandom(1 << 20).hex()
UNREAD_SECONDS = 45  # an unread tunnel is closed after 10 s
WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"


class EgressSelector(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.hooks = ReviewWebhooks(self.api)
        self.hooks.pages["/containerLogs"] = lambda request, _: respond(request, 200, LOG.encode())
        self.hooks.pages["/admit"] = lambda _, review: {**review, "request": None, "response": {
            "uid": review["request"]["uid"], "allowed": False, "status": {"message": "the webhook was reached"}}}
        self.path = self.api.directory + "/proxy.sock"

    def start(self, name, protocol, transport, *flags):
        self.api.start("--egress-selector-config-file=" + self.api.write("egress", {
            "apiVersion": "apiserver.k8s.io/v1beta1", "kind": "EgressSelectorConfiguration", "egressSelections": [
                {"name": name, "connection": {"proxyProtocol": protocol, "transport": transport}}]}), *flags)

    def add_webhook(self, resource, **client):
        self.api.create(WEBHOOKS, {"metadata": {"name": resource}, "webhooks": [{
            "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": [resource], "operations": ["CREATE"]}],
            "clientConfig": {"caBundle": self.hooks.bundle(), **client}}]})

    def rejection(self, resource):
        return wait_for("a rejection", lambda: self.api.request(
            "POST", f"{CORE}/{resource}?dryRun=All", {"metadata": {"name": "a"}, "data": {"k": LOG[:800_000]}})[1].get("message"))

    def add_pod(self):
        self.api.create("/api/v1/nodes", {"metadata": {"name": "n"}, "status": {
            "addresses": [{"type": "Hostname", "address": NODE}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self.hooks.port}}}})
        self.api.create(CORE + "/pods", {"metadata": {"name": "p"}, "spec": {
            "nodeName": "n", "containers": [{"name": "c", "image": "i"}]}})

    def check_cluster_traffic(self, proxy):
        self.add_pod()
        status, log = self.api.request("GET", CORE + "/pods/p/log")
        self.assertTrue((status, log) == (200, LOG), str(log)[:500])
        service = self.api.create(CORE + "/services", {"metadata": {"name": "hooks"}, "spec": {
            "ports": [{"port": self.hooks.port}]}})
        self.add_webhook("configmaps", service={"namespace": "default", "name": "hooks", "port": self.hooks.port,
                                                "path": "/admit"})
        self.add_webhook("secrets", url=self.hooks.url + "/admit")
        for resource in ("configmaps", "secrets"):
            self.assertIn("the webhook was reached", self.rejection(resource))
        self.assertEqual(proxy.hosts, {NODE, service["spec"]["clusterIP"]})
        self.hooks.pages["/admit?"] = lambda *_: (307, self.hooks.url + "/admitted")
        self.assertIn("the webhook was reached", self.rejection("configmaps"))
        self.assertIn("localhost", proxy.hosts)

    def test_grpc_on_a_unix_socket(self):
        proxy = Konnectivity(self.path)
        self.addCleanup(proxy.close)
        self.start("cluster", "GRPC", {"uds": {"udsName": self.path}})
        self.check_cluster_traffic(proxy)

    def test_a_grpc_tunnel_that_nobody_reads_is_closed(self):
        closed = threading.Event()

        def endless_log(request, _):
            request.send_response(200)
            request.end_headers()
            try:
                while True:
                    request.wfile.write(LOG.encode())
            finally:
                closed.set()

        self.hooks.pages["/containerLogs"] = endless_log
        self.addCleanup(Konnectivity(self.path).close)
        self.start("cluster", "GRPC", {"uds": {"udsName": self.path}})
        self.add_pod()
        response = self.enterContext(self.api.client().connect()).open("GET", CORE + "/pods/p/log")
        self.assertEqual(response.read(100), LOG[:100].encode())
        self.assertTrue(closed.wait(UNREAD_SECONDS))
        with self.assertRaises((http.client.IncompleteRead, OSError)):
            response.read()

    def test_connect_on_a_unix_socket(self):
        proxy = start_proxy(self.api, self.path)
        self.start("cluster", "HTTPConnect", {"uds": {"udsName": self.path}})
        self.check_cluster_traffic(proxy)

    def test_connect_with_client_certificates(self):
        proxy = start_proxy(self.api, tls=server_tls((self.api.certificate, self.api.key), Path(self.api.users.ca).read_text()))
        certificate, key = self.api.users.sign("egress", "egress")
        self.start("cluster", "HTTPConnect", {"tcp": {"url": f"https://127.0.0.1:{proxy.server_address[1]}", "tlsConfig": {
            "caBundle": self.api.users.ca, "clientCert": certificate, "clientKey": key}}})
        self.check_cluster_traffic(proxy)

    def test_a_misspelt_file_stops_the_start(self):
        with self.assertRaisesRegex(AssertionError, "unknown field"):
            self.start("cluster", "GRPC", {"uds": {"udsName": self.path}, "UDS": {}})

    def test_a_proxy_that_is_gone_is_not_bypassed(self):
        self.hooks.serve("tokens", lambda *_: {"authenticated": True, "user": {"username": "ann"}})
        self.start("master", "GRPC", {"uds": {"udsName": self.path}}, *self.hooks.token_flags("tokens"))
        self.add_webhook("secrets", url=self.hooks.url + "/admit")
        self.assertIn("failed calling webhook", self.rejection("secrets"))
        proxy = Konnectivity(self.path)
        self.addCleanup(proxy.close)
        self.assertEqual(self.api.username("ann"), "ann")
        self.assertEqual(proxy.hosts, {"localhost"})
        self.assertIn("the webhook was reached", self.rejection("secrets"))

    @pintle_only
    def test_the_kubernetes_service_leads_nowhere_around_the_proxy(self):
        self.start("cluster", "GRPC", {"uds": {"udsName": self.path}})
        self.api.request("PATCH", CORE + "/services/kubernetes", {"spec": {"type": "ExternalName", "externalName": "localhost"}})
        self.add_webhook("secrets", service={"namespace": "default", "name": "kubernetes", "port": self.hooks.port})
        self.assertIn("proxyconnect", self.rejection("secrets"))


if __name__ == "__main__":
    main()
