"""Dry runs of every write, to every resource in every version that Pintle serves. Each must leave Pintle's store as it was, get
the response that the real write then gets, and get upstream's response if upstream serves that version."""

import collections
import dataclasses
import json
import random
import re
import time

from tests.lib.api import CRDS
from tests.lib.deadline import wait_for
from tests.upstream.apiserver import comparison, differences, sequences
from tests.upstream.apiserver.cases import DELETE_OPTIONS, PATCH_TYPES, POSTED, edited, json_patch, merge_patch
from tests.upstream.apiserver.kinds import CSR, KINDS, NAME, Kind
from tests.upstream.apiserver.replay import remove
from tests.upstream.apiserver.samples import kind as new_kind
from tests.upstream.apiserver.samples import swept_kinds
from tests.upstream.apiserver.servers import JSON

NAMESPACE = "dry"
# A dry run must not charge it. Upstream has no controller to count it, so only Pintle gets one.
QUOTA = {"metadata": {"name": "all"}, "spec": {"hard": dict.fromkeys(
    ("pods", "services", "services.nodeports", "configmaps", "persistentvolumeclaims", "count/deployments.apps"), "999")}}
# A server's own controllers write to the store too, and upstream's caches may lag. A difference counts if it stays.
SETTLE_SECONDS = (0, 0.05, 0.3)
ACCESS = {"spec": {"resourceAttributes": {"namespace": NAMESPACE, "verb": "get", "resource": "pods"}}}
# Beside the kinds of the sweep. The group and the plural come from discovery.
BODIES = {
    "Binding": {"target": {"name": "node"}}, "TokenReview": {"spec": {"token": "a"}}, "SelfSubjectReview": {},
    "SelfSubjectAccessReview": ACCESS, "SelfSubjectRulesReview": {"spec": {"namespace": NAMESPACE}},
    **dict.fromkeys(("SubjectAccessReview", "LocalSubjectAccessReview"), {"spec": {**ACCESS["spec"], "user": "u"}}),
    "CustomResourceDefinition": {"metadata": {"name": f"things.{NAME}.example.com"}, "spec": {
        "group": f"{NAME}.example.com", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}},
    "APIService": {"metadata": {"name": f"v1.{NAME}.example.com"}, "spec": {
        "group": f"{NAME}.example.com", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1}},
    "DeviceTaintRule": {"spec": {"taint": {"key": "k", "effect": "NoSchedule"}}},
    "StorageVersionMigration": {"spec": {"resource": {"group": "absent.example.com", "resource": "things"}}},
}
# A CRD without a conversion webhook. Storing an object of v2 prunes one field, and adds the default of another.
GADGET_FIELDS = {"v1": {"filled": {"type": "string", "default": "x"}}, "v2": {"pruned": {"type": "string"}}}
GADGETS = [Kind("gadgets.example.com/" + version, "Gadget", "gadgets", {"spec": {"replicas": 1, **dict.fromkeys(fields, "a")}},
                {"status.replicas": [1, 2], **{"spec." + name: ["b", None] for name in fields}})
           for version, fields in GADGET_FIELDS.items()]
CHANGES = {"": ("metadata.labels.changed", ["a", "b", "c"]), "scale": ("spec.replicas", [0, 2, 3, 4]),
           "finalize": ("spec.finalizers", [["example.com/a"], ["kubernetes"]])}


@dataclasses.dataclass
class Served:
    kind: Kind
    verbs: dict[str, list[str]]  # by subresource; "" is the resource itself


@dataclasses.dataclass
class Write:
    verb: str
    subresource: str
    method: str
    path: str  # with a query
    body: object  # or a function of the server, which gives it
    content_type: str = JSON

    def send(self, server, dry_run):
        body = self.body(server) if callable(self.body) else self.body
        if dry_run and self.method == "DELETE" and body:  # options in a body replace those of the query
            return server.request(self.method, self.path, {**body, "dryRun": ["All"]})
        body = None if self.method == "DELETE" and not body else body
        return server.request(self.method, self.path + "&dryRun=All" * dry_run, body, self.content_type)


