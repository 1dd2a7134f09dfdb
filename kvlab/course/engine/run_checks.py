"""Run a project's checks on a piece. This needs no process, thread or signal, so it also runs in a browser.

Invariant: an outcome depends only on the project, the piece and the seed. If the piece loops over a set of
    texts, it also depends on PYTHONHASHSEED, so a grader sets that.
"""

from __future__ import annotations

import io
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import redirect_stderr, redirect_stdout
from functools import partial
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.course.digests import digest
from kvlab.course.engine.check_parts import Part, parts_of
from kvlab.course.engine.failure_report import cluster_line, failure_of, joined, retraced
from kvlab.course.engine.fuzz_checks import random_runs
from kvlab.course.engine.harness import CheckFailed, CheckRun
from kvlab.course.engine.step_budget import METER, run_counted
from kvlab.course.mydb.checks import run_milestone
from kvlab.course.mydb.harness import Harness
from kvlab.course.mydb.milestones import result_of
from kvlab.course.mydb.task import Task
from kvlab.course.projects import budget_checks, hard_workloads, interrupted_writes, scripted_checks
from kvlab.course.projects.attacks.search_space import run_attacks
from kvlab.course.projects.project import GROWS, CheckKind, CheckSpec, Project
from kvlab.course.verdict import Check, CheckOutcome
from kvlab.design.loader import of_node
from kvlab.errors import UserError
from kvlab.explain import violation as v
from kvlab.explain.analysis.classify import crash_of
from kvlab.explain.analysis.line_ranking import Earlier
from kvlab.script.commands import StartCluster
from kvlab.stage import TAKE_A_CONTEXT, Stage
from kvlab.text.textfile import read_text
from kvlab.usercode.load_file import PieceError, described
from kvlab.world.print_capture import without_await_warnings

TRIALS: dict[CheckKind, Callable[[CheckRun, CheckSpec], None]] = {
    CheckKind.ANSWERS: scripted_checks.answers,
    CheckKind.SHARES: scripted_checks.shares,
    CheckKind.PAYS: scripted_checks.pays,
    CheckKind.RESTART: scripted_checks.restart,
    CheckKind.AWAY: scripted_checks.away,
    CheckKind.RETURNS: scripted_checks.returns,
    CheckKind.ALONE: scripted_checks.alone,
    CheckKind.CUT_AND_RESTART: scripted_checks.cut_and_restart,
    CheckKind.CUT_AND_DEATH: scripted_checks.cut_and_death,
    CheckKind.BAD_NETWORK: scripted_checks.bad_network,
    CheckKind.CLOCKS: scripted_checks.clocks,
    CheckKind.SURVIVORS: scripted_checks.survivors,
    CheckKind.LAST_COPY: scripted_checks.last_copy,
    CheckKind.SCENARIO: scripted_checks.scenario,
    CheckKind.HALF_WRITE: interrupted_writes.half_write,
    CheckKind.CUT_OFF: interrupted_writes.cut_off,
    CheckKind.TAKEOVER: interrupted_writes.takeover,
    CheckKind.SECOND_FAULT: interrupted_writes.second_fault,
    CheckKind.LATE_COPY: interrupted_writes.late_copy,
    CheckKind.OLD_VALUE: interrupted_writes.old_value,
    CheckKind.SAME_VALUES: hard_workloads.same_values,
    CheckKind.SAME_PAYMENTS: hard_workloads.same_payments,
    CheckKind.LONG_OUTAGE: hard_workloads.long_outage,
    CheckKind.ONE_RESTART: hard_workloads.one_restart,
    CheckKind.WRITE_IN_REPAIR: hard_workloads.write_in_repair,
    CheckKind.DATA: budget_checks.data,
    CheckKind.FREES: budget_checks.frees,
    CheckKind.IDLE: budget_checks.idle,
    CheckKind.MESSAGES: budget_checks.messages,
    CheckKind.TIME: budget_checks.time,
}
"""What each trial does. Only `RANDOM` is missing: it plays many runs, and not one."""

FIXED_SEED = 1
"""The chance of the network and the fuzzer, in mydb and with casts. So no luck decides about a grade."""

FIRST_WITH_A_RING = 3
"""The chapter."""


