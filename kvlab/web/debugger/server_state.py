"""Say what each server has at one place of a run, in the few words that fit into a diagram."""

from __future__ import annotations

from kvlab.explain.events.event import copy_text
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import Place
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.steps import LABEL, Variable
from kvlab.explain.recording.value_snapshots import MISSING
from kvlab.game.own_code.server_cards import troubles_at
from kvlab.text.cells import without_controls
from kvlab.web.debugger.schema import Server


def servers_at(record: Record, state: NodeState, place: Place, key: str) -> tuple[Server, ...]:
    """A partial record doesn't know the copies."""
    troubles, row = troubles_at(record, place.moment.position), Variable("store", key)
    is_known = key and not record.is_partial
    return tuple(
        Server(
            node,
            troubles.get(node, ""),
            copy_text(variables.get(row, MISSING)) if is_known else "",
            "" if record.is_partial else without_controls(variables.get(LABEL, "")),
        )
        for node, variables in state.at(place.moment).items()
    )
