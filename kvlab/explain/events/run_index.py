"""Index a recorded run for a debugger: the report's lines, the ways between calls, and its places."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from enum import Enum, auto
from itertools import accumulate
from typing import NamedTuple

from kvlab.explain.counterexample import Counterexample, ShownCall, ShownLine
from kvlab.explain.events.node_state import Moment, NodeState
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.source_index import Function
from kvlab.explain.recording.steps import Call, Execution, NodeStep, Position, StepOrder
from kvlab.explain.text.executions import ExecutionWords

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

    def shifted(self, by: int) -> Place:
        """Return a place right before or after this one between two steps."""
        return self._replace(order=self.order._replace(outwardness=by))


class Phase(Enum):
    ENTRY = auto()  # the call of the place's execution begins
    START = auto()  # that statement has begun, and waits for a helper or an answer
    END = auto()


class Stop(NamedTuple):
    place: Place
    phase: Phase = Phase.END

    @property
    def order(self) -> Order:
        return self.place.order

    def is_like(self, other: Stop) -> bool:
        """Compare with a stop of another record of the run. That one may have more executions."""
        return _identity(self) == _identity(other)


def _identity(stop: Stop) -> tuple[object, ...]:
    execution = stop.place.execution
    return (
        stop.phase,
        stop.order.step,
        stop.order.events,
        execution and (execution.statement.line, execution.place),
    )


class RunIndex:
    def __init__(self, record: Record, found: Counterexample | None, state: NodeState) -> None:
        self._state = state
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
        self.by_step: dict[int, list[Execution]] = defaultdict(list)
        """The statements that begin or end in the step with each index."""
        for one in self._executions:
            for step in {one.step, one.end_step or one.step}:
                self.by_step[step.index].append(one)
        self._words = ExecutionWords(record, {})
        shown = [
            (line, call)
            for call in (found.calls if found else ())
            if not call.is_extra
            for line in call.lines
        ]
        shown.sort(key=lambda pair: pair[0].rank)
        self.suspects = [*dict.fromkeys(filter(None, (self._find(*pair) for pair in shown)))]
        """The report's lines, the most telling one first."""

    def after(self, execution: Execution) -> Place:
        moment = self._state.moment_after(execution)
        begun = execution.index + 1 if execution.end_index is None else execution.end_index
        return Place(Order(begun, moment.position.order.step, 0, -execution.index), moment, execution)

    def before(self, execution: Execution) -> Place:
        """Return the place at which a statement has begun, and has had no effect yet."""
        step = execution.step
        moment = Moment(self._state.position_of(step), self._state.changes_before(execution))
        return Place(Order(execution.index + 1, step.index, -1, 0), moment, execution)

    def before_step(self, step: NodeStep) -> Place:
        position = self._state.position_of(step)
        moment = self._state.moment_at(position._replace(order=StepOrder(step.index - 1)))
        order = Order(bisect_left(self._latest_step, step.index), step.index, -1, 0)
        return Place(order, moment._replace(position=position), None)

    def at(self, position: Position) -> Place:
        """Return a place between two steps."""
        step = position.order.step
        order = Order(bisect_right(self._latest_step, step), step, position.events + 1, 0)
        return Place(order, self._state.moment_at(position), None)

    def _find(self, line: ShownLine, call: ShownCall) -> Execution | None:
        """The report's record has followed fewer steps, so the same execution has another index there."""
        roots = {one.call.root for one in self.by_step.get(call.step, ())}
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
