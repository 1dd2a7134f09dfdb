"""Choose the moments of a run for a player that shows them one by one.

Those of the explanation come first. If there is room, the rest of the story fills the gaps between them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from typing import NamedTuple

from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.events.node_state import Position
from kvlab.explain.explanation import KeyMoment
from kvlab.explain.recording.steps import StepOrder
from kvlab.explain.rules import faults, routine_steps
from kvlab.explain.statement import Statement
from kvlab.explain.text.fit_to_page import (
    groups_of,
    moment_of,
    place_of,
    statements_on_the_page,
    tell_the_same,
)
from kvlab.trace.events import ScriptLine

NARRATION_MIN = 2
"""So many `say` lines, the last ones, go before all else. They say what the run is about."""
OFFERED_MAX = 60
"""How many statements we take from each rule of the story. That's more than any timeline has room for."""


class Entry(NamedTuple):
    moment: KeyMoment
    statements: Sequence[Statement]
    position: Position
    """Right after the last of them."""


def timeline_of(findings: Findings, limit: int) -> list[Entry]:
    """Return at most so many entries, in the order of the run."""
    has_failed = findings.wrong is not None or not findings.report.holds
    explained = statements_on_the_page(findings) if has_failed else []
    story = [*_story(findings)]
    situation = _up_to_the_end(findings, routine_steps.narration(findings))[:NARRATION_MIN]
    taken: list[Statement] = []

    def is_told(statement: Statement) -> bool:
        return any(tell_the_same(statement, other) for other in taken)

    for statement in (*situation, *explained, *story):
        if not is_told(statement) and len(groups_of([*taken, statement])) <= limit:
            taken.append(statement)
    return [Entry(moment_of(group, taken), group, _after(findings, group[-1])) for group in groups_of(taken)]


def start_of(findings: Findings) -> Position:
    """Return the position at which all nodes run, and the scenario hasn't begun."""
    first = min(findings.event_of_line.values())
    order, event = findings.record.events[first]
    return Position(event.at_ms, order, first)


def end_of(findings: Findings) -> Position:
    return _position(findings, findings.record.until_ms, findings.end)


def _story(findings: Findings) -> Iterator[Statement]:
    """Yield the most important first: the narration, the faults, and then the rest, backward from the end."""
    for rules in (
        [routine_steps.narration],
        [faults.lines_of_the_scenario, faults.restarts, routine_steps.other_lines],
        [routine_steps.answers, routine_steps.copies],
    ):
        statements = [one for rule in rules for one in _up_to_the_end(findings, rule(findings))]
        yield from sorted(statements, key=place_of, reverse=True)


def _up_to_the_end(findings: Findings, statements: Iterable[Statement]) -> list[Statement]:
    return [*islice((one for one in statements if one.order <= findings.end), OFFERED_MAX)]


def _after(findings: Findings, statement: Statement) -> Position:
    """A line of the scenario has had its effect when the next one begins."""
    position = _position(findings, statement.ms, statement.last_order)
    if statement.scenario_line is None or statement.scenario_line not in findings.event_of_line:
        return position
    for index in range(findings.event_of_line[statement.scenario_line] + 1, position.events):
        if isinstance(findings.record.events[index][1], ScriptLine):
            return position._replace(events=index)
    return position


def _position(findings: Findings, ms: float, order: StepOrder) -> Position:
    past = [event for at, event in findings.record.events if at <= order and event.at_ms <= ms]
    return Position(ms, order, len(past))
