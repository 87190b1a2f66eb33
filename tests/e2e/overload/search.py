"""What the searches for unowned work and memory share: the encodings, the selectors, and the search of a kind's fields."""

import contextlib
import dataclasses
import urllib.parse

from tests.e2e.overload.counted_member import CACHE_BYTES, JSON, OWN_BINDING, TENANT, CountedMember
from tests.e2e.overload.large_objects import LARGE, METADATA, REQUESTS, SMALL, PlaceFinder, Schemas, discover
from tests.e2e.overload.noisy_neighbour import NOISY, RBAC, User

PROTOBUF = "application/vnd.kubernetes.protobuf"
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
ENCODINGS = {"JSON": JSON, "protobuf": PROTOBUF, "YAML": "application/yaml", "a table": TABLE}
PARTIAL = "application/json;as=PartialObjectMetadata{};v=v1;g=meta.k8s.io"
MERGE, STRATEGIC = "application/merge-patch+json", "application/strategic-merge-patch+json"
APPLY, JSON_PATCH = "application/apply-patch+yaml", "application/json-patch+json"
CROWD = 8
NOTICEABLE_UNITS = 20_000
DRY = "?dryRun=All"
NOW = "?gracePeriodSeconds=0&propagationPolicy=Background"
TOUCH = {"metadata": {"annotations": {"touched": "yes"}}}
ROLES, BINDINGS = RBAC + "noisy/roles", RBAC + "noisy/rolebindings"
AUTHORIZATION = "/apis/authorization.k8s.io/v1/"
# None matches anything, but only its last term says so.
SELECTORS = {name: urllib.parse.urlencode(query) for name, query in {
    "500 label terms": {"labelSelector": ",".join([*(f"!z{i}" for i in range(499)), "zz"])},
    "a long set of labels": {"labelSelector": f"a0 in ({','.join(f'z{i}' for i in range(9000))})"},
    "500 field terms": {"fieldSelector": ",".join([*(f"metadata.name!=z{i}" for i in range(499)), "metadata.namespace!=noisy"])},
}.items()}


def binding(name, role):
    return {"metadata": {"name": name}, "roleRef": {"kind": "Role", "name": role},
            "subjects": [{"kind": "Group", "name": TENANT}]}


def pod(name):
    return {"metadata": {"name": name, "labels": {"app": "a"}},
            "spec": {"serviceAccountName": "a", "containers": [{"name": "c", "image": "i"}]}}


