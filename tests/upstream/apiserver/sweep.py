"""Sends good and bad values to every field of every built-in kind, status included, as dry runs. Both servers must accept
the same ones, and return the same objects and warnings. The fields are those of upstream's OpenAPI schemas."""

import collections
import json
from dataclasses import dataclass

from tests.upstream.apiserver import comparison
from tests.upstream.apiserver.differences import reason_in_release
from tests.upstream.apiserver.kinds import CSR, NAME
from tests.upstream.apiserver.openapi_edits import Drawer
from tests.upstream.apiserver.samples import BESIDE, SAMPLES, UNIONS, swept_kinds

NAMESPACE = "sweep"
BAD = "/../Not valid!"
VALUES = {"string": [BAD, "", "a"], "integer": [-1, 0, 1, 2_000_000_000], "boolean": [True, False], "number": [-1],
          "Quantity": ["-1", "0", "1"], "IntOrString": [-1, 0, BAD, "200%"]}
ABSENT = object()


@dataclass
class Probe:
    field: str  # "Container.name"
    value: object
    path: tuple
    body: dict
    operation: str = "create"  # or "update", "status"

    def __str__(self):
        value = "absent" if self.value is ABSENT else json.dumps(self.value)[:120]
        return f"{self.operation} of {self.body['kind']}, {self.field} = {value}"


class Prober(Drawer):
    """The probes of one kind. `seen`: the fields that other kinds have probed, by the full names of their types."""

    def __init__(self, server, kind, seen):
        super().__init__(None, server, kind)
        self.seen = seen

    def sample(self, schema):
        name, schema = self.resolve(schema)
        if name in SAMPLES:
            return SAMPLES[name]
        if "items" in schema:
            return [self.sample(schema["items"])]
        if "additionalProperties" in schema:
            return {"a": self.sample(schema["additionalProperties"])}
        if schema.get("type") == "string":
            return "MQ==" if schema.get("format") == "byte" else schema.get("enum", ["a"])[0]
        if schema.get("type", "object") != "object":
            return schema["type"] == "boolean" or 1
        return {key: self.sample(schema["properties"][key]) for key in schema.get("required", ())}

    def values(self, schema):
        name, resolved = self.resolve(schema)
        good = self.sample(schema)
        if "items" in resolved:
            return [*([each] for each in self.values(resolved["items"])), good * 2]
        if "additionalProperties" in resolved:
            return [*({"a": each} for each in self.values(resolved["additionalProperties"])), {BAD: good["a"]}]
        if name in VALUES:
            return VALUES[name]
        if name or resolved.get("format") == "byte":
            return [good, *([{}] if good and isinstance(good, dict) else [])]
        return [*VALUES[resolved["type"]], *resolved.get("enum", ())]

    def probes(self, name, schema, value, path, put):
        """Of the fields of `value`, and below. put(value) is the whole object with that value at `path`."""
        for key, field in schema.get("properties", {}).items():
            is_of_every_kind = key == "metadata" or key in ("apiVersion", "kind") and "metadata" in schema["properties"]
            if is_of_every_kind or (schema.get("description"), name, key) in self.seen:
                continue
            self.seen.add((schema.get("description"), name, key))
            others = {**value, **BESIDE.get((name, key), {})}
            others = {other: each for other, each in others.items()
                      if each is not None and other != key and other in UNIONS.get(name, others)}

            def put_field(new, others=others, key=key):
                return put(others if new is ABSENT else {**others, key: new})
            for each in [*self.values(field), *[ABSENT] * (key in value)]:
                yield Probe(f"{name}.{key}", each, (*path, key), put_field(each))
            yield from self.probes_below(field, value.get(key) or self.sample(field), (*path, key), put_field)

    def probes_below(self, schema, value, path, put):
        name, resolved = self.resolve(schema)
        if "items" in resolved:
            yield from self.probes_below(resolved["items"], value[0], path, lambda new: put([new, *value[1:]]))
        elif "additionalProperties" in resolved:
            key = next(iter(value))
            yield from self.probes_below(resolved["additionalProperties"], value[key], path, lambda new: put({key: new}))
        elif isinstance(value, dict):
            yield from self.probes(name, resolved, value, path, put)


