"""A machine with containerd, the kubelet and kube-proxy."""

import json
import resource
import shutil
from collections.abc import Sequence
from pathlib import Path

from . import images
from .commands import retry
from .machine import Machine
from .network import DNS, PODS, Network, node_address
from .requirements import Tools

CA_FILE = "/etc/kubernetes/pki/ca.crt"
KUBELET_KUBECONFIG, PROXY_KUBECONFIG = "/etc/kubernetes/kubelet.conf", "/var/lib/kube-proxy/kubeconfig.conf"
KUBELET_CONFIG, PROXY_CONFIG = "/var/lib/kubelet/config.yaml", "/var/lib/kube-proxy/config.conf"
CONTAINERD = f"""version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "{images.PAUSE}"
  disable_apparmor = true  # profiles would be loaded into the host's kernel
  restrict_oom_score_adj = true  # lowering a score takes CAP_SYS_RESOURCE, which root may lack
[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "/usr/lib/cni"
  conf_template = "/etc/cni/template"
"""
# containerd fills in the Node's spec.podCIDR. ptp and not bridge, whose Services need the host's br_netfilter.
CNI = {"cniVersion": "1.0.0", "name": "pods", "plugins": [
    {"type": "ptp", "ipam": {"type": "host-local", "subnet": "{{.PodCIDR}}", "routes": [{"dst": "0.0.0.0/0"}]}},
    {"type": "portmap", "capabilities": {"portMappings": True}}]}
# What a kubelet needs to run in namespaces without systemd, and to leave the host's kernel settings alone.
KUBELET_IN_NAMESPACES = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
    "cgroupDriver": "cgroupfs", "failCgroupV1": False, "failSwapOn": False, "protectKernelDefaults": True, "oomScoreAdj": 0,
    "maxOpenFiles": resource.getrlimit(resource.RLIMIT_NOFILE)[1],
    "volumePluginDir": "/var/lib/kubelet/volume-plugins",  # the default is in /usr, which is read-only
    "imageGCHighThresholdPercent": 100,  # a deleted image could not be pulled again
    "evictionHard": {"memory.available": "100Mi", "nodefs.available": "100Mi"},
    "nodeLeaseDurationSeconds": 12}  # renewed every 3 s, for control_plane.py's short grace period
PROXY_IN_NAMESPACES = {
    "apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration", "oomScoreAdj": 0,
    "conntrack": {"maxPerCore": 0}}  # the table's size is a setting of the whole kernel


class Node(Machine):
    def __init__(self, parent: Path, number: int, name: str | None = None) -> None:
        super().__init__(parent, name or f"node{number}")
        self.number = number
        self.address = node_address(number)

    def boot(self, tools: Tools, network: Network) -> None:
        """Starts the machine and containerd, unless they are running."""
        if self.daemon_pid("containerd") is None or not network.has_link(self.name):
            self.stop()
            self.start(tools)
            network.connect(self, self.number)
            self.write("/etc/containerd/config.toml", CONTAINERD)
            self.write("/etc/cni/template", json.dumps(CNI))
            shutil.rmtree(self.path("/etc/cni/net.d"), ignore_errors=True)  # the Node may have another pod CIDR by now
            self.start_daemon("containerd")
        retry(f"containerd on {self.name}", lambda: self.run("ctr", "version"), check=lambda: self.check_daemon("containerd"))

    def load_images(self, archives: Sequence[Path]) -> None:
        for archive in archives:
            images.load(self, archive)

    def set_credentials(self, ca: str, kubelet: str, proxy: str) -> None:
        self.write(CA_FILE, ca)
        self.write(KUBELET_KUBECONFIG, kubelet)
        self.write(PROXY_KUBECONFIG, proxy)

    def start_kubelet(self) -> None:
        self.write(KUBELET_CONFIG, json.dumps({
            **KUBELET_IN_NAMESPACES, "authentication": {"x509": {"clientCAFile": CA_FILE}},
            "clusterDNS": [DNS], "clusterDomain": "cluster.local"}, indent=1))
        self.start_daemon("kubelet", f"--config={KUBELET_CONFIG}", f"--kubeconfig={KUBELET_KUBECONFIG}",
                          f"--node-ip={self.address}")

    def start_proxy(self) -> None:
        if self.daemon_pid("kube-proxy"):
            return  # it exits when its configuration file is written
        self.write(PROXY_CONFIG, json.dumps({
            **PROXY_IN_NAMESPACES, "mode": "iptables", "clusterCIDR": PODS,
            "clientConnection": {"kubeconfig": PROXY_KUBECONFIG}}, indent=1))
        self.start_daemon("kube-proxy", f"--config={PROXY_CONFIG}")
