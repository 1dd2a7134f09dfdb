"""Decide what becomes of each message in the simulator, whatever the faults are."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TypeAlias

from kvlab.messages import Frame, Message, NodeId, decode
from kvlab.world.sim import SimWorld
from kvlab.world.sim.network import Data, Life

Dropped: TypeAlias = Callable[[str], None] | None
Fate: TypeAlias = Callable[[NodeId, NodeId, Message], list[float]]
"""Takes the sender, the receiver and the message. Returns the extra delay of each copy in seconds. [] is
lost."""


def meddle(world: SimWorld, fate: Fate) -> None:
    """From now on, let `fate` decide what becomes of each message, whatever the faults are."""
    deliver = world.network.deliver

    def meddled(
        sender: NodeId, generation: int, to: NodeId, data: Data, dropped: Dropped, life: Life | None
    ) -> None:
        frame = data if isinstance(data, Frame) else decode(data)
        for delay_s in fate(sender, to, frame.body):
            if delay_s:
                world.loop.call_later(delay_s, deliver, sender, generation, to, data, dropped, life)
            else:
                deliver(sender, generation, to, data, dropped, life)

    world.network.deliver = meddled  # type: ignore[method-assign]


def intercept(world: SimWorld, kinds: Iterable[type[Message]], fates: list[list[float]]) -> list[Message]:
    """Give the next messages of these types one fate each, and let all others pass.

    Returns a list of the messages of these types. It grows as they are sent.
    """
    seen: list[Message] = []

    def fate(sender: NodeId, to: NodeId, message: Message) -> list[float]:
        if not isinstance(message, tuple(kinds)):
            return [0.0]
        seen.append(message)
        return fates.pop(0) if fates else [0.0]

    meddle(world, fate)
    return seen
