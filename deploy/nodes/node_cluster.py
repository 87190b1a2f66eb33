"""Starts and stops a cluster with real nodes, each part in its order. Starting skips what is already running."""

import json
import re
import shutil
import tempfile
import time
from pathlib import Path
from typing import Any

from cluster import ROOT, Cluster, ClusterError
from upstream_controllers import UpstreamControllers

from . import images, load_balancer
from .commands import Progress, retry, run
from .control_plane import Controllers, Members, bypass_proxy
from .network import DNS, HOST, SERVICES, Network
from .node import KUBELET_KUBECONFIG, Node
from .requirements import Tools

COREDNS = Path(__file__).with_name("coredns.yaml")
EXAMPLE = Path(ROOT, "deploy", "examples", "my-app-on-nodes.yaml")


def node_count(folder: str) -> int:
    """Of the cluster in `folder`; 0 if its nodes are simulated, or there is none."""
    layout = Path(folder, "layout.json")
    return int(json.loads(layout.read_text()).get("nodes", 0)) if layout.exists() else 0


def set_node_count(cluster: Cluster, count: int) -> None:
    """Also converts a cluster with simulated nodes, whose members must restart with other addresses."""
    if not cluster.secure:
        raise ClusterError("real nodes need TLS, and this cluster was created with --insecure: run deploy/down --wipe first")
    if not cluster.layout.get("nodes"):
        UpstreamControllers(cluster).stop()
        cluster.stop()
        Members(cluster.folder, None).add_addresses()
    cluster.remember(nodes=count)


