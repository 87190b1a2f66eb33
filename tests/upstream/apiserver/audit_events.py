"""The audit events of side_by_side's two servers: a policy, the requests that each gets in turn, and the comparison.

Events are compared whole, with their empty objects and nulls. The User-Agent tells which request an event belongs to."""

import base64
import collections
import contextlib
import json
import os
import re
import urllib.parse
from dataclasses import dataclass

from tests.lib.deadline import wait_for
from tests.upstream.apiserver import protobuf, servers
from tests.upstream.apiserver.comparison import Difference

# A namespace for each way to log, and one with webhooks and an admission policy.
FULL, MANAGED, REQUEST, METADATA, ADMITTED = SPACES = (
    "audit-full", "audit-managed", "audit-request", "audit-metadata", "audit-admitted")
POLICY = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "omitManagedFields": True, "omitStages": ["Panic"], "rules": [
    {"level": "None", "users": ["system:apiserver"]},
    {"level": "None", "nonResourceURLs": ["/readyz*", "/metrics"]},
    {"level": "None", "verbs": ["get"], "resources": [{"group": "", "resources": ["serviceaccounts"]}]},
    {"level": "Metadata", "namespaces": [FULL], "resources": [{"group": "", "resources": ["secrets"]}]},
    {"level": "Request", "resources": [{"group": "", "resources": ["configmaps"], "resourceNames": ["by-name"]}]},
    {"level": "RequestResponse", "namespaces": [FULL, ADMITTED]},
    {"level": "RequestResponse", "namespaces": [MANAGED], "omitManagedFields": False, "omitStages": ["RequestReceived"]},
    {"level": "Request", "namespaces": [REQUEST], "omitStages": ["ResponseStarted"]},
    {"level": "Metadata", "namespaces": [METADATA]},
    {"level": "RequestResponse", "resources": [{"group": "authentication.k8s.io"}, {"group": "authorization.k8s.io"},
                                               {"group": "scheduling.k8s.io"}]},
    {"level": "RequestResponse", "nonResourceURLs": ["/version", "/livez", "/audit*"]},
    {"level": "Metadata", "nonResourceURLs": ["/apis/apps/*"]}]}

MERGE, STRATEGIC, JSON_PATCH = (f"application/{kind}-patch+json" for kind in ("merge", "strategic-merge", "json"))
APPLY, YAML = "application/apply-patch+yaml", "application/yaml"
TABLE = [("Accept", "application/json;as=Table;g=meta.k8s.io;v=v1")]
UPGRADE = [("Connection", "Upgrade"), ("Upgrade", "SPDY/3.1"), ("X-Stream-Protocol-Version", "v4.channel.k8s.io")]
ADMISSION = "/apis/admissionregistration.k8s.io/v1/"
CLASSES = "/apis/scheduling.k8s.io/v1/priorityclasses"
NODE = "audit-node"


def path_of(plural, space=FULL, group="api/v1"):
    return f"/{group}/namespaces/{space}/{plural}"


def named(name, **fields):
    return {"metadata": {"name": name, **fields.pop("metadata", {})}, **fields}


def typed(version, kind, name, **fields):
    return {"apiVersion": version, "kind": kind, **named(name, **fields)}


def pod(name, **spec):
    return named(name, spec={"automountServiceAccountToken": False, "containers": [{"name": "c", "image": "i:1"}], **spec})


def field(number, *parts):
    content = b"".join(part.encode() if isinstance(part, str) else part for part in parts)
    return protobuf.varint(number << 3 | 2) + protobuf.varint(len(content)) + content


def envelope(kind, *fields):
    return protobuf.MAGIC + field(1, field(1, "v1"), field(2, kind)) + field(protobuf.RAW, *fields)


# --- The requests. `send` takes a title, the status that kube-apiserver gives, and the arguments of Server.request.


