"""Custom resources as an operator's users meet them: a definition, and objects of it, with a real kubectl on three members."""

import json

from tests.lib.api import CRDS
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import DEADLINE
from tests.lib.processes import main

BACKUPS = "/apis/storage.example.com/v1/namespaces/default/backups"
DEFINITION = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: backups.storage.example.com}
spec:
  group: storage.example.com
  scope: Namespaced
  names: {plural: backups, kind: Backup, shortNames: [bk], categories: [all]}
  versions:
  - name: v1
    served: true
    storage: true
    subresources:
      status: {}
      scale: {specReplicasPath: .spec.copies, statusReplicasPath: .status.copies}
    additionalPrinterColumns:
    - {name: Schedule, type: string, jsonPath: .spec.schedule}
    - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
    - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            required: [schedule]
            x-kubernetes-validations:
            - {rule: "self.copies <= 5 || self.target.startsWith('s3://')", message: more than five copies need a bucket}
            properties:
              schedule: {type: string, description: When to run., pattern: '^\\S+ \\S+$'}
              target: {type: string, default: /backup}
              copies: {type: integer, minimum: 1, default: 1, enum: [1, 2, 5, 10]}
          status:
            type: object
            x-kubernetes-preserve-unknown-fields: true
"""


def backup(name, **spec):
    return json.dumps({"apiVersion": "storage.example.com/v1", "kind": "Backup", "metadata": {"name": name},
                       "spec": {"schedule": "0 4", **spec}})


class CustomResources(ClusterTest):
    members = 3

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.kubectl("apply", "-f", "-", stdin=DEFINITION)
        cls.api = cls.cluster.api()
        for member in range(3):
            cls.cluster.api(member).wait_for(BACKUPS)

    def kubectl(self, *arguments, **options):
        return self.cluster.kubectl(*arguments, **options)

    def test_established_and_described(self):
        self.kubectl("wait", "--for=condition=established", "crd/backups.storage.example.com", f"--timeout={DEADLINE}s")
        self.assertIn("When to run.", self.kubectl("explain", "backup.spec.schedule").stdout)
        self.assertIn("bk", self.kubectl("api-resources", "--api-group=storage.example.com").stdout)

    def test_life_of_an_object(self):
        self.kubectl("apply", "-f", "-", stdin=backup("nightly"))
        self.cluster.api(1).patch(BACKUPS + "/nightly", {"metadata": {"labels": {"tier": "gold"}}})
        lines = self.kubectl("get", "bk", "-l", "tier=gold", member=2).stdout.splitlines()
        self.assertEqual(lines[0].split(), ["NAME", "SCHEDULE", "READY", "AGE"])
        self.assertTrue(lines[1].startswith("nightly"))
        self.assertIn("unchanged", self.kubectl("apply", "-f", "-", stdin=backup("nightly")).stdout)
        self.kubectl("scale", "bk/nightly", "--replicas=2")
        found = self.api.get(BACKUPS + "/nightly")
        self.assertEqual(found["spec"], {"schedule": "0 4", "target": "/backup", "copies": 2})
        self.assertEqual(found["metadata"]["generation"], 2)
        self.kubectl("delete", "bk", "nightly")

    def test_what_does_not_fit_is_refused(self):
        done = self.kubectl("apply", "-f", "-", stdin=backup("b", copies=3), check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn('spec.copies: Unsupported value: 3: supported values: "1", "2", "5", "10"', done.stderr)
        status, rejection = self.api.request("POST", BACKUPS, backup("b", copies=10))
        self.assertEqual(status, 422)
        self.assertIn("more than five copies need a bucket", rejection["message"])
        self.api.create(BACKUPS, backup("b", copies=10, target="s3://x"))
        self.api.delete(BACKUPS + "/b")

    def define_pools(self, group, scale):
        self.api.create(CRDS, {"metadata": {"name": f"pools.{group}"}, "spec": {
            "group": group, "scope": "Cluster", "names": {"plural": "pools", "kind": "Pool"},
            "versions": [{"name": "v1", "served": True, "storage": True, "subresources": {"scale": scale},
                          "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}})
        pools = f"/apis/{group}/v1/pools"
        self.api.wait_for(pools)
        return pools

    def test_a_patch_of_scale_that_names_no_replicas_stores_none(self):
        pools = self.define_pools("none.example.com", {"specReplicasPath": ".spec.a.size", "statusReplicasPath": ".status.size"})
        merge, by_json, apply = "merge-patch+json", "json-patch+json", "apply-patch+yaml"
        scale = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": "p"}}
        for method, media, body, stored in (
                ("PATCH", merge, {"metadata": {"annotations": {"a": "b"}}}, None), ("PATCH", merge, {"spec": {}}, None),
                ("PATCH", by_json, [], None), ("PATCH", apply, scale, None), ("PATCH", merge, {"spec": {"replicas": 0}}, 0),
                ("PATCH", by_json, [{"op": "replace", "path": "/spec/replicas", "value": 2}], 2),
                ("PATCH", apply, {**scale, "spec": {"replicas": 0}}, 0), ("PUT", "json", scale, 0)):
            with self.subTest(media=media, body=body):
                self.api.create(pools, {"apiVersion": "none.example.com/v1", "kind": "Pool", "metadata": {"name": "p"}})
                read = self.api.request("GET", pools + "/p/scale")
                written = self.api.request(method, pools + "/p/scale?fieldManager=m", body, {"Content-Type": "application/" + media})
                spec = self.api.get(pools + "/p").get("spec")
                self.api.delete(pools + "/p")
                self.assertEqual((written[0], spec), (400, None) if stored is None else (200, {"a": {"size": stored}}))
                if stored is None:
                    self.assertEqual(written[1]["message"], 'the spec replicas field ".spec.a.size" cannot be empty')
                self.assertEqual((read[0], read[1]["message"]),
                                 (500, 'Internal error occurred: the spec replicas field ".spec.a.size" does not exist'))

    def test_only_a_dot_has_a_meaning_in_the_paths_of_scale(self):
        for number, name in enumerate(("$n", "a b", "n[0]", "n[")):
            group = f"scale{number}.example.com"
            paths = {"specReplicasPath": f".spec.{name}", "statusReplicasPath": f".status.{name}",
                     "labelSelectorPath": f".status.pods.{name}"}
            pools = self.define_pools(group, paths)
            self.api.create(pools, {"apiVersion": f"{group}/v1", "kind": "Pool", "metadata": {"name": "p"}, "spec": {name: 2},
                                    "status": {name: 1, "pods": {name: "a=b"}}})
            scale = self.api.get(pools + "/p/scale")
            self.assertEqual((scale["spec"], scale["status"]), ({"replicas": 2}, {"replicas": 1, "selector": "a=b"}))
            self.api.patch(pools + "/p/scale", {"spec": {"replicas": 5}})
            self.assertEqual(self.api.get(pools + "/p")["spec"], {name: 5})

    def test_a_deleted_definition_takes_its_objects_along(self):
        other = DEFINITION.replace("backups", "copies").replace("Backup", "Copy").replace("[bk]", "[cp]")
        copies = BACKUPS.replace("backups", "copies")

        def define():
            self.api.must("POST", CRDS, other, {"Content-Type": "application/yaml"})
            return self.api.wait_for(copies)["items"]
        define()
        self.api.create(copies, backup("c").replace("Backup", "Copy"))
        self.kubectl("delete", "crd", "copies.storage.example.com")
        self.assertEqual(self.api.status(copies), 404)
        self.assertEqual(define(), [])


if __name__ == "__main__":
    main()
