"""Put a run's events into the rows of a sequence diagram.

Invariant: the rows are in the order of the run. Events share a row only if nothing shown lies between them.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence

from kvlab.explain.recording.record import Record
from kvlab.explain.text import times
from kvlab.game.own_code.server_cards import ENDED, troubles_at
from kvlab.text.cells import without_controls
from kvlab.web.debugger.diagram_events import Copy, Event, sentence_of
from kvlab.web.debugger.schema import Cell, Diagram, Row, RowKind
from kvlab.web.debugger.server_state import GONE, NO_COPY
from kvlab.web.debugger.stepping import Stop

ALL_NODES_UP_TO = 5
"""Of a larger cluster, a diagram has only the nodes that take part."""


def rows_of(events: Iterable[Event]) -> list[Event]:
    """Return one event for each row. It has taken the ends and the copies of the others."""
    rows: list[Event] = []
    for event in sorted(events, key=lambda event: event.stop.order):
        if rows and _belongs_to(event, rows[-1]):
            _join(rows[-1], event)
        elif not event.is_optional:
            rows.append(event)
    return rows


def _belongs_to(event: Event, row: Event) -> bool:
    if event.kind is RowKind.WORK:
        return _follows_at_once(event, row) and not _changes_again(event, row)
    return event.group is not None and (event.kind, event.group) == (row.kind, row.group)


def _follows_at_once(work: Event, row: Event) -> bool:
    """Return whether a node does this right after the row's request, message, answer or restart."""
    if work.stop.place.moment.position.ms != row.stop.place.moment.position.ms:
        return False
    match row.kind:
        case RowKind.FAULT:
            return work.is_a_start
        case RowKind.ANSWER:
            return work.node == row.receivers[0].node
        case RowKind.REQUEST | RowKind.MESSAGE:
            return work.node == row.node
    return work.group is row.group


def _changes_again(event: Event, row: Event) -> bool:
    """A row has only one box for each copy."""
    changed = {(copy.node, copy.key) for copy in row.copies if copy.is_change}
    return any((copy.node, copy.key) in changed for copy in event.copies)


def _join(row: Event, event: Event) -> None:
    if event.kind is RowKind.FAULT:
        row.label, row.stop = f"{row.label}. {event.label}", event.stop
    row.receivers += [
        end for end in event.receivers if all(end.node != other.node for other in row.receivers)
    ]
    row.copies = [*{(copy.node, copy.key): copy for copy in (*row.copies, *event.copies)}.values()]


def diagram_of(rows: Sequence[Event], key: str, record: Record, step_of: Mapping[Stop, int]) -> Diagram:
    taking_part = {row.node for row in rows} | {end.node for row in rows for end in row.receivers}
    taking_part |= {copy.node for row in rows for copy in row.copies}
    nodes = [node for node in record.watches if node in taking_part or len(record.watches) <= ALL_NODES_UP_TO]
    return Diagram(
        without_controls(key), tuple(nodes), tuple(_row(row, key, record, step_of) for row in rows)
    )


def _row(event: Event, key: str, record: Record, step_of: Mapping[Stop, int]) -> Row:
    position = event.stop.place.moment.position
    return Row(
        kind=event.kind,
        label=without_controls(event.label),
        sentence=without_controls(sentence_of(event)),
        time=time_text(position.ms),
        step=step_of[event.stop],
        node=event.node,
        receivers=tuple(event.receivers),
        cells=tuple(_cell(copy, key, step_of[copy.stop]) for copy in event.copies),
        troubles={
            node: "dead" if trouble in ENDED else trouble
            for node, trouble in troubles_at(record, position).items()
        },
        is_wrong=event.is_wrong,
    )


def _cell(copy: Copy, key: str, step: int) -> Cell:
    text = GONE if copy.is_change and copy.text == NO_COPY else copy.text
    return Cell(
        copy.node, text if copy.key == key else f"{without_controls(copy.key)}: {text}", copy.is_change, step
    )


def time_text(ms: float) -> str:
    return f"{ms:,.0f} ms" if ms < times.COUNTED_UNTIL_MS else times.spoken(ms)
