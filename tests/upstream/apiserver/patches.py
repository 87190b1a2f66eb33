"""Generated patches. A trial stores an object whose lists repeat merge keys, and then sends it strategic merge patches with
every directive, merge patches and JSON patches. All are dry runs, so each starts from the same object."""

import collections
import functools
import json
import random

from tests.upstream.apiserver import comparison, differences
from tests.upstream.apiserver.cases import PATCH_TYPES
from tests.upstream.apiserver.kinds import CSR, KINDS, NAME
from tests.upstream.apiserver.replay import remove
from tests.upstream.apiserver.samples import swept_kinds
from tests.upstream.apiserver.servers import Response
from tests.upstream.apiserver.sweep import Prober

STRATEGY, MERGE_KEY = "x-kubernetes-patch-strategy", "x-kubernetes-patch-merge-key"
PATCHES_PER_TRIAL = 12
# Upstream walks a patch in the random order of a Go map, and some results depend on it. Pintle's must be one of them.
# It goes by the order of the keys, which is also Go's likeliest if the text has that order.
UPSTREAM_TRIES = 60
ADDRESSES = [f"192.0.2.{number}" for number in range(1, 6)]
KEYS = {"ip": ADDRESSES, "mountPath": ["/a", "/b", "/c", "/d", "/e"], "devicePath": ["/f", "/g", "/h", "/i"],
        "finalizers": [f"example.com/{each}" for each in "abcde"], "podCIDRs": ["10.1.0.0/24", "fd00::/64"],
        "webhooks": [f"{each}.example.com" for each in "abcde"]}
# The lists in which a valid object can repeat a key, and those that nearly every patch meets.
FAVOURITES = ("ports", "env", "hostAliases", "imagePullSecrets", "secrets", "addresses", "conditions", "finalizers", "volumes",
              "containers", "selector", "strategy")
# Fields that tell two items with one key apart, and keep them valid.
MARKS = {"value": ["x", "y", "z"], "image": ["x", "y"], "message": ["x", "y"], "protocol": ["TCP", "UDP", "SCTP"],
         "address": ADDRESSES, "hostnames": [["x"], ["y", "x"]], "namespace": ["x", "y"], "readOnly": [True, False],
         "args": [["x"], ["y", "x", "y"]], "timeoutSeconds": [1, 2.0], "maxSkew": [1, 2.0], "workingDir": ["/x", "/y"],
         "resources": [{"limits": {"cpu": "1"}}, {"requests": {"cpu": "1m"}}]}
OWNER = {"apiVersion": "v1", "kind": "Node", "name": "n"}


