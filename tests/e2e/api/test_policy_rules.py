"""Mutating policies, parameters and webhook responses. The expected results are kube-apiserver's."""

import base64
import json
import tempfile
from typing import Any

from tests.lib.api import BOXES, CORE, CRDS, box, box_crd
from tests.lib.cluster import ClusterTest
from tests.lib.http1 import Response
from tests.lib.https_server import HttpsServer
from tests.lib.processes import free_ports, main

GROUP = "/apis/admissionregistration.k8s.io/v1/"
MAPS = CORE + "/configmaps"
CLASSES = "/apis/scheduling.k8s.io/v1/priorityclasses"
MAP_KIND = {"apiVersion": "v1", "kind": "ConfigMap"}
NAME_HOST = "JSONPatch{op: 'add', path: '/spec/hostname', value: 'h'}"
Json = dict[str, Any]


def patch(*operations: str) -> Json:
    return {"patchType": "JSONPatch", "jsonPatch": {"expression": f"[{', '.join(operations)}]"}}


def applied(expression: str) -> Json:
    return {"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": expression}}


def append(value: str) -> Json:
    return patch(f"JSONPatch{{op: 'add', path: '/spec/containers/0/args/-', value: {value}}}")


def rule(resource: str) -> Json:
    return {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["*"], "resources": [resource]}


def warnings(response: Response) -> str:
    return "\n".join(response.headers.get_all("Warning") or [])