def writes(send):
    maps = path_of("configmaps")
    made = send("create", 201, "POST", maps, typed("v1", "ConfigMap", "a", data={"k": "v"})).json
    send("create without a kind", 201, "POST", maps, named("b", data={}, metadata={"labels": {"l": "v"}}))
    send("unknown and null fields", 201, "POST", maps, named("c", unknown="x", data=None, metadata={"nope": 1}))
    send("a field twice", 201, "POST", maps, b'{"metadata": {"name": "first", "name": "d"}, "data": {"k": "1", "k": "2"}}')
    send("create in YAML", 201, "POST", maps, b"metadata: {name: e}\ndata:\n  k: v # a comment\nunknown: 1\n", YAML)
    send("create in protobuf", 201, "POST", maps, envelope(
        "ConfigMap", field(1, field(1, "f")), field(2, field(1, "k"), field(2, "v")), field(99, "x")), protobuf.CONTENT_TYPE)
    send("a dry run", 201, "POST", maps + "?dryRun=All", named("g"))
    send("update", 200, "PUT", maps + "/a", {**made, "data": {"k": "w"}})
    send("update in YAML", 200, "PUT", maps + "/e", b"metadata: {name: e}\ndata: {k: w}\n", YAML)
    send("merge patch", 200, "PATCH", maps + "/a", {"data": {"k": None, "m": "1"}, "unknown": 1}, MERGE)
    send("strategic merge patch", 200, "PATCH", maps + "/a", {"data": {"$patch": "replace", "s": "1"}}, STRATEGIC)
    send("JSON patch", 200, "PATCH", maps + "/a", [{"op": "add", "path": "/data/j", "value": "1"}], JSON_PATCH)
    send("a patch with managedFields", 200, "PATCH", maps + "/a", {"metadata": {"managedFields": [{}]}}, MERGE)
    send("apply that creates", 201, "PATCH", maps + "/h?fieldManager=m", typed("v1", "ConfigMap", "h", data={"k": "v"}), APPLY)
    send("apply in YAML", 200, "PATCH", maps + "/h?fieldManager=m",
         b"apiVersion: v1\nkind: ConfigMap\nmetadata: {name: h}\ndata: {k: w}\n", APPLY)
    send("delete", 200, "DELETE", maps + "/c")
    send("delete with options", 200, "DELETE", maps + "/d", {"propagationPolicy": "Background", "unknown": 1})
    send("delete with options in the query", 200, "DELETE", maps + "/e?gracePeriodSeconds=0&dryRun=All")
    send("delete with options in protobuf", 200, "DELETE", maps + "/f", envelope("DeleteOptions", field(4, "Background")),
         protobuf.CONTENT_TYPE)
    send("deletecollection", 200, "DELETE", maps + "?labelSelector=l%3Dv")
    send("deletecollection with options", 200, "DELETE", maps + "?labelSelector=none", {"gracePeriodSeconds": 0})
    send("a cluster-scoped object", 201, "POST", CLASSES + "?dryRun=All", named("audited", value=1))
    send("a deprecated kind", 201, "POST", path_of("endpoints") + "?dryRun=All", named("e", subsets=[
        {"addresses": [{"ip": "192.0.2.7"}], "ports": [{"port": 80}]}]))


