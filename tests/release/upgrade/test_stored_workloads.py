"""Pods and workloads that release 1.1.0 accepted, and that break a newer rule, before and after the upgrade."""

import json
import pathlib
import re
import unittest

from tests.lib.api import BINDINGS, CORE
from tests.lib.cluster import Cluster
from tests.lib.processes import BINARY, main, pintle, temporary_directory
from tests.release.upgrade import released

LABELS = {"app": "a"}
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
SCALABLE = ("Deployment", "ReplicaSet", "StatefulSet", "ReplicationController")
KINDS = (*SCALABLE, "DaemonSet", "Job", "CronJob", "PodTemplate")


def template(annotations: dict | None = None, **spec: object) -> dict:
    env = [{"name": "CPUS", "valueFrom": {"resourceFieldRef": {"resource": "limits.cpu"}}}]  # its divisor has a new default
    return {"metadata": {"labels": LABELS, "annotations": annotations},
            "spec": {"containers": [{"name": "c", "image": "i", "env": env}], **spec}}


def spread(key: str) -> dict:
    """A valid template. A pod that has the label is invalid."""
    return template(topologySpreadConstraints=[{
        "maxSkew": 1, "topologyKey": "zone", "whenUnsatisfiable": "DoNotSchedule", "matchLabelKeys": [key],
        "labelSelector": {"matchExpressions": [{"key": key, "operator": "Exists"}]}}])


INVALID = {
    "annotations": template({"container.apparmor.security.beta.kubernetes.io/typo": "strict",
                             "controller.kubernetes.io/pod-deletion-cost": "high",
                             "pod.beta.kubernetes.io/init-containers": "[]"}),
    "fields": template(dnsConfig={"searches": ["a_.example"]}, volumes=[
        {"name": "v", "ephemeral": {"volumeClaimTemplate": {
            "metadata": {"name": "x"}, "spec": {**CLAIM, "volumeMode": "Filesystem"}}}}]),
    "keys": spread("app")}


def collection(kind: str) -> str:
    group = "api" if kind.startswith(("Pod", "Replication")) else "apis/batch" if "Job" in kind else "apis/apps"
    return f"/{group}/v1/namespaces/default/{kind.lower()}s"


def workload(kind: str, name: str, pod: dict, **spec: object) -> dict:
    job = {"template": {**pod, "spec": {**pod["spec"], "restartPolicy": "Never"}}}
    body = {"Pod": pod, "PodTemplate": {"template": pod}, "Job": {"spec": job},
            "CronJob": {"spec": {"schedule": "@daily", "jobTemplate": {"spec": job}}},
            "ReplicationController": {"spec": {"template": pod}},
            }.get(kind, {"spec": {"selector": {"matchLabels": LABELS}, "template": pod, **spec}})
    return {**body, "metadata": {**body.get("metadata", {}), "name": name, "finalizers": ["test.example/hold"]}}


def extended(stored: dict, additions: dict) -> dict:
    """`stored` with the fields that only `additions` has."""
    for field, value in additions.items():
        if isinstance(value, dict) and field in stored:
            extended(stored[field], value)
        elif value is not None:
            stored.setdefault(field, value)
    return stored


class StoredWorkloadsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.cluster = Cluster(temporary_directory(self.addCleanup), 1, secure=True)
        self.addCleanup(self.cluster.stop)
        self.run_binary(released.binary(released.PREVIOUS))
        self.api = self.cluster.api()
        self.api.request("POST", CORE + "/serviceaccounts", {"metadata": {"name": "default"}})

    def run_binary(self, binary: str) -> None:
        self.cluster.stop()
        self.cluster.members[0].arguments[0] = binary
        self.cluster.start()

    def create(self, kind: str, name: str, pod: dict, **spec: object) -> tuple[str, str]:
        """Only release 1.1.0 accepted all of these, so they are added to a valid object through the etcd port."""
        valid_spec = {field: value for field, value in spec.items() if field == "replicas"}
        self.api.create(collection(kind), workload(kind, name, template(), **valid_spec))
        key = f"/registry/{'controller' if kind == 'ReplicationController' else kind.lower()}s/default/{name}"
        gateway = self.cluster.gateway()
        gateway.put(key, json.dumps(extended(json.loads(gateway.get(key)), workload(kind, name, pod, **spec))))
        return kind, name

    def assert_check_names(self, expected: list[tuple[str, str]]) -> None:
        for flags in ([], ["--data-dir", self.cluster.data_dir(0)]):
            done = pintle("upgrade", "check", *flags, env=self.cluster.environment(), check=False)
            self.assertCountEqual(re.findall(r"^(\w+) default/(.*)", done.stdout, re.M), expected, done.stdout)
            self.assertEqual(done.returncode, 1 if expected else 0, done.stderr)

    def test_the_check_names_workloads_before_the_upgrade(self) -> None:
        for kind in KINDS:
            self.create(kind, "valid", template())
        for number in range(100):  # the others are on a second page
            self.create("PodTemplate", f"a{number}", template())
        self.create("StatefulSet", "valid-claim", template(), volumeClaimTemplates=[{"metadata": {"name": "d"}, "spec": CLAIM}])
        self.create("ReplicaSet", "old", INVALID["keys"], replicas=0)
        self.api.patch(collection("ReplicaSet") + "/old", {"metadata": {"ownerReferences": [
            {"apiVersion": "apps/v1", "kind": "Deployment", "name": "valid", "uid": "1"}]}})
        self.assert_check_names([])

        selector = {"matchExpressions": [{"key": "disk", "operator": "In", "values": ["very fast"]}]}
        self.assert_check_names([
            *(self.create(kind, name, pod) for kind in KINDS for name, pod in INVALID.items()),
            self.create("Deployment", "hash", spread("pod-template-hash")),
            self.create("CronJob", "job-name", spread("job-name")),
            self.create("StatefulSet", "claim", template(),
                        volumeClaimTemplates=[{"metadata": {"name": "d"}, "spec": {**CLAIM, "selector": selector}}])])
        self.cluster.stop()
        self.assertEqual(pintle("upgrade", "check", env=self.cluster.environment(), check=False).returncode, 1)

    def test_the_check_fails_for_what_it_cannot_list(self) -> None:
        self.create("DaemonSet", "agent", INVALID["keys"])
        self.api.create(BINDINGS, {"metadata": {"name": "viewer"}, "roleRef": {"kind": "ClusterRole", "name": "view"},
                                   "subjects": [{"kind": "ServiceAccount", "namespace": "default", "name": "default"}]})
        token = self.api.create(CORE + "/serviceaccounts/default/token", {"spec": {}})["status"]["token"]
        self.api.wait_for(BINDINGS.replace("binding", "") + "/view", lambda role: role.get("rules"))
        kubeconfig = pathlib.Path(self.cluster.folder, "viewer")
        kubeconfig.write_text(json.dumps({
            "current-context": "a", "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
            "clusters": [{"name": "a", "cluster": {"server": self.api.url, "insecure-skip-tls-verify": True}}],
            "users": [{"name": "a", "user": {"token": token}}]}))
        done = pintle("upgrade", "check", f"--kubeconfig={kubeconfig}", check=False)
        self.assertIn("DaemonSet default/agent", done.stdout)
        self.assertIn("incomplete: this user may not list podtemplates", done.stderr)
        self.assertEqual(done.returncode, 1)

    def test_a_rollback_finds_the_stored_replica_set(self) -> None:
        path = collection("Deployment") + "/web"

        def reach(revision: str) -> None:
            self.api.wait_for(path, lambda web: revision in web["metadata"].get("annotations", {}).values())

        self.create("Deployment", "web", template(), replicas=0)
        self.create("ReplicaSet", "web-old", template(), replicas=0)
        self.api.patch(collection("ReplicaSet") + "/web-old", {"metadata": {"labels": LABELS}})  # to be adopted
        self.run_binary(BINARY)
        self.cluster.start_controllers()
        reach("1")
        for revision, pod in (("2", template(containers=[{"name": "c", "image": "typo"}])), ("3", template())):
            self.api.patch(path, {"spec": {"template": pod}})
            reach(revision)
        self.assertEqual(len(self.api.items(collection("ReplicaSet"))), 2)

    def test_no_new_rule_traps_a_stored_object(self) -> None:
        stored = [self.create(kind, name, pod) for kind in ("Pod", *KINDS) for name, pod in INVALID.items()]
        self.run_binary(BINARY)
        for kind, name in stored:
            with self.subTest(kind=kind, name=name):
                path = f"{collection(kind)}/{name}"
                self.api.must("PUT", path, self.api.get(path))
                self.assertEqual(self.api.patch(path, {"metadata": {"labels": {"new": "label"}}})["metadata"]["generation"], 1)
                if kind in SCALABLE:
                    self.api.patch(path + "/scale", {"spec": {"replicas": 3}})
                    self.api.patch(path, {"spec": {"template": {"spec": {"containers": [{"name": "c", "image": "j"}]}}}})
                if kind != "PodTemplate":
                    self.api.patch(path + "/status", {"status": {"active": [{"name": "j"}]} if kind == "CronJob" else {
                        "conditions": [{"type": "Seen", "status": "True"}]}})
                if kind == "Pod":
                    self.use_pod(path, name)
                self.api.delete(path + "?gracePeriodSeconds=0&propagationPolicy=Background")
                self.api.patch(path, {"metadata": {"finalizers": None}})
                self.assertEqual(self.api.status(path), 404)

    def use_pod(self, path: str, name: str) -> None:
        self.assertEqual(self.api.request("POST", collection("Pod"), workload("Pod", "new", INVALID[name]))[0], 422)
        self.api.create(path + "/binding", {"metadata": {"name": name}, "target": {"name": "node"}})
        self.api.patch(path, {"spec": {"activeDeadlineSeconds": 60}})
        self.api.patch(path + "/ephemeralcontainers", {"spec": {"ephemeralContainers": [{"name": "debug", "image": "i"}]}})
        self.api.create(path + "/eviction", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})
        self.assertIn("deletionTimestamp", self.api.get(path)["metadata"])


if __name__ == "__main__":
    main()
