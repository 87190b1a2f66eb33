"""Requests as bytes, in the spellings of other languages' clients, load balancers and people with curl."""

import http.client
import json
import socket
from collections.abc import Iterator

from tests.lib.kube_apiserver import TOKEN
from tests.lib import pki
from tests.lib.api import BOXES, CORE, CRDS, box, box_crd
from tests.lib.deadline import DEADLINE, wait_for

JSON, YAML = "application/json", "application/yaml"
MAPS = CORE + "/configmaps"
KEPT = MAPS + "/kept"
VICTIM = MAPS + "/victim"  # exists again before each request that names it
NEW = MAPS + "?dryRun=All"
OBJECT = '{"metadata":{"name":"new"}}'
METHODS = ("GET", "HEAD", "OPTIONS", "POST", "PUT", "PATCH", "DELETE", "TRACE", "get")
PAGES = ("/", "/livez", "/readyz", "/healthz", "/livez/ping", "/version", "/metrics", "/metrics/slis", "/api", "/api/v1", "/apis",
         "/apis/apps", "/apis/apps/v1", "/apis/t.example", "/apis/t.example/v1", "/openapi/v2", "/openapi/v3",
         "/openapi/v3/apis/batch/v1", "/.well-known/openid-configuration", "/openid/v1/jwks", "/nothing")


def request(method: str, target: str, body: str | None = None, content_type: str | None = JSON, *fields: str,
            version: str = "1.1", token: str = TOKEN) -> tuple[str, bytes]:
    """A description and the bytes. A body gets its length unless `fields` frame it."""
    given = [*([f"Content-Type: {content_type}"] if body is not None and content_type is not None else []), *fields]
    implied = [f"Authorization: Bearer {token}"] if token else []
    if version == "1.1" and not any(each.startswith("Host") for each in fields):
        implied.append("Host: localhost")
    if body is not None and not any(each.startswith(("Content-Length", "Transfer-Encoding")) for each in fields):
        implied.append(f"Content-Length: {len(body.encode())}")
    name = [method, target, *([f"HTTP/{version}"] if version != "1.1" else []), *([] if token else ["anonymous"]),
            *(f"[{each}]" for each in given), *([] if body is None else [ascii(body)])]
    return " ".join(name), "\r\n".join([f"{method} {target} HTTP/{version}", *implied, *given, "", body or ""]).encode()


def methods() -> Iterator[tuple[str, bytes]]:
    for method in METHODS:
        for path in PAGES:
            yield request(method, path)
        for path in (MAPS, KEPT, BOXES, BOXES + "/kept", CORE + "/status", "/api/v1/configmaps", "/api/v1/watch/configmaps"):
            if method != "GET" or "watch" not in path:
                yield request(method, path + "?dryRun=All")
        yield request(method, "/livez", token="")
    yield request("OPTIONS", "*")
    yield request("OPTIONS", "*", token="")
    yield request("OPTIONS", "*", token="wrong", version="1.0")
    yield request("OPTIONS", "*", "{}")


def paths() -> Iterator[tuple[str, bytes]]:
    for path in (*PAGES[1:], MAPS, KEPT, BOXES, BOXES + "/kept", CORE, CORE + "/status", "/api/v1/namespaces"):
        head, _, last = path.rpartition("/")
        for spelling in (path + "/", path + "//", "/" + path, f"{head}//{last}", f"{head}/./{last}", f"{head}/x/../{last}",
                         f"{head}/%{ord(last[0]):02x}{last[1:]}", f"{head}%2F{last}", path + "?", "https://elsewhere" + path):
            if spelling.startswith(("/", "https")):
                yield request("GET", spelling)
    for target in (MAPS + "/%zz", "/version%zz", MAPS + "/a%20b", MAPS + "/a%2Fb", MAPS + "/a%25b", MAPS + "/%2e%2e", KEPT + "#x",
                   KEPT + ";x", MAPS + "/\u00e4", "/API/v1", "/api/v1/ConfigMaps", "/api/v1/namespaces//configmaps",
                   "/api/v1/namespaces//configmaps/kept", "/apis//v1/configmaps", "version", "HTTP://x/version",
                   "/apis/rbac.authorization.k8s.io/v1/clusterroles/system%3Abasic-user"):
        yield request("GET", target)
    for path in ("/version/", "/livez/", "/api/", "/apis/"):
        yield request("GET", path, token="")
    for path in ("/api/v1/namespaces//configmaps", "/apis/t.example/v1/namespaces//boxes", "/api/v1/namespaces//nodes"):
        for method, query in (("GET", "?limit=9"), ("GET", "?watch=1"), ("DELETE", "?dryRun=All")):
            yield request(method, path + query)
    yield request("POST", MAPS + "/?dryRun=All", OBJECT)
    yield request("POST", BOXES + "/?dryRun=All", json.dumps(box("new")))
    yield request("PUT", KEPT + "/?dryRun=All", '{"metadata":{"name":"kept"}}')
    yield request("DELETE", VICTIM + "/")
    for path in ("/api/v1/watch/configmaps", "/api/v1/watch/namespaces/default/configmaps/", "/api/v1/watch/namespaces/default",
                 "/api/v1/watch/namespaces/default/configmaps/kept", "/api/v1/watch/namespaces", "/api/v1/watch",
                 "/api/v1/watch/namespaces/default/status", "/apis/t.example/v1/watch/namespaces/default/boxes",
                 "/apis/t.example/v1/watch/namespaces/default/boxes/kept"):
        yield request("GET", path)
        yield request("GET", path + "?watch=false")


