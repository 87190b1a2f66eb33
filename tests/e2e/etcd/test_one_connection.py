"""One HTTP/2 connection serves many: small answers pass large ones, SETTINGS are kept, requests may be compressed."""

import gzip
import struct
import zlib

from tests.lib import http2
from tests.lib.cluster import EtcdTest
from tests.lib.http2 import ACK, DATA, END_HEADERS, END_STREAM, HEADERS, RST_STREAM, SETTINGS, WINDOW_UPDATE, Connection, frame
from tests.lib.processes import main

STREAMS = 5
MOST_STREAMS, FIRST_WINDOW = 3, 4  # names of SETTINGS
WIDE = 1 << 30
LARGE = 40
BIG, SMALL = b"\x0a\x04big/\x12\x04big0", b"\x0a\x05small"  # fields of a RangeRequest: key, range_end


class OneConnection(EtcdTest):
    members = 1
    extra = (f"--max-concurrent-streams={STREAMS}",)

    def setUp(self) -> None:
        self.port = self.cluster.layout["client"][0]

    def connect(self) -> Connection:
        """A client that takes whatever comes."""
        connection = Connection(self.port, hello=False)
        self.addCleanup(connection.socket.close)
        connection.send(http2.PREFACE + frame(SETTINGS, 0, 0, struct.pack(">HI", FIRST_WINDOW, WIDE))
                        + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", WIDE)) + frame(SETTINGS, ACK))
        return connection

    @staticmethod
    def watch(connection: Connection, stream: int, what: bytes) -> None:
        create = what + b"\x18\x02"  # from revision 2
        connection.call(stream, "/etcdserverpb.Watch/Watch", b"\x0a" + bytes([len(create)]) + create, flags=0)

    def test_small_answers_pass_a_large_one_and_a_watch_that_catches_up(self) -> None:
        for i in range(LARGE):
            self.cluster.gateway().put(f"big/{i}", "x" * 1000000)
        self.cluster.gateway().put("small", "v")
        connection = self.connect()
        connection.call(1, "/etcdserverpb.KV/Range", BIG)
        self.watch(connection, 3, BIG)
        received = {1: 0, 3: 0}
        asked_at: int | None = None
        passed_by: list[int] = []
        for kind, _, stream, payload in connection.frames():
            if kind == DATA and stream in received:
                received[stream] += len(payload)
            elif kind == DATA and stream > 3:
                passed_by.append(sum(received.values()) - asked_at)
                asked_at = None
            if len(passed_by) == 3:
                break
            if asked_at is None and min(received.values()) > 100000:
                asked_at = sum(received.values())
                connection.call(5 + 2 * len(passed_by), "/etcdserverpb.KV/Range", SMALL)
        self.assertEqual(len(passed_by), 3, received)
        self.assertLess(max(passed_by), LARGE * 1000000, "what the sockets hold, and not the rest of both")

    def test_as_many_streams_as_settings_say(self) -> None:
        connection = self.connect()
        frames = connection.frames()
        settings = next(payload for kind, flags, _, payload in frames if kind == SETTINGS and not flags & ACK)
        told = dict(struct.iter_unpack(">HI", settings))
        self.assertEqual(told[MOST_STREAMS], STREAMS)
        for i in range(STREAMS + 1):
            self.watch(connection, 2 * i + 1, SMALL)
        served, refused = set(), []
        for kind, _, stream, _ in frames:
            if kind == DATA:
                served.add(stream)
            elif kind == RST_STREAM:
                refused.append(stream)
            if len(served) + len(refused) > STREAMS:
                break
        self.assertEqual((served, refused), (set(range(1, 2 * STREAMS, 2)), [2 * STREAMS + 1]))

    def test_compressed_requests(self) -> None:
        for encoding, compress in (("gzip", gzip.compress), ("deflate", zlib.compress)):
            with self.subTest(encoding), Connection(self.port) as connection:
                key = encoding.encode()
                body = compress(b"\x0a" + bytes([len(key)]) + key + b"\x12\x01v")
                connection.send(frame(HEADERS, END_HEADERS, 1, http2.head("/etcdserverpb.KV/Put", [("grpc-encoding", encoding)]))
                                + frame(DATA, END_STREAM, 1, struct.pack(">BI", 1, len(body)) + body))
                self.assertNotIn(b"RST_STREAM", connection.answer(1))
                self.assertEqual(self.cluster.gateway().get(encoding), b"v")


if __name__ == "__main__":
    main()
