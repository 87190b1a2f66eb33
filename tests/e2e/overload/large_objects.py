"""The namespaced resources that a member serves, and for each list and map in their schemas an object in which it is long."""

import json
import math
from dataclasses import dataclass, replace

from tests.e2e.overload.counted_member import TENANT, compact
from tests.lib.api import CRDS, box_crd
from tests.lib.deadline import wait_for
from tests.upstream.apiserver.kinds import NAME, Kind
from tests.upstream.apiserver.samples import swept_kinds
from tests.upstream.apiserver.sweep import Prober

# Bytes of a body. A small one is just too small for a write to move to a worker. A large one, with the managedFields that
# it gets, is about the most that can be stored.
SMALL, LARGE, LARGEST = 60_000, 700_000, 3_000_000
HOLE, OWN_NAME, NUMBER = "$hole", "$own", "$n"
# The field that tells an item from the others is the first of these that it has.
IDENTIFIERS = ("uid", "mountPath", "devicePath", "name", "key", "type", "topologyKey", "path", "device", "manager")
METADATA = {
    "labels": {"a" + NUMBER: ""}, "annotations": {"a" + NUMBER: ""}, "finalizers": ["a/a" + NUMBER],
    "ownerReferences": [{"apiVersion": "v1", "kind": "A", "name": "a", "uid": NUMBER}],
    "managedFields": [{"manager": "a" + NUMBER, "operation": "Apply", "apiVersion": "v1", "fieldsType": "FieldsV1",
                       "fieldsV1": {"f:metadata": {"f:labels": {"f:a": {}}}}}]}
# Where a numbered sample would be invalid, or would not concern the tenant. $port and $ip are numbered too.
ITEMS = {
    "Container.ports": [{"containerPort": "$port"}], "ServiceSpec.ports": [{"name": "a" + NUMBER, "port": "$port"}],
    "EndpointSubset.ports": [{"name": "a" + NUMBER, "port": 1}], "ServiceSpec.externalIPs": ["$ip"],
    "ServiceSpec.loadBalancerSourceRanges": ["$ip/32"], "ServiceAccount.secrets": [{"name": "a" + NUMBER}],
    "ResourceQuotaSpec.hard": {"count/a" + NUMBER: "1"}, "ResourceQuotaSpec.scopes": ["NotTerminating"],
    "Role.rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"], "resourceNames": ["a" + NUMBER]}],
    "RoleBinding.subjects": [{"kind": "User", "name": "a" + NUMBER}],
    "LimitRangeSpec.limits": [{"type": "a/a" + NUMBER}],
    **{f"LimitRangeItem.{field}": {"a/a" + NUMBER: "1"}
       for field in ("min", "max", "default", "defaultRequest", "maxLimitRequestRatio")},
    **{f"ResourceRequirements.{field}": {"kubernetes.io/a" + NUMBER: "1"} for field in ("limits", "requests")},
    "ResourceQuotaStatus.hard": {"count/a" + NUMBER: "1"}, "ResourceQuotaStatus.used": {"count/a" + NUMBER: "1"},
    "ConfigMap.binaryData": {"b" + NUMBER: ""}, "ConfigMap.data": {"a" + NUMBER: ""}, "Secret.data": {"a" + NUMBER: ""}}

DENIED = {"resourceAttributes": {"namespace": "noisy", "verb": "escalate", "resource": "pods", "name": "z"}}
# The kinds that are sent but not stored.
REQUESTS = {
    "Binding": {"target": {"name": "absent"}}, "Eviction": {}, "TokenRequest": {"spec": {}}, "Scale": {"spec": {"replicas": 1}},
    "SelfSubjectAccessReview": {"spec": DENIED}, "LocalSubjectAccessReview": {"spec": {**DENIED, "groups": [TENANT]}},
    "SelfSubjectRulesReview": {"spec": {"namespace": "noisy"}}}


@dataclass
class Place:
    """An object with a HOLE, and a list or map of one item that is repeated to fill it."""
    field: str
    body: dict
    filling: object
    subresource: str = ""  # through which it is written, with the slash

    def text(self, size, name="a"):
        one = compact(self.filling).decode()
        item = one[1:-1].replace("{", "{{").replace("}", "}}").replace(NUMBER, "{0}").replace('"$port"', "{1}")
        item = item.replace("$ip", "10.{2}.{3}.{4}")
        count = size // (len(item.format(size // 10, 10000, 0, 100, 100)) + 1)
        items = ",".join([item.format(i, i % 65535 + 1, i >> 16, i >> 8 & 255, i & 255) for i in range(count)])
        return renamed(compact(self.body), name).replace(compact(HOLE), (one[0] + items + one[-1]).encode())


def renamed(text, name):
    return text.replace(OWN_NAME.encode(), name.encode())


