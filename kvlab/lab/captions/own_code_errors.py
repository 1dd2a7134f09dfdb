"""Say what went wrong in the reader's own code, and what to do about it."""

from __future__ import annotations

from kvlab.course.pieces.loader import chapters
from kvlab.facts.operation_requests import end_of, requests_of
from kvlab.lab.captions.words import fitted, safe
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import NodeFault
from kvlab.trace.operation import TracedOperation

REPORT_MS = 50.0
"""A node reports its error when it answers the client, a moment after the operation has ended."""


def _faults(model: Model) -> list[NodeFault]:
    """Return the errors in the reader's code, on nodes that still run it."""
    return [node.fault for node in model.nodes.values() if node.fault is not None and node.fault.file]


def trouble_of(model: Model, op: TracedOperation) -> str:
    """Return the error in the reader's code that made this operation fail, or "" if there is none."""
    if op.outcome in ("", "ok"):
        return ""
    failed = {op.via, *(one.node for one in requests_of(op) if one.refused)}
    until_ms = end_of(op) + REPORT_MS
    meanwhile = (fault for fault in _faults(model) if op.started_ms <= fault.at_ms <= until_ms)
    return next((safe(fault.error) for fault in meanwhile if fault.node in failed), "")


def raised(fault: NodeFault) -> str:
    node, error = fault.node, safe(fault.error)
    if fault.unwritten:
        return fitted(f"{node} needs your {error}.")
    if fault.file:
        return fitted(f"{node} failed in your {error}. That's a bug, not bad luck.", f"{node}: your {error}")
    return fitted(f"{node} raised {error}. That's a bug in the code, not bad luck.", f"{node} raised {error}")


def first_error(model: Model) -> str:
    """Name the error that `repair_advice` is about."""
    return next((raised(fault) for fault in _faults(model)), "")


def repair_advice(model: Model) -> str:
    """Say in one line how to fix the reader's code, or "" if it hasn't failed."""
    if not (faults := _faults(model)):
        return ""
    if not model.config.number:
        return "Fix it (tab 6 has the line). A node loads your file again when it restarts."
    number = next((n for n, of in chapters().items() if of.piece == faults[0].file), model.config.number)
    to_do = "Write" if faults[0].unwritten else "Fix"
    return f"{to_do} it (tab 6 has the line), run kvlab check {number}, then k and r to load it."
