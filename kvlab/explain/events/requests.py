"""Find the requests in a record, and match each with what its client has seen of it.

The two can differ: a paused node gets a request late, and may answer a client that has given up.
"""

from __future__ import annotations

import math
from bisect import bisect
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from kvlab.check.history import Operation
from kvlab.design.disk.serialize import text_of
from kvlab.errors import ValueDiffers
from kvlab.explain.analysis.contradiction import node_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.events.node_state import Position
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.replay import MARGIN_MS
from kvlab.explain.recording.steps import NodeStep, StepKind
from kvlab.explain.text.client_names import OF_AN_OPERATION
from kvlab.trace import events

CLIENTS_NAMED = 20
"""For how many of the key's last requests we look up the client in the scenario."""


@dataclass(eq=False)
class Request:
    started: events.OpStarted
    start: Position
    steps: list[NodeStep] = field(default_factory=list)
    """Those of its `put` or `get`. There are none if kvlab has answered in place of the method."""
    ended: events.OpEnded | None = None
    end: Position | None = None
    op: Operation | None = None
    """What its client has seen. None if a crash has come before that."""

    @property
    def key(self) -> str:
        return text_of(self.started.key)

    @property
    def is_a_read(self) -> bool:
        return self.started.kind == "get"

    @property
    def is_ok(self) -> bool:
        return self.ended is not None and self.ended.outcome == "ok" and not self.is_abandoned

    @property
    def is_late(self) -> bool:
        return self.op is not None and self.op.start_ms < self.start.ms - MARGIN_MS

    @property
    def is_abandoned(self) -> bool:
        """Whether its client has had an error that isn't this node's answer, such as a timeout."""
        if self.op is None or self.op.outcome == "ok":
            return False
        return self.end is None or self.op.end_ms < self.end.ms - MARGIN_MS or not self.ends_like(self.op)

    def ends_like(self, op: Operation) -> bool:
        """For a client, a condition that doesn't hold is an answer like any other."""
        return self.ended is not None and (op.outcome == "ok") == (
            self.ended.outcome == "ok" or self.ended.error == ValueDiffers.__name__
        )


def positions_in(record: Record) -> Iterator[tuple[Position, events.AnyEvent]]:
    """Yield each event, with the position right after it."""
    for count, (order, event) in enumerate(record.events, start=1):
        yield Position(event.at_ms, order, count), event


def requests_in(record: Record) -> list[Request]:
    firsts: dict[tuple[str, str], list[NodeStep]] = defaultdict(list)
    for step in record.steps:
        if step.kind is StepKind.CALLED and not (step.trigger or step.earlier or step.origin):
            firsts[step.node, step.op].append(step)
    requests, waiting = [], dict[tuple[str, str], Request]()
    for position, event in positions_in(record):
        if isinstance(event, events.OpStarted):
            later = (step for step in firsts[event.node, event.op] if step.index > position.order.step)
            first = next(later, None)
            requests.append(Request(event, position, [*first.with_later()] if first else []))
            waiting[event.node, event.op] = requests[-1]
        elif isinstance(event, events.OpEnded) and (request := waiting.pop((event.node, event.op), None)):
            request.ended, request.end = event, position
    return requests


def client_names(record: Record, findings: Findings | None) -> dict[str, str]:
    """Return the name of the client of each operation that has one."""
    names = {}
    for _, event in record.events:
        if isinstance(event, events.OpStarted):
            is_named = event.client and not OF_AN_OPERATION.fullmatch(event.client)
            made_up = findings.people.made_up.get(event.node, "") if findings else ""
            names[str(event.op)] = (event.client if is_named else made_up).capitalize()
    if findings is not None:
        ops = [op for op in findings.report.history if findings.is_followed(op.key)][-CLIENTS_NAMED:]
        for op in (*ops, *findings.ops):
            names |= {step.op: findings.people.of(op) for step in findings.begun_for(op)[:1]}
    return names


def match_operations(requests: Sequence[Request], history: Sequence[Operation]) -> list[Operation]:
    """Give each request its operation. Return the operations that haven't reached their node at once."""
    waiting: dict[tuple[object, ...], list[Operation]] = defaultdict(list)
    for op in sorted(history, key=lambda op: op.start_ms):
        waiting[node_of(op), op.key, op.verb, op.value and op.value[: events.PREVIEW]].append(op)
    for request in requests:
        started, end_ms = request.started, request.end.ms if request.end else math.inf
        same = waiting[started.node, started.key, started.kind, started.value]
        begun = same[: bisect(same, started.at_ms + MARGIN_MS, key=lambda op: op.start_ms)]
        answered = [op for op in begun if abs(op.end_ms - end_ms) < MARGIN_MS and request.ends_like(op)]
        goes_on = [op for op in begun if request.end is None and op.end_ms >= started.at_ms]
        if ops := answered or goes_on or [op for op in begun if op.outcome == "unknown"]:
            request.op = ops[0] if answered else ops[-1]
            same.remove(request.op)
    late = [request.op for request in requests if request.op and request.is_late]
    return late + [op for ops in waiting.values() for op in ops if op.outcome != "ok"]
