"""The request limits of docs/kubernetes-api.md, just below and past each, on a member whose memory is capped."""

import json
import resource

from tests.lib.api import CRDS
from tests.lib.cluster import ClusterTest
from tests.lib.processes import main

MEMORY_CAP = 1 << 30
DEFAULT = "/api/v1/namespaces/default/"
POLICIES = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"
JSON_PATCH = "application/json-patch+json"


def nested(depth):
    return {"a": nested(depth - 1)} if depth > 1 else {}


class Limits(ClusterTest):
    members = 1

    def setUp(self):
        resource.prlimit(self.cluster.members[0].pid(), resource.RLIMIT_DATA, (MEMORY_CAP, MEMORY_CAP))

    def tearDown(self):
        self.assertEqual(self.cluster.api().status("/livez"), 200)

    def expect(self, status, method, path, body=None, content_type="application/json"):
        data = body if body is None or isinstance(body, bytes) else json.dumps(body, separators=(",", ":")).encode()
        response = self.cluster.api().response(method, path, data, {"Content-Type": content_type})
        self.assertEqual(response.status, status, response.body[:300])
        return response.body

    def try_create(self, status, path, **fields):
        return self.expect(status, "POST", path + "?dryRun=All", {"metadata": {"name": "x"}, **fields})

    def define(self, plural, schema):
        self.expect(201, "POST", CRDS, {"metadata": {"name": plural + ".example.com"}, "spec": {
            "group": "example.com", "scope": "Cluster", "names": {"plural": plural, "kind": plural.title()[:-1]},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": {
                "openAPIV3Schema": {"type": "object", "properties": {"spec": schema}}}}]}})
        return "/apis/example.com/v1/" + plural

    def test_body_size(self):
        body = b'{"metadata":{"name":"x"}}'
        self.expect(201, "POST", DEFAULT + "configmaps?dryRun=All", body.ljust(3 << 20))
        self.expect(413, "POST", DEFAULT + "configmaps?dryRun=All", body.ljust((3 << 20) + 1))

    def test_depth(self):
        self.try_create(201, DEFAULT + "configmaps", unknown=nested(99))
        self.try_create(400, DEFAULT + "configmaps", unknown=nested(100))
        trees = self.define("trees", {"type": "object", "x-kubernetes-preserve-unknown-fields": True})
        self.try_create(201, trees, spec=nested(94))
        self.try_create(400, trees, spec=nested(95))

    def test_objects_in_lists(self):
        self.try_create(201, POLICIES, spec={"ingress": [{}] * 50_000})
        self.try_create(413, POLICIES, spec={"ingress": [{}] * 50_001})
        self.try_create(413, DEFAULT + "pods", spec={"containers": [{}] * 1_000_000})

    def test_validation_errors(self):
        body = self.try_create(422, DEFAULT + "pods", spec={"containers": [{}] * 49_000})
        self.assertLessEqual(len(json.loads(body)["details"]["causes"]), 1001)

    def test_long_lists_are_updated(self):
        """Comparing every element with every old one would take many minutes."""
        names = [f"n{i}" for i in range(40_000)]
        pod = {"metadata": {"name": "long"}, "spec": {"containers": [{"name": "c", "image": "i"}],
                                                      "tolerations": [{"key": name} for name in names]}}
        self.expect(201, "POST", DEFAULT + "pods", pod)
        self.expect(200, "PATCH", DEFAULT + "pods/long", {"metadata": {"labels": {"a": "b"}}}, "application/merge-patch+json")
        self.try_create(422, DEFAULT + "resourcequotas", spec={"scopes": names})

    def test_json_patch(self):
        self.expect(201, "POST", DEFAULT + "configmaps", {"metadata": {"name": "patched"}, "data": {"a": "x" * 100_000}})
        url = DEFAULT + "configmaps/patched?dryRun=All"
        test = {"op": "test", "path": "/metadata/name", "value": "patched"}
        self.expect(200, "PATCH", url, [test] * 10_000, JSON_PATCH)
        self.expect(413, "PATCH", url, [test] * 10_001, JSON_PATCH)
        copy = {"op": "copy", "from": "/data/a", "path": "/data/b"}
        self.expect(200, "PATCH", url, [copy] * 31, JSON_PATCH)
        self.expect(422, "PATCH", url, [copy] * 32, JSON_PATCH)

    def test_defaults_of_a_custom_object(self):
        item = {"type": "object", "properties": {"text": {"type": "string", "default": "x" * 100_000}}}
        lists = self.define("lists", {"type": "array", "items": item})
        self.try_create(201, lists, spec=[{}] * 160)
        self.try_create(422, lists, spec=[{}] * 170)
        self.try_create(422, lists, spec=[{}] * 500_000)

    def test_values_built_by_cel(self):
        rule = "self.replace('a', self).size() > 0"
        texts = self.define("texts", {"type": "string", "maxLength": 12000, "x-kubernetes-validations": [{"rule": rule}]})
        self.try_create(201, texts, spec="a" * 2000)
        self.try_create(422, texts, spec="a" * 12000)


if __name__ == "__main__":
    main()
