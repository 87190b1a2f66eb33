"""Every watch of both APIs gets every event once and in order, and progress never goes back: on real threads, while members
are killed and paused and readers pause. PINTLE_ROUNDS repeats the faults; PINTLE_WATCH_LOAD names the load when PINTLE_BINARY
is an old release."""

import json
import os
import random
import signal
import subprocess
import tempfile
import threading

from tests.e2e.faults.fault_cluster import FaultTest
from tests.e2e.faults.fault_proxy import FaultProxy
from tests.e2e.faults.kube_watch_load import KubeWatchLoad
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import BUILD, main

LOAD = os.environ.get("PINTLE_WATCH_LOAD", os.path.join(BUILD, "e2e_watch_load"))
FLAGS = ("--watch-progress-notify-interval=100ms", "--snapshot-catchup-entries=100", "--auto-compaction-retention=0")


class OneIoThread(FaultTest):
    extra = (*FLAGS, "--io-threads=1")

    def wait_for_writes(self, member, count):
        def revision():
            return int(self.cluster.gateway(member).must("maintenance/status")["header"]["revision"])
        goal = revision() + count
        wait_for(f"revision {goal}", lambda: revision() >= goal)

    def start_pausing_proxies(self):
        """The ports of a proxy for each member. They read nothing for half of the time."""
        proxies = [FaultProxy(port, dict) for port in self.cluster.layout["client"]]
        done = threading.Event()

        def pause_repeatedly():
            while not done.is_set():
                for mode in ("stall", "pass"):
                    for proxy in proxies:
                        proxy.set(None, mode)
                    done.wait(random.random())

        thread = threading.Thread(target=pause_repeatedly)
        thread.start()
        for cleanup in (*(proxy.stop for proxy in proxies), thread.join, done.set):
            self.addCleanup(cleanup)
        return [proxy.port for proxy in proxies]

    def inject_faults(self):
        self.wait_for_writes(0, 3000)
        for offset in (0, 1):  # the leader, then a follower
            victim = (self.cluster.leader() + offset) % 3
            self.cluster.members[victim].send(signal.SIGSTOP)
            self.wait_for_writes((victim + 1) % 3, 300)
            self.cluster.members[victim].send(signal.SIGCONT)
            self.wait_for_writes(victim, 500)
            victim = (self.cluster.leader() + offset) % 3
            self.cluster.kill(victim)
            self.wait_for_writes((victim + 1) % 3, 500)
            self.restart(victim)
            self.wait_for_writes(victim, 500)

    def test_watches_are_exact(self):
        output = self.enterContext(tempfile.TemporaryFile())
        arguments = [LOAD, str(random.getrandbits(32)), *map(str, self.cluster.layout["client"]),
                     "--", *map(str, self.start_pausing_proxies())]
        load = self.enterContext(subprocess.Popen(arguments, stdin=subprocess.PIPE, stdout=output))
        self.addCleanup(load.kill)
        kube = KubeWatchLoad(self.cluster.api_urls())
        self.addCleanup(kube.stop)
        for _ in range(int(os.environ.get("PINTLE_ROUNDS", "1"))):
            self.inject_faults()
        kube.stop()
        load.communicate(timeout=DEADLINE)
        output.seek(0)
        *changes, counts = map(json.loads, output)
        self.assertEqual(load.returncode, 0, counts)
        counts |= kube.check(self, changes)
        print(counts)
        for exercised in ("events", "progress", "resumed watches", "compacted watches", "KV/Txn", "Lease/LeaseRevoke",
                          "events of paused readers", "ADDED", "MODIFIED", "DELETED", "BOOKMARK"):
            self.assertIn(exercised, counts)


class FourIoThreads(OneIoThread):
    extra = (*FLAGS, "--io-threads=4")


if __name__ == "__main__":
    main()
