"""The two servers that are compared, on loopback: kube-apiserver over a real etcd, and one member of Pintle."""

import base64
import http.client
import json
import os
import ssl
import subprocess
import urllib.request
from dataclasses import dataclass

from tests.e2e.harness import deploy
from kube_apiserver import TOKEN, KubeApiserver, feature_flags, minor_version, write_token_file

JSON = "application/json"


@dataclass
class Response:
    status: int
    raw: bytes
    audit_id: str | None = None

    @property
    def ok(self):
        return self.status < 300

    @property
    def json(self):
        return json.loads(self.raw) if self.raw.startswith(b"{") else {}


class Server:
    """Requests are the administrator's, unless their headers impersonate another user."""

    def __init__(self, name, port, secure=True, etcd_url=None, minor=None, certificate=None):
        self.name = name
        self.minor = minor
        self.etcd_url = etcd_url
        context = ssl._create_unverified_context()
        if certificate:
            context.load_cert_chain(*certificate)
        self.connection = (http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=context)
                           if secure else http.client.HTTPConnection("127.0.0.1", port, timeout=60))

    def request(self, method, path, body=None, content_type=JSON, headers=(), token=TOKEN, agent="oracle"):
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body).encode()
        try:
            self.connection.putrequest(method, path)
            for name, value in (("Content-Type", content_type), ("User-Agent", agent), ("Content-Length", len(body or b"")),
                                *([("Authorization", "Bearer " + token)] if token else []), *headers):
                self.connection.putheader(name, value)
            self.connection.endheaders(body)
            response = self.connection.getresponse()
            return Response(response.status, response.read(), response.getheader("Audit-Id"))
        except (OSError, http.client.HTTPException):
            self.connection.close()
            raise

    def is_ready(self):
        try:
            return self.request("GET", "/readyz").ok and self.request("GET", "/api/v1/namespaces/default").ok
        except (OSError, http.client.HTTPException):
            return False


def signing_request(directory):
    return base64.b64encode(subprocess.run(
        ["openssl", "req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=somebody",
         "-keyout", os.path.join(directory, "csr.key")], check=True, capture_output=True).stdout).decode()


def etcd_call(url, method, **fields):
    body = json.dumps({name: base64.b64encode(value).decode() for name, value in fields.items()}).encode()
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{url}/v3/kv/{method}", body, timeout=60) as response:
        return json.load(response)


def start(stack, program, directory, secure=True):
    """Upstream and Pintle, ready. `stack`, an ExitStack, stops them. Without `secure`, Pintle has no TLS."""
    tokens = write_token_file(directory)
    upstream = KubeApiserver(program, directory, [
        f"--token-auth-file={tokens}", "--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction",
        "--allow-privileged", "--watch-cache=false", *feature_flags(program)])
    upstream.start(stack)
    cluster = deploy.Cluster(directory, 1, secure=secure, extra=[
        f"--api-token-auth-file={tokens}", "--api-enable-admission-plugins=TaintNodesByCondition,StorageObjectInUseProtection"])
    stack.callback(cluster.members[0].stop, seconds=2)
    cluster.start()
    pintle = Server("pintle", cluster.layout["api"][0], secure, cluster.client_url(0))
    upstream.wait_ready()
    deploy.wait_for("Pintle's API", pintle.is_ready, 120)
    return Server("upstream", upstream.port, etcd_url=upstream.etcd_url, minor=minor_version(program)), pintle
