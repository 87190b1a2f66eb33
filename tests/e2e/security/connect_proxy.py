"""A proxy that speaks HTTP CONNECT."""

import contextlib
import select
import socket
import socketserver

from tests.lib.https_server import serve_in_background


class Tunnel(socketserver.StreamRequestHandler):
    """Leads to the requested port on loopback, whatever the host is."""

    def handle(self):
        method, target, _ = self.rfile.readline().decode().split()
        headers = dict(line.decode().rstrip().split(": ", 1) for line in iter(self.rfile.readline, b"\r\n"))
        host, port = target.split(":")
        self.server.hosts.add(host)
        if method != "CONNECT" or headers.get("Proxy-Authorization") != self.server.authorization:
            self.wfile.write(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n")
            return
        with socket.create_connection(("127.0.0.1", int(port))) as far, contextlib.suppress(OSError):
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            other = {far: self.connection, self.connection: far}
            while data := (ready := select.select(other, [], [])[0][0]).recv(65536):
                other[ready].sendall(data)


def start_proxy(api, path=None, tls=None):
    """Listens on the Unix socket `path`, or else on loopback, as long as `api` lives.

    Its `hosts` has those that were asked for. Its `authorization` is the header that it demands."""
    proxy = (socketserver.ThreadingUnixStreamServer(path, Tunnel) if path
             else socketserver.ThreadingTCPServer(("127.0.0.1", 0), Tunnel))
    proxy.hosts, proxy.authorization = set(), None
    api.callback(serve_in_background(proxy, tls))
    return proxy
