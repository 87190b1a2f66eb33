"""The programs under test, and how to run them. PINTLE_BINARY chooses the build."""

import functools
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

import cluster as deploy
from cluster import BINARY, KUBECTL, ROOT, free_ports
from tests.lib.deadline import DEADLINE, wait_for

__all__ = ["BINARY", "BUILD", "KUBECTL", "MEMBER", "ROOT", "STORE_ONLY", "Process", "fetch_conda", "fetch_etcd", "free_ports",
           "main", "needs_api", "pintle", "run", "temporary_directory"]

BUILD = os.path.dirname(BINARY)
# A program without the Kubernetes API (tests/e2e/store_only.cc) that the members run instead. Commands still run BINARY.
STORE_ONLY = os.environ.get("PINTLE_STORE_ONLY")
MEMBER = STORE_ONLY or BINARY
needs_api = unittest.skipIf(STORE_ONLY, "the members have no Kubernetes API")

CRASHES = (signal.SIGSEGV, signal.SIGBUS, signal.SIGABRT)


class Process(deploy.Process):
    """A server in the background, with its output in <folder>/<name>.log."""

    def stop(self, number=signal.SIGTERM):
        if number != signal.SIGKILL:
            self.send(signal.SIGCONT)  # a paused process would not handle the signal
        start = time.monotonic()
        ran = super().stop(number, DEADLINE)
        assert time.monotonic() - start < DEADLINE, f"{self.name} had to be killed:\n{self.log_tail()}"
        has_crashed = ran and self.child is not None and -(self.child.poll() or 0) in CRASHES
        assert not has_crashed, f"{self.name} crashed as it stopped:\n{self.log_tail()}"
        return ran

    def pause(self):
        """Returns once all threads have stopped, which on a busy machine is some time after SIGSTOP."""
        os.waitid(os.P_PID, self.send(signal.SIGSTOP), os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def log(self):
        with open(self.log_file, encoding="utf-8", errors="replace") as file:
            return file.read()

    def wait_for_log(self, text, times=1):
        wait_for(f"{self.name}'s log to say {text!r}", lambda: self.log().count(text) >= times)


def run(*command, check=True, stdin=None, env=None, text=True, timeout=DEADLINE, **options):
    """The CompletedProcess, with its output. With `check`, a failure is an AssertionError that quotes the output."""
    command = [str(word) for word in command]
    source = {"stdin": subprocess.DEVNULL} if stdin is None else {"input": stdin}
    done = subprocess.run(command, env=env, capture_output=True, text=text, timeout=timeout, check=False, **source, **options)
    if check and done.returncode != 0:
        raise AssertionError(f"{' '.join(command)}: exit {done.returncode}\n{done.stdout}{done.stderr}")
    return done


def pintle(*arguments, **options):
    return run(BINARY, *arguments, **options)


def fetch_etcd(series):
    """The directory of etcd's programs. Skips the test on a system that cannot have that series."""
    try:
        return deploy.fetch_etcd(series)
    except deploy.NotOnThisSystem as error:
        raise unittest.SkipTest(str(error)) from error


@functools.cache
def fetch_conda(package, version):
    """The directory of a package's programs. Exits with 77 (skipped) without micromamba or conda."""
    done = subprocess.run([f"{ROOT}/deploy/fetch-conda", package, version], stdout=subprocess.PIPE, text=True, check=False)
    return done.stdout.strip() if done.returncode == 0 else sys.exit(done.returncode)


def temporary_directory(add_cleanup, parent=None):
    """`add_cleanup` is a test's addCleanup or addClassCleanup, or an ExitStack's callback. PINTLE_KEEP=1 keeps the files."""
    directory = tempfile.mkdtemp(prefix="pintle-e2e-", dir=parent)
    if os.environ.get("PINTLE_KEEP"):
        add_cleanup(print, "kept:", directory)
    else:
        add_cleanup(shutil.rmtree, directory, ignore_errors=True)
    return directory


def main():
    """Runs the tests of a file. SIGTERM fails the current test, runs its cleanups, and starts no other."""
    class Result(unittest.TextTestResult):
        def startTestRun(self):
            signal.signal(signal.SIGTERM, lambda *_: (self.stop(), sys.exit(1)))

    unittest.main(testRunner=unittest.TextTestRunner(verbosity=2, resultclass=Result, warnings="default"))
