"""The authentication and authorization configurations change without a restart, and a bad file changes nothing."""

import os
import threading
import unittest

from tests.e2e.security.review_webhooks import RBAC, ReviewWebhooks, jwt_issuer, start_provider
from tests.lib.api import CORE
from tests.lib.api_server import CONFIG, ApiServer
from tests.lib.deadline import wait_for
from tests.lib.processes import main

REJECTED = "keeping the previous one"
ANONYMOUS = {"enabled": True, "conditions": [{"path": "/livez"}]}


class ConfigReload(unittest.TestCase):
    """At first, the issuer /old and a webhook that allows jane's requests are in force."""

    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.provider = start_provider(self.api)
        self.old, self.new = (jwt_issuer(self.provider, name) for name in ("/old", "/new"))
        self.hooks = ReviewWebhooks(self.api)
        for user in ("jane", "bob"):
            self.hooks.serve(user, lambda _, spec, user=user: {"allowed": spec["user"] == user})
        self.paths = self.configure([self.old], [self.hooks.authorizer("jane"), RBAC])
        self.api.start(f"--authentication-config={self.paths[0]}", f"--authorization-config={self.paths[1]}")
        self.wait_for_state({"/old", "jane"})

    def configure(self, issuers, authorizers, anonymous=ANONYMOUS):
        return self.api.authentication_config(*issuers, anonymous=anonymous), self.api.authorization_config(*authorizers)

    def state(self):
        """The issuers whose tokens are accepted, and the users who are allowed. Each token is new to any cache."""
        tokens = {name: self.provider.token("k", iss=self.provider.url + name, sub="ann", jti=os.urandom(8).hex())
                  for name in ("/old", "/new")}
        return ({name for name, token in tokens.items() if self.api.status("/version", token) == 200}
                | {user for user in ("jane", "bob") if self.api.status(CORE, user) == 200})

    def wait_for_state(self, state):
        wait_for(str(state), lambda: self.state() == state)

    def test_issuers_and_webhooks_are_added_and_removed(self):
        self.configure([self.new], [RBAC, self.hooks.authorizer("bob")])
        self.wait_for_state({"/new", "bob"})

    def test_an_issuer_that_cannot_be_reached_does_not_replace_the_previous_ones(self):
        asked = threading.Event()
        self.provider.pages["/realm/new/.well-known/openid-configuration"] = asked.set
        self.configure([self.new], [self.hooks.authorizer("bob"), RBAC])
        wait_for("the reload", lambda: asked.is_set() and "bob" in self.state())
        self.assertEqual(self.state(), {"/old", "bob"})

    def test_a_bad_file_keeps_the_previous_one_until_a_good_one_follows(self):
        bob = self.hooks.authorizer("bob")
        changes = {
            "bad expressions": lambda: self.configure([self.new, jwt_issuer(self.provider, "/bad", ["claims."])],
                                                      [bob, self.hooks.authorizer("jane", "request."), RBAC]),
            "what needs a restart": lambda: self.configure([self.new], [bob, RBAC, {"type": "AlwaysAllow", "name": "all"}],
                                                           anonymous={"enabled": True}),
            "an unclosed quote": lambda: [self.api.write(name, f"kind: {name.title()}Configuration\napiVersion: '{CONFIG}")
                                          for name in ("authentication", "authorization")],
            "an empty and a missing file": lambda: (self.api.write("authentication", ""), os.remove(self.paths[1]))}
        for number, (name, change) in enumerate(changes.items(), 1):
            change()
            self.api.wait_for_log(REJECTED, 2 * number)
            self.assertEqual(self.state(), {"/old", "jane"}, name)
            self.assertEqual(self.api.status("/version", None), 401, name)
        self.configure([], [RBAC])
        self.wait_for_state(set())


if __name__ == "__main__":
    main()
