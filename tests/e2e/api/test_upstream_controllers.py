"""deploy/up --controllers upstream, and Helm 4 on such a cluster with deploy/examples/chart.

Exit status 77: skipped, as there is neither micromamba nor conda."""

import base64
import os

from cluster import ClusterError
from tests.lib.api import CORE, CRDS, Api
from tests.lib.cluster import Cluster, ClusterTest
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.https_server import HttpsServer
from tests.lib.pki import certificate_request, client_tls
from tests.lib.processes import ROOT, fetch_conda, free_ports, main, pintle, run, temporary_directory
from upstream_controllers import PACKAGE, VERSION, UpstreamControllers, find_programs

CHART = os.path.join(ROOT, "deploy", "examples", "chart")
SHOP, APPS = "/api/v1/namespaces/shop/", "/apis/apps/v1/namespaces/shop/"
SLICES = "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices"


def helm_program():
    return os.path.join(fetch_conda("kubernetes-helm", "4.2.0"), "helm")


class Upstream(ClusterTest):
    members = 1
    secure = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.api = cls.cluster.api()
        cls.serve_custom_metrics()  # first, because the autoscaler caches discovery
        cls.upstream = UpstreamControllers(cls.cluster)
        cls.addClassCleanup(cls.upstream.stop)
        cls.upstream.start(find_programs(None))

    @classmethod
    def serve_custom_metrics(cls):
        """Like prometheus-adapter, it lists only subresources."""
        group, version = "custom.metrics.k8s.io", "v1beta2"
        adapter = HttpsServer(temporary_directory(cls.addClassCleanup), free_ports(1)[0])
        cls.addClassCleanup(adapter.close)
        adapter.pages[f"/apis/{group}/{version}"] = lambda *_: {"kind": "APIResourceList", "resources": [
            {"name": "services/requests", "namespaced": True, "kind": "MetricValueList", "verbs": ["get"]}]}
        adapter.pages[f"/apis/{group}/{version}/namespaces/default/services/front/requests"] = lambda *_: {
            "kind": "MetricValueList", "apiVersion": f"{group}/{version}", "items": [{"value": "30"}]}
        cls.api.create(CORE + "/services", {
            "metadata": {"name": "outside"}, "spec": {"type": "ExternalName", "externalName": "localhost"}})
        cls.api.create("/apis/apiregistration.k8s.io/v1/apiservices", {"metadata": {"name": f"{version}.{group}"}, "spec": {
            "group": group, "version": version, "groupPriorityMinimum": 100, "versionPriority": 100,
            "caBundle": adapter.bundle(), "service": {"namespace": "default", "name": "outside", "port": adapter.port}}})
        cls.api.get(f"/apis/{group}/{version}")

    def test_the_autoscaler_scales_on_a_custom_metric(self):
        self.cluster.kubectl("create", "deployment", "front", "--image=front:1")
        deployment = "/apis/apps/v1/namespaces/default/deployments/front"
        self.api.create("/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers", {
            "metadata": {"name": "front"}, "spec": {
                "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "front"}, "maxReplicas": 9,
                "metrics": [{"type": "Object", "object": {
                    "describedObject": {"apiVersion": "v1", "kind": "Service", "name": "front"},
                    "metric": {"name": "requests"}, "target": {"type": "AverageValue", "averageValue": "10"}}}]}})
        self.api.wait_for(deployment, lambda found: found["status"].get("readyReplicas") == 3)

    def helm(self, *arguments):
        environment = {name: value for name, value in self.cluster.environment().items()
                       if not name.startswith(("XDG_", "HELM_"))}
        run(helm_program(), *arguments, "--namespace=shop", "--wait", f"--timeout={DEADLINE}s", env=environment,
            timeout=3 * DEADLINE)  # Helm's limit is for each hook and each wait

    def may_list_services(self):
        return self.api.request("GET", "/api/v1/namespaces/default/services",
                                headers={"Impersonate-User": "system:serviceaccount:shop:shop"})[0] == 200

    def order_is_accepted(self, size):
        order = {"apiVersion": "shop.example.com/v1", "kind": "Order", "metadata": {"generateName": "order-"},
                 "spec": {"customer": "jane", "items": [{"name": "tea", "size": size}]}}
        return self.api.request("POST", "/apis/shop.example.com/v1/namespaces/shop/orders", order)[0] == 201

    def check_release(self, image, replicas, has_medium):
        def pods():
            return sorted((pod["metadata"]["labels"]["component"], pod["spec"]["containers"][0]["image"], pod["status"]["phase"])
                          for pod in self.api.items(SHOP + "pods"))

        def endpoints():
            slices = self.api.items(SLICES + "?labelSelector=kubernetes.io/service-name=shop-web")
            return [endpoint for each in slices for endpoint in each.get("endpoints") or () if endpoint["conditions"]["ready"]]
        wanted = [(component, image, "Running") for component in ["agent", "agent", "db", *["web"] * replicas]]
        wait_for(f"the pods {wanted}", lambda: pods() == wanted)
        wait_for("the Service's endpoints", lambda: len(endpoints()) == replicas)
        self.assertEqual(self.api.get(SHOP + "configmaps/shop-migration")["data"], {"image": image})
        self.assertTrue(self.may_list_services())
        wait_for("the CRD's schema to apply",
                 lambda: self.order_is_accepted("small") and self.order_is_accepted("medium") == has_medium)

    def test_helm_installs_upgrades_rolls_back_and_uninstalls(self):
        first, second = "registry.example/shop:1", "registry.example/shop:2"
        self.helm("install", "shop", CHART, "--create-namespace")
        self.check_release(first, 2, has_medium=False)
        managers = self.api.get(APPS + "deployments/shop-web")["metadata"]["managedFields"]
        self.assertIn(("helm", "Apply"), [(entry["manager"], entry["operation"]) for entry in managers])

        self.helm("upgrade", "shop", CHART, f"--set=image={second},replicas=3,sizes={{small,medium,large}}")
        self.check_release(second, 3, has_medium=True)

        self.helm("rollback", "shop", "1")
        self.check_release(first, 2, has_medium=False)

        self.helm("uninstall", "shop")
        apps = ("replicasets", "controllerrevisions", "deployments", "statefulsets", "daemonsets")
        for path in (SHOP + "pods", SHOP + "services", SLICES, CRDS, *(APPS + resource for resource in apps)):
            self.api.wait_for(path, lambda found: not found["items"])
        wait_for("the permission to be revoked", lambda: not self.may_list_services())

    def test_simulated_nodes_provide_a_stateful_sets_volumes(self):
        def claim(name, **spec):
            return {"metadata": {"name": name},
                    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, **spec}}
        labels = {"app": "db"}
        sets, volumes = "/apis/apps/v1/namespaces/default/statefulsets", "/api/v1/persistentvolumes"
        self.api.create("/apis/storage.k8s.io/v1/storageclasses", {
            "metadata": {"name": "late"}, "provisioner": "disks.example.com", "volumeBindingMode": "WaitForFirstConsumer"})
        self.api.create(sets, {"metadata": {"name": "db"}, "spec": {
            "replicas": 2, "podManagementPolicy": "Parallel", "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "db", "image": "db:1"}]}},
            "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"},
            "volumeClaimTemplates": [claim("data"), claim("log", storageClassName="late")]}})
        self.cluster.kubectl("rollout", "status", "statefulset/db")
        self.api.wait_for(volumes, lambda found: [each["status"]["phase"] for each in found["items"]] == ["Bound"] * 4)
        self.api.delete(sets + "/db")
        self.api.wait_for(volumes, lambda found: not found["items"])

    def test_an_approved_request_gets_a_certificate_that_the_api_accepts(self):
        key, certificate = f"{self.folder}/jane.key", f"{self.folder}/jane.crt"
        requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
        self.api.create(requests, {"metadata": {"name": "jane"}, "spec": {
            "request": base64.b64encode(certificate_request("/CN=jane", key)).decode(),
            "signerName": "kubernetes.io/kube-apiserver-client", "usages": ["client auth"]}})
        self.cluster.kubectl("certificate", "approve", "jane")
        issued = wait_for("a certificate", lambda: self.api.get(requests + "/jane")["status"].get("certificate"))
        with open(certificate, "wb") as file:
            file.write(base64.b64decode(issued))
        jane = Api(self.api.url, client_tls((certificate, key), f"{self.upstream.credentials}/cluster-signing.crt"))
        self.assertIn('User "jane" cannot list', jane.request("GET", "/api/v1/secrets")[1]["message"])

    def test_credentials_are_private_and_never_overwritten(self):
        directory = f"{self.folder}/again"
        command = ["certs", f"--keyring={self.cluster.keyring(0)}", "--upstream-controllers", f"--out={directory}"]
        written = pintle(*command).stdout.split()
        self.assertEqual([os.stat(path).st_mode & 0o777 for path in written], [0o600] * 4)
        os.remove(written[0])
        self.assertEqual(pintle(*command, check=False).returncode, 1)
        self.assertFalse(os.path.exists(written[0]))
        self.assertEqual(pintle(*command, "--user=jane", check=False).returncode, 2)

    def test_deploy_down_finds_the_processes_without_their_directory(self):
        found = UpstreamControllers(Cluster(self.folder, members=None))
        self.assertEqual([process.pid() for process in [*found.programs, found.nodes]],
                         [process.child.pid for process in [*self.upstream.programs, self.upstream.nodes]])

    def test_a_directory_without_the_programs_says_how_to_get_them(self):
        with self.assertRaisesRegex(ClusterError, "(?s)no executable kube-controller-manager.*micromamba or conda"):
            find_programs(self.folder)


if __name__ == "__main__":
    fetch_conda(PACKAGE, VERSION)
    helm_program()
    main()
