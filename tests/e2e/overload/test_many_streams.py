"""A client that opens many streams, on however many connections, exhausts neither a member's memory nor its connections."""

import contextlib
import socket
import unittest

from tests.lib import http1, http2
from tests.lib.api import CORE
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import encoded
from tests.lib.metrics import scrape
from tests.lib.pki import client_tls
from tests.lib.processes import main

# After this long a relay whose client has left ends anyway.
RELAY_FLUSH_TIMEOUT = 10


def send_and_wait(connection, frames):
    """The member has handled the frames when this returns."""
    connection.send(frames + http2.frame(http2.PING, payload=bytes(8)))
    return any(each[0] == http2.PING for each in connection.frames())


@pintle_only
class ManyStreams(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())

    def test_streams_that_send_nothing(self):
        self.api.start(etcd_flags=[f"--memory-limit-bytes={256 << 20}"])
        port = int(self.api.etcd_url.rsplit(":", 1)[1])
        head = http2.head("/etcdserverpb.Watch/Watch")
        frames = b"".join(http2.frame(http2.HEADERS, http2.END_HEADERS, 2 * i + 1, head) for i in range(800))
        for _ in range(120):
            self.assertTrue(send_and_wait(self.enterContext(http2.Connection(port)), frames))
        self.assertLess(scrape(self.api.etcd_url).total("etcd_debugging_mvcc_watch_stream_total"), 70_000)

    def test_relayed_requests(self):
        self.api.start(etcd_flags=["--io-threads=4"], wrapper=("prlimit", "--nofile=400"))  # leaves 60 for connections
        # It never responds, so every request stays open.
        kubelet = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=4096))
        self.api.create("/api/v1/nodes", {"metadata": {"name": "a"}, "status": {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": kubelet.getsockname()[1]}}}})
        self.api.create(CORE + "/pods", {"metadata": {"name": "a"},
                                         "spec": {"nodeName": "a", "containers": [{"name": "c", "image": "i"}]}})
        credentials = [(name.lower(), value) for name, value in self.api.client().credentials.items()]
        head = http2.head(CORE + "/pods/a/log", credentials, "GET", "application/json")
        frames = b"".join(http2.frame(http2.HEADERS, http2.END_HEADERS | http2.END_STREAM, 2 * i + 1, head) for i in range(100))
        with http2.Connection(self.api.port, tls=client_tls()) as connection:
            connection.send(frames)
            kubelet.settimeout(DEADLINE)
            for _ in range(45):
                self.enterContext(kubelet.accept()[0]).recv(1)

        def open_one():
            with contextlib.suppress(*http1.ERRORS):
                client = self.enterContext(http1.Connection(self.api.etcd_url, None))
                return client.request("POST", "/v3/kv/range", {"key": encoded("a")}).status == 200
            return False

        # The relays still try to deliver their requests, and must give way nevertheless.
        for _ in range(20):
            wait_for("a new connection", open_one, RELAY_FLUSH_TIMEOUT / 2)


if __name__ == "__main__":
    main()
