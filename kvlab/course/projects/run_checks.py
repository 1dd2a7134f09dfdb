"""Run a project's checks on a piece. This needs no process, thread or signal, so it also runs in a browser.

Invariant: an outcome depends only on the project, the piece and the seed. If the piece loops over a set of
    texts, it also depends on PYTHONHASHSEED, so a grader sets that.
"""

from __future__ import annotations

import io
import time
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import redirect_stderr, redirect_stdout
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.course.mydb.checks import run_check
from kvlab.course.mydb.harness import Harness
from kvlab.course.mydb.task import Task
from kvlab.course.projects import budget_checks, hard_workloads, interrupted_writes, scripted_checks
from kvlab.course.projects.attacks.search_space import attack
from kvlab.course.projects.fuzz_checks import random_runs
from kvlab.course.projects.harness import CheckFailed, Visit, crashed
from kvlab.course.projects.project import CheckKind, CheckSpec, Project
from kvlab.course.projects.step_budget import METER, run_counted
from kvlab.course.verdict import CallLogKind, Check, CheckOutcome, Failure
from kvlab.design.loader import WARNINGS, of_node
from kvlab.errors import UserError
from kvlab.explain.explanation import Explanation, NoSteps
from kvlab.explain.pipeline import explain
from kvlab.explain.recording.replay import Reported
from kvlab.script.commands import Check as CheckLine
from kvlab.script.commands import Command, Expect, Get, Put, Say, StartCluster, Wait
from kvlab.script.parse import Line, Scenario
from kvlab.stage import TAKE_A_CONTEXT, Stage
from kvlab.text.textfile import read_text
from kvlab.usercode.load_file import PieceError, described

