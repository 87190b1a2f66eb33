"""A namespace user and an anonymous client who take all that they can of an API server on loopback, and their victims.

The server must know the users of `write_tokens`, with the Node and RBAC authorizers.
"""

import contextlib
import functools
import json
import multiprocessing
import random
import resource
import socket
import struct
import threading
import time
from collections.abc import Callable, Iterator

from tests.lib.deadline import DEADLINE
from tests.lib.http1 import Connection, Response
from tests.lib.http2 import ACK, DATA, END_HEADERS, END_STREAM, HEADERS, PREFACE, SETTINGS, frame, head
from tests.lib.metrics import Metrics
from tests.lib.pki import client_tls

NOISY = "/api/v1/namespaces/noisy/"
RBAC = "/apis/rbac.authorization.k8s.io/v1/namespaces/"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
MEGABYTE = "x" * 1_000_000
MAX_CONNECTIONS = 6000
# The neighbour moves on from a connection that the server does not read.
NOISE_TIMEOUT = 0.5


def write_tokens(path: str) -> str:
    with open(path, "w", encoding="ascii") as file:
        file.write("admin,admin,1,system:masters\nnode,system:node:one,2,system:nodes\n")
        for name in ("noisy", "quiet"):
            file.write(f"{name},system:serviceaccount:{name}:app,{name},system:serviceaccounts\n")
    return path


class User(Connection):
    """One connection, so that no handshake is measured with a request."""

    def __init__(self, port: int, token: str, timeout: float = DEADLINE) -> None:
        super().__init__(f"https://127.0.0.1:{port}", client_tls(alpn="http/1.1"), {"Authorization": "Bearer " + token}, timeout)

    def send(self, method: str, path: str, body: object = None) -> Response:
        return self.request(method, path, body, {"Content-Type": "application/merge-patch+json"} if method == "PATCH" else None)

    def must(self, method: str, path: str, body: object = None) -> Response:
        response = self.send(method, path, body)
        assert response.status < 300, f"{method} {path}: {response.status} {response.body[:200]!r}"
        return response

    def metric(self, name: str, **labels: str) -> float:
        return Metrics(self.must("GET", "/metrics").text).total(name, **labels)


def silent_webhook(port: int, resources: list[str]) -> dict[str, object]:
    """It matches only the namespace noisy."""
    return {"metadata": {"name": "silent"}, "webhooks": [{
        "name": "silent.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 10,
        "clientConfig": {"url": f"https://127.0.0.1:{port}/"},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "noisy"}},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": resources, "operations": ["CREATE"]}]}]}


def prepare(port: int, silent_port: int) -> None:
    """`silent_port` accepts connections and says nothing. It becomes a webhook and a kubelet."""
    admin = User(port, "admin")
    for name in ("noisy", "quiet"):
        admin.must("POST", "/api/v1/namespaces", {"metadata": {"name": name}})
        admin.must("POST", f"{RBAC}{name}/roles", {
            "metadata": {"name": "all"}, "rules": [{"apiGroups": [""], "resources": ["*"], "verbs": ["*"]}]})
        admin.must("POST", f"{RBAC}{name}/rolebindings", {
            "metadata": {"name": "all"}, "roleRef": {"kind": "Role", "name": "all"},
            "subjects": [{"kind": "ServiceAccount", "name": "app", "namespace": name}]})
        for i in range(30 if name == "noisy" else 2):
            admin.must("POST", f"/api/v1/namespaces/{name}/configmaps",
                       {"metadata": {"name": f"m{i}"}, "data": {"a": MEGABYTE if i > 0 else ""}})
    admin.must("POST", "/api/v1/nodes", {"metadata": {"name": "one"}, "status": {
        "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
        "daemonEndpoints": {"kubeletEndpoint": {"Port": silent_port}}}})
    admin.must("POST", LEASES, {"metadata": {"name": "one"}})
    admin.must("POST", NOISY + "serviceaccounts", {"metadata": {"name": "app"}})
    admin.must("POST", NOISY + "pods", {"metadata": {"name": "p"}, "spec": {
        "nodeName": "one", "serviceAccountName": "app", "containers": [{"name": "c", "image": "i"}]}})
    admin.must("POST", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
               silent_webhook(silent_port, ["secrets", "services"]))
    admin.close()


def http1(method: str, path: str, token: str, body: bytes = b"", length: int = 0) -> bytes:
    login = f"Authorization: Bearer {token}\r\n" if token else ""
    return (f"{method} {path} HTTP/1.1\r\nHost: x\r\n{login}Content-Type: application/json\r\n"
            f"Content-Length: {length or len(body)}\r\n\r\n").encode() + body


def http2(method: str, path: str, token: str, streams: int, body: bytes = b"") -> bytes:
    """Opens no window for the responses. A body is never finished."""
    block = head(path, [("authorization", "Bearer " + token)] if token else [], method, "application/json")
    out = [PREFACE, frame(SETTINGS, payload=struct.pack(">HI", 4, 0)), frame(SETTINGS, ACK)]
    for stream in range(1, 2 * streams, 2):
        out.append(frame(HEADERS, END_HEADERS | (0 if body else END_STREAM), stream, block))
        if body:
            out.append(frame(DATA, 0, stream, body))
    return b"".join(out)


def abuses() -> list[bytes]:
    """What one connection sends. None ever reads."""
    secret = json.dumps({"metadata": {"generateName": "s"}, "stringData": {"a": MEGABYTE[:900_000]}}).encode()
    service = json.dumps({"metadata": {"generateName": "s"}, "spec": {"ports": [{"port": 80}]}}).encode()
    watch = NOISY + "configmaps?watch=1&labelSelector=" + ",".join(f"!a{i}" for i in range(400))
    sent = [http1("GET", NOISY + "configmaps/m1", "noisy") * 8, http1("GET", NOISY + "configmaps?pretty=true", "noisy"),
            http2("GET", NOISY + "configmaps/m2", "noisy", 50), http2("GET", NOISY + "configmaps", "noisy", 20),
            http2("GET", watch, "noisy", 50), http1("GET", NOISY + "configmaps?watch=1", "noisy"),
            http1("POST", NOISY + "secrets", "noisy", secret), http1("POST", NOISY + "services", "noisy", service),
            http2("GET", NOISY + "pods/p/log", "noisy", 20), http2("GET", "/openapi/v2", "noisy", 5),
            http2("GET", "/version", "", 200), b"", b"GET / HTTP/1.1\r\nA: " + b"a" * 60_000]
    for token in ("noisy", ""):
        sent += [http1("POST", NOISY + "configmaps", token, b" " * 2_000_000, 3_000_000),
                 http2("POST", NOISY + "configmaps", token, 100, b" " * 16_000)]
    return sent


def raise_file_limit() -> None:
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))


