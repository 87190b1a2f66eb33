"""CRDs, custom objects and policies that were stored under other rules than today's."""

import json
from typing import Any

from tests.lib.api import BOXES, CRDS, box, box_crd, has_condition
from tests.lib.cluster import ClusterTest
from tests.lib.processes import main

CRD = CRDS + "/boxes.t.example"
ADMISSION = "/apis/admissionregistration.k8s.io/v1/"
LABEL = {"metadata": {"labels": {"a": "b"}}}


def version(name: str = "v1", **fields: dict[str, Any]) -> dict[str, Any]:
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": fields}}}
    return {"name": name, "served": True, "storage": name == "v1", "schema": {"openAPIV3Schema": schema}}


def text(rule: str, **more: str) -> dict[str, Any]:
    return {"type": "string", "maxLength": 9, "x-kubernetes-validations": [{"rule": rule}], **more}


class StoredDefinitions(ClusterTest):
    members = 1

    def setUp(self) -> None:
        self.api = self.cluster.api()

    def tearDown(self) -> None:
        self.api.request("PATCH", BOXES + "/a", {"metadata": {"finalizers": None}})
        self.api.delete(CRD)
        self.api.wait_gone(CRD)

    def define(self, **fields: dict[str, Any]) -> dict[str, Any]:
        crd = box_crd()
        crd["spec"]["versions"] = [version(**fields)]
        self.api.create(CRDS, crd)
        return self.api.wait_for(CRD, lambda stored: has_condition(stored, "Established"))

    def change(self, *versions: dict[str, Any]) -> int:
        return self.api.request("PATCH", CRD, {"spec": {"versions": versions}})[0]

    def store(self, collection: str, value: dict[str, Any]) -> None:
        """Without validation, as an earlier release did."""
        del value["metadata"]["resourceVersion"]
        self.cluster.gateway().put(f"/registry/{collection}/{value['metadata']['name']}",
                                   json.dumps(value, separators=(",", ":")))

    def warning(self, patch: dict[str, Any]) -> str:
        response = self.api.response("PATCH", BOXES + "/a", patch)
        self.assertEqual(response.status, 200, response.value)
        return response.headers.get("Warning", "")

    def test_objects_that_outlive_their_crd_get_the_next_schema(self) -> None:
        self.define(lid={"type": "string"})
        self.api.create(BOXES, box("a", lid="on"))
        self.api.patch(BOXES + "/a", {"metadata": {"finalizers": ["t.example/hold"]}})
        self.api.delete(CRD)
        self.api.patch(CRD, {"metadata": {"finalizers": None}})
        self.api.wait_gone(CRD)
        self.define(color={"type": "string", "default": "red"})
        self.assertEqual(self.api.get(BOXES + "/a")["spec"], {"color": "red"})
        self.assertEqual(self.api.items(BOXES)[0]["spec"], {"color": "red"})

    def test_stored_error_of_a_schema_is_excused_and_hides_no_other(self) -> None:
        crd, invalid = self.define(), text("self != oldSelf", default="x")
        self.assertEqual(self.change(version(lid=invalid)), 422)
        crd["spec"]["versions"] = [version(lid=invalid)]
        self.store("apiextensions.k8s.io/customresourcedefinitions", crd)
        self.api.patch(CRD, LABEL)
        self.assertEqual(self.api.create(BOXES, box("a"))["spec"], {"lid": "x"})
        self.assertEqual(self.change(version(lid=invalid, color=text("nothing"))), 422)
        self.assertEqual(self.change(version("v2"), version(lid=invalid, color=text("true"))), 200)

    def test_stored_policy_that_names_deletions_keeps_working(self) -> None:
        self.define()
        rule = {"operations": ["CREATE"], "apiGroups": ["t.example"], "apiVersions": ["*"], "resources": ["*"],
                "resourceNames": ["marked"]}
        patch = {"expression": "[JSONPatch{op: 'add', path: '/metadata/labels', value: {'a': 'b'}}]"}
        policy = self.api.create(ADMISSION + "mutatingadmissionpolicies", {"metadata": {"name": "p"}, "spec": {
            "matchConstraints": {"resourceRules": [rule]}, "reinvocationPolicy": "Never",
            "mutations": [{"patchType": "JSONPatch", "jsonPatch": patch}]}})
        policy["spec"]["matchConstraints"]["resourceRules"][0]["operations"].append("DELETE")
        self.assertEqual(self.api.request("PUT", ADMISSION + "mutatingadmissionpolicies/p", policy)[0], 422)
        self.store("mutatingadmissionpolicies", policy)
        self.api.patch(ADMISSION + "mutatingadmissionpolicies/p", {"spec": {"failurePolicy": "Ignore"}})
        self.api.create(ADMISSION + "mutatingadmissionpolicybindings", {"metadata": {"name": "p"}, "spec": {"policyName": "p"}})
        self.assertEqual(self.api.create(BOXES, box("marked"))["metadata"]["labels"], {"a": "b"})

    def test_stored_values_outside_their_format_are_excused(self) -> None:
        self.define(sizes={"type": "array", "items": {"type": "integer", "format": "int32"}},
                    names={"type": "array", "items": {"type": "string", "format": "k8s-short-name"}})
        self.store("t.example/boxes/default", self.api.create(BOXES, box("a")) | {"spec": {"sizes": [2**31], "names": ["a.b"]}})
        self.api.patch(BOXES + "/a", {"spec": {"sizes": [2**31 - 1, 2**31], "names": ["c", "a.b"]}})
        for spec in ({"sizes": [2**31, 2**31]}, {"names": ["a.c"]}):
            self.assertEqual(self.api.request("PATCH", BOXES + "/a", {"spec": spec})[0], 422, spec)

    def test_warnings_name_new_finalizers_and_excused_rules(self) -> None:
        self.define(lid=text("true"))
        self.api.create(BOXES, box("a", lid="off"))
        self.assertIn("prefer a domain-qualified finalizer name", self.warning({"metadata": {"finalizers": ["hold"]}}))
        self.assertEqual(self.change(version(lid=text("self == 'on'"))), 200)
        self.assertIn(r"""Invalid value: \"off\": failed rule: self == 'on'""", self.warning(LABEL))
        self.assertEqual(self.warning({"spec": {"lid": "on"}}), "")

    def test_crd_that_preserves_unknown_fields_is_not_structural(self) -> None:
        crd = self.define()
        crd["spec"]["preserveUnknownFields"] = True
        self.store("apiextensions.k8s.io/customresourcedefinitions", crd)
        self.assertTrue(has_condition(self.api.patch(CRD, LABEL), "NonStructuralSchema"))
        self.assertFalse(has_condition(self.api.patch(CRD, {"spec": {"preserveUnknownFields": False}}), "NonStructuralSchema"))

    def test_rules_for_the_items_of_an_object_cannot_run(self) -> None:
        self.define(lids={"type": "array", "items": text("true")})
        self.api.create(BOXES, box("a", lids=["on"]))
        self.assertEqual(self.change(version(lids={"type": "object", "items": text("true")})), 200)
        self.assertIn("rule compiler initialization error", self.api.request("PATCH", BOXES + "/a", LABEL)[1]["message"])
        self.api.patch(BOXES + "/a", {"spec": {"lids": None}})

    def test_established_crd_rejects_an_invalid_ca_bundle(self) -> None:
        self.define()
        client = {"service": {"namespace": "n", "name": "s"}, "caBundle": "Cg=="}
        webhook = {"conversionReviewVersions": ["v1"], "clientConfig": client}
        _, error = self.api.request("PATCH", CRD, {"spec": {"conversion": {"strategy": "Webhook", "webhook": webhook}}})
        self.assertIn("caBundle: Invalid value", error["message"])


if __name__ == "__main__":
    main()
