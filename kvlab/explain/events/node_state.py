"""Rebuild the variables of all nodes for any moment of a recorded run, forward or backward."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from itertools import accumulate
from typing import NamedTuple

from kvlab.explain.analysis.failure_facts import Stop, Variables
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.steps import CLOCK, Execution, NodeStep, Position, StepOrder
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN
from kvlab.trace import events


class Moment(NamedTuple):
    """A position that can also lie between two lines of one step."""

    position: Position
    changes: int
    """How many changes of the record have happened."""


class NodeState:
    def __init__(self, record: Record) -> None:
        self._record = record
        # A node's call to itself runs inside the caller's step, so the steps of the changes aren't sorted.
        steps = (change.step.index for change in reversed(record.changes))
        self._earliest_step_from = [*accumulate(steps, min)][::-1]
        self._variables: dict[str, Variables] = {node: {} for node in record.watches}
        self._applied = 0

    def moment_at(self, position: Position) -> Moment:
        return Moment(position, bisect_right(self._earliest_step_from, position.order.step))

    def moment_after(self, execution: Execution) -> Moment:
        """Return the moment at which a statement has ended. If it never does, it has just begun to wait."""
        step, changes = execution.end_step or execution.step, self._record.changes
        index = execution.index + 1 if execution.end_index is None else execution.end_index
        callers = {*_callers(execution)}
        count = bisect_left(changes, index, key=lambda change: change.index)
        while count < len(changes) and (change := changes[count]).index == index:
            if change.step.index > step.last_index or change.by in callers:
                break
            count += 1
        return Moment(self.position_of(step), count)

    def position_of(self, step: NodeStep) -> Position:
        past = bisect_left(self._record.events, step.index, key=lambda event: event[0].step)
        return Position(step.ms, StepOrder(step.index), past)

    def position_after(self, ms: float, last_step: int) -> Position:
        """Return the position after all that happens up to this time and this step."""
        step = min(last_step, bisect_right(self._record.steps, ms, key=lambda step: step.ms) - 1)
        past = sum(order.step <= step and event.at_ms <= ms for order, event in self._record.events)
        return Position(ms, StepOrder(step), past)

    def changes_before(self, execution: Execution) -> int:
        """Return how many changes had happened when a statement began."""
        return bisect_right(self._record.changes, execution.index, key=lambda change: change.index)

    def at(self, moment: Moment) -> dict[str, Variables]:
        """A dead node has only what it has saved."""
        self._move_to(moment.changes)
        state = {node: dict(variables) for node, variables in self._variables.items()}
        for node, variable in self._record.unfollowed:
            state[node][variable] = UNSEEN
        for node, stop in self.down(moment).items():
            saved = {variable: value for variable, value in state.get(node, {}).items() if variable.is_saved}
            is_uncertain = isinstance(stop, events.NodeKilled) and stop.unsynced
            state[node] = dict.fromkeys(saved, UNSEEN) if is_uncertain else saved
        return state

    def down(self, moment: Moment) -> dict[str, Stop]:
        stops: dict[str, Stop] = {}
        for _, event in self._record.events[: moment.position.events]:
            if isinstance(event, Stop):
                stops[event.node] = event
            elif isinstance(event, events.NodeStarting):
                stops.pop(event.node, None)
        return stops

    def _move_to(self, count: int) -> None:
        """Going back begins at the start, so a row that was deleted gets its old place in the dict."""
        if count < self._applied:
            self._variables, self._applied = {node: {} for node in self._variables}, 0
        for change in self._record.changes[self._applied : count]:
            variables = self._variables[change.step.node]
            if change.new is MISSING:
                variables.pop(change.variable, None)
            elif change.variable != CLOCK:
                variables[change.variable] = change.new
        self._applied = count


def _callers(execution: Execution) -> Iterator[Execution]:
    """Yield the statements that go on as soon as this one's call returns."""
    while origin := execution.call.caller or _caller_on_the_same_node(execution):
        yield (execution := origin)


def _caller_on_the_same_node(execution: Execution) -> Execution | None:
    origin = execution.call.origin
    return origin if origin is not None and origin.node == execution.node else None
