"""bench/costs still works: its generators are tidy, every row succeeds on Pintle, and the summary counts correctly.
Exit status 77: not root."""

import os
import sys
import unittest

from bench.lib.cost_report import Cost, cost_table, ratios, summary
from tests.lib import go_program, machines
from tests.lib.processes import ROOT, main, run

COSTS = os.path.join(ROOT, "bench", "costs")


class Report(unittest.TestCase):
    RESULTS = {
        "pintle": {"fast": Cost(1, 10), "close": Cost(2, 10), "behind": Cost(4, 10), "etcd-auth-login": Cost(9, 10),
                   "refused": Cost(1, 10, "403")},
        "upstream": {"fast": Cost(36, 20), "close": Cost(3, 20), "behind": Cost(2, 20), "etcd-auth-login": Cost(9, 20),
                     "refused": Cost(5, 20), "missing": Cost(5, 20)}}

    def test_exempt_and_failed_rows_are_not_counted(self):
        self.assertEqual(summary(ratios(self.RESULTS, "upstream")), [
            "The geometric mean of 3 rows is 3.0.", "Rows under 1: 1. Rows under 2: 2: behind (0.5), close (1.5).",
            "Exempt, and not counted: etcd-auth-login (1)."])

    def test_a_failed_row_has_no_ratio(self):
        self.assertEqual(cost_table(self.RESULTS).splitlines()[-2:], [
            "| refused | failed | 5 | – | – / 20 |", "| missing | failed | 5 | – | – / 20 |"])


class Generators(unittest.TestCase):
    def test_they_are_formatted_and_pass_vet(self):
        options = {"cwd": os.path.join(ROOT, "bench", "rows"), "env": go_program.environment("golang-etcd-server-dev")}
        self.assertEqual(run("gofmt", "-l", ".", **options).stdout, "")
        run("go", "vet", "./...", timeout=None, **options)

    def test_an_unknown_group_is_rejected(self):
        self.assertIn("unknown setting or group: etcd/pod-reads", run(COSTS, "etcd/pod-reads", check=False).stderr)

    def test_every_row_succeeds(self):
        table = run(COSTS, "--alone", timeout=None).stdout
        for row in ("pod-create", "kms-secret-get", "etcd-jwt-auth-watch"):
            self.assertRegex(table, rf"\| {row} \| \d")


if __name__ == "__main__":
    if not machines.can_make_them():
        sys.exit(77)
    main()
