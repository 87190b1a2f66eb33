"""Special cases of managedFields and of patches. The expected results are kube-apiserver's."""

import json
import os
from typing import Any

from tests.lib.api import BOXES, CORE, CRDS, box, box_crd
from tests.lib.cluster import ClusterTest
from tests.lib.etcd import encoded
from tests.lib.pki import certificate_request
from tests.lib.processes import main

MAPS = CORE + "/configmaps"
SETS = "/apis/apps/v1/namespaces/default/replicasets"
MAP = {"apiVersion": "v1", "kind": "ConfigMap"}
SCALE = {"apiVersion": "autoscaling/v1", "kind": "Scale"}
JSON_PATCH = {"Content-Type": "application/json-patch+json"}
WORKLOAD = {"selector": {"matchLabels": {"a": "b"}},
            "template": {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "i"}]}}}
LONG_AGO = "2020-02-02T00:00:00Z"
Json = dict[str, Any]


def entry(manager: str, key: str, **more: Any) -> Json:
    return {"manager": manager, "operation": "Update", "apiVersion": "v1", "time": LONG_AGO, "fieldsType": "FieldsV1",
            "fieldsV1": {"f:data": {"f:" + key: {}}}, **more}


def entries(value: Json) -> list[Json]:
    return value["metadata"].get("managedFields", [])


def fields(value: Json) -> Json:
    return {each["manager"]: each["fieldsV1"] for each in entries(value)}


