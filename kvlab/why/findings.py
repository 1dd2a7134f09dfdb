"""Findings: what the record of a failure shows.

We walk back from the wrong answer through all that it has read and heard: its *causes*. And we follow the
`value` that it has missed, or else the one that it has found, to each place where it arrives or is dropped.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from kvlab.check.history import Operation
from kvlab.design.packing import text_of
from kvlab.script.step import Step as Done
from kvlab.trace import events
from kvlab.why import faults
from kvlab.why.record import CLOCK, Change, Effect, Message, Record, Step, Variable
from kvlab.why.values import MISSING, contains, smaller
from kvlab.why.words import value_of


def causes(starts: Iterable[Effect]) -> dict[Effect, int]:
    """Return all that these may depend on, nearest first, and through how many variables."""
    found: dict[Effect, int] = {}
    ahead = deque((effect, 0) for effect in starts)
    while ahead:
        effect, distance = ahead.popleft()
        if effect not in found:
            found[effect], step = distance, effect.step
            for cause in step.inputs[: effect.seen]:
                goes_on = cause.step is step.earlier and (step.heard or step.op or step.trigger)
                if isinstance(cause, Message) or goes_on or cause.step is step:
                    ahead.appendleft((cause, distance))
                else:
                    ahead.append((cause, distance + 1))
    return found


def net(step: Step) -> list[Change]:
    """Return one change for each variable of a step. It has the last line, or the one that cut a list."""
    merged: dict[Variable, Change] = {}
    for one in step.changes:
        first = merged.get(one.variable, one)
        cut = isinstance(first.old, list) and goes_back(first)
        if not cut:  # they are in the order of their lines
            merged.pop(one.variable, None)
        merged[one.variable] = replace(one, stack=(first if cut else one).stack, old=first.old)
    return [one for one in merged.values() if one.old != one.new]


def goes_back(change: Change) -> bool:
    old, new = change.old, change.new
    if isinstance(old, list) and isinstance(new, list):
        return new[: len(old)] != old
    return smaller(new, old) or ((new is None or new is MISSING) and old is not None and old is not MISSING)


def is_timer(change: Change) -> bool:
    parts = change.new.values() if isinstance(change.new, dict) else [change.new]
    return change.variable == CLOCK or any(isinstance(part, float) for part in parts)


class Findings:
    def __init__(
        self,
        record: Record,
        done: Sequence[Done],
        key: bytes,
        ops: Sequence[Operation],
        wrong: Operation | None,
        missed: Operation | None,
    ) -> None:
        """`ops`: those of the headline. Without a `wrong` one, the run ends in a crash or in its `key`."""
        self.record, self.done, self.ops, self.wrong, self.missed = record, done, ops, wrong, missed
        self.place = Variable("store", text_of(key))
        self.found = text_of(wrong.found[0]) if wrong and wrong.found else None
        self.value = value_of(missed) or self.found or value_of(wrong)
        self.crash = next(self._events(events.NodeFault), None)
        self.last = self._last_step()
        self.steps = record.steps[: self.last.ends + 1] if self.last else record.steps
        self.changes = {step: net(step) for step in self.steps if step.changes}
        self.all = [change for changes in self.changes.values() for change in changes]
        self.drops = [change for change in self.all if self._is_a_drop(change)]
        self.waiting = self._waiting() if wrong and wrong.outcome != "ok" else []
        self.causes = causes(self._starts())
        self.near: dict[tuple[Step, Variable | None], int] = {}
        """The distance of each cause, by its step, and by its step and variable."""
        for effect, distance in self.causes.items():
            self.near.setdefault((effect.step, None), distance)
            if isinstance(effect, Change):
                self.near.setdefault((effect.step, effect.variable), distance)
        end_ms = wrong.end_ms if wrong else record.until_ms
        self.faults = list(faults.told(done, [*record.flights.values()], end_ms, self.value))

    def _last_step(self) -> Step | None:
        if self.crash:
            order, fault = self.crash
            steps = [step for step in self.record.steps if step.node == fault.node and step.order < order]
        else:
            steps = self._steps_of(self.wrong) if self.wrong else []
        return steps[-1] if steps else None

    def _starts(self) -> list[Effect]:
        """Return the end of the failure, each drop, the ok of the missed write, and what still waits."""
        stored = {one.step.node: one for one in self.all if one.variable == self.place}
        ends = [self.last.end()] if self.last else [*stored.values()]
        acknowledged = self._steps_of(self.missed)[-1:] if self.missed else []
        return [*ends, *self.drops, *(step.end() for step in (*acknowledged, *self.waiting))]

    def _is_a_drop(self, change: Change) -> bool:
        """A log may forget an entry once the store has had it. And a restart has a rule of its own."""
        step, variable = change.step, change.variable
        if not variable.saved or step.method == "__init__":
            return False
        if not self._has(change, change.old) or self._has(change, change.new):
            return False
        earlier = [one for one in self.all if one.step.node == step.node and one.step.order < step.order]
        applied = any((one.variable, one.new) == (self.place, self.value) for one in earlier)
        return variable == self.place or not applied

    def _waiting(self) -> list[Step]:
        """Return the last step of each method that was called for the last operation, and hasn't returned."""
        ours = [step for step in self.steps if self.last and step.op == self.last.op and step.trigger]
        continued = {step.earlier for step in ours}
        return [step for step in ours if step.waits and step not in continued][-2:]

    def state(self, order: float) -> dict[str, dict[Variable, object]]:
        """Return the variables of all nodes after this step."""
        held: dict[str, dict[Variable, object]] = {node: {} for node in self.record.nodes}
        for change in self.all:
            if change.step.order <= order and change.variable != CLOCK:
                held[change.step.node][change.variable] = change.new
        down = self.down(order)
        return {
            node: {
                name: of for name, of in own.items() if of is not MISSING and (name.saved or node not in down)
            }
            for node, own in held.items()
        }

    def down(self, order: float) -> list[str]:
        last = {e.node: e for at, e in self._events(events.NodeKilled | events.NodeStarting) if at <= order}
        return [node for node, event in last.items() if isinstance(event, events.NodeKilled)]

    def _has(self, change: Change, data: object) -> bool:
        """Return whether this is the value that we follow, in its own place or anywhere outside the store."""
        return (change.variable == self.place or change.variable.place != "store") and contains(
            data, self.value
        )

    def _holds(self, node: str, order: float) -> bool:
        return any(name.saved and contains(of, self.value) for name, of in self.state(order)[node].items())

    def _ended(self, op: Operation) -> list[events.OpEnded]:
        found = tuple(value[: events.PREVIEW] for value in op.found)
        return [
            end
            for _, end in self._events(events.OpEnded)
            if (end.node, end.key, end.kind) == (op.session.split()[0], op.key, op.verb)
            and abs(end.at_ms - op.end_ms) < 0.01
            and end.at_ms - end.took_ms > op.start_ms - 0.01
            and (op.kind != "get" or end.values == found)
            and self._asked_for(end.op) == (op.value and op.value[: events.PREVIEW])
        ]

    def _asked_for(self, name: str) -> bytes | None:
        return next((begin.value for _, begin in self._events(events.OpStarted) if begin.op == name), None)

    def _steps_of(self, op: Operation) -> list[Step]:
        """Return the steps of the method that the client has called. None if it hasn't answered."""
        for end in self._ended(op)[-1:]:
            begun = (one for one in self.record.steps if (one.node, one.op) == (end.node, end.op))
            if first := next(begun, None):
                steps = [first]
                for step in begun:
                    steps += [step] if step.earlier is steps[-1] else []
                return steps
        return []

    def _events(self, kind: Any) -> Iterator[tuple[float, Any]]:
        return ((order, event) for order, event in self.record.events if isinstance(event, kind))