class PatchDrawer(Prober):
    """Objects and patches of one kind. A site is the path of names to a field, and leads through the first item of a list."""

    def __init__(self, chance, server, kind):
        super().__init__(server, kind, set())
        self.chance = chance

    def fields(self, schema):
        return self.resolve(schema.get("items", schema))[1].get("properties", {})

    def sites(self, schema, path=()):
        for name, field in self.fields(schema).items():
            if STRATEGY in field or name in ("args", "tolerations", "labels", "matchExpressions"):
                yield (*path, name)
            is_open = MERGE_KEY in field or "items" not in field
            if is_open and len(path) < 6 and name not in ("volumes", "affinity", "ephemeralContainers", "initContainers"):
                yield from self.sites(field, (*path, name))

    def item(self, name, field):
        if not self.fields(field):
            return self.chance.choice(KEYS.get(name, ["a", "b", "c", "d"]))
        fields, key = self.fields(field), field.get(MERGE_KEY)
        item = {**self.sample(field["items"]), **(OWNER if key == "uid" else {})}
        if key:
            plain = [80, 81, 82, 83, 84] if fields[key].get("type") == "integer" else ["a", "b", "c", "d", "e"]
            item[key] = self.chance.choice(fields[key].get("enum") or KEYS.get(name) or KEYS.get(key, plain))
        if name == "ports":
            item["name"] = f"p{self.chance.randrange(1000)}"
        return item | {mark: self.chance.choice(values) for mark, values in MARKS.items()
                       if mark in fields and self.chance.random() < 0.6}

    def value_at(self, name, field, repeats=True):
        if "additionalProperties" in field:
            return {key: self.chance.choice("xy") for key in self.chance.sample("abc", self.chance.randint(1, 2))}
        if "items" not in field:
            return {"matchLabels": {self.chance.choice("ab"): "x"}} if name == "selector" else {"type": "Recreate"}
        items = [self.item(name, field) for _ in range(self.chance.choice([0, 1, 2, 3, 3, 4, 5]))]
        return items if repeats else list({str(key_of(field, each)): each for each in items}.values())

    def filled(self, schema, value, site, repeats):
        """`value` with a new one at `site`."""
        name, field = site[0], self.fields(schema)[site[0]]
        if len(site) == 1:
            return {**value, name: self.value_at(name, field, repeats)}
        below = value.get(name) or self.sample(field)
        if "items" in field:
            return {**value, name: [self.filled(field, below[0], site[1:], repeats), *below[1:]]}
        return {**value, name: self.filled(field, below, site[1:], repeats)}

    def list_patch(self, name, field, stored):
        """The members of a patch for one list: its items and its directives."""
        chance, key = self.chance, field.get(MERGE_KEY)
        items = self.value_at(name, field, repeats=chance.random() < 0.6)[:chance.choice([0, 1, 2, 3, 5])]
        order = [key_of(field, each) for each in items]
        for each in stored:
            if chance.random() < 0.6:
                order.insert(chance.randint(0, len(order)), key_of(field, each))
        if chance.random() < 0.15:
            order = chance.sample(order, max(0, len(order) - chance.randrange(2))) * chance.choice([1, 1, 1, 0])
        items = [self.with_directive(each, 0.08) if isinstance(each, dict) else each for each in items]
        for _ in range(chance.choice([0, 0, 1, 2]) if self.fields(field) else 0):
            known = key_of(field, chance.choice(stored or [self.item(name, field)]))
            special = chance.choices([{**known, "$patch": "delete"}, {"$patch": "replace"}, {"$patch": "delete"}, {}, None, "a"],
                                     [16, 5, 0.5, 0.5, 0.3, 0.3])[0]
            items.insert(chance.choice([len(items), chance.randint(0, len(items))]), special)
        patch = {name: chance.choices([items, None], [30, 1])[0]} if chance.random() < 0.85 else {}
        if chance.random() < (0.55 if STRATEGY in field else 0.2):
            patch["$setElementOrder/" + name] = chance.choices([order, None, [{}], ["a"]], [60, 1, 1, 1])[0]
        if chance.random() < (0.06 if key else 0.4):
            some = [key_of(field, each) for each in stored if chance.random() < 0.4]
            patch["$deleteFromPrimitiveList/" + name] = chance.choices([some, None, "a", [1]], [20, 1, 1, 1])[0]
        return patch

    def with_directive(self, patch, probability):
        """A map's patch, perhaps with a directive or a null."""
        chance = self.chance
        if chance.random() >= probability:
            return patch
        names = [name for name in patch if not name.startswith("$")]
        return patch | chance.choices([
            {"$patch": "replace"}, {"$patch": "delete"}, {"$patch": "merge"}, {"$patch": chance.choice(["other", None, 1])},
            {"$retainKeys": names + ["name", "selector", "template", "containers", "image"]}, {"$retainKeys": names[1:]},
            {"$retainKeys": "name"}, {chance.choice(names or ["absent"]): None}, {"$setElementOrder/absent": []},
            {"$setElementOrder": []}, {"$deleteFromPrimitiveList": []}, {"$deleteFromPrimitiveList/absent": ["a"]},
            {"resources": {"$patch": "replace", "limits": {"cpu": "2"}}}, {"$other": 1},
        ], [4, 2, 1, 1, 5, 1, 0.5, 3, 0.5, 0.5, 0.5, 0.5, 2, 0.5])[0]

    def patch(self, schema, stored, site):
        name, field = site[0], self.fields(schema)[site[0]]
        below = stored.get(name) or ([] if "items" in field else {})
        if len(site) > 1 and "items" in field:
            item = below[0] if below and self.chance.random() < 0.85 else self.item(name, field)
            changes = [(key_of(field, item) if item in below else item) | self.patch(field, item, site[1:])
                       for _ in range(self.chance.choice([1, 1, 1, 2]))]
            patch = {name: changes}
        elif len(site) > 1:
            patch = {name: self.patch(field, below, site[1:])}
        elif "items" in field:
            patch = self.list_patch(name, field, below)
        else:
            patch = {name: self.with_directive(self.value_at(name, field), 0.6)}
        return self.with_directive(patch, 0.03)


