"""The requests of a whole cluster, one kind after the other: the workload `cluster` of bench/apiserver.

Each row uses what the earlier ones have made. Its cost is the servers' CPU time, until its watch events have arrived.
"""

import asyncio
import contextlib
import gzip
import os
import signal
import ssl
import subprocess
import time
from collections.abc import Awaitable, Callable, Iterator, Mapping

import cluster as deploy
from bench.lib import cluster_objects as objects
from bench.lib.api_connection import client_context
from bench.lib.cluster_objects import NAMESPACE, REPLICAS, count_items, text_at
from bench.lib.control_plane import ControlPlane, Costs, cpu_seconds, log, megabytes
from bench.lib.http2_connection import PROTOBUF, Http2Connection, Response

CONCURRENCY = 16
SHOP = f"/api/v1/namespaces/{NAMESPACE}"
SLICES = f"/apis/discovery.k8s.io/v1/namespaces/{NAMESPACE}/endpointslices"
METADATA = {"accept": f"{PROTOBUF};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"}
TABLE = {"accept": "application/json;as=Table;g=meta.k8s.io;v=v1"}
JSON = {"accept": "application/json"}
GZIP = {"accept-encoding": "gzip"}
PAGE, WATCHED_PER_NODE, SERVICES, HELM_RELEASES, LIST_ROUNDS = 500, 30, 300, 60, 4
Step = Callable[[int], Awaitable[object]]


def expect(what: str, actual: object, expected: object) -> None:
    if actual != expected:
        raise deploy.ClusterError(f"{what}: {actual!r} instead of {expected!r}")


class Watch:
    def __init__(self, response: Response) -> None:
        self.response = response

    async def next_event(self) -> bytes:
        """Its type."""
        body = self.response.body
        while len(body) < (end := 4 + int.from_bytes(body[:4], "big")):
            await self.response.progress()
        kind = bytes(body[6:6 + body[5]])
        del body[:end]
        return kind