class PolicyRules(ClusterTest):
    members = 1

    def setUp(self) -> None:
        self.api = self.cluster.api()

    def add(self, path: str, name: str, labels: Json | None = None, **fields: Any) -> None:
        self.api.create(path, {"metadata": {"name": name, "labels": labels}, **fields})
        self.addCleanup(self.api.delete, f"{path}/{name}")

    def policy(self, kind: str, name: str, resource: str, spec: Json, binding: Json) -> None:
        self.add(f"{GROUP}{kind}admissionpolicies", name, spec={"matchConstraints": {"resourceRules": [rule(resource)]}, **spec})
        self.add(f"{GROUP}{kind}admissionpolicybindings", name, spec={"policyName": name, **binding})

    def mutate(self, *mutations: Json, name: str = "m", resource: str = "pods", binding: Json | None = None, **spec: Any) -> None:
        self.policy("mutating", name, resource, {"reinvocationPolicy": "Never", "mutations": mutations, **spec}, binding or {})

    def validate(self, check: str, name: str = "v", resource: str = "pods", binding: Json | None = None, **spec: Any) -> None:
        self.policy("validating", name, resource, {"validations": [{"expression": check}], **spec},
                    {"validationActions": ["Deny"], **(binding or {})})

    def webhook(self, operations: list[Any], policy: str = "Fail", **response: Any) -> None:
        server = HttpsServer(tempfile.mkdtemp(dir=self.folder), free_ports(1)[0])
        self.addCleanup(server.close)
        server.pages["/"] = lambda _, review: {**review, "response": {
            "uid": review["request"]["uid"], "allowed": True, "patchType": "JSONPatch",
            "patch": base64.b64encode(json.dumps(operations).encode()).decode(), **response}}
        self.add(GROUP + "mutatingwebhookconfigurations", "w", webhooks=[{
            "name": "w.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "failurePolicy": policy,
            "clientConfig": {"url": server.url, "caBundle": server.bundle()}, "rules": [rule("pods")]}])

    def send(self, path: str, body: Json) -> Response:
        return self.api.response("POST", path + "?dryRun=All", body)

    def pod(self, **metadata: Any) -> Response:
        return self.send(CORE + "/pods", {"metadata": {"name": "p", **metadata},
                                          "spec": {"containers": [{"name": "c", "image": "i", "args": ["run"]}]}})

    def spec(self) -> Json:
        return self.expect(self.pod(), 201)["spec"]

    def expect(self, response: Response, status: int, message: str = "") -> Json:
        self.assertEqual(response.status, status, response.text)
        self.assertIn(message, response.json.get("message", ""))
        return response.json

    def test_a_failed_test_undoes_only_its_own_mutation(self) -> None:
        self.mutate(patch(NAME_HOST, "JSONPatch{op: 'test', path: '/spec/subdomain', value: 's'}"), append("'later'"))
        spec = self.spec()
        self.assertEqual((spec.get("hostname"), spec["containers"][0]["args"]), (None, ["run", "later"]))

    def test_patches_find_empty_structs_and_take_whole_doubles(self) -> None:
        self.mutate(patch("JSONPatch{op: 'add', path: '/spec/containers/-1/resources/limits', value: {'cpu': '2'}}",
                          "JSONPatch{op: 'add', path: '/status/message', value: 'm'}",
                          "JSONPatch{op: 'add', path: '/spec/activeDeadlineSeconds', value: 1.5 * 4.0}"))
        self.assertEqual(self.spec()["activeDeadlineSeconds"], 6)

    def test_every_failed_mutation_is_a_cause(self) -> None:
        cases = {
            "JSON Patch: test operation does not apply: is missing path: /spec/os/name: missing value":
                patch("JSONPatch{op: 'test', path: '/spec/os/name', value: 'linux'}"),
            "Unable to access invalid index: 3": patch("JSONPatch{op: 'test', path: '/spec/containers/3', value: 1}"),
            "Unable to remove nonexistent key: os": patch("JSONPatch{op: 'remove', path: '/spec/os'}"),
            'add operation does not apply: doc is missing path: ""': patch("JSONPatch{op: 'add', value: 1}"),
            'unexpected type name "Object.os", expected "Object.spec.os"':
                patch("JSONPatch{op: 'add', path: '/spec', value: Object.spec{os: Object.os{}}}"),
            'unexpected type name "Object.volumes", expected "Object.spec.volumes"':
                applied("Object{spec: Object.spec{volumes: [Object.volumes{name: 'v'}]}}"),
            ".spec.colour: field not declared in schema": applied("Object{spec: Object.spec{colour: 'red'}}"),
            ".spec.hostname: expected string": applied("Object{spec: Object.spec{hostname: 1}}"),
            "atomic arrays, maps or structs: .spec.nodeSelector": applied("Object{spec: Object.spec{nodeSelector: {'a': 'b'}}}"),
            "atomic arrays, maps or structs: .spec.containers[0].args":
                applied("Object{spec: Object.spec{containers: [Object.spec.containers{name: 'c', args: ['x']}]}}"),
            'composited variable "x" fails to evaluate: no such key: nothing': append("variables.x")}
        self.mutate(*cases.values(), variables=[{"name": "x", "expression": "object.nothing"}])
        error = self.expect(self.pod(), 403)
        self.assertEqual(error["reason"], "Invalid")
        self.assertRegex(error["message"], "^policy 'm' with binding 'm' denied request: JSON Patch")
        for expected, cause in zip(cases, error["details"]["causes"], strict=True):
            self.assertIn(expected, cause["message"])

    def test_ignored_failures_leave_the_other_mutations(self) -> None:
        self.mutate(applied("Object{spec: Object.spec{hostname: 'h', colour: 'red'}}"),
                    applied("Object{kind: 'Other', spec: Object.spec{subdomain: 's'}}"), failurePolicy="Ignore")
        spec = self.spec()
        self.assertEqual((spec.get("hostname"), spec.get("subdomain")), (None, "s"))

    def test_a_patch_with_an_unknown_field_is_never_ignored(self) -> None:
        self.mutate(patch("JSONPatch{op: 'add', path: '/spec/colour', value: 'red'}"), failurePolicy="Ignore")
        self.expect(self.pod(), 500, 'strict decoding error: unknown field "spec.colour"')

    def test_custom_resources_are_merged_by_their_schema_and_pruned(self) -> None:
        crd = box_crd("size")
        crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"].update(
            free={"type": "object", "x-kubernetes-preserve-unknown-fields": True},
            tags={"type": "array", "items": {"type": "string"}})
        self.api.create(CRDS, crd)
        self.api.wait_for(BOXES)
        self.mutate(applied("Object{spec: Object.spec{free: Object.spec.free{list: [1]}}}"),
                    applied("Object{spec: Object.spec{tags: ['t']}}"),
                    patch("JSONPatch{op: 'add', path: '/spec/colour', value: 'red'}"), resource="boxes", failurePolicy="Ignore")
        self.assertEqual(self.expect(self.send(BOXES, box("b", size="s")), 201)["spec"], {"size": "s", "free": {"list": [1]}})

    def test_expressions_have_exact_types(self) -> None:
        for mutation, why in ((applied("Object.spec{}"), "Object but got Object.spec"), (patch("1"), r"list\(JSONPatch\)")):
            self.assertRaisesRegex(AssertionError, "must evaluate to " + why, self.mutate, mutation)
        self.mutate({"patchType": "JSONPatch", "jsonPatch": {"expression": f"has(object.spec.os) ? [] : [{NAME_HOST}]"}})

    def test_only_mutations_have_patch_types(self) -> None:
        for field in ("variables", "matchConditions"):
            spec: Json = {field: [{"name": "x", "expression": "has(Object{}.spec)"}]}
            self.assertRaisesRegex(AssertionError, "undeclared reference", self.mutate, patch(NAME_HOST), **spec)

    def test_a_value_may_be_optional_or_an_unset_part_of_a_patch(self) -> None:
        self.mutate(append("object.metadata.?name"), append(NAME_HOST + ".from"))
        self.assertEqual(self.spec()["containers"][0]["args"], ["run", "p", ""])

    def test_a_patch_of_the_kind_is_never_ignored(self) -> None:
        self.mutate(patch("JSONPatch{op: 'add', path: '/kind', value: 'Box'}"), failurePolicy="Ignore")
        self.expect(self.pod(), 500)

    def test_each_parameter_and_mutation_adds_a_cost_budget(self) -> None:
        costly = "object.metadata.annotations.a.contains(object.metadata.annotations.a)"  # 810,000 of 10 million
        for name in "abcdefghijklmn":
            self.add(MAPS, name, {"for": "v"})
        self.mutate(*[append(f"string({costly})")] * 14)
        self.validate(costly + " && params.metadata.name != 'n'", paramKind=MAP_KIND, failurePolicy="Ignore",
                      matchConditions=[{"name": "c", "expression": costly}],
                      binding={"paramRef": {"selector": {"matchLabels": {"for": "v"}}, "parameterNotFoundAction": "Deny"}})
        self.expect(self.pod(annotations={"a": "x" * 9000}), 422, "failed expression")

    def test_a_policy_is_reinvoked_after_its_own_mutation(self) -> None:
        self.mutate(append("'x'"), reinvocationPolicy="IfNeeded")
        self.assertEqual(self.spec()["containers"][0]["args"], ["run", "x", "x"])

    def test_only_parameters_of_the_first_pass_are_reinvoked(self) -> None:
        for name in ("early", "late"):
            self.add(MAPS, name, {"for": "m"})
        self.webhook([{"op": "add", "path": "/spec/hostname", "value": "h"}])
        self.mutate(append("params.metadata.name"), reinvocationPolicy="IfNeeded", paramKind=MAP_KIND,
                    matchConditions=[{"name": "c", "expression": "params.metadata.name == 'early' || has(object.spec.hostname)"}],
                    binding={"paramRef": {"selector": {"matchLabels": {"for": "m"}}, "parameterNotFoundAction": "Deny"}})
        self.assertEqual(self.spec()["containers"][0]["args"], ["run", "early", "early"])

    def test_selectors_do_not_see_what_another_policy_has_changed(self) -> None:
        self.mutate(applied("Object{metadata: Object.metadata{labels: {'new': 'yes'}}}"), name="a")
        self.mutate(patch(NAME_HOST), name="b", binding={"matchResources": {"objectSelector": {"matchLabels": {"new": "yes"}}}})
        self.assertNotIn("hostname", self.spec())

    def test_an_object_selector_matches_no_connect(self) -> None:
        selector = {"matchExpressions": [{"key": "k", "operator": "DoesNotExist"}]}
        self.add(CORE + "/pods", "idle", spec={"containers": [{"name": "c", "image": "i"}]})
        self.validate("false", resource="pods/portforward", binding={"matchResources": {"objectSelector": selector}})
        self.expect(self.api.response("POST", CORE + "/pods/idle/portforward"), 400)

    def test_mutations_do_not_see_a_clients_uid(self) -> None:
        self.mutate(append("object.metadata.?uid.orValue('none')"))
        self.assertEqual(self.pod(uid="mine").json["spec"]["containers"][0]["args"], ["run", "none"])

    def test_an_unknown_parameter_kind_fails_beyond_its_binding(self) -> None:
        broken: Json = {"paramKind": {"apiVersion": "v1", "kind": "Nothing"},
                        "binding": {"matchResources": {"objectSelector": {"matchLabels": {"a": "b"}}}}}
        why = " denied request: failed to configure policy: failed to find resource referenced by paramKind: '/v1, Kind=Nothing'"
        self.validate("true", **broken)
        self.expect(self.pod(), 422, "ValidatingAdmissionPolicy 'v'" + why)
        self.mutate(patch(NAME_HOST), **broken)
        self.assertEqual(self.expect(self.pod(), 403, 'policy "m"' + why)["reason"], "Forbidden")

    def test_parameters_must_fit_their_scope(self) -> None:
        every = {"selector": {}, "parameterNotFoundAction": "Allow"}
        self.validate("true", "a", "priorityclasses", {"paramRef": every}, paramKind={"apiVersion": "v1", "kind": "Secret"})
        self.expect(self.send(CLASSES, {"metadata": {"name": "c"}}), 422, "cannot use namespaced paramRef")
        self.validate("true", "b", "pods", {"paramRef": {**every, "namespace": "default"}},
                      paramKind={"apiVersion": "v1", "kind": "Node"})
        self.expect(self.pod(), 422, "paramRef.namespace must not be provided")

    def test_a_namespace_has_its_parameters_inside(self) -> None:
        self.add(CORE + "/secrets", "lock")
        self.validate("false", resource="namespaces", paramKind={"apiVersion": "v1", "kind": "Secret"},
                      binding={"paramRef": {"name": "lock", "parameterNotFoundAction": "Allow"}})
        self.expect(self.api.response("PATCH", CORE, {"metadata": {"labels": {"a": "b"}}}), 422, "failed expression")
        self.expect(self.send("/api/v1/namespaces", {"metadata": {"name": "other"}}), 201)

    def test_policies_warn_after_a_denial(self) -> None:
        self.validate("true", "a", matchConditions=[{"name": name, "expression": f"object.{name} == 1"} for name in "xy"])
        self.validate("false", "b", binding={"validationActions": ["Warn"]})
        response = self.pod()
        self.expect(response, 422, "no such key: x, expression 'object.y == 1' resulted in error: no such key: y]")
        self.assertIn("with binding 'b'", warnings(response))

    def test_a_denying_webhook_warns(self) -> None:
        self.webhook([], allowed=False, warnings=["", "mind the gap"])
        response = self.pod()
        self.assertEqual((response.status, warnings(response)), (400, '299 - "mind the gap"'))

    def test_a_webhooks_malformed_patch_is_a_failed_call(self) -> None:
        self.webhook(["add"], "Ignore")
        self.expect(self.pod(), 201)

    def test_a_webhooks_failed_test_is_an_error(self) -> None:
        self.webhook([{"op": "test", "path": "/kind", "value": "Box"}], "Ignore")
        self.expect(self.pod(), 500, "testing value /kind failed")

    def test_metadata_is_repaired_after_a_webhook(self) -> None:
        owner = {**MAP_KIND, "name": "o", "uid": "u"}
        self.webhook([{"op": "remove", "path": "/metadata/managedFields/0/fieldsType"},
                      {"op": "add", "path": "/metadata/ownerReferences/-1", "value": owner}])
        response = self.pod(ownerReferences=[owner, owner])
        metadata = self.expect(response, 201)["metadata"]
        self.assertEqual((metadata["ownerReferences"], metadata["managedFields"][0]["fieldsType"]), ([owner], "FieldsV1"))
        self.assertRegex(warnings(response), "entries; .*: u.\n.*missing fieldsType in .* entry 0.\n.*entries after mutating")


if __name__ == "__main__":
    main()
