"""The lab's one sentence about a scene. Every tab and `--plain` get it from here.

A sentence says only what the events show, and fits in two lines. This file has those about an operation in
flight. outcome.py says how it ended, and background_events.py says everything else.
"""

from __future__ import annotations

from kvlab.facts.operation_requests import requests_of
from kvlab.facts.server_phrases import names, they
from kvlab.lab.captions import design_calls, design_pictures, quorum
from kvlab.lab.captions.background_events import news
from kvlab.lab.captions.merkle_trees import is_of_trees, trees_shown
from kvlab.lab.captions.outcome import outcome
from kvlab.lab.captions.own_code_errors import repair_advice as repair_advice
from kvlab.lab.captions.own_code_errors import trouble_of
from kvlab.lab.captions.raft import on_its_way
from kvlab.lab.captions.words import client, contents, fitted, safe, thing, written
from kvlab.lab.drawing.format_values import counted
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.in_flight_message import CLIENT, RAFT, Flight
from kvlab.messages import HEARTBEATS, NodeId
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation

TOGETHER_S = 0.1
"""Messages that leave within this time on the screen get one sentence."""


def sentence(film: Film) -> str:
    """Say what is happening, or what just happened."""
    op = film.op
    if film.crowded and isinstance(film.news, e.OpStarted | e.OpEnded):
        return crowd(film.model)
    if film.stage.calls:
        return design_calls.in_flight(film) or about(film, film.news)
    if op is not None and not op.outcome and not isinstance(film.news, e.RoleChanged):
        return fitted(_running(film, op))
    return about(film, film.news)


def about(film: Film, what: e.AnyEvent | Flight | None) -> str:
    """Describe this event of the film, or this message in the background."""
    op = film.op if isinstance(what, e.NodeFault) else None
    if op is not None and trouble_of(film.model, op):
        return outcome(film.model, op)
    if film.stage.calls and (said := design_pictures.news(film, what)):
        return said
    if film.model.shown.what == "trees" and is_of_trees(what):
        return trees_shown(film.model)
    if not isinstance(what, e.OpStarted | e.OpEnded):
        return fitted(news(film, what))
    if (op := film.model.operations.get(what.op)) is None:
        return f"{what.node} works on {thing(what.key)}."
    if op.outcome and film.model.shown.what == "quorum" and not film.stage.calls:
        return fitted(quorum.counted(film.model, op))
    if op.outcome:
        return fitted(outcome(film.model, op))
    return fitted(f"{_asks(op)}." if film.stage.calls else _waiting(op))  # not every call wants an answer


def crowd(model: Model) -> str:
    """Describe a load."""
    keys = [node.keys for node in model.nodes.values() if node.state == "up"]
    if len(keys) > 1 and max(keys) and model.config.n == 1:
        each = counted(max(keys), "key") if min(keys) == max(keys) else f"{min(keys)} to {max(keys)} keys"
        return f"Many clients at once, at full speed. The ring gives each key one server, so each has {each}."
    return "Many clients at once, too fast for slow motion. Tab 5 shows how the cluster copes."


def _asks(op: TracedOperation) -> str:
    wish = {"put": f"to store {written(op)}", "get": f"for {thing(op.key)}"}
    if op.write is not None and op.write.only_if is not None:
        wish["put"] += f", but only if {thing(op.key)} still has {contents(op.write.only_if)}"
    return f"{client(op)} asks {op.via} {wish.get(op.kind, f'to delete {thing(op.key)}')}"


def unanswered(op: TracedOperation) -> list[str]:
    """Return the servers that owe an answer. One answer to a leader can stand for many of its messages."""
    asked = (one for one in requests_of(op) if one.kind not in (*RAFT, *HEARTBEATS))
    return [one.node for one in asked if one.answered_ms is None]


def _waiting(op: TracedOperation) -> str:
    silent = unanswered(op)
    return f"{_asks(op)}. {they(silent, 'has', 'have')} not answered yet." if silent else f"{_asks(op)}."


def _running(film: Film, op: TracedOperation) -> str:
    now_s = film.now_s
    mine = [flight for flight in film.flights if flight.op == op.op]
    if mine and mine[-1].to == CLIENT:
        return f"{op.via} answers {client(op)}."
    between = [flight for flight in mine if CLIENT not in (flight.sender, flight.to)]
    if not any(isinstance(one, e.Committed) for one in op.events):  # it can leave beside an earlier one
        between = [flight for flight in between if flight.kind != "Commit"]
    if not (flying := [flight for flight in between if flight.progress(now_s) < 1]):
        return _waiting(op)
    kind, since_s = flying[0].kind, flying[0].begins_s - TOGETHER_S
    return _in_flight(op, flying[0], [one for one in between if one.kind == kind and one.begins_s > since_s])


def _in_flight(op: TracedOperation, first: Flight, wave: list[Flight]) -> str:
    """Describe a message, and the `wave` of those like it that have left at the same time."""
    if any(isinstance(one, e.Sent) and one.kind == first.kind and one.answers for one in op.events):
        return _answering(first, [flight.sender for flight in wave])
    cart, sender = thing(op.key), first.sender
    to = names(flight.to for flight in wave if flight.sender == sender)
    if text := on_its_way(op, first, to):
        return text
    match first.kind:
        case "Forward":
            return f"{sender} isn't a replica of {cart}, so it passes {written(op)} on to {to}."
        case "Keep" if op.kind == "get":
            return f"{sender} sends the newest copy that it found to {to}."
        case "Keep" | "Drop":
            return f"{sender} sends {written(op)} to {to}."
        case "KeepHint" if first.about:
            return (
                f"{sender} can't count on {first.about}, so it asks {first.to} to stand in: a server "
                "further along the ring."
            )
        case "KeepHint":
            return f"{sender} asks {to} to stand in for a replica."
        case "Fetch" | "FindHint":
            return f"{sender} asks {to} for {cart}."
    return f"{sender} sends a message to {to}: {safe(first.kind)}."


def _answering(first: Flight, senders: list[NodeId]) -> str:
    sender = first.sender
    match first.kind:
        case "Forwarded":
            return f"{sender} has enough confirmations, and tells {first.to}."
        case "Kept" | "Dropped":
            return f"{they(senders, 'confirms', 'confirm')} the write."
        case "Refused":
            return f"{sender} answers {first.to} with an error."
        case "Fetched" | "FoundHint" if len(senders) == 1 and (first.values or first.empty):
            return f"{sender} answers that it has {contents(first.values)}."
    return f"{they(senders, 'answers', 'answer')}."
