"""The life of a Deployment, with Debian's kubectl, the controllers and two simulated nodes."""

import base64
import json
import subprocess
import threading

from tests.e2e.api.my_app import EXAMPLE, MY_APP, MyAppTest
from tests.lib.api import CORE
from tests.lib.deadline import wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import KUBECTL, main

SERVICE = {"metadata": {"name": "my-app"}, "spec": {"selector": {"app": "my-app"}, "ports": [{"port": 80, "targetPort": 8080}]}}


class AvailabilityWatch:
    """Follows the pods of my-app with kubectl get -w and remembers the lowest number available at any event."""

    def __init__(self, cluster):
        self.lowest = None
        self.most = 0
        self.ready = {}
        self.child = subprocess.Popen(
            [KUBECTL, "get", "pods", "-l", "app=my-app", "-w", "-o", "json", "--output-watch-events"],
            env=cluster.environment(), stdout=subprocess.PIPE, text=True)
        self.thread = threading.Thread(target=self.read, daemon=True)
        self.thread.start()

    def read(self):
        for line in self.child.stdout:  # one event per line
            self.take(json.loads(line))

    def take(self, event):
        pod = event["object"]
        name = pod["metadata"]["name"]
        conditions = {c["type"]: c["status"] for c in pod["status"].get("conditions", [])}
        ready = (event["type"] != "DELETED" and conditions.get("Ready") == "True"
                 and "deletionTimestamp" not in pod["metadata"])
        if event["type"] == "DELETED":
            self.ready.pop(name, None)
        else:
            self.ready[name] = ready
        available = sum(self.ready.values())
        self.most = max(self.most, len(self.ready))
        if self.lowest is not None:
            self.lowest = min(self.lowest, available)

    def begin(self):
        self.lowest = sum(self.ready.values())
        return self.lowest

    def stop(self):
        self.child.terminate()
        self.child.wait()
        self.thread.join()
        self.child.stdout.close()


class DeploymentTest(MyAppTest):
    def test_converges_scales_and_replaces(self):
        self.assertIn("3/3", self.kubectl("get", "deployment", "my-app"))
        self.kubectl("scale", "deployment", "my-app", "--replicas=5")
        self.running(5)
        self.api.patch(MY_APP + "/scale", {"spec": {"replicas": 1}})
        victim = self.running(1)[0]["metadata"]
        self.kubectl("delete", "pod", victim["name"])
        self.assertNotEqual(self.running(1)[0]["metadata"]["uid"], victim["uid"])

    def test_applying_twice_changes_nothing(self):
        self.remove()
        self.kubectl("apply", "-f", EXAMPLE)
        self.running(3, "nginx:1.25")
        self.assertIn("unchanged", self.kubectl("apply", "-f", EXAMPLE))

    def test_rolling_update_keeps_its_bounds_and_can_be_undone(self):
        watch = AvailabilityWatch(self.cluster)
        self.addCleanup(watch.stop)
        wait_for("the watch to see three", lambda: sum(watch.ready.values()) == 3)
        watch.begin()
        self.kubectl("set", "image", "deployment/my-app", "my-app=nginx:1.26")
        self.assertIn("successfully rolled out", self.kubectl("rollout", "status", "deployment/my-app"))
        self.running(3, "nginx:1.26")
        # maxUnavailable 25 % of 3 rounds down to 0, maxSurge 25 % up to 1.
        self.assertGreaterEqual(watch.lowest, 3, "a pod was missing during the roll-out")
        history = self.kubectl("rollout", "history", "deployment/my-app")
        self.assertEqual(len([line for line in history.splitlines() if line[:1].isdigit()]), 2, history)
        self.kubectl("rollout", "undo", "deployment/my-app")
        self.running(3, "nginx:1.25")
        self.assertIn("successfully rolled out", self.kubectl("rollout", "status", "deployment/my-app"))
        self.assertGreaterEqual(watch.lowest, 3, "a pod was missing during the undo")

    def test_endpoints_follow(self):
        service = self.api.create(CORE + "/services", SERVICE)
        self.addCleanup(self.api.delete, CORE + "/services/my-app")

        def addresses(endpoints):
            return sorted(a["ip"] for s in endpoints.get("subsets", []) for a in s.get("addresses", []))
        for count in (3, 5):
            self.api.patch(MY_APP + "/scale", {"spec": {"replicas": count}})
            wanted = sorted(pod["status"]["podIP"] for pod in self.running(count))
            self.api.wait_for(CORE + "/endpoints/my-app", lambda found, wanted=wanted: addresses(found) == wanted)
        self.assertRegex(service["spec"]["clusterIP"], r"^10\.96\.")

    def test_deleting_the_deployment_leaves_nothing(self):
        self.kubectl("delete", "deployment", "my-app")
        self.wait_until_nothing_is_left()

    def test_deleting_a_namespace_ends(self):
        team = "/api/v1/namespaces/team"
        self.api.create("/api/v1/namespaces", {"metadata": {"name": "team"}})
        self.kubectl("apply", "-n", "team", "-f", EXAMPLE)
        self.api.create(team + "/configmaps", {"metadata": {"name": "settings"}, "data": {"a": "b"}})
        self.running(3, namespace="team")
        self.kubectl("delete", "namespace", "team")
        self.assertEqual(self.api.status(team), 404)
        stored = self.cluster.gateway().must("kv/range", {
            "key": encoded("/registry/"), "range_end": encoded("/registry0"), "keys_only": True})["kvs"]
        keys = [base64.b64decode(each["key"]) for each in stored]
        self.assertEqual([key for key in keys if b"/team" in key], [], "something of the namespace is left in the store")

    def test_pods_of_a_deleted_node_are_replaced_elsewhere(self):
        # The simulated node registers itself anew, so what counts is that the old pods went and new ones run.
        pods = self.running(3)
        doomed = {p["metadata"]["uid"]: p["metadata"]["name"] for p in pods
                  if p["spec"]["nodeName"] == pods[0]["spec"]["nodeName"]}
        self.kubectl("delete", "pod", *doomed.values(), "--grace-period=0", "--force")
        self.assertFalse(doomed.keys() & {p["metadata"]["uid"] for p in self.running(3)})

    def test_controllers_go_on_when_their_member_is_killed(self):
        for victim in range(self.cluster.size):
            self.cluster.kill(victim)
            other, count = self.cluster.api((victim + 1) % self.cluster.size), 4 + victim % 2
            wait_for("scale through another member", lambda other=other, count=count: other.request(
                "PATCH", MY_APP + "/scale", {"spec": {"replicas": count}})[0] == 200)
            other.wait_for(MY_APP, lambda found, count=count: found["status"].get("readyReplicas") == count)
            self.cluster.restart(victim)


if __name__ == "__main__":
    main()
