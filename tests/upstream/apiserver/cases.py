"""A case: the administrator creates an object, some user sends one write about it, and the administrator reads it back.
Cases are independent of each other, so that one can be repeated alone."""

import copy
import json
import random
import time
from dataclasses import dataclass

from tests.upstream.apiserver import protobuf
from tests.upstream.apiserver.guards import NAMESPACES, ROLES
from tests.upstream.apiserver.kinds import CSR, KINDS, METADATA_EDITS, NAME, Kind
from tests.upstream.apiserver.servers import JSON

PATCH_TYPES = {"merge": "application/merge-patch+json", "strategic": "application/strategic-merge-patch+json",
               "json": "application/json-patch+json", "apply": "application/apply-patch+yaml"}
UPDATES = ["put", "put", *PATCH_TYPES]
POSTED = {
    "eviction": ("policy/v1", "Eviction", [{"deleteOptions": each} for each in (
        None, {"gracePeriodSeconds": 0}, {"dryRun": ["All"]}, {"preconditions": {"uid": "other"}})]),
    "binding": ("v1", "Binding", [{"target": {"name": name}} for name in ("node", "forbidden")]),
    "token": ("authentication.k8s.io/v1", "TokenRequest", [{"spec": {}}, {"spec": {"expirationSeconds": 1}}, {"spec": {
        "boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "absent", "uid": "1"}}}]),
}
DELETE_OPTIONS = [{}, {}, {"gracePeriodSeconds": 0}, {"propagationPolicy": "Foreground"}, {"propagationPolicy": "Orphan"},
                  {"preconditions": {"uid": "other"}}, {"orphanDependents": False}]
# Account names that are not valid are ordinary user names.
ACCOUNTS = ["system:serviceaccount:plain:default", "system:serviceaccount:plain:", "system:serviceaccount:Plain:a:b"]


def edited(thing, edits):
    """In a path, "~" stands for a dot within a key."""
    thing = copy.deepcopy(thing)
    for path, value in edits:
        *parents, last = (int(key) if key.isdigit() else key.replace("~", ".") for key in path.split("."))
        place = thing
        for key in parents:
            place = place[key] if isinstance(key, int) else place.setdefault(key, {})
        if value is None:
            place.pop(last, None)
        else:
            place[last] = copy.deepcopy(value)
    return thing


def merge_patch(old, new):
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return new
    return {**{key: None for key in old if key not in new},
            **{key: merge_patch(old.get(key), value) for key, value in new.items() if old.get(key, ...) != value}}


def json_patch(old, new):
    return [{"op": "add", "path": "/" + key, "value": value} for key, value in new.items() if old.get(key) != value] + [
        {"op": "remove", "path": "/" + key} for key in old if key not in new]


@dataclass
class Case:
    kind: Kind
    namespace: str
    user: str
    verb: str  # create, delete, deletecollection, or one of UPDATES
    subresource: str
    before: list  # edits of the object that the administrator creates; None: there is none
    edits: list
    body: dict  # of a delete, or posted to a subresource
    encoding: str
    dry_run: bool

    def __str__(self):
        target = "/".join(filter(None, (self.kind.api_version, self.kind.plural, self.subresource)))
        return (f"{self.user}: {self.verb} {target} in {self.namespace} ({self.encoding}{', dry run' * self.dry_run}); "
                f"before: {self.before}; edits: {self.edits or self.body}")


def generate(seed, number):
    chance = random.Random(f"{seed}/{number}")
    kind, = chance.choices(KINDS, [each.weight for each in KINDS])

    def edits(count):
        tables = [chance.choice([kind.edits, kind.edits, METADATA_EDITS]) for _ in range(count)]
        return [(path, chance.choice(table[path])) for table in tables for path in [chance.choice(list(table))]]

    subresource = chance.choice(["", *kind.subresources]) if chance.random() < 0.6 else ""
    verb = chance.choice(["create", "create", "create", "delete", "delete", "deletecollection", *UPDATES, *UPDATES])
    before = edits(chance.choice([0, 1, 2]))
    changes, body = edits(chance.choice([0, 1, 1, 2])), {}
    if subresource in POSTED:
        verb, changes, body = "create", [], chance.choice(POSTED[subresource][2])
    elif subresource:
        verb = "put" if subresource == "finalize" else chance.choice(UPDATES)
        if subresource == "scale":
            changes = [("spec.replicas", chance.choice([0, 2, 4, 9, -1]))] + [("metadata.labels.x", "y")] * chance.randrange(2)
    elif verb.startswith("delete"):
        changes, body = [], chance.choice(DELETE_OPTIONS)
    users = ["admin"] * 8 + ["subresources", "node", "other-node", chance.choice(ACCOUNTS)]
    users += ["writer"] * 10 + list(ROLES) if kind.namespaced else ["writer"]
    if kind.plural in ("pods", "nodes", "persistentvolumeclaims", "certificatesigningrequests"):
        users += ["node"] * 6
    user = chance.choice(users)
    if user == "node" and kind.plural == "pods":
        before.insert(0, ("spec.nodeName", NAME))
    if (verb == "create" and not subresource) != (chance.random() < 0.07):
        before = None
    namespace, = chance.choices(list(NAMESPACES), [2, 6, 2, 1, 3, 0.3])
    encoding = chance.choice(["json", "json", "yaml", "protobuf"]) if verb in ("create", "put") and not subresource else "json"
    return Case(kind, namespace, user, verb, subresource, before, changes, body, encoding, chance.random() < 0.15)


@dataclass
class Outcome:
    created: object  # the responses to the three requests; None: nothing was created
    response: object
    stored: object
    webhook_calls: list


class Trial:
    """One run of a case, under a name that no other has."""

    def __init__(self, case, name, csr, upstream):
        self.case, self.name = case, name
        self.values = {NAME: name, CSR: csr, "$space": case.namespace}
        self.collection = case.kind.collection(case.namespace)
        self.path = f"{self.collection}/{name}"
        self.encoded = protobuf.encode(upstream, case.kind, self.new_object(case.edits)) if case.encoding == "protobuf" else None

    def filled(self, value):
        text = json.dumps(value)
        for placeholder, replacement in self.values.items():
            text = text.replace(placeholder, replacement)
        return json.loads(text)

    def new_object(self, edits):
        kind = self.case.kind
        metadata = {"name": NAME, "labels": {"case": NAME}}
        thing = {"apiVersion": kind.api_version, "kind": kind.kind, "metadata": metadata, **kind.body}
        return self.filled(edited(json.loads(json.dumps(thing)), edits))

    def identity(self):
        if self.case.user == "admin":
            return []
        if not self.case.user.endswith("node"):
            return [("Impersonate-User", self.case.user)]
        node = self.name if self.case.user == "node" else "other"
        return [("Impersonate-User", "system:node:" + node), ("Impersonate-Group", "system:nodes")]

    def update(self, server, path):
        """Method, body and content type."""
        case = self.case
        current = server.request("GET", self.path + "/scale" * (case.subresource == "scale"))
        own = self.new_object(case.before or [])
        if case.subresource == "scale":
            own = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": self.name}}
        old = current.json if current.ok and case.verb != "apply" else own
        new = edited(old, self.filled(case.edits))
        if case.verb == "put":
            return "PUT", path, new
        if case.verb == "apply":
            return "PATCH", path + "&fieldManager=applier&force=true", new
        return "PATCH", path, (json_patch if case.verb == "json" else merge_patch)(old, new)

    def request(self, server):
        """Method, path and body of the write."""
        case = self.case
        query = "?dryRun=All" if case.dry_run else "?"
        path = "/".join(filter(None, (self.path, case.subresource))) + query
        if case.subresource in POSTED:
            api_version, kind, _ = POSTED[case.subresource]
            return "POST", path, {"apiVersion": api_version, "kind": kind, "metadata": {"name": self.name}, **case.body}
        if case.verb == "create":
            return "POST", self.collection + query, self.new_object(case.edits)
        if case.verb.startswith("delete"):
            target = self.path if case.verb == "delete" else f"{self.collection}?labelSelector=case%3D{self.name}"
            return "DELETE", target, {**case.body, **({"dryRun": ["All"]} if case.dry_run else {})}
        return self.update(server, path)

    def run(self, server, webhooks, settle_seconds):
        case = self.case
        created = None if case.before is None else server.request("POST", self.collection, self.new_object(case.before))
        time.sleep(settle_seconds)
        method, path, body = self.request(server)
        content_type = PATCH_TYPES.get(case.verb, "application/yaml" if case.encoding == "yaml" else JSON)
        if self.encoded:
            body, content_type = self.encoded, protobuf.CONTENT_TYPE
        webhooks.calls.clear()
        response = server.request(method, path, body, content_type, self.identity())
        calls = list(webhooks.calls)
        return Outcome(created, response, server.request("GET", self.path), calls)
