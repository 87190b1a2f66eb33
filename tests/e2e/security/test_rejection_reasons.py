"""The reason for a 401 is in the log, at a bounded rate, and in a TokenReview. The client is not told."""

import time
import unittest

from tests.e2e.security.review_webhooks import ReviewWebhooks, jwt_issuer, start_provider
from tests.lib.api import CORE
from tests.lib.api_server import TOKEN_REVIEWS, ApiServer, pintle_only
from tests.lib.deadline import wait_for
from tests.lib.pki import Authority
from tests.lib.processes import main

LOG_LINE = "unable to authenticate a request"
LINES_PER_SECOND = 5


class RejectionReasons(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        api = cls.api = cls.enterClassContext(ApiServer())
        provider, hooks = start_provider(api), ReviewWebhooks(api)
        hooks.serve("token", lambda _, spec: {"authenticated": False, "error": "on leave" if spec["token"] == "s3cret" else ""})
        issuer = jwt_issuer(provider)
        issuer["claimValidationRules"] = [{"expression": "!has(claims.guest)", "message": "no guests"}]
        api.start(*hooks.token_flags("token"), "--anonymous-auth=false",
                  "--authentication-config=" + api.authentication_config(issuer))
        wait_for("the issuer's keys", lambda: api.username(provider.token("k", sub="ann")) == "ann")
        api.create(CORE + "/serviceaccounts", {"metadata": {"name": "ci"}})
        for_vault = api.create(CORE + "/serviceaccounts/ci/token", {"spec": {"audiences": ["vault"]}})["status"]["token"]
        cls.tokens = {"invalid bearer token": "unknown-t0ken", "on leave": "s3cret", "audiences": for_vault,
                      "token is expired": provider.token("k", sub="ann", exp=1),
                      "no guests": provider.token("k", sub="ann", guest=True)}

    def lines(self):
        return [line for line in self.api.log().splitlines() if LOG_LINE in line]

    @pintle_only
    def test_every_kind_of_credential_has_its_reason_in_the_log(self):
        stranger = Authority(self.api.directory, "stranger")
        cases = {reason: {"token": token} for reason, token in self.tokens.items()} | {
            "no credentials": {"token": None}, "eve": {"certificate": stranger.sign("eve", "eve")},
            "has expired": {"certificate": self.api.users.sign("late", "late", days=-1)}}
        for reason, credentials in cases.items():
            def is_logged(reason=reason, credentials=credentials):  # the rate limit may drop a line
                status, body = self.api.request("GET", CORE, **credentials)
                self.assertEqual((status, body["message"]), (401, "Unauthorized"))
                return any(reason in line for line in self.lines())
            wait_for(f"the log to say {reason!r}", is_logged)
        self.assertEqual([token for token in self.tokens.values() if token in self.api.log()], [])

    @pintle_only
    def test_many_rejections_do_not_fill_the_log(self):
        connection = self.enterContext(self.api.client(token=None).connect())
        began, before = time.monotonic(), len(self.lines())
        for _ in range(500):
            self.assertEqual(connection.request("GET", CORE).status, 401)
        self.assertLessEqual(len(self.lines()) - before, LINES_PER_SECOND * (time.monotonic() - began + 2))

    def test_a_token_review_has_the_reason(self):
        for reason, token in self.tokens.items():
            with self.subTest(reason):
                self.assertIn(reason, self.api.create(TOKEN_REVIEWS, {"spec": {"token": token}})["status"].get("error", ""))


if __name__ == "__main__":
    main()
