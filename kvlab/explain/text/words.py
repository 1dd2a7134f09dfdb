"""Put values, operations and steps into words."""

from __future__ import annotations

import sys
from collections import defaultdict, deque
from collections.abc import Iterable, Sequence
from functools import partial
from itertools import groupby
from typing import Any

from kvlab.design.disk.serialize import text_of
from kvlab.errors import listed
from kvlab.explain.recording.steps import LABEL, LOG, Assignment, CallMessage, NodeStep, Stack, Variable
from kvlab.explain.recording.value_snapshots import (
    MISSING,
    UNSEEN,
    Foreign,
    ObjectCopy,
    contains,
    leaves,
    smaller,
)
from kvlab.explain.text.times import spoken, time_of_day

LATE_MS = 50
"""Say how old a message is, if it's at least this old."""

ROOM, MORE_ROOM = 36, 44
"""Characters for a value, and for the one that a sentence is about."""
SIBLINGS_MAX = 3
"""How many siblings a sentence names."""
LEVELS_MAX = 6
"""How deep to show a value inside others."""
TUPLE_PARTS_MIN = 4
"""A tuple is a record, so it keeps this many parts even if they have no room."""
NUMBER_BITS_MAX = 1000
"""A longer int is no number to read, but a set of bits."""
DIGITS_MAX = 20
"""The digits of a 64-bit hash. Of a longer number, we show the first ones."""
WHOLE_FROM = 100
"""From this size on, a float has no fraction."""

# -- values --------------------------------------------------------------------------------------


def short(value: Any, room: int = ROOM, levels: int = LEVELS_MAX, *, is_exact: bool = False) -> str:
    """Write a copy (explain/recording/value_snapshots.py) as Python would. Of a long list, keep the end.

    It rounds floats, unless it `is_exact`.
    """
    if value is MISSING:
        return "nothing"
    if value is UNSEEN:
        return "..."
    if isinstance(value, Foreign):
        return f"<{type(value.original).__name__}>"
    if type(value) in (int, float):
        return _number(value, is_exact)
    if isinstance(value, str | bytes):
        text = repr(value[:room])
        return text if len(text) <= room else f"{text[: room - len('...')]}..."
    if not isinstance(value, ObjectCopy | dict | tuple | list | deque | set | frozenset):
        return repr(value)
    if levels == 0:
        return "..."
    if isinstance(value, ObjectCopy):
        fields = tuple(value.fields.values())
        return value.kind + (arguments(fields, room, levels, is_exact=is_exact) if fields else "")
    return _container(value, room, levels - 1, is_exact)


def arguments(values: tuple[Any, ...], room: int, levels: int = LEVELS_MAX, *, is_exact: bool = False) -> str:
    if len(values) == 1:
        return f"({short(values[0], room, levels - 1, is_exact=is_exact)})"
    return short(values, room, levels, is_exact=is_exact)


def fits(value: Any, room: int) -> bool:
    """Return whether `short` leaves nothing out for lack of room."""
    return short(value, room) == short(value, sys.maxsize)


def look_the_same(one: Any, other: Any) -> bool:
    """Return whether no text of ours could show a difference between two copies."""
    return short(one, sys.maxsize, is_exact=True) == short(other, sys.maxsize, is_exact=True)


def hides_a_difference(values: Iterable[Any]) -> bool:
    """Return whether rounding makes two different numbers in these values look the same."""
    numbers = {leaf for leaf in leaves([*values]) if type(leaf) in (int, float)}
    return len({*map(short, numbers)}) < len(numbers)


def spelled(values: Sequence[bytes]) -> str:
    """Say what a client has found: "nothing", "'milk'", or "'milk' and 'eggs'"."""
    named = [short(text_of(value)) for value in values[:SIBLINGS_MAX]]
    if len(values) > SIBLINGS_MAX:
        named.append(f"{len(values) - SIBLINGS_MAX} more")
    return listed(named) if named else "nothing"


def name_of(variable: Variable) -> str:
    """Write a variable as it stands in the reader's file."""
    place, key = variable
    if place in ("store", "disk"):
        parts = key if isinstance(key, tuple) and len(key) > 1 else [key]
        return f"{place}[{', '.join(map(short, parts))}]"
    return {"self": f"self.{key}", "log": "disk.log", "label": "shows"}.get(place, place)


def _container(value: Any, room: int, levels: int, is_exact: bool) -> str:
    written = partial(short, levels=levels, is_exact=is_exact)
    if isinstance(value, dict):
        parts = [
            "..." if key is UNSEEN else f"{written(key, ROOM)}: {written(part, room)}"
            for key, part in value.items()
        ]
    else:
        parts = [written(part, room) for part in value]
    if isinstance(value, set | frozenset):
        if not parts:
            return f"{type(value).__name__}()"
        parts.sort()
    if isinstance(value, tuple) and len(parts) == 1:
        return f"({parts[0]},)"
    kept = min(len(parts), room)
    while (
        kept > (TUPLE_PARTS_MIN if isinstance(value, tuple) else 1) and len(", ".join(parts[-kept:])) > room
    ):
        kept -= 1
    text = ", ".join(parts if kept == len(parts) else ["...", *parts[-kept:]])
    if isinstance(value, tuple):
        return f"({text})"
    return f"[{text}]" if isinstance(value, list | deque) else f"{{{text}}}"


