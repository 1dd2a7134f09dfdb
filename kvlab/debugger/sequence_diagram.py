"""Put a run's events into the rows of a sequence diagram."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from msgspec.structs import astuple

from kvlab.debugger.server_state import ENDED, troubles_at
from kvlab.debugger.view_model import Cell, Diagram, Row
from kvlab.explain.events.event import GONE, NO_COPY, Copy, Event, sentence_of
from kvlab.explain.events.run_index import Stop
from kvlab.explain.events.selection import Recording
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.value_snapshots import contains
from kvlab.explain.text import times
from kvlab.text.cells import without_controls

ALL_NODES_UP_TO = 5
"""Of a larger cluster, a diagram has only the nodes that take part, and those of the violation."""


def diagram_of(rows: Sequence[Event], key: str, recording: Recording, step_of: Mapping[Stop, int]) -> Diagram:
    record, found = recording.record, recording.found
    taking_part = {row.node for row in rows} | {end.node for row in rows for end in row.receivers}
    taking_part |= {copy.node for row in rows for copy in row.copies}
    taking_part |= {node for node in record.watches if found and contains(astuple(found.violation), node)}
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
