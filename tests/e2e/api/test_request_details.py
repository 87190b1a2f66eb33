"""Details that kube-apiserver's clients rely on: deletion, calls to webhooks, identities, strict decoding and media types."""

import datetime
import json
import unittest
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from threading import Event
from typing import Any

from tests.e2e.security.review_webhooks import ReviewWebhooks
from tests.lib.api import BINDINGS, BOXES, CORE, CRDS, box, box_crd
from tests.lib.api_server import CONFIG, ApiServer
from tests.lib.deadline import wait_for
from tests.lib.metrics import Metrics
from tests.lib.processes import main

MAPS, PODS = CORE + "/configmaps", CORE + "/pods"
HOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
TABLE = ";as=Table;g=meta.k8s.io;v=v1"
SPEC = {"containers": [{"name": "c", "image": "i"}]}


def named(name: str, **metadata: Any) -> dict[str, Any]:
    return {"metadata": {"name": name, **metadata}}


class RequestDetails(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.server = cls.enterClassContext(ApiServer())
        cls.hooks = ReviewWebhooks(cls.server)
        users = {f"localhost:{cls.hooks.port}": "exact", "localhost": "port-443", "*": "any",
                 f"*.default.svc:{cls.hooks.port}": "domain"}
        kubeconfig = cls.server.write("hook-users", {"users": [{"name": k, "user": {"token": v}} for k, v in users.items()]})
        admission = cls.server.admission_config("ValidatingAdmissionWebhook", {
            "apiVersion": CONFIG, "kind": "WebhookAdmissionConfiguration", "kubeConfigFile": kubeconfig})
        policy = cls.server.write("policy", {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]})
        cls.audit = Path(cls.server.directory, "audit")
        cls.server.start("--admission-control-config-file=" + admission, f"--audit-log-path={cls.audit}",
                         "--audit-policy-file=" + policy)
        cls.api = cls.server.client()

    def scheduled_pod(self, name: str, **spec: Any) -> str:
        self.api.create(PODS, {**named(name), "spec": {**SPEC, "nodeName": "absent", **spec}})
        return f"{PODS}/{name}"

    def webhook(self, name: str, **client: Any) -> list[tuple[BaseHTTPRequestHandler, Any]]:
        """For ConfigMaps with the label `name`. It fails open. Returns its calls."""
        calls = []

        def allow(request: BaseHTTPRequestHandler, review: Any) -> Any:
            calls.append((request, review["request"]))
            return {**review, "response": {"uid": review["request"]["uid"], "allowed": True}}
        self.hooks.pages["/" + name] = allow
        self.api.create(HOOKS, {**named(name), "webhooks": [{
            "name": "hook.t.example", "admissionReviewVersions": ["v1"], "sideEffects": "None", "failurePolicy": "Ignore",
            "timeoutSeconds": 30, "objectSelector": {"matchLabels": {name: ""}},
            "clientConfig": {"caBundle": self.hooks.bundle(), **(client or {"url": f"{self.hooks.url}/{name}"})},
            "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["*"], "resources": ["configmaps"]}]}]})
        wait_for("the webhook", lambda: self.api.create(MAPS + "?dryRun=All", named(name, labels={name: ""})) and calls)
        return calls

    def test_a_negative_grace_period_is_one_second(self) -> None:
        first, second, evicted = map(self.scheduled_pod, ("first", "second", "evicted"))
        self.api.delete(second)
        for path in first, second, second:
            self.api.delete(path + "?gracePeriodSeconds=-7")
        self.api.create(evicted + "/eviction", {**named("evicted"), "deleteOptions": {"gracePeriodSeconds": -7}})
        for path in first, second, evicted:
            self.assertEqual(self.api.get(path)["metadata"]["deletionGracePeriodSeconds"], 1)

    def test_a_huge_grace_period_gives_a_valid_timestamp(self) -> None:
        pod = self.api.delete(self.scheduled_pod("lasting", terminationGracePeriodSeconds=2**62))
        datetime.datetime.fromisoformat(pod["metadata"]["deletionTimestamp"])

    def test_preconditions_count_in_the_query_and_when_empty(self) -> None:
        uid = self.api.create(MAPS, named("kept"))["metadata"]["uid"]
        for status, query, body in ((409, "?uid=other", None), (409, "?resourceVersion=1", None),
                                    (409, "", {"preconditions": {"uid": ""}}), (422, "", {"propagationPolicy": ""}),
                                    (409, "", {"preconditions": {"resourceVersion": ""}}), (200, "?uid=" + uid, None)):
            self.assertEqual(self.api.request("DELETE", MAPS + "/kept" + query, body)[0], status, (query, body))

    def test_a_delete_leaves_finalizers_that_it_need_not_change(self) -> None:
        finalizers = ["orphan", "t.example/last"]
        self.api.create(MAPS, named("held", finalizers=finalizers))
        self.assertEqual(self.api.delete(MAPS + "/held?propagationPolicy=Orphan")["metadata"]["finalizers"], finalizers)
        self.api.create("/api/v1/namespaces", named("leaving"))
        self.assertEqual(self.api.delete("/api/v1/namespaces/leaving"),
                         self.api.delete("/api/v1/namespaces/leaving?propagationPolicy=Orphan"))

    def test_an_eviction_cannot_be_unsafe(self) -> None:
        eviction = {**named("safe"), "deleteOptions": {"ignoreStoreReadErrorWithClusterBreakingPotential": True}}
        self.assertEqual(self.api.request("POST", self.scheduled_pod("safe") + "/eviction", eviction)[0], 422)

    def test_deleting_jobs_warns_of_orphans(self) -> None:
        for path in "/apis/batch/v1/namespaces/default/jobs", "/apis/batch/v1/namespaces/default/jobs/j":
            self.assertIn("child pods are preserved", self.api.response("DELETE", path).headers["Warning"])
            self.assertIsNone(self.api.response("DELETE", path + "?propagationPolicy=Orphan").headers["Warning"])

    def test_a_webhook_gets_the_credentials_of_its_host(self) -> None:
        self.api.create(CORE + "/services", {**named("hooks"), "spec": {"type": "ExternalName", "externalName": "localhost"}})
        service = {"namespace": "default", "name": "hooks", "port": self.hooks.port, "path": "/service"}
        self.assertEqual(self.webhook("url")[0][0].headers["Authorization"], "Bearer exact")
        self.assertEqual(self.webhook("service", service=service)[0][0].headers["Authorization"], "Bearer domain")

    def test_a_deletecollection_has_no_name(self) -> None:
        calls = self.webhook("swept")
        self.api.create(MAPS, named("one", labels={"swept": ""}))
        self.api.delete(MAPS + "?labelSelector=swept")
        _, request = calls[-1]
        self.assertEqual((request.get("name"), request["oldObject"]["metadata"]["name"]), (None, "one"))

    def test_a_requests_timeout_limits_a_webhook_but_does_not_skip_it(self) -> None:
        calls, body = self.webhook("slow"), named("late", labels={"slow": ""})
        self.api.create(MAPS + "?dryRun=All&timeout=29s", body)
        self.assertRegex(calls[-1][0].path, r"timeout=[12]?\ds$")
        released = Event()
        self.addCleanup(released.set)
        self.hooks.pages["/slow"] = lambda *_: released.wait()
        self.assertEqual(self.api.request("POST", MAPS + "?timeout=50ms", body)[0], 504)
        self.assertEqual(self.api.status(MAPS + "/late"), 404)

    def test_impersonation_names_its_mode(self) -> None:
        self.api.request("GET", "/version", headers={"Impersonate-User": "ann"})
        wait_for("the event", lambda: '{"impersonationConstraint":"impersonate:user-info"}' in self.audit.read_text())
        denial = self.server.request("GET", MAPS, token="bob", headers={"Impersonate-User": "ann"})[1]
        self.assertIn("cannot impersonate-on:user-info:list", denial["message"])
        self.assertIn("without impersonating a user", self.api.response("GET", MAPS, headers={"Impersonate-Uid": "7"}).text)

    def test_impersonation_has_a_mode_without_authorization(self) -> None:
        with ApiServer() as server:
            server.start("--authorization-mode=AlwaysAllow")
            self.assertIn("system:nodes", server.user("bob", headers={"Impersonate-User": "system:node:n"})["groups"])

    def test_the_public_binding_inherits_from_that_of_discovery(self) -> None:
        subjects = [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "jane"}]
        self.api.patch(BINDINGS + "/system:discovery", {
            "subjects": subjects, "metadata": {"annotations": {"rbac.authorization.kubernetes.io/autoupdate": "false"}}})
        self.api.delete(BINDINGS + "/system:public-info-viewer")
        self.assertEqual(self.api.wait_for(BINDINGS + "/system:public-info-viewer")["subjects"], subjects)

    def test_a_token_request_is_for_one_service_account(self) -> None:
        uid = self.api.create(CORE + "/serviceaccounts", named("robot"))["metadata"]["uid"]
        path = CORE + "/serviceaccounts/robot/token"
        self.assertEqual(self.api.request("POST", path, named("robot", uid="earlier"))[0], 409)
        self.assertEqual(self.api.request("POST", path, named("other"))[0], 422)
        self.scheduled_pod("bound", serviceAccountName="robot")
        issued = self.api.create(path, {"spec": {"boundObjectRef": {"kind": "Pod", "name": "bound"}}})
        self.assertEqual(issued["metadata"]["uid"], uid)
        self.assertIn("creationTimestamp", issued["metadata"])
        self.assertNotIn("authentication.kubernetes.io/node-uid", self.server.user(issued["status"]["token"])["extra"])
        self.assertEqual(self.api.response("GET", "/openid/v1/jwks").headers["Cache-Control"], "public, max-age=3600")

    def test_pod_security_and_readiness_have_metrics(self) -> None:
        self.api.create("/api/v1/namespaces", named("strict", labels={"pod-security.kubernetes.io/enforce": "restricted"}))
        self.assertEqual(self.api.request("POST", "/api/v1/namespaces/strict/pods", {**named("p"), "spec": SPEC})[0], 403)
        self.assertEqual(self.server.metrics().total("pod_security_evaluations_total", decision="deny", mode="enforce",
                                                     policy_level="restricted", policy_version="latest", resource="pod"), 1)
        checks = Metrics(self.api.response("GET", "/metrics/slis").text)
        self.assertEqual(checks['kubernetes_healthcheck{name="etcd",type="readyz"}'], 1)

    def test_strict_errors(self) -> None:
        def error(path: str, text: str, media: str = "application/json") -> str:
            _, status = self.api.request("POST", path + "?fieldValidation=Strict", text.encode(), {"Content-Type": media})
            return status["message"]
        self.assertRegex(error(MAPS, '{"odd": 1, "odd": 2}'), 'error: unknown field "odd"$')
        self.assertIn('line 2: key "data" already set', error(MAPS, '{"data": {},\n"data": {}}', "application/yaml"))
        self.api.create(MAPS, named("twice"))
        self.assertIn("duplicate", self.api.response("PATCH", MAPS + "/twice?fieldValidation=Strict", b'{"a":1,"a":2}').text)
        crd = box_crd()
        crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["inner"] = {
            "type": "object", "x-kubernetes-embedded-resource": True, "x-kubernetes-preserve-unknown-fields": True}
        self.api.create(CRDS, crd)
        self.api.wait_for(BOXES)
        self.assertRegex(error(BOXES, json.dumps(box("b", inner=named("i", odd=1), z=1))), r"spec\.z.*spec\.inner\.metadata\.odd")

    def test_odd_requests(self) -> None:
        self.api.create(MAPS, {"apiVersion": "/v1", **named("odd", resourceVersion="none")})
        self.assertEqual([self.api.status(MAPS + "/odd?export=" + value) for value in "10"], [400, 200])
        self.assertEqual([self.api.status(CORE + path) for path in ("/bindings", "/bindings/b")], [405, 404])
        self.assertIn("continue key is not valid", self.api.response("GET", MAPS + "?continue=x&resourceVersion=x").text)
        for accept in "application/json;g=meta.k8s.io", "application/vnd.kubernetes.protobuf" + TABLE:
            self.assertEqual(self.api.request("GET", MAPS, headers={"Accept": accept})[1]["code"], 406)

    def test_a_scale_has_a_table(self) -> None:
        path = CORE + "/replicationcontrollers"
        template = {**named("t", labels={"a": "b"}), "spec": SPEC}
        self.api.create(path, {**named("r"), "spec": {"replicas": 4, "template": template}})
        table = self.api.must("GET", path + "/r/scale", headers={"Accept": "application/json" + TABLE})
        self.assertEqual(table["rows"][0]["cells"][:3], ["r", 4, 0])

    def test_openapi_describes_discovery(self) -> None:
        schemas = self.api.get("/openapi/v3/apis/policy/v1")["components"]["schemas"].values()
        self.assertIn([{"group": "", "version": "v1", "kind": "APIResourceList"}],
                      [each.get("x-kubernetes-group-version-kind") for each in schemas])


if __name__ == "__main__":
    main()
