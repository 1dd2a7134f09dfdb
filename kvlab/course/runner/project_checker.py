"""Run a project's checks on one design, with the same restrictions as for a chapter's piece.

It needs no guard: the checks count a node's loops and messages, so no clock decides about a grade.

Invariant: results count in the order of their parts, wherever and whenever they were computed. So the
    verdict is the same with one core or many.
"""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass
from functools import cached_property, partial
from itertools import groupby
from pathlib import Path

from msgspec.structs import asdict, replace

from kvlab.course import restrictions
from kvlab.course.engine.check_parts import Part, parts_of, slowest
from kvlab.course.engine.part_executor import Activity, Executor
from kvlab.course.engine.reuse_results import still_valid
from kvlab.course.engine.run_checks import PartRunner, run_checks
from kvlab.course.exercise_interface import ProjectExercise, unchecked
from kvlab.course.mydb.milestones import combined, result_of, with_checkpoint, with_milestones
from kvlab.course.mydb.task import Task
from kvlab.course.pieces import loader
from kvlab.course.projects.metrics import figures
from kvlab.course.runner.tampering import TamperCheck
from kvlab.course.verdict import Check, CheckOutcome, Checkpoint, CheckStatus, PartResults, PieceVerdict
from kvlab.text.textfile import pinned, read_text
from kvlab.usercode.load_file import PieceError


def _ignore(*_: object) -> None:
    """The callback of a caller that only waits."""


