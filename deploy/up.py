#!/usr/bin/env python3
"""The part of deploy/up behind the build: starts the cluster and shows the example converge."""

import argparse
import os
import shlex
import sys
import time

from cluster import BINARY, FOLDER, Cluster, ClusterError, ROOT, wait_for
from nodes import load_balancer, network, requirements
from nodes.node_cluster import NodeCluster, node_count, set_node_count
from upstream_controllers import UpstreamControllers, find_programs

EXAMPLE = os.path.join(ROOT, "deploy", "examples", "my-app.yaml")
SIMULATED = """
  The nodes are simulated: pods are shown as Running, but no container runs.
  deploy/up --nodes 2    replaces them with real nodes (as root; docs/controllers.md#real-nodes)"""
REAL = f"""
  deploy/node import IMAGE.tar        (imports a `docker save` archive; localhost/busybox:1 is preloaded)
  deploy/node --help                  (a shell on a node, a power cut)
  kubectl, the nodes and the controllers reach the members through haproxy, at {load_balancer.URL}"""


def ports(text):
    return [int(piece) for piece in text.split(",")]


def number_of_nodes(text):
    if not text.isdecimal() or not 1 <= int(text) <= network.MAX_NODES:
        raise argparse.ArgumentTypeError(f"{text!r} is not a number from 1 to {network.MAX_NODES}")
    return int(text)


def callers_path(text):
    return os.path.abspath(os.path.join(os.environ.get("PINTLE_CALLER_DIRECTORY", ""), text))


def step(text):
    print(f"\n[deploy/up] {text}", flush=True)


class Ticker:
    """A line at once and then every two seconds, so that waiting is seen to be waiting."""

    def __init__(self):
        self.last = (None, 0.0)

    def __call__(self, what, waited):
        name, at = self.last
        if name != what or waited - at >= 2.0:
            print(f"  waiting for {what} ({waited:.0f} s)", flush=True)
            self.last = (what, waited)


def choose_controllers(cluster, arguments):
    """The directory of upstream's programs; None for the embedded controllers. Without flags, the last run's choice."""
    choice = arguments.controllers or cluster.layout.get("controllers", "embedded")
    if choice == "embedded":
        if arguments.programs:
            raise ClusterError("--programs needs --controllers upstream")
        cluster.remember(controllers=choice)
        return None
    named = arguments.programs or (None if arguments.controllers else cluster.layout.get("programs"))
    programs = find_programs(named)
    cluster.remember(controllers=choice, programs=programs if named else None)
    return programs


def open_cluster(arguments):
    if not os.path.exists(os.path.join(FOLDER, "layout.json")) and arguments.members is None:
        arguments.members = 3
    cluster = Cluster(FOLDER, arguments.members, arguments.client_ports, arguments.peer_ports, arguments.api_ports,
                      secure=not arguments.insecure)
    # Running members are found by their arguments, which must then stay the same.
    running = NodeCluster(FOLDER).members if node_count(FOLDER) else cluster
    if not any(member.pid() for member in running.members):
        cluster.remember(archive=True)
    return Cluster(FOLDER, None)


def start_with_real_nodes(arguments, count):
    if arguments.insecure or arguments.controllers == "embedded":
        raise ClusterError("real nodes need TLS and upstream's controllers, so not --insecure or --controllers embedded"
                           + ("" if arguments.nodes else "; deploy/down --wipe deletes the cluster that has them"))
    requirements.check_machine(FOLDER)
    if not node_count(FOLDER):
        network.check_host_routes()  # before a working cluster is converted
    members = open_cluster(arguments)
    named = arguments.programs or (None if arguments.controllers else members.layout.get("programs"))
    tools = requirements.find_tools(named)
    set_node_count(members, count)
    members.remember(programs=named)
    step(f"3/4 starting {members.size} member{'s' if members.size > 1 else ''}, a load balancer, upstream's controllers, "
         f"{count} node{'s' if count > 1 else ''} and CoreDNS")
    cluster = NodeCluster(FOLDER, Ticker())
    cluster.start(tools, arguments.egress)
    if not arguments.no_example:
        step("4/4 kubectl apply -f deploy/examples/my-app-on-nodes.yaml")
        url, response = cluster.deploy_example()
        print(f"{cluster.kubectl('get', 'pods', '-o', 'wide')}\n$ curl {url}\n{response}", end="")
    print_how_to(cluster.members, cluster.members.environment_file())
    print(REAL)


