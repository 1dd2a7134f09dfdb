"""Say what each server has at one place of a run, in the few words that fit into a diagram."""

from __future__ import annotations

from kvlab.explain.recording.record import Record
from kvlab.explain.recording.steps import LABEL, Variable
from kvlab.explain.recording.value_snapshots import MISSING
from kvlab.explain.text.words import short
from kvlab.game.own_code.debugger.run_index import Place
from kvlab.game.own_code.node_state import NodeState
from kvlab.game.own_code.server_cards import siblings_in, troubles_at
from kvlab.text.cells import without_controls
from kvlab.web.debugger.schema import Server

NO_COPY, GONE = "no copy", "gone"


def copy_text(row: object) -> str:
    """Write a row of `store`. Each sibling gets a line."""
    siblings = (repr(one) if one in (NO_COPY, GONE) else one for one in siblings_in(row))
    return "\n".join(siblings) or (NO_COPY if row is MISSING else short(row))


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