def failures(send):
    maps = path_of("configmaps")
    send("no JSON", 400, "POST", maps, b'{"metadata": {"name": "x"}, ')
    send("a field of the wrong type", 400, "POST", maps, named("x", data=["wrong"]))
    send("another kind", 400, "POST", maps, typed("v1", "Secret", "x", stringData={"password": "p"}))
    send("no protobuf", 400, "POST", maps, b"junk", protobuf.CONTENT_TYPE)
    send("an unknown field, strictly", 400, "POST", maps + "?fieldValidation=Strict", named("x", unknown=1))
    send("another namespace", 400, "POST", maps, named("x", metadata={"namespace": "default"}))
    send("another name", 400, "PUT", maps + "/a", named("x"))
    send("a patch that is no JSON", 400, "PATCH", maps + "/a", b"{", MERGE)
    send("options that are no JSON", 500, "DELETE", maps + "/a", b"{")
    send("options of another kind", 500, "DELETE", maps + "/x", typed("v1", "Secret", "x", stringData={"password": "p"}))
    send("get of nothing", 404, "GET", maps + "/x")
    send("update of nothing", 404, "PUT", maps + "/x", named("x"))
    send("patch of nothing", 404, "PATCH", maps + "/x", {"data": {"k": "v"}}, MERGE)
    send("an unknown resource", 404, "POST", path_of("unknowns"), named("x"))
    send("a wrong method", 405, "POST", maps + "/a", named("a"))
    send("create twice", 409, "POST", maps, named("a"))
    send("an old resourceVersion", 409, "PUT", maps + "/a", named("a", metadata={"resourceVersion": "1"}))
    send("a failed precondition", 409, "DELETE", maps + "/a", {"preconditions": {"uid": "other"}})
    send("a conflict of managers", 409, "PATCH", maps + "/h?fieldManager=n",
         typed("v1", "ConfigMap", "h", data={"k": "n"}), APPLY)
    send("too large", 413, "POST", maps, named("x", data={"k": "x" * (3 << 20)}))
    send("an unknown media type", 415, "POST", maps, named("x"), "text/plain")
    send("an invalid object", 422, "POST", path_of("pods"), pod("x", containers=[]))
    send("invalid options", 422, "POST", maps + "?dryRun=Some", named("x"))


def reads(send):
    maps = path_of("configmaps")
    send("get", 200, "GET", maps + "/h")
    send("get in YAML", 200, "GET", maps + "/h", headers=[("Accept", YAML)])
    send("get in protobuf", 200, "GET", maps + "/h", headers=[("Accept", protobuf.CONTENT_TYPE)])
    send("get of metadata", 200, "GET", maps + "/h",
         headers=[("Accept", "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1")])
    send("list", 200, "GET", maps)
    send("list in protobuf", 200, "GET", maps, headers=[("Accept", protobuf.CONTENT_TYPE)])
    send("list of one name", 200, "GET", maps + "?fieldSelector=metadata.name%3Dh")
    send("table", 200, "GET", maps, headers=TABLE)
    send("table of one object", 200, "GET", maps + "/h?includeObject=Object", headers=TABLE)
    send("watch", 200, "GET", maps + "?watch=true&timeoutSeconds=1")
    send("watch that the client leaves", 200, "WATCH", f"/api/v1/watch/namespaces/{FULL}/configmaps/h")
    send("watch with a bad selector", 400, "GET", maps + "?watch=true&fieldSelector=nope%3D1")


def levels(send):
    secret = named("s", stringData={"password": "p"})
    send("None", 200, "GET", path_of("serviceaccounts/default"))
    send("Metadata by resource", 201, "POST", path_of("secrets") + "?dryRun=All", secret)
    send("Request by name", 404, "PUT", path_of("configmaps/by-name"), named("by-name"))
    for space in (MANAGED, REQUEST, METADATA):
        secrets = path_of("secrets", space)
        made = send(f"{space}: create", 201, "POST", secrets, secret).json
        send(f"{space}: update", 200, "PUT", secrets + "/s", {**made, "data": {}})
        send(f"{space}: patch", 200, "PATCH", secrets + "/s", {"stringData": {"k": "v"}}, MERGE)
        send(f"{space}: table", 200, "GET", secrets, headers=TABLE)
        send(f"{space}: watch", 200, "WATCH", secrets + "?watch=true")
        send(f"{space}: delete", 200, "DELETE", secrets + "/s", {"preconditions": {"uid": made["metadata"]["uid"]}})
        send(f"{space}: 404", 404, "GET", secrets + "/s")
        send(f"{space}: 401", 401, "GET", secrets, token="nobody")


