"""Find the places of a run's main events, between which the terminal's debugger jumps.

Each event is a moment of the run's timeline (explain/timeline.py).
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kvlab.explain.events.node_state import Position
from kvlab.explain.events.run_index import Place, RunIndex
from kvlab.explain.recording.steps import NodeStep, StepOrder, StepPhase
from kvlab.explain.rules import outcome
from kvlab.explain.timeline import Entry, end_of, start_of, timeline_of
from kvlab.explain.violation import Crash
from kvlab.game.own_code.recorded_run import RecordedRun
from kvlab.text.cells import without_controls

STEPS_MAX = 15
BEGINS = "The run begins."


class RunEvent(NamedTuple):
    position: Position
    text: str
    step: NodeStep | None = None
    """The step of a node that the text is about."""
    line: int = 0
    """The line that the text cites. 0: none."""
    has_just_run: bool = False
    """Whether that line has certainly just run. An answer may cite the line of a peer."""


def main_events(run: RecordedRun, index: RunIndex) -> list[Place]:
    """Return those of the timeline, and one for each call of the report that they lack."""
    places = [_place_of(event, index) for event in (_start_event(run), *_events_of(run))]
    told = {place.execution.call.root for place in places if place.execution}
    for execution in index.suspects:
        if execution.call.root not in told:
            told.add(execution.call.root)
            places.append(index.after(execution))
    return sorted(places, key=lambda place: place.order)


def _events_of(run: RecordedRun) -> Iterator[RunEvent]:
    """Yield at most STEPS_MAX events, in the order of the run."""
    findings, end = run.findings, end_of(run.findings)
    ends_with_an_answer = findings.wrong is not None
    limit = STEPS_MAX if ends_with_an_answer else STEPS_MAX - 1
    has_begun = bool(findings.event_of_line) or findings.crash is not None
    if has_begun and not findings.record.is_partial:
        for entry in timeline_of(findings, limit):
            text, first = without_controls(entry.moment.text), entry.statements[0]
            yield RunEvent(entry.position, text, first.step, _line_of(entry), bool(first.changes))
    if run.found is not None and isinstance(crash := run.found.violation, Crash):
        step = findings.last_step or next(reversed(findings.steps), None)
        node = crash.node or (step.node if step else "")
        text = f"{node or 'A server'} {'gets stuck' if crash.is_endless else 'crashes'}."
        if not crash.is_endless:
            text = next((one.text for one in outcome.crash(findings)), text)
        yield RunEvent(end, without_controls(text), step, crash.line, bool(node))
    elif not ends_with_an_answer:
        yield RunEvent(end, "The run ends here.")


def _start_event(run: RecordedRun) -> RunEvent:
    """A crash may come before any line of the scenario has ended."""
    findings = run.findings
    position = start_of(findings) if findings.event_of_line else Position(0.0, StepOrder(-1), 0)
    return RunEvent(position, run.story or BEGINS)


def _line_of(entry: Entry) -> int:
    lines, first = entry.moment.lines, entry.statements[0]
    if not lines and first.step is not None and first.order.phase is StepPhase.ANSWER:
        lines = first.step.last_stack[-1:]
    return lines[0] if lines else 0


def _place_of(event: RunEvent, index: RunIndex) -> Place:
    executions = index.by_step.get(event.step.index, []) if event.step else []
    if not executions:
        return index.at(event.position, event.text)
    cited = [one for one in executions if one.statement.line <= event.line <= one.statement.last_line]
    if event.position.order.phase is StepPhase.ANSWER and not event.has_just_run:
        cited = []  # an answer comes with the last line, whichever one its sentence cites
    return max((index.after(one, event.text) for one in cited or executions), key=lambda one: one.order)
