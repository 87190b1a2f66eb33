"""Policies and webhooks from files (staticManifestsDir). Upstream has them since 1.36, behind a gate."""

import json
import os
import unittest

from tests.e2e.security.review_webhooks import ReviewWebhooks
from tests.lib.api import CORE
from tests.lib.api_server import CONFIG, ApiServer
from tests.lib.deadline import wait_for
from tests.lib.processes import main

GROUP = "admissionregistration.k8s.io"
MAPS, POLICIES = CORE + "/configmaps", f"/apis/{GROUP}/v1/validatingadmissionpolicies"
NAME = "guard.static.k8s.io"
RULES = [{"apiGroups": ["", GROUP], "apiVersions": ["v1"], "resources": ["configmaps", "validatingadmissionpolicies"],
          "operations": ["CREATE"]}]


def manifest(kind, name=NAME, **fields):
    return {"apiVersion": GROUP + "/v1", "kind": kind, "metadata": {"name": name}, **fields}


def policy(forbidden, name=NAME):
    return manifest("ValidatingAdmissionPolicy", name, spec={
        "matchConstraints": {"resourceRules": RULES}, "validations": [{"expression": f"object.metadata.name != '{forbidden}'"}]})


BINDING = manifest("ValidatingAdmissionPolicyBinding", spec={"policyName": NAME, "validationActions": ["Deny"]})


class StaticAdmission(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        os.mkdir(self.api.directory + "/manifests")

    def write(self, *documents):
        self.api.write("manifests/guard.yaml", "\n---\n".join(map(json.dumps, documents)))

    def start(self, plugin="ValidatingAdmissionPolicy", kind="ValidatingAdmissionPolicyConfiguration"):
        self.api.start("--feature-gates=ManifestBasedAdmissionControlConfig=true",
                       "--admission-control-config-file=" + self.api.admission_config(plugin, {
                           "apiVersion": CONFIG, "kind": kind, "staticManifestsDir": self.api.directory + "/manifests"}))

    def status(self, name):
        return self.api.request("POST", MAPS + "?dryRun=All", {"metadata": {"name": name}})[0]

    def test_a_policy_guards_policies_too_and_follows_its_file(self):
        self.write(policy("a"), BINDING)
        self.start()
        self.assertEqual([self.status("a"), self.status("b")], [422, 201])
        self.assertEqual([self.api.request("POST", POLICIES, policy("x", name))[0] for name in ("a", "b", NAME)], [422, 201, 422])
        self.write(policy("b"), BINDING)
        wait_for("the reload", lambda: [self.status("a"), self.status("b")] == [201, 422])
        self.write(BINDING)
        self.api.wait_for_log("does not exist in the manifest directory")
        self.assertEqual(self.status("b"), 422)

    def test_a_webhook_is_called(self):
        hooks = ReviewWebhooks(self.api)
        hooks.pages["/admit"] = lambda _, review: {**review, "request": None, "response": {
            "uid": review["request"]["uid"], "allowed": review["request"]["name"] != "a"}}
        self.write(manifest("ValidatingWebhookConfiguration", webhooks=[{
            "name": "a.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "rules": RULES,
            "clientConfig": {"url": hooks.url + "/admit", "caBundle": hooks.bundle()}}]))
        self.start("ValidatingAdmissionWebhook", "WebhookAdmissionConfiguration")
        self.assertEqual([self.status("a"), self.status("b")], [400, 201])

    def test_a_mutating_policy_runs_and_is_validated_as_in_the_api(self):
        def write(rule=None, selector=None, patch="[JSONPatch{op: 'add', path: '/immutable', value: true}]"):
            self.write(manifest("MutatingAdmissionPolicyBinding", spec={"policyName": NAME}),
                       manifest("MutatingAdmissionPolicy", spec={
                "matchConstraints": {"resourceRules": [RULES[0] | (rule or {})], "objectSelector": selector or {}},
                "reinvocationPolicy": "Never", "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": patch}}]}))
        write()
        self.start("MutatingAdmissionPolicy", "MutatingAdmissionPolicyConfiguration")
        for number, invalid in enumerate((
                {"rule": {"operations": ["CREATE", "DELETE"]}}, {"patch": "[dyn(JSONPatch{op: 'remove', path: '/data'})]"},
                {"selector": {"matchExpressions": [{"key": "team", "operator": "NotIn", "values": ["dev-*"]}]}}), 1):
            write(**invalid)
            self.api.wait_for_log("error loading", number)
        self.assertTrue(self.api.create(MAPS, {"metadata": {"name": "a"}})["immutable"])

    def test_a_syntax_error_has_its_line_in_the_file(self):
        self.api.write("manifests/guard.yaml", json.dumps(BINDING) + "\n---\n# a policy\nkind: 'a\n")
        with self.assertRaisesRegex(AssertionError, "guard.yaml: line 4: "):
            self.start()

    def test_a_bad_manifest_stops_the_start(self):
        self.write(policy("a", "guard"))
        with self.assertRaisesRegex(AssertionError, "must have a name ending with"):
            self.start()


if __name__ == "__main__":
    main()
