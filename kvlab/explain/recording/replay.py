"""Run a scenario to find its failure, and again to record the steps up to there.

Invariant: the recorded run has the same events as the plain one, and that is the run which was reported.
"""

from __future__ import annotations

import asyncio
import gc
import math
import sys
from collections.abc import Awaitable, Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from kvlab import stages
from kvlab.check.history import Operation
from kvlab.config import ClusterConfig
from kvlab.errors import KvlabError
from kvlab.explain.analysis.contradiction import key_in_question, wrong_operation
from kvlab.explain.no_steps import ANOTHER_WAY, ENDLESS, NONE_FOUND, TOO_COSTLY, NoSteps
from kvlab.explain.recording.hooks import RecordedWorld
from kvlab.explain.recording.record import FOR_A_REPORT, Effort, Record
from kvlab.explain.recording.relevant_steps import Focus, Save
from kvlab.explain.recording.request_ids import SessionWithIds
from kvlab.script.commands import Wait
from kvlab.script.parse import Scenario
from kvlab.script.run import Report, run_scenario
from kvlab.script.step_result import Step
from kvlab.trace.events import AnyEvent, Said
from kvlab.usercode.loop_guard import Guard
from kvlab.world.sim import SimWorld

ENDS_WITHIN_MS = 3_600_000
"""How long a run may take, besides its `wait` lines."""
MARGIN_MS = 0.01
"""How long we go on after the failure, to get all that happens in its moment."""
PARTIAL_LAST_MS = 1000
"""How much of the end of a run a partial record follows."""
WHOLE_OPERATIONS_MAX = 100
"""With more operations, a record of all steps takes seconds."""

_COMPARED_FIELDS = ("at_ms", "node", "to", "kind", "key", "value", "values", "outcome", "line")
"""What two events must have in common. Texts don't count, because they may have an object's address."""


class Reported(NamedTuple):
    """What the caller has seen of the failure. It leaves out what it doesn't know."""

    crashed: bool = False
    history: Sequence[Operation] | None = None
    reason: str = ""
    """What the failing line has found."""


class Replay(NamedTuple):
    """After a `crash`, the report has only the lines and operations that have ended."""

    scenario: Scenario
    config: ClusterConfig
    report: Report
    crash: str
    record: Record
    followed: bytes | None = None
    """If nothing is wrong with the run: the key to tell of."""


class _LineEnd(NamedTuple):
    ms: float
    operations: int
    """How many had ended by then."""


class _Ended(NamedTuple):
    report: Report
    events: list[AnyEvent]
    was_stopped: bool
    operations: dict[int, Operation]
    """Those of the report, by the ids of their requests."""
    line_ends: dict[int, _LineEnd]
    """By the number of the line."""


def replayed(
    scenario: Scenario,
    config: ClusterConfig,
    reported: Reported | None,
    passed: bool,
    follow: bytes | None,
    effort: Effort = FOR_A_REPORT,
    *,
    may_be_partial: bool = False,
) -> Replay | NoSteps | None:
    """Return None if there is nothing to explain: the run passes, or can't even begin.

    `may_be_partial`: of a long run, a record with only the steps in the focus will do.
    """
    world, saves = SimWorld(config), list[Save]()
    world.on_save = lambda node, changes: saves.append(Save(node, world.at_ms(), changes))
    try:
        plain = run_world(scenario, world)
    except KvlabError:  # the error says it all, unless the reported run didn't have it
        return None if reported is None or reported.crashed else ANOTHER_WAY
    if _has_ended_a_call(world):
        return ENDLESS
    if plain.was_stopped and not world.bug:
        return TOO_COSTLY
    report = plain.report
    if reported is not None and not _is_as_reported(report, world, reported):
        return ANOTHER_WAY
    has_passed = report.holds and not world.bug
    followed = follow if has_passed else None
    if has_passed and follow is None and not (passed and report.history):
        return NONE_FOUND if world.crash else None
    end_ms = world.at_ms()
    if report.failure and report.failure.wrong is None:  # other `at` lines may have gone on after it
        end_ms, count = plain.line_ends[report.failure.line]
        report = replace(report, history=report.history[:count])
        if shorter := _without_later_lines(scenario, report, end_ms):
            replay = replayed(shorter, config, None, passed, follow, effort, may_be_partial=may_be_partial)
            if isinstance(replay, Replay) and replay.report.failure == report.failure:
                return replay
    wrong = None if world.bug or followed is not None else wrong_operation(scenario, report)
    end_ms = wrong.end_ms if wrong else end_ms
    key = b"" if world.bug else followed or key_in_question(scenario, report)
    record: Record | NoSteps = TOO_COSTLY
    if not may_be_partial or len(report.history) <= WHOLE_OPERATIONS_MAX:
        record = _recorded(scenario, config, plain, end_ms, Focus(key, plain.events, saves, end_ms), effort)
    if record == TOO_COSTLY and may_be_partial:
        strict = Focus(key, plain.events, saves, end_ms, is_strict=True, last_ms=PARTIAL_LAST_MS)
        record = _recorded(scenario, config, plain, end_ms, strict, effort)
    if isinstance(record, NoSteps):
        return record
    return Replay(scenario, config, report, world.bug, record, followed)


