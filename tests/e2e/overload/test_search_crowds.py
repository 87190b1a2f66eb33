"""Piles up objects, sign-ins and waiting requests, in search of long steps and uncharged memory."""

import contextlib
import json
import socket
import struct
import time
import urllib.parse

from tests.e2e.overload import search
from tests.e2e.overload.counted_member import AUDITED, CACHE_BYTES, JSON, MIB, TENANT, compact
from tests.e2e.overload.large_objects import HOLE, LARGE, METADATA, NUMBER, SMALL, Place
from tests.e2e.overload.noisy_neighbour import NOISY, http1, silent_webhook
from tests.e2e.overload.search import BINDINGS, DRY, ENCODINGS, ROLES, SELECTORS, binding
from tests.lib.deadline import DEADLINE
from tests.lib.http2 import END_HEADERS, END_STREAM, HEADERS, PREFACE, SETTINGS, WINDOW_UPDATE, frame, head
from tests.lib.pki import client_tls
from tests.lib.processes import main

HELD = 20  # connections
CONNECTION_BYTES = 128 << 10  # of TLS and HTTP state
SIGN_IN_BYTES = 16 * MIB  # the bound of server/process/webui/sign_ins.h, which has a table for links and one for sessions
# The member may stop reading a request that it has no memory for.
SEND_TIMEOUT = 5


class Crowds(search.Search):
    def test_many_objects(self):
        pods = self.resource("Pod")
        for count, size in ((2000, 100), (100, SMALL // 2), (4, LARGE)):
            body = json.loads(pods.metadata_place("labels").text(size))
            for i in range(count):
                body["metadata"]["name"] = f"a{i or ''}"
                self.tenant.must("POST", pods.path, body)
            self.subject = f"{count} pods with {size} bytes of labels"
            self.read_in_every_way(pods)
            self.must("search by name", "GET", f"/page/search{pods.path}?name=z")
            self.ask_bystanders()
            self.check_uncharged("stored objects", self.heap_at_start, CACHE_BYTES)
            self.delete_all(pods)

    def test_long_roles_that_are_bound_many_times(self):
        rule = {"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}
        shapes = {"rules": Place("", {"metadata": {"name": "a"}, "rules": HOLE}, [{**rule, "resourceNames": ["a" + NUMBER]}]),
                  **{field: Place("", {"metadata": {"name": "a"}, "rules": [{**rule, field: HOLE}]}, ["a" + NUMBER])
                     for field in ("resourceNames", "resources", "apiGroups")}}
        self.must("create", "POST", ROLES, {"metadata": {"name": "a"}})
        for i in range(100):
            self.must("create", "POST", BINDINGS, binding(f"a{i}", "a"))
        for field, place in shapes.items():
            self.subject = f"100 bindings of a Role with {LARGE // 1000} kB of {field}"
            self.must("update", "PUT", ROLES + "/a", {"metadata": {"name": "a"}})
            self.must("update", "PUT", ROLES + "/a", place.text(LARGE))
            self.ask_bystanders()
            self.send("a Role with many rules", "POST", ROLES + DRY, shapes["rules"].text(SMALL))
            self.check_uncharged("stored objects", self.heap_at_start, CACHE_BYTES)

    def test_sign_ins(self):
        before = self.uncharged_bytes()
        self.subject = "300 sign-ins with long headers"
        for size in (400_000, 100_000, 10_000) * 100:
            link = self.send("a sign-in link", "POST", "/page/links", **{"Impersonate-Note": "a" * size})
            if self.status == 200:
                self.must("a sign-in", "GET", "/page/sign-in?" + urllib.parse.urlsplit(link.decode().strip()).query)
        self.assertIn("Set-Cookie", self.response.headers)
        self.check_uncharged("sessions of the web UI", before, SIGN_IN_BYTES)

    def hold(self, cause, sent):
        """Connections that send this and never read."""
        def connect():
            plain = socket.create_connection(("127.0.0.1", self.port), timeout=DEADLINE)
            link = stack.enter_context(client_tls(alpn="h2" if sent.startswith(PREFACE) else "http/1.1").wrap_socket(plain))
            link.settimeout(SEND_TIMEOUT)
            with contextlib.suppress(OSError):  # refused
                link.sendall(sent)

        def settled():
            earlier, now = -MIB, self.uncharged_bytes()
            while abs(now - earlier) > CONNECTION_BYTES:
                time.sleep(0.3)
                earlier, now = now, self.uncharged_bytes()
            return now
        self.subject = f"{HELD} connections"
        with contextlib.ExitStack() as stack:
            before = settled()
            for _ in range(HELD):
                connect()
            settled()
            # Charges are estimates, so they may be a third too low.
            self.check_uncharged(cause, before, HELD * CONNECTION_BYTES + int(self.admin.metric("pintle_api_memory_bytes")) // 2)

    def test_requests_that_wait(self):
        def unread(path, token, window):
            return (PREFACE + frame(SETTINGS, payload=struct.pack(">HI", 4, window)) +
                    frame(WINDOW_UPDATE, payload=struct.pack(">I", window)) +
                    frame(HEADERS, END_HEADERS | END_STREAM, 1, head(path, [("authorization", "Bearer " + token)], "GET", JSON)))
        maps = self.resource("ConfigMap")
        for i in range(6):
            self.must("create", "POST", maps.path, {"metadata": {"name": f"a{i}"}, "data": {"a": "a" * 1_000_000}})
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=4096))
        silent.setblocking(False)
        self.admin.must("POST", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations",
                        silent_webhook(silent.getsockname()[1], ["secrets"]))
        for name, accept in ENCODINGS.items():  # fills the caches
            self.must("list as " + name, "GET", maps.path, Accept=accept)
        for token in (TENANT, AUDITED):
            whose = " that the audit log waits for" * (token == AUDITED)
            self.hold("unread lists" + whose, unread(maps.path, token, 2_500_000))
            self.hold("watches with a body" + whose, http1("GET", NOISY + "secrets?watch=1", token, compact({"a": "a" * LARGE})))
        self.hold("unread objects", unread(maps.path + "/a0?pretty=true", TENANT, 1))
        self.hold("unread watches", unread(maps.path + "?watch=1", TENANT, 1))
        for name, selector in SELECTORS.items():
            self.hold("watches by " + name, http1("GET", f"{NOISY}secrets?watch=1&{selector}", TENANT))
        self.hold("watches with a long query",
                  http1("GET", NOISY + "secrets?watch=1&" + "&".join(f"{i:x}=" for i in range(20_000)), TENANT))
        for field in METADATA:
            self.hold(f"writes of long {field} at a webhook",
                      http1("POST", NOISY + "secrets", TENANT, self.resource("Secret").metadata_place(field).text(SMALL)))
            with contextlib.suppress(BlockingIOError):
                while True:
                    silent.accept()[0].close()


if __name__ == "__main__":
    main()
