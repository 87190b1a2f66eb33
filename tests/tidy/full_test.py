""".ci/full chooses, records and reports its parts correctly. It runs in a repository of its own, on a stand-in for tests/run."""

import shutil
import signal
import subprocess
import unittest
from pathlib import Path

from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import ROOT, main, run, temporary_directory

PARTS = """
checked_by_ci = ["LICENSE"]
product = ["kv/*"]
[parts.store]
about = "a"
minutes = 1
paths = ["kv/*", "docs/backup.md"]
without = "short"
[parts.nodes]
about = "b"
minutes = 1
paths = ["deploy/*"]
waits = true
[parts.fuzz]
about = "c"
minutes = 1
paths = ["kv/*"]
build = "echo built >>build/ran"
"""
# build/outcomes/LABEL has a line for each test, with its name and what ctest says of it.
TESTS_RUN = """#!/bin/sh
cd "${0%/*}/.."
[ -e build/outcomes/$4 ] || exit 2
[ $5 != --list ] || exec cut -d' ' -f1 build/outcomes/$4
while read -r name outcome; do
  echo $name | grep -Eq "$6" || continue
  echo $name >>build/ran
  case $outcome in hangs) exec sleep 1000 ;; vanishes) continue ;; esac
  echo "1/2 Test  #7: $name ......$(echo "$outcome" | sed 's/^Passed/   &/')    0.01 sec"
  [ "$outcome" != '***Failed' ] || { status=8; echo "1/1 Test #1: $name ......   Passed    0.01 sec"; }
done <build/outcomes/$4
exit ${status:-0}
"""


class FullCheck(unittest.TestCase):
    def setUp(self):
        self.root = Path(temporary_directory(self.addCleanup))
        self.write(".ci/parts.toml", PARTS)
        shutil.copy(f"{ROOT}/.ci/full", self.root / ".ci")
        self.write(".gitignore", "build\n")
        self.write("tests/run", TESTS_RUN).chmod(0o755)
        self.write("deploy/up", "old")
        self.git("init")
        self.commit()
        self.outcomes("short", in_ci="Passed")
        self.outcomes("store", a="Passed", in_ci="Passed", b="Passed")
        self.outcomes("nodes", n="Passed")
        self.outcomes("fuzz", f="Passed")

    def git(self, *arguments):
        return run("git", "-c", "user.name=test", "-c", "user.email=test@example.com", *arguments, cwd=self.root).stdout

    def commit(self):
        self.git("add", ".")
        self.git("commit", "-m", "next")

    def write(self, name, text=""):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def outcomes(self, label, **outcomes):
        self.write(f"build/outcomes/{label}", "".join(f"{name} {outcome}\n" for name, outcome in outcomes.items()))

    def full(self, *arguments):
        return run(self.root / ".ci/full", *arguments, check=False)

    def ran(self, *arguments, status=0):
        """The tests that this call runs."""
        log = self.write("build/ran")
        done = self.full(*arguments)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return [name for name in log.read_text().split() if name != "built"]

    def chosen(self, commit="HEAD"):
        return [line.split()[0] for line in self.full("--list", "--since", commit).stdout.splitlines()]

    def test_changes_choose_the_parts(self):
        self.write("kv/README.md")
        self.assertEqual(self.chosen(), [])
        self.write("docs/backup.md")
        self.assertEqual(self.chosen(), ["store"])
        self.git("mv", "deploy/up", "LICENSE")
        self.commit()
        self.assertEqual(self.chosen("HEAD~"), ["store", "nodes"])

    def test_an_unknown_file_calls_for_every_part(self):
        self.write("something/new.cc")
        self.assertEqual(self.chosen(), ["store", "nodes", "fuzz"])
        self.assertEqual(self.git("status", "--short"), "?? something/\n")

    def test_bad_arguments_run_nothing(self):
        for arguments in (["nothing"], ["--since", "nothing"], ["--since", ""], ["--since", "HEAD", "store"],
                          ["--afresh", "--list"]):
            self.assertEqual(self.ran(*arguments, status=2), [], arguments)

    def test_only_since_trusts_a_pass_on_another_product(self):
        self.write("deploy/up", "changed")
        self.assertEqual(self.ran(), ["a", "b", "n", "f"])
        self.write("kv/store.cc", "changed")
        self.assertEqual(self.ran("--since", "HEAD"), ["a", "b", "f"])
        self.assertEqual(self.ran(), ["n"])

    def test_a_part_stays_passed_until_a_change_calls_for_it(self):
        self.assertEqual(self.ran(), ["a", "b", "n", "f"])
        self.assertIn(f"[2 passed on {self.git('rev-parse', 'HEAD^{tree}')[:12]}]", self.full("--list").stdout)
        self.write("LICENSE")
        self.assertEqual(self.ran(), [])
        for content in ("uncommitted", "changed again"):
            self.write("deploy/up", content)
            self.assertEqual(self.ran(), ["n"])
        self.commit()
        self.assertEqual(self.ran(), [])
        self.assertEqual(self.full().stdout.splitlines()[-1], "4 passed, 0 failed")

    def test_afresh_forgets_only_the_chosen_parts(self):
        self.ran()
        self.outcomes("store", a="***Failed", b="Passed")
        self.assertEqual(self.ran("--afresh", "store", status=1), ["a", "b"])
        self.assertEqual(self.ran(status=1), ["a"])

    def test_a_lost_tree_or_a_damaged_record_proves_nothing(self):
        self.write("LICENSE")
        self.ran("nodes")
        self.write("LICENSE", "other")
        self.git("prune")
        self.assertEqual(self.ran("nodes"), ["n"])
        self.write("build/full.json", "{")
        self.assertEqual(self.ran("nodes"), ["n"])

    def test_an_interrupted_part_continues_with_its_next_test(self):
        self.outcomes("store", a="Passed", b="hangs")
        record = self.root / "build/full.json"
        with subprocess.Popen([self.root / ".ci/full"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
            try:
                wait_for("the first result", record.exists)
            finally:
                process.send_signal(signal.SIGTERM)
            self.assertEqual(process.wait(DEADLINE), 1)
        self.outcomes("store", a="Passed", b="Passed")
        self.assertEqual(self.ran(), ["b", "n", "f"])

    def test_a_later_part_is_built_early_and_once(self):
        self.ran()
        self.assertIn((self.root / "build/ran").read_text().split()[2:], (["built", "n", "f"], ["n", "built", "f"]))
        self.ran("--afresh", "nodes")
        self.assertEqual((self.root / "build/ran").read_text(), "n\n")

    def test_a_failure_a_skip_and_a_broken_build_fail_their_parts_and_stop_no_other(self):
        self.outcomes("store", a="***Failed", b="***Skipped", c="Passed")
        (self.root / "build/outcomes/nodes").unlink()
        done = self.full()
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, r"store .*FAILED: a \(failed\), b \(not run\)\n"
                                      r".*nodes .*FAILED: tests/run ended with status 2.*\n.*fuzz .*ok\n2 passed, 3 failed\n$")
        self.assertEqual(self.ran("store", status=1), ["a", "b"])

    def test_a_test_without_a_result_has_not_passed(self):
        self.outcomes("store", a="Passed", b="vanishes")
        self.ran("store", status=1)


if __name__ == "__main__":
    main()
