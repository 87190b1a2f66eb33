"""A sequence: several field managers apply, patch and update one object, built-in or of a generated CRD that changes
meanwhile. After each write the status, the object and its managedFields must be the same on both servers."""

import json
import random
from dataclasses import dataclass

from tests.lib.deadline import wait_for
from tests.upstream.apiserver import comparison, schemas
from tests.upstream.apiserver.cases import PATCH_TYPES, edited, merge_patch
from tests.upstream.apiserver.kinds import CSR, KINDS, NAME
from tests.upstream.apiserver.openapi_edits import Drawer
from tests.upstream.apiserver.servers import JSON

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MANAGERS = ("one", "two", "three")
VERBS = ("apply", "apply", "apply", "force", "force", "merge", "put")
METADATA = {"metadata.labels.a": ["1", "2", ""], "metadata.annotations.b": ["1", "2"],
            "metadata.finalizers": [["example.com/a"], ["example.com/b", "example.com/a"], []]}
BUILT_IN = [kind for kind in KINDS if kind.kind != "CertificateSigningRequest"]


@dataclass
class Write:
    manager: str
    verb: str
    path: str  # of the object, in the version that is written
    subresource: str
    body: dict  # what is applied; of other verbs, what is merged into the object
    is_drawn: bool = False  # has a value from upstream's OpenAPI schema
    changes_no_spec: bool = False  # Pintle accepted it and kept the generation
    crosses_versions: bool = False  # an earlier write of the sequence used another version

    @property
    def kind(self):
        return self.body["kind"]

    def send(self, server):
        target = f"{self.path}{'/' * bool(self.subresource)}{self.subresource}?fieldManager={self.manager}"
        if self.verb in ("apply", "force"):
            return server.request("PATCH", target + "&force=true" * (self.verb == "force"), self.body, PATCH_TYPES["apply"])
        if self.verb == "create":
            return server.request("POST", f"{self.path.rpartition('/')[0]}?fieldManager={self.manager}", self.body, JSON)
        if self.verb == "merge":
            return server.request("PATCH", target, self.body, PATCH_TYPES["merge"])
        current = server.request("GET", self.path)
        return server.request("PUT", target, merged(current.json if current.ok else {}, self.body), JSON)


def merged(old, patch):
    if not isinstance(patch, dict):
        return patch
    old = old if isinstance(old, dict) else {}
    return {key: merged(old.get(key), patch[key]) if key in patch else old[key] for key in {**old, **patch}
            if patch.get(key, old) is not None}


def without_some(chance, value):
    if not isinstance(value, dict):
        return value
    return {key: without_some(chance, each) for key, each in value.items() if chance.random() < 0.85}


def metadata_edits(chance):
    return [(path, chance.choice(METADATA[path])) for path in chance.sample(list(METADATA), chance.choice([0, 0, 1]))]


def built_in_writes(chance, upstream, name, count):
    first = chance.choice(BUILT_IN)
    versions = [kind for kind in BUILT_IN if kind.kind == first.kind and kind.kind != "Event"] or [first]
    for number in range(count):
        kind, verb = chance.choice(versions), chance.choice(VERBS if number else ("apply", "create"))
        subresource = "status" if number and "status" in kind.subresources and chance.random() < 0.2 else ""
        paths = [path for path in kind.edits if path.startswith("status.") == bool(subresource)]
        paths = chance.choices(paths, k=chance.randint(0, 3) if number and paths else 0)
        edits = [(path, chance.choice(kind.edits[path])) for path in paths]
        body = edited(kind.body, edits + metadata_edits(chance))
        if is_drawn := kind.kind != "Widget" and chance.random() < 0.5:
            body = edited(body, [Drawer(chance, upstream, kind).edit(body, bool(subresource))])
        if verb in ("merge", "put"):
            body = merge_patch(kind.body, body)
        elif number and chance.random() < 0.4:
            body = without_some(chance, body)
        body = {**edited(body, [("metadata.name", name)]), "apiVersion": kind.api_version, "kind": kind.kind}
        body = json.loads(json.dumps(body).replace(NAME, name).replace(CSR, "").replace("$space", "plain"))
        yield Write(chance.choice(MANAGERS), verb, f"{kind.collection('plain')}/{name}", subresource, body, is_drawn)


