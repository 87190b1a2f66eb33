"""Certificates count as they do for Go, on every port and from webhooks, unless they are weak."""

import os
import tempfile
import unittest

from tests.e2e.security.review_webhooks import ReviewWebhooks
from tests.lib import http1
from tests.lib.api import CORE
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.pki import EC, Authority, client_tls, issue, server_tls
from tests.lib.processes import free_ports, main

UID = "1.3.6.1.4.1.57683.2"
# The extensions of a certificate, and whether it is good for a client and for a server.
USAGES = {"": (True, True),
          "extendedKeyUsage = anyExtendedKeyUsage": (True, True),
          "keyUsage = critical,keyEncipherment": (True, True),
          "keyUsage = nonRepudiation": (True, True),
          "nsCertType = server": (True, True),
          "nsCertType = client": (True, True),
          "extendedKeyUsage = clientAuth": (True, False),
          "extendedKeyUsage = serverAuth": (False, True),
          "extendedKeyUsage = codeSigning": (False, False)}


class CertificateUsages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        api = cls.api = cls.enterClassContext(ApiServer())
        cls.hooks = ReviewWebhooks(api)
        cls.hooks.serve("access", lambda *_: {"allowed": True})
        client, peer = (f"https://127.0.0.1:{port}" for port in free_ports(2))
        cls.etcd_urls = {"client": client, "peer": peer}
        tls = (f"cert-file={api.certificate}", f"key-file={api.key}", f"trusted-ca-file={api.users.ca}", "client-cert-auth")
        api.start("--authorization-config=" + api.authorization_config(cls.hooks.authorizer("access")), etcd_flags=[
            f"--listen-client-urls={api.etcd_url},{client}", f"--listen-peer-urls={peer}",
            f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}",
            *(prefix + flag for flag in tls for prefix in ("--", "--peer-"))])

    def check_client(self, certificate, is_good):
        accepted = {name: http1.get(url + "/version", tls=client_tls(certificate)).status == 200
                    for name, url in self.etcd_urls.items()}
        accepted["api"] = self.api.username(certificate=certificate) == "ann"
        self.assertEqual(accepted, dict.fromkeys(accepted, is_good))

    def intermediate(self, extensions, key=EC):
        authority = Authority(tempfile.mkdtemp(dir=self.api.directory), "intermediate")
        for made, name in zip(issue(self.api.users, extensions, "CN = intermediate", key), ("ca.pem", "ca.key")):
            os.replace(made, authority.path(name))
        return authority

    def test_only_the_extended_key_usage_limits_a_client(self):
        for extensions, (is_good, _) in USAGES.items():
            with self.subTest(extensions):
                self.check_client(issue(self.api.users, extensions), is_good)

    def test_only_the_extended_key_usage_limits_a_webhook(self):
        listener = self.hooks.server.socket
        self.addCleanup(setattr, listener, "_context", listener.context)
        for extensions, (_, is_good) in USAGES.items():
            with self.subTest(extensions):
                listener._context = server_tls(issue(self.hooks.authority, extensions))
                self.assertEqual(self.api.status(CORE, "jane") == 200, is_good)

    def test_an_issuer_must_be_a_ca_for_that_usage(self):
        is_ca = "basicConstraints = CA:TRUE\n"
        for extensions, is_good in ((is_ca, True), (is_ca + "extendedKeyUsage = anyExtendedKeyUsage", True),
                                    (is_ca + "nsCertType = emailCA", True), (is_ca + "extendedKeyUsage = serverAuth", False),
                                    (is_ca + "keyUsage = digitalSignature", False), ("basicConstraints = CA:FALSE", False),
                                    ("", False), ("keyUsage = keyCertSign", False), ("nsCertType = sslCA", False)):
            with self.subTest(extensions):
                self.check_client(issue(self.intermediate(extensions)), is_good)

    @pintle_only
    def test_short_rsa_keys_are_rejected(self):
        self.check_client(issue(self.api.users, key=["rsa:1024"]), False)
        self.check_client(issue(self.intermediate("basicConstraints = CA:TRUE", ["rsa:1024"])), False)

    def test_the_uid_attribute_is_the_users_uid(self):
        def user(*uids):
            subject = "".join(f"{i}.{UID} = {uid}\n" for i, uid in enumerate(uids)) + "CN = ann"
            return self.api.user(certificate=issue(self.api.users, subject=subject))
        self.assertEqual((user("7").get("uid"), user().get("uid"), user("7", "8")), ("7", None, 401))


if __name__ == "__main__":
    main()
