"""Custom resources in two versions that a webhook turns into each other, with a real kubectl."""

import json
import subprocess
import tempfile
import threading
import urllib.request
from typing import Any

from tests.e2e.harness import ClusterTest, deploy, main
from tests.lib.https_server import HttpsServer


def definition(hooks: HttpsServer, stored: str = "v1") -> str:
    """v1alpha1 has spec.host and spec.port, v1 has spec.address: "host:port"."""
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": {
        "host": {"type": "string"}, "port": {"type": "integer"}, "address": {"type": "string"}, "copies": {"type": "integer"}}}}}
    scale = {"specReplicasPath": ".spec.copies", "statusReplicasPath": ".status.copies"}
    return json.dumps({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "doors.example.com"},
        "spec": {
            "group": "example.com", "scope": "Namespaced", "names": {"plural": "doors", "kind": "Door"},
            "conversion": {"strategy": "Webhook", "webhook": {
                "conversionReviewVersions": ["v1"], "clientConfig": {"url": hooks.url + "/convert", "caBundle": hooks.bundle()}}},
            "versions": [{"name": name, "served": True, "storage": name == stored, "schema": {"openAPIV3Schema": schema},
                          "subresources": {"scale": scale}} for name in ("v1alpha1", "v1")]}})


def convert(_: object, review: Any) -> dict:  # noqa: ANN401
    request = review["request"]
    converted = []
    for each in request["objects"]:
        spec = dict(each["spec"])
        if request["desiredAPIVersion"] == "example.com/v1" and "host" in spec:
            spec["address"] = f"{spec.pop('host')}:{spec.pop('port')}"
        elif request["desiredAPIVersion"] == "example.com/v1alpha1" and "address" in spec:
            host, port = spec.pop("address").split(":")
            spec |= {"host": host, "port": int(port)}
        converted.append({**each, "apiVersion": request["desiredAPIVersion"], "spec": spec})
    return {**review, "response": {"uid": request["uid"], "convertedObjects": converted, "result": {"status": "Success"}}}


def door(version: str, name: str, **spec: object) -> str:
    return json.dumps({"apiVersion": f"example.com/{version}", "kind": "Door", "metadata": {"name": name}, "spec": spec})


