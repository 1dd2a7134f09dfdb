"""Collect the messages of a part of a run, and find the method that causes most of them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.design.rpc import Invoked
from kvlab.explain.violation import OverBudget
from kvlab.messages import Frame, kind
from kvlab.world.sim import SimWorld


class Message(NamedTuple):
    at_ms: float
    sender: str
    receiver: str
    frame: Frame

    @property
    def kind(self) -> str:
        """Return the name of the message's type, or of the design's method that it calls or answers."""
        return kind(self.frame.body)

    @property
    def payload(self) -> bytes:
        """Return the serialized arguments or result that the message carries, or b"" if it has none."""
        return getattr(self.frame.body, "packed", b"")

    @property
    def op(self) -> str:
        """Return the ID of the client's operation that caused the message."""
        return self.frame.op


@contextmanager
def recording(world: SimWorld) -> Iterator[list[Message]]:
    """Yield a list that collects the messages delivered during the block, and those held back on arrival."""
    messages: list[Message] = []

    def record_arrival(sender: str, receiver: str, frame: Frame) -> None:
        """Add a message to the list, with the simulated time."""
        messages.append(Message(world.loop.now * 1000, sender, receiver, frame))

    world.network.on_arrival = record_arrival
    try:
        yield messages
    finally:
        world.network.on_arrival = None


def with_costliest_method(budget: OverBudget, messages: Sequence[Message]) -> OverBudget:
    """Return the violation `budget`, filled in with the method that causes the most messages or bytes.

    For messages, a method's calls and answers are added up. For bytes, they're ranked separately.
    """
    groups: dict[tuple[str, bool], list[Message]] = defaultdict(list)
    for message in messages:
        is_answer = isinstance(message.frame.body, Invoked)
        method = message.kind.rpartition("_")[0] if is_answer else message.kind  # without _ok or _no
        groups[method, is_answer and budget.cost == "bytes"].append(message)

    def cost_of(part: Sequence[Message]) -> int:
        """Return the payload bytes of these messages or their number, whichever the budget limits."""
        return sum(len(message.payload) for message in part) if budget.cost == "bytes" else len(part)

    if not cost_of(messages):
        return budget
    (method, is_answer), heaviest = max(groups.items(), key=lambda group: cost_of(group[1]))
    largest = max(heaviest, key=lambda message: cost_of([message]))
    share = cost_of(heaviest) / cost_of(messages)
    return replace(budget, method=method, is_answer=is_answer, share=share, at_ms=largest.at_ms)
