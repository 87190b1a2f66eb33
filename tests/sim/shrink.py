"""From a run that fails to a smaller one that fails in the same way: fewer members, kinds of faults, seconds. Pure.

A kind of fault that has not come up before the failure can be left out, and nothing changes. What is left out besides
changes all that happens after it: such a run seldom fails where the first one did, and sometimes in another course of
events. So many courses are tried, each without something else.
"""

import dataclasses
import itertools
import random
from collections.abc import Callable, Iterable, Iterator, Sequence

from tests.sim.findings import Result, Run

LEAST_SECONDS = 0.5


def trimmed(run: Run, failure: Result) -> Run:
    """Without the seconds that come after its failure: nothing before it changes."""
    after = round(failure.simulated_seconds + 0.1, 1)  # 0: nobody knows when
    return dataclasses.replace(run, seconds=after) if 0.1 < after < run.seconds else run


class Shrinker:
    """`first_that_fails`: of these runs one that fails in the same way, trimmed; None: none does, or the time is up."""

    def __init__(self, drawn: Sequence[str], first_that_fails: Callable[[Iterable[Run]], Run | None]) -> None:
        self._drawn = drawn  # kinds of faults
        self._first_that_fails = first_that_fails

    def shrink(self, run: Run) -> Run:
        smaller: Run | None = run
        while smaller is not None:
            run = self._same_course(smaller)
            smaller = self._first_that_fails(self._other_courses(run))
        return run

    def left(self, run: Run) -> list[str]:
        return [kind for kind in self._drawn if kind not in run.without]

    def _same_course(self, run: Run) -> Run:
        for kind in self.left(run):
            run = self._first_that_fails([dataclasses.replace(run, without=(*run.without, kind))]) or run
        while run.seconds >= 2 * LEAST_SECONDS:
            smaller = self._first_that_fails([dataclasses.replace(run, seconds=round(run.seconds / 2, 1))])
            if smaller is None:
                break
            run = smaller
        return run

    def _other_courses(self, run: Run) -> Iterator[Run]:
        chance = random.Random(run.seed)
        left = self.left(run)
        if not left and run.members == 1 and run.seconds < 2 * LEAST_SECONDS:
            return
        for course in itertools.count(1):
            # Mostly little: a failure seldom needs more than a few kinds, and has to find all of them.
            share = chance.choice((0.1, 0.2, 0.4, 0.8))
            without = (*run.without, *(kind for kind in left if chance.random() < share))
            members = max(1, run.members - 2) if chance.random() < 0.2 else run.members
            seconds = run.seconds if chance.random() < 0.8 else max(LEAST_SECONDS, round(run.seconds * 0.7, 1))
            smaller = dataclasses.replace(run, without=without, members=members, seconds=seconds)
            if smaller != run:
                yield dataclasses.replace(smaller, course=course)
