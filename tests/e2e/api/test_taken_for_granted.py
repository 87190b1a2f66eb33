"""What clients take for granted in every cluster, with Debian's kubectl: objects that are just there, endpoints of
services, drain with disruption budgets, answers where a simulated pod has nothing to give."""

import concurrent.futures
import json
import urllib.error
import urllib.request

from tests.e2e.harness import ClusterTest, main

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

    def get(self, *arguments):
        done = self.cluster.kubectl("get", *arguments, "-o", "json", check=False)
        return json.loads(done.stdout) if done.returncode == 0 else {}

    def pods(self):
        return [p for p in self.cluster.running_pods("app=web")
                if any(c["type"] == "Ready" and c["status"] == "True" for c in p["status"].get("conditions", []))]

    def wait_for_pods(self, node=None):
        """All four run, none of them on `node`, and the budget has seen it."""
        def there():
            pods = self.pods()
            return (len(pods) == 4 and all(p["spec"]["nodeName"] != node for p in pods)
                    and self.get("pdb", "web").get("status", {}).get("disruptionsAllowed") == 1)
        self.eventually("four pods and a budget of one", there, 60)

    def test_objects_of_every_cluster(self):
        service = self.get("service", "kubernetes")
        self.assertEqual(service["spec"]["clusterIP"], "10.96.0.1")
        ports = {int(port) for port in self.cluster.layout["api"]}

        def announced():
            subsets = self.get("endpoints", "kubernetes").get("subsets", [])
            return {port["port"] for subset in subsets for port in subset["ports"]} == ports
        self.eventually("every member's façade among the endpoints", announced)
        self.cluster.kubectl("create", "namespace", "fresh")
        for what in ("serviceaccount/default", "configmap/kube-root-ca.crt"):
            self.eventually(f"{what} in a new namespace", lambda what=what: self.get("-n", "fresh", what))
        self.cluster.kubectl("delete", "serviceaccount", "default", "-n", "fresh")
        self.eventually("the account to be back", lambda: self.get("-n", "fresh", "serviceaccount/default"))
        self.cluster.kubectl("delete", "service", "kubernetes")
        self.eventually("the service to be back", lambda: self.get("service", "kubernetes"))
        self.assertIn("system-node-critical", self.cluster.kubectl("get", "priorityclasses").stdout)

    def test_slices_beside_endpoints(self):
        self.wait_for_pods()
        addresses = {p["status"]["podIP"] for p in self.pods()}

        def sliced():
            items = self.get("endpointslices", "-l", "kubernetes.io/service-name=web")["items"]
            return {a for s in items for e in s["endpoints"] for a in e["addresses"]} == addresses
        self.eventually("the pods' addresses in the slices", sliced)

    def test_drain_respects_the_budget(self):
        self.wait_for_pods()
        node = self.pods()[0]["spec"]["nodeName"]
        done = self.cluster.kubectl("drain", node, "--ignore-daemonsets", "--timeout=120s", timeout=150)
        self.assertIn("evicted", done.stdout)
        self.assertIn("cordoned", done.stdout)
        self.wait_for_pods(node)
        self.assertTrue(self.get("node", node)["spec"]["unschedulable"])
        # Now nobody may go: drain says so until its time is up.
        self.cluster.kubectl("patch", "pdb", "web", "--type=merge", "-p", '{"spec":{"minAvailable":4}}')
        self.eventually("the budget to allow nothing",
                        lambda: self.get("pdb", "web")["status"]["disruptionsAllowed"] == 0)
        other = self.pods()[0]["spec"]["nodeName"]
        done = self.cluster.kubectl("drain", other, "--ignore-daemonsets", "--timeout=3s", check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("Cannot evict pod as it would violate the pod's disruption budget.", done.stderr)
        self.assertEqual(len(self.pods()), 4)
        for each in (node, other):
            self.assertIn("uncordoned", self.cluster.kubectl("uncordon", each).stdout)
        self.cluster.kubectl("patch", "pdb", "web", "--type=merge", "-p", '{"spec":{"minAvailable":3}}')

    def test_evictions_at_once_do_not_overspend(self):
        # Nothing replaces these, so that the budget allows one of them and no more, whoever is asked first.
        names = [f"bare-{i}" for i in range(6)]
        for name in names:
            self.cluster.kubectl("run", name, "--image=nginx", "--labels=app=bare")
        self.cluster.kubectl("create", "poddisruptionbudget", "bare", "--selector=app=bare", "--min-available=5")
        self.eventually("a budget of one", lambda: self.get("pdb", "bare")["status"].get("disruptionsAllowed") == 1)

        def evict(i):
            body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": names[i]}}
            request = urllib.request.Request(
                f"{self.cluster.api_url(i % 3)}/api/v1/namespaces/default/pods/{names[i]}/eviction",
                json.dumps(body).encode(), {"Content-Type": "application/json"})
            try:
                with urllib.request.urlopen(request, timeout=10) as answer:
                    return answer.status
            except urllib.error.HTTPError as error:
                return error.code
        with concurrent.futures.ThreadPoolExecutor(len(names)) as pool:
            self.assertEqual(sorted(pool.map(evict, range(len(names)))), [201] + [429] * 5)

    def test_simulated_pods_have_no_logs(self):
        self.wait_for_pods()
        name = self.pods()[0]["metadata"]["name"]
        for command in (["logs", name], ["exec", name, "--", "ls"], ["port-forward", name, "0:80"]):
            done = self.cluster.kubectl(*command, check=False)
            self.assertNotEqual(done.returncode, 0, command)
            self.assertIn("pods are simulated on node", done.stderr, command)


if __name__ == "__main__":
    main()
