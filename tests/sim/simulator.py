"""Runs pintle-sim so that whatever befalls one seed is the finding of that seed, and the next ones run."""

import concurrent.futures
import dataclasses
import os
import resource
import signal
import subprocess
import threading
import time
from collections.abc import Callable

from tests.sim import findings

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
# Of CPU time and address space, for one process. Few seeds take a second, and none a tenth of that space.
MOST_SECONDS = 120
MOST_BYTES = 4 << 30
SIGNAL_POLL_SECONDS = 0.2
SAMPLE_SECONDS = 1  # between looks at a process's state
# Reports end in SIGABRT, like broken invariants.
SANITIZERS = {"ASAN_OPTIONS": "abort_on_error=1", "UBSAN_OPTIONS": "abort_on_error=1:print_stacktrace=1",
              "TSAN_OPTIONS": "halt_on_error=1:abort_on_error=1"}


class Simulator:
    """SIGINT and SIGTERM stop what runs, and all that would run later."""

    def __init__(self, preset: str) -> None:
        self.path = os.path.join("build", preset, "pintle-sim")
        self.stopped_by = 0  # a signal
        self._sanitized = preset in ("asan", "tsan")  # they take terabytes of addresses
        self._environment = {**os.environ, **SANITIZERS}
        self._lock = threading.Lock()
        self._running: set[subprocess.Popen[str]] = set()
        self._stopped = False
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, self._note_signal)

    def _note_signal(self, number: int, _: object) -> None:
        self.stopped_by = number  # the loop below sees it; locks are not for signal handlers

    def run(self, first: findings.Run, seeds: int = 1) -> list[findings.Result]:
        """Of so many seeds, from that of `first` on; of fewer: stopped."""
        results: list[findings.Result] = []
        while len(results) < seeds and not self._stopped:
            left = seeds - len(results)
            results += self._run_process(dataclasses.replace(first, seed=first.seed + len(results)).flags(left), left)
        return results

    def _run_process(self, flags: list[str], seeds: int) -> list[findings.Result]:
        """Up to the seed that ends it."""
        with self._lock:
            if self._stopped:
                return []
            # In a process group of its own: Ctrl-C is for this command, which then stops the others.
            process = subprocess.Popen([self.path, *flags, "--each"], cwd=ROOT, env=self._environment,
                                       stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                       text=True, errors="replace", process_group=0)
            self._running.add(process)
        if not self._sanitized:
            limit_memory(process.pid)
        output, hangs = output_of(process)
        with self._lock:
            self._running.discard(process)
        results, rest = findings.read(output)
        if self._stopped or (len(results) == seeds and process.returncode in (0, 1)):
            return results
        results = results[:seeds - 1]  # the last one may have left what only its end shows
        if hangs:
            return [*results, findings.Result(0, f"takes more than {MOST_SECONDS} s")]
        return [*results, findings.breakdown(rest, process.returncode)]

    def faults_of(self, run: findings.Run) -> list[str]:
        """The kinds that its seed has drawn."""
        done = subprocess.run([self.path, *run.flags(), "--list-faults"], cwd=ROOT, capture_output=True, text=True,
                              check=True)
        return [kind for kind in done.stdout.strip().split(",") if kind]

    def _stop(self) -> None:
        with self._lock:
            self._stopped = True
            for process in self._running:
                process.kill()

    def on_all_cores(self, work: Callable[[], None], every_ten_seconds: Callable[[], None] = lambda: None) -> None:
        """Until each `work` is done. What one could not deal with stops all, and is raised."""
        cores = len(os.sched_getaffinity(0))
        with concurrent.futures.ThreadPoolExecutor(cores) as pool:
            workers = [pool.submit(work) for _ in range(cores)]
            told = time.monotonic()
            while not all(worker.done() for worker in workers):
                concurrent.futures.wait(workers, timeout=SIGNAL_POLL_SECONDS, return_when=concurrent.futures.FIRST_EXCEPTION)
                if self.stopped_by or any(worker.done() and worker.exception() for worker in workers):
                    self._stop()
                if time.monotonic() - told >= 10:
                    told = time.monotonic()
                    every_ten_seconds()
        for worker in workers:
            worker.result()


def output_of(process: subprocess.Popen[str]) -> tuple[str, bool]:
    """To its end; true if it had to be killed: it used MOST_SECONDS of CPU time, or slept for as long. Time in which it is
    stopped, or waits for a core, does not count: a long run can be paused, and go on beside others."""
    asleep = 0
    while True:
        try:
            return process.communicate(timeout=SAMPLE_SECONDS)[0], False
        except subprocess.TimeoutExpired:
            state, used = state_of(process.pid)
            asleep = asleep + SAMPLE_SECONDS if state == "S" else 0
        if max(asleep, used) >= MOST_SECONDS:
            process.kill()
            return process.communicate()[0], True


def state_of(pid: int) -> tuple[str, float]:
    """As of ps, and seconds of CPU time; of one that has ended nothing."""
    try:
        with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as file:
            fields = file.read().rpartition(")")[2].split()
    except (FileNotFoundError, ProcessLookupError):
        return "", 0
    return fields[0], (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def limit_memory(pid: int) -> None:
    try:
        resource.prlimit(pid, resource.RLIMIT_AS, (MOST_BYTES, MOST_BYTES))
    except ProcessLookupError:
        pass  # it has ended already


def cpu_seconds() -> float:
    """Of all processes that have ended."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime
