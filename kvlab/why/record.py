"""Record: what each step of each node has read, changed and sent, line by line.

After each line of the reader's file, we compare the node with a copy. So we also notice a change in place.

Invariant: looking changes nothing. The run is the same as without it.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from types import FrameType
from typing import Any, NamedTuple

from kvlab.design.node import Node
from kvlab.trace import events
from kvlab.why.values import MISSING, copied, same, short

LINES_MAX = 120_000
"""After this many lines, which take about a second, changes are only noted at the end of a step."""
LAST_MS = 1000
"""But we always follow the lines in this last part of a run."""

GIVEN = ("me", "nodes", "peers", "store", "disk", "random", "_Node__calls")


class Variable(NamedTuple):
    """`place` is self, store or disk. With the place log, label or clock, there is no `key`."""

    place: str
    key: Any = None

    def __str__(self) -> str:
        if self.place in ("store", "disk"):
            parts = self.key if isinstance(self.key, tuple) and self.key[1:] else [self.key]
            return f"{self.place}[{', '.join(map(short, parts))}]"
        return {"self": f"self.{self.key}", "log": "disk.log", "label": "shows"}.get(self.place, self.place)

    @property
    def saved(self) -> bool:
        return self.place in ("store", "disk", "log")


LOG, LABEL, CLOCK = Variable("log"), Variable("label"), Variable("clock")


@dataclass(eq=False)
class Step:
    """All that one method does between two awaits."""

    node: str
    ms: float
    order: int
    method: str
    op: str = ""
    earlier: Step | None = None  # the step of the same call before the await
    trigger: Message | None = None  # the message that began the call
    ends: int = 0  # the order of the last step that has run inside it, or its own
    waits: bool = False  # it has ended at an await
    again: bool = False  # that message had arrived before
    stack: list[int] = field(default_factory=list)  # the lines that run now, the innermost last
    last: tuple[int, ...] = ()  # the stack at the method's last line
    inputs: list[Effect] = field(default_factory=list)
    read: dict[Variable, tuple[int, ...]] = field(default_factory=dict)  # each with the stack
    heard: list[Message] = field(default_factory=list)  # the answers that it has waited for
    silent: list[Message] = field(default_factory=list)  # its calls that have lacked an answer
    changes: list[Change] = field(default_factory=list)
    sent: list[Message] = field(default_factory=list)

    def where(self) -> tuple[int, ...]:
        """Return the stack. Without a message, its first line is only `run` or `put`, which hands work on."""
        return tuple(self.stack[1:] if self.stack[1:] and not self.trigger else self.stack)

    def end(self) -> Effect:
        return Effect(self, len(self.inputs), self.last)


@dataclass(eq=False)
class Effect:
    """Something that a step did. It can only depend on the first `seen` inputs of the step."""

    step: Step
    seen: int
    stack: tuple[int, ...]


@dataclass(eq=False)
class Change(Effect):
    variable: Variable
    old: Any
    new: Any


@dataclass(eq=False)
class Message(Effect):
    """A call, or the answer to its `question`."""

    method: str
    data: Any
    question: Message | None = None
    raised: bool = False
    asked: list[str] = field(default_factory=list)
    answers: dict[str, Message] = field(default_factory=dict)  # those that came in time
    handled: list[Step] = field(default_factory=list)


@dataclass(eq=False)
class Flight:
    """The way of a message to one node."""

    message: Message
    sent: events.Sent
    arrivals: list[float] = field(default_factory=list)
    lost: events.MessageDropped | None = None


class Record:
    """One run, up to `until_ms`."""

    def __init__(self, file: str, until_ms: float) -> None:
        self.file, self.until_ms = file, until_ms
        self.steps: list[Step] = []
        self.messages: list[Message] = []
        self.flights: dict[str, Flight] = {}
        self.events: list[tuple[float, events.AnyEvent]] = []  # each with its place among the steps
        self.running: list[Step] = []  # a node's call to itself runs inside the caller's step
        self.nodes: dict[str, Node] = {}
        self.shared = False  # a step has reached into another node, so we would blame the wrong lines
        self._copies: dict[str, dict[str, Any]] = defaultdict(lambda: {"self": {}, "store": {}, "disk": {}})
        self._writers: dict[tuple[str, Variable], Change] = {}
        self._lines = 0

    @contextmanager
    def inside(self, step: Step) -> Iterator[None]:
        if self.running:
            self._compare()
        self.steps.append(step)
        self.running.append(step)
        try:
            yield
        finally:
            self._compare()
            self.running.pop().ends = len(self.steps) - 1

    def change(self, step: Step, variable: Variable, new: Any) -> None:
        before = self._writers.get((step.node, variable))
        old = MISSING if before is None else before.new
        if not same(old, new):
            change = Change(step, len(step.inputs), step.where(), variable, old, new)
            self._writers[step.node, variable] = change
            step.changes.append(change)

    def read(self, variable: Variable) -> None:
        if self.running and (step := self.running[-1]).stack:
            step.read[variable] = step.where()
            if (change := self._writers.get((step.node, variable))) and change not in step.inputs:
                step.inputs.append(change)

    def message(self, step: Step, method: str, data: Any, question: Message | None = None) -> int:
        """Note a message, and return its number."""
        stack = step.last if question else step.where()
        self.messages.append(Message(step, len(step.inputs), stack, method, copied(data), question))
        step.sent.append(self.messages[-1])
        return len(self.messages) - 1

    def hear(self, event: events.AnyEvent) -> None:
        match event:
            case events.Sent(shown=number) if number:
                self.flights[event.msg] = Flight(self.messages[int(number)], event)
            case events.Delivered() if event.msg in self.flights:
                self.flights[event.msg].arrivals.append(event.at_ms)
            case events.MessageDropped() if event.msg in self.flights:
                self.flights[event.msg].lost = event
            case events.ClockSkewed():
                self.steps.append(Step(event.node, event.at_ms, len(self.steps), ""))
                self.change(self.steps[-1], CLOCK, event.skew_ms)
            case events.OpStarted() | events.OpEnded() | events.Said() | events.NodeFault():
                self.events.append((len(self.steps) - 0.5, event))
            case events.NodeKilled() | events.NodeStarting() | events.NodeResumed() | events.ScriptLine():
                self.events.append((len(self.steps) - 0.5, event))

    def trace(self, frame: FrameType, *_: object) -> Any:
        """For `sys.settrace`. Python calls it when a function begins, or goes on after an await."""
        if frame.f_code.co_filename != self.file or not self.running:
            return None
        step = self.running[-1]
        if self._lines > LINES_MAX and step.ms < self.until_ms - LAST_MS:
            return None
        if step.stack or step.method == "__init__":  # no line is to blame for what a kill has taken
            self._compare()
        step.stack.append(frame.f_lineno or frame.f_code.co_firstlineno)

        def on_line(frame: FrameType, event: str, _: object) -> Any:
            if not self.running or self.running[-1] is not step or not step.stack:
                return None
            self._compare()
            if event == "line" and frame.f_lineno:
                self._lines += 1
                step.stack[-1] = frame.f_lineno
            elif event == "return":
                step.last = step.where()
                step.stack.pop()
            return on_line

        return on_line

    def _compare(self) -> None:
        """Note what has changed, and blame the line that has just run."""
        step = self.running[-1]
        own, copies = object.__getattribute__(self.nodes[step.node], "__dict__"), self._copies[step.node]
        log = vars(own["disk"])["log"]
        if same(copies, {"self": own, "store": own["store"], "disk": own["disk"], "log": log}):
            return
        if not same(copies.get("log"), log):
            copies["log"] = copied(log)
            self.change(step, LOG, copies["log"])
        for place, live in (("self", own), ("store", own["store"]), ("disk", own["disk"])):
            if same(copy := copies[place], live):
                continue
            for key in {**copy, **dict.fromkeys(dict.keys(live))}:
                value = dict.get(live, key, MISSING)
                if place == "self" and key in GIVEN:
                    copy[key] = value
                elif not same(copy.get(key, MISSING), value):
                    copy[key] = copied(value)
                    self.change(step, Variable(place, key), copy.pop(key) if value is MISSING else copy[key])
