"""Which relayed requests share a connection to their aggregated API, kubelet or pod, and which never do."""

import base64
import http.server
import itertools
import json
import queue
import socket
import ssl
import unittest
from pathlib import Path

from tests.lib import machines, timers
from tests.lib.api import CORE, has_condition
from tests.lib.api_server import ApiServer
from tests.lib.deadline import DEADLINE
from tests.lib.https_server import serve_in_background
from tests.lib.pki import Authority, server_tls
from tests.lib.processes import main

# The proxies reject loopback, so they are tested only where a network namespace can be made.
ISOLATED = machines.can_make_them()
ADDRESS = machines.NETWORK + "254" if ISOLATED else "127.0.0.1"
API_SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
API_SERVICE = API_SERVICES + "/v1.example.com"
THINGS = "/apis/example.com/v1/things"
LOG = CORE + "/pods/p/log"
SERVICE = {"type": "ExternalName", "externalName": ADDRESS}
STRAY = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"
SPDY = {"Connection": "Upgrade", "Upgrade": "SPDY/3.1"}


def setUpModule():
    timers.shorten(unittest.addModuleCleanup, {"api.availability": 0.5})


class Handler(http.server.BaseHTTPRequestHandler):
    """Responds with the number of its connection, and with who has asked. The query can make it fail."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    numbers = itertools.count()

    def setup(self):
        super().setup()
        self.number, self.is_reused = next(self.numbers), False

    def respond(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, self.path))
        was_reused, self.is_reused = self.is_reused, True
        if "drop-all" in self.path or ("drop-reused" in self.path and was_reused):
            raise ConnectionAbortedError
        subject = dict(each[0] for each in self.connection.getpeercert()["subject"]) if self.connection.getpeercert() else {}
        body = json.dumps({"kind": "APIResourceList", "resources": [], "connection": self.number, "port": self.server.server_port,
                           "certificate": subject.get("commonName"), "user": self.headers["X-Remote-User"]}).encode()
        if "stray=" in self.path:
            # The body that it must not send arrives only after the connection's next request.
            self.send_response(int(self.path[-3:]))
            self.send_header("Content-Length", str(len(STRAY)))
            self.end_headers()
            self.rfile.peek(1)
            self.wfile.write(STRAY)
            return
        self.send_response(403 if self.headers["Upgrade"] or "forbidden" in self.path else 200)
        self.send_header("Content-Length", str(len(body) + ("unfinished" in self.path)))
        self.end_headers()
        self.wfile.write(body + (STRAY if "surplus" in self.path else b""))
        if "then-close" in self.path:
            self.connection.shutdown(socket.SHUT_WR)
            self.server.closed.put(self.number)

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = respond  # noqa: N815

    def log_message(self, *_):
        pass


class ReusedConnections(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(ApiServer())
        self.ca = Authority(self.server.directory, "backends")
        self.backend = self.start_backend()
        flags = [f"--kubelet-certificate-authority={self.ca.ca}"]
        for name, *options in (("proxy", "proxy-client-cert-file", "proxy-client-key-file"),
                               ("kubelet", "kubelet-client-certificate", "kubelet-client-key")):
            flags += [f"--{option}={path}" for option, path in zip(options, self.ca.sign(name, name), strict=True)]
        self.server.start(*flags)
        self.api = self.server.client()
        self.api.create(CORE + "/services", {"metadata": {"name": "s"}, "spec": SERVICE})
        self.register()
        self.api.create("/api/v1/nodes", {"metadata": {"name": "n"}, "status": {
            "addresses": [{"type": "InternalIP", "address": ADDRESS}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": self.backend.server_port}}}})
        self.api.create(CORE + "/pods", {"metadata": {"name": "p"}, "spec": {
            "nodeName": "n", "containers": [{"name": "c", "image": "i"}]}})
        # One connection, and so one I/O thread with its pool.
        self.client = self.enterContext(self.api.connect())

    def start_backend(self):
        tls = server_tls(self.ca.sign("backend", "backend", f"IP:{ADDRESS},DNS:s.default.svc"), Path(self.ca.ca).read_text())
        tls.verify_mode = ssl.CERT_OPTIONAL
        backend = http.server.ThreadingHTTPServer((ADDRESS, 0), Handler)
        backend.requests, backend.closed, backend.handle_error = [], queue.Queue(), lambda *_: None
        self.addCleanup(serve_in_background(backend, tls))
        return backend

    def register(self):
        self.api.create(API_SERVICES, {"metadata": {"name": "v1.example.com"}, "spec": {
            "group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
            "caBundle": base64.b64encode(Path(self.ca.ca).read_bytes()).decode(),
            "service": {"namespace": "default", "name": "s", "port": self.backend.server_port}}})
        self.api.wait_for(API_SERVICE, lambda found: has_condition(found, "Available"))

    def ask(self, path, method="GET", body=None, headers=None):
        response = self.client.request(method, path, body, headers)
        self.assertEqual(response.status, 200, response.text)
        return json.loads(response.text)

    def connection(self, *arguments, **options):
        return self.ask(*arguments, **options)["connection"]

    def test_requests_that_follow_each_other_share_one(self):
        for path in (THINGS, LOG):
            self.assertEqual(len({self.connection(path) for _ in range(40)}), 1, path)
        # A write takes only a connection that was just used, which a slow machine may miss.
        self.assertLessEqual(len({self.connection(THINGS, "POST", {}) for _ in range(40)}), 10)
        first, second = (self.ask(THINGS, headers=headers) for headers in (
            {}, {"Impersonate-User": "jane", "Impersonate-Group": "system:masters"}))
        self.assertEqual((first["user"], second["user"], second["connection"]), ("admin", "jane", first["connection"]))

    def test_a_new_client_certificate_is_shown_at_once(self):
        for path, name in ((THINGS, "proxy"), (LOG, "kubelet")):
            self.assertEqual(self.ask(path)["certificate"], name)
            self.ca.sign(name, "rotated")
            self.assertEqual(self.ask(path)["certificate"], "rotated")

    def test_an_unverified_connection_serves_no_request_that_verifies(self):
        other = Path(Authority(self.server.directory, "other").ca).read_bytes()
        self.ask(LOG)
        self.ask(THINGS)
        Path(self.ca.ca).write_bytes(other)
        self.ask(LOG + "?insecureSkipTLSVerifyBackend=true")
        self.assertIn("certificate", self.client.request("GET", LOG).json["message"])
        self.api.patch(API_SERVICE, {"spec": {"caBundle": None, "insecureSkipTLSVerify": True}})
        self.ask(THINGS)
        self.api.patch(API_SERVICE, {"spec": {"caBundle": base64.b64encode(other).decode(), "insecureSkipTLSVerify": False}})
        self.assertEqual(self.client.request("GET", THINGS).status, 503)

    def test_another_target_gets_another_connection(self):
        first = self.connection(THINGS)
        self.api.delete(API_SERVICE)
        self.register()
        self.assertNotEqual(self.connection(THINGS), first)
        self.ask(LOG)
        port = self.start_backend().server_port
        self.api.patch(API_SERVICE, {"spec": {"service": {"port": port}}})
        self.api.patch("/api/v1/nodes/n/status", {"status": {"daemonEndpoints": {"kubeletEndpoint": {"Port": port}}}})
        self.assertEqual([self.ask(path)["port"] for path in (THINGS, LOG)], [port, port])
        # The same address, under a name that its certificate lacks.
        self.api.create(CORE + "/services", {"metadata": {"name": "t"}, "spec": SERVICE})
        self.api.patch(API_SERVICE, {"spec": {"service": {"name": "t"}}})
        self.assertEqual(self.client.request("GET", THINGS).status, 503)

    def test_an_upgrade_or_an_unexpected_body_shares_nothing(self):
        for path, upgraded in ((THINGS, THINGS), (LOG, CORE + "/pods/p/exec")):
            first = self.connection(path)
            rejected = self.client.request("POST", upgraded, headers=SPDY).json["connection"]
            self.client.close()
            self.assertNotIn(rejected, (first, self.connection(path)))
        first = self.connection(THINGS)
        self.assertNotEqual(self.connection(THINGS, body={}), first)
        self.assertEqual(self.connection(THINGS), first)
        rejected = self.client.request("POST", THINGS + "?forbidden", {}).json["connection"]
        self.assertNotEqual(self.connection(THINGS), rejected)

    def test_a_response_must_be_read_exactly_to_its_end(self):
        self.assertNotEqual(self.connection(THINGS + "?surplus"), self.connection(THINGS))
        self.client.open("GET", THINGS + "?unfinished").read(1)
        self.client.close()
        for _ in range(8):  # on each I/O thread
            self.assertEqual(self.api.get(THINGS)["user"], "admin")

    def test_a_body_that_a_response_must_not_have_reaches_no_other_request(self):
        for method, status in (("HEAD", 200), ("GET", 204), ("GET", 304)):
            self.assertEqual(self.client.request(method, f"{THINGS}?stray={status}").status, status)
            self.assertEqual(self.ask(THINGS).get("user"), "admin", status)

    def test_a_connection_that_its_server_has_closed_fails_no_write(self):
        for _ in range(20):
            self.assertEqual(self.connection(THINGS + "?then-close", "POST", {}), self.backend.closed.get(timeout=DEADLINE))
        self.assertEqual(self.backend.requests.count(("POST", THINGS + "?then-close")), 20)

    def test_only_a_read_is_repeated_and_only_once(self):
        def attempts(method, query):
            self.ask(THINGS)
            status = self.client.request(method, THINGS + query, None if method == "GET" else {}).status
            return status, self.backend.requests.count((method, THINGS + query))

        self.assertEqual(attempts("GET", "?drop-reused"), (200, 2))
        self.assertEqual(attempts("GET", "?drop-all"), (503, 2))
        for method in ("POST", "PUT", "PATCH", "DELETE"):
            self.assertEqual(attempts(method, "?drop-all"), (503, 1), method)

    @unittest.skipUnless(ISOLATED, "needs root, for a network namespace")
    def test_the_proxies_keep_users_and_certificates_apart(self):
        self.api.patch(CORE + "/pods/p/status", {"status": {"podIP": ADDRESS}})
        jane = {"Impersonate-User": "jane", "Impersonate-Group": "system:masters"}
        seen = {self.connection(LOG)}
        for path, certificate in (("/api/v1/nodes/n/proxy/", "kubelet"),
                                  (f"{CORE}/pods/https:p:{self.backend.server_port}/proxy/", None)):
            for headers in ({}, jane):
                first = self.ask(path, headers=headers)
                self.assertEqual((first["certificate"], self.ask(path, headers=headers)), (certificate, first))
                seen.add(first["connection"])
        self.assertEqual(len(seen), 5)
        self.assertIn(self.connection(f"{CORE}/pods/https:p:000{self.backend.server_port}/proxy/"), seen)


if __name__ == "__main__":
    if ISOLATED:
        machines.enter()
    main()