@dataclass
class Resource:
    kind: Kind
    verbs: list
    subresources: dict  # discovery's entries, by the name after the slash

    def __str__(self):
        return f"{self.kind.api_version} {self.kind.kind}"

    @property
    def path(self):
        return self.kind.collection("noisy")

    @property
    def is_stored(self):
        return "get" in self.verbs

    def whole(self, body, **metadata):
        name = {} if self.kind.kind.endswith("Review") else {"name": OWN_NAME}
        text = json.dumps({**body, "apiVersion": self.kind.api_version, "kind": self.kind.kind,
                           "metadata": {**name, **metadata}})
        return json.loads(text.replace(NAME, "a").replace("$space", "noisy"))

    def small(self, name):
        return renamed(compact(self.whole(self.kind.body)), name)

    def metadata_place(self, field):
        return Place("metadata." + field, self.whole(self.kind.body, **{field: HOLE}), METADATA[field])


def discover(admin):
    """Also the reviews, and a custom resource. Fails for a stored resource of which tests/upstream/apiserver has no sample."""
    crd = box_crd()
    crd["spec"]["versions"][0].update(
        schema={"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
        subresources={"status": {}, "scale": {"specReplicasPath": ".spec.replicas", "statusReplicasPath": ".status.replicas"}})
    admin.must("POST", CRDS, crd)
    wait_for("the CRD", lambda: admin.send("GET", "/apis/t.example/v1").status == 200)
    service = {"type": "LoadBalancer", "allocateLoadBalancerNodePorts": False, "ports": [{"port": 80}]}  # or they run out
    kinds = [Kind("v1", "Service", "services", {"spec": service}, {}), *swept_kinds(),
             Kind("t.example/v1", "Box", "boxes", {"spec": {"replicas": 1}}, {})]
    samples = {(kind.api_version.rpartition("/")[0], kind.kind): kind for kind in reversed(kinds)}
    groups = admin.must("GET", "/apis").json["groups"]
    for version in ["v1", *(each["groupVersion"] for group in groups for each in group["versions"])]:
        entries = admin.must("GET", "/api/v1" if version == "v1" else "/apis/" + version).json["resources"]
        for entry in entries:
            if "/" in entry["name"] or not (entry["namespaced"] or entry["verbs"] == ["create"]):
                continue
            if "get" in entry["verbs"]:
                kind = replace(samples[version.rpartition("/")[0], entry["kind"]], api_version=version)
            else:
                kind = Kind(version, entry["kind"], entry["name"], REQUESTS.get(entry["kind"], {}), {}, (), entry["namespaced"])
            yield Resource(kind, entry["verbs"], {
                each["name"].partition("/")[2]: each for each in entries if each["name"].startswith(entry["name"] + "/")})


class Schemas:
    """What Prober needs of a server."""

    minor = math.inf  # Pintle has the fields of every release

    def __init__(self, admin):
        self.admin = admin

    def request(self, method, path):
        return self.admin.must(method, path)


@dataclass
class Hole:
    filling: object


class PlaceFinder(Prober):
    """`seen` keeps a type that several kinds have, such as a pod's spec, to the first of them."""

    def values(self, schema):
        _, resolved = self.resolve(schema)
        if "additionalProperties" in resolved:
            return [Hole({"a" + NUMBER: self.sample(resolved["additionalProperties"])})]
        if "items" not in resolved:
            return []
        item = self.sample(resolved["items"])
        if isinstance(item, dict):
            key = next((key for key in IDENTIFIERS if isinstance(item.get(key), str)), None)
            is_fixed = key is None or "enum" in self.resolve(resolved["items"])[1]["properties"][key]
            return [Hole([item if is_fixed else {**item, key: item[key] + NUMBER}])]
        return [Hole([item + NUMBER if item == "a" else item])]

    def places(self, resource):
        def fill_in(value):
            """What makes the HOLE's neighbours allow it."""
            if value.get("values") == HOLE and value.get("operator") == "Exists":
                return {**value, "operator": "In"}
            return {"labelSelector": {}, **value} if HOLE in map(value.get, ("matchLabelKeys", "mismatchLabelKeys")) else value
        for probe in self.probes(resource.kind.kind, self.root, resource.kind.body, (), lambda body: body):
            if isinstance(probe.value, Hole):
                body = json.loads(json.dumps(probe.body, default=lambda _: HOLE), object_hook=fill_in)
                filling = json.loads(json.dumps(ITEMS.get(probe.field, probe.value.filling)).replace(f'"{NAME}"', '"a"'))
                through = [f"/{part.lower()}" for part in probe.path[:2] if part.lower() in resource.subresources]
                yield Place(".".join(probe.path), resource.whole(body), filling, "".join(through))
