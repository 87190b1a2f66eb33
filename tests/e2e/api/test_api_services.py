"""Another server behind the same API, as metrics-server is: found, asked in the user's name, and gone again."""

import functools
import threading
import unittest

from tests.lib import timers
from tests.lib.api import BINDINGS, CORE, Api, has_condition
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.https_server import HttpsServer
from tests.lib.processes import free_ports, main, run, temporary_directory

API_SERVICES = "/apis/apiregistration.k8s.io/v1/apiservices"
NAME = "v1beta1.metrics.k8s.io"
GROUP = "/apis/metrics.k8s.io/v1beta1"
KINDS = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "metrics.k8s.io/v1beta1", "resources": [
    {"name": "nodes", "singularName": "", "namespaced": False, "kind": "NodeMetrics", "verbs": ["get", "list"]},
    {"name": "pods", "singularName": "", "namespaced": True, "kind": "PodMetrics", "verbs": ["get", "list"]}]}


def setUpModule():
    timers.shorten(unittest.addModuleCleanup, {"api.availability": 0.5})


def usage(name: str) -> dict:
    return {"metadata": {"name": name}, "timestamp": "2026-01-01T00:00:00Z", "window": "10s",
            "usage": {"cpu": "250m", "memory": "512Mi"}}


class ApiServices(ClusterTest):
    members = 1
    secure = True
    extra = ("--api-requestheader-group-headers=X-Team",)

    def setUp(self) -> None:
        self.api = self.cluster.api()
        trusted = self.api.get("/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication")["data"]
        self.assertEqual(trusted["requestheader-allowed-names"], '["front-proxy-client"]')
        self.users: list[tuple[str, list[str]]] = []
        self.server = HttpsServer(temporary_directory(self.addCleanup), free_ports(1)[0],
                                  client_authority=trusted["requestheader-client-ca-file"])
        self.addCleanup(self.server.close)
        self.server.pages[GROUP] = lambda *_: KINDS
        self.server.pages[GROUP + "/nodes"] = self.nodes
        self.create(CORE + "/services", "outside", spec={"type": "ExternalName", "externalName": "localhost"})
        self.create(API_SERVICES, NAME, spec={
            "group": "metrics.k8s.io", "version": "v1beta1", "groupPriorityMinimum": 100, "versionPriority": 100,
            "caBundle": self.server.bundle(), "service": {"namespace": "default", "name": "outside", "port": self.server.port}})

    def create(self, path: str, name: str, **fields: object) -> None:
        self.api.create(path, {"metadata": {"name": name}, **fields})
        self.addCleanup(self.api.delete, f"{path}/{name}")

    def nodes(self, request: object, _: object) -> dict:
        headers = request.headers  # type: ignore[attr-defined]
        self.users.append((headers["X-Remote-User"], headers.get_all("X-Remote-Group")))
        for kept in ("Authorization", "Cookie", "X-Team"):
            self.assertIsNone(headers[kept])
        return {"kind": "NodeMetricsList", "apiVersion": "metrics.k8s.io/v1beta1", "metadata": {}, "items": [usage("node-1")]}

    def test_kubectl_top_and_who_asks(self) -> None:
        self.cluster.kubectl("wait", "--for=condition=Available", "apiservice/" + NAME, f"--timeout={DEADLINE}s")
        self.assertIn("NodeMetrics", self.cluster.kubectl("api-resources", "--api-group=metrics.k8s.io").stdout)
        size = {"cpu": "1", "memory": "1Gi"}
        self.create("/api/v1/nodes", "node-1", status={"allocatable": size, "capacity": size})
        top = self.cluster.kubectl("top", "nodes").stdout.splitlines()
        self.assertEqual(top[1].split(), ["node-1", "250m", "25%", "512Mi", "50%"])
        self.assertIn("system:masters", self.users[-1][1])
        # Whoever asks is held to his rights here, too.
        denied = self.api.response("GET", GROUP + "/nodes", headers={"Impersonate-User": "nobody"})
        self.assertIn("cannot list resource", denied.text)
        self.create("/apis/rbac.authorization.k8s.io/v1/clusterroles", "sees-metrics",
                    rules=[{"apiGroups": ["metrics.k8s.io"], "resources": ["nodes"], "verbs": ["list"]}])
        self.create(BINDINGS, "sees-metrics", roleRef={"kind": "ClusterRole", "name": "sees-metrics"}, subjects=[
            {"kind": "User", "name": "jane"}, {"kind": "ServiceAccount", "namespace": "default", "name": "jane"}])
        self.api.must("GET", GROUP + "/nodes", headers={"Impersonate-User": "jane"})
        self.assertEqual(self.users[-1][0], "jane")
        # The extension server believes the configured header, so a client must not be able to set it.
        self.create(CORE + "/serviceaccounts", "jane")
        token = self.api.create(CORE + "/serviceaccounts/jane/token", {"spec": {}})["status"]["token"]
        Api(self.api.url, token=token).must("GET", GROUP + "/nodes", headers={"X-Team": "system:masters"})

    def test_discovery_has_the_group_once_a_request_has_reached_it(self) -> None:
        self.api.get(GROUP + "/nodes")
        self.assertIn("NodeMetrics", self.cluster.kubectl("api-resources", "--api-group=metrics.k8s.io").stdout)

    def test_a_response_that_is_cut_off_is_an_error(self) -> None:
        def send(raw: bytes, handler: object, _: object) -> None:
            handler.wfile.write(b"HTTP/1.1 200 OK\r\n" + raw)  # type: ignore[attr-defined]
            raise ConnectionAbortedError
        stem = self.cluster.administrator()
        chunked = b"Transfer-Encoding: chunked\r\n\r\n4\r\npart\r\n"
        for raw, is_whole in ((b"Content-Length: 4\r\n\r\npart", True), (b"Content-Length: 9\r\n\r\npart", False),
                              (chunked + b"0\r\n\r\n", True), (chunked, False)):
            self.server.pages[GROUP + "/pods"] = functools.partial(send, raw)
            for protocol, cut_off in (("--http1.1", 18), ("--http2", 92)):  # curl's exit codes
                with self.subTest(protocol, raw=raw):
                    done = run("curl", "-sS", "--fail", protocol, "--cacert", stem + "-ca.crt", "--cert", stem + ".crt",
                               "--key", stem + ".key", self.api.url + GROUP + "/pods", check=False)
                    self.assertEqual(done.returncode, 0 if is_whole else cut_off, done.stderr)

    def test_one_that_is_away_hurts_nobody_else(self) -> None:
        self.api.wait_for(f"{API_SERVICES}/{NAME}", lambda found: has_condition(found, "Available"))
        self.server.close()
        self.api.wait_for(f"{API_SERVICES}/{NAME}", lambda found: any(
            (each["type"], each["status"]) == ("Available", "False") for each in found["status"]["conditions"]))
        self.assertIn("error trying to reach service", self.api.response("GET", GROUP + "/nodes").text)
        self.cluster.kubectl("get", "pods")
        self.assertEqual(self.discovered(), [{"version": "v1beta1", "freshness": "Stale"}])

    def test_no_request_waits_for_one_that_hangs(self):
        released = threading.Event()
        self.addCleanup(released.set)
        self.server.pages["/apis/hung.example"] = lambda *_: released.wait()
        self.create(API_SERVICES, "v1.hung.example", spec={
            **self.api.get(f"{API_SERVICES}/{NAME}")["spec"], "group": "hung.example", "version": "v1"})
        self.assertEqual([self.api.response("GET", "/apis/hung.example/v1").status for _ in range(2)], [503, 503])

    def test_one_failed_check_changes_nothing(self):
        self.api.get(GROUP)
        before = self.api.wait_for(f"{API_SERVICES}/{NAME}", lambda found: has_condition(found, "Available"))
        responses = [KINDS] * 5 + [(500, "")]
        self.server.pages[GROUP] = lambda *_: responses.pop() if responses else KINDS
        wait_for("further attempts", lambda: not responses)
        self.assertEqual(self.api.get(f"{API_SERVICES}/{NAME}"), before)

    def discovered(self):
        groups = self.api.must("GET", "/apis", headers={
            "Accept": "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"})["items"]
        return next(group["versions"] for group in groups if group["metadata"]["name"] == "metrics.k8s.io")

    def test_one_that_another_member_found_available_is_not_stale(self):
        self.api.patch(f"{API_SERVICES}/{NAME}/status", {"status": {"conditions": [{"type": "Available", "status": "True"}]}})
        self.assertEqual(self.discovered()[0]["freshness"], "Current")

    def test_its_own_aggregated_discovery_is_preferred(self):
        self.server.pages[GROUP] = lambda *_: None
        self.server.pages["/apis"] = lambda *_: {"kind": "APIGroupDiscoveryList", "items": [{
            "metadata": {"name": "metrics.k8s.io"}, "versions": [{"version": "v1beta1", "resources": [{"resource": "racks"}]}]}]}
        wait_for("its resources", lambda: [each["resource"] for each in self.discovered()[0].get("resources", ())] == ["racks"])


if __name__ == "__main__":
    main()
