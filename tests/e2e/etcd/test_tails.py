"""pintle-bench makes the trouble that it measures beside, and bench/compare leaves nothing behind when it is interrupted.
What they say about speed is not looked at."""

import json
import os
import signal
import subprocess
import time
import unittest

from tests.lib.cluster import EtcdTest
from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import BINARY, BUILD, ROOT, main, run

BENCH = os.path.join(BUILD, "pintle-bench")
COMPARE = os.path.join(ROOT, "bench", "compare")


class Troubles(EtcdTest):
    members = 1

    def measure(self, trouble, duration=1):
        done = run(BENCH, "put", "--endpoints=" + self.cluster.client_url(0), "--json", "--warmup=0", "--rate=500",
                   "--keys=500", "--fill=5000", f"--seconds={duration}", f"--while={trouble}", stdin="", check=False)
        self.assertEqual(done.stdout.count("\n"), 2, done.stderr)
        alone, beside = map(json.loads, done.stdout.splitlines())
        self.assertEqual([alone["while"], beside["while"]], ["", trouble])
        self.assertEqual(alone["errors"] + beside["errors"], 0)
        return alone, beside

    def test_each_is_made_and_measured(self):
        for trouble in ("catching-up", "listing", "compacting"):
            with self.subTest(trouble):
                # pintle-bench measures for a fixed time, in which a busy machine may not finish a round.
                duration = 1
                while self.measure(trouble, duration)[1]["rounds"] < 1:
                    print(f"{trouble}: no whole round in {duration} s")
                    self.assertLess(duration, 16)
                    duration *= 4

    def test_ours_is_over_when_our_input_ends(self):
        """The subject is --seconds, which the second measurement must not wait for."""
        alone, beside = self.measure("other", duration=10)
        self.assertLess(beside["seconds"], alone["seconds"])


def mounts():
    """Of comparisons that run from this checkout."""
    with open("/proc/mounts", encoding="utf-8") as f:
        places = [line.split()[1] for line in f]
    return {place for place in places if place.startswith(os.path.join(ROOT, "build", "pintle-compare-"))}


def commands():
    found = []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", encoding="utf-8", errors="replace") as f:
                found.append(f.read().replace("\0", " "))
        except OSError:
            pass  # gone meanwhile
    return found


@unittest.skipUnless(os.geteuid() == 0 and os.path.exists("/dev/loop-control"), "mounts need root and loop devices")
@unittest.skipUnless(os.path.exists(os.path.join(ROOT, "build", "release", "pintle-bench")),
                     "bench/compare has the preset release")
class Interrupted(unittest.TestCase):
    def test_nothing_is_left(self):
        before = mounts()
        # Pintle beside itself: no etcd has to be fetched.
        compare = subprocess.Popen([COMPARE, "--rounds=1", "--seconds=1", "--etcd=" + BINARY, "tail-disk"],
                                   stdout=subprocess.DEVNULL)
        self.addCleanup(compare.wait)
        self.addCleanup(compare.terminate)
        wait_for("mounts", lambda: len(mounts() - before) == 3)
        folder = os.path.dirname(min(mounts() - before))
        wait_for("a frozen disk", lambda: any("--freeze" in c and folder in c for c in commands()))
        time.sleep(0.2)
        compare.send_signal(signal.SIGTERM)
        self.assertEqual(compare.wait(DEADLINE), 1)
        self.assertEqual(mounts() - before, set())
        self.assertEqual([c for c in commands() if folder in c], [])
        self.assertFalse(os.path.exists(os.path.dirname(folder)))


if __name__ == "__main__":
    main()
