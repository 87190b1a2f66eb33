"""Custom resources in two versions that a webhook turns into each other, with a real kubectl."""

import json
import threading
from typing import Any

from tests.lib.api import CORE, CRDS
from tests.lib.cluster import ClusterTest
from tests.lib.https_server import HttpsServer
from tests.lib.processes import KUBECTL, Process, free_ports, main, temporary_directory

CRD = CRDS + "/doors.example.com"
ADMISSION = "/apis/admissionregistration.k8s.io/v1/"


def definition(hooks: HttpsServer, stored: str = "v1") -> dict:
    """v1alpha1 has spec.host and spec.port, v1 has spec.address: "host:port"."""
    schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": {
        "host": {"type": "string"}, "port": {"type": "integer"}, "address": {"type": "string"}, "copies": {"type": "integer"}}}}}
    scale = {"specReplicasPath": ".spec.copies", "statusReplicasPath": ".status.copies"}
    return {
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "doors.example.com"},
        "spec": {
            "group": "example.com", "scope": "Namespaced", "names": {"plural": "doors", "kind": "Door"},
            "conversion": {"strategy": "Webhook", "webhook": {
                "conversionReviewVersions": ["v1"], "clientConfig": {"url": hooks.url + "/convert", "caBundle": hooks.bundle()}}},
            "versions": [{"name": name, "served": True, "storage": name == stored, "schema": {"openAPIV3Schema": schema},
                          "subresources": {"scale": scale}} for name in ("v1alpha1", "v1")]}}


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


def fail(_: object, review: dict) -> dict:
    return {**review, "response": {"uid": review["request"]["uid"], "result": {"status": "Failed", "message": "cannot do it"}}}


def door(version: str, name: str, **spec: object) -> dict:
    return {"apiVersion": f"example.com/{version}", "kind": "Door", "metadata": {"name": name}, "spec": spec}


def doors(version: str) -> str:
    return f"/apis/example.com/{version}/namespaces/default/doors"