def run_checks(
    project: Project,
    piece: Path,
    seed: int = 1,
    *,
    only: Collection[str] | None = None,
    shrinks: bool = True,
    earlier: str = "",
    passing: str = "",
) -> Iterator[Check]:
    """Return the results one by one. Raises PieceError at once if the file is no node, and UserError.

    Without `shrinks`, a random run that fails stays as long as it was, and no failure is explained.
    `earlier` is the reader's file of the chapter before: a report prefers the lines that are new since then.
    Even more, it prefers those since `passing`, the file at their last new milestone.
    The outcomes are the same.
    """
    for name in only or ():
        if name not in project.check_names:
            raise UserError(f"{project.name} has no check {name}. It has {', '.join(project.check_names)}")
    runner = PartRunner(project, piece, seed, earlier, passing)
    specs = [spec for spec in project.checks if only is None or spec.name in only]
    return (runner.run_check(spec, shrinks=shrinks) for spec in specs)


class _FailedPart(NamedTuple):
    result: Check
    check_run: CheckRun
    failure: CheckFailed


class PartRunner:
    """Runs parts on one file. Each result has the name of its check, and its own rule."""

    def __init__(
        self, project: Project, piece: Path, seed: int, earlier: str = "", passing: str = ""
    ) -> None:
        """Raises PieceError if the file is no node, and UserError."""
        self._project, self._piece, self._seed = project, piece, seed
        self._config = cluster_of(project, piece, seed)
        starter = project.starter_text if project.starter else ""
        if isinstance(project, Task):
            self._earlier = Earlier(earlier, passing=passing)
        else:
            self._earlier = Earlier(starter or earlier, bool(starter))
        self.digest = digest(read_text(piece))
        self._failed: dict[Part, _FailedPart] = {}
        self._check_run = self._new_check_run()

    @property
    def random_runs(self) -> int:
        """Return how many the running part has made."""
        return self._check_run.random_runs

    def run_check(self, spec: CheckSpec, *, shrinks: bool) -> Check:
        """Run the parts of one check, up to the first that fails."""
        results: list[Check] = []
        for part in parts_of(self._project, [spec.name]):
            if all(result.passed for result in results):
                results.append(self.explained(part) if shrinks else self.run(part))
        return result_of(spec, results)

    @without_await_warnings()
    def run(self, part: Part) -> Check:
        """Return the outcome. A failure isn't shrunk, and has no trace."""
        began, project, spec = time.perf_counter(), self._project, self._spec_of(part)
        check_run = self._check_run = self._new_check_run()
        result = Check(
            part.check, part.rule, CheckOutcome.PASSED, digest=self.digest, milestone=part.milestone
        )
        METER.begin(str(self._piece.absolute()), project.steps)
        METER.reset_profile()
        if isinstance(project, Task):
            harness, milestone = Harness(project, check_run), project.milestone(part.milestone)
            failure = _failure_in(spec, partial(run_milestone, harness, milestone, part.index))
            result = replace(result, measurement=harness.measurement)
            if failure is None and part.check == project.bad_day:
                lines = cluster_line(check_run.config, self._piece), *joined(harness.first_run)
                result = replace(result, scenario="".join(f"{line}\n" for line in lines))
        else:
            failure = _failure_in(spec, partial(_run_trials, check_run, spec))
        result = replace(result, seconds=time.perf_counter() - began, hotspot=METER.hotspot())
        if failure is None:
            return replace(result, printed=check_run.printed)
        report = failure_of(check_run, spec, failure, self._piece, explains=False)
        result = replace(result, outcome=failure.outcome, failure=report)
        self._failed[part] = _FailedPart(result, check_run, failure)
        return result

    @without_await_warnings()
    def explained(self, part: Part) -> Check:
        """Return the result with its failure's trace. A part that has just failed here doesn't run again."""
        if part not in self._failed and (result := self.run(part)).passed:
            return result
        result, check_run, failure = self._failed.pop(part)
        if failure.shrink is not None:
            failure = failure.shrink()
        report = failure_of(check_run, self._spec_of(part), failure, self._piece, explains=True)
        return replace(result, failure=report)

    def retraced(self, result: Check) -> Check:
        """Give a failure of the same code the lines of this text."""
        assert result.failure is not None
        return replace(result, failure=retraced(self._new_check_run(), result.failure, self._piece))

    def _new_check_run(self) -> CheckRun:
        return CheckRun(self._project, self._config, self._seed, self._earlier)

    def _spec_of(self, part: Part) -> CheckSpec:
        project = self._project
        if isinstance(project, Task):
            return replace(project.check_of(project.milestone(part.milestone)), rule=part.rule)
        return project.checks[project.check_names.index(part.check)]


