"""Replays a directory of objects as dry runs (README.md has the format)."""

import collections
import functools
import gzip
import json
import pathlib
import re
from dataclasses import dataclass

from tests.lib.deadline import wait_for
from tests.upstream.apiserver import comparison, differences
from tests.upstream.apiserver.servers import Response, Server

OWN_OBJECTS = pathlib.Path(__file__).with_name("objects")
# These would reject an object before it is validated, or act on a replayed configuration.
DISABLED_PLUGINS = ("ServiceAccount", "Priority", "RuntimeClass", "PersistentVolumeClaimResize", "MutatingAdmissionWebhook",
                    "ValidatingAdmissionWebhook", "MutatingAdmissionPolicy", "ValidatingAdmissionPolicy")
SERVER_METADATA = ("uid", "resourceVersion", "generation", "creationTimestamp", "deletionTimestamp",
                   "deletionGracePeriodSeconds", "managedFields", "selfLink")
SUBRESOURCES = re.compile("status|resize|ephemeralcontainers|finalize|approval")
MAX_CONFLICTS = 5  # a server's own controllers write to some objects

Outcome = dict[str, Response]  # by step: "old", "old status" and "request"


@dataclass
class Request:
    source: str  # "core.jsonl:17"
    line: dict
    new: dict
    old: dict | None
    subresource: str

    @property
    def kind(self) -> str:
        return self.new["kind"]

    @property
    def key(self) -> str:
        return json.dumps([self.subresource, self.new, self.old], sort_keys=True)

    def __str__(self) -> str:
        return f"{self.source} {self.line['f']}: {self.subresource or ('update' if self.old else 'create')} of {self.kind}"


def complete(body: dict) -> dict:
    """Turns the argument of a validation function into something that a client could send."""
    metadata = body["metadata"] = {key: value for key, value in body.get("metadata", {}).items() if key not in SERVER_METADATA}
    metadata["name"] = metadata.get("name") or "replayed"
    if body["kind"] != "Event" or not re.fullmatch(r"[a-z0-9]+(-+[a-z0-9]+)*", metadata.get("namespace", "")):
        metadata.pop("namespace", None)
    spec = body.get("spec") or {}
    if body["kind"] == "Pod" and not spec.get("containers"):
        body["spec"] = {**spec, "containers": [{"name": "filled-in", "image": "none"}]}
    if body["kind"] == "Job" and spec.get("selector"):
        spec.setdefault("manualSelector", True)
    if body["kind"] == "Service":
        for field in spec.keys() & {"clusterIP", "clusterIPs"}:
            spec[field] = json.loads(re.sub(r'"[1-9]\d*\.\d+\.\d+\.', '"10.96.7.', json.dumps(spec[field])))
        if spec.get("clusterIPs"):
            spec.setdefault("clusterIP", spec["clusterIPs"][0])
    return body


def read(directory: str | pathlib.Path) -> list[Request]:
    """The distinct requests."""
    requests: dict[str, Request] = {}
    for path in sorted(pathlib.Path(directory).glob("*.jsonl*")):
        data = gzip.decompress(path.read_bytes()) if path.suffix == ".gz" else path.read_bytes()
        for number, text in enumerate(data.splitlines(), 1):
            line = json.loads(text.strip() or "{}")
            objects = [complete(each) for each in line.get("o") or () if each and {"kind", "apiVersion"} <= each.keys()]
            if not objects:
                continue
            # A function that is private to its package may take two objects without being an update.
            is_update = len(objects) > 1 and not re.fullmatch(r"validate(?!.*Update)\w+", line["f"])
            part = SUBRESOURCES.search(line["f"].lower()) if is_update else None
            request = Request(f"{path.name}:{number}", line, objects[0], objects[1] if is_update else None,
                              part[0] if part else "")
            requests.setdefault(request.key, request)
    # Events come last, as their namespaces stay, and could collide with a replayed Namespace.
    return sorted(requests.values(), key=lambda request: request.kind == "Event")


@functools.cache
def collection_of(server: Server, api_version: str, kind: str, namespace: str) -> str | None:
    prefix = ("/apis/" if "/" in api_version else "/api/") + api_version
    for each in server.request("GET", prefix).json.get("resources", ()):
        if each["kind"] == kind and "/" not in each["name"] and "create" in each["verbs"]:
            server.request("POST", "/api/v1/namespaces", {"metadata": {"name": namespace}})
            return prefix + f"/namespaces/{namespace}" * each["namespaced"] + "/" + each["name"]
    return None