def workloads(send):
    pods, deployments = path_of("pods"), path_of("deployments", group="apis/apps/v1")
    made = send("defaults", 201, "POST", deployments, named("d", spec={"selector": {"matchLabels": {"a": "b"}}, "template": {
        "metadata": {"labels": {"a": "b"}},
        "spec": {"containers": [{"name": "c", "image": "i", "resources": {"limits": {"cpu": 0.5}}}]}}})).json
    send("status", 200, "PUT", deployments + "/d/status", {**made, "status": {"replicas": 1}})
    send("patch of status", 200, "PATCH", deployments + "/d/status", {"status": {"replicas": 2}}, MERGE)
    send("get of scale", 200, "GET", deployments + "/d/scale")
    send("scale", 200, "PUT", deployments + "/d/scale", typed("autoscaling/v1", "Scale", "d", spec={"replicas": 3}))
    send("patch of scale", 200, "PATCH", deployments + "/d/scale", {"spec": {"replicas": 4}}, MERGE)
    send("a pod", 201, "POST", pods, pod("p"))
    send("a pod in protobuf", 201, "POST", pods, envelope("Pod", field(1, field(1, "q")), field(
        2, field(2, field(1, "c"), field(2, "i:1")), protobuf.varint(21 << 3), b"\0")), protobuf.CONTENT_TYPE)
    send("a pod that Pod Security rejects", 403, "POST", pods, pod("x", hostPID=True))
    send("a pod that Pod Security audits", 201, "POST", path_of("pods", METADATA) + "?dryRun=All", pod("x", hostPID=True))
    send("a template that Pod Security audits", 201, "POST", path_of("podtemplates", METADATA) + "?dryRun=All",
         named("x", template={"spec": pod("x", hostPID=True)["spec"]}))
    send("a pod's new image", 200, "PATCH", pods + "/p", {"spec": {"containers": [{"name": "c", "image": "i:2"}]}}, STRATEGIC)
    command = "/p/exec?stdout=true&" + urllib.parse.urlencode(
        [("command", each) for each in ("sh", "-c", "echo " + "padding " * 1000, "; rm -r /é&")])
    send("exec without a node", 400, "POST", pods + command, headers=UPGRADE)
    send("binding", 201, "POST", pods + "/p/binding", named("p", target={"name": NODE}))
    send("exec", 101, "POST", pods + command, headers=UPGRADE)
    send("log", 200, "GET", pods + "/p/log?tailLines=1")
    send("eviction", 201, "POST", pods + "/q/eviction", typed("policy/v1", "Eviction", "q"))
    send("a graceful delete", 200, "DELETE", pods + "/p")


def custom_resources(send):
    boxes, old = (path_of("boxes", group="apis/audit.example/" + version) for version in ("v1", "v1beta1"))
    made = send("a custom resource", 201, "POST", boxes, typed("audit.example/v1", "Box", "a", spec={"unknown": 1})).json
    send("its status", 200, "PUT", boxes + "/a/status", {**made, "status": {"size": 2}})
    send("its patch", 200, "PATCH", boxes + "/a", {"spec": {"size": 3}}, MERGE)
    send("its list", 200, "GET", boxes)
    send("one in a deprecated version", 201, "POST", old, typed("audit.example/v1beta1", "Box", "b", spec={}))
    send("its delete", 200, "DELETE", old + "/b")


def identities(send, token):
    maps, authentication, authorization = path_of("configmaps"), *(
        f"/apis/{group}.k8s.io/v1/" for group in ("authentication", "authorization"))
    wanted = {"resourceAttributes": {"namespace": "kube-system", "verb": "get", "resource": "pods"}}
    send("token", 201, "POST", path_of("serviceaccounts/default/token"), {"spec": {}})
    send("TokenReview", 201, "POST", authentication + "tokenreviews", {"spec": {"token": token}})
    send("SelfSubjectReview", 201, "POST", authentication + "selfsubjectreviews", {}, token=token)
    send("SubjectAccessReview", 201, "POST", authorization + "subjectaccessreviews", {"spec": {"user": "ann", **wanted}})
    send("SelfSubjectAccessReview", 201, "POST", authorization + "selfsubjectaccessreviews", {"spec": wanted}, token="hook-bob")
    send("a bad token", 401, "POST", maps, named("x"), token="nobody")
    send("no credentials", 401, "GET", maps, token=None)
    send("an anonymous request", 200, "GET", "/livez", token=None)
    send("no role", 403, "POST", maps, named("x"), token="hook-carl")
    send("a webhook's denial", 403, "GET", path_of("secrets"), token="hook-bob")
    send("a webhook's consent", 201, "POST", maps + "?dryRun=All", named("x"), token="hook-creator")
    send("impersonation", 201, "POST", maps + "?dryRun=All", named("x"), headers=[
        ("Impersonate-User", "creator"), ("Impersonate-Group", "g"), ("Impersonate-Uid", "9"), ("Impersonate-Extra-K", "v")])
    send("impersonation of a user without a role", 403, "GET", maps, headers=[
        ("Impersonate-User", f"system:serviceaccount:{FULL}:default")])
    send("forbidden impersonation", 403, "GET", maps, token="hook-carl", headers=[("Impersonate-User", "ann")])


