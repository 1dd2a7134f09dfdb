"""What the nodes did in an attempt that broke nothing. Who answered, and what did each replica have?

Each statement follows from the events. If they don't say something, we leave it out.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Iterable, Iterator, Sequence
from typing import TypeAlias

import msgspec

from kvlab.check.history import Operation
from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.errors import listed
from kvlab.facts.operation_requests import CONFIRMS, FINDS, PASSES_ON, RoundTrip, requests_of
from kvlab.facts.stale_replicas import StoredCopy, copies_of
from kvlab.messages import NodeId, OpId
from kvlab.text.cells import beginning
from kvlab.text.script_words import quoted
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import AnyEvent, OpEnded, OpStarted
from kvlab.trace.operation import TracedOperation

VALUE_COLUMNS = 24

WRITES = ("Keep", "KeepHint", "Drop", "Append")
"""Requests whose answer is a confirmation."""

OPERATIONS_MAX = 12
"""Operations to describe: the last ones."""

DIGITS = 3
"""Digits that the time of an event has after the point."""

_Start: TypeAlias = tuple[str, str, Key, float]
"""The node, the kind, the key and the time."""


class Passage(msgspec.Struct, frozen=True):
    """An operation or a moment, and what there is to say about it."""

    title: str
    sentences: tuple[str, ...] = ()


class _Ending(msgspec.Struct, frozen=True):
    """The moment at which an operation ended."""

    replicas: tuple[NodeId, ...]
    stored: str


def look_inside(
    config: ClusterConfig, history: Sequence[Operation], during: Sequence[AnyEvent], after: Sequence[AnyEvent]
) -> tuple[Passage, ...]:
    """Describe the last operations, and the end, by the events `during` and `after` a scenario."""
    operations, names = history[-OPERATIONS_MAX:], _names_of(history, during)[-OPERATIONS_MAX:]
    model = Model(config)
    traced, endings = _follow(model, during, set(names))
    passages = []
    for operation, name in zip(operations, names, strict=True):
        sentences = _about(operation, traced[name], endings.get(name)) if name is not None else ()
        passages.append(Passage(str(operation).strip(), tuple(filter(None, sentences))))
    keys = list(dict.fromkeys(operation.key for operation in operations))
    at_the_end = _all_stored(model, keys)
    for event in after:
        if isinstance(event, OpStarted):  # kvlab's own last reads may repair a copy
            break
        model.apply(event)
    if at_the_end:
        passages.append(Passage("At the end of your scenario", at_the_end))
    if (later := _all_stored(model, keys)) and later != at_the_end:
        passages.append(Passage("Later, when kvlab judged the run", later))
    return tuple(passages)


def _names_of(history: Sequence[Operation], events: Sequence[AnyEvent]) -> list[OpId | None]:
    """Return what the events call each operation. None: no node began it when its client did.

    Several may begin alike, at the same time. The history has them in the order of their ends.
    """
    ends = {event.op: place for place, event in enumerate(events) if isinstance(event, OpEnded)}
    starts = [event for event in events if isinstance(event, OpStarted)]
    alike: dict[_Start, deque[OpId]] = defaultdict(deque)
    for start in sorted(starts, key=lambda start: ends.get(start.op, len(events))):
        alike[start.node, start.kind, start.key, start.at_ms].append(start.op)
    names: list[OpId | None] = []
    for operation in history:
        via = operation.session.partition(" as ")[0]
        fitting = alike[via, operation.verb, operation.key, round(operation.start_ms, DIGITS)]
        names.append(fitting.popleft() if fitting else None)
    return names


def _follow(
    model: Model, events: Sequence[AnyEvent], names: set[OpId | None]
) -> tuple[dict[OpId, TracedOperation], dict[OpId, _Ending]]:
    """Give the model all events. Return the operations with these names, and how each one has ended."""
    traced: dict[OpId, TracedOperation] = {}
    endings: dict[OpId, _Ending] = {}
    for event in events:
        model.apply(event)
        if isinstance(event, OpStarted) and event.op in names:
            traced[event.op] = model.operations[event.op]
        for name, op in traced.items():
            if op.outcome and name not in endings:
                endings[name] = _Ending(copies_of(model, op.key).replicas, _stored(model, op.key))
    return traced, endings


# -- who answered --------------------------------------------------------------------------------


def _about(seen: Operation, op: TracedOperation, ending: _Ending | None) -> tuple[str, ...]:
    if op.outcome not in ("", seen.outcome):  # the client has given up, and its node went on
        return ()
    answers = "" if op.cut else " ".join(_answers(op, ending))
    if ending is None:
        return answers, "It was still waiting when your scenario ended."
    return answers, ending.stored and f"When it ended: {ending.stored}"


def _answers(op: TracedOperation, ending: _Ending | None) -> Iterator[str]:
    """Say what became of each request, in the order of the answers. Those without one come last."""
    requests = sorted(requests_of(op), key=lambda request: (request.answered_ms is None, request.arrival()))
    if op.kind != "get":  # a leader's heartbeats only matter to a read
        requests = [request for request in requests if request.kind != "Heartbeat"]
    if ending is not None and not requests:
        yield f"{op.via} answered alone."
    for request in requests:
        if request.kind in PASSES_ON:
            yield f"{request.by} passed it on to {request.node}."
    fates = [(request.node, _fate(op, request)) for request in requests if not _is_retried(request, requests)]
    if ending is not None and requests:
        involved = {op.via, *(request.node for request in requests)}
        fates += [(node, "No message went to {}.") for node in ending.replicas if node not in involved]
    yield from _grouped(fates)


def _is_retried(request: RoundTrip, requests: Sequence[RoundTrip]) -> bool:
    """Return whether it's still open, although its node has answered another one like it."""
    alike = [other for other in requests if (other.node, other.kind) == (request.node, request.kind)]
    is_open = request.answered_ms is None and not request.lost
    return is_open and any(other.answered_ms is not None for other in alike)


