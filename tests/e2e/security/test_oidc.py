"""OIDC: signing algorithms, large tokens, redirected documents, and a provider that fails."""

import tempfile
import unittest

from tests.e2e.security.oidc_provider import Provider
from tests.lib.api import Api
from tests.lib.api_server import WHO
from tests.lib.cluster import Cluster
from tests.lib.processes import free_ports, main, temporary_directory

DISCOVERY = "/realm/.well-known/openid-configuration"
KEYS = "/realm/keys?tenant=a"
RSA = ("RS256", "RS384", "RS512", "PS256", "PS384", "PS512")
CURVES = {"ES256": "P-256", "ES384": "P-384", "ES512": "P-521"}


class Oidc(unittest.TestCase):
    def setUp(self):
        self.folder = temporary_directory(self.addCleanup)
        self.provider = Provider(self.folder, free_ports(1)[0])
        self.addCleanup(self.provider.close)
        self.provider.add_key("rsa")

    def start(self, *algorithms):
        self.cluster = Cluster(tempfile.mkdtemp(dir=self.folder), 1, secure=True, extra=(
            f"--api-oidc-issuer-url={self.provider.url}", "--api-oidc-client-id=kubernetes",
            f"--api-oidc-ca-file={self.provider.authority.ca}", "--api-oidc-groups-claim=groups",
            "--api-oidc-signing-algs=" + ",".join(algorithms or ["RS256"])))
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.member = self.cluster.members[0]

    def groups(self, token):
        """None: 401."""
        status, review = Api(self.cluster.api_url(0), token=token).request("POST", WHO, {})
        self.assertIn(status, (201, 401), review)
        return None if status == 401 else review["status"]["userInfo"]["groups"]

    def accepts(self, key="rsa", algorithm="RS256"):
        return self.groups(self.provider.token(key, algorithm, sub="ann")) is not None

    def test_every_algorithm_of_the_flag_is_accepted(self):
        for curve in CURVES.values():
            self.provider.add_key(curve, curve)
        self.start(*RSA, *CURVES)
        for algorithm in (*RSA, *CURVES):
            with self.subTest(algorithm):
                key = CURVES.get(algorithm, "rsa")
                self.assertTrue(self.accepts(key, algorithm))
                signed = self.provider.token(key, algorithm, sub="ann").rpartition(".")[0]
                signature = self.provider.token(key, algorithm, sub="bob").rpartition(".")[2]
                self.assertIsNone(self.groups(f"{signed}.{signature}"))

    def test_no_other_algorithm_is_accepted(self):
        self.start("PS384")
        self.assertEqual([algorithm for algorithm in RSA if self.accepts("rsa", algorithm)], ["PS384"])

    def test_a_token_may_list_thousands_of_groups(self):
        self.start()
        groups = [f"{i:036}" for i in range(5000)]
        self.assertEqual(self.groups(self.provider.token("rsa", sub="ann", groups=groups)), [*groups, "system:authenticated"])

    def test_redirects_are_followed(self):
        origin = self.provider.url.removesuffix("/realm")
        self.provider.pages["/moved/discovery"] = self.provider.pages[DISCOVERY]
        self.provider.pages["/c/keys?v=2"] = self.provider.pages[KEYS]
        self.provider.redirects = {DISCOVERY: "/moved/discovery", KEYS: origin + "/a/one#part",
                                   "/a/one": origin.removeprefix("https:") + "/b/two", "/b/two": "../c/./keys?v=1",
                                   "/c/keys?v=1": "?v=2"}
        self.start()
        self.assertTrue(self.accepts())

    def test_redirects_do_not_leave_https_or_loop(self):
        for location, why in ((self.provider.url.replace("https", "http"), "not an https URL"), (KEYS, "too many redirects")):
            with self.subTest(why):
                self.provider.redirects = {KEYS: location}
                self.start()
                self.member.wait_for_log(why)
                self.assertFalse(self.accepts())

    def test_an_outage_and_its_end_are_logged(self):
        keys = self.provider.pages.pop(KEYS)
        self.start()
        self.member.wait_for_log(f"cannot fetch the keys of the OIDC provider {self.provider.url}")
        self.assertIn(f'{KEYS}\\": HTTP status 404', self.member.log())
        self.assertFalse(self.accepts())
        self.provider.pages[KEYS] = keys
        self.member.wait_for_log("fetched the keys of the OIDC provider")
        self.assertTrue(self.accepts())
        self.assertEqual(self.member.log().count("cannot fetch the keys"), 1)


if __name__ == "__main__":
    main()
