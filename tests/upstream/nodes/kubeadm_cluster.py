"""Three control plane machines for unmodified kubeadm. Pintle's image is packaged from the build of PINTLE_BINARY."""

import concurrent.futures
import functools
import json
import os
import shlex
import subprocess
import tarfile
import unittest
from pathlib import Path

from nodes import images, load_balancer
from nodes.commands import retry, run
from nodes.network import GATEWAY, PODS, Network, node_address
from nodes.node import KUBELET_IN_NAMESPACES
from tests.lib.processes import BINARY, ROOT, temporary_directory
from tests.upstream.nodes.real_nodes import LONG_STEP_LIMIT, PROBE_LIMIT, conda, is_ready, page, tools
from tests.upstream.nodes.support import blank_machine, program_image
from upstream_controllers import VERSION

KUBEADM = "kubeadm.k8s.io/v1beta4"
NUMBERS = 1, 2, 3
CONTROL_PLANE = "kube-apiserver", "kube-controller-manager", "kube-scheduler"
# The load balancer may pick a machine that was stopped. The callers poll, or count such a request as failed.
KUBECTL_LIMIT = 20


@functools.cache
def pintle_image():
    command = [f"{ROOT}/deploy/package", "--image", "--tarball", "--build", os.path.dirname(BINARY),
               "--out", f"{ROOT}/build/kubeadm-image"]
    return Path(subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines()[-1])


def configuration(etcd_image):
    """As in docs/from-etcd.md, plus what working without a registry and in namespaces takes."""
    repository, _, tag = etcd_image.partition("/etcd:")
    cluster = {"apiVersion": KUBEADM, "kind": "ClusterConfiguration",
               "etcd": {"local": {"imageRepository": repository, "imageTag": tag}},
               "kubernetesVersion": f"v{VERSION}", "imageRepository": "localhost", "controlPlaneEndpoint": f"{GATEWAY}:6443",
               "controllerManager": {"extraArgs": [{"name": "flex-volume-plugin-dir",
                                                    "value": KUBELET_IN_NAMESPACES["volumePluginDir"]}]},
               "networking": {"podSubnet": PODS}, "dns": {"disabled": True}, "proxy": {"disabled": True}}
    return "\n---\n".join(json.dumps(document) for document in (cluster, KUBELET_IN_NAMESPACES))


class KubeadmTest(unittest.TestCase):
    def setUp(self):
        directory = self.directory = Path(temporary_directory(self.addClassCleanup))
        self.network = Network(directory)
        self.addCleanup(self.network.stop)
        self.network.start(tools())
        self.machines = [blank_machine(self, directory, number, self.network) for number in NUMBERS]
        self.archives = [program_image(directory, f"localhost/{name}:v{VERSION}", Path(tools().kubernetes, name))
                         for name in CONTROL_PLANE]
        for machine in self.machines:
            self.load_images(machine)
        load_balancer.start(self.network.gateway, [f"{node_address(number)}:6443" for number in NUMBERS])

    def load_images(self, machine):
        machine.load_images(self.archives)
        [self.image] = images.load(machine, pintle_image())

    def kubectl(self, *arguments):
        machine = self.machines[2]
        return run([f"{conda('kubernetes-client')}/kubectl", f"--kubeconfig={machine.path('/etc/kubernetes/admin.conf')}",
                    f"--request-timeout={KUBECTL_LIMIT}s", *arguments], environment={"HOME": str(machine.directory)})

    def items(self, *arguments):
        return json.loads(self.kubectl("get", "-o", "json", *arguments))["items"]

    def etcdctl(self, *arguments):
        pki = self.machines[-1].path("/etc/kubernetes/pki/etcd")
        return json.loads(run(["etcdctl", f"--endpoints=https://{self.machines[-1].address}:2379", f"--cacert={pki}/ca.crt",
                               f"--cert={pki}/healthcheck-client.crt", f"--key={pki}/healthcheck-client.key", "-w", "json",
                               *arguments]))

    def check_a_pod_runs(self, name, machine):
        self.kubectl("run", name, "--image=localhost/busybox:1", f"--labels=app={name}", "--overrides=" + json.dumps({"spec": {
            "nodeSelector": {"kubernetes.io/hostname": machine.name}, "tolerations": [{"operator": "Exists"}]}}),
            "--", "sh", "-c", "hostname >/tmp/index.html; exec httpd -f -h /tmp")
        [pod] = retry(f"the pod {name}", lambda: [pod for pod in self.items("pods", "-l", f"app={name}") if is_ready(pod)])
        self.network.route(pod["status"]["podIP"], machine.address)
        self.assertEqual(retry("its response", lambda: page(pod["status"]["podIP"], timeout=PROBE_LIMIT)), f"{name}\n")

    def api_server_of(self, machine):
        metrics = self.kubectl(f"--server=https://{machine.address}:6443", "get", "--raw", "/metrics")
        return "pintle" if "pintle_selector_index_bytes" in metrics else "kube-apiserver"

    def pintle(self, machine, *arguments):
        if not machine.path("/root/pintle").exists():
            with tarfile.open(str(pintle_image()).replace("pintle-image_", "pintle_") + ".gz") as archive:
                archive.extractall(machine.path("/root"))
                machine.path("/root/" + archive.getnames()[0]).rename(machine.path("/root/pintle"))
        return machine.run("/root/pintle/bin/pintle", *arguments, timeout=LONG_STEP_LIMIT)

    def pintle_everywhere(self, *arguments):
        """At the same time."""
        with concurrent.futures.ThreadPoolExecutor() as threads:
            return list(threads.map(lambda machine: self.pintle(machine, *arguments), self.machines))

    def create_cluster(self, etcd_image):
        first, *others = self.machines
        first.write("/root/kubeadm.yaml", configuration(etcd_image))
        printed = first.run("kubeadm", "init", "--config=/root/kubeadm.yaml", "--upload-certs", timeout=LONG_STEP_LIMIT)
        join = next(line for line in printed.replace("\\\n", "").splitlines() if "--certificate-key" in line)
        for machine in others:
            machine.run(*shlex.split(join), timeout=LONG_STEP_LIMIT)
        retry("three Ready nodes", lambda: sum(map(is_ready, self.items("nodes"))) == 3)

    def wait_for_etcd_pods(self, image):
        """Without a quorum, each of a kubelet's requests for a mirror pod delays its static pod by 34 s."""
        retry(f"three Ready pods of {image}", lambda: [image] * 3 == [
            pod["spec"]["containers"][0]["image"] for pod in self.items("pods", "-A", "-l", "component=etcd") if is_ready(pod)],
            seconds=LONG_STEP_LIMIT)