class ClusterRequests:
    """Pod i runs on node i % nodes."""

    def __init__(self, plane: ControlPlane, nodes: int, pods: int, profiles: str | None) -> None:
        self.plane, self.pods, self.profiles = plane, pods, profiles
        self.identities = [client_context(plane, f"system:node:node-{i}", "system:nodes", "h2") for i in range(nodes)]
        self.nodes: dict[int, Http2Connection] = {}
        self.connections: list[Http2Connection] = []
        self.costs: Costs = {}

    async def connect(self, context: ssl.SSLContext) -> Http2Connection:
        connection = await Http2Connection.open(self.plane.urls[0], context)
        self.connections.append(connection)
        return connection

    def node_of(self, pod: int) -> Http2Connection:
        return self.nodes[pod % len(self.identities)]

    @contextlib.contextmanager
    def profiled(self, name: str) -> Iterator[None]:
        if self.profiles is None:
            yield
            return
        with subprocess.Popen(["perf", "record", "--quiet", "-F", "5000", "-p", str(self.plane.pids()[0]),
                               "-o", os.path.join(self.profiles, name + ".data")]) as perf:
            time.sleep(0.5)  # until it has attached
            try:
                yield
            finally:
                perf.send_signal(signal.SIGINT)

    async def row(self, name: str, count: int, step: Step, concurrency: int = CONCURRENCY) -> None:
        numbers = iter(range(count))

        async def work() -> None:
            for number in numbers:
                await step(number)
        with self.profiled(name):
            before, start = [cpu_seconds(pid) for pid in self.plane.pids()], time.monotonic()
            await asyncio.gather(*(work() for _ in range(concurrency)))
            used = [(cpu_seconds(pid) - then) * 1e3 / count for pid, then in zip(self.plane.pids(), before)]
            log(f"{name}: {count:,} in {time.monotonic() - start:.1f} s; {sum(used) * 1e3:,.0f} µs each")
        self.costs[name] = sum(used), used[0]

    async def run(self) -> Costs:
        try:
            self.admin = await self.connect(client_context(self.plane, "admin", "system:masters", "h2"))
            await self.admin.call("POST", "/api/v1/namespaces", objects.make("v1", "Namespace", NAMESPACE))
            await self.admin.call("POST", f"{SHOP}/serviceaccounts", objects.make("v1", "ServiceAccount", "default"))
            for rows in (self.load, self.secrets, self.tokens, self.events, self.services, self.pod_lists, self.releases):
                await rows()
            await self.row("delete-pod", self.pods // 8,
                           lambda i: self.admin.call("DELETE", f"{SHOP}/pods/web-{i}?gracePeriodSeconds=0"))
            sizes = [megabytes(pid) for pid in self.plane.pids()]
            return {**self.costs, "memory": (sum(sizes), sizes[0])}
        finally:
            for connection in self.connections:
                connection.close()

    async def load(self) -> None:
        async def register(node: int) -> None:
            self.nodes[node] = await self.connect(self.identities[node])
            await self.nodes[node].call("POST", "/api/v1/nodes", objects.make("v1", "Node", f"node-{node}"))
        await self.row("create-secret", self.pods // REPLICAS,
                       lambda i: self.admin.call("POST", f"{SHOP}/secrets", objects.secret(i, 0)))
        await self.row("create-pod", self.pods, lambda i: self.admin.call("POST", f"{SHOP}/pods", objects.pod(i)))
        await self.row("bind", self.pods, lambda i: self.admin.call("POST", f"{SHOP}/pods/web-{i}/binding", objects.make(
            "v1", "Binding", f"web-{i}", target={"kind": "Node", "name": f"node-{i % len(self.identities)}"})))
        await self.row("connect-and-register", len(self.identities), register)

    async def secrets(self) -> None:
        """Each node watches the Secrets of some of its pods, which are spread over all."""
        nodes = len(self.identities)
        stride = max(self.pods // nodes // WATCHED_PER_NODE, 1)
        pods = [pod for pod in range(self.pods) if pod // nodes % stride == 0]
        watches: dict[int, list[Watch]] = {}

        async def watch(i: int) -> None:
            app = pods[i] // REPLICAS
            opened = Watch(await self.node_of(pods[i]).start(
                "GET", f"{SHOP}/secrets?watch=true&resourceVersion=0&fieldSelector=metadata.name%3Dapp-{app}"))
            expect("a Secret's first event", await opened.next_event(), b"ADDED")
            watches.setdefault(app, []).append(opened)

        async def update(app: int) -> None:
            await self.admin.call("PUT", f"{SHOP}/secrets/app-{app}", objects.secret(app, 1))
            for each in watches.get(app, ()):
                expect("a Secret's event", await each.next_event(), b"MODIFIED")
        await self.row("node-watches-secret", len(pods), watch)
        await self.row("node-gets-secret", len(pods),
                       lambda i: self.node_of(pods[i]).call("GET", f"{SHOP}/secrets/app-{pods[i] // REPLICAS}"))
        await self.row("update-watched-secret", self.pods // REPLICAS, update)

    async def tokens(self) -> None:
        count = self.pods // 24
        uids = [text_at((await self.admin.call("GET", f"{SHOP}/pods/web-{i * 23}")).body, 1, 5) for i in range(count)]
        tokens = {}

        async def request(i: int) -> None:
            response = await self.node_of(i * 23).call("POST", f"{SHOP}/serviceaccounts/default/token", objects.make(
                "authentication.k8s.io/v1", "TokenRequest", "default", spec={"expirationSeconds": 3607, "boundObjectRef": {
                    "apiVersion": "v1", "kind": "Pod", "name": f"web-{i * 23}", "uid": uids[i]}}))
            tokens[i] = text_at(response.body, 3, 1)
        await request(0)  # Pintle generates its signing key; kube-apiserver was given one
        await self.row("node-requests-token", count, request)
        workload = await self.connect(client_context(self.plane, None, None, "h2"))
        for name in ("first-use-of-token", "next-use-of-token"):
            await self.row(name, count, lambda i: workload.call("GET", "/api", None, {"authorization": f"Bearer {tokens[i]}"}))
        await self.row("access-review", count * 2, lambda i: self.admin.call(
            "POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {
                "apiVersion": "authorization.k8s.io/v1", "kind": "SubjectAccessReview", "spec": {
                    "user": f"user-{i}", "groups": ["system:authenticated"],
                    "resourceAttributes": {"namespace": NAMESPACE, "verb": "get", "resource": "pods"}}}))

    async def events(self) -> None:
        pods, each = self.pods // 24, 4

        async def of_a_pod(i: int) -> None:
            listed = await self.admin.call("GET", f"{SHOP}/events?fieldSelector=involvedObject.name%3Dweb-{i % pods}")
            expect("a pod's Events", count_items(listed.body), each)
        await self.row("event", pods * each, lambda i: self.node_of(i // each).call(
            "POST", f"{SHOP}/events", objects.event(i, i // each, f"node-{i // each % len(self.identities)}")))
        await self.row("events-of-a-pod", 100, of_a_pod)

    async def services(self) -> None:
        """As kube-proxy on each node."""
        watches = []

        async def list_services(node: int) -> None:
            listed = await self.nodes[node].call("GET", "/api/v1/services?resourceVersion=0")
            expect("Services", count_items(listed.body), SERVICES + 1)

        async def watch_slices(node: int) -> None:
            watches.append(Watch(await self.nodes[node].start(
                "GET", f"/apis/discovery.k8s.io/v1/endpointslices?watch=true&resourceVersion={version}")))

        async def change_slice(i: int) -> None:
            await self.admin.call("PUT", f"{SLICES}/app-0", objects.endpoint_slice(i + 1))
            for each in watches:
                expect("an EndpointSlice's event", await each.next_event(), b"MODIFIED")
        await self.admin.call("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", objects.make(
            "rbac.authorization.k8s.io/v1", "ClusterRoleBinding", "proxies", subjects=[{"kind": "Group", "name": "system:nodes"}],
            roleRef={"kind": "ClusterRole", "name": "system:node-proxier"}))
        await self.row("create-service", SERVICES, lambda i: self.admin.call("POST", f"{SHOP}/services", objects.service(i)))
        version = text_at((await self.admin.call("POST", SLICES, objects.endpoint_slice(0))).body, 1, 6)
        await self.row("proxy-lists-services", len(self.nodes), list_services)
        await self.row("proxy-watches-slices", len(self.nodes), watch_slices)
        await self.row("slice-to-all-nodes", 100, change_slice, 1)

    async def fetch(self, target: str, headers: Mapping[str, str]) -> bytes | bytearray:
        response = await self.admin.call("GET", target, None, headers)
        return gzip.decompress(response.body) if response.headers.get("content-encoding") == "gzip" else response.body

    async def list_row(self, name: str, target: str, headers: Mapping[str, str], items: int) -> None:
        async def check(_: int) -> None:
            body = await self.fetch(target, headers)
            expect(name, body.count(b'"creationTimestamp":"') if body.startswith(b"{") else count_items(body), items)
        await self.row(name, LIST_ROUNDS, check, 1)

    async def pod_lists(self) -> None:
        token = ""

        async def page(_: int) -> None:
            nonlocal token
            body = await self.fetch(f"/api/v1/pods?limit={PAGE}&continue={token}", {})
            expect("a page", count_items(body), PAGE)
            token = text_at(body, 1, 3)

        async def stream(_: int) -> None:
            connection = await self.connect(informer)
            watch = Watch(await connection.start("GET", "/api/v1/pods?watch=true&sendInitialEvents=true"
                                                        "&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"))
            kinds = [await watch.next_event() for _ in range(self.pods + 1)]
            expect("a streaming list", (kinds.count(b"ADDED"), kinds[-1]), (self.pods, b"BOOKMARK"))
            connection.close()
        informer = client_context(self.plane, "informer", "system:masters", "h2")
        await self.list_row("list-pods", "/api/v1/pods", {}, self.pods)
        await self.row("list-pods-in-pages", self.pods // PAGE * LIST_ROUNDS, page, 1)
        await self.list_row("list-pods-json", "/api/v1/pods", JSON, self.pods)
        await self.list_row("list-pods-metadata", "/api/v1/pods", METADATA, self.pods)
        await self.list_row("list-pods-table", "/api/v1/pods", TABLE, self.pods)
        await self.row("streaming-list", LIST_ROUNDS, stream, 1)
        await self.list_row("list-pods-gzip", "/api/v1/pods", GZIP, self.pods)
        await self.list_row("list-pods-json-gzip", "/api/v1/pods", {**JSON, **GZIP}, self.pods)
        await self.list_row("list-pods-metadata-gzip", "/api/v1/pods", {**METADATA, **GZIP}, self.pods)
        await self.list_row("list-pods-table-gzip", "/api/v1/pods", {**TABLE, **GZIP}, self.pods)

    async def releases(self) -> None:
        async def apply(_: int) -> None:
            await self.admin.call("PATCH", f"/apis/apps/v1/namespaces/{NAMESPACE}/deployments/web?fieldManager=deployer",
                                  objects.deployment(), {"content-type": "application/apply-patch+yaml"})
        await apply(0)
        await self.row("apply-unchanged", 300, apply)
        await self.row("write-helm-release", HELM_RELEASES,
                       lambda i: self.admin.call("POST", f"{SHOP}/secrets", objects.helm_release(i)), 1)
        await self.list_row("list-helm-releases", f"{SHOP}/secrets?labelSelector=owner%3Dhelm", {}, HELM_RELEASES)
        await self.list_row("list-helm-releases-gzip", f"{SHOP}/secrets?labelSelector=owner%3Dhelm", GZIP, HELM_RELEASES)
        await self.list_row("list-secrets-metadata", f"{SHOP}/secrets", METADATA, self.pods // REPLICAS + HELM_RELEASES)


def measure_cluster(plane: ControlPlane, nodes: int, pods: int, profiles: str | None) -> Costs:
    with plane.running():
        return asyncio.run(ClusterRequests(plane, nodes, pods, profiles).run())
