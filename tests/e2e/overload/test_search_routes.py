"""Sends the largest requests to every route, in search of long steps and uncharged memory."""

import json

from tests.e2e.overload import search
from tests.e2e.overload.counted_member import AUDITED, CACHE_BYTES, JSON, VERBS
from tests.e2e.overload.large_objects import HOLE, LARGEST, NUMBER, REQUESTS, SMALL, Place, PlaceFinder, Schemas
from tests.e2e.overload.noisy_neighbour import NOISY
from tests.e2e.overload.search import APPLY, DRY, ENCODINGS, JSON_PATCH, MERGE, PROTOBUF, STRATEGIC, TABLE, TOUCH
from tests.lib.processes import main

PATCHES = {"merge patch": (TOUCH, MERGE), "strategic patch": (TOUCH, STRATEGIC),
           "JSON patch": ([{"op": "add", "path": "/metadata/annotations", "value": {}}], JSON_PATCH)}
LIST_HEADERS = {"Accept": "a/b;q=1,", "Accept-Encoding": "a,", "Cookie": "a=b;", "User-Agent": "a ", "X-Forwarded-For": "::1,",
                "If-None-Match": '"a",'}


def dense(body, size):
    """With an unknown field of the values that take the least text."""
    return Place("", {**body, "unknown": HOLE}, [[]]).text(size)


class Routes(search.Search):
    def ask_subresource(self, resource, name, entry):
        """Nothing is relayed: the pod has no node and no address, and the Service no endpoints."""
        path, body = f"{resource.path}/a/{name}", {"metadata": {"name": "a"}, **REQUESTS.get(entry["kind"], {})}
        if entry["kind"] == resource.kind.kind:
            body = resource.small("a")
        for verb in entry["verbs"]:
            method = {"get": "GET", "create": "POST", "update": "PUT", "patch": "PATCH", "delete": "DELETE"}[verb]
            sent = {"GET": (), "PATCH": (TOUCH, MERGE)}.get(method, (body,))
            self.send(f"{verb} /{name}", method, path + DRY * (method != "GET"), *sent)

    def test_every_verb_and_subresource(self):
        for resource in filter(lambda resource: resource.is_stored, self.resources):
            self.assertEqual(set(resource.verbs) - set(VERBS), set())
            self.delete_all(resource)
            place = resource.metadata_place("labels")
            self.assertIsNotNone(self.store_largest(resource, place), self.subject)
            self.send("get as protobuf", "GET", resource.path + "/a", Accept=PROTOBUF)
            self.must("list as a table", "GET", resource.path, Accept=TABLE)
            self.must("watch as JSON", "GET", resource.path + "?watch=1")
            for name, entry in resource.subresources.items():
                self.ask_subresource(resource, name, entry)
            self.send("update", "PUT", resource.path + "/a" + DRY, resource.small("a"))
            self.must("merge patch", "PATCH", resource.path + "/a" + DRY, TOUCH, content_type=MERGE)
            self.must("deletecollection", "DELETE", resource.path + DRY + "&fieldSelector=metadata.name=a")
            self.delete(resource, place)
        self.check_uncharged("stored objects", self.heap_at_start, CACHE_BYTES)

    def test_every_encoding_and_option(self):
        # These take the same way for all built-in kinds, and for all custom ones.
        for resource in map(self.resource, ("Pod", "Box")):
            one, place = resource.path + "/a", resource.metadata_place("labels")
            text = self.store_largest(resource, place)
            self.read_in_every_way(resource)
            for name, (patch, content_type) in {**PATCHES, "apply": (text, APPLY)}.items():
                self.send(name, "PATCH", one + DRY + "&fieldManager=m", patch, content_type)
            for name in ("protobuf", "YAML"):
                encoded = self.send("get as " + name, "GET", one, Accept=ENCODINGS[name])
                self.send("update as " + name, "PUT", one + DRY, encoded, ENCODINGS[name], Accept=ENCODINGS[name])
            for verb, path in (("get", one + "?"), ("list", resource.path + "?"), ("watch", resource.path + "?watch=1&")):
                self.must(f"pretty {verb}", "GET", path + "pretty=true")
                self.must(f"{verb} as a table with objects", "GET", path + "includeObject=Object", Accept=TABLE)
                self.must(f"audited {verb}", "GET", path, token=AUDITED)
            self.must("audited update", "PUT", one + DRY, self.tenant.must("GET", one).body, token=AUDITED)
            for size in (SMALL, LARGEST):
                self.subject = f"a body of {size // 1000} kB for {resource}"
                self.send("create", "POST", resource.path + DRY, dense(resource.whole(resource.kind.body), size))
                for route, method, path in (("delete", "DELETE", one), ("deletecollection", "DELETE", resource.path),
                                            ("get", "GET", one)):
                    self.send(route + " with a body", method, path + DRY, dense({"dryRun": ["All"]}, size))
            self.delete(resource, place)

    def test_requests_that_are_not_stored(self):
        schemas, seen = Schemas(self.admin), set()
        targets = {NOISY + "pods/bystander/eviction": "Eviction", NOISY + "pods/bystander/binding": "Binding",
                   NOISY + "serviceaccounts/a/token": "TokenRequest"}
        places = [(path, Place("an unknown field", {**REQUESTS[kind], "unknown": HOLE}, [[]])) for path, kind in targets.items()]
        places.append((NOISY + "serviceaccounts/a/token", Place("audiences", {"spec": {"audiences": HOLE}}, ["a" + NUMBER])))
        for resource in filter(lambda resource: not resource.is_stored, self.resources):
            found = [*PlaceFinder(schemas, resource.kind, seen).places(resource), resource.metadata_place("labels")]
            places += [(resource.path, place) for place in found if not place.field.startswith("status")]
        for path, place in places:
            for size in (SMALL, LARGEST):
                self.subject = f"{size // 1000} kB in {place.field}"
                self.send("create " + path.rpartition("/")[2], "POST", path + DRY, place.text(size))

    def test_pages_and_long_heads(self):
        documents = json.loads(self.must("/openapi/v3", "GET", "/openapi/v3"))["paths"]
        for path in ("/", "/api", "/apis", "/version", "/healthz", "/livez?verbose", "/readyz?verbose", "/openapi/v2",
                     "/openid/v1/jwks", "/page/overview", *("/" + each for each in documents),
                     *("/openapi/v3/" + each for each in documents)):
            self.send(path, "GET", path, **{"Accept-Encoding": "gzip"})
        self.must("aggregated discovery", "GET", "/apis", Accept=JSON + ";g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList")
        self.must("/openapi/v2 as protobuf", "GET", "/openapi/v2",
                  Accept="application/com.github.proto-openapi.spec.v2@v1.0+protobuf")
        for path in ("/apis", "/openapi/v2", NOISY + "pods", NOISY + "pods/bystander/exec", "/page/sign-in"):
            # The user's share of memory decides how long a head may be.
            for size in (900_000, 300_000, 50_000):
                self.subject = f"{size // 1000} kB for {path}"
                self.send("a long query", "GET", path + "?" + "&".join(f"{i:x}=" for i in range(size // 7)))
                self.send("a repeated parameter", "GET", path + "?" + "command=a&" * (size // 10), token=AUDITED)
                self.send("a long path", "GET", path + "/a" * (size // 2))
                for header, item in LIST_HEADERS.items():
                    self.send("a long " + header, "GET", path, **{header: item * (size // len(item))})
                self.send("many headers", "GET", path, **{"Impersonate-User": "a"},
                          **{f"Impersonate-Extra-{i}": "a" for i in range(size // 30)})


if __name__ == "__main__":
    main()