@dataclass
class Grading:
    """The checks of one text. Ask for its `verdict` once."""

    of: ProjectExercise
    piece: Path
    seed: int = 1
    only: Sequence[str] = ()
    _: KW_ONLY
    whole: bool = True
    """Go on after the first failure, and measure the design."""
    fenced: bool = True
    earlier: str = ""
    """As in `run_checks`."""
    checkpoint: Checkpoint | None = None
    optional: bool = True
    """Also run the milestone that has no points."""
    cores: int = 1
    on_status: Callable[[CheckStatus], object] = _ignore
    on_result: Callable[[str, Check], object] = _ignore
    """Gets each result that a later check can reuse, after the name of its part."""

    def __post_init__(self) -> None:
        self.parts = parts_of(self.of.project, self.only or None)
        self._groups = [[*group] for _, group in groupby(self.parts, lambda part: part.group)]
        self._done: list[Check] = []  # one for each group
        self._counted: dict[Part, Check] = {}
        self._reused: dict[str, Check] = {}
        self._tamper_check = TamperCheck()
        if self.fenced:
            self._tamper_check.note()

    def run_part(self, part: Part, tell: Callable[[Activity], object] = _ignore) -> Check:
        """Run one part ahead of the verdict. A page does that in each web worker. Raises PieceError."""
        with self._restricted():
            result = self._here.results[part.name] = self._here.run(part, tell)
        return result

    def verdict(self, known: PartResults | None = None) -> PieceVerdict:
        """Run the parts that are needed, unless their results are `known`."""
        begun = time.perf_counter()
        with self._restricted():
            try:
                with contextlib.closing(self._executor(known)) as executor:
                    self._run_groups(executor)
                verdict = self._verdict_of(self._done)
                if self.whole and not self.only and not self.of.project.starter:
                    found = figures(self.of.project, self.piece, self.seed)
                    verdict = replace(verdict, measured=asdict(found) if found else {})
            except PieceError as error:
                verdict = replace(unchecked(self.of, self.piece, self.seed), problem=loader.failure_of(error))
        if verdict.count and not self.only and not verdict.stopped_early:  # the fence would hide the starter
            verdict = replace(verdict, like_starter=_is_like_starter(self.of, verdict))
        return replace(verdict, seconds=round(time.perf_counter() - begun, 3))

    def preview(self, results: Mapping[str, Check]) -> PieceVerdict:
        """Return the verdict without its trace, and run nothing. `results` reach up to the first failure."""
        counted: dict[Part, Check] = {}
        for part in self.parts:
            counted[part] = results[part.name]
            if not counted[part].passed:
                break
        groups = [[counted[part] for part in group if part in counted] for group in self._groups]
        verdict = self._verdict_of([combined(group) for group in groups if group])
        return replace(verdict, hotspot=slowest(result.hotspot for result in counted.values()))

    @contextlib.contextmanager
    def _restricted(self) -> Iterator[None]:
        watched = restrictions.around(self.piece) if self.fenced else contextlib.nullcontext()
        with pinned(filter(Path.is_file, [self.piece])), watched:
            yield

    @cached_property
    def _here(self) -> Executor:
        """Load the piece. Raises PieceError."""
        restrictions.check_imports(self.of, self.piece)
        passing = self.checkpoint.passing_text if self.checkpoint else ""
        runner = PartRunner(self.of.project, self.piece, self.seed, self.earlier, passing)
        return Executor(runner, partial(self._tamper_check.check, self.piece))

    def _executor(self, known: PartResults | None) -> Executor:
        executor = self._here
        if self.cores > 1 and len(self.parts) > 1:
            from kvlab.course.engine.worker_pool import WorkerPool  # a browser has no processes

            passed = self.checkpoint.passed if self.checkpoint else ()
            current = next((part.group for part in self.parts if part.group not in passed), "")
            executor = WorkerPool(executor, self.cores, whole=self._goes_on, current=current)
        if known is not None:
            self._reused = still_valid(known, read_text(self.piece))
            executor.results |= self._reused
        return executor

    @property
    def _goes_on(self) -> bool:
        """Return whether the other checks still run after a failure."""
        return self.whole or bool(self.only)

    def _wanted(self) -> list[Part]:
        """Return the parts that are still to count, unless one of them fails."""
        failed = {part.check for part, result in self._counted.items() if not result.passed}
        if failed and not self._goes_on:
            return []
        left = [part for part in self.parts if part not in self._counted and part.check not in failed]
        return left if self.optional and not failed else [part for part in left if not part.is_optional]

    def _run_groups(self, executor: Executor) -> None:
        for group in self._groups:
            tell = partial(self._tell_status, executor, group)
            while (wanted := self._wanted()) and wanted[0] in group:
                tell()
                self._count(executor, wanted[0], executor.result(wanted, tell))
            results = [self._counted[part] for part in group if part in self._counted]
            self._done.append(combined(results) if results else _not_tried(group[0]))
        if self._goes_on:
            self.on_status(self._status())

    def _count(self, executor: Executor, part: Part, result: Check) -> None:
        """Only the first failure is explained, because that takes seconds."""
        is_first = all(one.passed for one in self._counted.values())
        self._counted[part] = result
        # A reused failure has its trace, but a new comment may have moved its lines.
        is_reused = part.name in self._reused
        needs_a_trace = result.digest != executor.runner.digest if is_reused else is_first
        if needs_a_trace and not (result.passed or part.is_optional):
            if not self._goes_on:
                self.on_status(replace(self._status(), verdict=self._verdict_of([*self._done, result])))
            result = executor.runner.retraced(result) if is_reused else executor.explained(part)
        result = self._counted[part] = replace(result, digest=executor.runner.digest)
        if result.passed or (is_first and result.outcome is not CheckOutcome.OURS):
            self.on_result(part.name, result)

    def _status(self) -> CheckStatus:
        required = [group[0] for group in self._groups if not group[0].is_optional]
        return CheckStatus(
            outcomes=tuple(result.outcome for result in self._done if result.name),
            total=len(required),
            own=0 if self.only else sum(part.is_own for part in required),
        )

    def _tell_status(self, executor: Executor, group: Sequence[Part]) -> None:
        activities = [_activity_of(executor, part) for part in group]
        before = [result.hotspot for part, result in self._counted.items() if part not in group]
        seconds = max(activity.seconds for activity in activities)
        status = replace(
            self._status(),
            milestone=group[0].milestone,
            rule=group[0].rule,
            runs_done=sum(activity.runs for activity in activities),
            runs=sum(part.runs for part in group),
            hotspot=slowest([*before, *(activity.hotspot for activity in activities)], seconds),
        )
        self.on_status(status)

    def _verdict_of(self, done: Sequence[Check]) -> PieceVerdict:
        """Return the verdict for these results of the first groups."""
        project = self.of.project
        results = (*done, *(_not_tried(group[0]) for group in self._groups[len(done) :]))
        verdict = replace(
            unchecked(self.of, self.piece, self.seed),
            checks=results,
            idea=self.of.idea,
            hotspot=slowest(result.hotspot for result in self._counted.values()),
        )
        if not isinstance(project, Task):
            return verdict
        if self.only:
            specs = [spec for spec in project.checks if spec.name in self.only]
            return replace(verdict, checks=tuple(result_of(spec, results) for spec in specs))
        verdict = with_milestones(verdict, project, results)
        if self.checkpoint is None:
            return verdict
        began_as = self.earlier or project.starter_text
        return with_checkpoint(verdict, project, self.checkpoint, read_text(self.piece), began_as)


def _not_tried(part: Part) -> Check:
    return Check(part.check, part.rule, CheckOutcome.NOT_TRIED, milestone=part.milestone)


def _activity_of(executor: Executor, part: Part) -> Activity:
    if (result := executor.results.get(part.name)) is not None:
        return Activity(part.runs, result.hotspot)
    return executor.activities.get(part.name, Activity())


def _is_like_starter(of: ProjectExercise, verdict: PieceVerdict) -> bool:
    """Return whether the project has a starter that passes each check that this piece has passed.

    So a comment or a needless line earns as little as the starter itself.
    """
    starter = of.project.starter_file
    if starter is None:
        return False
    passed = [check.name for check in verdict.checks if check.passed]
    try:
        checks = run_checks(of.project, starter, verdict.seed, only=passed, shrinks=False)
        return all(check.passed for check in checks)
    except PieceError:  # a starter may lack a method that the student has to add
        return False
