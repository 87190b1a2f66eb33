"""Strangers and clients who open more connections than the member's limit lock out neither etcd's clients nor users."""

import contextlib
import socket
import time
import unittest

from tests.lib import http1
from tests.lib.api import CORE
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import Gateway, encoded
from tests.lib.pki import client_tls
from tests.lib.processes import free_ports, main

DESCRIPTORS = 400  # leaves 60 for connections
STRANGERS = 130
# After this long the member closes silent connections anyway, so being served later would prove nothing.
SILENCE_TIMEOUT = 10


@pintle_only
class SilentConnections(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.metrics_url = f"http://127.0.0.1:{free_ports(1)[0]}"
        self.api.start(etcd_flags=["--listen-metrics-urls=" + self.metrics_url, "--bcrypt-cost=4"],
                       wrapper=("prlimit", f"--nofile={DESCRIPTORS}"))
        self.tls = client_tls()

    def connect(self, url):
        """It is not opened again if the member closes it."""
        connection = self.enterContext(http1.Connection(url, self.tls))
        connection.raw.connect()
        connection.raw.auto_open = False
        return connection

    def check_new_connections(self):
        # Those in the accept queue may still fill the member for a moment.
        started = time.monotonic()
        wait_for("a new connection to each port",
                 lambda: self.api.status(CORE) == http1.get(self.api.etcd_url + "/health").status == 200)
        self.assertLess(time.monotonic() - started, SILENCE_TIMEOUT)

    def check_beside(self, open_one):
        def statuses():
            return user.request("GET", CORE, headers=admin.credentials).status, etcd.request("GET", "/health").status
        admin, user, etcd = self.api.client(), self.connect(self.api.url), self.connect(self.api.etcd_url)
        self.assertEqual(statuses(), (200, 200))
        events = self.enterContext(admin.watch(CORE + "/secrets?watch=1"))
        for _ in range(STRANGERS):
            open_one()
        self.check_new_connections()
        self.assertEqual(statuses(), (200, 200))
        self.api.create(CORE + "/secrets", {"metadata": {"name": "seen"}})
        self.assertEqual(next(events)["object"]["metadata"]["name"], "seen")

    def silent(self, port):
        return lambda: self.enterContext(socket.create_connection(("127.0.0.1", port), timeout=DEADLINE))

    def leak(self, url, method, path, body=None, headers=None):
        def open_one():
            with contextlib.suppress(*http1.ERRORS):
                self.connect(url).request(method, path, body, headers)
        return open_one

    def test_connections_that_send_nothing(self):
        self.check_beside(self.silent(self.api.port))

    def test_connections_to_the_etcd_port_that_send_nothing(self):
        self.check_beside(self.silent(self.api.etcd_port))

    def test_connections_that_stay_after_an_anonymous_request(self):
        self.check_beside(lambda: self.connect(self.api.url).request("GET", "/livez"))

    def test_connections_to_the_etcd_port_that_send_one_byte(self):
        for _ in range(STRANGERS):
            self.silent(self.api.etcd_port)().sendall(b"G")
        self.check_new_connections()

    def test_connections_that_stay_after_a_401(self):
        self.check_beside(lambda: self.connect(self.api.url).request("GET", CORE, headers={"Authorization": "Bearer junk"}))

    def test_connections_to_the_metrics_port_that_ask_for_the_gateway(self):
        self.check_beside(self.leak(self.metrics_url, "GET", "/v3"))

    def test_connections_that_an_administrator_leaks(self):
        self.check_beside(self.leak(self.api.url, "GET", CORE, headers=self.api.client().credentials))

    def test_connections_that_an_etcd_client_leaks(self):
        self.check_beside(self.leak(self.api.etcd_url, "POST", "/v3/kv/range", {"key": encoded("a")}))

    def test_connections_of_a_stranger_and_of_another_etcd_user_on_the_same_host(self):
        gateway = Gateway(self.api.etcd_url)
        for name in ("root", "leaky"):
            gateway.must("auth/user/add", {"name": name, "password": "p"})
        gateway.must("auth/role/add", {"name": "root"})
        gateway.must("auth/user/grant", {"user": "root", "role": "root"})
        gateway.must("auth/enable")
        root, leaky = ({"Authorization": gateway.must("auth/authenticate", {"name": name, "password": "p"})["token"]}
                       for name in ("root", "leaky"))
        read = ("POST", "/v3/kv/range", {"key": encoded("a")})
        for credentials in (None, leaky):
            open_one = self.leak(self.api.etcd_url, *read, credentials)
            for _ in range(STRANGERS):
                open_one()
            user = self.connect(self.api.etcd_url)
            for _ in range(STRANGERS):
                self.assertEqual(user.request(*read, root).status, 200)
                open_one()


if __name__ == "__main__":
    main()
