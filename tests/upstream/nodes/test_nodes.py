"""deploy/up --nodes 2: upstream's kubelet, kube-proxy, controllers and CoreDNS run real containers on three members.

The tests share one cluster and run in the order of their names: those that break things come last.
Exit status 77: skipped, as this needs root, namespaces, cgroups, and micromamba or conda."""

import base64
import http.server
import os
import re
import signal
import threading
from pathlib import Path

from cluster import ClusterError
from nodes import images, load_balancer, network
from tests.lib import machines
from tests.lib.deadline import DEADLINE
from tests.lib.processes import ROOT, run
from tests.upstream.nodes.nodes_stream_cases import StreamCases, python_client
from tests.upstream.nodes.real_nodes import PROBE_LIMIT, NodesTest, is_ready, main, page, tools

HOST_SETTINGS = ("vm/overcommit_memory", "vm/panic_on_oom", "kernel/panic", "kernel/panic_on_oops", "kernel/hostname",
                 "kernel/keys/root_maxkeys", "net/netfilter/nf_conntrack_max", "net/ipv4/ip_forward")
REQUEST_INTERVAL = 0.05
# A request to a pod that has gone gets no response, and must be counted before the rollout ends.
DROPPED_AFTER = 10


def output(*command):
    return run(*command).stdout


def host_state():
    settings = {name: path.read_text() for name in HOST_SETTINGS if (path := Path("/proc/sys", name)).exists()}
    return {**settings, "routes": output("ip", "-4", "route"), "links": output("ip", "-brief", "link").count("\n")}


def processes_naming(text):
    """Those with `text` in their command line or cgroup."""
    found = []
    for directory in Path("/proc").glob("[0-9]*"):
        try:
            command = (directory / "cmdline").read_text(errors="replace")
            if text in command or text in (directory / "cgroup").read_text():
                found.append(command)
        except OSError:
            pass
    return found


class Requests(threading.Thread):
    """Requests a Service 20 times a second, each time on a new connection, and never retries."""

    def __init__(self, address):
        super().__init__(daemon=True)
        self.address, self.pods, self.errors, self.done = address, set(), [], threading.Event()
        self.start()

    def run(self):
        while not self.done.wait(REQUEST_INTERVAL):
            try:
                self.pods.add(page(self.address, timeout=DROPPED_AFTER).split()[-1])
            except ClusterError as error:
                self.errors.append(str(error))


