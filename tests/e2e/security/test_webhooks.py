"""Webhooks that change objects and refuse them, as operators install them."""

import base64
import json
import signal
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.lib.api import CORE
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.https_server import HttpsServer
from tests.lib.processes import free_ports, main

CONFIGURATIONS = "/apis/admissionregistration.k8s.io/v1/{}webhookconfigurations"
LONGEST_TIMEOUT = 30  # that the API accepts for a webhook
SHORT_TIMEOUT, LATE_SECONDS = 1, 9  # a slow webhook responds after its own timeout, but before the default of 10 s

Answer = Callable[[dict], dict]


class Hooks(HttpsServer):
    """Webhooks on loopback, one for each path, that remember what they were asked."""

    def __init__(self, folder: str, port: int) -> None:
        super().__init__(folder, port)
        self.asked: list[tuple[str, dict]] = []

    def answer(self, path: str, answer: Answer) -> None:
        def page(_: object, review: Any) -> Any:  # noqa: ANN401
            self.asked.append((path, review["request"]))
            response = answer(review["request"])
            if "http" in response:
                return response["http"], self.url + "/allow"
            return {**review, "response": {"uid": review["request"]["uid"], **response}}
        self.pages[path] = page


def allow(_: dict) -> dict:
    return {"allowed": True}


def patch(*operations: dict) -> Answer:
    text = base64.b64encode(json.dumps(operations).encode()).decode()
    return lambda _: {"allowed": True, "patchType": "JSONPatch", "patch": text}


def service(name, **spec):
    return {"metadata": {"name": name}, "spec": spec or {"ports": [{"port": 80}]}}


