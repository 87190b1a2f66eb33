"""HTTPS on loopback for whoever the cluster is told to ask: one function for each path."""

import base64
import contextlib
import http.server
import json
import threading
from collections.abc import Callable
from typing import Any

from tests.lib.pki import Authority, server_tls

Page = Callable[[http.server.BaseHTTPRequestHandler, Any], Any]
BACKLOG = 4096  # with Python's 5, a burst of calls waits seconds for retransmissions


def serve_in_background(server, tls=None):
    """Runs a threading server of socketserver or http.server, and returns the function that stops it."""
    server.daemon_threads = True
    server.socket.listen(BACKLOG)
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()

    def stop():
        server.shutdown()
        server.server_close()
    return stop


class HttpsServer:
    """Answers JSON with what the page of that path, or of the longest beginning of it, returns; `None`: 404; with a status
    and a place: that."""

    def __init__(self, folder: str, port: int, client_authority: str = "", keep_alive: bool = False) -> None:
        self.authority = Authority(folder, "server")
        self.port = port
        self.url = f"https://localhost:{port}"
        self.pages: dict[str, Page] = {}
        certificate = self.authority.sign("server", "server", "DNS:localhost,DNS:outside.default.svc,DNS:hooks.default.svc")
        pages = self.pages

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1" if keep_alive else "HTTP/1.0"
            disable_nagle_algorithm = True  # or the body waits 40 ms for the acknowledgement of the headers

            def answer(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                path = max((each for each in pages if self.path.startswith(each)), key=len, default="")
                answer = pages[path](self, json.loads(body) if body else None) if path else None
                status, place = answer if isinstance(answer, tuple) else (404 if answer is None else 200, "")
                self.send_response(status)
                if place:
                    self.send_header("Location", place)
                self.send_header("Content-Type", "application/json")
                text = json.dumps(answer).encode()
                if keep_alive:
                    self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                with contextlib.suppress(OSError):  # who asked may have given up
                    self.wfile.write(text)

            do_GET = do_POST = do_DELETE = answer  # noqa: N815

            def log_message(self, *_: object) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
        self.server.handle_error = lambda *_: None  # type: ignore[method-assign]  # who asks may give up
        self._stop = serve_in_background(self.server, server_tls(certificate, client_authority))

    def close(self) -> None:
        self._stop()

    def bundle(self) -> str:
        with open(self.authority.ca, "rb") as file:
            return base64.b64encode(file.read()).decode()
