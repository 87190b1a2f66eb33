"""Webhooks that change objects and refuse them, as operators install them: asked with kubectl's own requests."""

import base64
import json
import signal
import tempfile
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from tests.e2e.harness import ClusterTest, deploy, main
from tests.lib.https_server import HttpsServer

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


class Webhooks(ClusterTest):
    members = 1

    def setUp(self) -> None:
        self.hooks = Hooks(tempfile.mkdtemp(dir=self.folder), deploy.free_ports(1)[0])
        self.addCleanup(self.hooks.close)
        self.addCleanup(self.cluster.kubectl, "delete", "mutatingwebhookconfigurations,validatingwebhookconfigurations",
                        "--all")
        self.hooks.answer("/allow", allow)

    def configure(self, kind: str, path: str, operations: list[str], answer: Answer, **more: object) -> None:
        self.hooks.answer(path, answer)
        name = path.strip("/")
        hook = {"name": f"{name}.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "timeoutSeconds": 2,
                "clientConfig": {"url": self.hooks.url + path, "caBundle": self.hooks.bundle()},
                "rules": [{"operations": operations, "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}],
                **more}
        self.cluster.kubectl("apply", "-f", "-", stdin=json.dumps(
            {"apiVersion": "admissionregistration.k8s.io/v1", "kind": f"{kind}WebhookConfiguration",
             "metadata": {"name": name}, "webhooks": [hook]}))

    def create(self, name: str, *more: str, expect: str = "") -> dict:
        """The object as it is stored; or the refusal has that in it."""
        done = self.cluster.kubectl("create", "configmap", name, "--from-literal=a=b", "-o", "json", *more, check=False)
        if expect:
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(expect, done.stderr)
            return {}
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def test_one_changes_and_the_next_sees_it(self) -> None:
        self.configure("Mutating", "/first", ["CREATE"], patch({"op": "add", "path": "/metadata/labels", "value": {"by": "first"}}))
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
        for command in (["label", "configmap", "kept", "a=b"], ["delete", "configmap", "kept"], ["delete", "configmaps", "--all"]):
            done = self.cluster.kubectl(*command, check=False)
            self.assertIn(denied, done.stderr, command)
        kept = json.loads(self.cluster.kubectl("get", "configmap", "kept", "-o", "json").stdout)
        self.assertNotIn("labels", kept["metadata"])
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
            self.cluster.kubectl("run", name, "--image=nginx")
            body = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name, "namespace": "default"}})
            done = self.cluster.kubectl("create", "--raw", f"/api/v1/namespaces/default/pods/{name}/eviction", "-f", "-",
                                        stdin=body, check=False)
            self.assertEqual("it is busy" in done.stderr, name == "busy", done.stderr)
        self.assertEqual(self.hooks.asked[-1][1]["kind"], {"group": "policy", "version": "v1", "kind": "Eviction"})

    def test_failures_count_by_the_policy(self) -> None:
        def slow(_: dict) -> dict:
            time.sleep(4)
            return {"allowed": False}
        for name, answer in (("slow", slow), ("away", lambda _: {"http": 302}), ("wrong", lambda _: {"uid": "other", "allowed": True})):
            with self.subTest(name):
                self.configure("Validating", "/" + name, ["CREATE"], answer)
                self.create(name, expect=f'failed calling webhook "{name}.example.com"')
                self.configure("Validating", "/" + name, ["CREATE"], answer, failurePolicy="Ignore")
                self.create(name)
                self.cluster.kubectl("delete", "validatingwebhookconfiguration", name)

    def test_selectors_and_conditions_say_what_is_asked(self) -> None:
        self.cluster.kubectl("create", "namespace", "watched")
        self.cluster.kubectl("label", "namespace", "watched", "hooks=on")
        no = {"allowed": False}
        self.configure("Validating", "/some", ["CREATE"], lambda _: dict(no),
                       namespaceSelector={"matchLabels": {"hooks": "on"}},
                       matchConditions=[{"name": "marked", "expression": "object.metadata.name.startsWith('m')"}])
        self.create("m1")
        self.create("x1", "-n", "watched")
        self.create("m1", "-n", "watched", expect="denied the request without explanation")
        done = self.cluster.kubectl("apply", "-f", "-", check=False, stdin=json.dumps(
            {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
             "metadata": {"name": "bad"}, "webhooks": [{
                 "name": "bad.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None",
                 "clientConfig": {"url": self.hooks.url}, "matchConditions": [{"name": "a", "expression": "authorizer.x"}]}]}))
        self.assertIn("does not support field selection", done.stderr)

    def test_a_webhook_may_write_to_a_namespace_with_a_quota(self) -> None:
        called = []

        def write(request: dict) -> dict:
            called.append(request["name"])
            self.cluster.kubectl("create", "secret", "generic", request["name"], "-n", "limited")
            return {"allowed": True}
        self.cluster.kubectl("create", "namespace", "limited")
        self.cluster.kubectl("create", "quota", "q", "--hard=secrets=10,configmaps=2", "-n", "limited")
        self.configure("Validating", "/write", ["CREATE"], write, timeoutSeconds=30)
        with ThreadPoolExecutor() as pool:
            done = list(pool.map(lambda name: self.cluster.kubectl("create", "configmap", name, "-n", "limited", check=False), "abcd"))
        self.assertEqual(sorted("exceeded quota" in each.stderr for each in done), [False, False, True, True], done)
        self.assertEqual(sorted(called), list("abcd"))
        used = json.loads(self.cluster.kubectl("get", "quota", "q", "-n", "limited", "-o", "json").stdout)["status"]["used"]
        self.assertEqual(used, {"configmaps": "2", "secrets": "4"})

    def test_a_member_stops_cleanly_while_writes_queue_behind_a_webhook(self) -> None:
        entered, stopped = threading.Event(), threading.Event()

        def hang(_: dict) -> dict:
            entered.set()
            stopped.wait(30)
            return {"allowed": True}
        kubectl, member = self.cluster.kubectl, self.cluster.members[0]
        kubectl("create", "service", "clusterip", "there", "--tcp=80")
        self.configure("Mutating", "/hang", ["CREATE"], hang, timeoutSeconds=30,
                       rules=[{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["services"]}])
        with ThreadPoolExecutor() as pool:
            pool.submit(kubectl, "create", "service", "clusterip", "first", "--tcp=80", check=False)
            self.assertTrue(entered.wait(30))
            # A JSON patch runs on a worker thread.
            pool.submit(kubectl, "patch", "service", "there", "--type=json", "-p",
                        '[{"op": "add", "path": "/metadata/labels", "value": {}}]', check=False)
            time.sleep(1)
            process = member.child
            member.stop()
            stopped.set()
        self.cluster.start_member(0)
        self.cluster.wait_healthy(0)
        self.assertEqual(process.returncode, -signal.SIGTERM)

    def test_a_service_stands_for_its_address(self) -> None:
        self.cluster.kubectl("create", "service", "externalname", "hooks", "--external-name=localhost", "-n", "default")
        self.configure("Mutating", "/service", ["CREATE"], patch({"op": "add", "path": "/data/c", "value": "d"}),
                       clientConfig={"service": {"namespace": "default", "name": "hooks", "path": "/service", "port": self.hooks.port},
                                     "caBundle": self.hooks.bundle()})
        self.assertEqual(self.create("served")["data"], {"a": "b", "c": "d"})
        done = self.cluster.kubectl("create", "configmap", "dry", "--from-literal=a=b", "--dry-run=server", "-o", "json")
        self.assertEqual(json.loads(done.stdout)["data"], {"a": "b", "c": "d"})
        self.assertTrue(self.hooks.asked[-1][1]["dryRun"])


if __name__ == "__main__":
    main()