# Small requests that may read what the tenant has stored under the name `a`.
BYSTANDERS = {
    "a pod's creation": ("POST", NOISY + "pods" + DRY, pod("z")),
    "an eviction": ("POST", NOISY + "pods/bystander/eviction" + DRY, {"metadata": {"name": "bystander"}}),
    "a token request": ("POST", NOISY + "serviceaccounts/a/token", {"spec": {}}),
    "a Service's creation": ("POST", NOISY + "services" + DRY, {"metadata": {"name": "z"}, "spec": {"ports": [{"port": 1}]}}),
    "a claim's creation": ("POST", NOISY + "persistentvolumeclaims" + DRY, {"metadata": {"name": "z"}, "spec": {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1"}}}}),
    "an escalating Role": ("POST", ROLES + DRY, {"metadata": {"name": "z"}, "rules": [
        {"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "escalate"], "resourceNames": ["x", "y", "z"]}]}),
    "a RoleBinding's creation": ("POST", BINDINGS + DRY, binding("z", "a")),
    "an access review": ("POST", AUTHORIZATION + "selfsubjectaccessreviews", REQUESTS["SelfSubjectAccessReview"]),
    "a rules review": ("POST", AUTHORIZATION + "selfsubjectrulesreviews", REQUESTS["SelfSubjectRulesReview"]),
}


class Search(CountedMember):
    def setUp(self):
        super().setUp()
        self.resources = sorted(discover(self.admin), key=lambda resource: resource.kind.kind != "Pod")
        self.restore()
        self.usual = self.ask_bystanders()

    def resource(self, kind):
        return next(each for each in self.resources if each.kind.kind == kind)

    def read_in_every_way(self, resource):
        one, every = resource.path + "/a", resource.path
        for name, accept in ENCODINGS.items():
            self.send("get as " + name, "GET", one, Accept=accept)
            self.send("list as " + name, "GET", every, Accept=accept)
            self.send("watch as " + name, "GET", every + "?watch=1", Accept=accept)
        self.must("get of metadata", "GET", one, Accept=PARTIAL.format(""))
        self.must("list of metadata", "GET", every, Accept=PARTIAL.format("List"))
        for name, selector in SELECTORS.items():
            self.must("list by " + name, "GET", f"{every}?{selector}")

    def restore(self):
        """The objects that the bystanders refer to."""
        self.admin.send("POST", NOISY + "serviceaccounts", {"metadata": {"name": "a"}})
        self.admin.send("POST", NOISY + "pods", pod("bystander"))
        self.admin.send("POST", BINDINGS, binding("bystander", "a"))

    def ask_bystanders(self):
        """The largest step of each."""
        units = {}
        for route, request in BYSTANDERS.items():
            self.send(route, *request)
            units[route] = self.units
        self.send("a denied request", "GET", "/version", **{"Impersonate-User": "system:serviceaccount:noisy:a"})
        return {**units, "a denied request": self.units}

    def delete_all(self, resource):
        kept = ",".join("metadata.name!=" + name for name in (OWN_BINDING, "default", "bystander"))
        self.must("deletecollection", "DELETE", f"{resource.path}{NOW}&fieldSelector={kept}")

    def delete(self, resource, place):
        if place.field == "metadata.finalizers":
            self.must("merge patch", "PATCH", resource.path + "/a", {"metadata": {"finalizers": None}}, content_type=MERGE)
        self.must("delete", "DELETE", resource.path + "/a" + NOW)
        if resource.kind.kind == "PersistentVolumeClaim":  # no controller removes its protection
            self.send("merge patch", "PATCH", resource.path + "/a", {"metadata": {"finalizers": None}}, MERGE)

    @contextlib.contextmanager
    def watched(self, resource):
        """Meanwhile every write is tested against the selectors."""
        with contextlib.ExitStack() as stack:
            for selector in SELECTORS.values():
                watch = stack.enter_context(User(self.port, TENANT)).open("GET", f"{resource.path}?watch=1&{selector}")
                self.assertEqual(stack.enter_context(watch).status, 200)
            yield

    def store(self, resource, place, text, name="a"):
        """Whether the member has accepted it."""
        if not place.subresource:
            self.send("create", "POST", resource.path, text)
            return self.status == 201
        self.send("create", "POST", resource.path, resource.small(name))
        self.send("update " + place.subresource, "PUT", f"{resource.path}/{name}{place.subresource}", text)
        if (status := self.status) != 200:
            self.send("delete", "DELETE", f"{resource.path}/{name}{NOW}")
            self.send("merge patch", "PATCH", f"{resource.path}/{name}", {"metadata": {"finalizers": None}}, MERGE)
        return status == 200

    def store_largest(self, resource, place):
        """The text that was accepted, or None."""
        for size in (LARGE, 350_000, 140_000, 80_000):
            self.subject = f"{size // 1000} kB in {place.field} of {resource}"
            if self.store(resource, place, text := place.text(size)):
                return text
        return None


class FieldSearch(Search):
    def search(self, is_wanted, least_stored):
        """`least_stored`: fewer accepted objects mean that the samples have gone stale, and nothing is searched."""
        schemas, seen, stored, refused = Schemas(self.admin), set(), 0, []
        for resource in filter(lambda resource: resource.is_stored, self.resources):
            places = list(PlaceFinder(schemas, resource.kind, seen).places(resource))
            if resource.kind.kind in ("ConfigMap", "Box"):
                places += map(resource.metadata_place, METADATA)
            if not is_wanted(resource):
                continue
            self.delete_all(resource)
            with self.watched(resource):
                effects = [self.search_large(resource, each) if self.search_small(resource, each) else None for each in places]
            refused += [f"{resource.kind.kind}.{place.field}" for place, effect in zip(places, effects) if effect is None]
            stored += len(effects) - effects.count(None)
            if (most := max(filter(None, effects), default=0)) > NOTICEABLE_UNITS:
                self.search_crowd(resource, places[effects.index(most)])
            self.restore()
        print(f"{stored} fields stored; refused:", *refused)
        self.assertGreaterEqual(stored, least_stored)

    def search_small(self, resource, place):
        """The writes that stay on the I/O thread."""
        path = resource.path + "/a" + place.subresource + DRY
        if isinstance(place.filling, list) and isinstance(place.filling[0], dict):
            self.subject = f"{SMALL // 1000} kB of empty items in {place.field} of {resource}"
            if self.store(resource, place, dataclasses.replace(place, filling=[{}]).text(SMALL)):
                self.delete(resource, place)
        self.subject, text = f"{SMALL // 1000} kB in {place.field} of {resource}", place.text(SMALL)
        self.must("create", "POST", resource.path, resource.small("a"))
        self.send("apply", "PATCH", path + "&fieldManager=m&force=true", text, APPLY)
        self.send("strategic patch", "PATCH", path, text, STRATEGIC)
        self.delete(resource, place)
        if not self.store(resource, place, text):
            return False
        self.send("update", "PUT", path, text)
        self.delete(resource, place)
        return True

    def search_large(self, resource, place):
        """The most units that the object adds to a bystander's step. None if it is refused."""
        if self.store_largest(resource, place) is None:
            return None
        self.must("get as a table", "GET", resource.path + "/a", Accept=TABLE)
        self.send("get as protobuf", "GET", resource.path + "/a", Accept=PROTOBUF)
        effect = max(units - self.usual[route] for route, units in self.ask_bystanders().items())
        self.delete(resource, place)
        return effect

    def search_crowd(self, resource, place):
        """Other requests read this object, so they may read all of its kind."""
        text = self.store_largest(resource, place)
        for i in range(1, CROWD):
            self.store(resource, place, text.replace(b'"metadata":{"name":"a"', b'"metadata":{"name":"a%d"' % i), f"a{i}")
        self.subject = f"{CROWD} times {self.subject}"
        self.ask_bystanders()
        self.check_uncharged("stored objects", self.heap_at_start, CACHE_BYTES)
        self.delete_all(resource)
