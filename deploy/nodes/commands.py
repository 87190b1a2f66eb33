"""Runs commands and polls conditions, with failures as ClusterError."""

import shlex
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from typing import TypeVar

from cluster import ClusterError

T = TypeVar("T")
Progress = Callable[[str, float], None] | None


def run(command: Sequence[str], stdin: str = "", environment: Mapping[str, str] | None = None, timeout: float = 120,
        name: str | None = None) -> str:
    """Returns the standard output. `name` stands for the command in errors."""
    name = name or shlex.join(command)
    try:
        done = subprocess.run(command, input=stdin, env=environment, capture_output=True, text=True, timeout=timeout)
    except subprocess.TimeoutExpired:
        raise ClusterError(f"{name}: timed out after {timeout:.0f} s") from None
    if done.returncode != 0:
        raise ClusterError(f"{name}: exit status {done.returncode}\n{done.stdout}{done.stderr}".rstrip())
    return done.stdout


def retry(what: str, attempt: Callable[[], T | None], progress: Progress = None, seconds: float = 120,
          check: Callable[[], None] | None = None) -> T:
    """Repeats `attempt` while it raises ClusterError or returns something false. An error of `check` ends the wait."""
    began = time.monotonic()
    while True:
        last_error = ""
        try:
            if result := attempt():
                return result
        except ClusterError as error:
            last_error = f"; the last error:\n{error}"
        if check:
            check()
        waited = time.monotonic() - began
        if waited > seconds:
            raise ClusterError(f"timed out after {seconds:.0f} s waiting for {what}{last_error}")
        if progress:
            progress(what, waited)
        time.sleep(min(0.5, 0.05 + waited / 4))  # most attempts start a process, which competes with what is awaited
