"""What clients take for granted in every cluster, with Debian's kubectl: objects that are just there, endpoints of
services, drain with disruption budgets, answers where a simulated pod has nothing to give."""

import concurrent.futures

from tests.lib.api import CORE, has_condition
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import wait_for
from tests.lib.processes import KUBECTL, Process, main

BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets/"
APP = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 4
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: c, image: nginx}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 3
  selector: {matchLabels: {app: web}}
"""


class TakenForGranted(ClusterTest):
    controllers = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # kubectl 1.20 knows policy/v1beta1 only: the file goes in without its own check.
        cls.cluster.kubectl("apply", "--validate=false", "-f", "-", stdin=APP)
        cls.api = cls.cluster.api()

    def pods(self):
        return [p for p in self.cluster.pods("app=web") if p["status"].get("phase") == "Running" and has_condition(p, "Ready")
                and "deletionTimestamp" not in p["metadata"]]

    def wait_for_budget(self, name, allowed):
        self.api.wait_for(BUDGETS + name, lambda found: found["status"].get("disruptionsAllowed") == allowed)

    def wait_for_pods(self, node=None):
        """All four run, none of them on `node`, and the budget has seen it."""
        def there():
            pods = self.pods()
            return len(pods) == 4 and all(p["spec"]["nodeName"] != node for p in pods) and pods
        pods = wait_for("four pods", there)
        self.wait_for_budget("web", 1)
        return pods

    def test_objects_of_every_cluster(self):
        service, fresh = CORE + "/services/kubernetes", "/api/v1/namespaces/fresh"
        self.assertEqual(self.api.get(service)["spec"]["clusterIP"], "10.96.0.1")
        self.api.wait_for(CORE + "/endpoints/kubernetes", lambda found: set(self.cluster.layout["api"]) == {
            port["port"] for subset in found.get("subsets", []) for port in subset["ports"]})
        self.api.create("/api/v1/namespaces", {"metadata": {"name": "fresh"}})
        self.api.wait_for(fresh + "/configmaps/kube-root-ca.crt")
        for path in (fresh + "/serviceaccounts/default", service):
            uid = self.api.wait_for(path)["metadata"]["uid"]
            self.api.delete(path)
            self.api.wait_for(path, lambda found, uid=uid: found["metadata"]["uid"] != uid)
        self.assertEqual(self.api.status("/apis/scheduling.k8s.io/v1/priorityclasses/system-node-critical"), 200)

    def test_slices_beside_endpoints(self):
        addresses = {p["status"]["podIP"] for p in self.wait_for_pods()}
        self.api.wait_for(
            "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector=kubernetes.io/service-name=web",
            lambda found: {a for s in found["items"] for e in s.get("endpoints") or [] for a in e["addresses"]} == addresses)

    def test_drain_respects_the_budget(self):
        node = self.wait_for_pods()[0]["spec"]["nodeName"]
        done = self.cluster.kubectl("drain", node, "--ignore-daemonsets")
        self.assertIn("evicted", done.stdout)
        self.assertIn("cordoned", done.stdout)
        other = self.wait_for_pods(node)[0]["spec"]["nodeName"]
        self.assertTrue(self.api.get("/api/v1/nodes/" + node)["spec"]["unschedulable"])
        # Now no pod may go: drain says so for each, and keeps trying.
        self.api.patch(BUDGETS + "web", {"spec": {"minAvailable": 4}})
        self.wait_for_budget("web", 0)
        drain = Process("drain", self.folder, [KUBECTL, "drain", other, "--ignore-daemonsets"])
        self.addCleanup(drain.stop)
        drain.start(self.cluster.environment())
        drain.wait_for_log("Cannot evict pod as it would violate the pod's disruption budget.", times=4)
        self.assertTrue(drain.stop(), drain.log())
        self.assertEqual(len(self.pods()), 4)
        self.assertEqual(self.cluster.kubectl("uncordon", node, other).stdout.count("uncordoned"), 2)
        self.api.patch(BUDGETS + "web", {"spec": {"minAvailable": 3}})

    def test_evictions_at_once_do_not_overspend(self):
        # Nothing replaces these, so that the budget allows one of them and no more, whoever is asked first.
        names = [f"bare-{i}" for i in range(6)]
        self.cluster.kubectl("run", names[0], "--image=nginx", "--labels=app=bare")
        for name in names[1:]:
            self.api.create(CORE + "/pods", {"metadata": {"name": name, "labels": {"app": "bare"}},
                                             "spec": {"containers": [{"name": "c", "image": "nginx"}]}})
        self.cluster.kubectl("create", "poddisruptionbudget", "bare", "--selector=app=bare", "--min-available=5")
        self.wait_for_budget("bare", 1)

        def evict(i):
            body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": names[i]}}
            return self.cluster.api(i % 3).request("POST", f"{CORE}/pods/{names[i]}/eviction", body)[0]
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            self.assertEqual(sorted(pool.map(evict, range(len(names)))), [201] + [429] * 5)

    def test_simulated_pods_have_no_logs(self):
        name = self.wait_for_pods()[0]["metadata"]["name"]
        for command in (["logs", name], ["exec", name, "--", "ls"], ["port-forward", name, "0:80"]):
            done = self.cluster.kubectl(*command, check=False)
            self.assertNotEqual(done.returncode, 0, command)
            self.assertIn("pods are simulated on node", done.stderr, command)


if __name__ == "__main__":
    main()