class ManagedFields(ClusterTest):
    members = 1

    def setUp(self) -> None:
        self.api = self.cluster.api()
        self.name = self._testMethodName.replace("_", "-")
        self.map = f"{MAPS}/{self.name}"

    def create(self, path: str = MAPS, managers: list[Json] | None = None, **body: Any) -> Json:
        metadata = {"name": self.name, "managedFields": managers}
        return self.api.create(path + "?fieldManager=creator", {**body, "metadata": metadata})

    def apply(self, path: str, manager: str, body: Json, expected: int = 200) -> Json:
        status, value = self.api.request("PATCH", f"{path}?fieldManager={manager}", body,
                                         {"Content-Type": "application/apply-patch+yaml"})
        self.assertEqual(status, expected, value)
        return value

    def set_managers(self, *managers: Json) -> Json:
        return self.api.patch(self.map, {"metadata": {"managedFields": managers}})

    def test_a_large_object_loses_its_managers_unless_applied(self) -> None:
        data = {f"{i:0250}": "" for i in range(3500)}
        self.assertEqual(entries(self.create(data=data)), [])
        self.assertIn("too large", self.apply(self.map, "a", MAP, 413)["message"])
        self.api.delete(self.map)
        self.create(data={"a": "1"})
        self.assertEqual(entries(self.api.patch(self.map, {"data": data})), [])

    def test_a_create_keeps_the_managers_of_what_it_does_not_set(self) -> None:
        created = self.create(managers=[entry("taken", "a"), entry("kept", "b")], data={"a": "1"})
        self.assertEqual(list(fields(created)), ["kept", "creator"])

    def test_the_creator_owns_a_template_generation(self) -> None:
        created = self.create(SETS.replace("replica", "daemon"), spec=WORKLOAD)
        self.assertIn("f:deprecated.daemonset.template.generation", str(fields(created)))

    def test_sent_managers_are_normalized(self) -> None:
        self.create(data={"a": "1"})
        odd = {"f:metadata": {"f:ownerReferences": {'k:{ "uid": "u" }': {"f:name": {}}}}, "f:data": {".": {}}, "z:new": {}}
        self.assertEqual(
            entries(self.set_managers(entry("twice", "a"), entry("twice", "b"), entry("gone", "a", apiVersion="v7"),
                                      entry("empty", "a", fieldsV1=None), entry("odd", "", fieldsV1=odd))),
            [entry("odd", "", fieldsV1={"f:metadata": {"f:ownerReferences": {'k:{"uid":"u"}': {}}}, "f:data": {}}),
             entry("twice", "b")])

    def test_sent_updaters_are_capped(self) -> None:
        self.create(data={"a": "1"})
        capped = fields(self.set_managers(*(entry(name, name) for name in "bcdefghijklm")))
        self.assertEqual((len(capped), list(capped["ancient-changes"]["f:data"])), (10, ["f:b", "f:c", "f:d"]))
        managers = entries(self.set_managers(*(entry(name, name) for name in ("a", "aa", "ancient-changes", *"bcdefghi"))))
        self.assertEqual([each["manager"] for each in managers].count("ancient-changes"), 1)

    def test_an_apply_that_changes_nothing_sets_no_time(self) -> None:
        body = {**MAP, "data": {"a": "1"}}
        self.create(**body)
        before = self.set_managers(entry("one", "a", operation="Apply"), entry("two", "a", operation="Apply"))
        self.assertEqual(self.apply(self.map, "one", body), before)
        self.assertEqual([each.get("time") for each in entries(self.apply(self.map, "zed", body))], [None, LONG_AGO, LONG_AGO])

    def test_a_namespace_condition_without_a_time_has_null(self) -> None:
        change = {"status": {"conditions": [{"type": "Seen", "status": "True"}]}}
        first = self.api.patch(CORE + "/status", change)
        self.assertIsNone(first["status"]["conditions"][0]["lastTransitionTime"])
        self.assertEqual(self.api.patch(CORE + "/status", change), first)
        self.assertEqual(self.api.patch(CORE, {}), first)
        self.assertIn(b"Seen", self.api.response("GET", CORE, headers={"Accept": "application/vnd.kubernetes.protobuf"}).body)

    def test_an_apply_that_creates_needs_a_name(self) -> None:
        response = self.api.response("PATCH", f"{CORE}/secrets/{self.name}?fieldManager=m",
                                     {"apiVersion": "v1", "kind": "Secret"}, {"Content-Type": "application/apply-patch+yaml"})
        self.assertIn("name must be provided", response.text)

    def test_kubectl_takes_over_only_by_a_valid_last_configuration(self) -> None:
        key, path = "kubectl.kubernetes.io/last-applied-configuration", f"{CORE}/configmaps/{self.name}"
        last = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": self.name}, "data": {"run": "a"}}
        self.api.create(CORE + "/configmaps", last)
        for flaw, status in (({"kind": ""}, 409), ({"colour": "red"}, 409), ({}, 200)):
            self.api.patch(path, {"metadata": {"annotations": {key: json.dumps({**last, **flaw})}}})
            response = self.api.response("PATCH", path + "?fieldManager=kubectl", {**last, "data": {"run": "a&b"}},
                                         {"Content-Type": "application/apply-patch+yaml"})
            self.assertEqual(response.status, status, flaw)
        self.assertIn(r"a\u0026b", response.json["metadata"]["annotations"][key])

    def test_an_apply_names_its_kind(self) -> None:
        self.create()
        self.assertEqual(self.apply(self.map, "a", {"apiVersion": "v1"}, 400)["message"], "invalid object type: /v1, Kind=")

    def test_a_scale_has_the_managers_of_the_replicas(self) -> None:
        self.create(SETS, spec={"replicas": 2, **WORKLOAD})
        path = f"{SETS}/{self.name}"

        def scale(replicas: int) -> list[Json]:
            self.api.patch(path + "/scale?fieldManager=scaler", {"spec": {"replicas": replicas}})
            return [each for each in entries(self.api.get(path)) if "f:replicas" in each["fieldsV1"]["f:spec"]]

        five = {**SCALE, "spec": {"replicas": 5}}
        self.assertIn('"creator" using autoscaling/v1', self.apply(path + "/scale", "a", five, 409)["message"])
        self.assertEqual([(each["manager"], each["apiVersion"], each.get("time")) for each in scale(3)],
                         [("scaler", "apps/v1", None)])
        self.assertEqual((scale(0), scale(4)), ([], []))
        self.assertIn('"before-first-apply" with subresource', self.apply(path + "/scale", "a", five, 409)["message"])
        scale(0)
        self.apply(path + "/scale", "a", five)
        self.assertEqual(self.apply(path + "/scale", "a", SCALE)["spec"], {})

    def test_subresources_of_a_custom_resource(self) -> None:
        crd = box_crd()
        version = {**crd["spec"]["versions"][0],
                   "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
                   "subresources": {"status": {}, "scale": {"specReplicasPath": ".spec.n", "statusReplicasPath": ".status.n"}}}
        crd["spec"]["versions"] = [version, {**version, "name": "v2", "storage": False}]
        self.api.create(CRDS, crd)
        self.api.wait_for(BOXES)
        path = BOXES + "/b"
        owned = fields(self.apply(path, "a", box("b", n=3), 201))
        self.assertEqual(self.apply(path + "/scale", "s", SCALE)["spec"], {"replicas": 3})
        patched = self.api.patch(path.replace("v1", "v2") + "/status?fieldManager=s",
                                 {"metadata": {"labels": {"a": "b"}}, "spec": {"n": 4}, "status": {"n": 1}})
        self.assertEqual(fields(patched), {**owned, "s": {"f:status": {".": {}, "f:n": {}}}})

    def test_signers_and_approvers_own_only_their_part(self) -> None:
        path = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
        request = encoded(certificate_request("/CN=a", os.path.join(self.folder, "csr.key")))
        created = self.create(path, spec={"request": request, "signerName": "a.example/b", "usages": ["client auth"]})
        self.assertEqual(entries(created), [])
        body = {"apiVersion": created["apiVersion"], "kind": created["kind"],
                "status": {"conditions": [{"type": "Seen", "status": "True"}], "certificate": ""}}
        for part, expected in (("status", "f:certificate"), ("approval", "f:conditions")):
            self.assertEqual(list(fields(self.apply(f"{path}/{self.name}/{part}", part, body))[part]["f:status"]), [expected])

    def test_json_patches_follow_upstreams_library(self) -> None:
        self.create()
        self.api.patch(self.map, {"metadata": {"finalizers": ["x/a", "x/b"]}})
        at = "/metadata/finalizers"
        for operations, expected in (
                ([{"op": "add", "path": at + "/-3", "value": "x/c"}], "cab"),
                ([{"op": "add", "path": at + "/-4", "value": "x/c"}], 422),
                ([{"op": "move", "from": at + "/-2", "path": at + "/-1"}], "ba"),
                ([{"op": "replace", "path": at + "/+1", "value": "x/c"}], "ac"),
                ([{"op": "remove", "path": "ignored" + at + "/00"}], "b"),
                ([{"op": "remove", "path": at + "/-3"}], 422),
                ([{"op": "test", "path": "/data"}, {"op": "replace", "path": at}], ""),
                ([{"op": "copy", "from": "/absent", "path": at}], ""),
                ([{"op": "move", "from": "/absent", "path": at}], 422),
                ([{"op": "add", "path": "/data"}, {"op": "add", "path": "/data/a", "value": "1"}], 422),
                ([{"op": "add", "path": "", "value": self.api.get(self.map)}], 422),
                ([{"op": "add", "path": "/data", "value": 1}], 422),
                ([{"op": 1}], 400), ([1], 400), (b"null", "ab")):
            with self.subTest(operations):
                status, value = self.api.request("PATCH", self.map + "?dryRun=All", operations, JSON_PATCH)
                result = "".join(each[-1] for each in value["metadata"].get("finalizers", []))
                self.assertEqual(result if status == 200 else status, expected)

    def test_strict_validation_covers_the_patch_itself(self) -> None:
        self.create()
        for kind, body, status, message in (
                ("json-patch+json", b'[{"why":1,"op":"add","op":"add","path":"/x","value":1}]', 422,
                 'error: json patch unknown field "[0].why", json patch duplicate field "[0].op", unknown field "x"'),
                ("merge-patch+json", b'{"data":{"a":"1","a":"2"}}', 422, 'error: duplicate field "data.a"'),
                ("strategic-merge-patch+json", b'{"x":1}', 422, 'error: unknown field "x"'),
                ("apply-patch+yaml", b"apiVersion: v1\nkind: ConfigMap\nkind: ConfigMap", 400, "error strict decoding YAML")):
            with self.subTest(kind):
                response = self.api.response("PATCH", self.map + "?fieldValidation=Strict&fieldManager=a", body,
                                             {"Content-Type": "application/" + kind})
                self.assertEqual(response.status, status)
                self.assertIn(message, response.json["message"])


if __name__ == "__main__":
    main()
