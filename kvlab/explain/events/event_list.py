"""Build the list of a run's events.

Invariant: they are in the order of the run. Two are merged only if no other one lies between them.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from kvlab.explain.events.event import Event, EventKind
from kvlab.explain.events.fault_events import fault_events
from kvlab.explain.events.last_event import last_event
from kvlab.explain.events.node_events import NodeEvents
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import RunIndex
from kvlab.explain.events.selection import Recording, Selection, key_of
from kvlab.explain.excerpt import all_client_names, client_names
from kvlab.explain.recording.steps import Execution

MARKED_MAX = 8
"""How many of the report's lines get an event, and a mark in the editor."""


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
        record, findings, _ = recording
        key = key_of(recording) if live_key is None else live_key
        clients = all_client_names(findings) if findings else client_names(record, None)
        selection = Selection(
            recording, key, [*index.suspects[:MARKED_MAX], *entered], shows_all=live_key is not None
        )
        of_the_nodes = NodeEvents(selection, index, state, clients)
        events = [*of_the_nodes, *fault_events(selection, index, state)]
        events += last_event(recording, selection, index, state)
        self.stops = {
            *(event.stop for event in events),
            *(copy.stop for event in events for copy in event.copies),
        }
        """Where each event happens, also one that is merged into another."""
        self.events = _merged(events)
        self.steps, self.lacks_lines = of_the_nodes.steps, of_the_nodes.lacks_lines


def _merged(events: Iterable[Event]) -> list[Event]:
    """Return one event for each row. It has taken the ends and the copies of the others."""
    rows: list[Event] = []
    for event in sorted(events, key=lambda event: event.stop.order):
        if rows and _belongs_to(event, rows[-1]):
            _join(rows[-1], event)
        elif not event.is_optional:
            rows.append(event)
    return rows


def _belongs_to(event: Event, row: Event) -> bool:
    if event.kind is EventKind.WORK:
        return _follows_at_once(event, row) and not _changes_again(event, row)
    return event.group is not None and (event.kind, event.group) == (row.kind, row.group)


def _follows_at_once(work: Event, row: Event) -> bool:
    """Return whether a node does this right after the row's request, message, answer or restart."""
    if work.stop.place.moment.position.ms != row.stop.place.moment.position.ms:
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
