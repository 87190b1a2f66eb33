"""The base of tests on real nodes: deploy/up --nodes, in a temporary directory and a network namespace of the test's own."""

import functools
import http.client
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

from tests.lib import machines
from tests.e2e.harness import ROOT, ClusterError, ClusterTest
from nodes import requirements
from nodes.commands import retry
from nodes.node_cluster import NodeCluster
from upstream_controllers import PACKAGE, VERSION

CONDA = {"kubernetes-helm": "4.2.0", PACKAGE: VERSION, "kubernetes-client": VERSION, "coredns": requirements.COREDNS_VERSION}


@functools.cache
def conda(package):
    """The directory of a package's programs. Exits with 77 (skipped) without micromamba or conda."""
    done = subprocess.run([f"{ROOT}/deploy/fetch-conda", package, CONDA[package]], stdout=subprocess.PIPE, text=True)
    if done.returncode != 0:
        sys.exit(done.returncode)
    return done.stdout.strip()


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


def http_get(address, path="/", port=80, headers=None, timeout=10):
    connection = http.client.HTTPConnection(address, port, timeout=timeout)
    try:
        connection.request("GET", path, headers=headers or {})
        response = connection.getresponse()
        body = response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        raise ClusterError(f"GET {address}:{port}{path}: {error!r}") from None
    finally:
        connection.close()
    if response.status != 200:
        raise ClusterError(f"GET {address}:{port}{path}: {response.status} {body}")
    return body


def is_ready(item):
    conditions = item["status"].get("conditions", [])
    return "deletionTimestamp" not in item["metadata"] and any(
        each["type"] == "Ready" and each["status"] == "True" for each in conditions)


def temporary_directory(test_class):
    directory = tempfile.mkdtemp(prefix="pintle-e2e-")
    if os.environ.get("PINTLE_KEEP"):
        print("kept:", directory)
    else:
        test_class.addClassCleanup(shutil.rmtree, directory, ignore_errors=True)
    return directory


class NodesTest(unittest.TestCase):
    leader = ClusterTest.leader

    @classmethod
    def setUpClass(cls):
        cls.folder = temporary_directory(cls)
        cls.addClassCleanup(cls.deploy, "down")

    @classmethod
    def deploy(cls, script, *arguments, status=0):
        """Runs a command of deploy/ and returns its output. up.py is deploy/up without the build."""
        done = subprocess.run([sys.executable, "-B", f"{ROOT}/deploy/{script}", *arguments], stdin=subprocess.DEVNULL,
                              env={**os.environ, "PINTLE_CLUSTER": cls.folder}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=400)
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
        return cls.cluster.kubectl(*arguments, stdin=stdin, timeout=150).stdout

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

    def eventually(self, what, attempt, seconds=120):
        try:
            return retry(what, attempt, seconds=seconds)
        except ClusterError as error:
            raise self.failureException(f"{error}\n{self.report()}") from None

    def report(self):
        """What a reader of a failed CI run needs."""
        parts = [self.cluster.kubectl(*arguments, "--request-timeout=10s", check=False).stdout[-6000:] for arguments in (
            ("get", "nodes,pods", "-A", "-o", "wide"), ("get", "events", "-A", "--field-selector=type=Warning"))]
        parts += [f"--- {process.name}\n{process.log_tail(10)}" for process in self.nodes.controllers.processes]
        parts += [f"--- haproxy\n{self.nodes.network.gateway.log_tail('haproxy', 10)}"]
        parts += [f"--- {daemon} on {node.name}\n{node.log_tail(daemon, 10)}"
                  for node in self.nodes.nodes_on_disk() for daemon in ("kubelet", "kube-proxy")]
        return "\n".join(parts)