def _fate(op: TracedOperation, request: RoundTrip) -> str:
    """Return a sentence with {} in place of the node that was asked, or "" if there is nothing to say."""
    repairs = op.kind == "get" and request.kind == "Keep"
    if request.answered_ms is not None:
        if repairs and request.reply in CONFIRMS:
            return "{} confirmed a repair." if request.in_time else "{} confirmed a repair afterward."
        answer = _answer(request)
        return answer and f"{{}} {answer}{'' if request.in_time else ', too late'}."
    if request.lost and request.replied_ms is not None:
        return "The answer from {} was lost."
    what = "The repair" if repairs else "The message"
    match request.lost:
        case "" if repairs:
            return ""
        case "":
            verb = "confirm" if request.kind in WRITES else "answer"
            return f"{{}} didn't {verb} in time." if op.outcome else f"{{}} hadn't {verb}ed yet."
        case "receiver down":
            return "{} didn't get the repair (dead)." if repairs else "{} didn't get the message (dead)."
        case "partition":
            return f"{what} to {{}} was lost in the cut."
    return f"{what} to {{}} was lost."


def _answer(request: RoundTrip) -> str:
    if request.refused:
        return "refused"
    if request.reply == "FoundHint":
        return f"answered {_values(request.values)} from a hint" if request.values else "had no hint"
    if not request.counts:
        return "said no"
    if request.reply == "Followed":
        return "confirmed who leads"
    if request.reply in FINDS:
        return f"answered {_values(request.values)}"
    if request.reply in CONFIRMS:
        return f"confirmed a hint for {request.owner}" if request.owner else "confirmed"
    return ""


def _grouped(statements: Iterable[tuple[NodeId, str]]) -> list[str]:
    """Make one statement of those that differ only in their node. Its place is the first {}."""
    nodes_by_text: dict[str, list[NodeId]] = {}
    for node, text in statements:
        if text and node not in nodes_by_text.setdefault(text, []):
            nodes_by_text[text].append(node)
    return [
        text.replace("{}", listed(sorted(nodes, key=_by_number)), 1) for text, nodes in nodes_by_text.items()
    ]


def _by_number(node: str) -> tuple[int, str]:
    return len(node), node


# -- what the replicas had -----------------------------------------------------------------------


def _all_stored(model: Model, keys: Sequence[Key]) -> tuple[str, ...]:
    return tuple(f"{quoted(key)}: {stored}" for key in keys if (stored := _stored(model, key)))


def _stored(model: Model, key: Key) -> str:
    """Say what each node has of a key, as in: n1 had bread. n3 and n4 had milk."""
    copies = sorted(copies_of(model, key).stored, key=lambda copy: _by_number(copy.node))
    return " ".join(_grouped((copy.node, _had(model, key, copy)) for copy in copies))


def _had(model: Model, key: Key, copy: StoredCopy) -> str:
    down = " (dead)" if copy.standing == "down" else ""
    if not copy.known:
        return ""
    if copy.owner is not None:
        return f"{{}}{down} kept {_values(copy.values)} for {copy.owner}."
    log = model.nodes[copy.node].log
    writes = [entry.write for entry in log.entries if entry.index > log.committed]
    waiting = [write.value for write in writes if write and write.key == key and write.value is not None]
    logged = f", and {_values(waiting[-1:])} in the log" if waiting else ""
    return f"{{}}{down} had {_values(copy.values)}{logged}."


def _values(values: Sequence[bytes]) -> str:
    words = [_shortened(quoted(value)) for value in values]
    if len(words) > 1:
        return f"the siblings [{', '.join(words)}]"
    return words[0] if words else "no value"


def _shortened(word: str) -> str:
    start = beginning(word, VALUE_COLUMNS)
    return word if start == word else f"{start}..."
