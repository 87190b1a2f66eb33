"""Members that come, go, are promoted, replaced and lost, with the real etcdctl, while a client writes."""

import base64
import json
import os
import shutil
import signal
import threading
import time
import unittest

from tests.e2e.operations.membership_cluster import Extra
from tests.lib import http1
from tests.lib.cluster import Cluster
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import Gateway, encoded
from tests.lib.member import Member
from tests.lib.metrics import scrape
from tests.lib.processes import free_ports, main, pintle, temporary_directory

WRITER_SECONDS = 5  # after which the writer moves on to another member


def try_put(url, key, value, **options):
    return Gateway(url, **options).request("kv/put", {"key": encoded(key), "value": encoded(value)})[0] == 200


class Writer(threading.Thread):
    """Puts one key after the other, at each member in turn, and remembers what was acknowledged."""

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.urls = cluster.client_urls()
        self.acknowledged = []
        self.ended = threading.Event()
        self.start()

    def run(self):
        number = 0
        while not self.ended.is_set():
            number += 1
            if try_put(self.urls[number % len(self.urls)], f"w/{number}", str(number), timeout=WRITER_SECONDS):
                self.acknowledged.append(number)
            time.sleep(0.02)

    def finish(self):
        self.ended.set()
        self.join(DEADLINE)
        return self.acknowledged


class MembershipTest(unittest.TestCase):
    members = 3
    extra_flags = ()

    def setUp(self):
        self.cluster = Cluster(temporary_directory(self.addCleanup), self.members, extra=self.extra_flags)
        for member in self.cluster.members:
            self.addCleanup(member.stop, signal.SIGKILL)
        self.cluster.start()

    # ---- what the tests are made of ----

    def extra(self, name, state="existing"):
        member = Extra(self.cluster, name, free_ports(2), state)
        self.addCleanup(member.stop, signal.SIGKILL)
        return member

    def writer(self):
        writer = Writer(self.cluster)
        self.addCleanup(writer.finish)
        wait_for("the first writes", lambda: len(writer.acknowledged) > 3)
        return writer

    def ctl(self, *arguments, check=True, endpoints=None):
        return self.cluster.etcdctl(*arguments, check=check, endpoints=endpoints or self.cluster.client_url(0))

    def put(self, key, value, url=None):
        Gateway(url or self.cluster.client_url(0)).put(key, value)

    def listed(self, url=None):
        """{name or peer URL of one that has not started: member}"""
        def members():
            status, found = Gateway(url or self.cluster.client_url(0)).request("cluster/member/list", {"linearizable": True})
            return status == 200 and found["members"]
        return {m.get("name") or m["peerURLs"][0]: m for m in wait_for("the member list", members)}

    def hex_id(self, name, url=None):
        return f"{int(self.listed(url)[name]['ID']):x}"

    def wait_leader(self, urls):
        return wait_for("a leader", lambda: [i for i, url in enumerate(urls) if Gateway(url).is_leader()])[0]

    def wait_end(self, process):
        """Its exit code, once it has ended by itself."""
        return process.child.wait(DEADLINE)

    def wait_has(self, url, key, value):
        """The member behind `url` has it in its own store."""
        def has():
            status, found = Gateway(url).request("kv/range", {"key": encoded(key), "serializable": True})
            return status == 200 and [kv["value"] for kv in found.get("kvs", [])] == [encoded(value)]
        wait_for(f"{url} to have {key}", has)

    def check_everywhere(self, acknowledged, urls):
        for url in urls:
            found = Gateway(url).must("kv/range", {"key": encoded("w/"), "range_end": encoded("w0"), "keys_only": True})
            there = {int(base64.b64decode(kv["key"])[2:]) for kv in found["kvs"]}
            self.assertLessEqual(set(acknowledged), there, f"lost at {url}")

    def replace(self, old, url, at=0):
        response = http1.request("POST", self.cluster.client_url(at) + "/admin/members/replace", {"id": old, "peerURLs": [url]})
        return response.status, response.text


