"""What the tabs after the picture say about operations, events, messages and the load."""

from __future__ import annotations

from kvlab import stages
from kvlab.copies import Key
from kvlab.facts.operation_requests import decisive_request, end_of, requests_of, timed_out
from kvlab.facts.quorum_counts import answers_needed
from kvlab.facts.server_phrases import names
from kvlab.lab.captions.anomalies import wrong_answer
from kvlab.lab.captions.scene_caption import unanswered
from kvlab.lab.captions.words import safe
from kvlab.lab.drawing.format_values import printable, short_ms
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation
from kvlab.trace.request_counts import Latencies

REASONS = {
    "partition": "the network is cut",
    "loss": "the link loses messages",
    "no connection": "no node listens there",
    "receiver down": "the receiver is dead",
    "buffer full": "too much is waiting to be sent",
    "queue full": "the receiver's queue is full",
    "by hand": "you lost it",
}
"""Why a message never arrives, in words."""


def result(model: Model, op: TracedOperation, now_ms: float) -> str:
    """Say what the client has heard so far, and the reason."""
    known = not stages.find(model.config.stage).calls  # otherwise, we can't know what it waits for
    if not op.outcome:
        waits = f" for {names(silent)}" if known and (silent := unanswered(op)) else ""
        return f"waiting{waits}, {max(0.0, now_ms - op.started_ms):.0f} ms"
    if op.outcome != "ok":
        what = "certainly not written" if op.outcome == "failed" else "maybe written, maybe not"
        what = what if known or op.outcome != "failed" else "the node says it's not written"
        return (
            f"{op.outcome}, {'no value came back' if op.kind == 'get' else what}: {safe(op.text or op.error)}"
        )
    found = " and ".join(printable(value, 20) for value in op.values) or "no such key"
    read = f": {found}" if op.kind == "get" else ""
    heard = wrong_answer(model, op).removesuffix(".") or f"ok{read}, {short_ms(op.took_ms)}"
    return ". ".join([heard, *(_waited(model, op) if known else ())])


def _waited(model: Model, op: TracedOperation) -> list[str]:
    """Say which answer the client waited for, and which nodes it didn't wait for."""
    requests = requests_of(op)
    others = [one for one in requests if not one.local]
    if not others:
        return ["No other node was asked"]
    if in_vain := timed_out(op, requests, model.config.timeout_ms):
        return [f"It waited for {names(one.node for one in in_vain)} until the timeout"]
    if (last := decisive_request(op, requests, answers_needed(model, op))) is None:
        return []
    said = [f"The last answer that counted was {'its own' if last.local else f'from {last.node}'}"]
    asked = [one for one in others if one.asked_ms <= end_of(op) and not one.repair]
    rounds = {(one.by, one.kind) for one in asked}
    late = {one.node for one in asked} - {one.node for one in asked if one.in_time}
    if late and len(rounds) == 1:  # or a later request may have waited for an earlier one
        said.append(f"It didn't wait for {names(late)}")
    return said


def deed(event: e.AnyEvent, key: Key) -> str:
    """Say what a node did for an operation on this key. The words come after the node's name."""
    match event:
        case e.OpStarted():
            return "gets the request"
        case e.OpEnded():
            return f"answers: {event.outcome}"
        case e.Stored():
            which = f"{printable(event.key, 16)} = " if event.key != key else ""
            return f"stores {which}{' and '.join(printable(v, 24) for v in (event.value, *event.siblings))}"
        case e.Removed():
            return f"removed {printable(event.key, 16) if event.key != key else 'it'} ({event.why})"
        case e.Repaired():
            return f"repaired {event.peer}"
        case e.Hinted():
            return f"hint for {event.owner} {event.what}"
        case e.Logged():
            return f"logs entry {event.entry.index}, term {event.entry.term}"
        case e.Committed():
            return f"commits up to entry {event.index}"
        case e.Applied():
            return f"carries out entry {event.index}: {event.verdict}"
    return type(event).__name__


def none_in_flight(heartbeats: int, *, simulated: bool) -> str:
    """Say why there is no message to see, besides this many hidden heartbeats."""
    none = "Only heartbeats are in flight" if heartbeats else "No message is in flight"
    return f"{none}. Without delays, a message takes {'3 ms at most' if simulated else 'about 1 ms'}."


def latency_summary(ended: Latencies) -> str:
    """Say how long these operations took, or "" if there are none. ✗ is one that wasn't served."""
    times = ended.percentile_ms(0.5), ended.percentile_ms(0.99)
    half, most = ("✗" if ms is None else short_ms(ms) for ms in times)
    return f"p50 {half}  p99 {most}" if ended.ended else ""
