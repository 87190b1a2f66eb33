"""Every test is run by .ci/run or by a part of .ci/full."""

import ast
import functools
import json
import os
import re
import tomllib
import unittest
from fnmatch import fnmatchcase
from importlib.util import resolve_name
from pathlib import Path

from tests.lib.processes import BUILD, ROOT, main, run, temporary_directory
from tests.tidy.python_rules import is_python

TABLE = tomllib.loads(Path(ROOT, ".ci/parts.toml").read_text())
PATTERNS = {*TABLE["checked_by_ci"], *(pattern for part in TABLE["parts"].values() for pattern in part["paths"])}
FILES = [path for path in run("git", "ls-files", "-co", "--exclude-standard", cwd=ROOT).stdout.splitlines()
         if os.path.exists(f"{ROOT}/{path}")]
# Commands under tests/ that are not tests.
TOOLS = {"tests/run", "tests/times", "tests/tidy/new_files", "tests/tidy/rules.py",
         "tests/tidy/lint_batches.py", "tests/lib/fetch-go",
         "tests/upstream/nodes/systemctl", "tests/release/upgrade/make_data", "tests/lib/fetch-prometheus",
         "tests/cost/api_cost.py", "tests/cost/cluster_cost.py", "tests/cost/watch_memory.py",
         "tests/upstream/patroni/fetch"}


@functools.cache
def imports_of(path):
    text, modules = Path(ROOT, path).read_text(), []
    for node in ast.walk(ast.parse(text if is_python(path, text) else "")):
        if isinstance(node, ast.Import):
            modules += [each.name for each in node.names]
        elif isinstance(node, ast.ImportFrom):
            parent = resolve_name("." * node.level + (node.module or ""), os.path.dirname(path).replace("/", "."))
            modules += [parent, *(f"{parent}.{each.name}" for each in node.names)]
    return {f"{top}{module.replace('.', '/')}.py" for module in modules for top in ("", "deploy/", "bench/")} & set(FILES)


def with_imports(paths):
    found = set(paths) & set(FILES)
    while more := set().union(*map(imports_of, found)) - found:
        found |= more
    return found


class EveryTestIsListed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # In a copy, because ctest overwrites the log of the run that this test is part of.
        directory = temporary_directory(cls.addClassCleanup)
        Path(directory, "CTestTestfile.cmake").write_text(f'subdirs("{os.path.abspath(BUILD)}")\n')
        cls.entries = json.loads(run("ctest", "--show-only=json-v1", cwd=directory).stdout)["tests"]
        cls.labels = {entry["name"]: {label for each in entry["properties"] if each["name"] == "LABELS"
                                      for label in each["value"]} for entry in cls.entries}
        steps = re.findall(r"^step tests/run .*-L '?([\w|]+)'?$", Path(ROOT, ".ci/run").read_text(), re.M)
        cls.listed = {label for step in steps for label in step.split("|")} | set(TABLE["parts"])

    def test_every_entry_is_in_a_list(self):
        self.assertEqual([name for name, labels in self.labels.items() if not labels & self.listed], [])

    def test_the_lists_name_exactly_the_labels_that_exist(self):
        self.assertEqual(set().union(*self.labels.values()), self.listed)

    def test_the_budgets_of_the_parts_add_up_to_three_hours(self):
        self.assertLessEqual(sum(part["minutes"] for part in TABLE["parts"].values()), 180)

    def test_every_script_is_an_entry(self):
        commands = {os.path.normpath(word) for entry in self.entries for word in entry.get("command", [])}
        scripts = {path for path in FILES if path.startswith("tests/") and (
            os.access(f"{ROOT}/{path}", os.X_OK) or re.search(r"/test_\w+\.py$|_test\.py$", path)
            or path.endswith(".py") and re.search(r"^if __name__ ==", Path(ROOT, path).read_text(), re.M))}
        self.assertEqual({path for path in scripts if f"{ROOT}/{path}" not in commands}, TOOLS)

    def test_every_unit_test_is_compiled(self):
        compiled = Path(BUILD, "units.txt").read_text().split()
        tests = [path for path in FILES if path.endswith(".cc")
                 and re.search(r"^TEST(_F|_P)?\(", Path(ROOT, path).read_text(), re.M)]
        self.assertGreater(len(tests), 100)
        self.assertEqual([path for path in tests if path not in compiled], [])

    def test_every_corpus_is_replayed(self):
        self.assertEqual({f"fuzz_replay_{name}" for name in os.listdir(f"{ROOT}/tests/fuzz/corpus")},
                         {name for name, labels in self.labels.items() if "corpus" in labels})

    def test_every_pattern_of_a_part_matches_a_file(self):
        self.assertEqual([each for each in PATTERNS if not any(fnmatchcase(path, each) for path in FILES)], [])

    def test_a_part_is_called_for_by_every_module_that_its_tests_import(self):
        def matches(path, patterns):
            return any(fnmatchcase(path, pattern) for pattern in patterns)
        missed = set()
        for entry in self.entries:
            for part in self.labels[entry["name"]] & set(TABLE["parts"]):
                used = with_imports(os.path.relpath(word, ROOT) for word in entry.get("command", []))
                # A file that no pattern names calls for every part.
                missed |= {(part, path) for path in used
                           if matches(path, PATTERNS) and not matches(path, TABLE["parts"][part]["paths"])}
        self.assertFalse(sorted(missed))


if __name__ == "__main__":
    main()