class Change(MembershipTest):
    def test_a_member_joins_votes_and_is_removed(self):
        writer = self.writer()
        self.put("before", "1")
        new = self.extra("m4")
        added = self.ctl("member", "add", "m4", f"--peer-urls={new.peer_url}")
        self.assertIn('ETCD_INITIAL_CLUSTER_STATE="existing"', added.stdout)
        self.assertFalse(self.listed()[new.peer_url].get("isLearner", False))
        new.start()
        self.wait_has(new.client_url, "before", "1")
        wait_for("m4 to be listed with its name", lambda: "m4" in self.listed())
        # It counts: with two of four gone nothing is decided, with one of four everything is.
        wait_for("m4 to vote", lambda: self.may_lead("m4", new))
        self.put("after", "2", new.client_url)
        acknowledged = writer.finish()
        self.check_everywhere(acknowledged, self.cluster.client_urls() + [new.client_url])
        # From a follower or the leader, whoever that is.
        self.ctl("member", "remove", self.hex_id("m4"), endpoints=self.cluster.client_url(1))
        self.assertNotIn("m4", self.listed(self.cluster.client_url(2)))
        self.assertEqual(self.wait_end(new), 0)
        self.assertIn("permanently removed from the cluster", new.log_tail())
        new.start()
        self.assertEqual(self.wait_end(new), 1)
        self.assertIn("permanently removed from the cluster", new.log_tail())
        self.put("after", "3")

    def may_lead(self, name, member):
        """Whether leadership can be moved to it: only to a voter."""
        urls = self.cluster.client_urls() + [member.client_url]
        leader = self.wait_leader(urls)
        done = self.ctl("move-leader", self.hex_id(name), endpoints=urls[leader], check=False)
        return done.returncode == 0

    def test_a_learner_waits_until_it_is_promoted(self):
        new, other = self.extra("m4"), self.extra("m5")
        self.ctl("member", "add", "m4", "--learner", f"--peer-urls={new.peer_url}")
        self.assertTrue(self.listed()[new.peer_url]["isLearner"])
        refused = self.ctl("member", "add", "m5", "--learner", f"--peer-urls={other.peer_url}", check=False)
        self.assertIn("too many learner members in cluster", refused.stderr)
        new_id = self.hex_id(new.peer_url)
        refused = self.ctl("member", "promote", new_id, check=False)
        self.assertIn("can only promote a learner member which is in sync with leader", refused.stderr)
        refused = self.ctl("member", "promote", self.hex_id("m1"), check=False)
        self.assertIn("can only promote a learner member", refused.stderr)
        refused = self.ctl("member", "promote", "dead", check=False)
        self.assertIn("member not found", refused.stderr)
        new.start()
        self.put("key", "1")
        self.wait_has(new.client_url, "key", "1")
        new.wait_ready()
        time.sleep(1.0)  # it does not promote itself
        self.assertTrue(self.listed()["m4"]["isLearner"])
        wait_for("m4 to be promoted", lambda: self.ctl(
            "member", "promote", new_id, endpoints=self.cluster.client_url(1), check=False).returncode == 0)
        self.assertFalse(self.listed()["m4"].get("isLearner", False))
        wait_for("m4 to lead", lambda: self.may_lead("m4", new))

    def test_a_learner_notices_a_lost_quorum(self):
        new = self.extra("m4")
        self.ctl("member", "add", "m4", "--learner", f"--peer-urls={new.peer_url}")
        new.start()
        self.put("key", "1")
        self.wait_has(new.client_url, "key", "1")
        leader = self.wait_leader(self.cluster.client_urls())
        for i in {0, 1, 2} - {leader}:  # the leader's process stays, so no connection tells the learner
            self.cluster.kill(i)
        wait_for("m4 to have no leader", lambda: scrape(new.client_url)["etcd_server_has_leader"] == 0)

    def test_the_leader_removes_itself(self):
        writer = self.writer()
        urls = self.cluster.client_urls()
        leader = self.wait_leader(urls)
        self.ctl("member", "remove", self.hex_id(f"m{leader + 1}"), endpoints=urls[leader])
        self.assertEqual(self.wait_end(self.cluster.members[leader]), 0)
        rest = [url for i, url in enumerate(urls) if i != leader]
        self.wait_leader(rest)
        self.put("key", "1", rest[0])
        self.assertEqual(len(self.listed(rest[0])), 2)
        self.check_everywhere(writer.finish(), rest)
        # Two are left; one of them may go too, and the last one serves alone.
        leader = self.wait_leader(rest)
        name = f"m{urls.index(rest[leader]) + 1}"
        self.ctl("member", "remove", self.hex_id(name, rest[leader]), endpoints=rest[leader])
        last = rest[1 - leader]
        wait_for("the last one to serve alone", lambda: try_put(last, "key", "2"))
        only = list(self.listed(last))[0]
        refused = self.ctl("member", "remove", self.hex_id(only, last), endpoints=last, check=False)
        self.assertIn("re-configuration failed due to not enough started members", refused.stderr)

    def test_what_would_endanger_the_quorum_is_refused(self):
        self.cluster.kill(2)
        new, other = self.extra("m4"), self.extra("m5")

        def refused(*arguments):
            done = self.ctl(*arguments, check=False)
            self.assertNotEqual(done.returncode, 0)
            return done.stderr
        wait_for("the loss to be seen", lambda: "unhealthy cluster" in self.ctl(
            "member", "add", "m4", f"--peer-urls={new.peer_url}", check=False).stderr)
        self.assertIn("unhealthy cluster", refused("member", "add", "m4", "--learner", f"--peer-urls={new.peer_url}"))
        self.assertIn("unhealthy cluster", refused("member", "remove", self.hex_id("m2")))
        self.cluster.start_member(2)
        self.cluster.wait_ready(2)
        wait_for("m3 to be counted again", lambda: self.ctl(
            "member", "add", "m4", f"--peer-urls={new.peer_url}", check=False).returncode == 0)
        self.assertIn("Peer URLs already exists",
                      refused("member", "add", "m5", f"--peer-urls={self.cluster.peer_url(1)}"))
        self.ctl("member", "add", "m5", f"--peer-urls={other.peer_url}")
        self.assertIn("re-configuration failed due to not enough started members",
                      refused("member", "add", "m6", "--peer-urls=http://127.0.0.1:1"))
        self.assertIn("member not found", refused("member", "remove", "dead"))
        # None of the two has started, and the three go on as if they were not there.
        self.cluster.kill(2)
        self.put("key", "1")

    def test_peer_urls_change(self):
        self.put("key", "1")
        self.cluster.members[2].stop()
        new_port = free_ports(1)[0]
        moved = f"http://127.0.0.1:{new_port}"
        self.ctl("member", "update", self.hex_id("m3"), f"--peer-urls={moved}")
        self.assertEqual(self.listed()["m3"]["peerURLs"], [moved])
        old = self.cluster.peer_url(2)
        self.cluster.members[2].arguments = [
            a.replace(old, moved) for a in self.cluster.members[2].arguments]
        self.cluster.start_member(2)  # not what this data-dir began with, which counts no more
        self.cluster.wait_ready(2)
        self.put("key", "2")
        self.wait_has(self.cluster.client_url(2), "key", "2")


