"""Responses as bytes, from a webhook and from an aggregated API: which of them an API server takes, and what it sends them."""

import gzip
import http.server
import json
import re
from collections.abc import Callable

from tests.lib import http1
from tests.lib.api import CORE
from tests.lib.deadline import wait_for
from tests.lib.https_server import HttpsServer

OK = b"HTTP/1.1 200 OK\r\n"
TYPE = b"Content-Type: application/json\r\n"
CHUNKED = b"Transfer-Encoding: chunked\r\n"
GZIP = b"Content-Encoding: gzip\r\n"
GROUP = "/apis/raw.example/v1"


def length(body: bytes) -> bytes:
    return b"Content-Length: %d\r\n" % len(body)


def sized(body: bytes, fields: bytes = TYPE, status: bytes = OK) -> bytes:
    return status + fields + length(body) + b"\r\n" + body


def chunked(body: bytes, fields: bytes = CHUNKED, size: bytes = b"%x\r\n", end: bytes = b"0\r\n\r\n") -> bytes:
    return OK + TYPE + fields + b"\r\n" + size % len(body) + body + b"\r\n" + end


def as_yaml(body: bytes) -> bytes:
    return "".join(f"{name}: {json.dumps(value)}\n" for name, value in json.loads(body).items()).encode()


def moved(status: int) -> Callable[[bytes], bytes]:
    return lambda _: sized(b"", b"Location: /moved/?a=b\r\n", b"HTTP/1.1 %d Moved\r\n" % status)