def headers_and_paths(send):
    absent = path_of("configmaps/x", METADATA)
    send("the client's Audit-ID", 404, "GET", absent, headers=[("Audit-ID", "chosen by the client")])
    send("the client's Audit-ID and a bad token", 401, "GET", absent, headers=[("Audit-ID", "mine")], token="nobody")
    send("X-Forwarded-For", 404, "GET", absent, headers=[("X-Forwarded-For", "192.0.2.9, junk, 2001:DB8::0:1,192.0.2.9")])
    send("X-Real-Ip", 404, "GET", absent, headers=[("X-Forwarded-For", "127.0.0.1"), ("X-Real-Ip", "192.0.2.8")])
    send("a long User-Agent", 404, "GET", absent, agent=" " + "x" * 2000)
    send("a percent-encoded path", 404, "GET", f"/api/v1/namespaces/{METADATA}/%63onfigmaps/a%20%C3%A9?x=%2f+y")
    send("an encoded slash", 200, "GET", f"/api/v1/namespaces/{METADATA}%2Fconfigmaps")
    send("a namespace", 200, "GET", f"/api/v1/namespaces/{METADATA}")
    send("/version", 200, "GET", "/version?timeout=5s")
    send("discovery", 200, "GET", "/apis/apps/v1", token="hook-bob")  # of two bindings, upstream would name either
    send("an unknown path", 404, "POST", "/audit%65d", named("x"))
    send("a forbidden path", 403, "GET", "/audited", token="hook-bob")


def admission(send):
    send("webhooks", 201, "POST", path_of("configmaps", ADMITTED) + "?dryRun=All", named("x"))
    send("a webhook that rejects", 400, "POST", path_of("configmaps", ADMITTED), named("rejected"))
    send("an admission policy", 201, "POST", path_of("secrets", ADMITTED) + "?dryRun=All", named("x"))


# --- What the requests need


def review(_, body):
    request = body["request"]
    return {**body, "response": {"uid": request["uid"], "allowed": request["name"] != "rejected", "warnings": ["reviewed"],
                                 "auditAnnotations": {"seen": request["name"]}}}


def mutate(request, body):
    answer = review(request, body)
    patch = json.dumps([{"op": "add", "path": "/data", "value": {"k": "v"}}], separators=(",", ":")).encode()
    answer["response"] |= {"allowed": True, "patchType": "JSONPatch", "patch": base64.b64encode(patch).decode()}
    return answer


def switch_protocols(request, _):
    request.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\n")
    raise ConnectionAbortedError  # the command has ended