class Definition:
    """A CRD with two versions. Installing it is a server-side apply too.

    Both have the same fields: without a conversion webhook, upstream fails every apply of a field that one of them lacks."""

    def __init__(self, chance, name):
        self.group, self.release = name + ".example.com", 0
        first = schemas.root_schema(chance)
        self.schemas = {"v1": first, "v2": schemas.changed(chance, first, keep_fields=True) if chance.random() < 0.3 else first}
        self.subresources = chance.choice([{}, {"status": {}}])
        self.storage = "v1"

    def upgrade(self, chance):
        self.release += 1
        same = self.schemas["v1"] == self.schemas["v2"]
        self.schemas = {version: schemas.changed(chance, each, keep_fields=not same) for version, each in self.schemas.items()}
        if same:
            self.schemas["v2"] = self.schemas["v1"]
        self.storage = chance.choice(list(self.schemas))

    def collection(self, version):
        return f"/apis/{self.group}/{version}/things"

    def install(self, server):
        # Upstream serves a change a moment later. The column shows when.
        column = {"name": f"R{self.release}", "type": "string", "jsonPath": ".kind"}
        response = server.request("PATCH", f"{DEFINITIONS}/things.{self.group}?fieldManager=installer", {
            "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": "things." + self.group},
            "spec": {"group": self.group, "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"}, "versions": [
                {"name": version, "served": True, "storage": version == self.storage, "schema": {"openAPIV3Schema": schema},
                 "subresources": self.subresources, "additionalPrinterColumns": [column]}
                for version, schema in self.schemas.items()]}}, PATCH_TYPES["apply"])
        table = [("Accept", "application/json;as=Table;g=meta.k8s.io;v=v1")]
        if response.ok:
            wait_for(f"the CRD on {server.name}", lambda: f'"R{self.release}"'.encode() in server.request(
                "GET", self.collection("v1"), headers=table).raw)
        return response

    def writes(self, chance, name, count):
        for _ in range(count):
            version = chance.choice(list(self.schemas))
            body = {key: schemas.value_for(chance, schema) for key, schema in self.schemas[version]["properties"].items()
                    if chance.random() < (0.9 if key == "spec" else 0.3)}
            subresource = "status" if self.subresources and chance.random() < 0.15 else ""
            body = {**edited(body, [("metadata.name", name), *metadata_edits(chance)]),
                    "apiVersion": f"{self.group}/{version}", "kind": "Thing"}
            yield Write(chance.choice(MANAGERS), chance.choice(VERBS), f"{self.collection(version)}/{name}", subresource, body)


def owners(thing):
    return {" ".join(entry.get(key, "") for key in ("manager", "operation", "apiVersion", "subresource")):
            sorted(paths(entry["fieldsV1"])) for entry in thing["metadata"].get("managedFields", [])}


def paths(fields, prefix=""):
    for element, below in fields.items():
        if below:
            yield from paths(below, f"{prefix}/{element}")
        else:
            yield prefix if element == "." else f"{prefix}/{element}"


def compare_write(pair, write, is_custom):
    before = pair[1].request("GET", write.path).json.get("metadata", {}).get("generation") if is_custom else None
    responses = [write.send(server) for server in pair]
    write.changes_no_spec = before is not None and before == responses[1].json.get("metadata", {}).get("generation")
    if found := comparison.compare_statuses("status", *responses):
        return found
    if not responses[0].ok:
        return []
    objects = [server.request("GET", write.path).json for server in pair]
    theirs, ours = (owners(each) for each in objects)
    found = comparison.compare_objects("stored", *objects) + comparison.compare_warnings(*responses)
    contents = [{key: value for key, value in each.items() if key != "metadata"} for each in objects]
    if is_custom and contents[0] != contents[1]:  # here empty values and nulls count
        found.append(comparison.Difference("content", *contents))
    if ours and not theirs:
        return [*found, comparison.Difference("managers", None, sorted(ours))]
    for manager in sorted(theirs | ours):
        left, right = set(theirs.get(manager, ())), set(ours.get(manager, ()))
        if left != right:
            found.append(comparison.Difference("owners", sorted(left - right), sorted(right - left), f" of {manager}"))
    return found


def run_writes(pair, writes, is_custom, report, paths_so_far):
    """The number of writes that were sent. After a difference the two objects have diverged, so the rest is left out."""
    sent = []
    for write in writes:
        paths_so_far.add(write.path)
        write.crosses_versions = len(paths_so_far) > 1
        sent.append(write)
        if found := compare_write(pair, write, is_custom):
            report(sent, found)
        if any(each.aspect != "warnings" for each in found):
            return len(sent), False
    return len(sent), True


def run(seed, number, pair, report):
    """Calls report(writes so far, differences), and returns the number of writes."""
    chance, name = random.Random(f"{seed}/sequence/{number}"), f"s{number}"
    if number % 10:
        return run_writes(pair, built_in_writes(chance, pair[0], name, 12), False, report, set())[0]
    definition, total, alike = Definition(chance, name), 0, [f"o{i}" for i in range(8)]
    paths_of = {thing: set() for thing in alike}
    for _ in range(2):
        responses = [definition.install(server) for server in pair]
        if found := comparison.compare_statuses("definition", *responses):
            report([definition.schemas], found)
        if not all(each.ok for each in responses):
            break
        for thing in list(alike):
            count, same = run_writes(pair, definition.writes(chance, thing, 8), True,
                                     lambda sent, found: report([definition.schemas, *sent], found), paths_of[thing])
            total += count
            if not same:
                alike.remove(thing)
        definition.upgrade(chance)
    for server in pair:
        server.request("DELETE", f"{DEFINITIONS}/things.{definition.group}")
    return total