# From the body that would be right.
FORMS: dict[str, Callable[[bytes], bytes]] = {
    "plain": sized,
    "equal-lengths": lambda body: sized(body, TYPE + length(body)),
    "unequal-lengths": lambda body: sized(body, TYPE + length(body + b" ")),
    "listed-lengths": lambda body: OK + TYPE + b"Content-Length: %d, %d\r\n\r\n" % (len(body), len(body)) + body,
    "padded-length": lambda body: OK + TYPE + b"Content-Length:  00%d \r\n\r\n" % len(body) + body,
    "empty-length": lambda body: OK + TYPE + b"Content-Length:\r\n\r\n" + body,
    "truncated": lambda body: sized(body + b"  ")[:-1],
    "surplus": lambda body: sized(body) + b"\r\nmore",
    "until-close": lambda body: OK + TYPE + b"\r\n" + body,
    "chunks": chunked,
    "length-before-chunks": lambda body: chunked(body, length(body) + CHUNKED),
    "wrong-length-after-chunks": lambda body: chunked(body, CHUNKED + length(b"x")),
    "invalid-length-beside-chunks": lambda body: chunked(body, CHUNKED + b"Content-Length: x\r\n"),
    "chunked-in-capitals": lambda body: chunked(body, CHUNKED.upper()),
    "chunked-twice": lambda body: chunked(body, CHUNKED * 2),
    "other-coding-before-chunks": lambda body: chunked(body, b"Transfer-Encoding: gzip, chunked\r\n"),
    "identity-coding": lambda body: OK + TYPE + b"Transfer-Encoding: identity\r\n\r\n" + body,
    "chunk-extension": lambda body: chunked(body, size=b"%04X;a=\"b\"\r\n"),
    "chunk-size-padded": lambda body: chunked(body, size=b"%x \r\n"),
    "chunk-size-with-line-feed": lambda body: chunked(body, size=b"%x\n"),
    "trailers": lambda body: chunked(body, CHUNKED + b"Trailer: A\r\n", end=b"0\r\nA: b\r\n\r\n"),
    "trailer-with-line-feed": lambda body: chunked(body, end=b"0\r\nA: b\nC: d\r\n\r\n"),
    "no-last-chunk": lambda body: chunked(body, end=b""),
    "old-version": lambda body: b"HTTP/1.0 200 OK\r\n" + TYPE + b"\r\n" + body,
    "old-version-ignores-coding": lambda body: sized(body, TYPE + CHUNKED, b"HTTP/1.0 200 OK\r\n"),
    "new-version": lambda body: sized(body, status=b"HTTP/2.0 200 OK\r\n"),
    "no-reason": lambda body: sized(body, status=b"HTTP/1.1 200\r\n"),
    "empty-reason": lambda body: sized(body, status=b"HTTP/1.1 200 \r\n"),
    "odd-reason": lambda body: sized(body, status=b"HTTP/1.1 200 \xe4\r\n"),
    "padded-status": lambda body: sized(body, status=b"HTTP/1.1   200  OK\r\n"),
    "created": lambda body: sized(body, status=b"HTTP/1.1 201 Created\r\n"),
    "multi-status": lambda body: sized(body, status=b"HTTP/1.1 207 Multi-Status\r\n"),
    "continue": lambda body: b"HTTP/1.1 100 Continue\r\n\r\n" + sized(body),
    "early-hints": lambda body: b"HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n" * 7 + sized(body),
    "line-feeds": lambda body: sized(body).replace(b"\r\n", b"\n"),
    "folded-field": lambda body: sized(body, b"Content-Type:\r\n application/json\r\nA: b\r\n\tc\r\n"),
    "space-before-colon": lambda body: sized(body, TYPE + b"A : b\r\n"),
    "space-in-name": lambda body: sized(body, TYPE + b"A b: c\r\n d\r\n"),
    "space-after-coding": lambda body: sized(body, TYPE + b"Transfer-Encoding : chunked\r\n"),
    "field-without-colon": lambda body: sized(body, TYPE + b"A\r\n"),
    "field-with-control": lambda body: sized(body, TYPE + b"A: \x01\r\n"),
    "field-not-in-ascii": lambda body: sized(body, TYPE + b"A: \xe4\r\n"),
    "large-fields": lambda body: sized(body, TYPE + (b"A: " + b"b" * 50_000 + b"\r\n") * 3),
    "gzip": lambda body: sized(gzip.compress(body), TYPE + GZIP),
    "gzip-in-capitals": lambda body: sized(gzip.compress(body), TYPE + GZIP.upper()),
    "gzip-in-chunks": lambda body: chunked(gzip.compress(body), GZIP + CHUNKED),
    "gzip-in-two-members": lambda body: sized(gzip.compress(body[:9]) + gzip.compress(body[9:]), TYPE + GZIP),
    "gzip-truncated": lambda body: sized(gzip.compress(body)[:-4], TYPE + GZIP),
    "gzip-with-garbage": lambda body: sized(gzip.compress(body) + b"more than a header", TYPE + GZIP),
    "gzip-in-name-only": lambda body: sized(body, TYPE + GZIP),
    "unknown-encoding": lambda body: sized(body, TYPE + b"Content-Encoding: utf-8\r\n"),
    "no-type": lambda body: sized(body, b""),
    "type-with-charset": lambda body: sized(body, b"Content-Type: Application/JSON; charset=UTF-8\r\n"),
    "type-text": lambda body: sized(body, b"Content-Type: text/plain; charset=utf-8\r\n"),
    "type-html": lambda body: sized(body, b"Content-Type: text/html\r\n"),
    "yaml": lambda body: sized(as_yaml(body), b"Content-Type: application/yaml\r\n"),
    "yaml-as-json": lambda body: sized(as_yaml(body)),
    "byte-order-mark": lambda body: sized(b"\xef\xbb\xbf" + body),
    **{f"moved-{status}": moved(status) for status in (301, 302, 303, 307, 308)},
}
BUSY = sized(b"", b"Retry-After: 0\r\n", b"HTTP/1.1 429 Too Many Requests\r\n")


