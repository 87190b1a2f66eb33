"""Kubelets and webhooks are reached through the egress selector's proxies, and never without them."""

import http.client
import os
import socketserver
import ssl
import threading
import unittest

from tests.e2e.api_client import CORE
from tests.lib.api_server import ApiServer, client_tls, pintle_only
from tests.e2e.security.grpc_peers import Konnectivity
from tests.e2e.harness import main, wait_for
from tests.e2e.security.review_webhooks import ReviewWebhooks, respond
from tests.e2e.security.test_https_proxy import Tunnel

NODE = "node.invalid"  # only the proxy can reach it
LOG = os.urandom(1 << 20).hex()
WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"


class EgressSelector(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.hooks = ReviewWebhooks(self.api)
        self.hooks.pages["/containerLogs"] = lambda request, _: respond(request, 200, LOG.encode())
        self.hooks.pages["/admit"] = lambda _, review: {**review, "request": None, "response": {
            "uid": review["request"]["uid"], "allowed": False, "status": {"message": "the webhook was reached"}}}
        self.path = self.api.directory + "/proxy.sock"

    def serve_connect(self, server):
        server.daemon_threads, server.hosts, server.authorization = True, set(), None
        threading.Thread(target=self.enterContext(server).serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return server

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
        reader = http.client.HTTPSConnection("127.0.0.1", self.api.port, context=client_tls(None), timeout=60)
        self.addCleanup(reader.close)
        reader.request("GET", CORE + "/pods/p/log", headers={"Authorization": "Bearer admin"})
        response = reader.getresponse()
        self.assertEqual(response.read(100), LOG[:100].encode())
        self.assertTrue(closed.wait(45))
        with self.assertRaises((http.client.IncompleteRead, OSError)):
            response.read()

    def test_connect_on_a_unix_socket(self):
        proxy = self.serve_connect(socketserver.ThreadingUnixStreamServer(self.path, Tunnel))
        self.start("cluster", "HTTPConnect", {"uds": {"udsName": self.path}})
        self.check_cluster_traffic(proxy)

    def test_connect_with_client_certificates(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.api.certificate, self.api.key)
        context.load_verify_locations(self.api.users.ca)
        context.verify_mode = ssl.CERT_REQUIRED
        proxy = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Tunnel)
        proxy.socket = context.wrap_socket(proxy.socket, server_side=True)
        certificate, key = self.api.users.sign("egress", "egress")
        self.start("cluster", "HTTPConnect", {"tcp": {"url": f"https://127.0.0.1:{proxy.server_address[1]}", "tlsConfig": {
            "caBundle": self.api.users.ca, "clientCert": certificate, "clientKey": key}}})
        self.check_cluster_traffic(self.serve_connect(proxy))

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
