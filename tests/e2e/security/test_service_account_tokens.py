"""Service account tokens on a member that replaces kube-apiserver: audiences, lifetimes, and the use of legacy tokens."""

import base64
import datetime
import json
import unittest

from tests.e2e.security.oidc_provider import ecdsa_pair, encode
from tests.lib.api import CORE
from tests.lib.api_server import ISSUER, TOKEN_REVIEWS, ApiServer
from tests.lib.deadline import wait_for
from tests.lib.pki import openssl
from tests.lib.processes import main

EARLIER_ISSUER = "https://earlier.example"
ACCOUNT = "system:serviceaccount:default:ci"
HOUR, YEAR = 3600, 365 * 24 * 3600
LAST_USED = "kubernetes.io/legacy-token-last-used"


def claims_of(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


def today():
    return datetime.datetime.now(datetime.UTC).date().isoformat()


class TokenTest(unittest.TestCase):
    flags = ()

    @classmethod
    def setUpClass(cls):
        cls.api = cls.enterClassContext(ApiServer())
        cls.api.start(f"--service-account-issuer={ISSUER}", f"--service-account-issuer={EARLIER_ISSUER}", *cls.flags)
        cls.uid = cls.api.create(CORE + "/serviceaccounts", {"metadata": {"name": "ci"}})["metadata"]["uid"]
        cls.api.create(CORE + "/pods", {"metadata": {"name": "p"},
                                        "spec": {"serviceAccountName": "ci", "containers": [{"name": "c", "image": "i"}]}})

    def issue(self, **spec):
        """The token and the response's warning."""
        response = self.api.client().response("POST", CORE + "/serviceaccounts/ci/token", {"spec": spec})
        return response.json["status"]["token"], response.headers["Warning"]

    def lifetime(self, seconds, **spec):
        token, warning = self.issue(expirationSeconds=seconds, **spec)
        return claims_of(token)["exp"] - claims_of(token)["iat"], warning

    def sign(self, claims):
        text = ".".join(encode(json.dumps(part).encode()) for part in ({"alg": "ES256"}, claims))
        return text + "." + encode(ecdsa_pair(openssl("dgst", "-sha256", "-sign", self.api.key, stdin=text.encode()), 32))


class Defaults(TokenTest):
    def legacy_token(self, name, **labels):
        own = {"namespace": "default", "secret.name": name, "service-account.name": "ci", "service-account.uid": self.uid}
        token = self.sign({"iss": "kubernetes/serviceaccount", "sub": ACCOUNT,
                           **{"kubernetes.io/serviceaccount/" + claim: value for claim, value in own.items()}})
        self.api.create(CORE + "/secrets", {
            "metadata": {"name": name, "labels": labels, "annotations": {"kubernetes.io/service-account.name": "ci"}},
            "type": "kubernetes.io/service-account-token", "stringData": {"token": token}})
        return token

    def last_used(self, name):
        return self.api.request("GET", f"{CORE}/secrets/{name}")[1]["metadata"].get("labels", {}).get(LAST_USED, "")

    def test_every_issuer_is_an_audience(self):
        claims = claims_of(self.issue()[0])
        self.assertEqual((claims["iss"], claims["aud"]), (ISSUER, [ISSUER, EARLIER_ISSUER]))
        self.assertEqual(self.api.username(self.sign({**claims, "iss": EARLIER_ISSUER, "aud": [EARLIER_ISSUER]})), ACCOUNT)
        self.assertEqual(self.api.username(self.sign({**claims, "iss": "https://other.example"})), 401)

    def test_a_lifetime_has_no_limit(self):
        self.assertEqual(self.lifetime(10 * YEAR), (10 * YEAR, None))

    def test_a_pods_token_is_extended_to_a_year(self):
        self.assertEqual(self.lifetime(3607, boundObjectRef={"apiVersion": "v1", "kind": "Pod", "name": "p"}), (YEAR, None))

    def test_the_use_of_a_legacy_token_is_recorded(self):
        began = today()
        tokens = {"fresh": self.legacy_token("fresh"), "old": self.legacy_token("old", **{LAST_USED: "2020-01-01"})}
        self.legacy_token("unused")
        for token in tokens.values():
            wait_for("the token", lambda token=token: self.api.username(token) == ACCOUNT)
        wait_for("the labels", lambda: all(self.last_used(name) >= began for name in tokens))
        self.assertEqual(self.last_used("unused"), "")

    def test_a_generated_legacy_token_gets_a_warning(self) -> None:
        client = self.api.client(self.legacy_token("generated"))
        client.wait_for("/version")
        self.assertIsNone(client.response("GET", "/version").headers["Warning"])
        self.api.client().patch(CORE + "/serviceaccounts/ci", {"secrets": [{"name": "generated"}]})
        wait_for("the warning", lambda: "auto-generated" in client.response("GET", "/version").headers.get("Warning", ""))

    def test_the_use_of_an_invalidated_legacy_token_is_recorded(self):
        """Or kube-controller-manager deletes a Secret that a client still depends on."""
        token = self.legacy_token("invalid", **{"kubernetes.io/legacy-token-invalid-since": "2020-01-01"})
        wait_for("the label", lambda: self.assertEqual(self.api.username(token), 401) or self.last_used("invalid"))

    def test_the_controllers_are_told_since_when_use_is_recorded(self):
        path = "/api/v1/namespaces/kube-system/configmaps/kube-apiserver-legacy-service-account-token-tracking"
        self.assertRegex(wait_for("the ConfigMap", lambda: self.api.request("GET", path)[1].get("data"))["since"],
                         r"^\d{4}-\d\d-\d\d$")


class Limited(TokenTest):
    flags = ("--api-audiences=one,two", "--service-account-max-token-expiration=2h")

    def test_the_flag_replaces_the_issuers_as_audiences(self):
        self.assertEqual(claims_of(self.issue()[0])["aud"], ["one", "two"])
        self.assertEqual([self.api.username(self.issue(audiences=[each])[0]) for each in ("two", ISSUER)], [ACCOUNT, 401])
        review = self.api.create(TOKEN_REVIEWS, {"spec": {"token": self.issue(audiences=["two", "vault"])[0]}})
        self.assertEqual(review["status"]["audiences"], ["two"])

    def test_a_shortened_lifetime_has_a_warning(self):
        self.assertEqual(self.lifetime(2 * HOUR), (2 * HOUR, None))
        self.assertEqual(self.lifetime(3 * HOUR),
                         (2 * HOUR, '299 - "requested expiration of 10800 seconds shortened to 7200 seconds"'))

    def test_a_pods_token_is_extended_as_far_as_upstream_extends_it(self):
        self.assertEqual(self.lifetime(3607, boundObjectRef={"apiVersion": "v1", "kind": "Pod", "name": "p"}), (YEAR, None))


if __name__ == "__main__":
    main()
