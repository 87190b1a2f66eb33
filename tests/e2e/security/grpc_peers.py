"""Stand-ins for the gRPC servers that the API server calls on Unix sockets: a KMS plugin and a Konnectivity server."""

import collections
import concurrent.futures
import contextlib
import itertools
import os
import socket
import threading

import grpc

from tests.lib.deadline import DEADLINE
from tests.lib.protobuf import bytes_field, number_field


def read_fields(message):
    """The last value of each field, which is a number or bytes."""
    data = iter(message)

    def read_varint(first):
        return first if first < 0x80 else first & 0x7f | read_varint(next(data)) << 7
    fields = {}
    for first in data:
        tag, value = read_varint(first), read_varint(next(data))
        fields[tag >> 3] = bytes(itertools.islice(data, value)) if tag & 7 == 2 else value
    return fields


def serve(path, service, handlers):
    server = grpc.server(concurrent.futures.ThreadPoolExecutor(32), [grpc.method_handlers_generic_handler(service, handlers)])
    server.add_insecure_port("unix-abstract:" + path[1:] if path.startswith("@") else "unix:" + path)
    server.start()
    return server


class KmsPlugin:
    """Calls hang while `responds` is clear. `keys` has every key that it has had, by ID."""

    ANNOTATION = bytes_field(1, "version.kms.example") + bytes_field(2, "1")

    def __init__(self, path):
        self.path, self.server = path, None
        self.keys, self.calls, self.responds = {}, collections.Counter(), threading.Event()
        self.responds.set()
        self.rotate()

    def rotate(self):
        key_id = f"key-{os.urandom(4).hex()}".encode()
        self.keys[key_id] = os.urandom(32)
        self.key_id = key_id

    def provider(self, name="test", timeout=DEADLINE):
        endpoint = "unix:///" + self.path.lstrip("/")
        return {"kms": {"apiVersion": "v2", "name": name, "endpoint": endpoint, "timeout": f"{timeout}s"}}

    def start(self):
        def handler(method):
            def call(request, context):
                self.calls[method.__name__] += 1
                self.responds.wait(DEADLINE)
                return method(read_fields(request), context)
            return grpc.unary_unary_rpc_method_handler(call)
        self.server = serve(self.path, "v2.KeyManagementService", {
            method.__name__.title(): handler(method) for method in (self.status, self.encrypt, self.decrypt)})

    def stop(self):
        self.responds.set()
        if self.server:
            self.server.stop(0).wait()

    def mask(self, key_id, seed):
        return bytes(a ^ b for a, b in zip(seed, self.keys[key_id]))

    def status(self, *_):
        return bytes_field(1, "v2") + bytes_field(2, "ok") + bytes_field(3, self.key_id)

    def encrypt(self, request, _):
        return bytes_field(1, self.mask(self.key_id, request[1])) + bytes_field(2, self.key_id) + bytes_field(3, self.ANNOTATION)

    def decrypt(self, request, context):
        if request[3] not in self.keys or request.get(4) != self.ANNOTATION:
            context.abort(grpc.StatusCode.NOT_FOUND, "no such key")
        return bytes_field(1, self.mask(request[3], request[1]))


class Konnectivity:
    """Leads to the requested port on loopback, whatever the host is. `hosts` has those that were asked for."""

    DIAL_RESPONSE, CLOSE_RESPONSE, DATA = 1, 3, 4
    FIELDS = {DIAL_RESPONSE: 3, CLOSE_RESPONSE: 6, DATA: 4}  # of a packet's payload
    CONNECTION = 7

    def __init__(self, path):
        self.hosts = set()
        self.server = serve(path, "ProxyService", {"Proxy": grpc.stream_stream_rpc_method_handler(self.proxy)})

    def close(self):
        self.server.stop(0).wait()

    def proxy(self, packets, _):
        def packet(kind, payload):
            return number_field(1, kind) + bytes_field(self.FIELDS[kind], payload)
        dial = read_fields(read_fields(next(packets))[2])
        host, port = dial[2].decode().rsplit(":", 1)
        self.hosts.add(host)
        try:
            far = socket.create_connection(("127.0.0.1", int(port)))
        except OSError as error:
            yield packet(self.DIAL_RESPONSE, bytes_field(1, str(error)) + number_field(3, dial[3]))
            return

        def upload():
            with contextlib.suppress(OSError, grpc.RpcError):
                for each in map(read_fields, packets):
                    if each.get(1) != self.DATA:
                        break
                    far.sendall(read_fields(each[4]).get(3, b""))
            with contextlib.suppress(OSError):
                far.shutdown(socket.SHUT_RDWR)
        with far, contextlib.suppress(OSError):
            yield packet(self.DIAL_RESPONSE, number_field(2, self.CONNECTION) + number_field(3, dial[3]))
            threading.Thread(target=upload, daemon=True).start()
            while data := far.recv(32768):
                yield packet(self.DATA, number_field(1, self.CONNECTION) + bytes_field(3, data))
        yield packet(self.CLOSE_RESPONSE, number_field(2, self.CONNECTION))
