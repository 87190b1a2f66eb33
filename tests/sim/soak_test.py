#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
"""tests/soak on a program that breaks in every way that pintle-sim could, and the grouping of what is found."""

import contextlib
import importlib.machinery
import importlib.util
import io
import itertools
import os
import re
import signal
import sys
import unittest
from unittest import mock

from tests.lib import processes
from tests.lib.deadline import DEADLINE
from tests.lib.processes import ROOT, temporary_directory
from tests.sim import findings, shrink, simulator

SOAK = os.path.join(ROOT, "tests", "soak")

# By the last digit of the seed. A wrapper such as pyenv's would sleep while it starts Python, which counts as a hang.
PROGRAM = f"#!{sys.executable}" + r"""
import os, signal, sys, time
def flag(name):
    return int(sys.argv[sys.argv.index(name) + 1])
if "--list-faults" in sys.argv:
    print("cut,crash")
    sys.exit()
broken = 0
for seed in range(flag("--from"), flag("--from") + flag("--seeds")):
    if seed % 10 in (3, 4):
        broken = 1
        print(f"\nVIOLATION in seed {seed} after 12.5s:\n  revision {seed} is lost\n"
              "  replay: pintle-sim --seeds 1 --trace")
    if seed % 10 == 5:
        print("a.cc:7: invariant broken: ok: a term went back", flush=True)
        os.abort()
    if seed % 10 == 6:
        time.sleep(60)
    if seed % 10 == 7:
        try:
            bytearray(8 << 30)
        except MemoryError:
            print("terminate called after throwing an instance of 'std::bad_alloc'", flush=True)
            os.abort()
    if seed % 10 == 8 and flag("--members") == 3:
        os.kill(os.getppid(), signal.SIGTERM)
        time.sleep(60)
    if seed % 10 == 9:  # paused for longer than a seed may take
        if os.fork() == 0:
            time.sleep(3)
            os.kill(os.getppid(), signal.SIGCONT)
            os._exit(0)
        os.kill(os.getpid(), signal.SIGSTOP)
    print(f"seed {seed}: 90.0 s simulated", flush=True)
sys.exit(broken)
"""


def load_soak():
    loader = importlib.machinery.SourceFileLoader("soak", SOAK)
    module = importlib.util.module_from_spec(importlib.util.spec_from_loader("soak", loader))
    loader.exec_module(module)
    return module


class SoakTest(unittest.TestCase):
    def setUp(self):
        self.soak = load_soak()
        self.program = os.path.join(temporary_directory(self.addCleanup), "pintle-sim")
        with open(self.program, "w", encoding="utf-8") as file:
            file.write(PROGRAM)
        os.chmod(self.program, 0o755)
        for name, value in {"MOST_SECONDS": 2, "Simulator": self.simulator_of(self.program)}.items():
            patch = mock.patch.object(simulator, name, value)
            patch.start()
            self.addCleanup(patch.stop)

    @staticmethod
    def simulator_of(program):
        class OnProgram(simulator.Simulator):
            def __init__(self, preset):
                super().__init__(preset)
                self.path = program
        return OnProgram

    def run_soak(self, *words):
        handlers = {number: signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM)}
        output = io.StringIO()
        try:
            with contextlib.redirect_stdout(output), contextlib.redirect_stderr(output):
                status = self.soak.main(["--no-build", *words])
        finally:
            for number, handler in handlers.items():
                signal.signal(number, handler)
        return status, output.getvalue()

    def test_nothing_found(self):
        status, output = self.run_soak("--seeds", "3", "--from", "0")
        self.assertEqual(0, status, output)
        self.assertRegex(output.splitlines()[-1], r"^OK: 3 seeds \(3 of 3 members\), 0\.07 h .* violations 0$")

    def test_whatever_befalls_a_seed_is_a_finding_and_the_rest_runs(self):
        status, output = self.run_soak("--seeds", "10", "--from", "0", "--members", "5", "--shrink", "0")
        self.assertEqual(1, status, output)
        self.assertRegex(output.splitlines()[-1], r"^BROKEN: 10 seeds \(10 of 5 members\), .* violations 5$")
        summary = output[output.index("FOUND by"):]
        self.assertIn("FOUND by 2 of the seeds: revision 3 is lost\n  seeds: 3 4\n", summary)
        self.assertIn("died of SIGABRT: a.cc:7: invariant broken: ok: a term went back", summary)
        self.assertIn("takes more than 2 s", summary)
        self.assertIn("std::bad_alloc", summary)
        self.assertEqual(4, summary.count("replay: "))
        self.assertIn(f"{self.program} --seeds 1 --from 5 --members 5 --trace", summary)

    def test_smaller_run_is_told(self):
        _, output = self.run_soak("--seeds", "1", "--from", "3")
        self.assertRegex(output, r"smaller: \S+ --seeds 1 --from 3 --members 1 --seconds 0\.\d "
                                 r"--without cut,crash( --course \d+)? --trace\n.*: 1 members, 0\.\d s, no faults")

    def test_first_stops_at_the_first(self):
        _, output = self.run_soak("--seeds", "1000", "--from", "3", "--first", "--shrink", "0")
        self.assertLess(int(re.search(r"BROKEN: (\d+) seeds", output)[1]), 20)

    def test_stopped_by_a_signal(self):
        simulator.MOST_SECONDS = DEADLINE
        status, output = self.run_soak("1", "--from", "8")
        self.assertEqual(128 + signal.SIGTERM, status)
        self.assertRegex(output.splitlines()[-1], r"^(OK|BROKEN): \d+ seeds")
        self.assertNotIn("SIGKILL", output)

    def test_program_that_does_not_run_is_no_finding(self):
        with open(self.program, "w", encoding="utf-8") as file:
            file.write("#!/bin/sh\necho what is --from\nexit 109\n")
        status, output = self.run_soak("1")
        self.assertEqual(2, status)
        self.assertIn("cannot be run: exit status 109: what is --from", output)

    def test_wrong_flags(self):
        for words in ([], ["0"], ["nan"], ["--seeds", "-1"], ["1", "--members", "4"], ["1", "--from", "x"]):
            done = processes.run(SOAK, "--no-build", *words, check=False)
            self.assertEqual((2, ""), (done.returncode, done.stdout), words)
            self.assertIn("error: ", done.stderr)


