"""What the record of a failure shows: the operations that contradict each other, and their steps."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, TypeVar

from kvlab.check.history import Operation
from kvlab.design.disk.serialize import text_of
from kvlab.explain.analysis.contradiction import (
    Contradiction,
    contradiction_in,
    failed_condition,
    identity,
    node_of,
    value_of,
)
from kvlab.explain.analysis.net_changes import net_changes
from kvlab.explain.recording.replay import MARGIN_MS, Replay
from kvlab.explain.recording.requests import Request, requests_in
from kvlab.explain.recording.steps import (
    CLOCK,
    Assignment,
    NodeStep,
    StepKind,
    StepOrder,
    StepPhase,
    Variable,
)
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN, contains, is_stored
from kvlab.explain.text.client_names import ClientNames
from kvlab.trace import events

E = TypeVar("E")

_AT_WORK = (StepKind.CALLED, StepKind.BACKGROUND)

Variables = dict[Variable, Any]
Stop = events.NodeKilled | events.NodeDied | events.NodeLeft


class Findings:
    """All times end with the failure: the wrong answer, the crash, or else the end of the run."""

    def __init__(self, replay: Replay) -> None:
        self.record, self.report = replay.record, replay.report
        self.nodes = [*self.record.watches]

        # The operations.
        self.requests = requests_in(self.record)
        self.crash = next(self.events(events.NodeFault), None)
        contradiction = Contradiction(replay.followed or b"")
        if not self.crash and replay.followed is None:
            contradiction = contradiction_in(replay.scenario, self.report)
        self.key = contradiction.key
        self.follows_all_keys = not self.key or len(self.nodes) == 1
        """On a single node, only the other keys can be in the way of this one."""
        self.condition = failed_condition(replay.scenario, self.report)
        self.ops = self._with_the_real_source(contradiction)
        """The operations that contradict each other."""
        self.wrong = contradiction.wrong
        """The one whose answer can't be right. None after a crash, or if only the copies differ."""
        self.missed = contradiction.missed
        """The write that it had to find, if there is one."""
        self.people = ClientNames(replay, self.ops)

        # The steps, and what they change.
        self.last_step = self._last_step()
        """The step that crashes, or gives the wrong answer."""
        self.steps = (
            self.record.steps[: self.last_step.last_index + 1] if self.last_step else self.record.steps
        )
        self.end = StepOrder(len(self.steps) - 1, StepPhase.ANSWER if self.last_step else StepPhase.MESSAGE)
        self.changes = [change for step in self.steps for change in net_changes(step)]

        # The value that we follow.
        self.place = Variable("store", text_of(self.key))
        """Where it belongs."""
        self.value = value_of(self.missed) or self._found() or value_of(self.wrong)
        self.since_ms = self.missed.start_ms - MARGIN_MS if self.missed and self.missed.value else 0.0
        """Before this time, the same text belongs to another write."""
        self._other_keys = {text_of(op.key) for op in self.report.history if op.key != self.key}
        self.drops = self._drops()
        """The changes by which it disappears from a disk."""

    def is_followed(self, key: bytes) -> bool:
        return key == self.key or self.follows_all_keys

    def state(self, order: StepOrder) -> dict[str, Variables]:
        """Return the variables of all nodes at this place in the run. A dead node has only the saved ones."""
        state: dict[str, Variables] = {node: {} for node in self.nodes}
        for change in self.changes:
            if change.step.index <= order.step and change.variable != CLOCK:
                state[change.step.node][change.variable] = change.new
        for node, variable in self.record.unfollowed:
            state[node][variable] = UNSEEN
        for node, stop in self.down(order).items():
            state[node] = {variable: value for variable, value in state[node].items() if variable.is_saved}
            if isinstance(stop, events.NodeKilled) and stop.unsynced:  # we don't know what its disk has kept
                state[node] = dict.fromkeys(state[node], UNSEEN)
        return {
            node: {variable: value for variable, value in variables.items() if value is not MISSING}
            for node, variables in state.items()
        }

    def down(self, order: StepOrder) -> dict[str, Stop]:
        """Return the nodes that are dead at this place in the run."""
        stops: dict[str, Stop] = {}
        for at, event in self.record.events:
            if at <= order and isinstance(event, Stop):
                stops[event.node] = event
            elif at <= order and isinstance(event, events.NodeStarting):
                stops.pop(event.node, None)
        return stops

    def request_for(self, op: Operation | None) -> Request | None:
        """Return None if the operation hasn't reached its node, as far as the record goes."""
        same = [one for one in self.requests if op and one.op and identity(one.op) == identity(op)]
        return max(same, key=lambda one: (one.op is op, one.op == op), default=None)

    def served(self, op: Operation | None) -> Request | None:
        """Return the request of an operation, if its client has heard the node's answer."""
        request = self.request_for(op)
        return request if request and request.ended and not request.is_abandoned else None

    def events(self, kind: type[E]) -> Iterator[tuple[StepOrder, E]]:
        return ((order, event) for order, event in self.record.events if isinstance(event, kind))

    def _with_the_real_source(self, contradiction: Contradiction) -> tuple[Operation, ...]:
        """A checker can't tell equal failed writes apart. Take the last one that a node has applied."""
        if contradiction.wrong is None or [op.outcome for op in contradiction.ops] != ["failed", "ok"]:
            return contradiction.ops
        write, read = contradiction.ops
        equal: dict[str, Operation] = {
            one.started.op: op
            for one in self.requests
            if (op := one.op) and (op.key, op.value, op.outcome) == (write.key, write.value, write.outcome)
            if op.start_ms <= read.end_ms
        }
        changes = (one for one in self.record.changes if one.step.op in equal)
        applied = (one.step for one in changes if contains(one.new, value_of(write)))
        source = max(applied, key=lambda step: (step.node == node_of(read), step.index), default=None)
        return (equal[source.op] if source else write), read

    def _found(self) -> str | None:
        """Of siblings, return one whose write is in the proof, but not as the missed one."""
        found = self.wrong.found if self.wrong else ()
        blamed = [op.value for op in self.ops if op != self.missed and op.value is not None]
        return next((text_of(value) for value in (*blamed, *found) if value in found), None)

    def _last_step(self) -> NodeStep | None:
        if self.crash:
            order, fault = self.crash
            steps = [step for step in self.record.steps[: order.step + 1] if step.node == fault.node]
            steps.sort(key=lambda step: (step.last_index, -step.index))  # it may have called its own node
        else:
            served = self.served(self.wrong)
            steps = served.steps if served else []
        return steps[-1] if steps else None

    def _may_have_it(self, change: Assignment) -> bool:
        """The same text under another key, or before its write, is another value."""
        variable = change.variable
        if change.step.ms < self.since_ms:
            return False
        if variable.place == "store":
            return variable == self.place
        return variable.place != "disk" or variable.key not in self._other_keys

    def _drops(self) -> list[Assignment]:
        """A log may forget an entry once the store has had it. A restart and a rot are no drops."""
        drops = []
        stored_at: dict[str, int] = {}  # the first step at which each node's store had the value
        for change in self.changes:
            step, variable = change.step, change.variable
            if variable == self.place and is_stored(self.value, change.new) and step.ms >= self.since_ms:
                stored_at.setdefault(step.node, step.index)
            was_applied = variable != self.place and stored_at.get(step.node, step.index) < step.index
            may_drop = variable.is_saved and not was_applied and step.kind in _AT_WORK
            had_it = may_drop and self._may_have_it(change) and contains(change.old, self.value)
            if had_it and not contains(change.new, self.value):
                drops.append(change)
        return drops
