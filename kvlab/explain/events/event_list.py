"""Build the list of a run's events.

Invariant: they are in the order of the run. Two are merged only if nothing but a loss lies between them.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import pairwise

from kvlab.explain.events.event import Event, EventKind
from kvlab.explain.events.fault_events import fault_events
from kvlab.explain.events.last_contact import last_contact
from kvlab.explain.events.last_event import last_event
from kvlab.explain.events.node_events import NodeEvents
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import RunIndex, Stop
from kvlab.explain.events.selection import Recording, Selection, key_of
from kvlab.explain.recording.steps import Execution
from kvlab.explain.text import times
from kvlab.explain.text.words import short

MARKED_MAX = 8
"""How many of the report's lines get an event, and a mark in the editor."""
WAIT_FROM_MS = 1000
"""So much time without a request, a fault or a new copy is an event."""


class EventList:
    """Each line of the report gets an event for its call, and so do the `entered` lines of a debugger.

    With a `live_key`, the reader has made the requests by hand, so none is left out.
    """

    def __init__(
        self,
        recording: Recording,
        index: RunIndex,
        state: NodeState,
        entered: Sequence[Execution] = (),
        live_key: str | None = None,
    ) -> None:
        key = key_of(recording) if live_key is None else live_key
        self.selection = selection = Selection(
            recording, key, [*index.suspects[:MARKED_MAX], *entered], shows_all=live_key is not None
        )
        of_the_nodes = NodeEvents(selection, index, state)
        events = [*of_the_nodes, *fault_events(selection, index, state)]
        events += last_contact(recording, selection, index, state)
        events += last_event(recording, selection, index, state)
        events += _longest_wait(events, selection, index, state) if recording.found else []
        self.stops = {
            *(event.stop for event in events),
            *(copy.stop for event in events for copy in event.copies),
        }
        """Where each event happens, also one that is merged into another."""
        self.events = _merged(events)
        self.steps, self.lacks_lines = of_the_nodes.steps, of_the_nodes.lacks_lines


def _longest_wait(
    events: Sequence[Event], selection: Selection, index: RunIndex, state: NodeState
) -> list[Event]:
    """Return the time that repair, handoff or gossip had, if it's long. Of equal ones, take the last."""
    kinds = EventKind.REQUEST, EventKind.REPLY, EventKind.FAULT, EventKind.VERDICT
    news = sorted((one for one in events if one.kind in kinds or one.changes), key=lambda one: one.stop.order)
    news = [one for one in news if not selection.requests or one.ms >= selection.requests[0].start.ms]
    waits = [(one.ms, after.ms) for one, after in pairwise(news) if after.kind is not EventKind.REPLY]
    begin_ms, end_ms = max(reversed(waits), key=lambda wait: round(wait[1] - wait[0], -2), default=(0, 0))
    if round(end_ms - begin_ms) < WAIT_FROM_MS:
        return []
    time = times.spoken(end_ms - begin_ms)
    label = f"The servers run for {time}"
    if selection.keeps_its_copies(begin_ms, end_ms):
        label = f"For {time}, no server changes store[{short(selection.key)}]"
    place = index.at(state.position_after(begin_ms, selection.last_step)).shifted(1)
    return [Event(EventKind.GAP, Stop(place), label, is_in_the_story=True)]


def _merged(events: Iterable[Event]) -> list[Event]:
    """Return one event for each row. It has taken the ends and the copies of the others."""
    rows: list[Event] = []
    for event in sorted(events, key=lambda event: event.stop.order):
        above = next((row for row in reversed(rows) if not row.is_a_loss), None)
        if above and _belongs_to(event, above):
            _join(above, event)
        elif not event.is_optional:
            rows.append(event)
    return rows


def _belongs_to(event: Event, row: Event) -> bool:
    if event.kind is EventKind.WORK:
        return _follows_at_once(event, row) and not _changes_again(event, row)
    return event.group is not None and (event.kind, event.group) == (row.kind, row.group)


def _follows_at_once(work: Event, row: Event) -> bool:
    """Return whether a node does this right after the row's request, message, answer or restart."""
    if work.ms != row.ms:
        return False
    match row.kind:
        case EventKind.FAULT:
            return work.is_a_start
        case EventKind.ANSWER:
            return work.node == row.receivers[0].node
        case EventKind.REQUEST | EventKind.MESSAGE:
            return work.node == row.node
    return work.group is row.group


def _changes_again(event: Event, row: Event) -> bool:
    """A row has only one box for each copy."""
    changed = {(copy.node, copy.key) for copy in row.copies if copy.is_change}
    return any((copy.node, copy.key) in changed for copy in event.copies)


def _join(row: Event, event: Event) -> None:
    if event.kind is EventKind.FAULT:
        row.label, row.stop = f"{row.label}. {event.label}", event.stop
    row.receivers += [
        end for end in event.receivers if all(end.node != other.node for other in row.receivers)
    ]
    row.copies = [*{(copy.node, copy.key): copy for copy in (*row.copies, *event.copies)}.values()]
