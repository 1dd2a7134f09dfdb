"""Say what each server has at one place of a run, in the few words that fit into a diagram."""

from __future__ import annotations

from kvlab.debugger.view_model import Server
from kvlab.explain.events.event import copy_text
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import Place
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.steps import LABEL, Position, Variable
from kvlab.explain.recording.value_snapshots import MISSING
from kvlab.text.cells import without_controls
from kvlab.trace import events

ENDED = ("dead", "removed")
"""The troubles of a node that has no process."""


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


def troubles_at(record: Record, position: Position) -> dict[str, str]:
    """Return which nodes are "dead", "removed", "paused" or "cut off"."""
    stopped: dict[str, str] = {}
    cut_off: dict[str, str] = {}
    for _, event in record.events[: position.events]:
        match event:
            case events.NodeKilled() | events.NodeDied():
                stopped[event.node] = "dead"
            case events.NodeLeft():
                stopped[event.node] = "removed"
            case events.NodePaused():
                stopped[event.node] = "paused"
            case events.NodeStarting() | events.NodeResumed():
                stopped.pop(event.node, None)
            case events.Partitioned(groups=groups):
                smaller = sorted(groups, key=len)[:-1]
                cut_off = {node: "cut off" for side in smaller for node in side}
    return cut_off | stopped
