"""The claims of ID tokens, from the configuration file to the user: types, times, expressions and distributed groups."""

import json
import time
import unittest

from tests.e2e.security.oidc_provider import encode
from tests.e2e.security.review_webhooks import ReviewWebhooks, jwt_issuer, respond, start_provider
from tests.lib.api_server import UPSTREAM, ApiServer
from tests.lib.deadline import wait_for
from tests.lib.pki import openssl
from tests.lib.processes import main

GOOGLE = "https://accounts.google.com"


class OidcClaims(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.api = cls.enterClassContext(ApiServer())
        provider = cls.provider = start_provider(cls.api)
        cls.source = ReviewWebhooks(cls.api)
        plain = jwt_issuer(provider, groups={"claim": "groups", "prefix": "g:"})
        with open(cls.source.authority.ca, encoding="ascii") as file:
            plain["issuer"]["certificateAuthority"] += file.read()
        google = jwt_issuer(provider, "/google")
        google["issuer"] |= {"url": GOOGLE, "discoveryURL": provider.url + "/google"}
        provider.pages["/realm/google"] = lambda: {"issuer": GOOGLE, "jwks_uri": provider.url + "/keys?tenant=a"}
        issuers = [
            plain, google,
            jwt_issuer(provider, "/escaped", ["!has(claims.is__dash__blocked)"],
                       username={"expression": "claims.?example__dot__com__slash__name.orValue(claims.sub)"}),
            jwt_issuer(provider, "/numbers", ["!has(claims.iat) || claims.exp <= claims.iat + 3600.0"],
                       username={"expression": "string(claims.?id.orValue('ann'))"}),
            jwt_issuer(provider, "/roles", groups={"expression": "claims.?roles.orValue([])"}),
            jwt_issuer(provider, "/emails", username={"expression": "has(claims.emails) ? claims.emails[0] : claims.sub"})]
        cls.api.start("--authentication-config=" + cls.api.authentication_config(*issuers))
        for issuer in issuers:
            token = provider.token("k", sub="ann", iss=issuer["issuer"]["url"])
            wait_for("the issuer's keys", lambda token=token: cls.api.username(token) == "ann")

    def token(self, issuer="", key="k", **claims):
        return self.provider.token(key, **{"iss": self.provider.url + issuer, "sub": "ann", **claims})

    def username(self, issuer="", **claims):
        return self.api.username(self.token(issuer, **claims))

    def groups(self, issuer="", **claims):
        user = self.api.user(self.token(issuer, **claims))
        return user if isinstance(user, int) else user["groups"][:-1]

    def test_a_claim_of_the_wrong_type_is_rejected(self):
        for claims in ({"sub": 1}, {"sub": ["ann"]}, {"groups": True}, {"groups": [["a"]]}, {"aud": ["kubernetes", {}]},
                       {"exp": "soon"}, {"nbf": [1]}, {"iat": "then"}, {"_claim_names": {"groups": 1}, "_claim_sources": {}}):
            with self.subTest(claims):
                self.assertEqual(self.username(**claims), 401)

    def test_a_groups_expression_yields_strings(self):
        for roles, groups in (("a", ["a"]), (["a", "", "b"], ["a", "b"]), (None, []), (1, 401), ({"a": "b"}, 401),
                              (["a", 1], 401), (["a", None], 401)):
            with self.subTest(roles=roles):
                self.assertEqual(self.groups("/roles", roles=roles), groups)

    def test_only_the_beginning_has_a_minute_of_leeway(self):
        now = time.time()
        self.assertEqual(self.username(exp=int(now) - 1), 401)
        self.assertEqual(self.username(nbf=int(now) + 55), "ann")
        self.assertEqual(self.username(nbf=now + 600, exp=now + 900.5), 401)
        self.assertEqual(self.username(iat=now + 600, exp=now + 900.5), "ann")

    def test_an_unknown_critical_header_is_rejected(self):
        def username(**head):
            text = encode(json.dumps({"alg": "RS256", "kid": "k", **head}).encode()) + "." + self.token().split(".")[1]
            signature = openssl("dgst", "-sha256", "-sign", self.provider.path("k"), stdin=text.encode())
            return self.api.username(f"{text}.{encode(signature)}")
        self.assertEqual((username(x=1), username(x=1, crit=["x"])), ("ann", 401))

    def test_googles_issuer_may_lack_its_scheme(self):
        self.assertEqual(self.username(iss="accounts.google.com"), "ann")
        self.assertEqual(self.username(iss=self.provider.url.removeprefix("https://")), 401)

    def test_expressions_select_claims_by_escaped_names(self):
        self.assertEqual(self.username("/escaped", **{"example.com/name": "bea"}), "bea")
        self.assertEqual(self.username("/escaped", **{"is-blocked": True}), 401)

    def test_numbers_are_doubles(self):
        now = int(time.time())
        self.assertEqual((self.username("/numbers", iat=now), self.username("/numbers", iat=now - 7200)), ("ann", 401))
        for number, name in ((42, "42"), (1.5, "1.5"), (1234567, "1.234567e+06"), (2**53 + 1, "9.007199254740992e+15")):
            with self.subTest(number):
                self.assertEqual(self.username("/numbers", id=number), name)

    def test_a_claim_whose_name_only_begins_with_email_needs_no_verification(self):
        self.assertEqual(self.username("/emails", emails=["ann@example.com"], email_verified=False), "ann@example.com")

    def distributed(self, name, response, status=200, **claims):
        def page(request, _):
            respond(request, status if request.headers["Authorization"] == "Bearer pass" else 401, response.encode())
        self.source.pages["/" + name] = page
        return self.groups(_claim_names={"groups": "s"}, **claims,
                           _claim_sources={"s": {"endpoint": f"{self.source.url}/{name}", "access_token": "pass"}})

    def test_distributed_groups_are_fetched(self):
        good = self.token(groups=["a", "b"])
        if UPSTREAM:  # fails the first time
            wait_for("the groups", lambda: self.distributed("good", good) != 401)
        self.assertEqual(self.distributed("good", good), ["g:a", "g:b"])
        self.assertEqual(self.distributed("unused", "", 500, groups=["own"]), ["g:own"])

    def test_nobody_signs_in_without_their_distributed_groups(self):
        good = self.token(groups=["a"])
        forged = good.rpartition(".")[0] + "." + self.token().rpartition(".")[2]
        for name, *response in (("down", good, 500), ("junk", "junk"), ("forged", forged), ("lacking", self.token()),
                                ("expired", self.token(groups=["a"], exp=1)), ("foreign", self.token(groups=["a"], aud="other"))):
            with self.subTest(name):
                self.assertEqual(self.distributed(name, *response), 401)
        self.assertEqual(self.groups(_claim_names={"groups": "s"}, _claim_sources={}), 401)

    def test_a_junk_token_does_not_keep_a_new_key_out(self):
        self.provider.add_key("unpublished")
        self.provider.add_key("new")
        self.provider.keys[:] = ["k"]
        self.assertEqual(self.username(key="unpublished"), 401)
        self.provider.keys.append("new")
        self.assertEqual(self.username(key="new"), "ann")


if __name__ == "__main__":
    main()
