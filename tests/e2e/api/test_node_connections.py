"""Logs, exec and the proxies against a stand-in for a kubelet and a pod: what it is sent, who may ask, and backpressure.
Expected requests and statuses are those of kube-apiserver 1.34. test_nodes.py has the real kubelet."""

import base64
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import queue
import socket
import ssl
import threading
import unittest

from cluster import CONTROLLER_MANAGER
from tests.lib import http2, machines, metrics
from tests.lib.api import BINDINGS, CORE
from tests.lib.cluster import Cluster
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.pki import Authority, client_tls, server_tls
from tests.lib.processes import main, pintle, temporary_directory

from tests.lib.sockets import reset_on_close
# The proxies reject loopback, so they are tested only where a network namespace can be made.
ISOLATED = machines.can_make_them()
ADDRESS = machines.NETWORK + "254" if ISOLATED else "127.0.0.1"
PODS = "/api/v1/namespaces/default/pods/"
SPDY = {"Connection": "Upgrade", "Upgrade": "SPDY/3.1"}
WEBSOCKET = {
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Sec-WebSocket-Version": "13",
    "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
}
SWITCHED = b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\n"
# These tests expect each request on a new connection. test_reused_connections.py has the others.
DONE = b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 4\r\n\r\ndone"
THINGS = "/apis/example.com/v1/things"
MIB = 1 << 20
# A send that takes this long counts as blocked. If it was only slow, less has been sent, which no test minds.
BLOCKED_SECONDS = 2


class Peer:
    """One end of a connection, after the head of the other end's message."""

    def __init__(self, connection):
        self.socket = connection
        self.file = connection.makefile("rb")

    def read_head(self):
        self.line = self.file.readline().decode().strip()
        self.headers = http.client.parse_headers(self.file)
        return self

    def read_body(self):
        if self.headers["Content-Length"]:
            return self.file.read(int(self.headers["Content-Length"]))
        chunks = []
        while size := int(self.file.readline(), 16):
            chunks.append(self.file.read(size + 2)[:-2])
        return b"".join(chunks)

    def send(self, data):
        self.socket.sendall(data)

    def close(self):
        self.file.close()
        self.socket.close()

    def send_until_blocked(self):
        """How many bytes fit while the far end reads nothing."""
        self.socket.settimeout(BLOCKED_SECONDS)
        sent = 0
        with contextlib.suppress(TimeoutError):
            while sent < 256 * MIB:
                sent += self.socket.send(bytes(16384))
        self.socket.settimeout(DEADLINE)
        return sent


class Backend:
    def __init__(self, tls=None):
        self.listener = socket.create_server((ADDRESS, 0))
        self.listener.settimeout(DEADLINE)
        self.port = self.listener.getsockname()[1]
        self.tls = tls

    def accept(self):
        connection = self.listener.accept()[0]
        connection.settimeout(DEADLINE)
        return Peer(self.tls.wrap_socket(connection, server_side=True) if self.tls else connection).read_head()


