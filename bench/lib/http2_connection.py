"""One HTTP/2 connection to a Kubernetes API server, for asyncio, with client-go's windows."""

import asyncio
import json
import ssl
import urllib.parse
from collections.abc import Mapping
from typing import Any

import h2.config  # type: ignore
import h2.connection  # type: ignore
import h2.events  # type: ignore
import h2.settings  # type: ignore

import cluster as deploy

PROTOBUF = "application/vnd.kubernetes.protobuf"
STREAM_WINDOW, CONNECTION_WINDOW = 4 << 20, 1 << 30
TIMEOUT_SECONDS = 120


class Response:
    def __init__(self, request: str) -> None:
        self.request = request
        self.headers: dict[str, str] = {}
        self.body = bytearray()
        self.has_ended = False
        self.failure = ""
        self.changed = asyncio.Event()

    async def progress(self) -> None:
        """Returns after more has arrived."""
        if self.failure or self.has_ended:
            raise deploy.ClusterError(f"{self.request}: {self.failure or 'the response ended early'}: {self.body[-300:]!r}")
        self.changed.clear()
        async with asyncio.timeout(TIMEOUT_SECONDS):
            await self.changed.wait()

    async def complete(self) -> None:
        while not self.has_ended:
            await self.progress()


class Http2Connection(asyncio.Protocol):
    def __init__(self, address: str) -> None:
        self.address = address
        self.h2 = h2.connection.H2Connection(h2.config.H2Configuration(
            header_encoding="utf-8", validate_outbound_headers=False, validate_inbound_headers=False))
        self.responses: dict[int, Response] = {}
        self.window_changed = asyncio.Event()
        self.transport: Any = None

    @classmethod
    async def open(cls, url: str, context: ssl.SSLContext) -> "Http2Connection":
        address = urllib.parse.urlsplit(url)
        _, connection = await asyncio.get_running_loop().create_connection(
            lambda: cls(address.netloc), address.hostname or "", address.port or 443, ssl=context)
        return connection

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = transport
        self.h2.initiate_connection()
        self.h2.update_settings({h2.settings.SettingCodes.INITIAL_WINDOW_SIZE: STREAM_WINDOW})
        self.h2.increment_flow_control_window(CONNECTION_WINDOW)
        self.flush()

    def connection_lost(self, error: Exception | None) -> None:
        for response in self.responses.values():
            response.failure = f"the connection was closed ({error})"
            response.changed.set()

    def data_received(self, data: bytes) -> None:
        for event in self.h2.receive_data(data):
            if isinstance(event, (h2.events.WindowUpdated, h2.events.RemoteSettingsChanged)):
                self.window_changed.set()
            if (response := self.responses.get(getattr(event, "stream_id", 0))) is None:
                continue
            if isinstance(event, h2.events.ResponseReceived):
                response.headers = dict(event.headers)
            elif isinstance(event, h2.events.DataReceived):
                response.body += event.data
                self.h2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
            elif isinstance(event, h2.events.StreamEnded):
                self.responses.pop(event.stream_id).has_ended = True
            elif isinstance(event, h2.events.StreamReset):
                self.responses.pop(event.stream_id).failure = "the stream was reset"
            response.changed.set()
        self.flush()

    def flush(self) -> None:
        if data := self.h2.data_to_send():
            self.transport.write(data)

    async def start(self, method: str, target: str, body: Any = None, headers: Mapping[str, str] | None = None) -> Response:
        """Sends `body` as JSON, and waits for a successful status."""
        data = b"" if body is None else json.dumps(body, separators=(",", ":")).encode()
        fields = {":method": method, ":scheme": "https", ":authority": self.address, ":path": target, "user-agent": "bench/v1",
                  "accept": f"{PROTOBUF},application/json", **({"content-type": "application/json"} if data else {}),
                  **(headers or {})}
        stream = self.h2.get_next_available_stream_id()
        response = self.responses[stream] = Response(f"{method} {target}")
        self.h2.send_headers(stream, list(fields.items()), end_stream=not data)
        while data:
            if size := min(len(data), self.h2.local_flow_control_window(stream), self.h2.max_outbound_frame_size):
                self.h2.send_data(stream, data[:size], end_stream=size == len(data))
                data = data[size:]
            else:
                self.flush()
                self.window_changed.clear()
                await asyncio.wait_for(self.window_changed.wait(), TIMEOUT_SECONDS)
        self.flush()
        while not response.headers:
            await response.progress()
        if not response.headers[":status"].startswith("2"):
            await response.complete()
            raise deploy.ClusterError(f"{response.request}: {response.headers[':status']} {bytes(response.body[:400])!r}")
        return response

    async def call(self, method: str, target: str, body: Any = None, headers: Mapping[str, str] | None = None) -> Response:
        response = await self.start(method, target, body, headers)
        await response.complete()
        return response

    def close(self) -> None:
        self.transport.abort()