def queries() -> Iterator[tuple[str, bytes]]:
    for value in ("true", "True", "TRUE", "1", "", "False", "false", "0", "no", "null", "false&watch=true", "true&watch=false"):
        yield request("GET", f"{MAPS}?watch={value}")
    for name in ("limit", "timeoutSeconds", "resourceVersion", "resourceVersionMatch", "continue", "labelSelector",
                 "fieldSelector", "allowWatchBookmarks", "sendInitialEvents", "pretty", "timeout", "unknown"):
        for value in ("", "=", "=null", "=0", "=-1", "=%2B1", "=1.0", "=False"):
            yield request("GET", f"{MAPS}?{name}{value}")
    for query in ("&", "&limit=1&", "limit=1&limit=x", "limit=x&limit=1", "limit=1;watch=1", "limit=%zz", "limit=+1", "Limit=x",
                  "labelSelector=a+in+(b,c)", "labelSelector=a%20in%20%28b%2Cc%29", "labelSelector=a=b", "labelSelector=!a",
                  "labelSelector=a%3Db&labelSelector=", "labelSelector=a;b", "fieldSelector=metadata.name%3D%3Dkept",
                  "watch=True&allowWatchBookmarks=True&timeoutSeconds=5", "watch=true&timeoutSeconds=",
                  "watch=true&resourceVersion=",
                  "watch=true&sendInitialEvents=False&resourceVersionMatch=NotOlderThan&resourceVersion=0", "timeout=32s",
                  "timeout=32"):
        yield request("GET", f"{MAPS}?{query}")
    for query in ("watch=true", "resourceVersion=", "resourceVersion=x", "export=true", "export=false", "exact=true",
                  "pretty=True", "pretty=", "pretty=yes", "limit=x"):
        yield request("GET", f"{KEPT}?{query}")
    for query in ("dryRun=", "dryRun=all", "dryRun=All", "fieldManager=", "fieldValidation=", "fieldValidation=strict", "force=",
                  "force=False", "force=True", "timeout=", "pretty=False"):
        yield request("POST", f"{NEW}&{query}", OBJECT)
        yield request("PATCH", f"{KEPT}?dryRun=All&{query}", "{}", "application/merge-patch+json")
    for query in ("gracePeriodSeconds=", "gracePeriodSeconds=0", "gracePeriodSeconds=-1", "propagationPolicy=", "dryRun=",
                  "propagationPolicy=background", "orphanDependents=False", "orphanDependents=True", "orphanDependents=", "uid=",
                  "resourceVersion=", "dryRun=All", "ignoreStoreReadErrorWithClusterBreakingPotential=False"):
        yield request("DELETE", f"{VICTIM}?{query}")