class Conversion(ClusterTest):
    members = 1

    def setUp(self) -> None:
        self.api = self.cluster.api()
        self.hooks = HttpsServer(temporary_directory(self.addCleanup), free_ports(1)[0])
        self.addCleanup(self.hooks.close)
        self.hooks.pages["/convert"] = convert
        self.api.create(CRDS, definition(self.hooks))
        self.addCleanup(self.delete_crd)
        self.api.wait_for(doors("v1"))

    def delete_crd(self) -> None:
        self.hooks.pages["/convert"] = convert
        self.api.delete(CRD)
        self.api.wait_gone(CRD)

    def create(self, version: str, name: str, **spec: object) -> dict:
        return self.api.create(doors(version), door(version, name, **spec))

    def spec(self, version: str, name: str) -> dict:
        return self.api.get(f"{doors(version)}/{name}")["spec"]

    def test_each_version_shows_its_own_form(self) -> None:
        both = door("v1alpha1", "old", host="a", port=1), door("v1", "new", address="b:2")
        self.cluster.kubectl("apply", "-f", "-", stdin="".join(map(json.dumps, both)))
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
        self.assertEqual(self.create("v1alpha1", "lossy", host="a", port=1, copies=2)["spec"], {"host": "a", "port": 1})

    def test_a_read_has_only_the_defaults_of_the_stored_version(self) -> None:
        self.create("v1", "plain", address="a:1")
        path = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/copies/default"
        self.api.must("PATCH", CRD, [{"op": "add", "path": path, "value": 5}], {"Content-Type": "application/json-patch+json"})
        self.assertEqual(self.spec("v1alpha1", "plain"), {"host": "a", "port": 1})

    def test_an_object_is_converted_once_for_all_readers(self) -> None:
        converted: list[object] = []

        def relabel(hooks: object, review: dict) -> dict:
            converted.extend(review["request"]["objects"])
            for each in review["request"]["objects"]:
                each["metadata"]["labels"]["converted"] = "yes"
            return convert(hooks, review)
        self.hooks.pages["/convert"] = relabel
        watches = [self.enterContext(self.api.watch(doors("v1alpha1") + "?labelSelector=converted,odd=1&watch=1"))
                   for _ in range(30)]
        for i in range(40):  # more than are always scanned
            sent = door("v1", f"d{i:02}", address="a:1")
            sent["metadata"]["labels"] = {"odd": str(i % 2)}
            self.api.create(doors("v1"), sent)
        odd = [f"d{i:02}" for i in range(1, 40, 2)]
        for watch in watches:
            self.assertEqual([next(watch)["object"]["metadata"]["name"] for _ in odd], odd)
        for version, selector, names in (("v1alpha1", "converted,odd=1", odd), ("v1", "odd=1", odd), ("v1", "converted", [])):
            listed = self.api.items(f"{doors(version)}?labelSelector={selector}")
            self.assertEqual([each["metadata"]["name"] for each in listed], names)
        self.assertEqual(len(converted), 40)

    def test_nothing_that_was_cached_outlives_a_correction_that_a_get_has_seen(self) -> None:
        def labelling(value: str) -> object:
            def relabel(hooks: object, review: dict) -> dict:
                for each in review["request"]["objects"]:
                    each["metadata"]["labels"] = {"by": value}
                return convert(hooks, review)
            return relabel
        for i in range(40):  # more than are always scanned
            self.create("v1", f"d{i}", address="a:1")
        one = doors("v1alpha1") + "/d0"
        for value, form in enumerate(("", ";as=PartialObjectMetadata;g=meta.k8s.io;v=v1", ";as=Table;g=meta.k8s.io;v=v1") * 2):
            self.hooks.pages["/convert"] = labelling(str(value))
            shown = self.api.must("GET", one, headers={"Accept": "application/json" + form})
            shown = shown["rows"][0]["object"] if "rows" in shown else shown
            self.assertEqual(shown["metadata"]["labels"], {"by": str(value)})
            listed = self.api.items(f"{doors('v1alpha1')}?labelSelector=by={value}")
            self.assertEqual([each["metadata"]["labels"] for each in listed], [{"by": str(value)}] * 40)

    def test_only_a_get_with_a_resource_version_does_without_the_webhook(self) -> None:
        self.create("v1", "x", address="e:5", copies=1)
        one = doors("v1alpha1") + "/x"
        self.api.get(one)
        self.hooks.pages["/convert"] = fail
        self.assertEqual([self.api.status(one + rest) for rest in ("", "/scale", "?resourceVersion=0")], [500, 500, 200])

    def test_a_watch_sees_what_others_write(self) -> None:
        watch = Process("watch", self.folder, [KUBECTL, "get", "doors.v1alpha1.example.com", "--watch",
                                               "-o", "jsonpath={.metadata.name}={.spec.host}{'\\n'}"])
        self.addCleanup(watch.stop)
        watch.start(self.cluster.environment())
        self.create("v1", "w1", address="c:1")
        watch.wait_for_log("w1=c\n")
        self.api.patch(doors("v1") + "/w1", {"spec": {"address": "d:1"}})
        watch.wait_for_log("w1=d\n")
        self.assertEqual([line for line in watch.log().splitlines() if line.startswith("w1")], ["w1=c", "w1=d"])

    def test_no_bookmark_passes_an_event_that_is_being_converted(self) -> None:
        before = int(self.create("v1", "slow", address="c:1")["metadata"]["resourceVersion"]) - 1
        watch_ended = threading.Event()
        self.addCleanup(watch_ended.set)
        self.hooks.pages["/convert"] = lambda handler, review: watch_ended.wait() and convert(handler, review)
        query = f"watch=1&allowWatchBookmarks=true&timeoutSeconds=1&resourceVersion={before}"
        self.assertEqual(self.api.request("GET", f"/apis/example.com/v1alpha1/doors?{query}"), (200, ""))

    def test_stored_in_another_version_later(self) -> None:
        self.create("v1", "kept", address="e:5")
        self.api.patch(CRD, definition(self.hooks, stored="v1alpha1"))
        self.assertEqual(self.spec("v1", "kept"), {"address": "e:5"})
        self.assertEqual(self.spec("v1alpha1", "kept"), {"host": "e", "port": 5})

    def test_params_of_a_policy_are_converted_at_once_and_under_its_failure_policy(self) -> None:
        for i in range(5):
            self.create("v1", f"d{i}", address="e:5")
        rule = {"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"]}
        policy = {"paramKind": {"apiVersion": "example.com/v1alpha1", "kind": "Door"},
                  "matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": "params.spec.port == 5"}]}
        binding = {"policyName": "doors", "validationActions": ["Deny"],
                   "paramRef": {"selector": {}, "parameterNotFoundAction": "Deny"}}
        for resource, spec in (("validatingadmissionpolicies", policy), ("validatingadmissionpolicybindings", binding)):
            self.api.create(ADMISSION + resource, {"metadata": {"name": "doors"}, "spec": spec})
            self.addCleanup(self.api.delete, f"{ADMISSION}{resource}/doors")
        sizes = []

        def count(hooks: object, review: dict) -> dict:
            sizes.append(len(review["request"]["objects"]))
            return convert(hooks, review)
        self.hooks.pages["/convert"] = count
        self.api.create(CORE + "/secrets", {"metadata": {"name": "converted"}})
        self.assertEqual(sizes, [5])
        self.hooks.pages["/convert"] = fail
        ignored = {"metadata": {"name": "ignored"}}
        self.assertIn("cannot do it", self.api.request("POST", CORE + "/secrets", ignored)[1]["message"])
        self.api.patch(ADMISSION + "validatingadmissionpolicies/doors", {"spec": {"failurePolicy": "Ignore"}})
        self.api.create(CORE + "/secrets", ignored)

    def test_the_storage_version_can_be_written_while_the_webhook_is_down(self) -> None:
        self.create("v1alpha1", "x", host="e", port=5)
        self.hooks.pages["/convert"] = lambda _, review: {**review, "response": {}}
        self.api.patch(doors("v1") + "/x", {"spec": {"address": "f:6"}})
        self.hooks.pages["/convert"] = convert
        self.assertEqual(self.spec("v1alpha1", "x"), {"host": "f", "port": 6})

    def test_a_failure_says_whose_it_is(self) -> None:
        self.create("v1", "x", address="e:5")
        self.hooks.pages["/convert"] = fail
        self.assertIn("conversion webhook for example.com/v1, Kind=Door failed: cannot do it",
                      self.api.request("GET", doors("v1alpha1") + "/x")[1]["message"])
        self.assertEqual(self.spec("v1", "x"), {"address": "e:5"})


if __name__ == "__main__":
    main()
