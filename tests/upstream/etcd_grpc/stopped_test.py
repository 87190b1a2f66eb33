#!/usr/bin/env -S sh -c 'exec "${0%/*}/../../python" "$0" "$@"'
"""SIGTERM to tests/upstream/etcd_grpc/run ends what it has started. The other server is a second Pintle here: what does not
differ from itself needs no etcd."""

import os
import signal
import subprocess
import unittest

from tests.lib.deadline import DEADLINE, wait_for
from tests.lib.processes import BINARY, BUILD

FOLDER = os.path.dirname(os.path.abspath(__file__))


def is_built_here(pid):
    try:
        return os.path.samefile(os.path.dirname(os.readlink(f"/proc/{pid}/exe")), BUILD)
    except OSError:
        return False


def children(pid):
    """Only our programs: a wrapper around python3, such as pyenv's, has children before any signal handler is set."""
    with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as f:
        return [int(child) for child in f.read().split() if is_built_here(child)]


def runs(pid):
    """Not one that has ended, and only waits to be asked about."""
    try:
        with open(f"/proc/{pid}/stat", encoding="ascii", errors="replace") as f:
            return f.read().rpartition(")")[2].split()[0] not in "ZX"
    except (FileNotFoundError, ProcessLookupError):
        return False


class StoppedTest(unittest.TestCase):
    # So many programs run at once.
    def stop_when(self, count, what):
        run = subprocess.Popen([os.path.join(FOLDER, "run"), "--release=3.5", f"--etcd={BINARY}",
                                "--requests=1000000000"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        started = set()

        def note(those):
            started.update(those)
            return those

        try:
            wait_for(what, lambda: len(note(children(run.pid))) >= count or run.poll() is not None)
            run.terminate()
            said, _ = run.communicate(timeout=DEADLINE)
            self.assertEqual(run.returncode, 1, said)
            self.assertNotIn("Traceback", said)  # which ends with 1 too
            self.assertEqual([pid for pid in started if runs(pid)], [])
        finally:
            for pid in [run.pid, *started]:
                if runs(pid):
                    os.kill(pid, signal.SIGKILL)
            run.wait()

    def test_at_the_beginning(self):
        self.stop_when(1, "the first program")

    def test_while_requests_are_asked(self):
        self.stop_when(3, "two servers and the program")


if __name__ == "__main__":
    unittest.main(verbosity=2)