def deletions() -> Iterator[tuple[str, bytes]]:
    for body in ("", "null", " null\n", "{}", " ", '""', "[]", "0"):
        for content_type in (JSON, None, YAML, "text/plain", "*/*"):
            yield request("DELETE", VICTIM, body, content_type)
    for body in ("null", "{}", ""):
        yield request("DELETE", VICTIM + "?dryRun=All", body)
        yield request("DELETE", MAPS + "?labelSelector=none", body)
        yield request("DELETE", BOXES + "/absent", body)
    nulls = dict.fromkeys(("apiVersion", "kind", "dryRun", "gracePeriodSeconds", "orphanDependents", "preconditions",
                           "propagationPolicy"))
    for options in (nulls, {"preconditions": {"uid": None, "resourceVersion": None}}, {"dryRun": []}, {"dryRun": [None]},
                    {"propagationPolicy": ""}, {"kind": "DeleteOptions"}, {"kind": "", "apiVersion": ""}, {"kind": "ConfigMap"},
                    {"kind": "V1DeleteOptions"}, {"kind": "ConfigMap", "apiVersion": "v1"}, {"metadata": {"name": "other"}},
                    {"kind": "deleteOptions", "apiVersion": "v1"}, {"gracePeriodSeconds": "0"}, {"gracePeriodSeconds": 0.0},
                    *({"kind": "DeleteOptions", "apiVersion": each}
                      for each in ("v1", "meta.k8s.io/v1", "apps/v1", "t.example/v1"))):
        yield request("DELETE", VICTIM, json.dumps(options))
    yield request("DELETE", VICTIM, "0\r\n\r\n", JSON, "Transfer-Encoding: chunked")


def bodies() -> Iterator[tuple[str, bytes]]:
    for content_type in (None, "", "Application/JSON", JSON + "; charset=utf-8", JSON + ";charset=\"UTF-8\"", JSON + ";",
                         JSON + " ; a=b", JSON + "; charset", JSON + ", " + JSON, "*/*", "application/*", "text/json",
                         "text/plain", "text/yaml",
                         "application/x-yaml", YAML, YAML + "; charset=utf-8", "application/x-www-form-urlencoded",
                         "application/merge-patch+json", "application/cbor"):
        yield request("POST", NEW, OBJECT, content_type)
        yield request("POST", BOXES + "?dryRun=All", json.dumps(box("new")), content_type)
        yield request("GET", KEPT, "", content_type)
    for content_type in (None, JSON, "*/*", "Application/Merge-Patch+JSON", *(
            f"application/{each}{more}" for each in ("merge-patch+json", "strategic-merge-patch+json", "apply-patch+yaml")
            for more in ("", "; charset=utf-8", " ;charset=utf-8"))):
        yield request("PATCH", KEPT + "?dryRun=All&fieldManager=a", '{"apiVersion":"v1","kind":"ConfigMap"}', content_type)
    for body in ("", "null", "{}", "[]", "\ufeff" + OBJECT, f"\n {OBJECT}\r\n", OBJECT + OBJECT, "metadata: {name: new}",
                 '{"apiVersion":null,"kind":null,"metadata":{"name":"new"}}',
                 '{"apiVersion":"","kind":"","metadata":{"name":"new"}}',
                 '{"metadata":{"name":"new","namespace":null,"labels":null,"creationTimestamp":null,'
                 '"finalizers":null},"data":null}',
                 '{"metadata":{"name":"new","labels":{"a":null}},"data":{"a":null},"immutable":null}', '{"metadata":null}',
                 '{"Metadata":{"Name":"new"}}', '{"metadata":{"name":"new","creationTimestamp":"2024-01-02T03:04:05.678+00:00"}}',
                 '{"metadata":{"name":"new","generation":1.0}}', '{"metadata":{"name":"n\\u0065w","annotations":{"a\\/b":""}}}'):
        yield request("POST", NEW, body)
    for body in ("", "null", "---\nmetadata:\n  name: new\n", "metadata:\r\n  name: new\r\n", "\ufeffmetadata: {name: new}",
                 "metadata: {name: new}\n---\nmetadata: {name: other}\n", "kind:\nmetadata: {name: new}\ndata: ~\n",
                 "%YAML 1.1\n---\nmetadata: {name: new}\n...\n"):
        yield request("POST", NEW, body, YAML)
    yield request("POST", BOXES + "?dryRun=All", json.dumps({**box("new"), "kind": None}))
    yield request("GET", KEPT, "{}")
    yield request("POST", NEW, OBJECT, JSON, "Content-Encoding: identity")


def accepted_types() -> Iterator[tuple[str, bytes]]:
    protobuf = "application/vnd.kubernetes.protobuf"
    for accept in ("", "*/*", "*", "application/*", "Application/JSON", JSON + "; charset=utf-8", f"{JSON}, */*",
                   f"{JSON};stream=watch",
                   f"{JSON}, {YAML}, {protobuf}, {JSON};stream=watch, {protobuf};stream=watch", f"{YAML}, {JSON}", f"*/*, {YAML}",
                   f"{JSON};q=0.5, {YAML}", f"{JSON};q=0", "application/cbor", f"application/cbor, {JSON}", "text/plain",
                   "text/*",
                   "text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2", f"{protobuf}, {JSON}", JSON + ";pretty=1"):
        for path in (KEPT, BOXES, MAPS + "?watch=1", "/apis", "/api/v1", "/version", "/version/", "/livez",
                     "/openapi/v3/apis/batch/v1"):
            yield request("GET", path, None, None, "Accept: " + accept)
    yield request("GET", KEPT, None, None, "Accept: text/plain", "Accept: " + JSON)


