"""Divide the checks of a design into parts, which can run in any order and in any process.

In a project or a case, a part is a check. In mydb, it's a milestone. The two long milestones have several:
one for each milestone of an earlier chapter, and one for each seed of the fuzzer.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Iterator

import msgspec

from kvlab.course.mydb.task import EARLIER, Milestone, Task
from kvlab.course.projects.project import CheckKind, CheckSpec, Project
from kvlab.course.verdict import Hotspot
from kvlab.fuzz.search import runs_per_seed

SLOW_STEPS = 10_000_000
"""The steps of a hotspot from which we mention it."""
LONG_S, COSTLY_STEPS = 5, 100_000
"""After so long, fewer steps are enough. Each may be costly, as with a print in an endless loop."""


class Part(msgspec.Struct, frozen=True):
    check: str
    """Empty for an optional milestone."""
    milestone: str
    """Empty in a project or a case."""
    rule: str
    index: int = 0
    """Its place among the parts of its milestone."""
    runs: int = 1
    """How many runs it counts for, where the reader sees how far a check is."""
    is_own: bool = True
    """It's a milestone that this chapter adds, or any check of a project."""

    @property
    def group(self) -> str:
        """Return the name of what the reader gets one mark for."""
        return self.milestone or self.check

    @property
    def is_optional(self) -> bool:
        return not self.check

    @property
    def name(self) -> str:
        return f"{self.group}/{self.index}"


def parts_of(project: Project, only: Collection[str] | None = None) -> list[Part]:
    """Return the parts of all checks, or `only` of these. The order decides which failure is the first."""
    specs = [spec for spec in project.checks if only is None or spec.name in only]
    if not isinstance(project, Task):
        return [Part(spec.name, "", spec.rule, runs=_runs_of(project, spec)) for spec in specs]
    parts = [part for milestone in project.milestones for part in _parts_of_milestone(project, milestone)]
    return parts if only is None else [part for spec in specs for part in parts if part.check == spec.name]


def _runs_of(project: Project, spec: CheckSpec) -> int:
    return spec.seeds * runs_per_seed(project.nodes) if spec.trial is CheckKind.RANDOM else 1


def _parts_of_milestone(task: Task, milestone: Milestone) -> Iterator[Part]:
    names, spec = (milestone.check, milestone.name, milestone.rule), task.check_of(milestone)
    if spec.trial is CheckKind.RANDOM:
        for index in range(spec.seeds):
            yield Part(*names, index, runs_per_seed(task.nodes), is_own=False)
    elif milestone.name == EARLIER:
        # Chapter 4 repeats only two short ones, in the middle of its own.
        is_own = any(later.example for later in task.required[task.required.index(milestone) :])
        for index in range(len(task.earlier)):
            yield Part(*names, index, is_own=is_own)
    else:
        yield Part(*names, is_own=bool(milestone.check))


def slowest(hotspots: Iterable[Hotspot | None], seconds: float = 0) -> Hotspot | None:
    """Add up the hotspots of several parts. Return the largest, if it's worth a word.

    `seconds` is the time of a part that still runs. A verdict has none, so it's the same on each machine.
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