@contextlib.contextmanager
def all_connections(port: int) -> Iterator[None]:
    """The neighbour keeps connections open until the server rejects it for their number.

    The noise alone gets that far only on a fast machine."""
    raise_file_limit()
    with contextlib.ExitStack() as kept:
        admin, tls = kept.enter_context(User(port, "admin")), client_tls(alpn="http/1.1")
        rejected = functools.partial(admin.metric, "apiserver_flowcontrol_rejected_requests_total", reason="connections")
        before, opened = rejected(), 0
        while rejected() == before:
            assert opened < MAX_CONNECTIONS, "the server does not limit a user's connections"
            for _ in range(50):
                plain = socket.create_connection(("127.0.0.1", port), DEADLINE)
                kept.enter_context(tls.wrap_socket(plain)).sendall(http1("GET", "/version", "noisy"))
                opened += 1
        yield


def make_noise(port: int, seed: int, per_second: int) -> None:
    raise_file_limit()
    choices, chooser, kept = abuses(), random.Random(seed), []
    contexts = {True: client_tls(alpn="h2"), False: client_tls(alpn="http/1.1")}
    while True:
        started, sent = time.monotonic(), chooser.choice(choices)
        with contextlib.suppress(OSError):
            plain = socket.socket()
            plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            plain.settimeout(NOISE_TIMEOUT)
            plain.connect(("127.0.0.1", port))
            kept.append(contexts[sent.startswith(PREFACE)].wrap_socket(plain))
            kept[-1].sendall(sent)
        if len(kept) > MAX_CONNECTIONS:
            kept.pop(chooser.randrange(len(kept))).close()
        time.sleep(max(0.0, started + 1 / per_second - time.monotonic()))


@contextlib.contextmanager
def noise(port: int, seed: int, per_second: int) -> Iterator[None]:
    """In its own process, so that the victims' times are the server's."""
    process = multiprocessing.get_context("spawn").Process(target=make_noise, args=(port, seed, per_second), daemon=True)
    process.start()
    try:
        yield
        if not process.is_alive():
            raise RuntimeError("the noisy client has died")
    finally:
        process.kill()
        process.join()


class Victim(threading.Thread):
    def __init__(self, name: str, work: Callable[[int], object], interval: float) -> None:
        super().__init__(name=name, daemon=True)
        self.work, self.interval, self.stopped = work, interval, threading.Event()
        self.seconds: list[float] = []
        self.failures: list[str] = []

    def run(self) -> None:
        while not self.stopped.wait(self.interval):
            started = time.monotonic()
            try:
                self.work(time.monotonic_ns() // 1_000_000 % 2**31)
            except Exception as error:
                self.failures.append(f"{self.name}: {error!r}")
            self.seconds.append(time.monotonic() - started)


def victims(port: int, stack: contextlib.ExitStack, timeout: float = DEADLINE) -> list[Victim]:
    admin, node, tenant = (stack.enter_context(User(port, token, timeout)) for token in ("admin", "node", "quiet"))
    quiet = "/api/v1/namespaces/quiet/"

    def large_requests(number: int) -> None:
        with User(port, "quiet", timeout) as user:
            user.must("PUT", quiet + "configmaps/m1", {"metadata": {"name": "m1"}, "data": {"a": MEGABYTE + str(number)}})
            user.must("GET", quiet + "configmaps")
            user.must("POST", quiet + "services", {"metadata": {"generateName": "s"}, "spec": {"ports": [{"port": 80}]}})
    return [Victim("administrator's list", lambda _: admin.must("GET", "/api/v1/namespaces"), 0.02),
            Victim("node's Lease", lambda n: node.must("PATCH", LEASES + "/one", {"spec": {"leaseTransitions": n}}), 0.02),
            Victim("tenant's patch", lambda n: tenant.must("PATCH", quiet + "configmaps/m0", {"data": {"a": str(n)}}), 0.02),
            Victim("tenant's large requests", large_requests, 0.5)]


@contextlib.contextmanager
def running(all_victims: list[Victim]) -> Iterator[None]:
    for victim in all_victims:
        victim.start()
    try:
        yield
    finally:
        for victim in all_victims:
            victim.stopped.set()
        for victim in all_victims:
            victim.join()