def framings() -> Iterator[tuple[str, bytes]]:
    chunked, size = "Transfer-Encoding: chunked", f"Content-Length: {len(OBJECT)}"
    whole = f"{len(OBJECT):x}\r\n{OBJECT}\r\n0\r\n\r\n"
    for body in (whole, f"1\r\n{{\r\n{len(OBJECT) - 1:04X};a=b\r\n{OBJECT[1:]}\r\n0\r\nA: b\r\n\r\n"):
        yield request("POST", NEW, body, JSON, chunked)
    for fields in (["Transfer-Encoding: Chunked"], [chunked, "Expect: 100-continue"], [chunked, size],
                   ["Transfer-Encoding: gzip, chunked"]):
        yield request("POST", NEW, whole, JSON, *fields)
    for fields in (["Expect: 100-continue"], ["Expect: 100-Continue"], ["Expect:"], ["Expect: more"], [size, size],
                   [size, "Content-Length: 1"],
                   ["Connection: Upgrade, HTTP2-Settings", "Upgrade: h2c", "HTTP2-Settings: AAMAAABk"], ["Host:"],
                   ["Host: a", "Host: b"],
                   ["TE: trailers"], ["X-Folded: a", " b"], ["X-Text: \u00e4"], ["X_Under: a"], ["X-Space : a"]):
        yield request("POST", NEW, OBJECT, JSON, *fields)
    for version in ("1.0", "1.2", "2.0"):
        yield request("GET", KEPT, None, None, "Host: localhost", version=version)
    yield request("GET", "/livez", version="1.0")
    yield request("GET", MAPS + "?watch=1", version="1.0")
    yield request("POST", NEW, OBJECT, JSON, "Connection: keep-alive", version="1.0")
    yield request("POST", NEW, OBJECT, JSON, "Expect: 100-continue", version="1.0")
    name, raw = request("GET", KEPT)
    yield name + " with bare line feeds", raw.replace(b"\r\n", b"\n")


def summary(response: http.client.HTTPResponse) -> str:
    """The status, and for a success what it carries. A stream is not waited for."""
    if response.status >= 300:
        return f"{response.status} {response.getheader('Location', '')}".strip()
    media_type = response.getheader("Content-Type", "").partition(";")[0]
    first = response.readline() if media_type == JSON else b""
    if first.startswith(b'{"type":'):
        return f"{response.status} watch"
    body = first + response.read() if first else b""
    kind = json.loads(body).get("kind", "") if 0 < len(body) < 200_000 else ""
    return " ".join(filter(None, (str(response.status), media_type, kind, "indented" if kind and first == b"{\n" else "")))


def observe(server) -> dict[str, str]:
    assert server.request("POST", MAPS, {"metadata": {"name": "kept"}}).ok and server.request("POST", CRDS, box_crd()).ok
    wait_for("the CRD", lambda: server.request("POST", BOXES, box("kept")).ok and server.request("GET", "/apis/t.example/v1").ok)
    # Pintle generates the key that its issuer's pages show for the first token.
    assert server.request("POST", CORE + "/serviceaccounts", {"metadata": {"name": "a"}}).ok
    assert server.request("POST", CORE + "/serviceaccounts/a/token", {}).ok
    seen, tls = {}, pki.client_tls()
    for table in (methods, paths, queries, deletions, bodies, accepted_types, framings):
        for name, raw in table():
            if VICTIM in name:
                server.request("PATCH", VICTIM, {"metadata": {"finalizers": None}}, "application/merge-patch+json")
                server.request("POST", MAPS, {"metadata": {"name": "victim"}})
            with tls.wrap_socket(socket.create_connection(("127.0.0.1", server.port), DEADLINE)) as connection:
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                connection.sendall(raw)
                with http.client.HTTPResponse(connection, method=name.split()[0]) as response:
                    response.begin()
                    # These watches begin with no event.
                    is_silent = "sendInitialEvents=False&" in name
                    seen[name] = str(response.status) if is_silent else summary(response)
            if VICTIM in name:
                seen[name] += ", kept" if server.request("GET", VICTIM).ok else ", gone"
    return seen
