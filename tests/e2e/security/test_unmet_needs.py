"""A verdict that was reached without a key, a conversion or a review is never final, and leaves no trace."""

import concurrent.futures
import threading
import unittest
from typing import Any

from tests.e2e.security.grpc_peers import KmsPlugin
from tests.e2e.security.review_webhooks import RBAC, ReviewWebhooks
from tests.lib.api import BINDINGS, BOXES, CORE, CRDS, box, box_crd
from tests.lib.api_server import CONFIG, ApiServer
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import encoded
from tests.lib.pki import certificate_request
from tests.lib.processes import main

ADMISSION = "/apis/admissionregistration.k8s.io/v1/"
ROLE_BINDINGS = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings"
MAPS, SECRETS = CORE + "/configmaps", CORE + "/secrets"
LOST = "k8s:enc:aesgcm:v1:retired:0123456789"
RULES = [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"], "operations": ["CREATE"]}]
ROBOT_MAY = "authorizer.serviceAccount('default', 'robot').group('').resource('pods').namespace('default').check('get').allowed()"


def named(name: str, **more: Any) -> dict[str, Any]:
    return {"metadata": {"name": name}, **more}


def admin_binding(**subject: str) -> dict[str, Any]:
    return named(subject["name"], roleRef={"kind": "ClusterRole", "name": "cluster-admin"}, subjects=[subject])


class HoldingPlugin(KmsPlugin):
    """Does not decrypt with the key `held` until `released` is set."""

    def __init__(self, path: str) -> None:
        super().__init__(path)
        self.held, self.released = b"", threading.Event()

    def decrypt(self, request: dict[int, bytes], context: Any) -> bytes:
        if request[3] == self.held:
            self.released.wait(2 * DEADLINE)
        return super().decrypt(request, context)


class NeedsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.api = self.enterContext(ApiServer())
        self.hooks = ReviewWebhooks(self.api)
        self.admitted: list[str] = []

    def policy(self, sort: str = "validating", binding: Any = None, **spec: Any) -> None:
        self.api.create(f"{ADMISSION}{sort}admissionpolicies", named("p", spec={
            "failurePolicy": "Ignore", "matchConstraints": {"resourceRules": RULES}, **spec}))
        actions = {"validationActions": ["Deny"]} if sort == "validating" else {}
        self.api.create(f"{ADMISSION}{sort}admissionpolicybindings", named("p", spec={
            "policyName": "p", **actions, **(binding or {})}))

    def webhook(self, sort: str, name: str, condition: str = "true", **more: Any) -> None:
        def admit(_: Any, review: Any) -> Any:
            self.admitted.append(name)
            return {**review, "response": {"uid": review["request"]["uid"], "allowed": True}}
        self.hooks.pages["/" + name] = admit
        self.api.create(f"{ADMISSION}{sort}webhookconfigurations", named(name, webhooks=[{
            "name": name + ".t.example", "sideEffects": "None", "admissionReviewVersions": ["v1"], "failurePolicy": "Ignore",
            "timeoutSeconds": 30, "rules": RULES, "matchConditions": [{"name": "c", "expression": condition}],
            "clientConfig": {"caBundle": self.hooks.bundle(), **(more or {"url": f"{self.hooks.url}/{name}"})}}]))

    def write(self, name: str = "m") -> int:
        return self.api.request("POST", MAPS, named(name))[0]


class Keys(NeedsTest):
    def encrypt(self, *resources: str) -> None:
        self.plugin = HoldingPlugin(self.api.directory + "/kms.sock")
        self.addCleanup(self.plugin.stop)
        self.plugin.start()
        self.config = self.api.write("encryption", {"apiVersion": CONFIG, "kind": "EncryptionConfiguration", "resources": [
            {"resources": resources, "providers": [self.plugin.provider(timeout=2 * DEADLINE)]}]})
        self.restart()

    def restart(self) -> None:
        self.api.stop()
        self.api.start("--encryption-provider-config=" + self.config)

    def take_out(self, key: str) -> tuple[str, bytes]:
        """Once it is put back, it is like another member's write: nothing has asked for its seed."""
        value = self.api.gateway.get(key)
        kind = "/".join(key.split("/")[:3])  # its default objects have the same seed, and are created again
        self.api.gateway.must("kv/deleterange", {"key": encoded(kind + "/"), "range_end": encoded(kind + "0")})
        self.old_key = self.plugin.key_id
        self.plugin.rotate()
        self.restart()
        return key, value

    def robot_binding(self) -> tuple[str, bytes]:
        self.encrypt("rolebindings.rbac.authorization.k8s.io")
        self.api.create(ROLE_BINDINGS, admin_binding(kind="ServiceAccount", name="robot"))
        return self.take_out("/registry/rolebindings/default/robot")

    def test_a_negated_check_waits_and_calls_no_webhook_twice(self) -> None:
        binding = self.robot_binding()
        self.policy(validations=[{"expression": "!" + ROBOT_MAY}])
        self.webhook("mutating", "before")
        self.api.gateway.put(*binding)
        self.assertEqual((self.write(), self.admitted), (422, ["before"]))

    def test_a_lost_key_admits_nothing_that_depends_on_it(self) -> None:
        binding = self.robot_binding()
        del self.plugin.keys[self.old_key]
        self.api.create(BINDINGS, admin_binding(kind="User", name="jane"))
        self.policy(matchConditions=[{"name": "c", "expression": "object.metadata.name == 'policy' && " + ROBOT_MAY}],
                    validations=[{"expression": "false"}])
        for sort in ("mutating", "validating"):
            self.webhook(sort, sort, f"object.metadata.name == '{sort}' && !{ROBOT_MAY}")
        for value in (binding[1], LOST):
            self.api.gateway.put(binding[0], value)
            self.assertEqual([self.write(name) for name in ("policy", "mutating", "validating")], [503] * 3)
            # This denial has another reason.
            self.assertEqual(self.api.request("DELETE", CORE, token="jane")[0], 403)
        self.assertEqual((self.write("other"), self.admitted), (201, []))

    def test_a_webhook_waits_for_its_service(self) -> None:
        self.encrypt("services")
        self.api.create(CORE + "/services", named("hooks", spec={"type": "ExternalName", "externalName": "localhost"}))
        service = self.take_out("/registry/services/specs/default/hooks")
        self.webhook("validating", "w", service={"namespace": "default", "name": "hooks", "port": self.hooks.port, "path": "/w"})
        self.api.gateway.put(*service)
        self.assertEqual((self.write(), self.admitted), (201, ["w"]))

    def test_parameters_wait_for_their_crd_and_their_key(self) -> None:
        self.encrypt("customresourcedefinitions.apiextensions.k8s.io", "boxes.t.example")
        self.api.create(CRDS, box_crd("color"))
        key = "/registry/apiextensions.k8s.io/customresourcedefinitions/boxes.t.example"
        self.restart()
        self.api.create(BOXES, box("b", color="red"))
        crd = self.take_out(key)
        self.policy(paramKind={"apiVersion": "t.example/v1", "kind": "Box"},
                    validations=[{"expression": "params.spec.color != 'red'"}],
                    binding={"paramRef": {"name": "b", "parameterNotFoundAction": "Allow"}})
        self.api.gateway.put(*crd)
        self.assertEqual(self.write(), 422)

    def test_a_request_waits_only_for_its_own_seed(self) -> None:
        self.encrypt("secrets")
        self.plugin.held = self.plugin.key_id
        for name in ("slow", "quick"):
            self.api.create(SECRETS, named(name))
            self.plugin.rotate()
            self.restart()
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        self.addCleanup(self.plugin.released.set)
        slow = pool.submit(self.api.status, SECRETS + "/slow")
        wait_for("the call", lambda: self.plugin.calls["decrypt"])
        self.assertEqual((self.api.status(SECRETS + "/quick"), slow.done()), (200, False))
        self.plugin.released.set()
        self.assertEqual(slow.result(), 200)


class RetiredKeys(NeedsTest):
    def setUp(self) -> None:
        super().setUp()
        self.hooks.serve("access", lambda _, spec: {"allowed": spec.get("resourceAttributes", {}).get("verb") == "impersonate"})
        self.api.start("--enable-admission-plugins=OwnerReferencesPermissionEnforcement",
                       "--authorization-config=" + self.api.authorization_config(RBAC, self.hooks.authorizer("access")))

    def test_the_second_of_two_permissions_is_enough(self) -> None:
        self.api.create("/apis/rbac.authorization.k8s.io/v1/clusterroles", named("some", rules=[
            {"apiGroups": ["*"], "verbs": ["*"], "resources": ["configmaps", "secrets/finalizers", "*/approval"]},
            {"apiGroups": ["*"], "verbs": ["approve"], "resources": ["signers"], "resourceNames": ["t.example/*"]}]))
        self.api.create(BINDINGS, {**admin_binding(kind="User", name="jane"), "roleRef": {"kind": "ClusterRole", "name": "some"}})
        requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests"
        request = self.api.create(requests, named("r", spec={
            "signerName": "t.example/s", "usages": ["client auth"],
            "request": encoded(certificate_request("/CN=r", self.api.directory + "/r.key"))}))
        request["status"] = {"conditions": [{"type": "Approved", "status": "True"}]}
        owner = {"apiVersion": "v1", "kind": "Secret", "name": "s", "uid": "1", "blockOwnerDeletion": True}
        self.api.gateway.put("/registry/rolebindings/elsewhere/lost", LOST)
        self.assertEqual([
            self.api.request("POST", MAPS, {"metadata": {"name": "m", "ownerReferences": [owner]}}, "jane")[0],
            self.api.request("PUT", requests + "/r/approval", request, "jane")[0],
            self.api.status(MAPS, "bob", headers={"Impersonate-User": "jane"})], [201, 200, 200])

    def test_a_policy_is_not_ignored_for_its_crd(self) -> None:
        self.policy(paramKind={"apiVersion": "t.example/v1", "kind": "Box"}, validations=[{"expression": "false"}])
        for name, status in (("boxes.other.example", 201), ("boxes.t.example", 500)):
            self.api.gateway.put("/registry/apiextensions.k8s.io/customresourcedefinitions/" + name, LOST)
            self.assertEqual(self.write(name), status)

    def test_a_webhook_is_not_ignored_for_its_service(self) -> None:
        self.webhook("validating", "w", service={"namespace": "default", "name": "hooks"})
        self.api.gateway.put("/registry/services/specs/default/hooks", LOST)
        status, error = self.api.request("POST", MAPS, named("m"))
        self.assertEqual(status, 429)
        self.assertIn("w.t.example", error["message"])


class Webhooks(NeedsTest):
    def setUp(self) -> None:
        super().setUp()
        self.hooks.serve("access", lambda *_: {"allowed": True})
        self.api.start("--authorization-config=" + self.api.authorization_config(RBAC, self.hooks.authorizer("access")))

    def test_a_match_condition_waits_for_its_review(self) -> None:
        for sort in ("mutating", "validating"):
            self.webhook(sort, "if-" + sort, ROBOT_MAY)
            self.webhook(sort, "unless-" + sort, "!" + ROBOT_MAY)
        self.assertEqual((self.write(), self.admitted), (201, ["if-mutating", "if-validating"]))

    def test_a_generated_name_is_reviewed_once(self) -> None:
        self.policy(validations=[{"expression": "!" + ROBOT_MAY.replace(".check", ".name(object.metadata.name).check")}])
        self.assertEqual(self.api.request("POST", MAPS, {"metadata": {"generateName": "m-"}})[0], 422)
        self.assertEqual(len(self.hooks.specs["access"]), 1)

    def test_a_discarded_step_leaves_no_change_or_warning(self) -> None:
        def convert(_: Any, review: Any) -> Any:
            request = review["request"]
            return {**review, "response": {"uid": request["uid"], "result": {"status": "Success"}, "convertedObjects": [
                {**each, "apiVersion": request["desiredAPIVersion"]} for each in request["objects"]]}}
        self.hooks.pages["/convert"] = convert
        crd = box_crd("color")
        crd["spec"]["versions"].append({**crd["spec"]["versions"][0], "name": "v2", "storage": False})
        crd["spec"]["conversion"] = {"strategy": "Webhook", "webhook": {"conversionReviewVersions": ["v1"], "clientConfig": {
            "url": self.hooks.url + "/convert", "caBundle": self.hooks.bundle()}}}
        self.api.create(CRDS, crd)
        self.api.create(BOXES, box("b", color="red"))
        change = f"Object{{data: {{'k': object.data.k + ({ROBOT_MAY} ? params.spec.color : 'denied')}}}}"
        self.policy("mutating", {"paramRef": {"name": "b", "parameterNotFoundAction": "Allow"}},
                    paramKind={"apiVersion": "t.example/v2", "kind": "Box"}, reinvocationPolicy="Never",
                    mutations=[{"patchType": "ApplyConfiguration", "applyConfiguration": {"expression": change}}])
        self.policy(binding={"validationActions": ["Warn"]}, validations=[{"expression": ROBOT_MAY.replace("get", "list")}])
        response = self.api.client().response("POST", MAPS, named("m", data={"k": "dark "}))
        self.assertEqual((response.value["data"], response.headers.get("Warning")), ({"k": "dark red"}, None))


if __name__ == "__main__":
    main()
