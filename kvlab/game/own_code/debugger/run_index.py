"""Index a recorded run for the debugger: its events, the report's lines, and the ways between calls."""

from __future__ import annotations

from bisect import bisect_right
from collections import defaultdict
from itertools import accumulate
from typing import NamedTuple

from kvlab.explain.counterexample import ShownCall, ShownLine
from kvlab.explain.recording.source_index import Function
from kvlab.explain.recording.steps import Call, Execution, StepPhase
from kvlab.explain.text.executions import ExecutionWords
from kvlab.game.own_code.failure_playback import RunEvent, events_of, start_event
from kvlab.game.own_code.node_state import Moment, NodeState
from kvlab.game.own_code.recorded_run import RecordedRun

BEGINS = "The run begins."
TURNS_COMPARED = 200
"""Among how many turns of a loop, the last ones, we look for the one that the report shows."""


class Order(NamedTuple):
    """What sorts places by time. The lines of a helper end before the line that calls it."""

    executions: int
    step: int
    events: int
    outwardness: int


class Place(NamedTuple):
    order: Order
    moment: Moment
    execution: Execution | None
    """The statement that has just run. None: an event that runs no line, such as a kill."""
    text: str = ""
    """The sentence of an event."""


class Places:
    def __init__(self, run: RecordedRun, state: NodeState) -> None:
        self._state, record = state, run.findings.record
        self.calls: dict[Function, list[Call]] = defaultdict(list)
        """In the order of the run."""
        self.begun_by: dict[Execution, list[Call]] = defaultdict(list)
        """What each statement has called, sent or spawned."""
        for call in record.log.calls:
            if call.executions:
                self.calls[call.function].append(call)
                if (origin := origin_of(call)) is not None:
                    self.begun_by[origin].append(call)
        self._executions = record.log.executions
        self._latest_step = [*accumulate((one.step.index for one in self._executions), max)]
        self._by_step: dict[int, list[Execution]] = defaultdict(list)
        for one in self._executions:
            for step in {one.step, one.end_step or one.step}:
                self._by_step[step.index].append(one)
        self._words = ExecutionWords(record, {})
        shown = [(line, call) for call in (run.found.calls if run.found else ()) for line in call.lines]
        shown.sort(key=lambda pair: pair[0].rank)
        self.suspects = [*dict.fromkeys(filter(None, (self._find(*pair) for pair in shown)))]
        """The report's lines, the most telling one first."""
        self.events = self._events(run)

    def after(self, execution: Execution, text: str = "") -> Place:
        moment = self._state.moment_after(execution)
        begun = execution.index + 1 if execution.end_index is None else execution.end_index
        return Place(Order(begun, moment.position.order.step, 0, -execution.index), moment, execution, text)

    def _events(self, run: RecordedRun) -> list[Place]:
        """Return those of the board, and one for each call of the report that they lack."""
        start = start_event(run)
        places = [*map(self._place_of, (start._replace(text=start.text or BEGINS), *events_of(run)))]
        told = {place.execution.call.root for place in places if place.execution}
        for execution in self.suspects:
            if execution.call.root not in told:
                told.add(execution.call.root)
                places.append(self.after(execution))
        return sorted(places, key=lambda place: place.order)

    def _place_of(self, event: RunEvent) -> Place:
        executions = self._by_step.get(event.step.index, []) if event.step else []
        line = event.ran.line if event.ran else 0
        cited = [one for one in executions if one.statement.line <= line <= one.statement.last_line]
        if event.position.order.phase is StepPhase.ANSWER and not (event.ran and event.ran.node):
            cited = []  # an answer comes with the last line, whichever one its sentence cites
        if executions:
            return max(
                (self.after(one, event.text) for one in cited or executions), key=lambda one: one.order
            )
        step = event.position.order.step
        order = Order(bisect_right(self._latest_step, step), step, event.position.events + 1, 0)
        return Place(order, self._state.moment_at(event.position), None, event.text)

    def _find(self, line: ShownLine, call: ShownCall) -> Execution | None:
        """The report's record has followed fewer steps, so the same execution has another index there."""
        roots = {one.call.root for one in self._by_step.get(call.step, ())}
        same = [
            one
            for one in self._executions
            if one.statement.line == line.number and one.step.ms == line.at_ms and one.call.root in roots
        ]

        def likeness(one: Execution) -> tuple[int, bool, bool]:
            equal_values = {*self._words.values(one)} & {*line.values}
            return len(equal_values), self._words.outcome(one) == line.outcome, one.index == line.execution

        return max(reversed(same[-TURNS_COMPARED:]), key=likeness, default=None)


def origin_of(call: Call) -> Execution | None:
    """Return the statement that has called, sent or spawned this."""
    return call.origin or call.step.origin
