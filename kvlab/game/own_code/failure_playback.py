"""Choose the events of a recorded run, and draw the board's picture for each.

Each event is a moment of the run's timeline (explain/timeline.py).
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.recording.steps import NodeStep, StepOrder, StepPhase
from kvlab.explain.rules import outcome
from kvlab.explain.timeline import Entry, Position, end_of, start_of, timeline_of
from kvlab.explain.violation import Crash
from kvlab.game.level import Level
from kvlab.game.own_code.client_history import Customers
from kvlab.game.own_code.node_state import Moment, NodeState
from kvlab.game.own_code.recorded_run import RecordedRun
from kvlab.game.own_code.server_cards import Cards
from kvlab.game.view_model import Code, Offer, Picture, Ran, View
from kvlab.text.cells import without_controls

STEPS_MAX = 15


class RunEvent(NamedTuple):
    position: Position
    text: str
    ran: Ran | None = None
    step: NodeStep | None = None
    """The step of a node that the text is about."""


class Pictures:
    """Draws the board for any moment of a run. A case's `level` adds roles and variables."""

    def __init__(self, findings: Findings, level: Level | None) -> None:
        self.state = NodeState(findings.record)
        self._cards, self._customers = Cards(findings, level), Customers(findings)

    def at(self, moment: Moment, said: str, ran: Ran | None) -> Picture:
        cards = self._cards.at(moment.position, self.state.at(moment))
        return Picture(cards, self._customers.at(moment.position), said, ran)


def frame_for(title: str, code: Code, *offers: Offer) -> View:
    """Return what stays the same in each view of the debugger."""
    empty = Picture((), (), "")
    return View(
        title=title,
        goal="",
        rule="",
        phase="replay",
        picture=empty,
        moves=0,
        par=0,
        code=code,
        offers=offers,
    )


def events_of(run: RecordedRun) -> Iterator[RunEvent]:
    """Yield at most STEPS_MAX events, in the order of the run."""
    findings, end = run.findings, end_of(run.findings)
    ends_with_an_answer = findings.wrong is not None
    limit = STEPS_MAX if ends_with_an_answer else STEPS_MAX - 1
    has_begun = bool(findings.event_of_line) or findings.crash is not None
    if has_begun and not findings.record.is_partial:
        for entry in timeline_of(findings, limit):
            text, step = without_controls(entry.moment.text), entry.statements[0].step
            yield RunEvent(entry.position, text, _lines_of(entry), step)
    if run.found is not None and isinstance(crash := run.found.violation, Crash):
        step = findings.last_step or next(reversed(findings.steps), None)
        node = crash.node or (step.node if step else "")
        text = f"{node or 'A server'} {'gets stuck' if crash.is_endless else 'crashes'}."
        if not crash.is_endless:
            text = next((one.text for one in outcome.crash(findings)), text)
        ran = Ran((crash.line,), node, crash.line) if crash.line else None
        yield RunEvent(end, without_controls(text), ran, step)
    elif not ends_with_an_answer:
        yield RunEvent(end, "The run ends here.")


def start_event(run: RecordedRun) -> RunEvent:
    """A crash may come before any line of the scenario has ended."""
    findings = run.findings
    position = start_of(findings) if findings.event_of_line else Position(0.0, StepOrder(-1), 0)
    return RunEvent(position, run.story)


def _lines_of(entry: Entry) -> Ran | None:
    """Only a change cites a line that its node has certainly just run. An answer may cite that of a peer."""
    lines, first = entry.moment.lines, entry.statements[0]
    if not lines and first.step is not None and first.order.phase is StepPhase.ANSWER:
        lines = first.step.last_stack[-1:]
    return Ran(tuple(sorted(lines)), first.node if first.changes else "", lines[0]) if lines else None
