"""Many reviews at once: equal ones share a call, those beyond a client's share get 429, and other clients are served."""

import json
import os
import struct
import threading
import time
import unittest

from tests.e2e.security.review_webhooks import RBAC, ReviewWebhooks
from tests.lib import http2
from tests.lib.api import BINDINGS, CORE
from tests.lib.api_server import ApiServer, pintle_only
from tests.lib.deadline import wait_for
from tests.lib.pki import client_tls
from tests.lib.processes import main

SHARE = 500  # of one client
BEYOND_A_SHARE = SHARE + 100
# The member's timeout for a token review, after which a call ends even if it was not cancelled.
CALL_TIMEOUT = 30


class Burst(http2.Connection):
    """GET requests on one connection, each a token and a path."""

    def __init__(self, port, requests):
        super().__init__(port, tls=client_tls())
        self.requests = requests
        self.statuses = {}  # by index
        self.bodies = [b""] * len(requests)
        self.send(http2.frame(http2.WINDOW_UPDATE, payload=struct.pack(">I", 1 << 30)))
        for i, (token, path) in enumerate(requests):
            head = http2.head(path, [("authorization", "Bearer " + token)], "GET", "application/json")
            self.send(http2.frame(http2.HEADERS, http2.END_HEADERS | http2.END_STREAM, 2 * i + 1, head))

    def read(self, count=None):
        """Waits for that many responses, or for all, and returns the set of their statuses."""
        frames = self.frames()
        while len(self.statuses) < (count or len(self.requests)):
            kind, flags, stream, payload = next(frames)
            if kind == http2.DATA:
                self.bodies[stream // 2] += payload
            if kind in (http2.DATA, http2.HEADERS) and flags & http2.END_STREAM:
                self.statuses[stream // 2] = json.loads(self.bodies[stream // 2]).get("code", 200)
        return set(self.statuses.values())

    def answered_with(self, status):
        return [self.requests[i] for i, each in self.statuses.items() if each == status]


class ReviewBursts(unittest.TestCase):
    """The webhooks hold every review of a token or an object whose name begins with "held"."""

    def setUp(self):
        self.api = self.enterContext(ApiServer())
        self.hooks = ReviewWebhooks(self.api)
        self.hooks.drop_tls()
        self.released = threading.Event()
        self.addCleanup(self.released.set)
        self.hooks.serve("token", lambda _, spec: self.hold(spec["token"]) or {
            "authenticated": "junk" not in spec["token"], "user": {"username": "ann", "groups": ["system:masters"]}})
        self.hooks.serve("access", lambda _, spec: self.hold(spec["resourceAttributes"]["name"]) or {
            "allowed": False, "denied": True})
        self.api.start(*self.hooks.token_flags("token"), "--authorization-config=" + self.api.authorization_config(
            self.hooks.authorizer("access"), RBAC))
        self.api.create(BINDINGS, {  # so that a request that skips the webhook succeeds
            "metadata": {"name": "jane"}, "subjects": [{"kind": "User", "name": "jane"}],
            "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}})

    def hold(self, name):
        if name.startswith("held"):
            self.released.wait()

    def burst(self, requests):
        return self.enterContext(Burst(self.api.port, requests))

    def count_calls(self, webhook, request, status):
        """A connection's last request is not held, so its response shows that the others have arrived."""
        bursts = [self.burst([request] * 5 + [("admin", CORE)]) for _ in range(4)]
        for burst in bursts:
            self.assertEqual(burst.read(1), {200})
        wait_for("the call", lambda: self.hooks.specs[webhook])
        self.released.set()
        for burst in bursts:
            burst.read()
            self.assertEqual([burst.statuses[i] for i in range(5)], [status] * 5)
        return len(self.hooks.specs[webhook])

    def test_requests_with_one_token_share_a_call(self):
        self.assertEqual(self.count_calls("token", ("held", CORE), 200), 1)

    @pintle_only
    def test_equal_access_reviews_share_a_call(self):
        self.assertEqual(self.count_calls("access", ("jane", CORE + "/secrets/held"), 403), 1)

    @pintle_only
    def test_junk_tokens_keep_no_valid_one_out_and_overload_is_no_401(self):
        junk = self.burst([(f"held-junk-{i}", CORE) for i in range(BEYOND_A_SHARE)])
        self.assertEqual(junk.read(1), {429})
        valid = self.burst([(f"held-{i}", CORE) for i in range(BEYOND_A_SHARE)])
        self.assertEqual(valid.read(1), {429})
        self.assertEqual([self.api.status(CORE, token) for token in ("valid", "admin", "junk")], [200, 200, 401])
        self.released.set()
        self.assertEqual((junk.read(), valid.read()), ({401, 429}, {200, 429}))
        reviewed = {spec["token"] for spec in self.hooks.specs["token"]}
        self.assertLessEqual({token for token, _ in junk.answered_with(401)}, reviewed)
        self.assertEqual(self.api.status(CORE, valid.answered_with(429)[0][0]), 200, "an overload is not cached")

    @pintle_only
    def test_the_calls_of_clients_that_have_left_are_cancelled(self):
        def descriptors():
            return len(os.listdir(f"/proc/{self.api.processes[0].pid()}/fd"))
        before, started = descriptors(), time.monotonic()
        with Burst(self.api.port, [(f"held-junk-{i}", CORE) for i in range(100)]):
            wait_for("the calls", lambda: len(self.hooks.specs["token"]) == 100)
            self.assertGreater(descriptors(), before + 90)
        wait_for("their end", lambda: descriptors() < before + 10)
        self.assertLess(time.monotonic() - started, CALL_TIMEOUT)

    @pintle_only
    def test_one_users_access_reviews_spare_others_and_overload_is_no_verdict(self):
        burst = self.burst([("jane", f"{CORE}/secrets/held-{i}") for i in range(BEYOND_A_SHARE)])
        self.assertEqual(burst.read(1), {429})
        self.assertEqual(self.api.status(CORE + "/secrets/other", "bob"), 403)
        self.assertLessEqual(sum(spec["user"] == "jane" for spec in self.hooks.specs["access"]), SHARE)
        self.released.set()
        self.assertEqual(burst.read(), {403, 429})
        reviewed = {f"{CORE}/secrets/{spec['resourceAttributes']['name']}" for spec in self.hooks.specs["access"]}
        self.assertLessEqual({path for _, path in burst.answered_with(403)}, reviewed)


if __name__ == "__main__":
    main()