def start(arguments):
    if count := arguments.nodes or node_count(FOLDER):
        return start_with_real_nodes(arguments, count)
    if arguments.egress:
        raise ClusterError("--egress needs --nodes")
    ticker = Ticker()
    cluster = open_cluster(arguments)
    programs = choose_controllers(cluster, arguments)
    step(f"3/4 starting {cluster.size} member{'s' if cluster.size > 1 else ''}, "
         f"{'upstream' if programs else 'the embedded'} controllers and two simulated nodes")
    cluster.start(progress=ticker)
    upstream = UpstreamControllers(cluster)
    # Two sets of controllers would undo each other's work.
    if programs:
        cluster.controllers.stop()
        upstream.start(programs, ticker)
    else:
        upstream.stop()
        if cluster.controllers.pid() is None:
            cluster.controllers.start()
    env = cluster.environment_file()

    def nodes_ready():
        done = cluster.kubectl("get", "nodes", "--no-headers", check=False)
        return done.returncode == 0 and done.stdout.count(" Ready") >= 2
    wait_for("two nodes to be Ready", nodes_ready, 60, ticker)

    if not arguments.no_example:
        step("4/4 kubectl apply -f deploy/examples/my-app.yaml")
        print("  " + cluster.kubectl("apply", "-f", EXAMPLE).stdout.strip())
        wait_for("the pods of my-app to be Running",
                 lambda: wanted(cluster) and len(cluster.running_pods()) == wanted(cluster), 90, ticker)
        print(cluster.kubectl("get", "deployments,pods", "-o", "wide").stdout)
    if programs:  # on existing data, the waits above pass without them
        upstream.check_running()
    print_how_to(cluster, env)
    print(SIMULATED)


def wanted(cluster):
    done = cluster.kubectl("get", "deployment", "my-app", "-o", "jsonpath={.spec.replicas}", check=False)
    return int(done.stdout) if done.returncode == 0 and done.stdout.isdigit() else None


def page_of(cluster):
    if not cluster.secure:
        return f"{cluster.api_url(0)}/            (the web UI)"
    return (f"{os.path.relpath(BINARY, os.getcwd())} web-ui --keyring {os.path.relpath(cluster.keyring(0), os.getcwd())} "
            f"--server {cluster.api_url(0)}\n"
            "                                      (prints a sign-in link for the web UI)")


def print_how_to(cluster, env):
    step("ready")
    for i, member in enumerate(cluster.members):
        print(f"  {member.name}: etcd {cluster.client_url(i)}   API {cluster.api_url(i)}   "
              f"log {os.path.relpath(member.log_file, ROOT)}")
    print(f"""
  . {shlex.quote(os.path.relpath(env, os.getcwd()))}
  pintle status
  etcdctl put greeting hello && etcdctl get greeting
  kubectl get pods -o wide            (kubectl --context m2 … talks to the second member)
  kubectl scale deployment my-app --replicas=5 && kubectl rollout status deployment my-app
  kubectl delete deployment my-app && pintle undo deployment/my-app
  {page_of(cluster)}

  deploy/down            stops it and keeps the data; deploy/up restarts it
  deploy/down --wipe     stops it and deletes the data""")


def main():
    parser = argparse.ArgumentParser(prog="deploy/up", description="Starts a Pintle cluster on this machine.")
    parser.add_argument("--members", type=int, choices=(1, 3, 5), help="number of members (default: 3, or that of the existing cluster)")
    parser.add_argument("--client-ports", type=ports, help="comma-separated; default: free ports")
    parser.add_argument("--peer-ports", type=ports)
    parser.add_argument("--api-ports", type=ports)
    parser.add_argument("--insecure", action="store_true",
                        help="plain HTTP, and no authentication for local clients")
    parser.add_argument("--no-example", action="store_true", help="do not apply deploy/examples/my-app.yaml")
    parser.add_argument("--controllers", choices=("embedded", "upstream"), help="default: embedded, or the last choice")
    parser.add_argument("--programs", metavar="DIRECTORY", type=callers_path,
                        help="directory of kube-controller-manager and kube-scheduler; with --nodes also kubelet and kube-proxy")
    parser.add_argument("--nodes", type=number_of_nodes, metavar="N", help="real nodes in namespaces; needs root")
    parser.add_argument("--egress", action="store_true", help="give the real nodes a route to the outside")
    arguments = parser.parse_args()
    began = time.monotonic()
    try:
        start(arguments)
    except ClusterError as error:
        print(f"deploy/up: {error}", file=sys.stderr)
        return 1
    print(f"\n[deploy/up] took {time.monotonic() - began:.0f} s after the build")
    return 0


if __name__ == "__main__":
    sys.exit(main())