class Conversion(ClusterTest):
    members = 1

    def setUp(self) -> None:
        self.hooks = HttpsServer(tempfile.mkdtemp(dir=self.folder), deploy.free_ports(1)[0])
        self.addCleanup(self.hooks.close)
        self.hooks.pages["/convert"] = convert
        self.cluster.kubectl("apply", "-f", "-", stdin=definition(self.hooks))
        self.addCleanup(self.cluster.kubectl, "delete", "crd", "doors.example.com", "--timeout=20s")

    def spec(self, version: str, name: str) -> dict:
        return json.loads(self.cluster.kubectl("get", f"doors.{version}.example.com", name, "-o", "json").stdout)["spec"]

    def test_each_version_shows_its_own_form(self) -> None:
        self.cluster.kubectl("apply", "-f", "-", stdin=door("v1alpha1", "old", host="a", port=1))
        self.cluster.kubectl("apply", "-f", "-", stdin=door("v1", "new", address="b:2"))
        self.assertEqual(self.spec("v1", "old"), {"address": "a:1"})
        self.assertEqual(self.spec("v1alpha1", "old"), {"host": "a", "port": 1})
        self.assertEqual(self.spec("v1alpha1", "new"), {"host": "b", "port": 2})
        listed = json.loads(self.cluster.kubectl("get", "doors.v1alpha1.example.com", "-o", "json").stdout)["items"]
        self.assertEqual([each["spec"]["host"] for each in listed], ["b", "a"])
        # Changed in one form, seen in the other.
        self.cluster.kubectl("patch", "doors.v1alpha1.example.com", "new", "--type=merge", "-p", '{"spec":{"port":3}}')
        self.assertEqual(self.spec("v1", "new"), {"address": "b:3"})
        self.cluster.kubectl("scale", "doors.v1alpha1.example.com/new", "--replicas=4")
        self.assertEqual(self.spec("v1", "new"), {"address": "b:3", "copies": 4})
        self.cluster.kubectl("delete", "doors.v1alpha1.example.com", "--all")

    def test_the_response_to_a_write_is_what_was_stored(self) -> None:
        def lossy(hooks: object, review: dict) -> dict:
            for each in review["request"]["objects"]:
                each["spec"].pop("copies", None)
            return convert(hooks, review)
        self.hooks.pages["/convert"] = lossy
        sent = door("v1alpha1", "lossy", host="a", port=1, copies=2)
        created = json.loads(self.cluster.kubectl("create", "-f", "-", "-o", "json", stdin=sent).stdout)
        self.assertEqual(created["spec"], {"host": "a", "port": 1})

    def test_a_read_has_only_the_defaults_of_the_stored_version(self) -> None:
        self.cluster.kubectl("apply", "-f", "-", stdin=door("v1", "plain", address="a:1"))
        self.cluster.kubectl("patch", "crd", "doors.example.com", "--type=json", "-p", json.dumps([{
            "op": "add", "value": 5,
            "path": "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/copies/default"}]))
        self.assertEqual(self.spec("v1alpha1", "plain"), {"host": "a", "port": 1})

    def test_an_object_is_converted_once_for_all_readers(self) -> None:
        converted: list[object] = []

        def relabel(hooks: object, review: dict) -> dict:
            converted.extend(review["request"]["objects"])
            for each in review["request"]["objects"]:
                each["metadata"]["labels"]["converted"] = "yes"
            return convert(hooks, review)
        self.hooks.pages["/convert"] = relabel
        url = self.cluster.api_url(0) + "/apis/example.com/{}/namespaces/default/doors?labelSelector={}"
        watches = [self.enterContext(urllib.request.urlopen(url.format("v1alpha1", "converted,odd=1&watch=1"), timeout=20))
                   for _ in range(30)]
        for i in range(40):  # more than are always scanned
            sent = json.loads(door("v1", f"d{i:02}", address="a:1"))
            sent["metadata"]["labels"] = {"odd": str(i % 2)}
            urllib.request.urlopen(urllib.request.Request(url.format("v1", ""), json.dumps(sent).encode(),
                                                          {"Content-Type": "application/json"})).close()
        odd = [f"d{i:02}" for i in range(1, 40, 2)]
        for watch in watches:
            self.assertEqual([json.loads(watch.readline())["object"]["metadata"]["name"] for _ in odd], odd)
        for version, selector, names in (("v1alpha1", "converted,odd=1", odd), ("v1", "odd=1", odd), ("v1", "converted", [])):
            with urllib.request.urlopen(url.format(version, selector)) as listed:
                self.assertEqual([each["metadata"]["name"] for each in json.load(listed)["items"]], names)
        self.assertEqual(len(converted), 40)
        self.hooks.pages["/convert"] = convert

    def test_a_watch_sees_what_others_write(self) -> None:
        watch = subprocess.Popen(
            [deploy.KUBECTL, "get", "doors.v1alpha1.example.com", "--watch",
             "-o", "jsonpath={.metadata.name}={.spec.host}{'\\n'}"],
            env=self.cluster.environment(), stdout=subprocess.PIPE, text=True)
        self.addCleanup(watch.wait)
        self.addCleanup(watch.kill)
        assert watch.stdout is not None
        self.addCleanup(watch.stdout.close)
        self.cluster.kubectl("apply", "-f", "-", stdin=door("v1", "w1", address="c:1"))
        self.assertEqual(watch.stdout.readline(), "w1=c\n")
        self.cluster.kubectl("apply", "-f", "-", stdin=door("v1", "w1", address="d:1"))
        self.assertEqual(watch.stdout.readline(), "w1=d\n")

    def test_no_bookmark_passes_an_event_that_is_being_converted(self) -> None:
        created = self.cluster.kubectl("create", "-f", "-", "-o", "json", stdin=door("v1", "slow", address="c:1"))
        before = int(json.loads(created.stdout)["metadata"]["resourceVersion"]) - 1
        watch_ended = threading.Event()
        self.addCleanup(watch_ended.set)
        self.hooks.pages["/convert"] = lambda handler, review: watch_ended.wait(60) and convert(handler, review)
        query = f"watch=1&allowWatchBookmarks=true&timeoutSeconds=1&resourceVersion={before}"
        with urllib.request.urlopen(f"{self.cluster.api_url(0)}/apis/example.com/v1alpha1/doors?{query}", timeout=20) as watch:
            self.assertEqual(watch.read(), b"")

    def test_stored_in_another_version_later(self) -> None:
        self.cluster.kubectl("apply", "-f", "-", stdin=door("v1", "kept", address="e:5"))
        self.cluster.kubectl("apply", "-f", "-", stdin=definition(self.hooks, stored="v1alpha1"))
        self.assertEqual(self.spec("v1", "kept"), {"address": "e:5"})
        self.assertEqual(self.spec("v1alpha1", "kept"), {"host": "e", "port": 5})

    def test_params_of_a_policy_are_converted_at_once_and_under_its_failure_policy(self) -> None:
        kubectl = self.cluster.kubectl
        kubectl("create", "-f", "-", stdin="".join(door("v1", f"d{i}", address="e:5") for i in range(5)))
        head = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "doors"}}
        rule = {"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"]}
        policy = {**head, "kind": "ValidatingAdmissionPolicy", "spec": {
            "paramKind": {"apiVersion": "example.com/v1alpha1", "kind": "Door"}, "matchConstraints": {"resourceRules": [rule]},
            "validations": [{"expression": "params.spec.port == 5"}]}}
        binding = {**head, "kind": "ValidatingAdmissionPolicyBinding", "spec": {
            "policyName": "doors", "validationActions": ["Deny"], "paramRef": {"selector": {}, "parameterNotFoundAction": "Deny"}}}
        for each in (policy, binding):
            kubectl("create", "-f", "-", stdin=json.dumps(each))
        self.addCleanup(kubectl, "delete", "validatingadmissionpolicybinding/doors", "validatingadmissionpolicy/doors")
        self.addCleanup(self.hooks.pages.update, {"/convert": convert})
        sizes = []
        self.hooks.pages["/convert"] = lambda hooks, review: sizes.append(len(review["request"]["objects"])) or convert(hooks, review)
        kubectl("create", "secret", "generic", "converted")
        self.assertEqual(sizes, [5])
        self.hooks.pages["/convert"] = lambda _, review: {**review, "response": {
            "uid": review["request"]["uid"], "result": {"status": "Failed", "message": "cannot do it"}}}
        self.assertIn("cannot do it", kubectl("create", "secret", "generic", "ignored", check=False).stderr)
        kubectl("patch", "validatingadmissionpolicy/doors", "--type=merge", "-p", '{"spec": {"failurePolicy": "Ignore"}}')
        kubectl("create", "secret", "generic", "ignored")

    def test_the_storage_version_can_be_written_while_the_webhook_is_down(self) -> None:
        self.cluster.kubectl("apply", "-f", "-", stdin=door("v1alpha1", "x", host="e", port=5))
        self.hooks.pages["/convert"] = lambda _, review: {**review, "response": {}}
        self.cluster.kubectl("patch", "doors.v1.example.com", "x", "--type=merge", "-p", '{"spec": {"address": "f:6"}}')
        self.hooks.pages["/convert"] = convert
        self.assertEqual(self.spec("v1alpha1", "x"), {"host": "f", "port": 6})

    def test_a_failure_says_whose_it_is(self) -> None:
        self.cluster.kubectl("apply", "-f", "-", stdin=door("v1", "x", address="e:5"))
        self.hooks.pages["/convert"] = lambda _, review: {**review, "response": {
            "uid": review["request"]["uid"], "result": {"status": "Failed", "message": "cannot do it"}}}
        done = self.cluster.kubectl("get", "doors.v1alpha1.example.com", "x", check=False)
        self.assertIn("conversion webhook for example.com/v1, Kind=Door failed: cannot do it", done.stderr)
        self.assertEqual(self.spec("v1", "x"), {"address": "e:5"})
        self.hooks.pages["/convert"] = convert


if __name__ == "__main__":
    main()