class Nodes(StreamCases, NodesTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.host_before = host_state()
        cls.simulated_output = cls.deploy("up.py")
        cls.output = cls.up("--nodes", "2")
        own = images.build(Path(cls.folder, "own.tar"), ["localhost/own:1"], images.busybox_files(tools()), ["sh"])
        cls.import_output = cls.deploy("node", "import", str(own))
        cls.kubectl("apply", "-f", f"{ROOT}/tests/upstream/nodes/nodes_workloads.yaml")

    def test_1_up_replaces_simulated_nodes_and_shows_the_example(self):
        self.assertRegex(self.simulated_output, "(?s)nodes are simulated.*deploy/up --nodes 2")
        self.assertRegex(self.output, r"\$ curl http://10\.96\.\S+\nhello from my-app-")
        shell = (f". {self.folder}/env; export HOME={self.folder}; etcdctl put greeting hello; "
                 "kubectl get nodes -o name; kubectl --context m2 get --raw /readyz")
        self.assertEqual(output("bash", "-ec", shell).split(), ["OK", "node/node1", "node/node2", "ok"])
        self.assertEqual(self.get("events?fieldSelector=reason=Pulling")["items"], [])
        self.assertEqual(self.deploy("node", "run", "node2", "uname", "-n"), "node2\n")

    def test_1_bad_input_is_explained(self):
        for arguments, status, message in (
                (("up.py", "--nodes", "0"), 2, "not a number from 1 to"),
                (("up.py", "--insecure"), 1, "need TLS"),
                (("up.py", "--programs", self.folder), 1, "no executable kube-controller-manager"),
                (("node", "stop", "node3"), 1, "the nodes are node1, node2"),
                (("node", "import", f"{self.folder}/missing"), 1, "is not a file"),
                (("node", "import", f"{self.folder}/layout.json"), 1, "node1 cannot import")):
            self.assertIn(message, self.deploy(*arguments, status=status))
        # In a new user namespace we are not root.
        done = run("unshare", "--user", f"{ROOT}/deploy/up", "--nodes", "2", check=False)
        self.assertEqual((done.returncode, "need root" in done.stderr), (1, True), done.stderr)
        with self.assertRaisesRegex(ClusterError, "routes 10.* to pintle0: run deploy/down"):
            network.check_host_routes()

    def daemons(self):
        return [node.daemon_pid(name) for node in self.nodes.nodes for name in ("containerd", "kubelet", "kube-proxy")]

    def test_1_nodes_have_a_route_outside_only_with_egress(self):
        outside = http.server.HTTPServer((f"{machines.NETWORK}254", 0), http.server.BaseHTTPRequestHandler)
        threading.Thread(target=outside.serve_forever, daemon=True).start()
        self.addCleanup(outside.server_close)
        self.addCleanup(outside.shutdown)
        curl = ("curl", "-s", "--max-time", str(DEADLINE), "http://%s:%d" % outside.server_address)
        self.deploy("node", "run", "node1", *curl, status=7)
        daemons = self.daemons()
        self.deploy("up.py", "--egress", "--no-example")
        self.assertIn("Unsupported method", self.deploy("node", "run", "node1", *curl))
        self.deploy("up.py", "--no-example")
        self.deploy("node", "run", "node1", *curl, status=7)
        self.assertEqual(self.daemons(), daemons, "deploy/up restarted what was running")

    def test_2_configmaps_and_secrets_are_mounted(self):
        address = self.ready_pod("files")["status"]["podIP"]
        self.assertEqual(page(address, "/settings/color", 8080), "green")
        self.assertEqual(page(address, "/secret/password", 8080), "sesame")
        self.kubectl("patch", "configmap", "settings", "-p", '{"data": {"color": "blue"}}')

        def updated():
            self.kubectl("annotate", "--overwrite", "pod", "files", f"sync={os.urandom(4).hex()}")  # or it takes a minute
            return page(address, "/settings/color", 8080) == "blue"
        self.eventually("the new value in the volume", updated)

    def test_2_crashed_container_restarts(self):
        def restarted():
            statuses = self.get("pods/crashes-once")["status"].get("containerStatuses", [])
            return next((status for status in statuses if status["restartCount"] and status["ready"]), None)
        status = self.eventually("a restart", restarted)
        self.assertEqual((status["restartCount"], status["lastState"]["terminated"]["exitCode"]), (1, 3))

    def test_2_job_with_an_imported_image_finds_a_service_by_dns(self):
        self.assertEqual(self.import_output, "node1: imported localhost/own:1\nnode2: imported localhost/own:1\n")
        self.eventually("the Job to complete", lambda: self.get("jobs/client", "apis/batch/v1")["status"].get("completionTime"))
        messages = [pod["status"]["containerStatuses"][0]["state"]["terminated"]["message"] for pod in self.pods("client")]
        self.assertEqual([message[:18] for message in messages], ["hello from my-app-"] * 2)

    def test_2_statefulset_keeps_names_and_volumes(self):
        old = self.ready_pods("db", 2)[1]
        self.kubectl("delete", "pod", "db-1")
        new = self.ready_pod("db-1")
        self.assertNotEqual(new["metadata"]["uid"], old["metadata"]["uid"])
        self.assertEqual(page(new["status"]["podIP"], "/starts", 8080), "db-1\ndb-1\n")
        lookup = ("busybox", "nslookup", "-type=a", "db-1.db.default.svc.cluster.local", network.DNS)
        self.eventually("DNS to name the new pod", lambda: f"{new['status']['podIP']}\n" in self.nodes.nodes[0].run(*lookup))

    def test_2_token_secret_is_filled_and_accepted_until_it_is_deleted(self):
        data = self.eventually("a token", lambda: self.get("secrets/token").get("data"))
        ca = Path(self.folder, "token-ca.crt")
        ca.write_bytes(base64.b64decode(data["ca.crt"]))

        def response():
            return self.cluster.kubectl(f"--kubeconfig={os.devnull}", f"--server={load_balancer.URL}",
                                        f"--certificate-authority={ca}", f"--token={base64.b64decode(data['token']).decode()}",
                                        "get", "--raw", "/api/v1/secrets", check=False).stderr
        self.eventually("the token to be accepted", lambda: '"system:serviceaccount:default:default" cannot list' in response())
        self.kubectl("delete", "secret", "token")
        self.eventually("the token to be rejected", lambda: "must be logged in" in response())

    def rolled_out(self, image, requests):
        pods = [pod for pod in self.pods("my-app") if "deletionTimestamp" not in pod["metadata"]]
        return len(pods) == 3 and all(is_ready(pod) and pod["spec"]["containers"][0]["image"] == image
                                      and pod["metadata"]["name"] in requests.pods for pod in pods)

    def restart_member(self, i):
        self.start_member(i)
        self.eventually("haproxy to use the member again", lambda: re.findall(
            rf"/m{i + 1} is (UP|DOWN)", self.nodes.network.gateway.log_tail("haproxy", 1000))[-1:] != ["DOWN"])

    def test_4_rolling_update_and_rollback_drop_no_request_while_the_leader_is_killed(self):
        requests = Requests(self.service_address("my-app"))
        self.addCleanup(requests.done.set)
        self.eventually("a response from each pod", lambda: self.rolled_out("localhost/busybox:1", requests))
        leader = self.leader()
        self.kubectl("set", "image", "deployment/my-app", "my-app=localhost/busybox:2")
        self.eventually("the update to begin", lambda: len(self.pods("my-app")) > 3)
        self.cluster.members[leader].stop(signal.SIGKILL)
        self.eventually("the update", lambda: self.rolled_out("localhost/busybox:2", requests))
        self.kubectl("rollout", "undo", "deployment/my-app")
        self.eventually("the rollback", lambda: self.rolled_out("localhost/busybox:1", requests))
        self.eventually("the old pods to exit", lambda: len(self.pods("my-app")) == 3)
        requests.done.set()
        requests.join()
        self.assertEqual(requests.errors, [])
        self.assertEqual(len(requests.pods), 9)
        self.restart_member(leader)

    def lease_times(self):
        leases = self.get("leases", "apis/coordination.k8s.io/v1", "kube-node-lease")["items"]
        return {lease["metadata"]["name"]: lease["spec"]["renewTime"] for lease in leases}

    def check_clients_fail_over(self, name):
        """Both kubelets renew their Leases, and a new pod passes the controller manager and the scheduler."""
        before = self.eventually("the API", self.lease_times)
        self.eventually("a write", lambda: self.apply({
            "apiVersion": "v1", "kind": "ReplicationController", "metadata": {"name": name}, "spec": {"template": {
                "metadata": {"labels": {"app": name}},
                "spec": {"nodeSelector": {"no": "node"}, "containers": [{"name": "main", "image": "none"}]}}}}) is None)
        self.eventually("the scheduler's verdict", lambda: any(pod["status"].get("conditions") for pod in self.pods(name)))
        self.eventually("renewed Leases", lambda: all(self.lease_times()[node] > before[node] for node in ("node1", "node2")))

    def test_5_nodes_and_controllers_survive_the_loss_of_any_member(self):
        def containers():
            return {pod["status"]["containerStatuses"][0]["containerID"] for pod in self.ready_pods("my-app", 3)}

        def connections(i):
            address = f"{network.HOST}:{self.cluster.layout['api'][i]}"
            return output("ss", "-Htn", "state", "established", "src", address).count("\n")
        before = containers()
        for i, member in enumerate(self.cluster.members):
            member.stop(signal.SIGKILL)
            self.check_clients_fail_over(f"without-{member.name}")
            self.restart_member(i)
        # A machine that loses power closes no connection.
        busiest = max(range(3), key=connections)
        self.cluster.members[busiest].send(signal.SIGSTOP)
        try:
            self.check_clients_fail_over("with-a-frozen-member")
        finally:
            self.cluster.members[busiest].send(signal.SIGCONT)
        self.restart_member(busiest)
        self.assertEqual(containers(), before)

    def test_6_pods_of_a_dead_node_move_and_the_node_returns(self):
        def served_from(node):
            pods = [pod for pod in self.pods("mover") if is_ready(pod) and pod["spec"]["nodeName"] == node]
            return pods and page(self.service_address("mover"), timeout=PROBE_LIMIT).strip() == pods[0]["metadata"]["name"]
        self.eventually("node2 to be schedulable", lambda: not self.nodes.get("/api/v1/nodes/node2")["spec"].get("taints"))
        self.kubectl("scale", "deployment/mover", "--replicas=1")
        self.eventually("a response from node2", lambda: served_from("node2"))
        self.deploy("node", "stop", "node2")
        self.eventually("a response from node1", lambda: served_from("node1"))
        self.deploy("node", "start", "node2")
        self.eventually("node2 to remove the evicted pod", lambda: len(self.pods("mover")) == 1)

    def test_7_down_leaves_nothing(self):
        groups = [group for machine in (*self.nodes.nodes, self.nodes.network.gateway) for group in machine.cgroups.directories()]
        self.assertTrue(any("httpd" in command for command in processes_naming(groups[0].name)))
        self.deploy("down")
        for text in {self.folder, *(group.name for group in groups)}:
            self.assertEqual(processes_naming(text), [])
        self.assertEqual([group for group in groups if group.exists()], [])
        self.assertNotIn(self.folder, Path("/proc/self/mountinfo").read_text())
        self.assertEqual(host_state(), self.host_before)


if __name__ == "__main__":
    main(python_client)
