"""An STS on loopback that exchanges one web identity token for the credentials that a FaultyS3 accepts."""

import http.server
import time
import urllib.parse
from collections.abc import Callable

from tests.lib.https_server import serve_in_background


class FakeSts(http.server.ThreadingHTTPServer):
    def __init__(self, add_cleanup: Callable[..., None]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.token = "a+b.c"
        self.lifetime = 3600
        self.failures = 0  # the next requests get 503
        self.rejections = 0  # the next requests get InvalidIdentityToken
        self.forms: list[dict[str, str]] = []
        add_cleanup(serve_in_background(self))


class Handler(http.server.BaseHTTPRequestHandler):
    server: FakeSts

    def log_message(self, *_: object) -> None:
        pass

    def do_POST(self) -> None:  # noqa: N802
        sts = self.server
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["content-length"])).decode()))
        until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + sts.lifetime))
        status, body = 200, (
            '<AssumeRoleWithWebIdentityResponse xmlns="urn:x"><AssumeRoleWithWebIdentityResult><Credentials>'
            "<AccessKeyId>id</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>session</SessionToken>"
            f"<Expiration>{until}</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>")
        if sts.failures > 0:
            sts.failures -= 1
            status, body = 503, ""
        elif form["WebIdentityToken"] != sts.token or sts.rejections > 0:
            sts.rejections -= 1
            status, body = 400, ("<ErrorResponse><Error><Code>InvalidIdentityToken</Code>"
                                 f"<Message>{form['WebIdentityToken']}</Message></Error></ErrorResponse>")
        sts.forms.append(form)
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(body.encode())