def fixtures(hooks):
    """Collections and their objects. The webhooks' server also stands in for the kubelet."""
    hooks.pages |= {"/audit/review": review, "/audit/mutate": mutate, "/exec/": switch_protocols,
                    "/containerLogs/": lambda *_: "a"}
    admitted = {"matchLabels": {"kubernetes.io/metadata.name": ADMITTED}}

    def rules(resource):
        return [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": [resource]}]
    for space in SPACES:
        levels = {"enforce": "privileged", "audit": "baseline"} if space == METADATA else {}
        yield "/api/v1/namespaces", named(space, metadata={"labels": {
            "pod-security.kubernetes.io/" + mode: level for mode, level in levels.items()}})
        yield path_of("serviceaccounts", space), named("default")
    yield "/api/v1/nodes", named(NODE, status={"addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
                                               "daemonEndpoints": {"kubeletEndpoint": {"Port": hooks.port}}})
    for kind, page in (("mutating", "mutate"), ("validating", "review")):
        yield f"{ADMISSION}{kind}webhookconfigurations", named("audited", webhooks=[{
            "name": page + ".example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "rules": rules("configmaps"),
            "namespaceSelector": admitted, "clientConfig": {"url": f"{hooks.url}/audit/{page}", "caBundle": hooks.bundle()}}])
    yield ADMISSION + "validatingadmissionpolicies", named("audited", spec={
        "matchConstraints": {"namespaceSelector": admitted, "resourceRules": rules("secrets")},
        "validations": [{"expression": "object.metadata.name != 'x'"}, {"expression": "object.metadata.name != 'probe'"}],
        "auditAnnotations": [{"key": "name", "valueExpression": "string(object.metadata.name)"}]})
    yield ADMISSION + "validatingadmissionpolicybindings", named("audited", spec={
        "policyName": "audited", "validationActions": ["Audit", "Warn"]})
    part = {"type": "object", "properties": {"size": {"type": "integer", "default": 1}}}
    version = {"served": True, "subresources": {"status": {}},
               "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": part, "status": part}}}}
    yield "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", named("boxes.audit.example", spec={
        "group": "audit.example", "scope": "Namespaced", "names": {"plural": "boxes", "kind": "Box"},
        "versions": [{"name": "v1", "storage": True, **version},
                     {"name": "v1beta1", "storage": False, "deprecated": True, **version}]})


def has_fixtures(server):
    def warns(plural):
        return server.connection.request("POST", path_of(plural, ADMITTED) + "?dryRun=All", named("probe"),
                                         {"Authorization": "Bearer " + servers.TOKEN}).headers["Warning"]
    return warns("configmaps") and warns("secrets") and server.request("GET", "/apis/audit.example/v1/boxes").ok


def remove_objects(server):
    """So that the next server finds what this one found."""
    for path in (path_of("configmaps"), path_of("pods"), path_of("deployments", group="apis/apps/v1"),
                 path_of("boxes", group="apis/audit.example/v1")):
        assert server.request("DELETE", path, {"gracePeriodSeconds": 0}).ok, path


# --- Recording


@dataclass
class Sent:
    title: str
    status: int  # that kube-apiserver is meant to give
    response: servers.Response


def read_events(log, start):
    """By the number of the request."""
    found = collections.defaultdict(list)
    with open(log, "rb") as file:
        file.seek(start)
        for event in (json.loads(line) for line in file if line.endswith(b"\n")):
            if match := re.match(r"oracle/(\d+)", event.get("userAgent", "")):
                found[int(match[1])].append(event)
    return found


class Recording:
    """One server's responses and events, and by how much its apiserver_audit_* series rose."""

    def __init__(self, server, log, token):
        self.server, self.sent = server, []
        before, start = self.counters(), os.path.getsize(log)
        for group in (writes, failures, reads, levels, workloads, custom_resources, headers_and_paths, admission):
            group(self.send)
        identities(self.send, token)
        wait_for("the events that follow their responses", lambda: all(
            self.has_ended(*each) for each in read_events(log, start).items()))
        self.events = read_events(log, start)
        self.counted = {name: count - before.get(name, 0) for name, count in self.counters().items()}

    def send(self, title, status, method, path, *body, agent="", **options):
        """WATCH: a GET that ends when the response starts."""
        agent, connection = f"oracle/{len(self.sent)}{agent}", self.server.connection
        response = servers.Response(0, b"")
        if method == "WATCH":
            headers = {"Authorization": "Bearer " + servers.TOKEN, "User-Agent": agent}
            with connection.open("GET", path, headers=headers) as started:
                response = servers.Response(started.status, b"", started.getheader("Audit-Id"))
        else:
            with contextlib.suppress(*[OSError] if status == 413 else []):  # a server need not read the rest
                response = self.server.request(method, path, *body, agent=agent, **options)
        if method == "WATCH" or status == 413 or options.get("headers") is UPGRADE:
            connection.close()
        self.sent.append(Sent(title, status, response))
        return response

    def counters(self):
        """Without the level None, which the servers' own requests add to."""
        page = self.server.request("GET", "/metrics").raw.decode()
        return {name: int(count) for name, count in re.findall(r"^apiserver_audit_(\S+) (\d+)$", page, re.MULTILINE)
                if '"None"' not in name}

    def has_ended(self, number, events):
        sent = self.sent[number]
        return events[-1]["stage"] == "ResponseComplete" or sent.status == 401 or sent.title in LOST_BY_UPSTREAM