TRIALS: dict[CheckKind, Callable[[Visit, CheckSpec], None]] = {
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

CALL_LOG_MAX = 14
"""The most lines of a run that a failure shows. Its scenario has all."""


def run_checks(
    project: Project, piece: Path, seed: int = 1, *, only: Collection[str] | None = None, shrinks: bool = True
) -> Iterator[Check]:
    """Return the results one by one. Raises PieceError at once if the file is no node, and UserError.

    Without `shrinks`, a random run that fails stays as long as it was, and no failure is explained.
    The outcomes are the same.
    """
    for name in only or ():
        if name not in project.check_names:
            raise UserError(f"{project.name} has no check {name}. It has {', '.join(project.check_names)}")
    config = cluster_of(project, piece, seed)
    specs = [spec for spec in project.checks if only is None or spec.name in only]
    return (_run(Visit(project, config, seed), spec, piece, shrinks) for spec in specs)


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
    features = tuple(feature for feature in stage.features if feature not in ("deletes", "conditions"))
    given = {"nodes": task.nodes, "timeout_ms": task.timeout_ms}
    return checked(StartCluster(replace(stage, features=features, host="project"), given).config(FIXED_SEED))


def _run(visit: Visit, spec: CheckSpec, piece: Path, shrinks: bool) -> Check:
    if not isinstance(task := visit.project, Task):
        return _checked(visit, spec, piece, shrinks, partial(_run_trials, visit, spec, shrinks))
    harness = Harness(task, visit)
    check = _checked(visit, spec, piece, shrinks, partial(run_check, harness, spec, shrinks=shrinks))
    if check.passed and check.name == task.bad_day:
        lines = _cluster_line(visit.config, piece), *_joined(harness.first_run)
        check = replace(check, scenario="".join(f"{line}\n" for line in lines))
    return replace(check, measurement=harness.measurement)


def _run_trials(visit: Visit, spec: CheckSpec, shrinks: bool) -> None:
    for trial in (spec.trial, *spec.also):
        if trial is not CheckKind.RANDOM:
            TRIALS[trial](visit, spec)
            visit.require_service()
    attack(visit, spec)
    if spec.trial is CheckKind.RANDOM:  # last, because a script's failure is the same with each seed
        random_runs(visit, spec, shrinks=shrinks)


def _cluster_line(config: ClusterConfig, piece: Path) -> StartCluster:
    return StartCluster(piece.name, StartCluster.of(config).given)


def _checked(visit: Visit, spec: CheckSpec, piece: Path, shrinks: bool, run: Callable[[], None]) -> Check:
    began = time.perf_counter()
    METER.begin(str(piece.absolute()), visit.project.steps)
    complaint = _complaint(spec, run)
    if METER.error is not None:
        before = complaint or CheckFailed("", "", "", ())
        complaint = crashed(METER.error, before.why, before.lines)
        complaint.outcome, complaint.printed = CheckOutcome.ENDLESS, before.printed
    if complaint is None:
        return Check(spec.name, spec.rule, CheckOutcome.PASSED, time.perf_counter() - began)
    failure = _failure(visit, complaint, piece, shrinks)
    return Check(spec.name, spec.rule, complaint.outcome, time.perf_counter() - began, failure)


def _complaint(spec: CheckSpec, run: Callable[[], None]) -> CheckFailed | None:
    try:
        run()
    except CheckFailed as complaint:
        return complaint
    except MemoryError:
        raise
    except Exception as error:
        ours = CheckFailed("", described(error), f"the check {spec.name} has a bug", ())
        ours.outcome = CheckOutcome.OURS
        return ours
    return None


def _failure(visit: Visit, complaint: CheckFailed, piece: Path, explains: bool) -> Failure:
    cluster = _cluster_line(complaint.config or visit.config, piece)
    commands = _joined(_smallest(visit, complaint))
    lines = [str(line) for line in (cluster, *commands)]
    noticed = " ".join(complaint.got.partition("\n")[0].split())
    scenario = [lines[0], str(Say(f"Watch for this: {noticed}")), *lines[1:]]
    why = complaint.why
    if not commands and not complaint.line:  # such as a measured number: there's no run to watch
        lines, scenario = [], []
    elif len(lines) > CALL_LOG_MAX and complaint.is_random and not explains:
        # The mistake can be anywhere in a random run that wasn't shortened, so its end says nothing.
        why += f". It has {len(lines)} lines. If you run only this check, kvlab shortens and explains it"
        lines = []
    elif len(lines) > CALL_LOG_MAX:
        lines = [lines[0], f"# {len(lines) - CALL_LOG_MAX + 1} more lines", *lines[2 - CALL_LOG_MAX :]]
    code = read_text(piece).split("\n")[complaint.line - 1 : complaint.line] if complaint.line else []
    explanation = _explained(visit, complaint, commands) if explains else None
    return Failure(
        expected=complaint.expected,
        got=complaint.got,
        why=why + visit.unexplained,
        likely=next(map(str, WARNINGS.get(piece.absolute(), ())), ""),
        trail=tuple(line if len(line) <= 100 else f"{line[:97]}..." for line in lines),
        file=piece.name,
        line=complaint.line,
        code="".join(code).strip(),
        printed=complaint.printed,
        scenario="".join(f"{line}\n" for line in scenario),
        kind=CallLogKind.SCENARIO,
        explanation=explanation,
        needs_why=isinstance(visit.project, Task),
    )


def _explained(visit: Visit, complaint: CheckFailed, commands: Sequence[Command]) -> Explanation | None:
    """Explain a wrong answer, a slow one, or an error. The outcome is certain before this runs."""
    if complaint.outcome not in (CheckOutcome.FAILED, CheckOutcome.RAISED):
        return None
    why = complaint.explanation
    if complaint.replays and commands:
        config = complaint.config or visit.config
        every = enumerate((StartCluster.of(config), *commands), 1)
        scenario = Scenario("check", tuple(Line(number, str(one), one) for number, one in every))
        is_slow = complaint.key is not None and isinstance(commands[-1], Put | Get)
        raised = complaint.outcome is CheckOutcome.RAISED
        must_fail = raised or isinstance(commands[-1], Expect | CheckLine)
        with visit.afterwards():
            reported = Reported(raised) if must_fail else None
            starter = visit.project.starter_text if visit.project.starter else ""
            why = explain(scenario, config, reported=reported, passed=is_slow, starter=starter)
    if isinstance(why, NoSteps):
        visit.note(why)
        return None
    return why and replace(why, moments=tuple(replace(moment, held={}) for moment in why.moments))


def _smallest(visit: Visit, complaint: CheckFailed) -> Sequence[Command]:
    """Return the run without the customers of other keys, if it still fails at its last line."""
    if complaint.key is None:
        return complaint.lines
    lines = [one for one in complaint.lines if not isinstance(one, Put | Get) or one.key == complaint.key]
    try:
        with METER.apart(), visit.started() as shop:
            shop.do(*lines)
    except CheckFailed:
        return complaint.lines
    last = shop.last_step
    too_slow = isinstance(last.command, Put | Get) and last.took_ms > visit.project.answer_ms
    return lines if last.failure is not None or too_slow else complaint.lines


def _joined(lines: Sequence[Command]) -> list[Command]:
    """Make one `wait` of several in a row."""
    joined: list[Command] = []
    for line in lines:
        if joined and isinstance(line, Wait) and isinstance(last := joined[-1], Wait):
            joined[-1] = Wait(last.ms + line.ms)
        else:
            joined.append(line)
    return joined
