"""Words: say what a client or a step has done."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import groupby

from kvlab.check.history import Operation
from kvlab.design.packing import text_of
from kvlab.errors import listed
from kvlab.text.quoting import quoted
from kvlab.why.record import LABEL, LOG, Change, Message, Step
from kvlab.why.values import MISSING, arguments, contains, short, smaller

LATE_MS = 50
"""Say how old a message is, if it's at least this old."""


def value_of(op: Operation | None) -> str | None:
    """Return what an operation has written or found."""
    if op is None:
        return None
    value = op.value if op.is_write else next(iter(op.found), None)
    return None if value is None else text_of(value)


def spelled(value: str | None) -> str:
    return "nothing" if value is None else short(value)


def deed(op: Operation, *, with_key: bool) -> str:
    """Say what a client did and heard."""
    key = quoted(op.key)
    if op.kind == "get":
        where = f" from {key}" if with_key else ""
        return f"read {spelled(value_of(op))}{where}" if op.outcome == "ok" else f"couldn't read {key}"
    if op.value is None:
        return f"deleted {key} and heard {op.outcome}"
    new = short(text_of(op.value))
    if op.kind == "put":
        return f"wrote {new}{f' to {key}' if with_key else ''} and heard {op.outcome}"
    old = f"was {short(text_of(op.expected[0]))}" if op.expected else "was missing"
    heard = op.outcome if op.is_write else "that it wasn't"
    return f"wrote {new} only if {key if with_key else 'it'} {old}, and heard {heard}"


def cited(stack: Sequence[int]) -> list[int]:
    """Return the line that ran, and the line of the method that has called it."""
    return list(dict.fromkeys([*stack[-1:], *stack[:1]]))


def where(stack: Sequence[int]) -> str:
    return f" ({', from '.join(f'line {line}' for line in cited(stack))})" if stack else ""


def age(message: Message, step: Step) -> str:
    late_ms = step.ms - message.step.ms
    return f" (sent {late_ms:.0f} ms ago)" if late_ms >= LATE_MS else ""


def occasion(step: Step, *, data: bool = False, seen: int | None = None) -> str:
    """Say which message has started this step. The sentence goes on with what the step does.

    A node's answer to itself comes in the middle of a step. So only the first `seen` inputs count.
    """
    if heard := [one for one in step.heard if one in step.inputs[:seen]]:
        return f"hears {listed(sorted(one.step.node for one in heard))} answer {heard[-1].method}, and "
    if step.earlier or not (message := step.trigger):
        return ""
    named = message.method + (arguments(message.data, 44) if data else "")
    if message.step.node == step.node:
        return f"runs {named} and "
    return f"gets {named} from {message.step.node}{' again' if step.again else ''}{age(message, step)} and "


def answers(heard: Iterable[Message]) -> str:
    by_text = defaultdict(list)
    for answer in sorted(heard, key=lambda answer: answer.step.node):
        by_text[short(answer.data)].append(answer.step.node)
    return ", and ".join(f"{text} from {listed(nodes)}" for text, nodes in by_text.items())


def deeds(changes: Sequence[Change], value: str | None) -> str:
    """Say what has changed, and by which lines. Of many entries, name the one with this value."""
    by_line = groupby(changes, key=lambda change: change.stack)
    return ", then ".join(listed(_did(one, value) for one in some) + where(stack) for stack, some in by_line)


def was_and_is(change: Change) -> str:
    """Two long values can differ only in the part that we leave out."""
    old, new = short(change.old), short(change.new)
    return "has changed" if old == new else f"was {old}, and is now {new}"


def _did(change: Change, value: str | None) -> str:
    name, old, new = change.variable, change.old, change.new
    if name == LABEL:
        return f"shows {short(new)}" if new else f"no longer shows {short(old)}"
    if name == LOG and isinstance(old, list):
        gone, come = [one for one in old if one not in new], [one for one in new if one not in old]
        if gone:
            instead = f" for {_entries(come, value)}" if come else ""
            return f"drops {_entries(gone, value)} from {name}{instead}"
        if new[: len(old)] == old:
            return f"adds {_entries(new[len(old) :], value)} to {name}"
    if new is MISSING:
        return f"deletes {name}, which was {short(old)}"
    old_matters = smaller(new, old) or new is None or name.place == "store"
    if old is not MISSING and old_matters and short(old) != short(new):
        return f"changes {name} from {short(old)} to {short(new)}"
    return f"sets {name} = {short(new, 44)}"


def _entries(entries: Sequence[object], value: str | None) -> str:
    named = next((one for one in entries if contains(one, value)), entries[-1])
    return short(named) + (f" and {len(entries) - 1} more" if entries[1:] else "")
