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
        """Return the name of this part's milestone, or else of its check. A group shows as one result."""
        return self.milestone or self.check

    @property
    def is_optional(self) -> bool:
        """Return whether this part of the checks is ungraded, so its result doesn't affect the points."""
        return not self.check

    @property
    def name(self) -> str:
        """Return "group/index", the unique key under which the result of this part of a check is stored."""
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
    """Combine the `results` of the parts of the check `spec` into one. Ignore those of other checks."""
    result = combine_results([result for result in results if result.name == spec.name])
    return replace(result, rule=spec.rule, milestone="" if result.passed else result.milestone)


def slowest(hotspots: Iterable[Hotspot | None], seconds: float = 0) -> Hotspot | None:
    """Sum these profiler samples by function. Return the costliest, or None if it's under `SLOW_STEPS` steps.

    `seconds` is how long the check has been running. From `LONG_S` on, the threshold drops to `COSTLY_STEPS`.
    Leave it at 0 for a final result, which must not depend on the machine's speed.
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
