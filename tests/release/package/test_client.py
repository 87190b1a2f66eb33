#!/usr/bin/env -S sh -c 'exec "${0%/*}/../../python" "$0" "$@"'
"""The installed C++ client library: deploy/examples/site-controller is built outside the checkout, and survives the kill of
its leader."""

import glob
import json
import os
import re
import shutil
import signal

from cluster import CONTROLLER_MANAGER
from tests.lib.api import CORE, CRDS, has_condition
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import DEADLINE
from tests.lib.processes import ROOT, Process, main, run

INSTALLED_BUILD = os.environ.get("PINTLE_BUILD", os.path.join(ROOT, "build", "release"))
EXAMPLE = os.path.join(ROOT, "deploy", "examples", "site-controller")
SITE = "/apis/example.com/v1/namespaces/default/sites/blog"
DEPLOYMENT = "/apis/apps/v1/namespaces/default/deployments/blog"
LEASE = "/apis/coordination.k8s.io/v1/namespaces/default/leases/site-controller"
COMPILE_LIMIT = 900  # the compiler shares its cores with the other tests


class InstalledClient(ClusterTest):
    members = 1
    controllers = True
    secure = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.prefix, source, build = (f"{cls.folder}/{name}" for name in ("prefix", "source", "build"))
        run("cmake", "--install", INSTALLED_BUILD, "--component", "client", "--prefix", cls.prefix + "-before-a-move")
        os.rename(cls.prefix + "-before-a-move", cls.prefix)
        shutil.copytree(EXAMPLE, source)
        run("cmake", "-S", source, "-B", build, "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={cls.prefix}",
            "-DCMAKE_CXX_FLAGS=-Wall -Werror")
        run("cmake", "--build", build, timeout=COMPILE_LIMIT)
        cls.program = f"{build}/site-controller"

    def start_controller(self, name, kubeconfig):
        process = Process(name, self.folder, [self.program])
        self.addCleanup(process.stop)
        process.start({"KUBECONFIG": kubeconfig})
        return process

    def service_account_kubeconfig(self):
        request = {"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}
        response = self.cluster.api().create(CORE + "/serviceaccounts/site-controller/token", request)
        with open(f"{self.folder}/token", "w") as file:
            file.write(response["status"]["token"])
        cluster = {"server": self.cluster.api_url(0), "tls-server-name": "kubernetes.default.svc",
                   "certificate-authority": f"certs/{CONTROLLER_MANAGER}-ca.crt"}
        with open(f"{self.folder}/service-account.kubeconfig", "w") as file:
            json.dump({"current-context": "a", "contexts": [{"name": "a", "context": {"cluster": "b", "user": "c"}}],
                       "clusters": [{"name": "b", "cluster": cluster}], "users": [{"name": "c", "user": {"tokenFile": "token"}}]},
                      file)
        return file.name

    def holder(self):
        return self.cluster.api().get(LEASE)["spec"]["holderIdentity"]

    def wait_ready(self, replicas):
        self.cluster.api().wait_for(SITE, lambda site: site.get("status", {}).get("readyReplicas") == replicas)

    def test_a_standby_continues_after_the_leader_is_killed(self):
        api = self.cluster.api()
        self.cluster.kubectl("apply", "-f", f"{EXAMPLE}/manifests.yaml")
        api.wait_for(CRDS + "/sites.example.com", lambda crd: has_condition(crd, "Established"))
        leader = self.start_controller("with-certificate", self.cluster.kubeconfig())
        self.cluster.kubectl("apply", "-f", f"{EXAMPLE}/site.yaml")
        self.wait_ready(2)
        self.assertIn(f"_{leader.pid()}_", self.holder())

        standby = self.start_controller("with-token", self.service_account_kubeconfig())
        leader.stop(signal.SIGKILL)
        api.patch(SITE, {"spec": {"replicas": 3}})
        self.wait_ready(3)
        self.assertIn(f"_{standby.pid()}_", self.holder())
        self.assertRegex(standby.log_tail(1000),
                         r"(?s)\A(?:(?!reconciling).)*acquired the leader lease as.*reconciling default/blog")

        uid = api.get(DEPLOYMENT)["metadata"]["uid"]
        api.delete(DEPLOYMENT)
        api.wait_for(DEPLOYMENT, lambda deployment: deployment["metadata"]["uid"] != uid)

        standby.send(signal.SIGTERM)
        self.assertEqual(standby.child.wait(DEADLINE), 0)

    def test_a_missing_kubeconfig_is_an_error(self):
        done = run(self.program, env={"KUBECONFIG": f"{self.folder}/missing"}, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertEqual(done.stderr, f"site-controller: KUBECONFIG: no such file: {self.folder}/missing\n")

    def test_the_package_does_not_refer_to_the_checkout(self):
        files = glob.glob(f"{self.prefix}/lib/cmake/Pintle/*") + glob.glob(f"{self.prefix}/include/**/*.h", recursive=True)
        self.assertGreater(len(files), 10)
        for path in files:
            with open(path) as file:
                self.assertNotRegex(file.read(), rf'{re.escape(ROOT)}/|#include "(base|client|net|object)/', path)


if __name__ == "__main__":
    main()
