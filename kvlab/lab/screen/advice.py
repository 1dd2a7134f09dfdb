"""Say which key helps a customer after a refusal, or with siblings."""

from __future__ import annotations

from kvlab.facts.quorum_overlap import quorums_of
from kvlab.facts.stale_replicas import replicas_of
from kvlab.lab.actions import one_more
from kvlab.lab.captions.words import client
from kvlab.lab.drivers.customers import running
from kvlab.lab.tabs.view_model import View
from kvlab.trace.operation import TracedOperation

TIMES = {1: "", 2: " twice"}


def advice_after(view: View, op: TracedOperation | None) -> str:
    """Return one line after siblings, or an error that a cut or a missing server explains. Else ""."""
    model = view.model
    if op is not None and len(op.values) > 1 and op.anomaly is None and client(op) == view.customers.active:
        return "w merges them, and writes the result."
    if op is None or op.outcome in ("", "ok") or op.error == "ValueDiffers":
        return ""
    replicas = replicas_of(model, op.key)
    members = replicas or [node.node for node in view.nodes]
    reached = [node for node in running(model) if node in model.side_of(op.via)]
    if op.via not in reached or set(members) <= set(reached):
        return ""
    if view.stage.mirrored:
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
