"""Say what happens in stage 10: elections, logs, and operations that go through a leader."""

from __future__ import annotations

from kvlab.facts.server_phrases import names, they
from kvlab.lab.captions.words import client, contents, fitted, safe, thing, took, written
from kvlab.lab.picture.in_flight_message import Flight
from kvlab.lab.sample_writes import CART
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation


def on_its_way(op: TracedOperation, first: Flight, to: str) -> str:
    """Describe a message of an operation, which goes to these servers. Return "" for an answer."""
    sender = first.sender
    match first.kind:
        case "Submit":
            return f"{sender} passes {written(op)} on to {to}, which it knows as the leader."
        case "Read":
            return f"{sender} asks {to} for {thing(op.key)}, because only the leader's value is certain."
        case "Append":
            return f"{sender} has put the write into its log, and sends the entry to {to}."
        case "Heartbeat":
            return f"{sender} checks that it still leads, and asks {to}."
        case "Commit":
            return f"A majority has the entry, so {sender} tells {to} that it's committed."
    return ""


def decided(model: Model, op: TracedOperation) -> str:
    """Describe an operation that has ended."""
    who, time, key = client(op), took(op.took_ms), thing(op.key)
    wanted = op.write.only_if if op.write is not None else None
    if op.outcome != "ok":
        return _error(model, op, wanted)
    if op.kind == "get":
        gets = f"{who} gets {contents(op.values)}" + (f" for {key}" if op.key != CART else "")
        return f"{gets} in {time}. The leader first checked that a majority still follows it."
    logged = [one.node for one in op.events if isinstance(one, e.Logged)]
    majority = f" {names(logged)} logged it, and a majority is enough." if logged else ""
    if wanted is not None:
        start = f"{who} hears ok: {key} still had {contents(wanted)}, so it became {written(op)}."
        return fitted(start + majority, start)
    return f"{who} hears ok for {written(op)} in {time}.{majority}"


def _error(model: Model, op: TracedOperation, wanted: tuple[bytes, ...] | None) -> str:
    who, waits = client(op), f"{client(op)} waits {took(op.took_ms)} and gets"
    if op.error == "ValueDiffers" and wanted is not None:
        found = next((one.values for one in op.events if isinstance(one, e.Applied)), None)
        had = "another value" if found is None else contents(found)
        return (
            f"{who}'s write is refused: it expected {contents(wanted)}, but at its place in the log, "
            f"{thing(op.key)} had {had}."
        )
    if op.error == "NoLeader":
        return f"{waits} an error: {op.via} found no leader that a majority follows."
    if op.error == "NotCommitted":
        pending = [
            name
            for name, node in model.nodes.items()
            if any(entry.op == op.op and entry.index > node.log.committed for entry in node.log.entries)
        ]
        where = f" {they(pending, 'has', 'have')} the entry, but not as committed." if pending else ""
        return f"{waits} no ok: no majority confirmed the write in time.{where}"
    return f"{who} gets {'an error' if op.kind == 'get' else 'no ok'}: {safe(op.text).rstrip('.')}."


def new_role(event: e.RoleChanged) -> str:
    node, term = event.node, event.term
    match event.role:
        case "precandidate":
            return (
                f"{node} heard from no leader before its timer ran out. It asks the others if it could win."
            )
        case "candidate":
            return f"{node} starts term {term}, votes for itself, and asks the others for their votes."
        case "leader":
            return f"{node} got the votes of a majority, and became the leader of term {term}."
    return f"{node} stepped down in term {term}, and no longer leads."


def erased(model: Model, event: e.LogCut) -> str:
    writes = [entry.write for entry in model.nodes[event.node].log.erased if entry.write is not None]
    value = writes[0].value if len(writes) == 1 else None
    what = "the end of its log" if value is None else f"its entry for {contents([value])}"
    return f"{event.node} erases {what}. That was never committed, and the leader's log goes on differently."
