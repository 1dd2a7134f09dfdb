"""Fingerprint the state of a simulated cluster, so the model checker can skip states that it has visited.

The stored values aren't enough: a state also has the ages of tombstones, timers, and suspended methods. But
all of those follow from a node's history. So two states are equal if each node has had the same events, in
the same order and in the same millisecond. It doesn't matter whether n1 or n3 got its message first.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable

from kvlab.trace import events as e
from kvlab.world.sim import SimWorld


def fingerprint_of(world: SimWorld, happened: Iterable[e.AnyEvent]) -> Hashable:
    """Return the fingerprint of the current state. `happened` are the events since the initial state.

    No event shows that a disk was wiped or restored. A model with such transitions must add them.
    """
    histories: dict[str, list[str]] = {}
    requests = []  # their order decides what a read may find, also if they are at different nodes
    for event in happened:
        if isinstance(event, e.OpStarted | e.OpEnded):
            requests.append(f"{event.node} {_describe(event)}")
        # A message that gets lost is only missing: from the network, and from its receiver's history.
        if event.node and not isinstance(event, e.MessageDropped):
            histories.setdefault(event.node, []).append(f"{event.at_ms:.0f} {_describe(event)}")
    in_flight = sorted((message.msg, round(message.due_ms)) for message in world.in_flight())
    return (
        tuple((node, ";".join(history)) for node, history in sorted(histories.items())),
        tuple(requests),
        tuple(in_flight),
        round(world.at_ms()),
        str((world.faults.groups, sorted(world.faults.links.items()))),
    )


def _describe(event: e.AnyEvent) -> str:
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
