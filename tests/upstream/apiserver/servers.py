"""The two servers that are compared, on loopback: kube-apiserver over a real etcd, and one member of Pintle."""

import json
import os
import re
import signal
from dataclasses import dataclass

from tests.lib.kube_apiserver import TOKEN, KubeApiserver, feature_flags, minor_version, write_token_file
from tests.lib import http1, pki
from tests.lib.cluster import Cluster
from tests.lib.etcd import Gateway, encoded

JSON = "application/json"
# Pintle's own warning about a kind that nothing acts on.
NO_CONTROLLER = re.compile("^Pintle stores ")


@dataclass
class Response:
    status: int
    raw: bytes
    audit_id: str | None = None
    warnings: tuple[str, ...] = ()

    @property
    def ok(self):
        return self.status < 300

    @property
    def json(self):
        return json.loads(self.raw) if self.raw.startswith(b"{") else {}

    @property
    def errors(self) -> dict[str, str]:
        """A message for each field that is invalid."""
        causes = self.json.get("details", {}).get("causes", ()) if self.status == 422 else ()
        return {each.get("field", ""): each.get("message", "") for each in causes}


class Server:
    """Requests are the administrator's, unless their headers impersonate another user."""

    def __init__(self, name, port, secure=True, etcd_url=None, minor=None, certificate=None):
        self.name = name
        self.minor = minor
        self.etcd_url = etcd_url
        self.port = port
        self.connection = http1.Connection(f"{'https' if secure else 'http'}://127.0.0.1:{port}", pki.client_tls(certificate))

    def request(self, method, path, body=None, content_type=JSON, headers=(), token=TOKEN, agent="oracle"):
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body, separators=(",", ":")).encode()
        with self.connection.closed_on_error():
            raw = self.connection.raw  # a header may be repeated
            raw.putrequest(method, path)
            for name, value in (("Content-Type", content_type), ("User-Agent", agent), ("Content-Length", len(body or b"")),
                                *([("Authorization", "Bearer " + token)] if token else []), *headers):
                raw.putheader(name, value)
            raw.endheaders(body)
            response = raw.getresponse()
            warnings = (re.sub(r"\\(.)", r"\1", each[len('299 - "'):-1]) for each in response.headers.get_all("Warning", ()))
            return Response(response.status, response.read(), response.getheader("Audit-Id"),
                            tuple(each for each in warnings if not NO_CONTROLLER.search(each)))


def signing_request(directory):
    return encoded(pki.certificate_request("/CN=somebody", os.path.join(directory, "csr.key")))


def ca_certificate(directory):
    return pki.openssl("req", "-x509", "-subj", "/CN=ca", "-newkey", "ed25519", "-nodes", "-addext", "basicConstraints=CA:TRUE",
                       "-keyout", os.path.join(directory, "bundle.key")).decode()


def etcd_call(url, method, **fields):
    return Gateway(url).must("kv/" + method, {name: encoded(value) for name, value in fields.items()})


def start_pintle(stack, directory: str, secure: bool = True, disabled_plugins: tuple[str, ...] = ()) -> Server:
    cluster = Cluster(directory, 1, secure=secure, extra=[
        f"--api-token-auth-file={write_token_file(directory)}", f"--api-disable-admission-plugins={','.join(disabled_plugins)}",
        "--api-enable-admission-plugins=TaintNodesByCondition,StorageObjectInUseProtection"])
    stack.callback(cluster.members[0].stop, signal.SIGKILL)
    cluster.start()
    return Server("pintle", cluster.layout["api"][0], secure, cluster.client_url(0))


def start(stack, program, directory, secure=True, disabled_plugins=()):
    """Upstream and Pintle, ready. `stack`, an ExitStack, stops them. Without `secure`, Pintle has no TLS."""
    pintle = start_pintle(stack, directory, secure, disabled_plugins)
    tokens = write_token_file(directory)
    upstream = KubeApiserver(program, directory, [
        f"--token-auth-file={tokens}", "--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction",
        "--allow-privileged", "--watch-cache=false", f"--disable-admission-plugins={','.join(disabled_plugins)}",
        *feature_flags(program)])
    upstream.start(stack)
    upstream.wait_ready()
    return Server("upstream", upstream.port, etcd_url=upstream.etcd_url, minor=minor_version(program)), pintle