class Loss(MembershipTest):
    def test_a_member_without_its_data_is_refused_and_replaced(self):
        writer = self.writer()
        self.put("key", "1")
        lost = self.cluster.members[2]
        lost.stop(signal.SIGKILL)
        kept = self.cluster.data_dir(2) + ".kept"
        os.rename(self.cluster.data_dir(2), kept)
        lost.start()
        self.assertEqual(self.wait_end(lost), 1)
        self.assertIn("rejoined with a different data directory and has lost its data", lost.log_tail())
        shutil.rmtree(self.cluster.data_dir(2))
        lost.arguments.append("--initial-cluster-state=existing")
        lost.start()
        self.assertEqual(self.wait_end(lost), 1)
        self.assertIn("has already been started, but its data directory is missing", lost.log_tail())
        # The others were never in doubt.
        self.put("key", "2")
        new = self.extra("m4")
        old_id = self.hex_id("m3")
        status, body = self.replace(old_id, new.peer_url, at=1)
        self.assertEqual(status, 200, body)
        self.assertEqual(json.loads(body)["replaces"], old_id)
        status, body = self.replace(old_id, "http://127.0.0.1:1")
        self.assertEqual(status, 409, body)
        new.start()
        wait_for("m4 to have taken m3's place", lambda: set(self.listed()) == {"m1", "m2", "m4"})
        self.wait_has(new.client_url, "key", "2")
        # Three voters again: any one may go.
        self.cluster.kill(1)
        wait_for("a put without m2", lambda: try_put(self.cluster.client_url(0), "key", "3"))
        self.check_everywhere(writer.finish(), [self.cluster.client_url(0), new.client_url])
        # The one that was replaced finds its data again.
        os.rename(kept, self.cluster.data_dir(2))
        lost.start()
        self.assertEqual(self.wait_end(lost), 0)
        self.assertIn("permanently removed from the cluster", lost.log_tail())

    def test_a_new_disk_in_the_same_machine(self):
        self.put("key", "1")
        lost = self.cluster.members[2]
        lost.stop(signal.SIGKILL)
        shutil.rmtree(self.cluster.data_dir(2))
        self.put("key", "1")  # it may have led
        old_id = self.hex_id("m3")
        status, body = self.replace(old_id, self.cluster.peer_url(2))
        self.assertEqual(status, 200, body)
        lost.arguments.append("--initial-cluster-state=existing")
        lost.start()
        wait_for("m3 to be another member", lambda: set(self.listed()) == {"m1", "m2", "m3"}
                 and self.hex_id("m3") != old_id)
        self.wait_has(self.cluster.client_url(2), "key", "1")

    def test_a_member_that_waits_to_join_ends_when_it_is_told_to(self):
        waiting = self.extra("m8")
        waiting.start()
        waiting.wait_for_log("cannot join yet")
        waiting.stop()
        self.assertNotIn("cannot join the cluster", waiting.log(), "it has waited until it gave up")
        self.assertEqual(waiting.child.returncode, -signal.SIGTERM)

    def test_bad_requests_are_told(self):
        self.assertEqual(self.replace("dead", "http://127.0.0.1:1"), (404, "etcdserver: member not found\n"))
        self.assertEqual(self.replace("dead", "nowhere")[0], 400)
        self.assertEqual(self.replace("not hex", "http://127.0.0.1:1")[0], 400)

    def test_joining_without_being_added(self):
        stranger = self.extra("m9")
        stranger.start()
        stranger.wait_for_log("add it first (etcdctl member add)")
        self.assertIsNone(stranger.child.poll())
        self.ctl("member", "add", "m9", f"--peer-urls={stranger.peer_url}")
        wait_for("m9 to join", lambda: "m9" in self.listed())


