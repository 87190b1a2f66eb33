"""Checks Pintle alone against kube-apiserver's recorded answers to raw requests and responses."""

import contextlib
import unittest

from tests.lib.processes import main, temporary_directory
from tests.upstream.apiserver import http_comparison, servers


class RawHttpTest(unittest.TestCase):
    maxDiff = None

    def test_the_recorded_answers_are_given(self) -> None:
        stack = self.enterContext(contextlib.ExitStack())
        pintle = servers.start_pintle(stack, temporary_directory(stack.callback))
        self.assertEqual(http_comparison.differences(http_comparison.recorded(), http_comparison.observe(stack, pintle)), [])


if __name__ == "__main__":
    main()
