"""Client certificates whose CA is removed or expires, and CAs that share a name."""

import datetime
import http.client
import os
import socket
import ssl
import tempfile
import time
import unittest
from pathlib import Path

from tests.lib.api_server import ApiServer
from tests.e2e.harness import deploy, main, wait_for
from tests.e2e.tls_cluster import Authority


def sign_briefly(middle, root):
    """Replaces the certificate of an intermediate CA with one that expires in a few seconds, at the returned time."""
    with open(root.path("ca.cnf"), "a", encoding="ascii") as config:
        config.write("policy = p\nrand_serial = yes\nnew_certs_dir = .\n[p]\ncommonName = supplied\n")
    end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=6)
    root.openssl("ca", "-batch", "-notext", "-config", "ca.cnf", "-cert", "ca.pem", "-keyfile", "ca.key", "-in",
                 middle.path("ca.csr"), "-extfile", middle.path("ca.ext"), "-enddate", end.strftime("%y%m%d%H%M%SZ"),
                 "-out", middle.ca)
    return end.timestamp()


class OwnChain(unittest.TestCase):
    def test_a_renewed_intermediate_ca_takes_over(self):
        server = self.enterContext(ApiServer())
        root, middle = Authority(server.directory, "root"), server.users
        middle.sign_by(root)
        renewed = Path(middle.ca).read_text()
        end = sign_briefly(middle, root)
        server.start("--client-ca-file=" + server.write("bundle", Path(middle.ca).read_text() + renewed))
        time.sleep(max(0, end + 1 - time.time()))
        context = ssl.create_default_context(cafile=root.ca)
        with context.wrap_socket(socket.create_connection(("127.0.0.1", server.port), 20), server_hostname="127.0.0.1") as tls:
            self.assertTrue(tls.getpeercert())


class WithdrawnCertificates(unittest.TestCase):
    def setUp(self):
        self.directory = self.enterContext(tempfile.TemporaryDirectory())
        self.old, self.new = (Authority(f"{self.directory}/{age}", "kubernetes") for age in ("old", "new"))
        self.trust(self.old, self.new)
        certificate, key = self.new.sign("server", "server", "IP:127.0.0.1")
        self.port, client, peer = deploy.free_ports(3)
        member = deploy.Process("member", self.directory, [
            deploy.BINARY, f"--data-dir={self.directory}/data", f"--listen-client-urls=http://127.0.0.1:{client}",
            f"--advertise-client-urls=http://127.0.0.1:{client}", f"--listen-peer-urls=http://127.0.0.1:{peer}",
            f"--api-listen-url=https://127.0.0.1:{self.port}", f"--api-tls-cert-file={certificate}",
            f"--api-tls-private-key-file={key}", f"--api-client-ca-file={self.directory}/trusted"])
        member.start()
        self.addCleanup(member.stop)
        wait_for("the member", lambda: self.status(self.connect(self.new)) == 200)

    def trust(self, *authorities):
        Path(self.directory, "next").write_text("".join(Path(each.ca).read_text() for each in authorities))
        os.replace(f"{self.directory}/next", f"{self.directory}/trusted")

    def connect(self, authority, intermediate=""):
        """The certificate has no authority key identifier, so only the signature tells which CA made it."""
        Path(authority.path("user.ext")).write_text("authorityKeyIdentifier = none\nextendedKeyUsage = clientAuth\n")
        authority.openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj",
                          "/CN=u/O=system:masters", "-keyout", "user.key", "-out", "user.csr")
        authority.openssl("x509", "-req", "-in", "user.csr", "-CA", "ca.pem", "-CAkey", "ca.key", "-extfile", "user.ext",
                          "-out", "user.pem")
        chain = Path(authority.path("user.pem"))
        chain.write_text(chain.read_text() + intermediate)
        context = ssl.create_default_context(cafile=self.new.ca)
        context.load_cert_chain(chain, authority.path("user.key"))
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=context, timeout=20)
        self.addCleanup(connection.close)
        return connection

    def sign_in(self, connection):
        """Returns a function for the status of a request with the web UI's session, and without a certificate."""
        connection.request("POST", "/page/links")
        link = connection.getresponse().read().decode().strip()
        context = ssl.create_default_context(cafile=self.new.ca)
        browser = http.client.HTTPSConnection("127.0.0.1", self.port, context=context, timeout=20)
        self.addCleanup(browser.close)
        browser.request("GET", link[link.index("/page/"):])
        response = browser.getresponse()
        response.read()
        return lambda: self.status(browser, "/api/v1/pods", Cookie=response.headers["Set-Cookie"].split(";")[0])

    def status(self, connection, path="/api/v1/secrets", **headers):
        try:
            connection.request("GET", path, headers=headers)
            response = connection.getresponse()
            response.read()
            return response.status
        except (OSError, http.client.HTTPException):
            return 0

    def test_a_removed_ca_ends_requests_and_watches(self):
        old, new, watch = self.connect(self.old), self.connect(self.new), self.connect(self.old)
        self.assertEqual((self.status(old), self.status(new)), (200, 200))
        old_session, new_session = self.sign_in(old), self.sign_in(new)
        self.assertEqual((old_session(), new_session()), (200, 200))
        watch.request("GET", "/api/v1/secrets?watch=1")
        events = watch.getresponse()
        self.trust(self.new)
        wait_for("the open connection to be rejected", lambda: self.status(old) == 401)
        self.assertRaises((ConnectionError, http.client.IncompleteRead, ssl.SSLError), events.read)
        self.assertEqual(self.status(new), 200)
        self.assertEqual((old_session(), new_session()), (401, 200))

    def test_an_expired_intermediate_ca_ends_requests(self):
        middle = Authority(self.directory, "middle")
        middle.sign_by(self.new)
        sign_briefly(middle, self.new)
        connection = self.connect(middle, Path(middle.ca).read_text())
        session = self.sign_in(connection)
        self.assertEqual((self.status(connection), session()), (200, 200))
        wait_for("the open connection to be rejected", lambda: self.status(connection) == 401)
        self.assertEqual(session(), 401)


if __name__ == "__main__":
    main()
