"""One HTTP/1.1 connection to a control plane's API, with a client certificate of its own."""

import http.client
import json
import ssl
import urllib.parse
from typing import Any

import cluster as deploy
from bench.lib.control_plane import ControlPlane, run


def client_context(plane: ControlPlane, user: str | None, group: str | None, protocol: str) -> ssl.SSLContext:
    """Without a user, it has no certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    context.set_alpn_protocols([protocol])
    # Go offers X25519, which Python cannot choose. This costs about the same, unlike the P-384 that some hosts prefer.
    context.set_ecdh_curve("prime256v1")
    if user is not None:
        identity = f"{plane.directory}/{user}.pem"
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-subj", f"/CN={user}/O={group}", "-keyout", identity + ".key", "-out", identity,
            "-CA", f"{plane.client_ca}.crt", "-CAkey", f"{plane.client_ca}.key",
            "-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=clientAuth")
        context.load_cert_chain(identity, identity + ".key")
    return context


class ApiConnection:
    def __init__(self, plane: ControlPlane, member: int, user: str, group: str) -> None:
        context = client_context(plane, user, group, "http/1.1")
        address = urllib.parse.urlsplit(plane.urls[member]).netloc
        self.connection = http.client.HTTPSConnection(address, context=context, timeout=120)

    def send(self, method: str, target: str, body: Any = None, content: str = "json", accept: str = "application/json") -> bytes:
        self.connection.request(method, target, None if body is None else json.dumps(body, separators=(",", ":")).encode(),
                                {"Content-Type": "application/" + content, "Accept": accept})
        response = self.connection.getresponse()
        text = response.read()
        if response.status >= 300:
            raise deploy.ClusterError(f"{method} {target}: {response.status} {text[:300]!r}")
        return text
