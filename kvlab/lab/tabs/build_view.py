"""Build the tabs' View from a Model. The lab does this up to twenty times per second."""

from __future__ import annotations

from pathlib import PurePath

import msgspec

from kvlab import stages
from kvlab.copies import Key
from kvlab.facts.server_status import servers_of
from kvlab.facts.stale_replicas import copies_of
from kvlab.lab.defaults import DEFAULT_KEY
from kvlab.lab.tabs.view_model import ShownOperation, View
from kvlab.messages import OpId
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import causal_order


def view_of(
    model: Model, shown: OpId | None = None, now_ms: float | None = None, chosen: Key | None = None
) -> View:
    """Make a view of the model.

    Without `shown`, it has the last operation. Without `now_ms`, it is at the time of the last event. Without
    `chosen`, it shows the key of the operation.
    """
    config = model.config
    stage = stages.find(config.stage)
    op = _shown_operation(model, shown)
    key = chosen or (op.key if op is not None and op.key else DEFAULT_KEY)
    nodes = tuple(node for node in model.nodes.values() if node.state != "left")
    mine = config.own_code.files.values() if config.own_code else ()
    copies = copies_of(model, key)
    return View(
        model=model,
        stage=stage,
        mine=tuple(PurePath(file).name for file in mine),
        now_ms=model.at_ms if now_ms is None else now_ms,
        nodes=nodes,
        groups=model.groups,
        op=op,
        key=key,
        copies=copies,
        servers=servers_of(model, copies),
    )


def _shown_operation(model: Model, shown: OpId | None) -> ShownOperation | None:
    """Return this operation, or else the last one that began."""
    if not model.operations:
        return None
    names = list(model.operations)
    # A replica's events can come before the coordinator's. Until then, we don't know what the operation is.
    known = (name for name in reversed(names) if model.operations[name].kind)
    name = shown if shown is not None and shown in model.operations else next(known, names[-1])
    op = model.operations[name]
    shown_as = {"kind": op.kind or "?", "events": causal_order(op.events)}
    fields = {**msgspec.structs.asdict(op), **shown_as}
    return ShownOperation(**fields, place=names.index(name) + 1, of=len(names))
