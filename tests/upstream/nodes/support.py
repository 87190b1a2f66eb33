"""What the commands in this directory share, beyond tests/upstream/nodes/real_nodes.py."""

import json
import re
import shlex
import subprocess
from pathlib import Path

from nodes import images, load_balancer
from nodes.commands import run
from nodes.network import PODS
from nodes.node import KUBELET_IN_NAMESPACES, PROXY_KUBECONFIG, Node
from tests.lib.processes import BINARY
from tests.upstream.nodes.real_nodes import LONG_STEP_LIMIT, tools


def program_image(directory, name, program):
    """An image archive of one program and the libraries that it loads."""
    libraries = re.findall(r"(/\S+) \(0x", subprocess.run(["ldd", program], capture_output=True, text=True).stdout)
    libraries.append("/lib64/ld-linux-x86-64.so.2")  # some builds need the loader although ldd calls them static
    files = {f"bin/{program.name}": program, **{path.lstrip("/"): Path(path) for path in libraries}}
    return images.build(Path(directory, f"{program.name}.tar"), [name], files, [program.name])


def blank_machine(test, directory, number, network):
    """A machine as kubeadm expects it: containerd runs, and `systemctl` starts the kubelet. It is not named nodeN, which
    deploy/up would take for its own."""
    machine = Node(directory, number, f"machine{number}")
    test.addCleanup(machine.stop)
    machine.boot(tools(), network)
    machine.load_images(images.build_defaults(directory, tools()))
    machine.write("/opt/bin/systemctl", Path(__file__).with_name("systemctl").read_text(), 0o755)
    return machine


def join_machine(test, number):
    """Joins a new machine to the cluster of a NodesTest, as docs/nodes.md says."""
    line = run([BINARY, "join-command", f"--keyring={test.cluster.keyring(0)}", f"--server={load_balancer.URL}",
                f"--pod-cidr={PODS}"])
    machine = blank_machine(test, test.nodes.directory, number, test.nodes.network)
    machine.write("/root/patches/kubeletconfiguration+merge.json", json.dumps(KUBELET_IN_NAMESPACES))
    machine.run(*shlex.split(line), "--patches=/root/patches", timeout=LONG_STEP_LIMIT)
    machine.write(PROXY_KUBECONFIG, test.cluster.issue_kubeconfig("--user=system:kube-proxy"))
    machine.start_proxy()
    test.nodes.route_pods(machine)
    test.nodes.wait_ready(machine)
    return machine


def check_node_works(test, node, name):
    """A new pod on the node finds the example by DNS, and a member fetches its log from the kubelet."""
    test.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {
        "nodeSelector": {"kubernetes.io/hostname": node.name}, "restartPolicy": "Never", "containers": [{
            "name": "main", "image": "localhost/busybox:1",
            "command": ["sh", "-c", "until wget -q -O - http://my-app; do sleep 1; done"]}]}})
    test.eventually(f"the pod {name} to succeed", lambda: test.get(f"pods/{name}")["status"]["phase"] == "Succeeded")
    test.assertIn("hello from my-app-", test.kubectl("logs", name))
