"""One client renews very many leases on one stream: over gRPC through a leader change, and through the JSON gateway."""

import concurrent.futures
import itertools
import json
import struct
import time

from tests.lib import http1, http2
from tests.lib.cluster import EtcdTest
from tests.lib.http2 import DATA, END_HEADERS, END_STREAM, GOAWAY, HEADERS, RST_STREAM, SETTINGS, WINDOW_UPDATE, frame
from tests.lib.processes import main
from tests.lib.websocket import WebSocket

LEASES = 100_000
TTL = 20
FIRST_ID = 1 << 14  # from here on, ids are varints of three bytes
KEEP_ALIVE_STREAM = 1
DEFAULT_WINDOW = 65_535
INITIAL_WINDOW_SIZE = 4


def varint3(number):
    return bytes([number & 127 | 128, number >> 7 & 127 | 128, number >> 14])


class LeaseClient(http2.Connection):
    """Obeys the server's flow control and never reopens its keep-alive stream."""

    def __init__(self, url):
        super().__init__(int(url.rsplit(":", 1)[1]))
        self.incoming = self.frames()
        self.window = self.connection_window = DEFAULT_WINDOW
        self.streams = itertools.count(3, 2)
        self.ids = []
        self.send(frame(SETTINGS, payload=struct.pack(">HI", 4, 1 << 30)) +
                  frame(WINDOW_UPDATE, payload=struct.pack(">I", 1 << 30)) +
                  frame(HEADERS, END_HEADERS, KEEP_ALIVE_STREAM, http2.head("/etcdserverpb.Lease/LeaseKeepAlive")))

    def receive(self):
        kind, flags, stream, payload = next(self.incoming)
        ended = kind == HEADERS and bool(flags & END_STREAM)
        assert kind not in (RST_STREAM, GOAWAY) and not (ended and stream == KEEP_ALIVE_STREAM), f"stream ended: {payload}"
        if kind == WINDOW_UPDATE and stream == KEEP_ALIVE_STREAM:
            self.window += int.from_bytes(payload, "big")
        if kind == WINDOW_UPDATE and stream == 0:
            self.connection_window += int.from_bytes(payload, "big")
        if kind == SETTINGS:
            self.window += dict(struct.iter_unpack(">HI", payload)).get(INITIAL_WINDOW_SIZE, DEFAULT_WINDOW) - DEFAULT_WINDOW
        return payload if kind == DATA else b"", ended

    def grant(self, count):
        ids = [varint3(FIRST_ID + len(self.ids) + i) for i in range(count)]
        head = http2.head("/etcdserverpb.Lease/LeaseGrant")
        self.send(b"".join(frame(HEADERS, END_HEADERS, stream, head) +
                           frame(DATA, END_STREAM, stream, http2.message(bytes([8, TTL, 16]) + lease))
                           for lease, stream in zip(ids, self.streams)))
        self.connection_window -= count * len(http2.message(bytes([8, TTL, 16]) + ids[0]))
        while count:
            count -= self.receive()[1]
        self.ids += ids

    def renew_all(self):
        """Sends all requests at once, as clientv3 does, and expects the full TTL for each, in order."""
        unsent = memoryview(b"".join(http2.message(b"\x08" + lease) for lease in self.ids))
        data = bytearray()
        for lease in self.ids:
            while len(data) < 5 or len(data) < 5 + data[4]:
                while size := min(len(unsent), self.window, self.connection_window, 16384):
                    self.send(frame(DATA, 0, KEEP_ALIVE_STREAM, bytes(unsent[:size])))
                    unsent, self.window = unsent[size:], self.window - size
                    self.connection_window -= size
                data += self.receive()[0]
            end = 5 + data[4]
            assert data.endswith(b"\x10" + lease + bytes([24, TTL]), 0, end), f"not renewed: {data[:end]}"
            del data[:end]


class ManyLeases(EtcdTest):
    members = 3

    def follower_url(self):
        return self.cluster.client_url((self.cluster.leader() + 1) % self.members)

    def test_gateway_answers_a_burst_in_order(self):
        ids = [str(-i) for i in range(1, 10_001)]
        requests = [json.dumps({"ID": lease}) for lease in ids]
        url = self.follower_url()
        with http1.stream("POST", url + "/v3/lease/keepalive", "".join(requests)) as response:
            self.assertEqual([json.loads(line)["result"]["ID"] for line in response], ids)
        with WebSocket(url, "/v3/lease/keepalive") as socket, concurrent.futures.ThreadPoolExecutor(1) as sender:
            for part in (requests[:5000], requests[5000:]):
                sender.submit(socket.send, "".join(part))
            self.assertEqual([json.loads(socket.message())["result"]["ID"] for _ in ids], ids)

    def test_leases_on_one_stream_survive_a_leader_change(self):
        first_leader = self.cluster.leader()
        with LeaseClient(self.cluster.client_url((first_leader + 1) % self.members)) as client:
            renewed_at = time.monotonic()
            while len(client.ids) < LEASES:
                client.grant(1000)
                if time.monotonic() > renewed_at + TTL / 5:
                    client.renew_all()
                    renewed_at = time.monotonic()
            self.cluster.kill(first_leader)
            client.renew_all()
            # A new leader extends every lease by its TTL and an election timeout; only renewals last longer.
            extended_until = time.monotonic() + TTL + 1
            while time.monotonic() < extended_until:
                time.sleep(TTL / 5)
                client.renew_all()


if __name__ == "__main__":
    main()
