"""Parts of a design's checks. They can run in any order and in any process, and their results are combined.

A part is a whole check, or a milestone. A long milestone has several, such as one for each seed.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence

import msgspec
from msgspec.structs import replace

from kvlab.course.engine.requirements import CheckSpec
from kvlab.course.verdict import RANDOM_RUNS, Check, Hotspot
from kvlab.world.print_capture import Prints

SLOW_STEPS = 10_000_000
"""The steps of a hotspot from which we mention it."""
LONG_S, COSTLY_STEPS = 5, 100_000
"""After so long, fewer steps are enough. Each may be costly, as with a print in an endless loop."""


class Part(msgspec.Struct, frozen=True):
    """The smallest unit of work that has a result."""

    check: str
    """Empty for an optional milestone."""
    milestone: str
    """Empty if the exercise has no milestones."""
    rule: str
    index: int = 0
    """Its place among the parts of its milestone."""
    runs: int = 1
    """How many runs it counts for, where the reader sees how far a check is."""
    is_own: bool = True
    """It checks what this exercise adds, and doesn't repeat an earlier one or run its fuzzer."""
    unit: str = RANDOM_RUNS
    """What the reader is told that `runs` counts."""

    @property
    def group(self) -> str:
        """Return the name of its milestone, or else of its check. Parts of one group show as one result."""
        return self.milestone or self.check

    @property
    def is_optional(self) -> bool:
        """Return whether its result has no effect on the points."""
        return not self.check

    @property
    def name(self) -> str:
        """Return its unique name within the exercise, under which its result is stored."""
        return f"{self.group}/{self.index}"


def combine_results(results: Sequence[Check]) -> Check:
    """Merge the results of a check's parts into the first failure, or else one pass. Times are added up."""
    seconds = sum(result.seconds for result in results)
    for result in results:
        if not result.passed:
            return replace(result, seconds=seconds, hotspot=None)
    return replace(
        results[0],
        seconds=seconds,
        hotspot=None,
        measurement=next((result.measurement for result in reversed(results) if result.measurement), None),
        printed=sum((result.printed for result in results), Prints()),
    )


def result_of_check(spec: CheckSpec, results: Sequence[Check]) -> Check:
    """Return the overall result of the check `spec`. Ignore the results of other checks' parts."""
    result = combine_results([result for result in results if result.name == spec.name])
    return replace(result, rule=spec.rule, milestone="" if result.passed else result.milestone)


def slowest(hotspots: Iterable[Hotspot | None], seconds: float = 0) -> Hotspot | None:
    """Return the function with the most steps, summed over `hotspots`, or None if it's under `SLOW_STEPS`.

    Once the current part of a check has run for `LONG_S` `seconds`, the threshold is `COSTLY_STEPS`.
    A final verdict passes 0, so it's the same on each machine.
    """
    calls: Counter[str] = Counter()
    steps: Counter[str] = Counter()
    for hotspot in filter(None, hotspots):
        calls[hotspot.function] += hotspot.calls
        steps[hotspot.function] += hotspot.steps
    for function, most in steps.most_common(1):
        if most >= (SLOW_STEPS if seconds < LONG_S else COSTLY_STEPS):
            return Hotspot(function, calls[function], most)
    return None