def record(store):
    """Upstream's Recording and Pintle's."""
    upstream, _ = pair = store.clients()
    for path, body in fixtures(store.hooks):
        response = upstream.request("POST", path, body)
        assert response.ok, response.raw
    token = upstream.request("POST", path_of("serviceaccounts/default/token"), {"spec": {}}).json["status"]["token"]
    recordings = []
    for server in pair:
        wait_for(f"{server.name} to use the fixtures", lambda server=server: has_fixtures(server))
        recordings.append(Recording(server, store.audit_log(server.name), token))
        remove_objects(server)
    return recordings


# --- Comparing

UID = r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}"
SECONDS = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d"
# What each server chooses for itself: the end of a field's path, the form of the value or of a part, and its stand-in.
OWN_VALUES = [(re.compile(f"({path})$"), re.compile(form), stand_in) for path, form, stand_in in (
    (r"\.(requestReceived|stage)Timestamp", rf"^{SECONDS}\.\d{{6}}Z$", "TIME"),
    (r"\.(creation|deletion|expiration)Timestamp|\.lastTransitionTime|\.managedFields\[.*\]\.time", f"^{SECONDS}Z$", "TIME"),
    (r"\.cells\[\d\]", r"^\d+s$", "AGE"),
    (r"\.auditID|\.uid|\.message|/issued-credential-id", UID, "UID"),
    (r"\.resourceVersion", r"^\d\d+$", "REVISION"),
    (r"\.responseObject\.status\.token", r"^[\w-]+\.[\w-]+\.[\w-]+$", "TOKEN"))]
MESSAGE = r"\.response(Status|Object)\.message"
ZERO_VALUE = "Go prints the zero value of a field that was not sent"
# The request (None: any), the end of a field's path, and why it may differ.
TOLERATED = [(title, re.compile(f"({path})$"), reason) for titles, path, reason in (
    ([None], r"\.annotations\.apiserver\.latency\.k8s\.io/(total|etcd|authentication|authorization|apf-queue-wait|"
             r"response-write|(transform|serialize|decode)-response-object|(mutating|validating)-webhook)",
     "upstream times its layers in a request that happens to take more than 500 ms"),
    ([None], r"\.responseObject\.columnDefinitions\[\d\]\.description", "Pintle describes a table's columns in its own words"),
    (["no JSON", "no protobuf"], MESSAGE,
     "upstream quotes the body, which thus reaches the log at the level Metadata"),
    (["another kind", "options of another kind"], MESSAGE, "upstream names its Go packages and source lines"),
    (["defaults", "status", "patch of status"], r"Object\.spec\.template\.metadata\.creationTimestamp",
     "Pintle stores this null, as upstream did before 1.34"),
    (["scale"], r"\.requestObject\.status\.replicas", ZERO_VALUE),
    (["SubjectAccessReview", "SelfSubjectAccessReview"], r"\.requestObject\.status\.allowed", ZERO_VALUE),
    (["TokenReview", "SelfSubjectReview"], r"\.requestObject\.status\.user(Info)?", ZERO_VALUE),
    (["token"], r"\.requestObject\.(spec(\.audiences|\.boundObjectRef)?|status\.(token|expirationTimestamp))|"
                r"\.responseObject\.spec\.boundObjectRef", ZERO_VALUE),
    (["a graceful delete"], r"\.responseObject\.status\.conditions\[0\]\.lastProbeTime", ZERO_VALUE),
    (["its list"], r"\.responseObject\.metadata\.continue", ZERO_VALUE),
    (["token"], r"\.requestObject\.spec\.expirationSeconds", "Pintle applies this default when it issues the token"),
    (["SelfSubjectReview"], r"\.responseObject\.metadata(\.uid|\.creationTimestamp)?",
     "Pintle gives no identity to an object that it does not store"),
    (["impersonation of a user without a role"], r"\.authenticationMetadata\.impersonationConstraint",
     "since 1.36, impersonation is constrained where it can be"),
    (["forbidden impersonation"], r"\.response(Status|Object)\.(message|details\.(kind|name))",
     "since 1.36, the denial is that of constrained impersonation"),
    (["an unknown path"], r"\.responseStatus\.(details|message|reason|status)",
     "Pintle responds with a Status, upstream with text"),
    (["options that are no JSON"], r"^status|\.response(Status|Object)\.(code|message|reason)",
     "Pintle responds 400, upstream 500"),
    (["options of another kind"],
     r"^status|\.requestObject\.(kind|apiVersion)|\.response(Status|Object)\.(code|reason|details\.(kind|name))",
     "Pintle has always ignored the kind of a delete's body, where upstream responds 500"),
) for title in titles]
# Upstream copies a patch into the event as it is. If it is no JSON, the event cannot be encoded, and is lost.
LOST_BY_UPSTREAM = ("apply in YAML", "a patch that is no JSON")


