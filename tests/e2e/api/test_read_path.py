"""Cached reads of custom resources equal a model without a cache, across key rotations, CRD edits, failing webhooks and
compactions. read_path_model_test.cc does the same for built-in kinds."""

import base64
import copy
import itertools
import json
import pathlib
import random
import unittest

from tests.lib.api import BOXES, CORE, CRDS, box_crd
from tests.lib.api_server import CONFIG, ApiServer
from tests.lib.https_server import HttpsServer
from tests.lib.processes import free_ports, main

CRD = CRDS + "/doors.example.com"
META = ";g=meta.k8s.io;v=v1"
WHOLE = "application/json"
METADATA, TABLE = f"{WHOLE};as=PartialObjectMetadataList{META}", f"{WHOLE};as=Table{META}"
HIDDEN = "only-in-memory"
SELECTORS = (None, None), ("tier", "1"), ("odd", "0"), ("odd", "1")
STEPS = 500


def doors(version):
    return f"/apis/example.com/{version}/namespaces/default/doors"


def converted(door, api_version):
    """v2 has spec.number for spec.port, and a label that depends on it, which selectors must see."""
    door = copy.deepcopy(door)
    door["apiVersion"] = api_version
    door["spec"]["number"] = door["spec"].pop("port")
    door["metadata"]["labels"]["odd"] = str(door["spec"]["number"] % 2)
    return door


