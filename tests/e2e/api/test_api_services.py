"""Another server behind the same API, as metrics-server is: found, asked in the user's name, and gone again."""

import functools
import json
import ssl
import subprocess
import tempfile
import threading
import urllib.request

from tests.e2e.harness import ClusterTest, deploy, main
from tests.lib.https_server import HttpsServer

GROUP = "/apis/metrics.k8s.io/v1beta1"
KINDS = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "metrics.k8s.io/v1beta1", "resources": [
    {"name": "nodes", "singularName": "", "namespaced": False, "kind": "NodeMetrics", "verbs": ["get", "list"]},
    {"name": "pods", "singularName": "", "namespaced": True, "kind": "PodMetrics", "verbs": ["get", "list"]}]}


def usage(name: str) -> dict:
    return {"metadata": {"name": name}, "timestamp": "2026-01-01T00:00:00Z", "window": "10s",
            "usage": {"cpu": "250m", "memory": "512Mi"}}


class ApiServices(ClusterTest):
    members = 1
    cluster_type = functools.partial(deploy.Cluster, secure=True)
    extra = ("--api-requestheader-group-headers=X-Team",)

    def setUp(self) -> None:
        trusted = json.loads(self.cluster.kubectl("get", "configmap", "-n", "kube-system", "extension-apiserver-authentication",
                                                  "-o", "json").stdout)["data"]
        self.assertEqual(trusted["requestheader-allowed-names"], '["front-proxy-client"]')
        self.users: list[tuple[str, list[str]]] = []
        self.server = HttpsServer(tempfile.mkdtemp(dir=self.folder), deploy.free_ports(1)[0],
                                  client_authority=trusted["requestheader-client-ca-file"])
        self.addCleanup(self.server.close)
        self.server.pages[GROUP] = lambda *_: KINDS
        self.server.pages[GROUP + "/nodes"] = self.nodes
        self.cluster.kubectl("create", "service", "externalname", "outside", "--external-name=localhost", "-n", "default")
        self.addCleanup(self.cluster.kubectl, "delete", "service", "outside", "-n", "default")
        self.cluster.kubectl("apply", "-f", "-", stdin=json.dumps({
            "apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": "v1beta1.metrics.k8s.io"},
            "spec": {"group": "metrics.k8s.io", "version": "v1beta1", "groupPriorityMinimum": 100, "versionPriority": 100,
                     "caBundle": self.server.bundle(),
                     "service": {"namespace": "default", "name": "outside", "port": self.server.port}}}))
        self.addCleanup(self.cluster.kubectl, "delete", "apiservice", "v1beta1.metrics.k8s.io")

    def nodes(self, request: object, _: object) -> dict:
        headers = request.headers  # type: ignore[attr-defined]
        self.users.append((headers["X-Remote-User"], headers.get_all("X-Remote-Group")))
        for kept in ("Authorization", "Cookie", "X-Team"):
            self.assertIsNone(headers[kept])
        return {"kind": "NodeMetricsList", "apiVersion": "metrics.k8s.io/v1beta1", "metadata": {}, "items": [usage("node-1")]}

    def test_kubectl_top_and_who_asks(self) -> None:
        self.cluster.kubectl("wait", "--for=condition=Available", "apiservice/v1beta1.metrics.k8s.io", "--timeout=20s")
        self.assertIn("NodeMetrics", self.cluster.kubectl("api-resources", "--api-group=metrics.k8s.io").stdout)
        self.cluster.kubectl("apply", "-f", "-", stdin=json.dumps({
            "apiVersion": "v1", "kind": "Node", "metadata": {"name": "node-1"},
            "status": {"allocatable": {"cpu": "1", "memory": "1Gi"}, "capacity": {"cpu": "1", "memory": "1Gi"}}}))
        self.addCleanup(self.cluster.kubectl, "delete", "node", "node-1")
        top = self.cluster.kubectl("top", "nodes").stdout.splitlines()
        self.assertEqual(top[1].split(), ["node-1", "250m", "25%", "512Mi", "50%"])
        self.assertIn("system:masters", self.users[-1][1])
        # Whoever asks is held to his rights here, too.
        done = self.cluster.kubectl("get", "--raw", GROUP + "/nodes", "--as=nobody", check=False)
        self.assertIn("cannot list resource", done.stderr)
        self.cluster.kubectl("create", "clusterrole", "sees-metrics", "--verb=list", "--resource=nodes.metrics.k8s.io")
        self.cluster.kubectl("create", "clusterrolebinding", "sees-metrics", "--clusterrole=sees-metrics", "--user=jane")
        self.cluster.kubectl("get", "--raw", GROUP + "/nodes", "--as=jane")
        self.assertEqual(self.users[-1][0], "jane")
        # The extension server believes the configured header, so a client must not be able to set it.
        self.cluster.kubectl("create", "serviceaccount", "jane", "-n", "default")
        self.cluster.kubectl("create", "clusterrolebinding", "jane", "--clusterrole=sees-metrics", "--serviceaccount=default:jane")
        asked = json.dumps({"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}})
        path = "/api/v1/namespaces/default/serviceaccounts/jane/token"
        token = json.loads(self.cluster.kubectl("create", "--raw", path, "-f", "-", stdin=asked).stdout)["status"]["token"]
        request = urllib.request.Request(self.cluster.api_urls()[0] + GROUP + "/nodes",
                                         headers={"Authorization": "Bearer " + token, "X-Team": "system:masters"})
        urllib.request.urlopen(request, context=ssl._create_unverified_context(), timeout=60).close()

    def test_discovery_has_the_group_once_a_request_has_reached_it(self) -> None:
        self.cluster.kubectl("get", "--raw", GROUP + "/nodes")
        self.assertIn("NodeMetrics", self.cluster.kubectl("api-resources", "--api-group=metrics.k8s.io").stdout)

    def test_a_response_that_is_cut_off_is_an_error(self) -> None:
        def send(raw: bytes, handler: object, _: object) -> None:
            handler.wfile.write(b"HTTP/1.1 200 OK\r\n" + raw)  # type: ignore[attr-defined]
            raise ConnectionAbortedError
        subprocess.run([deploy.BINARY, "certs", f"--keyring={self.cluster.keyring(0)}", "--user=reader",
                        "--group=system:masters", f"--out={self.folder}"], check=True, capture_output=True)
        stem = f"{self.folder}/reader"
        chunked = b"Transfer-Encoding: chunked\r\n\r\n4\r\npart\r\n"
        for raw, is_whole in ((b"Content-Length: 4\r\n\r\npart", True), (b"Content-Length: 9\r\n\r\npart", False),
                              (chunked + b"0\r\n\r\n", True), (chunked, False)):
            self.server.pages[GROUP + "/pods"] = functools.partial(send, raw)
            for protocol, cut_off in (("--http1.1", 18), ("--http2", 92)):  # curl's exit codes
                with self.subTest(protocol, raw=raw):
                    done = subprocess.run(["curl", "-sS", "--fail", protocol, "--cacert", stem + "-ca.crt", "--cert", stem + ".crt",
                                           "--key", stem + ".key", self.cluster.api_url(0) + GROUP + "/pods"],
                                          capture_output=True, timeout=60, check=False)
                    self.assertEqual(done.returncode, 0 if is_whole else cut_off, done.stderr)

    def test_one_that_is_away_hurts_nobody_else(self) -> None:
        self.cluster.kubectl("wait", "--for=condition=Available", "apiservice/v1beta1.metrics.k8s.io", "--timeout=20s")
        threading.Thread(target=self.server.close).start()
        self.cluster.kubectl("wait", "--for=condition=Available=False", "apiservice/v1beta1.metrics.k8s.io", "--timeout=20s")
        done = self.cluster.kubectl("get", "--raw", GROUP + "/nodes", check=False)
        self.assertIn("error trying to reach service", done.stderr)
        self.cluster.kubectl("get", "pods")
        self.server.server.server_close = lambda: None  # type: ignore[method-assign]
        self.server.server.shutdown = lambda: None  # type: ignore[method-assign]


if __name__ == "__main__":
    main()
