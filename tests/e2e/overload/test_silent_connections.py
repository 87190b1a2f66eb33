"""Strangers who open more connections than the member's limit lock out neither etcd's clients nor users."""

import http.client
import socket
import unittest

from tests.e2e.api_client import CORE, send
from tests.lib.api_server import ApiServer, client_tls, pintle_only
from tests.e2e.harness import main, wait_for

DESCRIPTORS = 400  # leaves 60 for connections
STRANGERS = 130


def status(connection, path, headers):
    connection.request("GET", path, headers=headers)
    response = connection.getresponse()
    response.read()
    return response.status


@pintle_only
class SilentConnections(unittest.TestCase):
    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.api.start(wrapper=("prlimit", f"--nofile={DESCRIPTORS}"))
        self.tls = client_tls()

    def connect(self, port=None):
        connection = (http.client.HTTPConnection("127.0.0.1", port, timeout=60) if port else
                      http.client.HTTPSConnection("127.0.0.1", self.api.port, context=self.tls, timeout=60))
        self.addCleanup(connection.close)
        connection.connect()
        connection.auto_open = False
        return connection

    def check_beside(self, open_one):
        admin = {"Authorization": "Bearer admin"}
        user, watch, etcd = self.connect(), self.connect(), self.connect(self.api.etcd_port)
        self.assertEqual((status(user, CORE, admin), status(etcd, "/health", {})), (200, 200))
        watch.request("GET", CORE + "/secrets?watch=1", headers=admin)
        events = watch.getresponse()
        for _ in range(STRANGERS):
            open_one()
        # Those in the accept queue may still fill the member for a moment. It closes silent ones after ten seconds,
        # so a longer wait would prove nothing.
        wait_for("a new connection to each port", lambda: self.api.status(CORE) == send(
            self.api.etcd_url, "GET", "/health")[0] == 200, 5)
        self.assertEqual((status(user, CORE, admin), status(etcd, "/health", {})), (200, 200))
        self.api.create(CORE + "/secrets", {"metadata": {"name": "seen"}})
        self.assertIn(b'"seen"', events.readline())

    def silent(self, port):
        return lambda: self.enterContext(socket.create_connection(("127.0.0.1", port), timeout=60))

    def test_connections_that_send_nothing(self):
        self.check_beside(self.silent(self.api.port))

    def test_connections_to_the_etcd_port_that_send_nothing(self):
        self.check_beside(self.silent(self.api.etcd_port))

    def test_connections_that_stay_after_an_anonymous_request(self):
        self.check_beside(lambda: status(self.connect(), "/livez", {}))

    def test_connections_to_the_etcd_port_that_send_one_byte(self):
        for _ in range(STRANGERS):
            self.silent(self.api.etcd_port)().sendall(b"G")
        wait_for("both ports", lambda: self.api.status(CORE) == send(self.api.etcd_url, "GET", "/health")[0] == 200, 5)

    def test_connections_that_stay_after_a_401(self):
        self.check_beside(lambda: status(self.connect(), CORE, {"Authorization": "Bearer junk"}))


if __name__ == "__main__":
    main()
