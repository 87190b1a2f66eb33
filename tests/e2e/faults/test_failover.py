"""How long writes stop when the leader dies or is asked to stop, with default timeouts.

One client (tests/e2e/writer.cc) puts one key after another; the gap is from the signal to the next acknowledged put.
PINTLE_KILLS=50 gives the figure of the record; the test itself does a few and allows for a slow machine."""

import contextlib
import os
import signal
import statistics
import time
from pathlib import Path

from tests.e2e.faults.writer import Writer, WriterTest
from tests.lib.deadline import DEADLINE
from tests.lib.processes import main

KILLS = int(os.environ.get("PINTLE_KILLS", "6"))
# The goal is 300 ms at the median. A busy machine gets three times that: more would pass by the election timeout of 1 s alone.
MEDIAN_LIMIT = 0.9


class FailoverTest(WriterTest):
    def gap_after(self, writer, leader, number):
        """Seconds from the signal to the next acknowledgement of a put."""
        with open(writer.path, encoding="utf-8") as lines:
            lines.seek(0, os.SEEK_END)
            began = time.monotonic()
            self.cluster.members[leader].send(number)
            # What was acknowledged before the signal arrived may still be on its way to the file.
            settle = began + 0.02
            while time.monotonic() < began + DEADLINE:
                line = lines.readline()
                now = time.monotonic()
                if line.startswith("ack") and now > settle:
                    return now - began
                if not line:
                    time.sleep(0.001)
        self.fail("writes did not go on")

    def run_round(self, number, rounds):
        writer = Writer(self.cluster, f"failover-{number}/")
        self.addCleanup(writer.stop)
        gaps = []
        for _ in range(rounds):
            self.more_acks(writer, 20)
            leader = self.cluster.leader()
            gaps.append(self.gap_after(writer, leader, number))
            self.cluster.members[leader].stop(number)
            self.cluster.restart(leader)
        writer.stop()
        self.check_nothing_lost(writer, f"failover-{number}/")
        gaps.sort()
        print(f"  {len(gaps)} × {signal.Signals(number).name}: median {statistics.median(gaps) * 1000:.0f} ms, "
              f"worst {gaps[-1] * 1000:.0f} ms")
        return gaps

    def test_killed_leader(self):
        gaps = self.run_round(signal.SIGKILL, KILLS)
        self.assertLess(statistics.median(gaps), MEDIAN_LIMIT)

    def test_peer_sockets_have_the_highest_descriptors(self):
        """Linux closes those first after a kill, so that the peers do not wait for thousands of clients' sockets."""
        process = Path(f"/proc/{self.cluster.members[self.cluster.leader()].pid()}")
        rows = [line.split() for line in (process / "net/tcp").read_text().splitlines()[1:]]
        ports = {f"socket:[{row[9]}]": int(row[1].split(":")[1], 16) for row in rows}
        found = {"peer": [], "client": []}
        for link in (process / "fd").iterdir():
            with contextlib.suppress(FileNotFoundError):  # closed meanwhile
                port = ports.get(os.readlink(link))
                for kind, descriptors in found.items():
                    descriptors += [int(link.name)] if port in self.cluster.layout[kind] else []
        self.assertGreater(min(found["peer"]), max(found["client"]))

    def test_leader_that_is_asked_to_stop(self):
        gaps = self.run_round(signal.SIGTERM, KILLS)
        self.assertLess(statistics.median(gaps), MEDIAN_LIMIT)


if __name__ == "__main__":
    main()
