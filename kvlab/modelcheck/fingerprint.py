"""Sameness: when two positions of a simulated cluster count as one.

A picture can't decide that. It doesn't show a tombstone's age, a timer, or the line at which a method waits.
But all of those follow from what has happened at a node. So two positions are the same if the same things
have happened at each node, in the same order and in the same millisecond. Then it doesn't matter whether n1
or n3 got its message first.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable

from kvlab.trace import events as e
from kvlab.world.sim import SimWorld


def key_of(world: SimWorld, happened: Iterable[e.AnyEvent]) -> Hashable:
    """Return what is equal for the same positions. `happened` are the events since their common start.

    No event shows that a disk was wiped or restored. If a game has such moves, add them to this key.
    """
    histories: dict[str, list[str]] = {}
    requests = []  # their order decides what a read may find, also if they are at different nodes
    for event in happened:
        if isinstance(event, e.OpStarted | e.OpEnded):
            requests.append(f"{event.node} {_what(event)}")
        # A message that gets lost is only missing: from the network, and from its receiver's history.
        if event.node and not isinstance(event, e.MessageDropped):
            histories.setdefault(event.node, []).append(f"{event.at_ms:.0f} {_what(event)}")
    in_flight = sorted((message.msg, round(message.due_ms)) for message in world.in_flight())
    return (
        tuple((node, ";".join(history)) for node, history in sorted(histories.items())),
        tuple(requests),
        tuple(in_flight),
        round(world.at_ms()),
        str((world.faults.groups, sorted(world.faults.links.items()))),
    )


def _what(event: e.AnyEvent) -> str:
    """Describe an event without its exact time. What a message carries follows from its sender's history."""
    match event:
        case e.Sent() | e.Delivered():
            return f"{event.kind} {event.msg}"
        case e.OpStarted():
            return f"{event.client} {event.kind} {event.key!r} {event.value!r}"
        case e.OpEnded():
            return f"{event.op} {event.outcome}"
        case e.ClockSkewed():
            return f"skew {event.skew_ms}"
    return type(event).__name__