class NodeConnections(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = temporary_directory(cls.addClassCleanup)
        cls.ca, cls.other_ca = Authority(folder, "kubelets"), Authority(folder, "other")
        cls.audit = folder + "/audit"
        with open(folder + "/tokens", "w", encoding="ascii") as file:
            file.write("admin,admin,1,system:masters\njane,jane,2\n")
        cls.cluster = Cluster(
            folder,
            1,
            secure=True,
            extra=[
                f"--api-token-auth-file={folder}/tokens",
                f"--memory-limit-bytes={512 * MIB}",  # a quarter is for requests in progress
                f"--api-audit-log-path={cls.audit}",
                f"--api-kubelet-certificate-authority={cls.ca.ca}",
            ],
        )
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        cls.api = cls.cluster.api()
        cls.kubelet, cls.impostor, cls.app = Backend(cls.tls_of(cls.ca)), Backend(cls.tls_of(cls.other_ca)), Backend()
        for backend in (cls.kubelet, cls.impostor, cls.app):
            cls.addClassCleanup(backend.listener.close)
        for name, backend in (("a", cls.kubelet), ("impostor", cls.impostor)):
            cls.create("/api/v1/nodes", name, status={
                "addresses": [{"type": "Hostname", "address": "unused.invalid"}, {"type": "InternalIP", "address": ADDRESS}],
                "daemonEndpoints": {"kubeletEndpoint": {"Port": backend.port}}})
            cls.create(CORE + "/pods", name, spec={
                "nodeName": name, "containers": [{"name": "c", "image": "i", "ports": [{"containerPort": cls.app.port}]}]})
        cls.api.must("PUT", PODS + "a/status", {**cls.api.get(PODS + "a"), "status": {"podIP": ADDRESS}})

    @classmethod
    def tls_of(cls, ca):
        context = server_tls(ca.sign("kubelet", "kubelet", f"IP:{ADDRESS},DNS:outside.default.svc"))
        context.load_verify_locations(f"{cls.cluster.folder}/certs/{CONTROLLER_MANAGER}-ca.crt")
        context.verify_mode = ssl.CERT_OPTIONAL
        return context

    @classmethod
    def create(cls, path, name, **fields):
        cls.api.create(path, {"metadata": {"name": name}, **fields})

    def allow_get(self, role, user, *resources):
        self.create("/apis/rbac.authorization.k8s.io/v1/clusterroles", role,
                    rules=[{"apiGroups": [""], "resources": resources, "verbs": ["get"]}])
        self.create(BINDINGS, role, roleRef={"kind": "ClusterRole", "name": role}, subjects=[{"kind": "User", "name": user}])
        self.addCleanup(self.api.delete, f"{BINDINGS}/{role}")

    def ask(self, method, path, headers=(), token="admin", after=b""):
        connection = socket.create_connection(("127.0.0.1", self.cluster.layout["api"][0]), timeout=DEADLINE)
        client = Peer(client_tls().wrap_socket(connection))
        self.addCleanup(client.close)
        fields = {"Host": "api", "Authorization": "Bearer " + token, **dict(headers)}
        lines = [f"{method} {path} HTTP/1.1", *(f"{name}: {value}" for name, value in fields.items() if value)]
        client.send("\r\n".join([*lines, "", ""]).encode() + after)
        return client

    def accept(self, backend):
        peer = backend.accept()
        self.addCleanup(peer.close)
        self.assertNotIn("admin", str(peer.headers).replace("x-remote-user: admin", ""))
        return peer

    def response(self, client):
        response = http.client.HTTPResponse(client.socket)
        response.begin()
        return response.status, response.read().decode(), response.headers

    def assert_sandboxed(self, headers):
        policies = [policy.split() for policy in headers.get_all("Content-Security-Policy", [])]
        self.assertTrue(any(words[0] == "sandbox" and "allow-same-origin" not in words for words in policies), policies)

    def open_tunnel(self, path=PODS + "a/exec", after=b""):
        client = self.ask("POST", path, SPDY, after=after)
        kubelet = self.accept(self.kubelet)
        kubelet.send(SWITCHED + b"early")
        self.assertIn("101", client.read_head().line)
        self.assertEqual(client.file.read(5), b"early")
        return client, kubelet

    def wait_for_audit(self, marker, expected):
        def stages():
            with open(self.audit, encoding="utf-8") as file:
                lines = [json.loads(line) for line in file if marker in line and line.endswith("\n")]
            return [(each["stage"], each["responseStatus"]["code"]) for each in lines]

        wait_for(f"the audit lines {expected}", lambda: stages() == expected)

    def test_a_request_is_audited_though_its_client_leaves_first(self):
        client = self.ask("POST", PODS + "a/exec?command=abandoned", SPDY)
        self.accept(self.kubelet)
        client.close()
        self.wait_for_audit("abandoned", [("ResponseComplete", 503)])

    @unittest.skipUnless(ISOLATED, "needs root, for a network namespace")
    def test_lengths_pass_through_a_proxy(self):
        for method, status, body, length in (("GET", 200, b"four", "4"), ("HEAD", 200, b"", "4"), ("GET", 304, b"", None)):
            client = self.ask(method, PODS + "a/proxy/", {"Connection": "close"})
            self.accept(self.app).send(b"HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: 4\r\n\r\n%s" % (status, body))
            self.assertIn(str(status), client.read_head().line)
            self.assertEqual((client.headers["Content-Length"], client.file.read()), (length, body))

    def test_a_backends_page_cannot_share_the_web_uis_origin(self):
        node = "/api/v1/nodes/a/proxy/page"
        self.allow_get("pages", "system:anonymous", "nodes/proxy")

        def headers_of(method, path, headers, status=200, kind=b"text/html"):
            client = self.ask(method, path, headers)
            self.accept(self.kubelet).send(
                b"HTTP/1.1 %d X\r\nContent-Type: %s\r\nContent-Length: 1\r\nConnection: content-security-policy, close\r\n"
                b"Content-Security-Policy: sandbox allow-same-origin\r\n\r\nx" % (status, kind)
            )
            return self.response(client)[2]

        self.assert_sandboxed(headers_of("GET", node, {}))
        self.assert_sandboxed(headers_of("GET", node, {}, 404, b"image/svg+xml"))
        self.assert_sandboxed(headers_of("POST", PODS + "a/exec", SPDY, 403))
        forwarded = {"X-Forwarded-For": "127.0.0.1"}
        self.assert_sandboxed(headers_of("GET", node, {**forwarded, "Authorization": ""}))  # a load balancer
        self.assertIsNone(headers_of("GET", node, forwarded)["Content-Security-Policy"])  # kubectl proxy

    def test_logs_arrive_as_they_are_written(self):
        client = self.ask("GET", PODS + "a/log?follow=1&tailLines=3&junk=1", {"Accept": "application/json"})
        kubelet = self.accept(self.kubelet)
        self.assertEqual(kubelet.line, "GET /containerLogs/default/a/c?follow=true&tailLines=3 HTTP/1.1")
        self.assertIsNone(kubelet.headers["Accept"])
        user = dict(each[0] for each in kubelet.socket.getpeercert()["subject"])["commonName"]
        review = self.api.must("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", {"spec": {"resourceAttributes": {
            "verb": "create", "resource": "nodes", "subresource": "proxy"}}}, {"Impersonate-User": user})
        self.assertTrue(review["status"]["allowed"])
        kubelet.send(b"HTTP/1.1 200 OK\r\n\r\nfirst\n")
        client.read_head()
        self.assertEqual([client.file.readline() for _ in range(2)], [b"6\r\n", b"first\n"])
        self.assertLess(kubelet.send_until_blocked(), 64 * MIB)
        client.close()
        with contextlib.suppress(ConnectionResetError, ssl.SSLError):
            self.assertEqual(kubelet.socket.recv(1), b"")

    def test_logs_over_a_websocket_with_the_token_in_a_subprotocol(self):
        token = "base64url.bearer.authorization.k8s.io." + base64.urlsafe_b64encode(b"admin").decode().rstrip("=")
        for protocol, frame in (("binary.k8s.io", b"\x82\x02\xff\n"), ("base64.binary.k8s.io", b"\x81\x04/wo=")):
            client = self.ask(
                "GET", PODS + "a/log", {**WEBSOCKET, "Authorization": "", "Sec-WebSocket-Protocol": f"{token}, {protocol}"}
            )
            self.accept(self.kubelet).send(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\n\xff\n")
            self.assertEqual(client.read_head().headers["Sec-WebSocket-Protocol"], protocol)
            self.assertEqual(client.file.read(len(frame)), frame)

    def test_errors_of_logs(self):
        for query, status in (("tailLines=-1", 422), ("tailLines=x", 400), ("container=x", 400), ("sinceTime=x", 400)):
            self.assertEqual(self.response(self.ask("GET", PODS + "a/log?" + query))[0], status, query)
        client = self.ask("GET", PODS + "a/log")
        self.accept(self.kubelet).send(b"HTTP/1.1 400 Bad Request\r\nContent-Length: 7\r\n\r\nwaiting")
        status, body, _ = self.response(client)
        self.assertEqual((status, json.loads(body)["message"]), (400, "waiting"))

    def test_a_kubelet_of_another_ca_is_rejected(self):
        client = self.ask("GET", PODS + "impostor/log")
        with self.assertRaises(OSError):
            self.impostor.accept()
        status, body, _ = self.response(client)
        self.assertEqual(status, 500)
        self.assertIn("certificate", body)

    def test_what_the_kubelet_is_asked(self):
        for path, target in (
            ("exec?command=ls&command=-l%20a&stdin=true&tty=1", "/exec/default/a/c?command=ls&command=-l%20a&input=1&tty=1"),
            ("attach?stdout=true&command=x", "/attach/default/a/c?output=1"),
            ("portforward?ports=80,81&ports=82", "/portForward/default/a?port=80%2C81%2C82"),
        ):
            _, kubelet = self.open_tunnel(PODS + "a/" + path)
            self.assertEqual((kubelet.line, kubelet.headers["Upgrade"]), (f"POST {target} HTTP/1.1", "SPDY/3.1"))
        self.assertEqual(self.response(self.ask("POST", PODS + "a/exec"))[0], 400)

    def test_bytes_are_copied_both_ways_until_one_side_closes(self):
        client, kubelet = self.open_tunnel(PODS + "a/exec?command=audited", after=b"pipelined")
        client.send(b"!")
        self.assertEqual(kubelet.file.read(10), b"pipelined!")
        kubelet.send(b"last")
        kubelet.close()
        self.assertEqual(client.file.read(), b"last")
        self.wait_for_audit("audited", [("ResponseStarted", 101), ("ResponseComplete", 101)])
        client, kubelet = self.open_tunnel()
        client.send(b"last")
        client.close()
        self.assertEqual(kubelet.file.read(), b"last")

    def test_a_side_that_does_not_read_pauses_the_other(self):
        client, kubelet = self.open_tunnel()
        up, down = client.send_until_blocked(), kubelet.send_until_blocked()
        self.assertLess(max(up, down), 64 * MIB)
        # Each direction goes on while the other is still blocked.
        self.assertEqual(len(client.file.read(down)), down)
        self.assertEqual(len(kubelet.file.read(up)), up)

    def test_a_large_transfer_arrives_whole(self):
        client, kubelet = self.open_tunnel()
        data, received = os.urandom(48 * MIB), queue.Queue()
        for sender, receiver in ((client, kubelet), (kubelet, client)):
            threading.Thread(target=lambda peer=receiver: received.put(peer.file.read(len(data))), daemon=True).start()
            sender.send(data)
            self.assertTrue(received.get(timeout=DEADLINE) == data)

    def test_after_any_other_response_both_connections_close(self):
        client = self.ask("POST", PODS + "a/exec", SPDY, after=b"GET /pods HTTP/1.1\r\nHost: a\r\n\r\n")
        kubelet = self.accept(self.kubelet)
        kubelet.send(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 2\r\n\r\nno")
        self.assertIn("403", client.read_head().line)
        self.assertEqual((client.file.read(), kubelet.file.read()), (b"no", b""))

    def test_a_websocket_needs_create(self):
        self.allow_get("reader", "jane", "pods/exec", "pods/attach", "pods/portforward", "nodes/proxy")
        for path in (PODS + "a/exec", PODS + "a/attach", PODS + "a/portforward", "/api/v1/nodes/a/proxy/exec/default/a/c"):
            status, body, _ = self.response(self.ask("GET", path, WEBSOCKET, token="jane"))
            self.assertEqual(status, 403, path)
            self.assertIn("cannot create resource", body)

    def aggregate(self):
        """Registers an aggregated API, and returns the function that accepts the next request for its things."""
        self.create(CORE + "/services", "outside", spec={"type": "ExternalName", "externalName": "localhost"})
        self.addCleanup(self.api.delete, CORE + "/services/outside")
        listener = socket.create_server(("127.0.0.1", 0))
        listener.settimeout(DEADLINE)
        self.addCleanup(listener.close)
        api_services = "/apis/apiregistration.k8s.io/v1/apiservices"
        self.create(api_services, "v1.example.com", spec={
            "group": "example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
            "insecureSkipTLSVerify": True,
            "service": {"namespace": "default", "name": "outside", "port": listener.getsockname()[1]}})
        self.addCleanup(self.api.delete, api_services + "/v1.example.com")

        def accept():
            while True:
                server = Peer(self.kubelet.tls.wrap_socket(listener.accept()[0], server_side=True))
                self.addCleanup(server.close)
                server.socket.settimeout(DEADLINE)
                if THINGS in server.read_head().line:
                    self.assertEqual(server.headers["X-Remote-User"], "admin")
                    return server
                server.close()  # the availability check comes here, too
        return accept

    def upload_targets(self):
        """For an aggregated API and the proxies: a path, and the function that accepts its request."""
        proxies = [(PODS + "a/proxy/", lambda: self.accept(self.app)),
                   ("/api/v1/nodes/a/proxy/", lambda: self.accept(self.kubelet))]
        return [(THINGS, self.aggregate()), *(proxies if ISOLATED else [])]

    def test_upgrades_reach_an_aggregated_api(self):
        accept = self.aggregate()
        client = self.ask("GET", THINGS + "/a/console", SPDY)
        with contextlib.closing(accept()) as server:
            server.send(SWITCHED + b"hello")
        self.assertEqual(client.read_head().file.read(), b"hello")

    def test_an_upload_waits_for_its_backend_and_arrives_whole(self):
        size = 300 * MIB  # more than the member's memory for requests
        for path, accept in self.upload_targets():
            with self.subTest(path):
                client = self.ask("PUT", path, {"Content-Length": size})
                server = accept()
                self.assertEqual(server.headers["Content-Length"], str(size))
                client.send(bytes(MIB))
                self.assertEqual(server.file.read(MIB), bytes(MIB))
                self.assertLess(sent := MIB + client.send_until_blocked(), 64 * MIB)
                with concurrent.futures.ThreadPoolExecutor() as pool:
                    received = pool.submit(lambda file=server.file: sum(len(file.read(MIB)) for _ in range(size // MIB - 1)))
                    for at in range(sent, size, MIB):
                        client.send(bytes(min(MIB, size - at)))
                    self.assertEqual(received.result(), size - MIB)
                server.send(DONE)
                self.assertEqual(self.response(client)[:2], (200, "done"))

    def test_chunks_pass_both_ways_before_either_side_ends(self):
        for path, accept in self.upload_targets():
            with self.subTest(path):
                client = self.ask("POST", path, {"Transfer-Encoding": "chunked", "Expect": "100-continue"})
                server = accept()
                self.assertEqual(client.read_head().line, "HTTP/1.1 100 Continue")
                server.send(b"HTTP/1.1 200 OK\r\nContent-Length: 99\r\nTransfer-Encoding: chunked\r\n\r\n")
                self.assertEqual((server.headers["Transfer-Encoding"], client.read_head().headers["Content-Length"]),
                                 ("chunked", None))
                for chunk in (b"1\r\na\r\n", b"1\r\nb\r\n", b"0\r\n\r\n"):
                    for sender, receiver in ((client, server), (server, client)):
                        sender.send(chunk)
                        self.assertEqual(receiver.file.read(len(chunk)), chunk)

    def test_an_upload_streams_over_http2(self):
        piece, size = bytes(16384), 8 * MIB
        for (path, accept), length in itertools.product(self.upload_targets(), ([], [("content-length", str(size))])):
            with (self.subTest(path, length=length), concurrent.futures.ThreadPoolExecutor() as pool,
                  http2.Connection(self.cluster.layout["api"][0], tls=client_tls()) as client):
                client.send(http2.frame(http2.HEADERS, http2.END_HEADERS, 1, http2.head(
                    path, [("authorization", "Bearer admin"), *length], content_type="a/b")))
                server = accept()
                received = pool.submit(server.read_body)
                window, frames = MIB, client.frames()  # the stream's; the connection's is larger, and opens at once
                for _ in range(size // len(piece)):
                    while window < len(piece):
                        kind, _, stream, payload = next(frames)
                        window += int.from_bytes(payload) if (kind, stream) == (http2.WINDOW_UPDATE, 1) else 0
                    client.send(http2.frame(http2.DATA, 0, 1, piece))
                    window -= len(piece)
                client.send(http2.frame(http2.DATA, http2.END_STREAM, 1))
                self.assertEqual(len(received.result()), size)
                server.send(DONE)
                self.assertTrue(client.answer(1).endswith(b"done"))

    def test_a_backend_may_respond_without_reading_the_upload(self):
        for (path, accept), closes in itertools.product(self.upload_targets(), (False, True)):
            with self.subTest(path, closes=closes):
                client = self.ask("PUT", path, {"Content-Length": 1 << 40})
                server = accept()
                client.send_until_blocked()
                server.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # a reset discards what is unsent
                server.send(DONE)
                if closes:
                    server.close()
                status, body, headers = self.response(client)
                self.assertEqual((status, body, headers["Connection"]), (200, "done", "close"))

    def test_a_blocked_upload_ends_when_its_backend_stops_sending(self):
        for path, accept in self.upload_targets():
            with self.subTest(path):
                client = self.ask("PUT", path, {"Content-Length": 1 << 40})
                server = accept()
                client.send_until_blocked()
                server.socket.shutdown(socket.SHUT_WR)
                self.assertEqual(self.response(client)[0], 503)

    def test_an_upload_that_breaks_off_does_not_look_complete(self):
        for path, accept in self.upload_targets():
            with self.subTest(path):
                client = self.ask("POST", path, {"Transfer-Encoding": "chunked"}, after=b"1\r\na\r\n")
                server = accept()
                self.assertEqual(server.file.read(6), b"1\r\na\r\n")
                client.close()
                self.assertEqual(server.file.read(), b"")

    def test_an_upload_is_authorized_before_it_is_read_and_objects_keep_their_limit(self):
        large = {"Content-Length": 4 * MIB, "Expect": "100-continue"}
        for path, _ in self.upload_targets():
            for token, status in (("jane", "403"), ("wrong", "401")):
                self.assertIn(status, self.ask("POST", path, large, token).read_head().line, path)
        for path in (CORE + "/configmaps/proxy", CORE + "/services/proxy", "/apis/apps/v1/namespaces/proxy/deployments/a"):
            self.assertIn("413", self.ask("PUT", path, large).read_head().line, path)

    @unittest.skipUnless(ISOLATED, "needs root, for a network namespace")
    def test_proxies(self):
        self.create(CORE + "/services", "s", spec={"ports": [{"name": "web", "port": 80}]})
        self.create(CORE + "/endpoints", "s", subsets=[{
            "addresses": [{"ip": ADDRESS, "targetRef": {"kind": "Pod", "namespace": "default", "name": "a"}}],
            "ports": [{"name": "web", "port": self.app.port}]}])
        services = "/api/v1/namespaces/default/services/"
        for prefix, backend, certificate in (
            (PODS + "a", self.app, None),
            (services + "s:web", self.app, None),
            (services + "s:80", self.app, None),
            (f"{PODS}https:a:{self.kubelet.port}", self.kubelet, False),
            ("/api/v1/nodes/a", self.kubelet, True),
            (f"/api/v1/nodes/https:a:{self.impostor.port}", self.impostor, False),
        ):
            with self.subTest(prefix):
                client = self.ask(
                    "PUT", prefix + "/proxy/x/../b%20c/?d=%2f", {"Content-Length": 4, "Accept": "x/y"}, after=b"body"
                )
                server = self.accept(backend)
                self.assertEqual((server.line, server.file.read(4)), ("PUT /b%20c/?d=%2f HTTP/1.1", b"body"))
                if backend.tls:
                    self.assertEqual(bool(server.socket.getpeercert()), certificate)
                server.send(
                    b"HTTP/1.1 302 Found\r\nConnection: close\r\nLocation: /y\r\n"
                    b'Content-Type: text/html\r\nContent-Length: 13\r\n\r\n<a href="/z">'
                )
                status, body, headers = self.response(client)
                self.assertEqual((status, headers["Location"], body), (302, prefix + "/proxy/y", f'<a href="{prefix}/proxy/z">'))
                self.assert_sandboxed(headers)
        for path, status in (
            (PODS + "a/proxy", 301),
            (PODS + "impostor/proxy/", 400),
            (PODS + "a:b:c:d/proxy/", 400),
            (PODS + "a:9/proxy/", 503),
            (services + "s/proxy/", 503),
            (services + "none/proxy/", 404),
        ):
            self.assertEqual(self.response(self.ask("GET", path))[0], status, path)

    @unittest.skipUnless(ISOLATED, "needs root, for a network namespace")
    def test_a_blocked_upload_ends_when_its_client_is_gone(self):
        def proxied():
            page = metrics.Metrics(self.api.response("GET", "/metrics").text)
            return page.total("apiserver_longrunning_requests", subresource="proxy")

        wait_for("the end of earlier requests", lambda: proxied() == 0)
        client = self.ask("POST", PODS + "a/proxy/", {"Content-Length": 1 << 40})
        self.accept(self.app)
        client.send_until_blocked()
        self.assertEqual(proxied(), 1)
        reset_on_close(client.socket)
        client.close()
        wait_for("the end of the request", lambda: proxied() == 0)

    def test_the_join_command_prepares_the_cluster(self):
        def token():
            line = pintle("join-command", "--keyring", self.cluster.keyring(0), "--server", self.api.url).stdout.split()
            self.assertEqual(line[:3], ["kubeadm", "join", self.cluster.api_url(0).removeprefix("https://")])
            return line[line.index("--token") + 1]

        tokens = [token(), token()]
        info = json.loads(
            self.response(self.ask("GET", "/api/v1/namespaces/kube-public/configmaps/cluster-info", {"Authorization": ""}))[1]
        )
        self.assertEqual(set(info["data"]), {"kubeconfig", *("jws-kubeconfig-" + each[:6] for each in tokens)})
        system = "/api/v1/namespaces/kube-system/"
        self.assertIn("10.96.0.10", self.response(self.ask("GET", system + "configmaps/kubelet-config", token=tokens[0]))[1])
        self.assertEqual(self.response(self.ask("GET", system + "secrets", token=tokens[1]))[0], 403)


if __name__ == "__main__":
    if ISOLATED:
        machines.enter()
    main()