class Growth(MembershipTest):
    members = 1

    def test_one_that_is_removed_before_anybody_reached_it_hears_of_it(self):
        extra = self.extra("m4")
        nowhere = f"http://127.0.0.1:{free_ports(1)[0]}"  # where the others look for it
        extra.arguments = [argument.replace(extra.peer_url, nowhere) if "initial" in argument else argument
                           for argument in extra.arguments]
        self.ctl("member", "add", "m4", f"--peer-urls={nowhere}")
        extra.start()
        extra.wait_for_log("joining cluster")
        self.ctl("member", "remove", self.hex_id(nowhere))
        self.wait_end(extra)
        self.assertIn("permanently removed from the cluster", extra.log())

    def test_one_becomes_three_and_the_first_is_replaced(self):
        writer = self.writer()
        second, third = self.extra("m2"), self.extra("m3")
        for new in (second, third):
            self.ctl("member", "add", new.name, f"--peer-urls={new.peer_url}")
            new.start()
            wait_for(new.name + " to be there", lambda n=new: n.name in self.listed())
        acknowledged = writer.finish()
        urls = [second.client_url, third.client_url]
        self.check_everywhere(acknowledged, urls)
        fourth = self.extra("m4")
        # The one that is replaced may well be the leader, and is asked itself.
        status, body = self.replace(self.hex_id("m1"), fourth.peer_url)
        self.assertEqual(status, 200, body)
        fourth.arguments = [a.replace("m1=" + self.cluster.peer_url(0),
                                      f"m2={second.peer_url},m3={third.peer_url}") for a in fourth.arguments]
        fourth.start()
        self.assertEqual(self.wait_end(self.cluster.members[0]), 0)
        wait_for("m1 to be gone", lambda: set(self.listed(urls[0])) == {"m2", "m3", "m4"})
        self.put("key", "1", urls[0])
        self.check_everywhere(acknowledged, urls + [fourth.client_url])
        # All of them come back from their data-dirs, whatever their flags say.
        for member in (second, third, fourth):
            member.stop()
        for member in (second, third, fourth):
            member.start()
        self.wait_has(fourth.client_url, "key", "1")
        wait_for("a put after the restart", lambda: try_put(urls[0], "key", "2"))


class LongLog(MembershipTest):
    extra_flags = ("--snapshot-catchup-entries=20",)

    def test_who_joins_late_gets_the_store(self):
        values = {f"large/{i}": str(i) * 300000 for i in range(1, 8)}
        for key, value in values.items():
            for _ in range(5):  # beyond what the logs keep, in bytes and in entries
                self.put(key, value, self.cluster.client_url(1))
        new = self.extra("m4")
        self.ctl("member", "add", "m4", f"--peer-urls={new.peer_url}")
        new.start()
        wait_for("m4 to have started", lambda: "m4" in self.listed())
        for key, value in values.items():
            self.wait_has(new.client_url, key, value)
        self.assertIn("installed a snapshot", new.log())
        wait_for("m4 to vote", lambda: self.ctl(
            "member", "remove", self.hex_id("m1"), endpoints=self.cluster.client_url(1),
            check=False).returncode == 0)
        self.assertEqual(self.wait_end(self.cluster.members[0]), 0)
        new.stop()
        new.start()
        self.wait_has(new.client_url, "large/7", values["large/7"])


class ReplacedLearner(unittest.TestCase):
    def test_its_replacement_gets_no_vote(self):
        directory = temporary_directory(self.addCleanup)
        voter, new = Member(directory, "voter"), Member(directory, "new")
        self.addCleanup(voter.stop)
        lost = voter.start().gateway.must("cluster/member/add", {"peerURLs": ["http://127.0.0.1:1"], "isLearner": True})
        flags = new.command("--initial-cluster-state=existing", initial_cluster=f"voter={voter.peer_url},new={new.peer_url}")
        self.assertIn("It stays a learner", pintle("member", "replace", f"{int(lost['member']['ID']):x}", "--", *flags[1:]).stdout)
        members = voter.gateway.must("cluster/member/list")["members"]
        self.assertEqual({each["peerURLs"][0]: each.get("isLearner", False) for each in members},
                         {voter.peer_url: False, new.peer_url: True})


if __name__ == "__main__":
    main()