def leaves(value, path):
    if isinstance(value, dict) and value:
        for key, each in value.items():
            yield from leaves(each, f"{path}.{key}")
    elif isinstance(value, list) and value:
        if path.endswith(".managedFields"):  # their order depends on their times
            value = sorted(value, key=lambda each: [each.get(key, "") for key in ("operation", "manager", "subresource")])
        for index, each in enumerate(value):
            yield from leaves(each, f"{path}[{index}]")
    else:
        for end, form, stand_in in OWN_VALUES:
            if isinstance(value, str) and end.search(path):
                value = form.sub(stand_in, value)
        yield path, json.dumps(value, ensure_ascii=False)


def facts(sent, events, shared_stages):
    """By path, all that is compared of a request. A stage that one server lacks is one difference, not one for each field."""
    found = {"stages": " ".join(event["stage"] for event in events), "status": str(sent.response.status)}
    if sent.status == 413:  # the client may miss the response
        del found["status"]
    elif sent.status != 101:  # the headers of an upgrade are the kubelet's
        found["Audit-Id header"] = "the events'" if all(
            event["auditID"] == sent.response.audit_id for event in events) and sent.response.audit_id else "wrong"
    for event in events:
        if event["stage"] in shared_stages:
            found |= leaves(event, event["stage"])
    return {path: value for path, value in found.items()
            if not any(title in (None, sent.title) and end.search(path) for title, end, _ in TOLERATED)}


def difference(path, theirs, ours):
    """Long values are shown from shortly before the place where they part."""
    start = max(0, len(os.path.commonprefix([theirs, ours])) - 60)
    return Difference("", *("…" * bool(start) + each[start:start + 240] for each in (theirs, ours)), path)


def compare(upstream, pintle):
    """By the title of a request, its differences."""
    astray = [each for each in upstream.sent if each.response.status not in (each.status, 0)]
    assert not astray, f"these requests do not test what they are meant to: {astray}"
    logs, found = (upstream.events, pintle.events), {}
    for number, pair in enumerate(zip(upstream.sent, pintle.sent, strict=True)):
        shared_stages = set.intersection(*({event["stage"] for event in log[number]} for log in logs))
        theirs, ours = (facts(sent, log[number], shared_stages) for sent, log in zip(pair, logs))
        if pair[0].title in LOST_BY_UPSTREAM and "ResponseComplete" not in theirs["stages"]:
            theirs["stages"] += " ResponseComplete"
        if differences := [difference(path, theirs.get(path, "absent"), ours.get(path, "absent"))
                           for path in sorted(theirs | ours) if theirs.get(path) != ours.get(path)]:
            found[pair[0].title] = differences
    return found