def set_up(server):
    def version(name, fields):
        count = {"replicas": {"type": "integer"}}
        parts = {"spec": {"type": "object", "properties": count | fields}, "status": {"type": "object", "properties": count}}
        return {"name": name, "served": True, "storage": name == "v1",
                "schema": {"openAPIV3Schema": {"type": "object", "properties": parts}}, "subresources": {
                    "status": {}, "scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}}}
    server.request("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
    server.request("POST", f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts", {"metadata": {"name": "default"}})
    # Pintle stores its signing key with the first token, even that of a dry run.
    server.request("POST", f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts/default/token", {"spec": {}})
    server.request("POST", CRDS, {"metadata": {"name": "gadgets.gadgets.example.com"}, "spec": {
        "group": "gadgets.example.com", "scope": "Namespaced", "names": {"plural": "gadgets", "kind": "Gadget"},
        "versions": [version(*each) for each in GADGET_FIELDS.items()]}})
    wait_for(f"the gadgets of {server.name}", lambda: server.request("GET", GADGETS[0].collection(NAMESPACE)).ok)


def served_resources(server, certificate):
    """All that can be created, in every version."""
    known = KINDS + swept_kinds() + GADGETS
    bodies = BODIES | {"ClusterTrustBundle": {"spec": {"trustBundle": certificate}}}
    groups = server.request("GET", "/apis").json["groups"]
    for version in ["v1", *(each["groupVersion"] for group in groups for each in group["versions"])]:
        resources = server.request("GET", ("/apis/" if "/" in version else "/api/") + version).json.get("resources", [])
        for each in resources:
            if "/" in each["name"] or "create" not in each["verbs"] or each["kind"] == "Thing":
                continue
            alike = sorted((kind for kind in known if kind.kind == each["kind"]), key=lambda kind: kind.api_version != version)
            kind = alike[0] if alike else new_kind(version, each["kind"], each["name"], bodies[each["kind"]])
            verbs = {part["name"].partition("/")[2]: part["verbs"] for part in resources
                     if part["name"].partition("/")[0] == each["name"]}
            edits = kind.edits if kind.api_version == version else {}
            yield Served(dataclasses.replace(kind, api_version=version, namespaced=each["namespaced"], edits=edits), verbs)


class Trial:
    """The writes to one object, from its creation to its deletion."""

    def __init__(self, chance, served, siblings, name, csr):
        self.chance, self.served, self.siblings, self.name, self.csr = chance, served, siblings, name, csr
        self.number = str(chance.randrange(2, 199))
        self.body = self.new_object(served.kind)
        self.collection = served.kind.collection(NAMESPACE)
        self.path = f"{self.collection}/{self.body['metadata'].get('name')}"

    def filled(self, value):
        text = json.dumps(value).replace(NAME, self.name).replace(CSR, self.csr)
        return json.loads(text.replace("$space", NAMESPACE).replace("$number", self.number))

    def new_object(self, kind):
        body = self.filled({"metadata": {"name": NAME}, **kind.body, "apiVersion": kind.api_version, "kind": kind.kind})
        if kind.kind.endswith("Review"):
            return {**body, "metadata": {}}
        if kind.kind == "Pod":  # the token's volume differs between distributions
            body["spec"]["automountServiceAccountToken"] = False
        if kind.kind == "Service":
            body["spec"]["type"] = self.chance.choice(["ClusterIP", "NodePort", "LoadBalancer"])
        return edited(body, [("metadata.labels.trial", self.name)])

    def edits(self, subresource):
        table = self.served.kind.edits if subresource != "scale" else {}
        paths = [path for path in table if path.startswith("status.") == (subresource in ("status", "approval"))]
        path, values = CHANGES.get(subresource, CHANGES[""])
        drawn = [(each, self.chance.choice(table[each])) for each in self.chance.sample(paths, min(len(paths), 1))]
        # Pintle deletes a namespace without finalizers at once. Upstream leaves it Terminating until the next write.
        drawn = [each for each in drawn if each != ("spec.finalizers", [])]
        return self.filled([(path, self.chance.choice(values)), *drawn * self.chance.randrange(2)])

    def updates(self, subresource, verbs):
        path = "/".join(filter(None, (self.path, subresource))) + "?fieldManager=oracle"
        own = self.body
        if subresource == "scale":
            own = {"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": self.name}}
        for verb in ["put"] * ("update" in verbs) + list(PATCH_TYPES) * ("patch" in verbs):
            def body(server, verb=verb, edits=tuple(self.edits(subresource))):
                old = own if verb == "apply" else server.request("GET", self.path + "/scale" * (subresource == "scale")).json
                new = edited(old if old.get("kind") != "Status" else own, edits)
                return new if verb in ("put", "apply") else (json_patch if verb == "json" else merge_patch)(old, new)
            if verb == "put":
                yield Write(verb, subresource, "PUT", path, body)
            else:
                yield Write(verb, subresource, "PATCH", path + "&force=true" * (verb == "apply"), body, PATCH_TYPES[verb])

    def posted(self, subresource):
        api_version, kind, bodies = POSTED[subresource]
        body = {"apiVersion": api_version, "kind": kind, "metadata": {"name": self.name}, **bodies[0]}
        return Write("create", subresource, "POST", f"{self.path}/{subresource}?", body)

    def writes(self):
        """The object is created a second time in another version, if there is one, so that its writes convert it."""
        verbs = self.served.verbs
        yield Write("create", "", "POST", self.collection + "?", self.body)
        if "delete" not in verbs[""]:
            return
        yield Write("delete", "", "DELETE", self.path + "?", self.chance.choice(DELETE_OPTIONS))
        yield None
        yield Write("apply", "", "PATCH", self.path + "?fieldManager=oracle", self.body, PATCH_TYPES["apply"])
        yield Write("deletecollection", "", "DELETE", f"{self.collection}?labelSelector=trial%3D{self.name}", {})
        yield None
        other = self.chance.choice(self.siblings)
        yield Write("create", "", "POST", other.collection(NAMESPACE) + "?", self.new_object(other))
        for subresource in sorted(verbs.keys() - POSTED.keys() - {"proxy"}):
            yield from self.updates(subresource, verbs[subresource])
        yield from map(self.posted, sorted(verbs.keys() & POSTED.keys()))
        yield Write("delete", "", "DELETE", self.path + "?", {})
        yield None


def revision(server):
    """That of the whole store."""
    return server.request("GET", "/api/v1/namespaces/absent/podtemplates").json["metadata"]["resourceVersion"]


def identity(response):
    """What a server sets in the metadata of an object, of which only the presence can be compared."""
    metadata = response.json.get("metadata", {}) if response.ok else {}
    return {name: bool(metadata.get(name)) for name in ("uid", "resourceVersion", "creationTimestamp", "managedFields")}


def compare_write(pair, write, settle_seconds):
    """`pair` ends with Pintle. Returns the status of its dry run, and the differences."""
    time.sleep(settle_seconds)
    before = revision(pair[-1])
    dry = [write.send(server, dry_run=True) for server in pair]
    found = [] if (after := revision(pair[-1])) == before else [comparison.Difference("revision", before, after)]
    if len(pair) == 2 and dry[0].status != dry[1].status:  # the real write would make the objects differ
        return dry[1].status, found + comparison.compare_responses(*dry)
    real = [write.send(server, dry_run=False) for server in pair]
    if write.verb == "create" and identity(real[-1])["resourceVersion"]:
        assert revision(pair[-1]) != after, "the revision does not show writes"
    if len(pair) == 2:
        found += comparison.compare_responses(*dry)
        if dry[0].ok and dry[1].ok:
            found += comparison.compare_objects("identity", {"has": [*identity(dry[0]).items()]},
                                                {"has": [*identity(dry[1]).items()]})
    changed = comparison.compare_responses(real[-1], dry[-1])
    if real[-1].ok and dry[-1].ok and "metadata" in real[-1].json:
        changed += comparison.compare_objects("stored", *(sequences.owners(each[-1].json) for each in (real, dry)))
    # Where upstream's dry run differs from its real write too, as in the addresses that it picks, Pintle's may.
    excused = {each.path for each in comparison.compare_responses(real[0], dry[0])} if len(pair) == 2 else set()
    return dry[-1].status, found + [dataclasses.replace(each, aspect="real, dry") for each in changed if each.path not in excused]


def run_trial(pair, trial, settle_seconds):
    """The statuses, the reasons of known differences, and the others."""
    kind, statuses, reasons, unknown = trial.served.kind, [], set(), []
    for write in trial.writes():
        if write is None:
            for server in pair:
                remove(server, trial.path, kind.kind)
        elif not unknown:
            for server in pair if kind.kind == "FlowSchema" else ():
                wait_for("the FlowSchema's condition", lambda server=server: re.search(
                    b"Dangling|NotFound", server.request("GET", trial.path).raw))
            status, found = compare_write(pair, write, settle_seconds)
            statuses.append(status)
            for each in found:
                reason = differences.reason_in_dry_run(kind.kind, write, each, pair[0].minor or 0)
                reasons.add(reason)
                unknown += [f"{write.verb} {write.path}: {each}"] * (reason is None)
    return statuses, reasons - {None}, unknown


def run(seed, pair, csr, certificate, only, select):
    """Prints the resources that differ, and returns their number."""
    known, statuses, failures = collections.Counter(), collections.Counter(), 0
    for server in pair:
        set_up(server)
    assert pair[1].request("POST", f"/api/v1/namespaces/{NAMESPACE}/resourcequotas", QUOTA).ok
    everything = list(served_resources(pair[1], certificate))
    in_upstream = [each.kind for each in everything if pair[0].request("GET", each.kind.collection(NAMESPACE)).status != 404]
    chosen = list(select(each for each in enumerate(everything) if not only or each[1].kind.kind in only))
    for number, served in chosen:
        kind = served.kind
        servers = pair if kind in in_upstream else pair[1:]
        siblings = [each.kind for each in everything
                    if each.kind.kind == kind.kind and (each.kind in in_upstream or len(servers) == 1)]
        for attempt, settle_seconds in enumerate(SETTLE_SECONDS):
            chance = random.Random(f"{seed}/dry/{kind.api_version}/{kind.kind}")
            trial = Trial(chance, served, siblings, f"dry-{number}-{attempt}", csr)
            seen, reasons, unknown = run_trial(servers, trial, settle_seconds)
            if not unknown:
                break
            if attempt + 1 < len(SETTLE_SECONDS):
                print(f"repeating {kind.kind} with pauses, in case a server was not idle: {unknown[0]}", flush=True)
        statuses.update(seen)
        known.update(reasons)
        if unknown or seen[0] >= 300 and kind.kind not in ("Binding", "PodCertificateRequest"):
            failures += 1
            print(f"DIFFERENT (--seed {seed} --dry-runs {kind.kind}) {kind.api_version}, statuses {seen}", *unknown[:5],
                  sep="\n    ", flush=True)
    for reason, count in known.most_common():
        print(f"{count:6} known: {reason}")
    print(f"seed {seed}: {statuses.total()} dry runs of {len(chosen)} resources, {failures} different; "
          f"statuses: {dict(sorted(statuses.items()))}")
    return failures