class Backend:
    """A webhook for Secrets and an aggregated API. The name of the object chooses the form."""

    def __init__(self, server: HttpsServer) -> None:
        self.server = server
        self.headers: dict[str, str] = {}  # of the last request of each kind
        self.review = b""
        self.was_busy = False
        server.pages.update({"/hook": self.admit, "/moved": self.admit, GROUP + "/things/": self.get, GROUP: self.discover})

    def note(self, kind: str, handler: http.server.BaseHTTPRequestHandler) -> None:
        agent = handler.headers.get("User-Agent", "none").partition("/")[0]
        self.headers[kind] = f"{agent}; {handler.headers['Accept']}; {handler.headers['Accept-Encoding']}"

    @staticmethod
    def send(handler: http.server.BaseHTTPRequestHandler, response: bytes) -> None:
        handler.wfile.write(re.sub(rb"(HTTP/... +[2-5].*\n)", rb"\1Connection: close\r\n", response, count=1))
        raise ConnectionAbortedError  # or HttpsServer would add a response of its own

    def admit(self, handler: http.server.BaseHTTPRequestHandler, review: dict | None) -> None:
        if handler.path.startswith("/moved"):
            self.headers["redirected"] = f"{handler.command} {handler.path}"
            return self.send(handler, sized(self.review))
        self.note("a webhook", handler)
        asked = review["request"]
        self.review = json.dumps({"apiVersion": review["apiVersion"], "kind": review["kind"],
                                  "response": {"uid": asked["uid"], "allowed": asked["name"] != "denied"}}).encode()
        if asked["name"] == "busy-once":
            self.was_busy = not self.was_busy
        return self.send(handler, BUSY if self.was_busy else FORMS.get(asked["name"], sized)(self.review))

    def get(self, handler: http.server.BaseHTTPRequestHandler, _: None) -> None:
        self.note("an aggregated API", handler)
        self.send(handler, FORMS[handler.path.rpartition("/")[2]](b'{"kind": "Thing"}'))

    def discover(self, *_: object) -> dict:
        return {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "raw.example/v1", "resources": []}


def register(server, backend: Backend) -> None:
    for path, name, fields in (
            (CORE + "/services", "outside", {"spec": {"type": "ExternalName", "externalName": "localhost"}}),
            ("/apis/apiregistration.k8s.io/v1/apiservices", "v1.raw.example", {"spec": {
                "group": "raw.example", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
                "insecureSkipTLSVerify": True,
                "service": {"namespace": "default", "name": "outside", "port": backend.server.port}}}),
            ("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", "raw", {"webhooks": [{
                "name": "hook.raw.example", "admissionReviewVersions": ["v1"], "sideEffects": "None", "timeoutSeconds": 30,
                "clientConfig": {"url": backend.server.url + "/hook", "caBundle": backend.server.bundle()},
                "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["secrets"]}]}]})):
        response = server.request("POST", path, {"metadata": {"name": name}, **fields})
        assert response.ok, response.raw


def observe(server, https: HttpsServer) -> dict[str, str]:
    def create(name: str) -> int:
        return server.request("POST", CORE + "/secrets?dryRun=All", {"metadata": {"name": name}}).status

    def get(name: str) -> str:
        try:
            response = server.request("GET", f"{GROUP}/things/{name}", headers=[("Accept", "application/json")])
        except http1.ERRORS:
            return "fails"
        # An error in the body comes before or after the head was passed on, as the bytes happen to arrive.
        return "fails" if response.status == 503 else f"{response.status} {response.raw[:17] if response.ok else b''!r}"

    backend = Backend(https)
    register(server, backend)
    wait_for("the webhook and the API", lambda: create("denied") == 400 and get("plain").startswith("200"))
    seen = {f"headers to {kind}": value for kind, value in backend.headers.items()}
    for name in (*FORMS, "busy-once"):
        seen["webhook " + name] = f"{create(name)} {backend.headers.pop('redirected', '')}".strip()
    # A proxy passes gzip on as it is. Upstream passes on a 103 as well, which Python takes for the response.
    return seen | {"aggregated " + name: get(name) for name in FORMS if not name.startswith(("gzip", "early-hints"))}
