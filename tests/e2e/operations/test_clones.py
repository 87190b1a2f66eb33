"""Of several processes with one member ID, the one at the listed peer URL continues."""

import json
import os
import shutil
import signal
import unittest
from typing import Any

from tests.lib.deadline import wait_for
from tests.lib.member import Member
from tests.lib.processes import main, pintle, temporary_directory


class Clones(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = temporary_directory(self.addCleanup)
        self.members = [self.new_member(f"m{i}") for i in range(3)]
        self.initial = ",".join(f"{each.name}={each.peer_url}" for each in self.members)
        for each in self.members:
            each.start(initial_cluster=self.initial, wait=False)
        for each in self.members:
            each.wait_ready()

    def new_member(self, name: str) -> Member:
        member = Member(self.directory, name)
        self.addCleanup(member.stop, signal.SIGKILL)
        return member

    def leader(self) -> Member:
        return wait_for("a leader", lambda: [each for each in self.members if each.gateway.is_leader()])[0]

    def copy_of(self, original: Member, name: str = "copy") -> Member:
        copy = self.new_member(name)
        original.process.pause()
        shutil.copytree(original.data_dir, copy.data_dir)
        original.process.send(signal.SIGCONT)
        return copy

    def assert_stops(self, clone: Member) -> None:
        wait_for("the clone to stop", lambda: not clone.process.pid())
        self.assertRegex(clone.log(), "shutting down.*connects from 127.0.0.1 is a clone")
        self.assertTrue(os.listdir(clone.data_dir))

    def status(self) -> dict[str, Any]:
        return json.loads(pintle("status", "--json", "--", *self.members[0].process.arguments[1:], check=False).stdout)

    def test_clones_of_the_leader_stop_and_are_reported_until_they_are_gone(self) -> None:
        leader = self.leader()
        same, changed = self.copy_of(leader, "same"), self.copy_of(leader, "changed")
        same.start(f"--initial-advertise-peer-urls={leader.peer_url}", f"--name={leader.name}",
                   initial_cluster=self.initial, wait=False)

        def findings() -> list[str]:
            self.assert_stops(changed.start(wait=False))
            return [each["message"] for each in self.status()["findings"] if each["topic"] == "clone"]
        self.assertRegex(wait_for("the finding", findings)[0], f"{leader.name}.*127.0.0.1")
        self.assert_stops(same)
        wait_for("health", lambda: self.status()["healthy"])

    def test_a_clone_of_a_learner_stops(self) -> None:
        learner = self.new_member("learner")
        gateway = self.members[0].gateway

        def is_added() -> bool:
            gateway.request("cluster/member/add", {"peerURLs": [learner.peer_url], "isLearner": True})
            return all(learner.peer_url in str(each.gateway.request("cluster/member/list")) for each in self.members)
        wait_for("the learner to be listed", is_added)
        learner.start("--initial-cluster-state=existing", initial_cluster=f"{self.initial},learner={learner.peer_url}")
        self.assert_stops(self.copy_of(learner).start(wait=False))
        learner.wait_ready()

    def test_a_copy_serves_until_the_listed_member_returns(self) -> None:
        original = self.members[2]
        copy = self.copy_of(original)
        original.stop()
        copy.start().gateway.put("key", "kept")

        def is_listed(member: Member) -> bool:
            return member.client_url in str(self.members[0].gateway.request("cluster/member/list"))
        wait_for("the copy's client URL", lambda: is_listed(copy))
        original.start(initial_cluster=self.initial)
        self.assert_stops(copy)
        wait_for("the original's client URL", lambda: is_listed(original))
        self.assertEqual(original.gateway.get("key"), b"kept")

    def test_member_update_decides_which_process_continues(self) -> None:
        original = self.members[self.members.index(self.leader()) - 1]  # a follower, which forwards the update
        copy = self.copy_of(original)
        member_id = original.gateway.must("maintenance/status")["header"]["member_id"]
        original.gateway.must("cluster/member/update", {"ID": member_id, "peerURLs": [copy.peer_url]})
        wait_for("the update", lambda: all(copy.peer_url in str(each.gateway.request("cluster/member/list"))
                                           for each in self.members))
        copy.start()
        self.assert_stops(original)


if __name__ == "__main__":
    main()
