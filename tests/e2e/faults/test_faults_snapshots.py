"""A member that was away for longer than the log reaches back, or whose store is lost where the log no longer begins at 1,
gets the others' store, under clients whose whole history is checked. Watches on it go on without a gap: the checker's
truth is read from every member."""

import glob
import os
import signal

from tests.e2e.faults.fault_cluster import FaultTest, write_and_cut_logs
from tests.lib.deadline import wait_for
from tests.lib.processes import main

KEPT_ENTRIES = 200


class SnapshotFaultTest(FaultTest):
    extra = (f"--snapshot-catchup-entries={KEPT_ENTRIES}",)

    def write_much(self, but=None):
        """More than a store holds in memory, so that the log is cut: by members other than `but`."""
        write_and_cut_logs(self.cluster, [i for i in range(3) if i != but])

    def member_files(self, i, pattern):
        return sorted(glob.glob(os.path.join(self.cluster.data_dir(i), "member", pattern)))

    def expect_snapshot(self, i):
        wait_for(f"member {i} installs a snapshot", lambda: "installed a snapshot" in self.log(i))

    def test_a_member_that_was_away(self):
        load = self.start_load()
        victim = (self.cluster.leader() + 1) % 3
        self.cluster.kill(victim)
        self.write_much(but=victim)
        load.more(50)
        self.restart(victim)
        self.expect_snapshot(victim)
        load.more(200)
        # Once more from what it has now: a store, and a log that begins behind it.
        self.cluster.kill(victim)
        load.more(50)
        self.restart(victim)
        load.more(200)
        load.finish()

    def test_killed_while_it_gets_one(self):
        load = self.start_load()
        victim = (self.cluster.leader() + 1) % 3
        self.cluster.kill(victim)
        self.write_much(but=victim)
        for _ in range(3):
            self.cluster.start_member(victim)
            wait_for("pieces arrive", lambda: self.member_files(victim, "store-2/*"))
            self.cluster.kill(victim)
        self.restart(victim)
        self.expect_snapshot(victim)
        load.more(200)
        load.finish()

    def test_the_leader_is_killed_while_it_sends_one(self):
        load = self.start_load()
        leader = self.cluster.leader()
        victim = (leader + 1) % 3
        self.cluster.kill(victim)
        self.write_much(but=victim)
        self.cluster.start_member(victim)
        wait_for("the snapshot has begun", lambda: "sending a snapshot" in self.log(leader))
        self.cluster.kill(leader)
        self.cluster.wait_ready(victim)
        self.restart(leader)
        self.expect_snapshot(victim)
        load.more(200)
        load.finish()

    def test_a_store_that_is_lost_beside_a_cut_log(self):
        load = self.start_load()
        self.write_much()
        victim = (self.cluster.leader() + 1) % 3
        self.cluster.members[victim].stop(15)
        for path in self.member_files(victim, "store-*/manifest"):
            os.remove(path)
        self.restart(victim)
        self.expect_snapshot(victim)
        self.assertRegex(self.log(victim), "rebuilding the store")
        load.more(200)
        load.finish()

    def test_restart_of_all_with_cut_logs(self):
        load = self.start_load(watches=3)
        for _ in range(2):
            for i in range(3):  # a store is durable when its member ends in peace; then its log is cut
                self.assertTrue(self.cluster.members[i].stop(), "SIGTERM ended it")
                self.restart(i)
                load.more(300)
            for i in range(3):
                self.cluster.members[i].send(signal.SIGKILL)
            for i in range(3):
                self.cluster.kill(i)
            for i in range(3):
                self.cluster.start_member(i)
            load.more(100)
        load.finish()


if __name__ == "__main__":
    main()