def _without_later_lines(scenario: Scenario, report: Report, failed_ms: float) -> Scenario | None:
    """A record ends with a moment. So it would also have what the next `at` or `then` line does in it."""
    failed_line = report.failure.line if report.failure else math.inf
    later = {one.line for one in report.steps if one.line > failed_line and one.at_ms > failed_ms - MARGIN_MS}
    lines = tuple(line for line in scenario.lines if line.number not in later)
    return replace(scenario, lines=lines) if later else None


def _is_as_reported(report: Report, world: SimWorld, reported: Reported) -> bool:
    if reported.crashed or world.bug:
        return reported.crashed and bool(world.crash)
    if report.failure is None or reported.reason not in ("", report.failure.reason):
        return False
    return reported.history is None or tuple(reported.history) == report.history


def _recorded(
    scenario: Scenario, config: ClusterConfig, plain: _Ended, end_ms: float, focus: Focus, effort: Effort
) -> Record | NoSteps:
    record = Record(stages.find(config.stage).file, end_ms + MARGIN_MS, focus, effort)
    world = RecordedWorld(config, record)
    try:
        recorded = run_world(scenario, world, record)
    except KvlabError:
        return record.gave_up or ANOTHER_WAY
    if record.gave_up:
        return record.gave_up
    if _has_ended_a_call(world):
        return TOO_COSTLY
    if _outline(recorded.events, end_ms) != _outline(plain.events, end_ms):
        return ANOTHER_WAY
    record.operations = plain.operations  # also those that end after the record
    record.finish()
    return record.gave_up or record


def _outline(events: Sequence[AnyEvent], end_ms: float) -> list[tuple[object, ...]]:
    """Leave out the prints. A printed stack, for example, also has the frames of the recording."""
    return [
        (type(event), *[getattr(event, name, None) for name in _COMPARED_FIELDS])
        for event in events
        if event.at_ms < end_ms + MARGIN_MS / 2 and type(event) is not Said
    ]


def _has_ended_a_call(world: SimWorld) -> bool:
    return isinstance(world.watchdog, Guard) and world.watchdog.has_ended_a_call


def run_world(
    scenario: Scenario,
    world: SimWorld,
    record: Record | None = None,
    afterwards: Callable[[], Awaitable[None]] | None = None,
) -> _Ended:
    """Run up to the first crash, or to the end of the record."""
    lines_done: list[Step] = []
    line_ends: dict[int, _LineEnd] = {}
    events: list[AnyEvent] = []
    session, history = SessionWithIds(world), list[Operation]()

    def stop() -> None:
        if not task.cancelling():
            history.extend(session.history)  # an operation that we cancel has no real outcome
            task.cancel()

    def watch(event: AnyEvent) -> None:
        events.append(event)
        if world.bug:
            stop()

    def note(step: Step) -> None:
        lines_done.append(step)
        line_ends[step.line] = _LineEnd(world.at_ms(), len(session.history))

    async def main() -> Report:
        async with world:
            report = await run_scenario(scenario, world, watch=note, session=session)
            if afterwards is not None:
                await afterwards()
            return report

    world.tell_prints()
    world.watch(watch)
    task = world.loop.create_task(main())
    waits_ms = sum(command.ms for command in scenario.commands if isinstance(command, Wait))
    world.loop.call_at(
        min(record.until_ms if record else math.inf, ENDS_WITHIN_MS + waits_ms + 1) / 1000, stop
    )
    if record is not None:
        record.on_giving_up = stop
    tracer, breakpointhook = sys.gettrace(), sys.breakpointhook
    sys.breakpointhook = lambda *_, **__: None  # you have seen this run already
    pauses_collector = record is not None and gc.isenabled()
    if pauses_collector:
        gc.disable()  # it would close the waiting methods of earlier runs, and that looks as if they ran
    sys.settrace(record.trace if record else None)
    try:
        report, was_stopped = world.run(task), False
    except asyncio.CancelledError:
        report, was_stopped = Report(tuple(lines_done), 0, world.at_ms(), history=tuple(history)), True
    finally:
        sys.settrace(tracer)
        sys.breakpointhook = breakpointhook
        if pauses_collector:
            gc.enable()
    operations = dict(zip(session.ids, report.history, strict=False))  # the session has canceled ones too
    if record is not None:
        record.report, record.operations = report, operations
    return _Ended(report, events, was_stopped, operations, line_ends)
