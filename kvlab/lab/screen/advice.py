"""Say which key helps a customer after their own request."""

from __future__ import annotations

from kvlab.facts.quorum_overlap import quorums_of
from kvlab.facts.stale_replicas import replicas_of, values_on
from kvlab.lab.actions import one_more
from kvlab.lab.captions.words import client
from kvlab.lab.drivers.customers import running
from kvlab.lab.sample_writes import LOAD, dollars
from kvlab.lab.tabs.view_model import View
from kvlab.trace.operation import TracedOperation

TIMES = {1: "", 2: " twice"}


def advice_after(view: View, op: TracedOperation | None) -> str:
    """Return one line, or "" if the request needs none."""
    if op is None or not op.outcome or op.error == "ValueDiffers":
        return ""
    if op.outcome != "ok":
        return _after_an_error(view, op)
    return _after_a_read(view, op) if op.kind == "get" else _after_a_write(view, op)


def _after_a_read(view: View, read: TracedOperation) -> str:
    if read.anomaly is not None:
        may_help = read.repaired() and not read.anomaly.is_lost
        return "The read has repaired a copy. g reads again." if may_help else ""
    if len(read.values) > 1:
        return "w merges them, and writes the result." if client(read) == view.customers.active else ""
    last = view.model.last_write(read.key)
    if last is not None and last.outcome == "unknown" and last.stored_on() and last.value not in read.values:
        return "The last write got no ok. A read may miss it, and doesn't count as old."
    return ""


def _after_a_write(view: View, write: TracedOperation) -> str:
    model = view.model
    if dollars(write.key, (write.value or b"",)) == 0:
        return f"The card is empty. A write now loads it with ${LOAD}."
    has_siblings = any(len(values_on(model, node, write.key)) > 1 for node in running(model))
    can_merge = has_siblings and view.stage.contexts and not model.groups
    return "g reads the siblings. Then w merges them." if can_merge else ""


def _after_an_error(view: View, op: TracedOperation) -> str:
    """Name a key only if a cut or a missing server explains the error."""
    model = view.model
    replicas = replicas_of(model, op.key)
    members = replicas or [node.node for node in view.nodes]
    reached = [node for node in running(model) if node in model.side_of(op.via)]
    if op.via not in reached or set(members) <= set(reached):
        return ""
    if view.stage.mirrored:
        if model.config.choice == "cp" and view.narration is not None:
            return "X jumps to the part with AP, which takes such a write."
        can_switch = model.config.choice == "cp" and not view.is_fixed
        return "X starts over with AP, which takes such a write." if can_switch else _end_the_fault(view)
    stand_in = view.stage.hints and model.config.hints
    count = len([node for node in reached if node in replicas or stand_in])
    if view.stage.quorum and (advice := _smaller_quorum(view, op, count)):
        return advice
    if not model.groups:
        return _end_the_fault(view)
    if view.stage.ring and not count:
        return f"No replica is on {client(op)}'s side. P cuts elsewhere, and h heals."
    return f"V moves {client(op)} to another server, and h heals the network."


def _smaller_quorum(view: View, op: TracedOperation, count: int) -> str:
    config, quorums = view.model.config, quorums_of(view.model)
    key, needs, other = ("R", quorums.r, config.w) if op.kind == "get" else ("W", quorums.w, config.r)
    if not 0 < count < needs:
        return ""
    number = needs
    for presses in range(1, quorums.n):
        number = one_more(config, number, other or 1)
        if number == count:
            times = TIMES.get(presses, f" {presses} times")
            return f"{op.via} reaches too few servers. Press {key}{times}, for {key} = {count}."
    return ""


def _end_the_fault(view: View) -> str:
    if view.groups:
        return "h heals the network."
    if view.in_state("down"):
        return "r restarts a server."
    return "z wakes a server up." if view.in_state("paused") else ""
