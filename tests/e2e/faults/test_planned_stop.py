"""What the Kubernetes API's clients see of a member that gets SIGTERM, and of --api-goaway-chance."""

import contextlib
import signal
import time

from tests.lib import http1, http2
from tests.lib.api import CORE
from tests.lib.cluster import ClusterTest
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import main, pintle

MAPS = CORE + "/configmaps"
MANY = 60  # connections: more than a member closes at once
BYTE_INTERVAL = 0.03  # an upload then outlasts the grace for idle connections, without a pause that counts as hanging
GRADUALLY = "closing the API's connections gradually"


class StopTest(ClusterTest):
    def setUp(self):
        self.stack = self.enterContext(contextlib.ExitStack())
        self.addCleanup(self.cluster.start)

    def terminate(self, i):
        self.cluster.members[i].send(signal.SIGTERM)

    def assert_exits(self, i):
        self.assertEqual(self.cluster.members[i].child.wait(DEADLINE), -signal.SIGTERM)

    def watch(self, i, revision=None):
        revision = revision or self.cluster.api(i).get(MAPS)["metadata"]["resourceVersion"]
        return self.stack.enter_context(
            self.cluster.api(i).watch(f"{MAPS}?watch=1&allowWatchBookmarks=true&resourceVersion={revision}"))

    def count_gradual_stops(self, i):
        return self.cluster.members[i].log().count(GRADUALLY)


class PlannedStop(StopTest):
    def test_a_watch_ends_with_a_bookmark_from_which_another_member_resumes(self):
        events = self.watch(0)
        written = self.cluster.api(0).create(CORE + "/secrets", {"metadata": {"name": "unwatched"}})
        self.terminate(0)
        last = list(events)[-1]
        self.assertEqual(last["type"], "BOOKMARK")
        revision = last["object"]["metadata"]["resourceVersion"]
        self.assertGreaterEqual(int(revision), int(written["metadata"]["resourceVersion"]))
        self.cluster.api(1).create(MAPS, {"metadata": {"name": "later"}})
        self.assertEqual(next(self.watch(1, revision))["object"]["metadata"]["name"], "later")
        self.assert_exits(0)

    def test_a_watch_that_has_nothing_new_gets_a_bookmark_too(self):
        """Or client-go relists, if the watch is younger than a second."""
        events = self.watch(0, 10**9)
        self.terminate(0)
        self.assertEqual([(each["type"], each["object"]["metadata"]["resourceVersion"]) for each in events],
                         [("BOOKMARK", str(10**9))])
        self.assert_exits(0)

    def test_only_many_clients_are_sent_away_gradually(self):
        for connections, gradual in ((3, 0), (MANY, 1)):
            before = self.count_gradual_stops(0)
            watches = [self.watch(0) for _ in range(connections)]
            self.terminate(0)
            self.assertEqual({list(events)[-1]["type"] for events in watches}, {"BOOKMARK"})
            self.assert_exits(0)
            self.assertEqual(self.count_gradual_stops(0) - before, gradual)
            self.cluster.start()

    def test_a_slow_upload_is_finished(self):
        body = b'{"metadata":{"name":"slow"}}'
        with self.cluster.api(0).connect() as connection:
            connection.request("GET", "/livez")
            connection.raw.putrequest("POST", MAPS)
            connection.raw.putheader("Content-Length", len(body))
            connection.raw.endheaders(body[:1])
            self.terminate(0)
            for at in range(1, len(body)):
                time.sleep(BYTE_INTERVAL)
                connection.raw.send(body[at:at + 1])
            self.assertEqual(connection.raw.getresponse().status, 201)
        self.assert_exits(0)

    def test_the_last_member_does_not_keep_its_clients_waiting(self):
        for i in (1, 2):
            self.cluster.members[i].stop()
        wait_for("no leader", lambda: self.cluster.metrics(0).total("etcd_server_has_leader") == 0)
        for _ in range(MANY):
            self.stack.enter_context(http2.Connection(self.cluster.layout["api"][0]))
        before = self.count_gradual_stops(0)
        self.terminate(0)
        self.assert_exits(0)
        self.assertEqual(self.count_gradual_stops(0), before)

    def test_all_members_stop_at_once_although_their_clients_hang(self):
        head = http2.head(MAPS, content_type="application/json")  # its body never comes
        for i in range(3):
            for _ in range(MANY):
                connection = self.stack.enter_context(http2.Connection(self.cluster.layout["api"][i]))
                connection.send(http2.frame(http2.HEADERS, http2.END_HEADERS, 1, head))
        for i in range(3):
            self.terminate(i)
        for i in range(3):
            self.assert_exits(i)


class LeavingTheService(StopTest):
    members = 5

    def test_members_with_few_clients_leave_before_they_exit(self):
        leader = self.cluster.leader()

        def ports():
            subsets = self.cluster.api(leader).get(CORE + "/endpoints/kubernetes")["subsets"]
            return {port["port"] for subset in subsets for port in subset["ports"]}
        wait_for("all endpoints", lambda: len(ports()) == 5)
        stopped = [i for i in range(5) if i != leader][:2]  # their writes conflict
        for i in stopped:
            self.terminate(i)
        for i in stopped:
            self.assert_exits(i)
        self.assertEqual(ports(), {self.cluster.layout["api"][i] for i in range(5) if i not in stopped})


class GoawayChance(ClusterTest):
    members = 1
    extra = ("--api-goaway-chance=0.02",)

    def test_a_client_is_sent_away_after_some_requests(self):
        request = http2.head("/livez", method="GET", content_type="text/plain")
        with http2.Connection(self.cluster.layout["api"][0]) as connection:
            def is_sent_away(stream):
                connection.send(http2.frame(http2.HEADERS, http2.END_HEADERS | http2.END_STREAM, stream, request))
                return b" GOAWAY " in connection.answer(stream)
            self.assertTrue(any(is_sent_away(stream) for stream in range(1, 4000, 2)))  # fails once in 10^17 runs

    def test_the_range_is_that_of_upstream(self):
        for value in ("0.021", "-0.1", "nan", "often"):
            done = pintle(f"--data-dir={self.folder}/unused", f"--api-goaway-chance={value}", check=False)
            self.assertIn("expected a number from 0 to 0.02", done.stderr)


class DelayedStop(StopTest):
    """The delay outlasts the test, so the member can be looked at while it stops."""

    extra = ("--api-shutdown-delay-duration=1h",)

    @classmethod
    def tearDownClass(cls):
        for i in range(3):
            cls.cluster.kill(i)

    def test_a_leader_hands_over_is_not_ready_and_serves_until_a_second_signal(self):
        leader = self.cluster.leader()
        self.terminate(leader)
        wait_for("another leader", lambda: self.cluster.leader() != leader)
        # The shipped haproxy.cfg looks for this text.
        wait_for("not ready", lambda: "[-]shutdown failed" in http1.get(self.cluster.api_url(leader) + "/readyz").text)
        self.assertIn("[-]shutdown failed", http1.get(self.cluster.client_url(leader) + "/readyz").text)
        self.assertEqual(http1.get(self.cluster.client_url(leader) + "/livez").status, 200)
        self.cluster.api(leader).create(MAPS, {"metadata": {"name": "meanwhile"}})
        self.terminate(leader)
        self.assert_exits(leader)


if __name__ == "__main__":
    main()
