"""The sentences about a design whose messages are calls. They say what happened, and never why."""

from __future__ import annotations

from collections.abc import Iterable

from kvlab import stages
from kvlab.copies import Key
from kvlab.facts.design.placement import extra_copies
from kvlab.facts.design.sentences import of_extra_copies
from kvlab.facts.server_phrases import names, they
from kvlab.facts.stale_replicas import copies_of, values_on
from kvlab.lab.captions.design_pictures import after_request
from kvlab.lab.captions.own_code_errors import trouble_of
from kvlab.lab.captions.words import client, contents, fitted, safe, thing, took, written
from kvlab.lab.drawing.format_values import counted
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.in_flight_message import Flight
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation


def calling(sender: str, method: str, arguments: str, receivers: Iterable[str], more: str = "") -> str:
    start, end = f"{sender} calls {safe(method)}", f" on {names(receivers)}.{more}"
    return fitted(f"{start}({safe(arguments)}){end}", start + end)


def in_flight(film: Film) -> str:
    """Describe the call or answer that left last, with those like it. "" if the news is newer."""
    waiting = film.op is not None and not film.op.outcome
    calls = [one for one in film.flights if one.shown is not None]
    newer = [one for one in calls if one.begins_s >= film.news_s]
    flying = [one for one in newer if one.progress(film.now_s) < 1 and (waiting or one.ends_s is not None)]
    if not flying:
        return ""
    last = next((one for one in flying if one.again), flying[-1])
    if last.again:
        return f"The call of {safe(last.kind)} from {last.sender} arrives at {last.to} a second time."
    wave = [one for one in calls if _wave_of(one) == _wave_of(last)]
    return _answering(last, wave) if last.answer else _asking(last, wave)


def _wave_of(flight: Flight) -> tuple[object, ...]:
    """Return what the calls of one wave have in common, or their answers."""
    return flight.op, flight.kind, flight.shown, flight.answer, flight.to if flight.answer else flight.sender


def _asking(last: Flight, wave: list[Flight]) -> str:
    lost = [one.to for one in wave if one.lost]
    more = f" It never reaches {names(lost)}." if lost else ""
    return calling(last.sender, last.kind, last.shown or "", (one.to for one in wave), more)


def _answering(last: Flight, wave: list[Flight]) -> str:
    senders, lost = [one.sender for one in wave], [one.sender for one in wave if one.lost]
    more = f" The answer of {names(lost)} is lost." if lost else ""
    if last.kind == "Refused":
        return f"{they(senders, 'answers', 'answer')} {last.to} with an error.{more}"
    method, _, how = last.kind.rpartition("_")
    start = f"On {names(senders)}, {safe(method)} {'raises' if how == 'no' else 'returns'}"
    return fitted(f"{start} {safe(last.shown or 'None')}.{more}", f"{start} something long.{more}")


def carried(flight: Flight, key: Key) -> str:
    """Describe a message outside an operation, after which its receiver stored something."""
    stored = {one.key: (one.value, *one.siblings) for one in flight.then_stored}
    what = contents(stored[key]) if key in stored else counted(len(stored), "key")
    return f"{flight.to} gets {safe(flight.kind)} from {flight.sender}, and then stores {what}."


def news(film: Film, what: object) -> str:
    """Describe an event for which the sentence of the ten stages could be false. Otherwise, return ""."""
    model = film.model
    match what:
        case Flight():
            return carried(what, film.key)
        case e.Labeled(node=node, label=label):
            return f"{node} now shows “{safe(label)}”." if label else f"{node} shows no label now."
        case e.NodeKilled(node=node, power=False) if model.nodes[node].state == "down":
            return f"{node} is dead. Only its store and its disk are left."
        case e.NodeKilled(node=node, power=True, unsynced=int(lost)) if model.nodes[node].state == "down":
            return f"{node} has lost its power." + (" Its disk has lost its last writes." if lost else "")
        case e.NodeReady(node=node, generation=again) if again:
            return f"{node} is back, with {counted(model.nodes[node].keys, 'key')} in its store."
    return ""


def ended(model: Model, op: TracedOperation) -> str:
    """Describe an operation that has ended."""
    who = client(op)
    if op.outcome != "ok":
        return _error(model, op)
    if said := after_request(model, op):
        return said
    when = f"in {took(op.took_ms)}" if op.took_ms else "at once"
    if op.kind == "get":
        return f"{who} gets {contents(op.values)} from {op.via} {when}."
    if op.value is None:
        return f"{who} hears ok for {written(op)} {when}."
    have = [name for name in model.nodes if op.value in values_on(model, name, op.key)]
    said = f"{who} hears ok {when}." + (f" Now {they(have, 'has', 'have')} {written(op)}." if have else "")
    extra = extra_copies(copies_of(model, op.key), watches=stages.find(model.config.stage).watches)
    return fitted(f"{said} {of_extra_copies(extra)}".rstrip(), said)


def _error(model: Model, op: TracedOperation) -> str:
    who, text = client(op), safe(op.text or op.error).rstrip(".")
    if trouble := trouble_of(model, op):
        return f"Your {trouble}."
    if op.kind == "get":
        return f"{who} gets an error after {took(op.took_ms)}: {text}."
    if op.error == "ValueDiffers":
        return f"{who} hears no: {op.via} says that {thing(op.key)} has another value."
    if op.outcome == "failed":
        stored = f" But {names(op.stored_on())} stored it." if op.stored_on() else ""
        return fitted(f"{who} hears that nothing was written: {text}.{stored}", f"{who} hears no.{stored}")
    return fitted(f"{who} gets no ok: {text}. It may be written, or not.", f"{who} gets no ok: {text}.")