def put(server: Server, path: str, suffix: str, change) -> Response:
    """Writes change(stored object)."""
    for _ in range(MAX_CONFLICTS):
        stored = server.request("GET", path).json
        body = change(stored)
        version = {"resourceVersion": stored["metadata"].get("resourceVersion")}
        if (response := server.request("PUT", path + suffix, {**body, "metadata": body["metadata"] | version})).status != 409:
            break
    return response


def remove(server: Server, path: str, kind: str) -> None:
    def is_gone() -> bool:
        return server.request("GET", path).status == 404
    server.request("DELETE", path + "?propagationPolicy=Background&gracePeriodSeconds=0")
    if is_gone():
        return
    server.request("PATCH", path, {"metadata": {"finalizers": None}}, "application/merge-patch+json")
    if kind == "Namespace":
        put(server, path, "/finalize", lambda stored: {**stored, "spec": {}})
    wait_for(f"{server.name} to delete {path}", is_gone)


def settled_crd(server: Server, path: str) -> Response | None:
    """Upstream's controllers write the status of a CRD, and would overwrite any other."""
    response = server.request("GET", path)
    return response if re.search(rb"InitialNamesAccepted|InvalidCABundle|NotAccepted", response.raw) else None


def send(server: Server, request: Request) -> Outcome:
    """Empty if the server does not have the kind. Leaves no object behind."""
    old, first = request.old, request.old or request.new
    collection = collection_of(server, first["apiVersion"], first["kind"], first["metadata"].get("namespace", "default"))
    if collection is None:
        return {}
    if old is None:
        return {"request": server.request("POST", collection + "?dryRun=All", request.new)}
    outcome = {"old": server.request("POST", collection, old)}
    if outcome["old"].ok:
        path = f"{collection}/{old['metadata']['name']}"
        if request.kind == "CustomResourceDefinition":
            outcome["old"] = wait_for(f"the status of {path}", lambda: settled_crd(server, path))
        elif any(comparison.leaves(old.get("status"))):
            outcome["old status"] = put(server, path, "/status", lambda stored: {**stored, "status": old["status"]})
        outcome["request"] = put(server, path, f"/{request.subresource}".rstrip("/") + "?dryRun=All", lambda _: request.new)
        remove(server, path, request.kind)
    return outcome


def compare(request: Request, upstream: Outcome, pintle: Outcome, minor: int, known: collections.Counter) -> list[str]:
    """The differences that have no reason. Counts the reasons of the others in `known`."""
    if upstream and not pintle:
        return ["Pintle does not serve this kind"]
    unknown, reasons = [], set()
    sent = comparison.scalars([request.new, request.old])
    for step, theirs in upstream.items():
        ours = pintle[step]
        for each in comparison.compare_responses(theirs, ours, sent) + comparison.compare_error_fields(theirs, ours):
            if reason := differences.reason_in_release(request.kind, each, minor, request.key):
                reasons.add(reason)
            else:
                unknown.append(f"{step}: {each}")
        if unknown or theirs.status != ours.status:
            break
    known.update(reasons)
    return unknown


def run(pair: tuple[Server, Server], directory: str | pathlib.Path) -> int:
    """Prints the requests that differ, and returns their number."""
    known, counts, failures = collections.Counter(), collections.Counter(), 0
    for request in read(directory):
        upstream = send(pair[0], request) if request.line.get("since", 0) <= pair[0].minor else {}
        if not upstream:
            counts["skipped, as this kube-apiserver lacks the kind or the rule"] += 1
            continue
        response = upstream.get("request")
        counts["ended at the old object" if response is None else "accepted" if response.ok else "rejected"] += 1
        if unknown := compare(request, upstream, send(pair[1], request), pair[0].minor, known):
            failures += 1
            print(f"DIFFERENT {request}", *unknown[:5], sep="\n    ", flush=True)
    for reason, count in known.most_common():
        print(f"{count:6} known: {reason}")
    print(f"replay: {counts.total()} requests, {failures} different; {dict(counts.most_common())}")
    return failures if counts else 1
