"""Explain a scenario in which a design fails.

Invariant: `counterexample_of` raises nothing but a Ctrl-C. The failure is certain before we
    begin, and must not get lost.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.design.node_host import NodeHost
from kvlab.explain import violation as v
from kvlab.explain.analysis.classify import refined, violation_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.analysis.line_ranking import NO_EARLIER_FILE, Earlier
from kvlab.explain.analysis.slicing_criterion import with_its_return
from kvlab.explain.counterexample import Counterexample, SceneEvent
from kvlab.explain.events.event_list import EventList
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import RunIndex
from kvlab.explain.events.selection import Recording
from kvlab.explain.events.story import steps_of, story_of
from kvlab.explain.excerpt import excerpt_of
from kvlab.explain.no_steps import ANOTHER_WAY, ENDLESS, NONE_FOUND, NoSteps
from kvlab.explain.recording.direct_replay import record_directly
from kvlab.explain.recording.record import FOR_A_REPORT, Effort, Record
from kvlab.explain.recording.replay import Replay, Reported, replayed
from kvlab.explain.text.headline import headline_of
from kvlab.explain.text.violations import headline_for
from kvlab.script.parse import Scenario
from kvlab.script.run import config_of
from kvlab.world.host import host_class
from kvlab.world.print_capture import without_await_warnings

_WITHOUT_A_FAILING_LINE = (v.WrongReplicas, v.WrongMove, v.OverBudget, v.Leftovers)


class Recorded(NamedTuple):
    record: Record
    replay: Replay | None
    """None if no line of the scenario shows the violation."""


_collections: list[list[Recording]] = []


@contextmanager
def collecting_recordings() -> Iterator[list[Recording]]:
    """Keep the record of each failure that is explained in this block. A debugger then needs no replay."""
    _collections.append([])
    try:
        yield _collections[-1]
    finally:
        _collections.pop()


@without_await_warnings()
def counterexample_of(
    violation: v.Violation,
    scenario: Scenario,
    config: ClusterConfig,
    *,
    reported: Reported | None = None,
    earlier: Earlier = NO_EARLIER_FILE,
) -> Counterexample:
    """Replay a design's failure, and return it with the events and the lines that led to it.

    If you have `reported` more of the failure, the replay must agree with that too.
    """
    found = unexplained(violation, stages.find(config.stage).file)
    try:
        recorded = record_of(violation, scenario, config, reported)
        if isinstance(recorded, NoSteps):
            return replace(found, no_steps=recorded)
        record, replay = recorded
        findings = replay and Findings(replay)
    except Exception as error:
        return replace(found, no_steps=NoSteps.after(error))
    found = explained(violation, record, findings, earlier)
    for recordings in _collections:
        recordings.append(Recording(record, findings, found))
    return found


def name_clients(violation: v.Violation, findings: Findings) -> None:
    """Keep the names that the scenario has for its clients. Only a design's history gets made-up ones."""
    if not isinstance(violation, v.BrokenPromise):
        findings.people.make_up_none(findings.wrong, getattr(violation, "client", ""))


def explained(
    violation: v.Violation, record: Record, findings: Findings | None, earlier: Earlier = NO_EARLIER_FILE
) -> Counterexample:
    """Return the counterexample of a failure that is recorded already."""
    found = unexplained(violation, record.file)
    try:
        if isinstance(violation, v.Crash):
            violation = with_its_return(record, violation)
            found = unexplained(violation, record.file)
        if findings is not None:
            violation = refined(violation, findings)
            name_clients(violation, findings)
            is_a_history = isinstance(violation, v.BrokenPromise)
            headline = headline_of(findings) if is_a_history else headline_for(violation)
            found = replace(found, violation=violation, headline=headline)
        calls, notes = excerpt_of(record, violation, findings, earlier)
        found = replace(found, calls=calls, notes=notes, printed=record.printed.prints())
        if _is_about_all_keys(violation):
            return found
        state = NodeState(record)
        run = EventList(Recording(record, findings, found), RunIndex(record, found, state), state)
        return replace(found, events=tuple(story_of(run)), steps=tuple(steps_of(run)))
    except Exception as error:
        return replace(found, no_steps=NoSteps.after(error))


def _is_about_all_keys(violation: v.Violation) -> bool:
    """Then no single request or fault leads to it, so it has no story."""
    if isinstance(violation, v.OverBudget):
        return violation.cost == "placement" or not violation.key
    return isinstance(violation, v.WrongMove)


def unexplained(violation: v.Violation, file: str | Path) -> Counterexample:
    """Return a counterexample that only says what went wrong."""
    return Counterexample(violation=violation, headline=headline_for(violation), file=Path(file).name)


def record_of(
    violation: v.Violation,
    scenario: Scenario,
    config: ClusterConfig,
    reported: Reported | None = None,
    effort: Effort = FOR_A_REPORT,
) -> Recorded | NoSteps:
    """Run the scenario again, and record each statement up to the violation."""
    config = without_a_step_budget(config)
    is_crash = isinstance(violation, v.Crash)
    is_direct = isinstance(violation, _WITHOUT_A_FAILING_LINE)
    if isinstance(violation, v.Crash):
        is_direct = violation.is_endless or bool(violation.key or violation.peer)
    if not is_direct:
        is_slow = isinstance(violation, v.TooSlow)  # then no line fails
        replay = replayed(
            scenario,
            config,
            None if is_slow else reported or Reported(is_crash),
            is_slow,
            None,
            effort,
            may_be_partial=effort.is_strict,
        )
        if isinstance(replay, Replay):
            return Recorded(replay.record, replay)
        if replay is not None and (not is_crash or replay == ENDLESS):
            return replay
        if not isinstance(violation, v.Crash) or not violation.line:
            return replay or NONE_FOUND
    record = record_directly(scenario, config, violation, effort)
    if record == ANOTHER_WAY and isinstance(violation, v.Crash) and violation.is_endless:
        return ENDLESS
    return record if isinstance(record, NoSteps) else Recorded(record, None)


def replay_of(
    scenario: Scenario,
    config: ClusterConfig | None = None,
    *,
    follow: bytes | None = None,
    effort: Effort = FOR_A_REPORT,
) -> Replay | NoSteps | None:
    """Record a design's run up to its failure. With a key to `follow`, also one that passes."""
    config = config or config_of(scenario)
    if not is_a_design(config):
        return None
    return replayed(scenario, without_a_step_budget(config), None, False, follow, effort)


def story_of_replay(replay: Replay) -> tuple[SceneEvent, ...]:
    """Tell a run in a few sentences, whether it has failed at a line or passed."""
    record, findings = replay.record, Findings(replay)
    if replay.report.failure is not None:
        return explained(violation_of(replay.report.failure), record, findings).events
    findings.people.make_up_none(None, "")
    state = NodeState(record)
    return tuple(story_of(EventList(Recording(record, findings), RunIndex(record, None, state), state)))


def is_a_design(config: ClusterConfig) -> bool:
    return issubclass(host_class(config), NodeHost)


def without_a_step_budget(config: ClusterConfig) -> ClusterConfig:
    return replace(config, stage=replace(stages.find(config.stage), host="node"))
