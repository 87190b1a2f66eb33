"""Checks Pintle alone against the results that the files in objects/ state, and on objects that fit no such file."""

import contextlib
import pathlib
import unittest

from tests.lib import pki
from tests.lib.api import CORE
from tests.lib.processes import main, temporary_directory
from tests.upstream.apiserver import replay, servers


class ObjectsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        stack = cls.enterClassContext(contextlib.ExitStack())
        cls.directory = temporary_directory(stack.callback)
        cls.pintle = servers.start_pintle(stack, cls.directory, disabled_plugins=replay.DISABLED_PLUGINS)

    def create_secret(self, **fields) -> servers.Response:
        return self.pintle.request("POST", CORE + "/secrets?dryRun=All", {"metadata": {"name": "a"}, **fields})

    def test_errors_and_warnings(self) -> None:
        for request in replay.read(replay.OWN_OBJECTS):
            with self.subTest(str(request)):
                *setup, response = (outcome := replay.send(self.pintle, request)).values()
                self.assertTrue("request" in outcome and all(each.ok for each in setup), outcome)
                self.assertEqual(response.ok, "errors" not in request.line, response.raw)
                self.assertCountEqual(response.errors, request.line.get("errors", ()), response.raw)
                self.assertCountEqual(response.warnings, request.line.get("warnings", ()))

    def test_secret_may_have_exactly_one_mebibyte(self) -> None:
        self.assertEqual([self.create_secret(stringData={"a": "x" * size}).status for size in (2**20, 2**20 + 1)], [201, 422])

    def test_tls_secret_gets_a_warning_unless_its_key_fits(self) -> None:
        ec, other_ec = (pki.openssl("ecparam", "-genkey", "-name", "prime256v1") for _ in range(2))
        rsa, edwards = pki.openssl("genrsa", "-traditional", "1024"), pki.openssl("genpkey", "-algorithm", "ed25519")
        for signer, key, *warnings in (
                (ec, ec), (rsa, rsa), (edwards, edwards), *((each, pki.openssl("pkey", stdin=each)) for each in (ec, rsa)),
                (ec, other_ec, "tls: private key does not match public key"),
                (ec, rsa, "tls: private key type does not match public key type"),
                (rsa, rsa.replace(b"MII", b"AAA"), "tls: failed to parse private key")):
            (path := pathlib.Path(self.directory, "signer.key")).write_bytes(signer)
            certificate = pki.openssl("req", "-x509", "-subj", "/CN=a", "-key", str(path))
            data = {"tls.crt": certificate.decode(), "tls.key": key.decode()}
            response = self.create_secret(type="kubernetes.io/tls", stringData=data)
            self.assertEqual((response.status, *response.warnings), (201, *warnings))


if __name__ == "__main__":
    main()