def key_of(field, item):
    """What stands for an item in $setElementOrder."""
    return {field[MERGE_KEY]: item.get(field[MERGE_KEY])} if MERGE_KEY in field else item


def without_directives(value):
    if isinstance(value, list):
        return [without_directives(each) for each in value]
    if not isinstance(value, dict):
        return value
    return {name: without_directives(each) for name, each in value.items() if not name.startswith("$")}


def is_own(key):
    """Each server chooses the value of this field."""
    return key in (*comparison.OWN_FIELDS, "generation", "clusterIP", "clusterIPs") or str(key).endswith("controller-uid")


def without_own(value):
    if isinstance(value, dict):
        return {name: without_own(each) for name, each in value.items() if not is_own(name)}
    return [without_own(each) for each in value] if isinstance(value, list) else value


def pointers(value, pointer=""):
    """(JSON pointer, value) of what both servers have alike, which excludes the nulls that Go writes."""
    for key, each in value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ():
        if each is not None and not is_own(key):
            below = f"{pointer}/{str(key).replace('~', '~0').replace('/', '~1')}"
            yield below, without_own(each)
            yield from pointers(each, below)


def json_patch(chance, stored, site):
    everything = [each for each in pointers(stored) if each[0].count("/") > 1 or each[1] == {}]
    near = [each for each in everything if f"/{site[-1]}" in each[0]] or everything

    def operation():
        pointer, value = chance.choice(chance.choice([near, near, everything]))
        parent, _, last = pointer.rpartition("/")
        places = ["-", "-1", "0", "1", "9", "-9", "01", "+0", "x"] if last.isdigit() else [last, last, "absent", "labels"]
        path = chance.choice([pointer, pointer, f"{parent}/{chance.choice(places)}", pointer + "/labels" * (value == {})])
        op = chance.choices(["add", "remove", "replace", "move", "copy", "test", "other"], [6, 4, 4, 2, 2, 3, 0.2])[0]
        if op in ("move", "copy"):
            return {"op": op, "from": pointer, "path": path}
        if op == "test" and isinstance(value, dict | list):  # each server prints other empty values
            value = "other"
        return {"op": op, "path": path, **chance.choices([{"value": value}, {"value": None}, {}], [12, 1, op != "test"])[0]}
    return [operation() for _ in range(chance.choice([1, 1, 2, 3]))]


@functools.cache
def targets(upstream):
    """(kind, site) for every list with a strategy and more, each with a weight."""
    found = []
    for kind in swept_kinds() + [each for each in KINDS if each.kind == "Widget"]:
        if upstream.request("GET", kind.collection("plain")).status == 404:
            continue
        drawer = PatchDrawer(None, upstream, kind)
        sites = list(drawer.sites(drawer.root)) if kind.kind != "Widget" else [("metadata", "finalizers")]
        for site in sites:
            # The first two are nearly immutable, and each server writes the last in its own time.
            is_patchable = (kind.kind, site[0]) not in (("Pod", "spec"), ("Job", "spec"), ("FlowSchema", "status"))
            if is_patchable and (site[0] != "status" or "status" in kind.subresources):
                weight = 0.15 if "metadata" in site else 1
                found.append(((kind, site), weight * (6 if site[-1] in FAVOURITES else 1) * (5 if len(site) < 3 else 1)))
    return list(zip(*found))


