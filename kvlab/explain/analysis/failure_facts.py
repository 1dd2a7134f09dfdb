"""What the record of a failure shows. The rules read nothing else.

We walk back from the wrong answer through all that it has read and heard: its *causes*. And we follow the
`value` that it has missed, or else the one that it has found, to each place where it arrives or is dropped.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

from kvlab.check.history import Operation
from kvlab.design.disk.serialize import text_of
from kvlab.explain.analysis.causes import causes_of, net_changes
from kvlab.explain.analysis.contradiction import (
    Contradiction,
    contradiction_in,
    failed_condition,
    node_of,
    value_of,
)
from kvlab.explain.analysis.static_analysis import Additions, additions, has_data_elsewhere
from kvlab.explain.analysis.value_search import Presence, ValueSearch
from kvlab.explain.recording.replay import MARGIN_MS, Replay
from kvlab.explain.recording.steps import (
    CLOCK,
    Assignment,
    CallMessage,
    Effect,
    NodeStep,
    StepKind,
    StepOrder,
    StepPhase,
    Variable,
)
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN, contains, is_stored, leaves
from kvlab.explain.text.client_names import ClientNames
from kvlab.script.commands import Inbox
from kvlab.script.conditions import Sees
from kvlab.text.textfile import read_text
from kvlab.trace import events

E = TypeVar("E")

WAITING_MAX = 2
"""How many waiting methods count as a part of the failure: the last ones."""

ROUTINE_FROM = 20
"""A table by node that changes so often in the background is routine, such as one of heartbeats."""

_AT_WORK = (StepKind.CALLED, StepKind.BACKGROUND)

Variables = dict[Variable, Any]
Stop = events.NodeKilled | events.NodeDied | events.NodeLeft


class Served(NamedTuple):
    """How a node has answered a client. There are no steps if kvlab has answered in place of the method."""

    order: StepOrder
    ended: events.OpEnded
    steps: list[NodeStep]


class Findings:
    """All times end with the failure: the wrong answer, the crash, or else the end of the run."""

    def __init__(self, replay: Replay, starter: str = "") -> None:
        """`starter` is the text that the design has begun as, if it's a repair."""
        self.record, self.report, self.crash_text = replay.record, replay.report, replay.crash
        self.nodes = [*self.record.watches]
        design = read_text(Path(self.record.file))
        self.added, self.has_data_elsewhere = additions(design, starter), has_data_elsewhere(design)
        self.has_a_starter = bool(starter)
        inboxes = [command for command in replay.scenario.commands if isinstance(command, Inbox)]
        self.inbox = {kind for inbox in inboxes for kind in inbox.messages}

        # The operations.
        self.crash = next(self.events(events.NodeFault), None)
        contradiction = Contradiction(replay.followed or b"")
        if not self.crash and replay.followed is None:
            contradiction = contradiction_in(replay.scenario, self.report)
        self.key = contradiction.key
        self.follows_all_keys = not self.key or len(self.nodes) == 1
        """On a single node, only the other keys can be in the way of this one."""
        self.condition = failed_condition(replay.scenario, self.report)
        self.ops = contradiction.ops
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
        self.changes_of = {step: net_changes(step) for step in self.steps}
        self.changes = [change for changes in self.changes_of.values() for change in changes]
        self.added = self._without_routine(self.added)

        # The value that we follow.
        self.place = Variable("store", text_of(self.key))
        """Where it belongs."""
        self.replicas = self._replicas()
        """The nodes that should have it, if the design names them."""
        self.found = self._found()
        self.value = value_of(self.missed) or self.found or value_of(self.wrong)
        self.search = ValueSearch(
            self.key, self.value or "", [*self.report.history, *self.ops], self.nodes, self.record.file
        )
        self.since_ms = self.missed.start_ms - MARGIN_MS if self.missed and self.missed.value else 0.0
        """Before this time, the same text belongs to another write."""
        self._other_keys = {text_of(op.key) for op in self.report.history if op.key != self.key}
        self.drops = self._drops()
        """The changes by which it disappears from a disk."""

        # The causes, and the faults.
        self.waiting = self._waiting()
        """The methods that were called for the wrong operation, and haven't returned."""
        self.causes = causes_of(self._effects_to_explain())
        self.distance_of_step: dict[NodeStep, int] = {}
        self._distance_of_change: dict[tuple[NodeStep, Variable], int] = {}
        for cause, distance in self.causes.items():
            self.distance_of_step.setdefault(cause.step, distance)
            if isinstance(cause, Assignment):
                self._distance_of_change.setdefault((cause.step, cause.variable), distance)
        self.kept = self._kept()
        """The change that has put the wrong answer into an attribute, before the read began."""

    # -- what the rules ask ------------------------------------------------------------------------

    def is_followed(self, key: bytes) -> bool:
        return key == self.key or self.follows_all_keys

    def is_cause(self, change: Assignment) -> bool:
        return (change.step, change.variable) in self._distance_of_change

    def distance(self, change: Assignment) -> int:
        """Return how many variables lie between this cause and the failure."""
        return self._distance_of_change.get((change.step, change.variable), 0)

    def is_before_the_end(self, order: StepOrder) -> bool:
        return order.step < len(self.steps)

    def had_the_value(self, change: Assignment) -> bool:
        return self._may_have_it(change) and contains(change.old, self.value)

    def has_the_value(self, change: Assignment) -> bool:
        return self._may_have_it(change) and contains(change.new, self.value)

    def is_repeated(self, value: object, ms: float) -> bool:
        """Return whether clients have sent this value for the key more than once by this time."""
        begun = [op for op in self.report.history if op.key == self.key and op.start_ms < ms + MARGIN_MS]
        return len([op for op in begun if op.value is not None and text_of(op.value) == value]) > 1

    def carries_the_value(self, message: CallMessage) -> bool:
        """A message that names only other keys is about another write."""
        if message.step.ms < self.since_ms or not contains(message.data, self.value):
            return False
        texts = {leaf for leaf in leaves(message.data) if type(leaf) is str}
        return self.place.key in texts or self._other_keys.isdisjoint(texts - {self.value})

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

    def saved(self, order: StepOrder) -> dict[str, Presence]:
        """Say for each node whether it has saved the value, at this place in the run."""
        presences = {}
        for node, variables in self.state(order).items():
            if self.value is None:
                presences[node] = Presence.UNKNOWN
            elif is_stored(self.value, variables.get(self.place)):
                presences[node] = Presence.YES
            else:
                rows = [(variable.key, value) for variable, value in variables.items() if variable.is_saved]
                presences[node] = self.search.within(rows)
        return presences

    def is_alive(self, step: NodeStep) -> bool:
        """Return whether this step's node runs from there to the end."""
        stops = [at for at, stop in self.record.events if isinstance(stop, Stop) and stop.node == step.node]
        return not any(StepOrder(step.index) < at <= self.end for at in stops)

    def served(self, op: Operation) -> Served | None:
        """Return how its node has answered an operation. None if it hasn't, as far as the record goes.

        An Operation doesn't have the name that its events have. So we find those by what it asked, and when.
        """
        starts = [start for start in self.events(events.OpStarted) if _is_start_of(op, start[1])]
        ends = [end for end in self.events(events.OpEnded) if _is_end_of(op, end[1])]
        pairs = [
            (abs(started.at_ms - op.start_ms) + abs(ended.at_ms - op.end_ms), start, end, ended)
            for end, ended in reversed(ends)
            for start, started in reversed(starts)
            if started.op == ended.op and start <= end
        ]
        if not pairs:
            return None
        _, start, end, ended = min(pairs, key=lambda pair: pair[0])  # with `inbox`, several are very near
        return Served(end, ended, self._steps_that_serve(ended, start, end))

    def begun_for(self, op: Operation) -> list[NodeStep]:
        """Return the steps of an operation's method, even if that hasn't ended."""
        starts = [start for start in self.events(events.OpStarted) if _is_start_of(op, start[1])]
        if not starts:
            return []
        order, started = min(starts, key=lambda start: abs(start[1].at_ms - op.start_ms))
        return self._steps_that_serve(started, order, self.end)

    def steps_of(self, op: Operation | None) -> list[NodeStep]:
        served = op and self.served(op)
        return served.steps if served else []

    def has_the_answer(self, value: object) -> bool:
        """Return whether what the wrong read has found is in this value. A cache may also have a None."""
        if isinstance(value, dict) and self.place.key in value:
            entry = value[self.place.key]
            return entry is None if self.found is None else contains(entry, self.found)
        return contains(value, self.found)

    def _steps_that_serve(
        self, op: events.OpStarted | events.OpEnded, start: StepOrder, end: StepOrder
    ) -> list[NodeStep]:
        for step in self.record.steps[start.step + 1 : end.step + 1]:
            is_first = step.kind is StepKind.CALLED and not step.trigger and not step.earlier
            if is_first and (step.node, step.op) == (op.node, op.op):
                return [*step.with_later()]
        return []

    def events(self, kind: type[E]) -> Iterator[tuple[StepOrder, E]]:
        return ((order, event) for order, event in self.record.events if isinstance(event, kind))

    # -- how the fields come about -----------------------------------------------------------------

    def _without_routine(self, added: Additions) -> Additions:
        """Gossip changes its tables all the time. That they are new is no reason to tell of it."""
        if isinstance(self.condition, Sees):
            return Additions()  # explain/rules/failed_assertions.py tells the entries that matter
        counts = Counter(
            change.variable
            for change in self.changes
            if not change.step.op
            and isinstance(change.new, dict)
            and not change.new.keys().isdisjoint(self.nodes)
        )
        rare = (name for name in added.attributes if counts[Variable("self", name)] < ROUTINE_FROM)
        return added._replace(attributes=tuple(rare))

    def _replicas(self) -> Sequence[str]:
        for _, started in self.events(events.OpStarted):
            if started.key == self.key:
                return started.replicas
        return ()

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
            steps = self.steps_of(self.wrong)
        return steps[-1] if steps else None

    def _kept(self) -> Assignment | None:
        if self.wrong is None or (self.wrong.kind, self.wrong.outcome) != ("get", "ok") or not self.last_step:
            return None
        read = [
            cause
            for cause, distance in causes_of([self.last_step.end()]).items()
            if isinstance(cause, Assignment) and distance <= 1 and self.has_the_answer(cause.new)
        ]
        if not read or any(cause.variable.is_saved for cause in read):
            return None
        node, variable, index = read[0].step.node, read[0].variable, read[0].step.index
        if index >= self.steps_of(self.wrong)[0].index:
            return None  # the attribute may only hand a result to the method that waits for it
        for change in reversed(self.changes):
            is_there = (change.step.node, change.variable) == (node, variable) and change.step.index <= index
            if is_there and not self.has_the_answer(change.old):
                return None if change.step.is_start else change
        return None

    def _may_have_it(self, change: Assignment) -> bool:
        """The same text under another key, or before its write, is another value."""
        variable = change.variable
        if change.step.ms < self.since_ms:
            return False
        if variable.place == "store":
            return variable == self.place
        return variable.place != "disk" or variable.key not in self._other_keys

    def _drops(self) -> list[Assignment]:
        """A log may forget an entry once the store has had it. A restart and a rot have their own rules."""
        drops = []
        stored_at: dict[str, int] = {}  # the first step at which each node's store had the value
        for change in self.changes:
            step, variable = change.step, change.variable
            if variable == self.place and is_stored(self.value, change.new) and step.ms >= self.since_ms:
                stored_at.setdefault(step.node, step.index)
            was_applied = variable != self.place and stored_at.get(step.node, step.index) < step.index
            may_drop = variable.is_saved and not was_applied and step.kind in _AT_WORK
            if may_drop and self.had_the_value(change) and not self.has_the_value(change):
                drops.append(change)
        return drops

    def _waiting(self) -> list[NodeStep]:
        if self.wrong is None or self.wrong.outcome == "ok" or self.last_step is None:
            return []
        called = [step for step in self.steps if step.op == self.last_step.op and step.trigger and step.waits]
        waiting = [step for step in called if step.later is None or step.later.index >= len(self.steps)]
        return [step for step in waiting[-WAITING_MAX:] if self.is_alive(step)]

    def _effects_to_explain(self) -> list[Effect]:
        """Return the failure itself, each drop, the ok of the missed write, and what still waits."""
        if self.last_step:
            failure = [self.last_step.end()]
        else:  # what each node stores at the end
            stored = [change for change in self.changes if change.variable == self.place]
            failure = [*{change.step.node: change for change in stored}.values()]
        ends = [step.end() for step in (*self.steps_of(self.missed)[-1:], *self.waiting)]
        return [*failure, *self.drops, *ends]


def _is_start_of(op: Operation, started: events.OpStarted) -> bool:
    return (
        (started.node, started.key, started.kind) == (node_of(op), op.key, op.verb)
        and started.value == (op.value and op.value[: events.PREVIEW])
        and abs(started.at_ms - op.start_ms) < MARGIN_MS
    )


def _is_end_of(op: Operation, ended: events.OpEnded) -> bool:
    return (
        (ended.node, ended.key, ended.kind) == (node_of(op), op.key, op.verb)
        and abs(ended.at_ms - op.end_ms) < MARGIN_MS
        and (op.kind != "get" or ended.values == events.preview(op.found))
    )
