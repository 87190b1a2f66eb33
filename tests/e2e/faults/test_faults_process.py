"""Members are killed, frozen and restarted under clients whose whole history is checked: no acknowledged write lost, no
stale linearizable read, no gap in a watch (tests/lib/checker)."""

import os
import random
import signal
import subprocess
import time
from pathlib import Path

from tests.e2e.faults.fault_cluster import CHECK, FaultTest
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import main, run

# A stop takes at most 1.5 s. One that waited for its clients would take the request timeout of 7 s, or forever.
STOP_SECONDS = 6


class ProcessFaultTest(FaultTest):
    def test_kill_9_of_members_at_random(self):
        load = self.start_load()
        dice = random.Random(1)
        for _ in range(5):
            victim = dice.randrange(3)
            self.cluster.kill(victim)
            load.more(50)
            self.restart(victim)
            load.more(50)
        load.finish()

    def test_kill_9_of_all_at_once(self):
        load = self.start_load()
        for _ in range(2):
            for member in self.cluster.members:
                member.send(signal.SIGKILL)
            for i in range(3):
                self.cluster.kill(i)
            for i in range(3):
                self.cluster.start_member(i)
            load.more(100)
        load.finish()

    def test_a_frozen_leader_does_not_lie_when_it_wakes(self):
        load = self.start_load(clients=9)
        for pause in (0.3, 2.0, 4.0):
            leader = self.cluster.leader()
            self.cluster.members[leader].send(signal.SIGSTOP)
            self.settle(pause)  # longer than an election, the last two
            self.cluster.members[leader].send(signal.SIGCONT)
            load.more(100)
        load.finish()

    def test_a_member_that_is_behind_shows_old_values_under_the_old_term(self):
        leader = self.cluster.leader()
        behind, successor = (leader + 1) % 3, (leader + 2) % 3
        self.cluster.gateway(behind).get("k")  # it serves
        self.cluster.members[behind].pause()
        headers = [self.cluster.gateway(leader).put(f"large/{i}", os.urandom(700_000))["header"] for i in range(40)]
        last = headers[-1]["revision"]
        self.cluster.gateway(leader).must("maintenance/transfer-leadership", {"targetID": self.member_id(successor)})
        self.cluster.members[behind].send(signal.SIGCONT)
        deadline = time.monotonic() + DEADLINE
        while len(headers) == 40 or headers[-1]["revision"] != last:  # without a pause, since it catches up quickly
            self.assertLess(time.monotonic(), deadline)
            headers.append(self.cluster.gateway(behind).must("kv/range", {"key": encoded("k"), "serializable": True})["header"])
        history = Path(self.folder, "headers.history")
        history.write_text("".join(f"header 0 0 serializable {each['revision']} {each['raft_term']}\n" for each in headers))
        run(CHECK, history)


class StopTest(FaultTest):
    """SIGTERM ends a member in good time, whatever hangs on it."""

    def assert_stops(self, i):
        self.cluster.members[i].send(signal.SIGTERM)
        self.cluster.members[i].child.wait(STOP_SECONDS)

    def wait_for_calls(self, i, method, count):
        wait_for(f"{count} calls of {method}",
                 lambda: self.cluster.metrics(i).total("grpc_server_started_total", grpc_method=method) >= count)

    def background(self, *arguments, member):
        child = subprocess.Popen(["etcdctl", f"--dial-timeout={DEADLINE}s", f"--command-timeout={DEADLINE}s", *arguments],
                                 stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                 env={**self.cluster.environment(), "ETCDCTL_ENDPOINTS": self.cluster.client_url(member)})
        self.addCleanup(child.wait)
        self.addCleanup(child.kill)
        return child

    def test_a_leader_with_open_watches_under_load(self):
        load = self.start_load()
        leader = self.cluster.leader()
        before = self.cluster.metrics(leader).total("grpc_server_started_total", grpc_method="Watch")
        for prefix in ("a", "b"):
            self.background("watch", prefix, "--prefix", member=leader)
        self.wait_for_calls(leader, "Watch", before + 2)
        load.more(100)
        self.assert_stops(leader)
        load.more(100)
        self.restart(leader)
        load.finish()

    def test_a_leader_with_a_frozen_peer(self):
        leader = self.cluster.leader()
        self.cluster.members[(leader + 1) % 3].pause()
        self.settle(1.2)  # longer than the election timeout
        self.assert_stops(leader)

    def test_a_member_without_a_quorum_whose_clients_wait(self):
        leader = self.cluster.leader()
        for i in range(3):
            if i != leader:
                self.cluster.members[i].pause()
        self.background("watch", "a", member=leader)
        for i in range(4):
            self.background("put", f"a{i}", "b", member=leader)
        self.wait_for_calls(leader, "Watch", 1)
        self.wait_for_calls(leader, "Put", 4)
        self.assert_stops(leader)


if __name__ == "__main__":
    main()
