"""bench/fleet at a small size: every kind of request succeeds, and no watch misses an event, also across a failover."""

import os
import unittest

from tests.lib.deadline import DEADLINE
from tests.lib.processes import BUILD, ROOT, main, run

# The run is many steps, and includes an election timeout of 10 s.
RUN_SECONDS = 2 * DEADLINE


class Fleet(unittest.TestCase):
    def test_small_fleet(self) -> None:
        done = run(
            os.path.join(ROOT, "bench", "fleet"), "--nodes=9", "--seconds=1", "--pod-changes=20", "--burst-seconds=0.05",
            "--failover-seconds=1", "--compaction-interval=0", f"--timeout={RUN_SECONDS}",
            # No election under CPU load: a write that it interrupts would count as an error.
            "--member-flag=--election-timeout=10000",
            env={**os.environ, "PINTLE_FLEET": os.path.join(BUILD, "pintle-fleet")},
            timeout=None)  # killed from here, it would leave its members running
        steady, failover = done.stdout.split("After SIGKILL")
        self.assertIn("| pod delete | 4 | 0 |", steady)
        self.assertIn("| list of one node's pods | 20 | 0 |", steady)
        # Each of the 20 changes reaches its node and three informers.
        self.assertIn("| events | 80 |", steady)
        self.assertIn("| broken watches | 4 |", failover)
        self.assertIn("| missed events | 0 |", failover)
        self.assertRegex(failover, r"stayed connected, on the slower member \| [0-9.,]*[1-9]")


if __name__ == "__main__":
    main()
