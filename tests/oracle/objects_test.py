"""Checks Pintle alone against the results that the files in objects/ state."""

import contextlib
import unittest

from tests.lib.processes import main, temporary_directory
from tests.oracle import replay, servers


class ObjectsTest(unittest.TestCase):
    def test_errors_and_warnings(self) -> None:
        stack = self.enterContext(contextlib.ExitStack())
        pintle = servers.start_pintle(stack, temporary_directory(stack.callback), disabled_plugins=replay.DISABLED_PLUGINS)
        for request in replay.read(replay.OWN_OBJECTS):
            with self.subTest(str(request)):
                *setup, response = (outcome := replay.send(pintle, request)).values()
                self.assertTrue("request" in outcome and all(each.ok for each in setup), outcome)
                self.assertEqual(response.ok, "errors" not in request.line, response.raw)
                self.assertCountEqual(response.errors, request.line.get("errors", ()), response.raw)
                self.assertCountEqual(response.warnings, request.line.get("warnings", ()))


if __name__ == "__main__":
    main()