class ReadPath(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(ApiServer())
        self.keys, self.reloads, self.lists_without_key = "ab", 0, 0
        self.server.start(f"--encryption-provider-config={self.write_keys()}", "--encryption-provider-config-automatic-reload")
        self.api = self.server.client()
        self.hooks = HttpsServer(self.server.directory, free_ports(1)[0])
        self.addCleanup(self.hooks.close)
        self.hooks.pages["/convert"] = self.convert
        self.webhook_fails, self.conversions = False, 0
        self.default, self.has_note, self.has_webhook = None, True, True
        self.api.create(CRDS, {"metadata": {"name": "doors.example.com"}, "spec": {
            "group": "example.com", "scope": "Namespaced", "names": {"plural": "doors", "kind": "Door"}, **self.edited_spec()}})
        self.api.wait_for(doors("v2"))
        self.stored = {}  # by name: the object, and the name of its key
        self.history = {}  # `stored` by revision

    def write_keys(self):
        keys = [{"name": name, "secret": base64.b64encode(name.encode() * 32).decode()} for name in self.keys]
        return self.server.write("encryption", {"apiVersion": CONFIG, "kind": "EncryptionConfiguration", "resources": [
            {"resources": ["doors.example.com", "secrets"], "providers": [{"aesgcm": {"keys": keys}}, {"identity": {}}]}]})

    def edited_spec(self):
        fields = {"port": {"type": "integer"}, "number": {"type": "integer"}, "text": {"type": "string"},
                  "copies": {"type": "integer", **({"default": self.default} if self.default else {})},
                  **({"note": {"type": "string"}} if self.has_note else {})}
        schema = {"type": "object", "properties": {"spec": {"type": "object", "properties": fields}}}
        webhook = {"conversionReviewVersions": ["v1"],
                   "clientConfig": {"url": self.hooks.url + "/convert", "caBundle": self.hooks.bundle()}}
        return {"conversion": {"strategy": "Webhook" if self.has_webhook else "None",
                               "webhook": webhook if self.has_webhook else None},
                "versions": [{"name": name, "served": True, "storage": name == "v1", "schema": {"openAPIV3Schema": schema},
                              "additionalPrinterColumns": [{"name": "Copies", "type": "integer", "jsonPath": ".spec.copies"}]}
                             for name in ("v1", "v2")]}

    def convert(self, _, review):
        request = review["request"]
        self.conversions += len(request["objects"])
        return {**review, "response": {
            "uid": request["uid"], "result": {"status": "Failed" if self.webhook_fails else "Success"},
            "convertedObjects": [converted(each, request["desiredAPIVersion"]) for each in request["objects"]]}}

    def write(self, name, dice, size=0):
        """Through the API, or in plain text as kube-apiserver does."""
        door = {"apiVersion": "example.com/v1", "kind": "Door",
                "metadata": {"name": name, "namespace": "default", "labels": {"tier": str(dice.randrange(3))}},
                "spec": {"port": dice.randrange(100), "note": "n", "text": "x" * (size or dice.randrange(3000))}}
        if name in self.stored or dice.random() < 0.3:
            put = self.server.gateway.put(f"/registry/example.com/doors/default/{name}", json.dumps(
                door, sort_keys=True, separators=(",", ":")) + "\n")
            door["metadata"]["resourceVersion"] = put["header"]["revision"]
            self.stored[name] = door, None
        else:
            self.stored[name] = self.api.create(doors("v1"), door), self.keys[0]
        self.history[self.stored[name][0]["metadata"]["resourceVersion"]] = dict(self.stored)

    def served(self, door, version):
        door = copy.deepcopy(door)
        if self.default:
            door["spec"].setdefault("copies", self.default)
        if not self.has_note:
            door["spec"].pop("note", None)
        if version == "v2" and self.has_webhook:
            return converted(door, "example.com/v2")
        return {**door, "apiVersion": f"example.com/{version}"}

    def selected(self, revision, version, label, value):
        """By name, in order: the served object, and the name of its key."""
        served = {name: (self.served(door, version), key) for name, (door, key) in sorted(self.history[revision].items())}
        return {name: each for name, each in served.items() if not label or each[0]["metadata"]["labels"].get(label) == value}

    def check_list(self, dice):
        version, accept = dice.choice(("v1", "v2")), dice.choice((WHOLE, METADATA, TABLE))
        label, value = dice.choice(SELECTORS)
        revision = dice.choice(list(self.history)[-dice.choice((1, 10)):])
        query = f"?resourceVersionMatch=Exact&resourceVersion={revision}" + (f"&labelSelector={label}%3D{value}" if label else "")
        status, listed = self.api.request("GET", doors(version) + query, headers={"Accept": accept})
        selected = self.selected(revision, version, label, value).values()
        lost = {key for _, key in self.history[revision].values() if key and key not in self.keys}
        if any(key in lost for _, key in selected):
            self.lists_without_key += 1
            return self.assertEqual(status, 500, query)
        # What is remembered may spare a request the webhook, or an object that it does not select.
        if status == 500 and (lost or (self.webhook_fails and self.has_webhook and version == "v2")):
            return None
        self.assertEqual(status, 200, listed)
        expected = [door for door, _ in selected]
        if accept == TABLE:
            self.assertEqual([(row["cells"][1], row["object"]["metadata"]) for row in listed["rows"]],
                             [(door["spec"].get("copies"), door["metadata"]) for door in expected], query)
        elif accept == METADATA:
            self.assertEqual([each["metadata"] for each in listed["items"]], [door["metadata"] for door in expected], query)
        else:
            self.assertEqual(listed["items"], expected, query)
        return None

    def check_get(self, dice):
        version, (door, key) = dice.choice(("v1", "v2")), dice.choice(list(self.stored.values()))
        status, got = self.api.request("GET", f"{doors(version)}/{door['metadata']['name']}")
        if key and key not in self.keys:
            self.assertEqual(status, 500)
        elif status != 500 or not (self.webhook_fails and self.has_webhook and version == "v2"):
            self.assertEqual(got, self.served(door, version))

    def check_watch(self, dice):
        version, accept = dice.choice(("v1", "v2")), dice.choice((WHOLE, METADATA.replace("List", "")))
        label, value = dice.choice(SELECTORS)
        revisions = list(self.history)[-6:]
        lost = {key for revision in revisions for _, key in self.history[revision].values() if key and key not in self.keys}
        may_fail = lost or (self.webhook_fails and self.has_webhook and version == "v2")
        states = [(revision, self.selected(revision, version, label, value)) for revision in revisions]
        query = f"?watch=1&resourceVersion={revisions[0]}" + (f"&labelSelector={label}%3D{value}" if label else "")
        with self.api.watch(doors(version) + query, {"Accept": accept}) as events:
            for (_, before), (revision, after) in itertools.pairwise(states):
                for name in (name for name in before | after if before.get(name) != after.get(name)):
                    event, (door, key) = next(events), after.get(name) or before[name]
                    if event["type"] == "ERROR" and may_fail:
                        return
                    self.assertNotIn(key, lost, query)
                    self.assertEqual(event["type"], "DELETED" if name not in after else "MODIFIED" if name in before else "ADDED")
                    self.assertEqual(event["object"]["metadata"], {**door["metadata"], "resourceVersion": revision}, query)
                    self.assertEqual(event["object"].get("spec"), door["spec"] if accept == WHOLE else None, query)

    def rotate(self, dice):
        self.set_keys(dice.choice([keys for keys in ("ab", "ba", "a") if keys != self.keys]))

    def set_keys(self, keys):
        self.keys = keys
        self.write_keys()
        self.reloads += 1
        self.server.wait_for_log("reloaded the encryption configuration", self.reloads)

    def edit(self, dice):
        self.default, self.has_note, self.has_webhook = dice.choice((None, 2, 3)), dice.random() < 0.5, dice.random() < 0.7
        self.api.patch(CRD, {"spec": self.edited_spec()})

    def compact(self, _):
        newest = list(self.history)[-1]
        if len(self.history) > 1:
            self.server.gateway.must("kv/compaction", {"revision": newest, "physical": True})
        self.history = {newest: self.history[newest]}

    def toggle_webhook(self, dice):
        self.webhook_fails = dice.random() < 0.3

    def test_reads_equal_the_model(self):
        dice = random.Random(1)
        for i in range(40):  # more than are always scanned
            self.write(f"d{i}", dice)
        steps = {self.check_list: 50, self.check_get: 20, lambda _: self.write(f"d{dice.randrange(60)}", dice): 20,
                 self.check_watch: 15, self.toggle_webhook: 4, self.edit: 3, self.compact: 2, self.rotate: 1.5}
        for step in dice.choices(list(steps), list(steps.values()), k=STEPS):
            step(dice)
        self.assertGreater(min(self.reloads, self.conversions, self.lists_without_key), 2)

    def test_a_kind_larger_than_the_cache_is_converted_once(self):
        dice = random.Random(1)
        for i in range(150):
            self.write(f"d{i}", dice, size=800_000)
        for query in ("?labelSelector=none", "?labelSelector=odd", "?labelSelector=odd%3D1", "?limit=5"):
            self.api.get(doors("v2") + query)
        self.assertEqual(self.conversions, 150)

    def test_a_watch_caches_nothing_whose_key_was_removed_during_its_conversion(self):
        def convert(*request):
            self.set_keys("b")
            return self.convert(*request)
        self.hooks.pages["/convert"] = convert
        revision = self.api.get(doors("v1"))["metadata"]["resourceVersion"]
        with self.api.watch(f"{doors('v2')}?watch=1&resourceVersion={revision}") as events:
            self.api.create(doors("v1"), {"apiVersion": "example.com/v1", "kind": "Door",
                                          "metadata": {"name": "d", "labels": {"tier": "1"}}, "spec": {"port": 1}})
            self.assertEqual(next(events)["type"], "ADDED")
        self.assertEqual(self.api.status(doors("v2") + "/d"), 500)

    def test_a_crd_that_is_edited_and_restored_prunes_cached_rows(self):
        """Until its first edit, a CRD's objects are taken to conform."""
        self.api.create(CRDS, box_crd("a"))
        self.api.wait_for(BOXES)
        self.server.gateway.put("/registry/t.example/boxes/default/b", json.dumps(
            {"kind": "Box", "apiVersion": "t.example/v1", "metadata": {"name": "b", "namespace": "default"},
             "spec": {"a": "1", "b": "2"}}, separators=(",", ":")))
        self.api.must("GET", BOXES + "?includeObject=Object", headers={"Accept": TABLE})
        for fields in ("ab", "a"):
            self.api.patch(CRDS + "/boxes.t.example", {"spec": box_crd(*fields)["spec"]})
        table = self.api.must("GET", BOXES + "?includeObject=Object", headers={"Accept": TABLE})
        self.assertEqual(table["rows"][0]["object"]["spec"], {"a": "1"})

    def test_what_is_decrypted_reaches_no_file(self):
        self.api.create(CORE + "/secrets", {"metadata": {"name": "s", "labels": {"a": HIDDEN}}, "stringData": {"a": HIDDEN}})
        for accept in (WHOLE, METADATA, TABLE, "application/vnd.kubernetes.protobuf"):
            self.assertIn(HIDDEN, self.api.response("GET", CORE + "/secrets?labelSelector=a", headers={"Accept": accept}).text)
        files = [path for path in pathlib.Path(self.server.directory).rglob("*") if path.is_file()]
        self.assertEqual([path for path in files if HIDDEN.encode() in path.read_bytes()], [])


if __name__ == "__main__":
    main()
