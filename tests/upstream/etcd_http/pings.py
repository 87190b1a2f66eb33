"""The keep-alive pings of HTTP/2, in both directions, on each kind of client port."""

import concurrent.futures
import contextlib
import time

from tests.lib import http2
from tests.lib.pki import client_tls
from tests.upstream.etcd_http.pair import Pair, Side

MIN_TIME = 0.5  # seconds between a client's pings
INTERVAL = 1  # of silence before the server's ping; grpc-go's minimum
TIMEOUT = 3  # for the response to it
SILENCE = 2 * (INTERVAL + TIMEOUT)  # a server that has not ended a silent connection by then never will
PINGS = 5  # the fourth is the third strike
FLAGS = [f"--grpc-keepalive-min-time={MIN_TIME}s", f"--grpc-keepalive-interval={INTERVAL}s",
         f"--grpc-keepalive-timeout={TIMEOUT}s"]
OUR_PING = bytes(8)


def connect(side):
    return http2.Connection(side.client, tls=client_tls() if side.tls else None)


def ping(connection):
    """Returns "ack", or what ended the connection. It responds to the server's pings."""
    connection.send(http2.frame(http2.PING, payload=OUR_PING))
    for kind, flags, _, payload in connection.frames():
        if kind == http2.GOAWAY:
            return f"GOAWAY {int.from_bytes(payload[4:8], 'big')} {payload[8:].decode()}"
        if kind == http2.PING and flags & http2.ACK:
            return "ack"
        if kind == http2.PING:
            connection.send(http2.frame(http2.PING, http2.ACK, payload=payload))
    return "closed"


def pings(pause, has_stream=False, has_calls=False):
    def outcome(side):
        with connect(side) as connection:
            if has_stream:
                head = http2.head("/etcdserverpb.Lease/LeaseKeepAlive")
                connection.send(http2.frame(http2.HEADERS, http2.END_HEADERS, 1, head))
            for number in range(PINGS):
                if has_calls:
                    connection.call(3 + 2 * number, "/etcdserverpb.Maintenance/Status", b"")
                    connection.answer(3 + 2 * number)
                if (response := ping(connection)) != "ack":
                    return response
                time.sleep(pause)
            return "connected"
    return outcome


def silence(responds):
    def outcome(side):
        """Whether the server has pinged, and whether it has closed the connection."""
        with connect(side) as connection:
            connection.socket.settimeout(SILENCE)
            seen, start = 0, time.monotonic()
            for kind, flags, _, payload in connection.frames():
                if kind != http2.PING or flags & http2.ACK:
                    continue
                seen += 1
                if responds:
                    connection.send(http2.frame(http2.PING, http2.ACK, payload=payload))
                if time.monotonic() - start > INTERVAL + TIMEOUT:
                    break
            return seen > 0, ping(connection) != "ack"
    return outcome


CLIENTS = {
    "frequent pings without a stream": pings(0),
    "rare pings without a stream": pings(2 * MIN_TIME),
    "frequent pings with a stream": pings(0, has_stream=True),
    "rare pings with a stream": pings(2 * MIN_TIME, has_stream=True),
    "frequent pings between calls": pings(0, has_calls=True),
    "silence with responses": silence(responds=True),
    "silence": silence(responds=False),
}


def compare(comparison, _, etcd_binary):
    """The clients mostly wait, so all run at once."""
    with contextlib.ExitStack() as stack:
        ports = {}
        for scheme in ("http", "https"):
            flags = [*FLAGS, "--auto-tls"] if scheme == "https" else FLAGS
            for name, separate_http in ((scheme, False), (f"{scheme} for gRPC alone", True)):
                ports[name] = stack.enter_context(
                    Pair(etcd_binary, flags, ready=Side.is_healthy, scheme=scheme, separate_http=separate_http))
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(2 * len(ports) * len(CLIENTS)))
        outcomes = {f"pings {port}: {name}": [pool.submit(client, side) for side in pair.sides]
                    for port, pair in ports.items() for name, client in CLIENTS.items()}
        for what, both in outcomes.items():
            comparison.same(what, *(each.result() for each in both))
