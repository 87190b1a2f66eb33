"""bench/fleet at a small size: every kind of request succeeds, and no watch misses an event, also across a failover or
a rolling restart."""

import os
import unittest

from tests.lib.deadline import DEADLINE
from tests.lib.processes import BUILD, ROOT, main, run

# The run is many steps, and includes an election timeout of 10 s.
RUN_SECONDS = 2 * DEADLINE


class Fleet(unittest.TestCase):
    def run_fleet(self, *flags: str) -> str:
        return run(
            os.path.join(ROOT, "bench", "fleet"), "--seconds=1", "--pod-changes=20", *flags,
            "--compaction-interval=0", f"--timeout={RUN_SECONDS}",
            # No election under CPU load: a write that it interrupts would count as an error.
            "--member-flag=--election-timeout=10000",
            env={**os.environ, "PINTLE_FLEET": os.path.join(BUILD, "pintle-fleet")},
            timeout=None).stdout  # killed from here, it would leave its members running

    def test_full_workload_and_restarts(self) -> None:
        """More nodes than a member sends away at once, and GOAWAYs at other times too."""
        steady, restarts = self.run_fleet(
            "--nodes=180", "--pods-per-node=1", "--full", "--token-uses=5", "--restarts", "--spread-seconds=0.1",
            "--burst-seconds=0", "--failover-seconds=0", "--member-flag=--api-goaway-chance=0.02").split("Rolling restart")
        self.assertIn("| request with a token | 5 | 0 |", steady)
        self.assertIn("| Event create | 20 | 0 |", steady)  # three for each of 4 new pods, and 8 restarts
        self.assertIn("| EndpointSlice update | 1 | 0 |", steady)
        for row in ("| failed writes | 0 of", "| relists | 0 |", "| missed events | 0 |", "| failed lists | 0 |"):
            self.assertIn(row, restarts)

    def test_small_fleet(self) -> None:
        steady, failover = self.run_fleet("--nodes=9", "--burst-seconds=0.05", "--failover-seconds=1").split("After SIGKILL")
        self.assertIn("| pod delete | 4 | 0 |", steady)
        self.assertIn("| list of one node's pods | 20 | 0 |", steady)
        # Each of the 20 changes reaches its node and three informers.
        self.assertIn("| events | 80 |", steady)
        self.assertIn("| broken watches | 4 |", failover)
        self.assertIn("| missed events | 0 |", failover)
        self.assertRegex(failover, r"stayed connected, on the slower member \| [0-9.,]*[1-9]")


if __name__ == "__main__":
    main()
