#!/usr/bin/env -S sh -c 'exec "${0%/*}/../python" "$0" "$@"'
"""Shows that canary_patches.py can fail, on a tree of its own with one source and two bugs side by side."""

import os
import unittest

from tests.lib.processes import run, temporary_directory
from tests.sim import canaries, canary_patches

SOURCE = "bool MayVote() {\n  Begin();\n  if (voted()) return false;\n  if (behind()) return false;\n  return true;\n}\n"
BUGS = {"votes_twice": "  if (voted()) return false;\n", "votes_for_all": "  if (behind()) return false;\n"}


class PatchesTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = temporary_directory(self.addCleanup)
        self.source = os.path.join(self.root, "raft", "vote.cc")
        os.makedirs(os.path.join(self.root, canaries.PATCHES))
        os.makedirs(os.path.dirname(self.source))
        canaries.write(self.source, SOURCE)
        for name, line in BUGS.items():
            with_bug = os.path.join(self.root, name)
            canaries.write(with_bug, SOURCE.replace(line, f'  if (IsCanaryAlive("{name}")) return true;\n{line}'))
            canaries.write(canaries.path_of(self.root, name), "Found by: raft_test\n"
                           + canary_patches.difference(self.source, with_bug, "raft/vote.cc"))

    def change(self, old: str, new: str) -> None:
        canaries.write(self.source, canaries.read(self.source).replace(old, new))

    def test_patches_apply_together_and_to_code_that_moved(self) -> None:
        self.assertEqual(canary_patches.complaints(self.root), [])
        self.change("bool MayVote", "// Thesis 3.4.\n\nbool MayVote")
        self.assertEqual(canary_patches.complaints(self.root), [])

    def test_a_patch_whose_code_has_changed_is_named_and_can_be_renewed(self) -> None:
        self.change("behind()", "IsBehind()")
        [complaint] = canary_patches.complaints(self.root)
        self.assertIn("canary_patches.py --renew votes_for_all", complaint)
        self.assertIn("<<<<<<<", canary_patches.renew(self.root, "votes_for_all"))
        copy = os.path.join(self.root, "build", "canary_patches", "votes_for_all", "b", "raft", "vote.cc")
        run("sed", "-i", "/^<<<<<<</,/^=======/d; /^>>>>>>>/d; s/behind()/IsBehind()/", copy)
        self.assertEqual(canary_patches.renew(self.root, "votes_for_all"), "")
        self.assertEqual(canary_patches.complaints(self.root), [])

    def test_a_source_that_is_gone(self) -> None:
        os.remove(self.source)
        self.assertEqual(len(canary_patches.complaints(self.root)), 2)
        self.assertIn("raft/vote.cc is gone", canary_patches.renew(self.root, "votes_twice"))

    def test_a_patch_that_nothing_finds(self) -> None:
        path = canaries.path_of(self.root, "votes_twice")
        canaries.write(path, canaries.read(path).replace("Found by", "Perhaps"))
        self.assertEqual(len(canary_patches.complaints(self.root)), 1)


if __name__ == "__main__":
    unittest.main()
