"""An OpenID Connect provider on loopback: its discovery document, its keys, and tokens that it signs."""

import base64
import http.server
import json
import os
import time
from collections.abc import Callable

from tests.lib.https_server import serve_in_background
from tests.lib.pki import Authority, openssl, server_tls

COORDINATE_BYTES = {"P-256": 32, "P-384": 48, "P-521": 66}


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def ecdsa_pair(der: bytes, size: int) -> bytes:
    """The two numbers of a DER signature at fixed length, as JOSE has them."""
    lines = openssl("asn1parse", "-inform", "DER", stdin=der).decode().splitlines()[1:]
    return b"".join(int(line.rpartition(":")[2], 16).to_bytes(size, "big") for line in lines)


class Provider:
    def __init__(self, folder: str, port: int) -> None:
        self.url = f"https://localhost:{port}/realm"
        self.authority = Authority(folder, "provider")
        self.folder = folder
        self.keys: list[str] = []
        self.curves: dict[str, str] = {}  # of the keys that are not RSA
        self.asked = 0
        self.pages: dict[str, Callable[[], object]] = {
            "/realm/.well-known/openid-configuration": lambda: {"issuer": self.url, "jwks_uri": self.url + "/keys?tenant=a"},
            "/realm/keys?tenant=a": lambda: {"keys": [self.published(name) for name in self.keys]}}
        self.redirects: dict[str, str] = {}
        certificate = self.authority.sign("provider", "localhost", "DNS:localhost")
        provider = self

        class Pages(http.server.BaseHTTPRequestHandler):
            def do_GET(self) -> None:  # noqa: N802
                provider.asked += 1
                location, page = provider.redirects.get(self.path), provider.pages.get(self.path)
                self.send_response(302 if location else 200 if page else 404)
                if location:
                    self.send_header("Location", location)
                self.end_headers()
                if page and not location:
                    self.wfile.write(json.dumps(page()).encode())

            def log_message(self, *_: object) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Pages)
        self.server.handle_error = lambda *_: None  # the caller may give up
        self.close = serve_in_background(self.server, server_tls(certificate))

    def path(self, name: str) -> str:
        return os.path.join(self.folder, name + ".signing")

    def add_key(self, name: str, curve: str = "") -> None:
        kind = ("EC", "-pkeyopt", "ec_paramgen_curve:" + curve) if curve else ("RSA",)
        openssl("genpkey", "-out", self.path(name), "-algorithm", *kind)
        if curve:
            self.curves[name] = curve
        self.keys.append(name)

    def published(self, name: str) -> dict[str, str]:
        if curve := self.curves.get(name):
            size = COORDINATE_BYTES[curve]
            point = openssl("pkey", "-in", self.path(name), "-pubout", "-outform", "DER")[-2 * size:]
            return {"kty": "EC", "kid": name, "crv": curve, "x": encode(point[:size]), "y": encode(point[size:])}
        modulus = bytes.fromhex(openssl("rsa", "-in", self.path(name), "-noout", "-modulus").decode().removeprefix("Modulus="))
        return {"kty": "RSA", "kid": name, "alg": "RS256", "use": "sig", "n": encode(modulus), "e": "AQAB"}

    def token(self, key: str, algorithm: str = "RS256", **claims: object) -> str:
        head = {"alg": algorithm, "kid": key}
        claims = {"iss": self.url, "aud": "kubernetes", "exp": int(time.time()) + 600, **claims}
        text = ".".join(encode(json.dumps(part).encode()) for part in (head, claims))
        padding = ("-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest") if algorithm[0] == "P" else ()
        signature = openssl("dgst", "-sha" + algorithm[2:], "-sign", self.path(key), *padding, stdin=text.encode())
        if key in self.curves:
            signature = ecdsa_pair(signature, COORDINATE_BYTES[self.curves[key]])
        return text + "." + encode(signature)