def cluster_of(project: Project, piece: Path, seed: int) -> ClusterConfig:
    """Return the project's cluster of these nodes. Of all that the file declares, only its methods count."""
    path = piece.absolute()
    if not path.is_file():
        raise UserError(f"there is no file {piece}")
    METER.begin(str(path), project.steps)
    # Each node prints it again when it starts, and a failed check shows the warnings.
    with redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()):
        stage = of_node(path, run_counted(path))
    if isinstance(project, Task):
        return _cluster_of_a_task(project, stage)
    if project.cas and not stage.conditions:
        raise PieceError(
            path, 0, "the shop can't take a payment: expected `async def cas(self, key, old, new)`"
        )
    if project.has_siblings and not stage.contexts:
        raise PieceError(path, 0, f"the shop can't tell what a customer has seen. {TAKE_A_CONTEXT}")
    if project.deletes and not stage.deletes:
        shape = f"async def delete(self, key{', context' if stage.contexts else ''})"
        raise PieceError(path, 0, f"a customer can't delete a key: expected `{shape}`")
    is_asked = {"deletes": project.deletes, "conditions": project.cas}
    features = tuple(feature for feature in stage.features if is_asked.get(feature, True))
    stage = replace(stage, features=features, promises=(), host="project", replicas_min=project.replicas_min)
    given = {"nodes": project.nodes, "timeout_ms": project.timeout_ms, "chance": "named"}
    return checked(StartCluster(stage, given).config(FIXED_SEED if project.casts else seed))


def _cluster_of_a_task(task: Task, stage: Stage) -> ClusterConfig:
    """The file may still lack what its chapter adds, and chapter 2 goes by its promises."""
    not_asked = ("conditions",) if task.name == GROWS else ("deletes", "conditions")
    features = tuple(feature for feature in stage.features if feature not in not_asked)
    if task.chapter < FIRST_WITH_A_RING and not stage.places:
        stage = replace(stage, replicas_min=task.nodes)  # so no checker advises @kvlab.replicas
    given = {"nodes": task.nodes, "timeout_ms": task.timeout_ms}
    return checked(StartCluster(replace(stage, features=features, host="project"), given).config(FIXED_SEED))


def _run_trials(check_run: CheckRun, spec: CheckSpec) -> None:
    for trial in (spec.trial, *spec.also):
        if trial is not CheckKind.RANDOM:
            TRIALS[trial](check_run, spec)
            check_run.require_service()
    run_attacks(check_run, spec)
    if spec.trial is CheckKind.RANDOM:  # last, because a script's failure is the same with each seed
        random_runs(check_run, spec)


def _out_of_steps(error: PieceError, before: CheckFailed | None) -> CheckFailed:
    """The reader's code may have caught that error. Then the check may even have passed."""
    crash = crash_of(error, is_endless=True)
    failure = CheckFailed(crash) if before is None else before
    seen = failure.violation
    if isinstance(seen, v.Crash):
        crash = replace(crash, node=seen.node, at_ms=seen.at_ms, key=seen.key, peer=seen.peer)
    failure.violation, failure.outcome, failure.counterexample = crash, CheckOutcome.ENDLESS, None
    failure.key, failure.replays = (
        None,
        before is not None and isinstance(seen, v.Crash) and METER.left >= 0,
    )
    return failure


def _failure_in(spec: CheckSpec, run: Callable[[], None]) -> CheckFailed | None:
    failure = None
    try:
        run()
    except CheckFailed as failed:
        failure = failed
    except MemoryError:
        raise
    except Exception as error:
        failure = CheckFailed(v.Unchecked(reason=described(error)), f"the check {spec.name} has a bug")
        failure.outcome = CheckOutcome.OURS
    return failure if METER.error is None else _out_of_steps(METER.error, failure)
