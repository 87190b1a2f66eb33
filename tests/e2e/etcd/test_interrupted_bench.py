"""Who interrupts a benchmark leaves no server behind."""

import os
import signal
import subprocess
import unittest

from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import ROOT, main


def children(pid: int) -> list[int]:
    with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as f:
        return [int(child) for child in f.read().split()]


class InterruptedBench(unittest.TestCase):
    def interrupt(self, number: signal.Signals, *command: str) -> None:
        bench = subprocess.Popen([os.path.join(ROOT, "bench", command[0]), *command[1:]], stdout=subprocess.DEVNULL,
                                 stderr=subprocess.DEVNULL)
        try:
            servers = wait_for("three servers", lambda: len(children(bench.pid)) >= 3 and children(bench.pid))
            bench.send_signal(number)
            self.assertEqual(bench.wait(DEADLINE), 1)
            self.assertEqual([pid for pid in servers if os.path.exists(f"/proc/{pid}")], [])
        finally:
            bench.kill()
            bench.wait()

    def test_fleet(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            with self.subTest(number):
                self.interrupt(number, "fleet", "--nodes=10")

    def test_beside_etcd(self) -> None:
        if not os.path.exists(os.path.join(ROOT, "build", "release", "pintle-bench")):
            self.skipTest("it compares what build/release has")
        self.interrupt(signal.SIGTERM, "compare", "put-1", "--rounds=1")


if __name__ == "__main__":
    main()