class NodeCluster:
    def __init__(self, folder: str, progress: Progress = None) -> None:
        bypass_proxy()
        self.progress = progress
        self.members = Members(folder, None)
        self.controllers = Controllers(self.members)
        self.directory = Path(self.members.folder, "nodes")
        self.network = Network(self.directory)
        self.nodes = [Node(self.directory, number) for number in range(1, node_count(folder) + 1)]

    def kubectl(self, *arguments: str) -> str:
        return str(self.members.kubectl(*arguments).stdout)

    def get(self, path: str) -> Any:
        return json.loads(self.kubectl("get", "--raw", path))

    def nodes_on_disk(self) -> list[Node]:
        return [Node(self.directory, int(path.name.removeprefix("node"))) for path in sorted(self.directory.glob("node[0-9]*"))]

    def start(self, tools: Tools, egress: bool = False) -> None:
        self.directory.mkdir(mode=0o700, exist_ok=True)
        self.network.start(tools)
        if egress:
            self.network.start_egress(tools)
        else:
            self.network.stop_egress()
        self.members.start(self.progress)
        load_balancer.start(self.network.gateway, [f"{HOST}:{port}" for port in self.members.layout["api"]])
        load_balancer.wait_ready(self.network.gateway, self.progress)
        self.remove_other_nodes()
        self.controllers.start(tools.kubernetes, self.progress)
        self.announce_controllers()
        self.kubectl("apply", "-f", str(COREDNS))
        self.start_nodes(self.nodes, tools)
        retry("CoreDNS", lambda: self.nodes[0].run("timeout", "1", "busybox", "nslookup", "-type=a",
                                                   "kubernetes.default.svc.cluster.local", DNS), self.progress, check=self.check)

    def announce_controllers(self) -> None:
        """Members warn of kinds without a controller unless they see this Lease, which is not written without an election."""
        self.members.kubectl("apply", "-f", "-", stdin=json.dumps({
            "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
            "metadata": {"namespace": "kube-system", "name": "kube-controller-manager"},
            "spec": {"leaseDurationSeconds": 2**31 - 1,
                     "renewTime": time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime())}}))

    def remove_other_nodes(self) -> None:
        """The simulated nodes, and those of an earlier, larger --nodes. No kubelet will confirm that their pods are gone."""
        wanted = {node.name for node in self.nodes}
        for node in self.nodes_on_disk():
            if node.name not in wanted:
                node.stop()
                shutil.rmtree(node.directory)
        names = [item["metadata"]["name"] for item in self.get("/api/v1/nodes")["items"]]
        if "simulated-node-1" in names:
            self.remove_simulated_example()
        for name in names:
            if name not in wanted and re.fullmatch(r"(simulated-node-|node)\d+", name):
                self.kubectl("delete", "node", name)
                self.kubectl("delete", "pods", "--all-namespaces", f"--field-selector=spec.nodeName={name}", "--force")

    def remove_simulated_example(self) -> None:
        """Real nodes would try to pull its image."""
        image = "jsonpath={.spec.template.spec.containers[0].image}"
        if self.kubectl("get", "deployment", "my-app", "--ignore-not-found", "-o", image) == "nginx:1.25":
            self.kubectl("delete", "deployment", "my-app")
            self.kubectl("delete", "replicasets", "--selector=app=my-app")

    def issue_credentials(self, node: Node) -> None:
        node.set_credentials(self.members.ca(),
                             self.members.issue_kubeconfig(f"--user=system:node:{node.name}", "--group=system:nodes"),
                             self.members.issue_kubeconfig("--user=system:kube-proxy"))

    def start_nodes(self, nodes: list[Node], tools: Tools) -> None:
        for node in nodes:
            node.boot(tools, self.network)
        starting = [node for node in nodes if node.daemon_pid("kubelet") is None]
        began = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        with tempfile.TemporaryDirectory(dir=self.directory) as scratch:
            archives = images.build_defaults(Path(scratch), tools) if starting else []
            for node in starting:
                node.load_images(archives)
                if not node.path(KUBELET_KUBECONFIG).exists():
                    self.issue_credentials(node)
                node.start_kubelet()
        for node in nodes:
            self.route_pods(node)
            node.start_proxy()
        self.route_services()
        for node in nodes:
            self.wait_ready(node, began if node in starting else "")

    def route_pods(self, node: Node) -> None:
        def pod_cidr() -> str:
            return str(self.get(f"/api/v1/nodes/{node.name}")["spec"].get("podCIDR", ""))
        cidr = retry(f"{node.name} to register", pod_cidr, self.progress, check=lambda: node.check_daemon("kubelet"))
        self.network.route(cidr, node.address)

    def route_services(self) -> None:
        """The host reaches Services through the kube-proxy of one node."""
        if node := next((node for node in self.nodes if node.running()), None):
            self.network.route(SERVICES, node.address)

    def wait_ready(self, node: Node, since: str = "") -> None:
        """`since` ignores the status that the node reported before it was stopped."""
        def ready() -> bool:
            conditions = self.get(f"/api/v1/nodes/{node.name}")["status"].get("conditions", [])
            return any(each["type"] == "Ready" and each["status"] == "True" and each["lastHeartbeatTime"] >= since
                       for each in conditions)
        retry(f"{node.name} to be Ready", ready, self.progress, check=lambda: node.check_daemon("kubelet"))

    def check(self) -> None:
        self.controllers.check_running()
        for node in self.nodes:
            for daemon in ("containerd", "kubelet", "kube-proxy"):
                node.check_daemon(daemon)

    def deploy_example(self) -> tuple[str, str]:
        """Returns the Service's URL and its response."""
        self.kubectl("apply", "-f", str(EXAMPLE))

        def rolled_out() -> bool:
            deployment = self.get("/apis/apps/v1/namespaces/default/deployments/my-app")
            status = deployment["status"]
            counts = {status.get(name) for name in ("replicas", "updatedReplicas", "readyReplicas")}
            return (status.get("observedGeneration"), counts) == (deployment["metadata"]["generation"],
                                                                  {deployment["spec"]["replicas"]})
        retry("the pods of my-app to be Ready", rolled_out, self.progress, check=self.check)
        url = f"http://{self.get('/api/v1/namespaces/default/services/my-app')['spec']['clusterIP']}"
        return url, retry("the Service my-app", lambda: run(["curl", "-fsS", "--noproxy", "*", "--max-time", "1", url]),
                          self.progress, check=self.check)

    def stop_node(self, node: Node) -> bool:
        was_running = node.stop()
        self.route_services()
        return was_running

    def stop(self) -> list[str]:
        """The names of what was running."""
        stopped = [node.name for node in self.nodes_on_disk() if node.stop()]
        stopped += self.controllers.stop() + self.members.stop()
        return [*stopped, "gateway"] if self.network.stop() else stopped
