"""ResourceQuota's limitedResources: what they match may be used only in a namespace whose quota covers it."""

import unittest

from tests.lib.api_server import CONFIG, ApiServer
from tests.lib.deadline import wait_for
from tests.lib.processes import main

CRITICAL = {"scopeName": "PriorityClass", "operator": "In", "values": ["system-cluster-critical"]}
GOLD = "gold.storageclass.storage.k8s.io/requests.storage"


def pod(priority_class):
    return "pods", {"priorityClassName": priority_class, "containers": [{"name": "c", "image": "i"}]}


def claim(storage_class):
    return "persistentvolumeclaims", {"storageClassName": storage_class, "accessModes": ["ReadWriteOnce"],
                                      "resources": {"requests": {"storage": "1Gi"}}}


class LimitedResources(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.api = cls.enterClassContext(ApiServer())
        cls.api.start("--admission-control-config-file=" + cls.api.admission_config("ResourceQuota", {
            "apiVersion": CONFIG, "kind": "ResourceQuotaConfiguration", "limitedResources": [
                {"resource": "pods", "matchScopes": [CRITICAL]},
                {"resource": "persistentvolumeclaims", "matchContains": ["gold.storageclass.storage.k8s.io/requests"]}]}))

    def setUp(self):
        name = self.api.create("/api/v1/namespaces", {"metadata": {"generateName": "n"}})["metadata"]["name"]
        self.namespace = "/api/v1/namespaces/" + name

    def refusal(self, plural, spec):
        """None: the object is admitted. The status is not compared, since upstream returns 500 for a scope."""
        status, body = self.api.request("POST", f"{self.namespace}/{plural}?dryRun=All",
                                        {"metadata": {"name": "a"}, "spec": spec})
        return None if status == 201 else body["message"].rpartition("is forbidden: ")[2]

    def add_quota(self, name, hard, **spec):
        """Also writes the status, as kube-controller-manager would."""
        self.api.create(self.namespace + "/resourcequotas", {"metadata": {"name": name}, "spec": {"hard": hard, **spec}})
        self.assertEqual(200, self.api.request("PATCH", f"{self.namespace}/resourcequotas/{name}/status",
                                               {"status": {"hard": hard, "used": dict.fromkeys(hard, "0")}})[0])

    def test_a_scope_needs_a_quota_with_that_scope(self):
        critical = pod("system-cluster-critical")
        refusal = "insufficient quota to match these scopes: [{PriorityClass In [system-cluster-critical]}]"
        self.assertEqual((self.refusal(*pod("")), self.refusal(*critical)), (None, refusal))
        self.add_quota("all", {"pods": "5"})
        self.assertEqual(self.refusal(*critical), refusal)
        self.add_quota("critical", {"pods": "5"}, scopeSelector={"matchExpressions": [CRITICAL]})
        wait_for("the quota to count", lambda: self.refusal(*critical) is None)

    def test_a_resource_needs_a_quota_that_names_it(self):
        refusal = "insufficient quota to consume: " + GOLD
        self.assertEqual((self.refusal(*claim("silver")), self.refusal(*claim("gold"))), (None, refusal))
        self.add_quota("all", {"requests.storage": "5Gi"})
        self.assertEqual(self.refusal(*claim("gold")), refusal)
        self.add_quota("gold", {GOLD: "5Gi"})
        wait_for("the quota to count", lambda: self.refusal(*claim("gold")) is None)


if __name__ == "__main__":
    main()
