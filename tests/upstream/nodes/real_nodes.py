"""The base of tests on real nodes: deploy/up --nodes, in a temporary directory and a network namespace of the test's own."""

import functools
import json
import os
import subprocess
import sys
import tempfile
import unittest

from cluster import ClusterError
from nodes import requirements
from nodes.commands import retry
from nodes.node_cluster import NodeCluster
from tests.lib import http1, machines, member
from tests.lib.api import has_condition
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import Gateway
from tests.lib.processes import ROOT, fetch_conda, temporary_directory
from upstream_controllers import PACKAGE, VERSION

CONDA = {"kubernetes-helm": "4.2.0", PACKAGE: VERSION, "kubernetes-client": VERSION, "coredns": requirements.COREDNS_VERSION}
# deploy/up, kubeadm, helm and pintle migrate start machines and containers in many steps, and wait for each.
LONG_STEP_LIMIT = 900
# For a request in a poll: packets to a pod that is gone, or not yet routed, are dropped, and the next attempt may succeed.
PROBE_LIMIT = 2
# A report is also wanted when the API hangs.
REPORT_LIMIT = 10


def conda(package):
    return fetch_conda(package, CONDA[package])


@functools.cache
def tools():
    return requirements.find_tools(None)


def main(before=None, **packages):
    """Fetches everything while there is a network, then runs the tests. `before` may fetch or build more."""
    try:
        requirements.check_machine(tempfile.gettempdir())
    except ClusterError as error:
        print(f"cannot run here: {error}", file=sys.stderr)
        sys.exit(1 if os.environ.get("PINTLE_REQUIRE_CONDA") else 77)
    CONDA.update(packages)
    for package in CONDA:
        conda(package)
    tools()
    if before:
        before()
    machines.enter()
    unittest.main(verbosity=2, failfast=True)  # the tests share a cluster, and each failure would take minutes


def page(address, path="/", port=80, **options):
    """The text of a response with status 200. Any other raises a ClusterError, on which a poll continues."""
    response = http1.get(f"http://{address}:{port}{path}", **options)
    if response.status != 200:
        raise ClusterError(f"GET {address}:{port}{path}: {response.status} {response.text}")
    return response.text


def is_ready(item):
    return "deletionTimestamp" not in item["metadata"] and has_condition(item, "Ready")


class NodesTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_directory(cls.addClassCleanup)
        cls.addClassCleanup(cls.deploy, "down")

    @classmethod
    def deploy(cls, script, *arguments, status=0):
        """Runs a command of deploy/ and returns its output. up.py is deploy/up without the build."""
        done = subprocess.run([sys.executable, "-B", f"{ROOT}/deploy/{script}", *arguments], stdin=subprocess.DEVNULL,
                              env={**os.environ, "PINTLE_CLUSTER": cls.folder}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=LONG_STEP_LIMIT)
        assert done.returncode == status, f"deploy/{script} {' '.join(arguments)}: exit status {done.returncode}\n{done.stdout}"
        return done.stdout

    @classmethod
    def up(cls, *arguments):
        output = cls.deploy("up.py", *arguments)
        print(output.splitlines()[-1], file=sys.stderr)
        cls.nodes = NodeCluster(cls.folder)
        cls.cluster = cls.nodes.members
        return output

    @classmethod
    def kubectl(cls, *arguments, stdin=None):
        return cls.cluster.kubectl(*arguments, stdin=stdin, timeout=LONG_STEP_LIMIT).stdout

    def leader(self):
        return wait_for("a leader", lambda: [i for i, url in enumerate(self.cluster.client_urls())
                                             if Gateway(url, self.cluster.tls()).is_leader()])[0]

    def start_member(self, i):
        cluster = self.cluster
        cluster.start_member(i)
        member.wait_ready(cluster.members[i], cluster.client_url(i), cluster.api_url(i), cluster.tls(), cluster.data_dir(i))

    def get(self, name, group="api/v1", namespace="default"):
        return self.nodes.get(f"/{group}/namespaces/{namespace}/{name}")

    def pods(self, app):
        return self.get(f"pods?labelSelector=app={app}")["items"]

    def ready_pod(self, name):
        return self.eventually(f"the pod {name} to be Ready", lambda: is_ready(pod := self.get(f"pods/{name}")) and pod)

    def ready_pods(self, app, count):
        def ready():
            pods = [pod for pod in self.pods(app) if is_ready(pod)]
            return len(pods) == count and pods
        return self.eventually(f"{count} Ready pods of {app}", ready)

    def service_address(self, name):
        return self.get(f"services/{name}")["spec"]["clusterIP"]

    def apply(self, item):
        self.kubectl("apply", "-f", "-", stdin=item if isinstance(item, str) else json.dumps(item))

    def eventually(self, what, attempt):
        try:
            return retry(what, attempt, seconds=DEADLINE)
        except ClusterError as error:
            raise self.failureException(f"{error}\n{self.report()}") from None

    def report(self):
        """What a reader of a failed CI run needs."""
        limit = f"--request-timeout={REPORT_LIMIT}s"
        parts = [self.cluster.kubectl(*arguments, limit, check=False).stdout[-6000:] for arguments in (
            ("get", "nodes,pods", "-A", "-o", "wide"), ("get", "events", "-A", "--field-selector=type=Warning"))]
        parts += [f"--- {process.name}\n{process.log_tail(10)}" for process in self.nodes.controllers.processes]
        parts += [f"--- haproxy\n{self.nodes.network.gateway.log_tail('haproxy', 10)}"]
        parts += [f"--- {daemon} on {node.name}\n{node.log_tail(daemon, 10)}"
                  for node in self.nodes.nodes_on_disk() for daemon in ("kubelet", "kube-proxy")]
        return "\n".join(parts)