def compare(pair, method, path, body):
    """Upstream's response, and the differences."""
    def send(server):
        for _ in range(5):  # a server's own controllers write to some objects
            if (response := server.request(method, path + "?dryRun=All", body(server))).status != 409:
                break
            print(f"{server.name}: {method} {path} met a conflict")
        return response
    responses = [send(server) for server in pair]
    return responses[0], comparison.compare_responses(*responses)


def sweep_kind(pair, kind, csr, seen, select):
    """Yields each selected probe with upstream's response and the differences."""
    def named(body, number):
        whole = {"metadata": {"name": f"swept-{number}"}, **body, "apiVersion": kind.api_version, "kind": kind.kind}
        if kind.kind == "Pod":  # the token's volume differs between distributions
            whole["spec"] = {"automountServiceAccountToken": False, **whole.get("spec", {})}
        text = json.dumps(whole).replace("$number", str(number))
        return json.loads(text.replace(NAME, "swept").replace(CSR, csr).replace("$space", NAMESPACE))
    collection = kind.collection(NAMESPACE)
    stored = f"{collection}/{named(kind.body, 1)['metadata']['name']}"
    for server in pair:
        assert (created := server.request("POST", collection, named(kind.body, 1))).ok, (server.name, created.raw)

    def update_of(body):
        return lambda server: {**named(body, 1), "metadata": server.request("GET", stored).json["metadata"]}
    prober = Prober(pair[0], kind, seen)
    for probe in select(prober.probes(kind.kind, prober.root, kind.body, (), lambda body: body)):
        body, probe.body = probe.body, named(probe.body, 2)
        if probe.path[0] != "status":
            response, found = compare(pair, "POST", collection, lambda _, probe=probe: probe.body)
            yield probe, response, found
            if any(each.aspect != "warnings" for each in found) or not response.ok:
                continue
        elif "status" not in kind.subresources:
            continue
        probe.operation = "status" if probe.path[0] == "status" else "update"
        yield probe, *compare(pair, "PUT", stored + "/status" * (probe.operation == "status"), update_of(body))
    for server in pair:
        server.request("PATCH", stored, {"metadata": {"finalizers": None}}, "application/merge-patch+json")
        server.request("DELETE", stored + "?propagationPolicy=Background&gracePeriodSeconds=0")


def run(pair, csr, reason_for, only, select):
    """Prints the differences for which reason_for(probe, difference) has no reason, and returns their number."""
    for server in pair:
        server.request("POST", "/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
        server.request("POST", f"/api/v1/namespaces/{NAMESPACE}/serviceaccounts", {"metadata": {"name": "default"}})
    seen, known, statuses, failures = set(), collections.Counter(), collections.Counter(), 0
    for kind in swept_kinds():
        if only and kind.kind not in only or kind.plural not in [each["name"] for each in pair[0].request(
                "GET", kind.collection("").partition("/namespaces/")[0].removesuffix("/" + kind.plural)).json["resources"]]:
            continue
        for probe, response, found in sweep_kind(pair, kind, csr, seen, select):
            statuses[response.status] += 1
            reasons = [reason_for(probe, each) or reason_in_release(kind.kind, each, pair[0].minor) for each in found]
            known.update({reason for reason in reasons if reason})
            if None in reasons:
                failures += 1
                print(f"DIFFERENT (--sweep {kind.kind}) {probe}",
                      *[each for each, reason in zip(found, reasons) if reason is None][:5], sep="\n    ", flush=True)
    for reason, count in known.most_common():
        print(f"{count:6} known: {reason}")
    print(f"sweep: {len(seen)} fields, {statuses.total()} requests, {failures} different; "
          f"statuses: {dict(sorted(statuses.items()))}")
    return failures
