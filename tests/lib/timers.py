"""Shortens timers of the product (base/timers.h), so that a test need not wait for them."""

import functools
import os
from unittest import mock

from tests.lib.processes import ROOT, run

VARIABLE = "PINTLE_TIMERS_FOR_TESTS_ONLY"


@functools.cache
def known_names():
    found = run("grep", "-rhozP", "--include=*.cc", "--include=*.h", r'\bTimer\(\s*"\K[^"]+', "client", "net", "server", cwd=ROOT)
    return set(found.stdout.split("\0"))


def shorten(add_cleanup, seconds):
    """For the processes that start from now on. `seconds` maps the timers' names to their values."""
    assert not (unknown := seconds.keys() - known_names()), f"the product has no such timer: {sorted(unknown)}"
    # The first setting of a name counts, so a test can override its class.
    settings = [f"{name}={round(value * 1000)}ms" for name, value in seconds.items()] + list(environment().values())
    patch = mock.patch.dict(os.environ, {VARIABLE: ",".join(settings)})
    patch.start()
    add_cleanup(patch.stop)


def environment():
    """The current settings, for a process that does not inherit the test's environment."""
    return {VARIABLE: os.environ[VARIABLE]} if VARIABLE in os.environ else {}
