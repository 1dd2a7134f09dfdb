"""Find the requests in a record, each with what its client has seen of it.

The two can differ: a paused node gets a request late, and may answer a client that has given up.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field

from kvlab.check.history import Operation
from kvlab.design.disk.serialize import text_of
from kvlab.errors import ValueDiffers
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.replay import MARGIN_MS
from kvlab.explain.recording.steps import NodeStep, Position, StepKind
from kvlab.trace import events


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
            op = record.operations.get(record.request_ids[position.events])
            requests.append(Request(event, position, [*first.with_later()] if first else [], op=op))
            waiting[event.node, event.op] = requests[-1]
        elif isinstance(event, events.OpEnded) and (request := waiting.pop((event.node, event.op), None)):
            request.ended, request.end = event, position
            if request.steps and request.steps[0].index > position.order.step:  # a later one has its name
                request.steps = []
    return requests