class Webhooks(ClusterTest):
    members = 1

    def setUp(self) -> None:
        self.hooks = Hooks(tempfile.mkdtemp(dir=self.folder), free_ports(1)[0])
        self.addCleanup(self.hooks.close)
        self.api = self.cluster.api()
        for kind in ("mutating", "validating"):
            self.addCleanup(self.api.delete, CONFIGURATIONS.format(kind))
        self.hooks.answer("/allow", allow)

    def configure(self, kind: str, path: str, operations: list[str], answer: Answer, **more: object) -> None:
        self.hooks.answer(path, answer)
        name = path.strip("/")
        hook = {"name": f"{name}.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
                "timeoutSeconds": LONGEST_TIMEOUT,
                "clientConfig": {"url": self.hooks.url + path, "caBundle": self.hooks.bundle()},
                "rules": [{"operations": operations, "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}],
                **more}
        self.api.must("PATCH", f"{CONFIGURATIONS.format(kind.lower())}/{name}?fieldManager=tests",
                      {"apiVersion": "admissionregistration.k8s.io/v1", "kind": f"{kind}WebhookConfiguration",
                       "metadata": {"name": name}, "webhooks": [hook]}, {"Content-Type": "application/apply-patch+yaml"})

    def create(self, name: str, namespace: str = "default", query: str = "", expect: str = "") -> dict:
        """The object as it is stored; or the refusal has that in it."""
        request = f"/api/v1/namespaces/{namespace}/configmaps{query}", {"metadata": {"name": name}, "data": {"a": "b"}}
        if expect:
            self.assertIn(expect, self.rejection("POST", *request))
            return {}
        return self.api.create(*request)

    def rejection(self, *request: object) -> str:
        """The message of the failure; empty on success."""
        response = self.api.response(*request)
        return "" if 200 <= response.status < 300 else response.json["message"]

    def test_one_changes_and_the_next_sees_it(self) -> None:
        self.configure("Mutating", "/first", ["CREATE"],
                       patch({"op": "add", "path": "/metadata/labels", "value": {"by": "first"}}))
        self.configure("Mutating", "/second", ["CREATE"],
                       lambda request: patch({"op": "add", "path": "/data/seen", "value": request["object"]["metadata"].get(
                           "labels", {}).get("by", "")})(request))
        self.configure("Validating", "/third", ["CREATE"], allow)
        made = self.create("changed")
        self.assertEqual(made["metadata"]["labels"], {"by": "first"})
        self.assertEqual(made["data"], {"a": "b", "seen": "first"})
        path, request = self.hooks.asked[-1]
        self.assertEqual(path, "/third")
        self.assertEqual(request["object"]["data"], {"a": "b", "seen": "first"})
        self.assertEqual((request["operation"], request["name"], request["namespace"]), ("CREATE", "changed", "default"))
        self.assertIsNone(request["oldObject"])

    def test_one_refuses_and_nothing_is_written(self) -> None:
        self.configure("Validating", "/deny", ["*"], lambda request: {
            "allowed": request["operation"] == "CREATE", "status": {"message": "not today", "code": 403}})
        self.create("kept")
        denied = 'admission webhook "deny.example.com" denied the request: not today'
        maps = CORE + "/configmaps"
        for request in (("PATCH", maps + "/kept", {"metadata": {"labels": {"a": "b"}}}), ("DELETE", maps + "/kept"),
                        ("DELETE", maps + "?fieldSelector=metadata.name=kept")):
            self.assertIn(denied, self.rejection(*request), request)
        self.assertNotIn("labels", self.api.get(maps + "/kept")["metadata"])
        self.assertEqual(self.hooks.asked[-1][1]["oldObject"]["data"], {"a": "b"})

    def test_what_a_patch_makes_is_read_like_anybodys_object(self) -> None:
        self.configure("Mutating", "/odd", ["CREATE"], patch({"op": "add", "path": "/data", "value": 7}))
        self.create("odd", expect='failed calling webhook "odd.example.com"')
        self.configure("Mutating", "/odd", ["CREATE"], patch({"op": "add", "path": "/metadata/labels", "value": {"a": [7]}}))
        self.create("odd", expect='failed calling webhook "odd.example.com"')

    def test_evictions_are_asked_about(self) -> None:
        self.configure("Validating", "/eviction", ["CREATE"], lambda request: {
            "allowed": request["name"] != "busy", "status": {"message": "it is busy"}}, rules=[
                {"operations": ["CREATE"], "apiGroups": ["*"], "apiVersions": ["*"], "resources": ["pods/eviction"]}])
        for name in ("busy", "idle"):
            self.api.create(CORE + "/pods", {"metadata": {"name": name}, "spec": {"containers": [{"name": "c", "image": "i"}]}})
            message = self.rejection("POST", f"{CORE}/pods/{name}/eviction", {
                "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name, "namespace": "default"}})
            self.assertRegex(message, "it is busy" if name == "busy" else "^$")
        self.assertEqual(self.hooks.asked[-1][1]["kind"], {"group": "policy", "version": "v1", "kind": "Eviction"})

    def test_failures_count_by_the_policy(self) -> None:
        def slow(_: dict) -> dict:
            time.sleep(LATE_SECONDS)
            return {"allowed": False}
        for name, answer, timeout in (("slow", slow, SHORT_TIMEOUT), ("away", lambda _: {"http": 302}, LONGEST_TIMEOUT),
                                      ("wrong", lambda _: {"uid": "other", "allowed": True}, LONGEST_TIMEOUT)):
            with self.subTest(name):
                self.configure("Validating", "/" + name, ["CREATE"], answer, timeoutSeconds=timeout)
                self.create(name, expect=f'failed calling webhook "{name}.example.com"')
                self.configure("Validating", "/" + name, ["CREATE"], answer, timeoutSeconds=timeout, failurePolicy="Ignore")
                self.create(name)
                self.api.delete(f"{CONFIGURATIONS.format('validating')}/{name}")

    def test_selectors_and_conditions_say_what_is_asked(self) -> None:
        self.api.create("/api/v1/namespaces", {"metadata": {"name": "watched"}})
        self.api.patch("/api/v1/namespaces/watched", {"metadata": {"labels": {"hooks": "on"}}})
        no = {"allowed": False}
        self.configure("Validating", "/some", ["CREATE"], lambda _: dict(no),
                       namespaceSelector={"matchLabels": {"hooks": "on"}},
                       matchConditions=[{"name": "marked", "expression": "object.metadata.name.startsWith('m')"}])
        self.create("m1")
        self.create("x1", "watched")
        self.create("m1", "watched", expect="denied the request without explanation")
        self.assertIn("does not support field selection", self.rejection("POST", CONFIGURATIONS.format("validating"), {
            "metadata": {"name": "bad"}, "webhooks": [{
                "name": "bad.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
                "clientConfig": {"url": self.hooks.url}, "matchConditions": [{"name": "a", "expression": "authorizer.x"}]}]}))

    def test_a_webhook_may_write_to_a_namespace_with_a_quota(self) -> None:
        called, limited = [], "/api/v1/namespaces/limited"

        def write(request: dict) -> dict:
            called.append(request["name"])
            self.api.create(limited + "/secrets", {"metadata": {"name": request["name"]}})
            return {"allowed": True}
        self.api.create("/api/v1/namespaces", {"metadata": {"name": "limited"}})
        self.api.create(limited + "/resourcequotas", {"metadata": {"name": "q"},
                                                      "spec": {"hard": {"secrets": "10", "configmaps": "2"}}})
        self.configure("Validating", "/write", ["CREATE"], write)
        with ThreadPoolExecutor() as pool:
            done = list(pool.map(lambda name: self.rejection("POST", limited + "/configmaps", {"metadata": {"name": name}}),
                                 "abcd"))
        self.assertEqual(sorted("exceeded quota" in each for each in done), [False, False, True, True], done)
        self.assertEqual(sorted(called), list("abcd"))
        used = self.api.get(limited + "/resourcequotas/q")["status"]["used"]
        self.assertEqual(used, {"configmaps": "2", "secrets": "4"})

    def test_a_stopping_member_finishes_the_writes_that_wait_for_a_webhook(self) -> None:
        entered, stopped = threading.Semaphore(0), threading.Event()

        def hang(_: dict) -> dict:
            entered.release()
            stopped.wait(DEADLINE)
            return {"allowed": True}
        member, services = self.cluster.members[0], CORE + "/services"
        self.addCleanup(self.cluster.restart, 0)
        self.addCleanup(stopped.set)
        self.api.create(services, service("there"))
        self.configure("Mutating", "/hang", ["*"], hang,
                       rules=[{"operations": ["*"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["services"]}])
        with ThreadPoolExecutor() as pool:
            created = pool.submit(self.api.request, "POST", services, service("first"))
            self.assertTrue(entered.acquire(timeout=DEADLINE))
            # A JSON patch runs on a worker thread.
            patched = pool.submit(self.api.request, "PATCH", services + "/there",
                                  [{"op": "add", "path": "/metadata/labels", "value": {"a": "b"}}],
                                  {"Content-Type": "application/json-patch+json"})
            self.assertTrue(entered.acquire(timeout=DEADLINE))
            member.send(signal.SIGTERM)
            wait_for("the API's port to close", lambda: self.api.status("/livez") == 0)
            stopped.set()
            self.assertEqual((created.result()[0], patched.result()[0]), (201, 200))
            self.assertEqual(member.child.wait(DEADLINE), -signal.SIGTERM)

    def test_a_service_stands_for_its_address(self) -> None:
        self.api.create(CORE + "/services", service("hooks", type="ExternalName", externalName="localhost"))
        self.configure("Mutating", "/service", ["CREATE"], patch({"op": "add", "path": "/data/c", "value": "d"}),
                       clientConfig={"service": {"namespace": "default", "name": "hooks", "path": "/service",
                                                 "port": self.hooks.port},
                                     "caBundle": self.hooks.bundle()})
        self.assertEqual(self.create("served")["data"], {"a": "b", "c": "d"})
        self.assertEqual(self.create("dry", query="?dryRun=All")["data"], {"a": "b", "c": "d"})
        self.assertTrue(self.hooks.asked[-1][1]["dryRun"])


if __name__ == "__main__":
    main()