class FindingsTest(unittest.TestCase):
    def test_same_but_for_numbers(self):
        for one, other in (
                ("revision 17 after 1m2.5s", "revision 4 after 300ms"),
                ("hashes 00a1b2c3d4e5f607 and 1", "hashes 10a1b2c3d4e5f607 and -2"),
                ("stuck; member 0 is down; member 1 at 3", "stuck; member 2 is down; member 1 at 3; member 0 at 3")):
            self.assertEqual(findings.same(one), findings.same(other))
        self.assertNotEqual(findings.same("member 1 is down"), findings.same("member 1 is up"))

    def test_text_of_several_lines(self):
        output = ("seed 1: 20.0 s simulated\n\nVIOLATION in seed 2 after 1s:\n  one\ntwo\n  replay: x\n"
                  "seed 2, 10 s, 1 violations\nseed 2: 2.5 s simulated\nrest")
        self.assertEqual(([findings.Result(20), findings.Result(2.5, "one\ntwo")], "rest"), findings.read(output))


class ShrinkerTest(unittest.TestCase):
    DRAWN = ("cut", "crash", "pause", "rot", "transfer", "reorder", "message-lost")

    def shrink(self, fails, run):
        def first_that_fails(runs):
            return next((run for run in itertools.islice(runs, 1000) if fails(run)), None)
        return shrink.Shrinker(self.DRAWN, first_that_fails).shrink(run)

    def test_only_what_is_needed_is_left(self):
        def fails(run):  # in few of the courses
            return (not {"crash", "message-lost"} & set(run.without) and run.seconds >= 3 and run.members >= 3 and
                    (run.course * 31 + len(run.without) + run.members) % 17 == 0)
        smallest = self.shrink(fails, findings.Run(seed=1, members=7))
        self.assertTrue(fails(smallest))
        self.assertEqual({"cut", "pause", "rot", "transfer", "reorder"}, set(smallest.without))
        self.assertEqual(3, smallest.members)
        self.assertLess(smallest.seconds, 6)

    def test_what_fails_in_no_other_way_stays(self):
        first = findings.Run(seed=1, members=5)
        self.assertEqual(first, self.shrink(lambda run: run == first, first))

    def test_what_comes_after_the_failure_goes(self):
        first = findings.Run(seed=1, members=5)
        self.assertEqual(17.2, shrink.trimmed(first, findings.Result(17.1, "x")).seconds)
        self.assertEqual(first, shrink.trimmed(first, findings.Result(0, "broke down")))
        self.assertEqual(first, shrink.trimmed(first, findings.Result(60.1, "liveness")))


if __name__ == "__main__":
    unittest.main()