def store(pair, drawer, kind, site, name, csr):
    """Creates the same object on both servers, with repeated keys if upstream takes them."""
    collection, is_status = kind.collection("plain"), site[0] == "status"
    text = json.dumps({"metadata": {"name": name}, **kind.body, "apiVersion": kind.api_version, "kind": kind.kind})
    plain = json.loads(text.replace(NAME, name).replace(CSR, csr).replace("$space", "plain").replace("$number", "200"))
    if kind.kind == "Pod":
        plain["spec"]["automountServiceAccountToken"] = False
    path = f"{collection}/{plain['metadata']['name']}"

    def write(server, body, query=""):
        if is_status:
            return server.request("PATCH", f"{path}/status{query}", {"status": body.get("status")}, PATCH_TYPES["merge"])
        return server.request("POST", collection + query, body)
    for server in pair if is_status else ():
        server.request("POST", collection, plain)
    drawn = [json.loads(json.dumps(drawer.filled(drawer.root, plain, site, repeats)).replace("2.0,", "2,").replace("2.0}", "2}"))
             for repeats in (True, True, False)]
    body = next((each for each in drawn if write(pair[0], each, "?dryRun=All").ok), plain)
    return path, comparison.compare_statuses("created", *(write(server, body) for server in pair))


def compare_finalizers(*responses):
    """Apart from their order, in which a difference may be tolerated."""
    theirs, ours = (sorted(str(value) for path, value in comparison.leaves(each.json) if ".finalizers[" in path)
                    for each in responses)
    return [comparison.Difference("finalizers", theirs, ours)] if theirs != ours and all(each.ok for each in responses) else []


def compare_patch(pair, path, patch, patch_type, reason_for):
    """Upstream's status, and each difference with its reason or None."""
    def send(server):
        try:
            return server.request("PATCH", path, json.dumps(patch, sort_keys=True).encode(), PATCH_TYPES[patch_type])
        except ConnectionError:
            if server is pair[1]:
                raise
            return Response(500, b'{"message": "upstream panicked"}')
    ours = send(pair[1])
    for _ in range(UPSTREAM_TRIES if "$" in json.dumps(patch) else 1):
        theirs = send(pair[0])
        found = [(each, reason_for(patch, each))
                 for each in comparison.compare_responses(theirs, ours) + compare_finalizers(theirs, ours)]
        if all(reason for _, reason in found):
            break
    return theirs.status, found


def trial(seed, number, pair, csr):
    """Yields (kind, type of patch, patch, upstream's status, differences with their reasons)."""
    chance = random.Random(f"{seed}/patches/{number}")
    (kind, site), = chance.choices(*targets(pair[0]))
    drawer = PatchDrawer(chance, pair[0], kind)
    path, found = store(pair, drawer, kind, site, f"patched-{number}", csr)
    stored = pair[0].request("GET", path).json
    reason_for = functools.partial(differences.reason_in_patch, kind.kind, pair[0].minor, stored)
    if found:
        yield kind, "create", stored, 0, [(each, None) for each in found]
    for _ in range(0 if found else PATCHES_PER_TRIAL):
        patch_type, = chance.choices(["strategic", "merge", "json"], [0.3 if kind.kind == "Widget" else 8, 1, 2])
        patch = json_patch(chance, stored, site) if patch_type == "json" else drawer.patch(drawer.root, stored, site)
        if patch_type == "merge":
            patch = without_directives(patch)
        query = "?dryRun=All&fieldValidation=" + chance.choice(["Warn", "Warn", "Strict", "Ignore"])
        target = path + "/status" * (site[0] == "status") + query
        yield kind, patch_type, patch, *compare_patch(pair, target, patch, patch_type, reason_for)
    for server in pair if kind.kind in ("IPAddress", "Service") or not kind.namespaced else ():
        remove(server, path, kind.kind)


def run(seed, numbers, pair, csr, max_failures):
    """Prints the patches that differ, and returns their number."""
    known, statuses, failures = collections.Counter(), collections.Counter(), 0
    for number in numbers:
        for kind, patch_type, patch, status, found in trial(seed, number, pair, csr):
            statuses[status] += 1
            known.update({reason for _, reason in found if reason})
            if unknown := [each for each, reason in found if reason is None]:
                failures += 1
                print(f"DIFFERENT (--seed {seed} --patch {number}) {patch_type} of {kind.api_version} {kind.kind}",
                      json.dumps(patch), *unknown[:5], sep="\n    ", flush=True)
        if failures >= max_failures:
            break
    for reason, count in known.most_common():
        print(f"{count:6} known: {reason}")
    print(f"seed {seed}: {statuses.total()} patches, {failures} different; statuses: {dict(sorted(statuses.items()))}")
    return failures