def _number(number: float, is_exact: bool) -> str:
    """Write a time of day as ms from T, the start of the run. Shorten other long numbers."""
    if isinstance(number, int) and number.bit_length() > NUMBER_BITS_MAX:
        return "<int>"
    if time := time_of_day(number, is_exact=is_exact):
        return time
    if isinstance(number, int):
        return str(number) if abs(number) < 10**DIGITS_MAX else f"{str(number)[: DIGITS_MAX // 2]}..."
    if is_exact:
        return f"{number:.12g}"
    return f"{number:.0f}" if WHOLE_FROM <= abs(number) < 10**DIGITS_MAX else f"{number:.3g}"


# -- steps ---------------------------------------------------------------------------------------


def cited(stack: Stack) -> list[int]:
    """Return the line that ran, and the line of the method that has called it."""
    return list(dict.fromkeys([*stack[-1:], *stack[:1]]))


def where(stack: Stack) -> str:
    """Return " (line 85, from line 39)", or "" if we don't know the line."""
    return f" ({', from '.join(f'line {line}' for line in cited(stack))})" if stack else ""


def is_late(step: NodeStep) -> bool:
    """Return whether an old message begins this step."""
    return step.trigger is not None and step.earlier is None and step.ms - step.trigger.step.ms >= LATE_MS


def occasion(
    step: NodeStep, *, with_arguments: bool = False, room: int = MORE_ROOM, inputs_seen: int | None = None
) -> str:
    """Say what has begun this step: "gets keep from n1 and ". The sentence goes on with what the step does.

    A node's answer to itself comes in the middle of a step. So only the first `inputs_seen` inputs count.
    """
    inputs = set(step.inputs[:inputs_seen])
    if heard := [answer for answer in step.heard if answer in inputs]:
        nodes = sorted({answer.step.node for answer in heard if answer.method == heard[-1].method})
        return f"hears {listed(nodes)} answer {heard[-1].method}, and "
    if step.earlier or not (message := step.trigger):
        return ""
    call = message.method + (arguments(message.data, room) if with_arguments else "")
    if message.step.node == step.node:
        return f"runs {call} and "
    again = " again" if step.is_repeat else ""
    age = f" (sent {spoken(step.ms - message.step.ms)} ago)" if is_late(step) else ""
    return f"gets {call} from {message.step.node}{again}{age} and "


def answers(heard: Iterable[CallMessage]) -> str:
    """Say who has answered what: "'milk' from n1 and n2, and None from n3"."""
    nodes_by_text = defaultdict(list)
    for answer in sorted(heard, key=lambda answer: answer.step.node):
        nodes_by_text[short(answer.data)].append(answer.step.node)
    return ", and ".join(f"{text} from {listed(nodes)}" for text, nodes in nodes_by_text.items())


def deeds(changes: Sequence[Assignment], value: str | None) -> str:
    """Say what has changed, and by which lines. Of many entries, name the one with this value."""
    by_line = groupby(changes, key=lambda change: change.stack)
    return ", then ".join(
        listed(_deed(change, value) for change in of_the_line) + where(stack)
        for stack, of_the_line in by_line
    )


def was_and_is(change: Assignment) -> str:
    """Two long values can differ only in the part that we leave out."""
    old, new = _differing(change.old, change.new), _differing(change.new, change.old)
    return "has changed" if old == new else f"was {old}, and is now {new}"


def _deed(change: Assignment, value: str | None) -> str:
    name, old, new = name_of(change.variable), change.old, change.new
    if change.variable == LABEL:
        return f"shows {short(new)}" if new else f"no longer shows {short(old)}"
    if change.variable == LOG and isinstance(old, list) and UNSEEN not in (*old, *new):
        if new[: len(old)] == old:
            return f"adds {_entries(new[len(old) :], value)} to {name}"
        if dropped := [entry for entry in old if entry not in new]:
            added = [entry for entry in new if entry not in old]
            instead = f" for {_entries(added, value)}" if added else ""
            return f"drops {_entries(dropped, value)} from {name}{instead}"
    if new is MISSING:
        last = change.before.new if change.before else old  # `old` is from before the whole step
        return f"deletes {name}, which was {short(last)}"
    old_matters = smaller(new, old) or new is None or change.variable.place == "store"
    old_matters |= change.variable.place == "self" and contains(old, value) and not contains(new, value)
    if old is not MISSING and old_matters and short(old) != short(new):
        return f"changes {name} from {short(old)} to {short(new)}"
    return f"sets {name} = {_differing(new, old, MORE_ROOM)}"


def _differing(value: object, other: object, room: int = ROOM) -> str:
    """Write a value. Of a dict that has no room, keep the entries in which it differs from the other one."""
    if isinstance(value, dict) and isinstance(other, dict):
        entries = {key: part for key, part in value.items() if other.get(key, MISSING) != part}
        if 0 < len(entries) < len(value) and not fits(value, room):
            return short({UNSEEN: UNSEEN} | entries, room)
    return short(value, room)


def _entries(entries: Sequence[object], value: str | None) -> str:
    named = next((entry for entry in entries if contains(entry, value)), entries[-1])
    return short(named) + (f" and {len(entries) - 1} more" if len(entries) > 1 else "")
