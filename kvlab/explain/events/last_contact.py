"""Say when a node has last heard directly from a peer that it wrongly believes to be dead.

The lines of a report are on that node. This event shows whether the peer has sent it anything new.
"""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.explain import violation as v
from kvlab.explain.events.event import Event, EventKind
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import RunIndex, Stop
from kvlab.explain.events.selection import Recording, Selection
from kvlab.explain.recording.steps import CallMessage
from kvlab.explain.text.words import ROOM, arguments


def last_contact(
    recording: Recording, shown: Selection, index: RunIndex, state: NodeState
) -> Iterator[Event]:
    record, _, found = recording
    if found is None or not isinstance(belief := found.violation, v.WrongBelief) or belief.believes_alive:
        return
    node, peer = belief.node, belief.peer
    direct = (one for one in record.transits.values() if (one.sent.node, one.sent.to) == (peer, node))
    arrivals = {ms: one.message for one in direct for ms in one.arrivals_ms if ms <= record.until_ms}
    if arrivals:
        ms = max(arrivals)
        label = f"{node} gets its last message from {peer} before the failure: {_text_of(arrivals[ms], peer)}"
    else:
        ms, label = record.until_ms, f"{node} has had no message from {peer}"
    place = index.at(state.position_after(ms, shown.last_step)).shifted(1)
    yield Event(EventKind.GAP, Stop(place), label, is_in_the_story=True)


def _text_of(message: CallMessage, peer: str) -> str:
    if message.question is not None:
        return f"the answer to `{message.method}`"
    if type(message.data) is not tuple:  # a partial record hasn't copied its arguments
        return f"`{message.method}`"
    return message.method + arguments(message.data, ROOM, frozenset({peer}))
