"""What the fault tests share: a fresh cluster for each test on a real disk (under build/), the load of load.cc, the
check of its history by check_history, and peers through fault proxies."""

import glob
import os
import signal
import subprocess
import time

from tests.e2e.faults.fault_proxy import FaultProxy
from tests.lib.cluster import EtcdCluster, EtcdTest
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.etcd import encoded
from tests.lib.processes import BUILD, ROOT, free_ports, run, temporary_directory

LOAD = os.path.join(BUILD, "e2e_load")
CHECK = os.path.join(BUILD, "check_history")


def write_and_cut_logs(cluster, members):
    """Afterwards, a member that was away needs a snapshot of 96 MiB."""
    def segments():
        return {path for i in members for path in glob.glob(os.path.join(cluster.data_dir(i), "member", "log", "*.wal"))}
    for i in members:
        cluster.wait_ready(i)
    old = segments()
    run(os.path.join(BUILD, "pintle-bench"), "put", "--endpoints=" + ",".join(cluster.client_url(i) for i in members),
        "--clients=16", "--total=6000", "--keys=500", "--value-bytes=16000")

    # The load can end while a follower still applies it, or the leader still counts on the member that is away.
    def are_cut():
        for i in members:
            cluster.gateway(i).must("kv/deleterange", {"key": encoded("no such key")})
            cluster.gateway(i).must("maintenance/defragment")  # flushes the store
        return not old & segments()
    wait_for("the logs to be cut", are_cut)


class ProxiedCluster(EtcdCluster):
    """Members know each other by fault proxies: set((i, j), mode) is about what member i sends to member j."""

    def __init__(self, folder, members=3, **options):
        ports = free_ports(3 * members)
        self.members = []
        self.proxies = [FaultProxy(port, self.pids) for port in ports[members:2 * members]]
        super().__init__(folder, members, client_ports=ports[:members], peer_ports=ports[members:2 * members],
                         api_ports=ports[2 * members:], **options)

    def pids(self):
        return {i: member.pid() for i, member in enumerate(self.members) if member.pid() is not None}

    def member_arguments(self, i):
        listen = f"--listen-peer-urls={self.peer_url(i)}"
        arguments = super().member_arguments(i)
        for port, proxy in zip(self.layout["peer"], self.proxies):
            arguments = [a if a == listen else a.replace(f"127.0.0.1:{port}", f"127.0.0.1:{proxy.port}")
                         for a in arguments]
        return arguments

    def set_links(self, mode, pairs=None, seconds=0.0):
        for sender, receiver in pairs or self.links():
            self.proxies[receiver].set(sender, mode, seconds)

    def links(self):
        return [(i, j) for i in range(self.size) for j in range(self.size) if i != j]

    def stop(self):
        stopped = super().stop()
        for proxy in self.proxies:
            proxy.stop()
        return stopped


class Load:
    """Runs e2e_load; its figures; stopped and checked by finish()."""

    def __init__(self, cluster, name="load", clients=6, watches=2, checks_headers=True):
        self.history = os.path.join(cluster.folder, name + ".history")
        self.path = os.path.join(cluster.folder, name + ".out")
        self.out = open(self.path, "w", encoding="utf-8")
        self.child = subprocess.Popen(
            [LOAD, "--endpoints=" + ",".join(cluster.client_urls()), "--history=" + self.history,
             f"--clients={clients}", f"--watches={watches}", "--prefix=" + name + "/",
             *([] if checks_headers else ["--skip-headers"])],
            stdout=self.out, stderr=subprocess.STDOUT)

    def figures(self):
        """[(acks so far, failed so far, longest gap in ms of that second)]"""
        with open(self.path, encoding="utf-8") as f:
            words = [line.split() for line in f if line.startswith("acks ") and line.endswith("\n")]
        return [(int(w[1]), int(w[3]), int(w[5])) for w in words]

    def acks(self):
        figures = self.figures()
        return figures[-1][0] if figures else 0

    def lines(self, beginning):
        with open(self.path, encoding="utf-8") as f:
            return [line.strip() for line in f if line.startswith(beginning)]

    def failures(self):
        return self.lines("failed ")

    def more(self, count=200):
        before = self.acks()
        wait_for(f"{count} more acknowledgements", lambda: self.acks() >= before + count)

    def kill(self):
        if self.child.poll() is None:
            self.child.kill()
            self.child.wait()
        self.out.close()

    def finish(self):
        """Ends the load; what check_history says. Raises AssertionError in its words."""
        self.child.send_signal(signal.SIGTERM)
        code = self.child.wait(DEADLINE)
        self.out.close()
        with open(self.path, encoding="utf-8") as f:
            last = f.read()[-500:]
        if code != 0:
            raise AssertionError(f"the load ended with {code}: {last}")
        done = run(CHECK, self.history)
        print("  " + done.stdout.strip())
        return done.stdout


class FaultTest(EtcdTest):
    """A fresh cluster of three for each test."""

    proxied = False

    @classmethod
    def setUpClass(cls):
        pass  # each test has its own

    def setUp(self):
        self.folder = temporary_directory(self.addCleanup, os.path.join(ROOT, "build"))
        self.cluster = (ProxiedCluster if self.proxied else self.cluster_type)(self.folder, self.members, extra=self.extra)
        self.addCleanup(self.clean)
        self.cluster.start()

    def clean(self):
        for member in self.cluster.members:
            member.send(signal.SIGCONT)
        self.cluster.stop()

    def start_load(self, **options):
        load = Load(self.cluster, **options)
        self.addCleanup(load.kill)
        load.more(100)
        return load

    def restart(self, i):
        self.cluster.start_member(i)
        self.cluster.wait_ready(i)

    def member_id(self, i):
        return int(self.cluster.gateway(i).must("maintenance/status")["header"]["member_id"])

    def log(self, i):
        return self.cluster.members[i].log()

    def settle(self, seconds):
        time.sleep(seconds)
