"""deploy/up --controllers upstream, and Helm 4 on such a cluster with deploy/examples/chart.

Exit status 77: skipped, as there is neither micromamba nor conda."""

import base64
import functools
import json
import os
import subprocess
import sys

from tests.e2e.harness import ROOT, ClusterError, ClusterTest, deploy, main
from upstream_controllers import PACKAGE, VERSION, UpstreamControllers, find_programs

CHART = os.path.join(ROOT, "deploy", "examples", "chart")


@functools.cache
def fetch(package, version):
    fetched = subprocess.run([os.path.join(ROOT, "deploy", "fetch-conda"), package, version], stdout=subprocess.PIPE, text=True)
    if fetched.returncode != 0:
        sys.exit(fetched.returncode)
    return fetched.stdout.strip()


def helm_program():
    return os.path.join(fetch("kubernetes-helm", "4.2.0"), "helm")


class Upstream(ClusterTest):
    members = 1
    cluster_type = functools.partial(deploy.Cluster, secure=True)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.upstream = UpstreamControllers(cls.cluster)
        cls.addClassCleanup(cls.upstream.stop)
        cls.upstream.start(find_programs(None))

    def helm(self, *arguments):
        environment = {name: value for name, value in self.cluster.environment().items()
                       if not name.startswith(("XDG_", "HELM_"))}
        done = subprocess.run([helm_program(), *arguments, "--namespace=shop", "--wait", "--timeout=120s"], env=environment,
                              capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def get(self, *arguments):
        return json.loads(self.cluster.kubectl("get", "--namespace=shop", "--output=json", *arguments).stdout)

    def may_list_services(self):
        return self.cluster.kubectl("get", "services", "--as=system:serviceaccount:shop:shop", check=False).returncode == 0

    def order_is_accepted(self, size):
        order = {"apiVersion": "shop.example.com/v1", "kind": "Order", "metadata": {"generateName": "order-"},
                 "spec": {"customer": "jane", "items": [{"name": "tea", "size": size}]}}
        done = self.cluster.kubectl("create", "--raw=/apis/shop.example.com/v1/namespaces/shop/orders", "-f", "-",
                                    stdin=json.dumps(order), check=False)
        return done.returncode == 0

    def check_release(self, image, replicas, has_medium):
        def pods():
            return sorted((pod["metadata"]["labels"]["component"], pod["spec"]["containers"][0]["image"], pod["status"]["phase"])
                          for pod in self.get("pods")["items"])

        def endpoints():
            slices = self.get("endpointslices", "--selector=kubernetes.io/service-name=shop-web")["items"]
            return [endpoint for each in slices for endpoint in each.get("endpoints") or () if endpoint["conditions"]["ready"]]
        wanted = [(component, image, "Running") for component in ["agent", "agent", "db", *["web"] * replicas]]
        self.eventually(f"the pods {wanted}", lambda: pods() == wanted, 120)
        self.eventually("the Service's endpoints", lambda: len(endpoints()) == replicas, 120)
        self.assertEqual(self.get("configmap", "shop-migration")["data"], {"image": image})
        self.assertTrue(self.may_list_services())
        self.eventually("the CRD's schema to apply",
                        lambda: self.order_is_accepted("small") and self.order_is_accepted("medium") == has_medium)

    def test_helm_installs_upgrades_rolls_back_and_uninstalls(self):
        first, second = "registry.example/shop:1", "registry.example/shop:2"
        self.helm("install", "shop", CHART, "--create-namespace")
        self.check_release(first, 2, has_medium=False)
        managers = self.get("deployment", "shop-web")["metadata"]["managedFields"]
        self.assertIn(("helm", "Apply"), [(entry["manager"], entry["operation"]) for entry in managers])

        self.helm("upgrade", "shop", CHART, f"--set=image={second},replicas=3,sizes={{small,medium,large}}")
        self.check_release(second, 3, has_medium=True)

        self.helm("rollback", "shop", "1")
        self.check_release(first, 2, has_medium=False)

        self.helm("uninstall", "shop")
        kinds = "pods,replicasets,controllerrevisions,endpointslices,deployments,statefulsets,daemonsets,services,crds"
        self.eventually("the release's objects to be collected", lambda: not self.get(kinds)["items"], 120)
        self.eventually("the permission to be revoked", lambda: not self.may_list_services())

    def test_simulated_nodes_provide_a_stateful_sets_volumes(self):
        def claim(name, **spec):
            return {"metadata": {"name": name},
                    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, **spec}}
        labels = {"app": "db"}
        for each in ({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "late"},
                      "provisioner": "disks.example.com", "volumeBindingMode": "WaitForFirstConsumer"},
                     {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {
                         "replicas": 2, "podManagementPolicy": "Parallel", "selector": {"matchLabels": labels},
                         "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "db", "image": "db:1"}]}},
                         "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"},
                         "volumeClaimTemplates": [claim("data"), claim("log", storageClassName="late")]}}):
            self.cluster.kubectl("create", "-f", "-", stdin=json.dumps(each))
        self.cluster.kubectl("rollout", "status", "statefulset/db", "--timeout=120s")
        self.eventually("four bound volumes",
                        lambda: [each["status"]["phase"] for each in self.get("pv")["items"]] == ["Bound"] * 4)
        self.cluster.kubectl("delete", "statefulset", "db")
        self.eventually("the volumes to be deleted", lambda: not self.get("pv")["items"], 120)

    def test_an_approved_request_gets_a_certificate_that_the_api_accepts(self):
        key, certificate = f"{self.folder}/jane.key", f"{self.folder}/jane.crt"
        request = subprocess.run(["openssl", "req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                                  "-subj", "/CN=jane", "-keyout", key], check=True, capture_output=True).stdout
        self.cluster.kubectl("create", "-f", "-", stdin=json.dumps({
            "apiVersion": "certificates.k8s.io/v1", "kind": "CertificateSigningRequest", "metadata": {"name": "jane"},
            "spec": {"request": base64.b64encode(request).decode(), "signerName": "kubernetes.io/kube-apiserver-client",
                     "usages": ["client auth"]}}))
        self.cluster.kubectl("certificate", "approve", "jane")
        issued = self.eventually("a certificate", lambda: self.get("csr", "jane")["status"].get("certificate"), 120)
        with open(certificate, "wb") as file:
            file.write(base64.b64decode(issued))
        done = self.cluster.kubectl(f"--kubeconfig={os.devnull}", f"--server={self.cluster.api_url(0)}", "get", "secrets",
                                    f"--certificate-authority={self.upstream.credentials}/cluster-signing.crt",
                                    f"--client-certificate={certificate}", f"--client-key={key}", check=False)
        self.assertIn('User "jane" cannot list', done.stderr)

    def test_credentials_are_private_and_never_overwritten(self):
        directory = f"{self.folder}/again"
        command = [deploy.BINARY, "certs", f"--keyring={self.cluster.keyring(0)}", "--upstream-controllers", f"--out={directory}"]
        written = subprocess.run(command, check=True, capture_output=True, text=True).stdout.split()
        self.assertEqual([os.stat(path).st_mode & 0o777 for path in written], [0o600] * 4)
        os.remove(written[0])
        self.assertEqual(subprocess.run(command, capture_output=True).returncode, 1)
        self.assertFalse(os.path.exists(written[0]))
        self.assertEqual(subprocess.run([*command, "--user=jane"], capture_output=True).returncode, 2)

    def test_deploy_down_finds_the_processes_without_their_directory(self):
        found = UpstreamControllers(deploy.Cluster(self.folder, members=None))
        self.assertEqual([process.pid() for process in [*found.programs, found.nodes]],
                         [process.child.pid for process in [*self.upstream.programs, self.upstream.nodes]])

    def test_a_directory_without_the_programs_says_how_to_get_them(self):
        with self.assertRaisesRegex(ClusterError, "(?s)no executable kube-controller-manager.*micromamba or conda"):
            find_programs(self.folder)


if __name__ == "__main__":
    fetch(PACKAGE, VERSION)
    helm_program()
    main()
