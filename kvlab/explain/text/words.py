"""Write the copy of a value (recording/value_snapshots.py) as Python would: in short, in full, or to paste.

Invariant: `...` stands wherever a part is left out. Only the members of a set change their order.
"""

from __future__ import annotations

import ast
import math
import sys
from collections import deque
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import Any

from kvlab.design.disk.serialize import text_of
from kvlab.errors import listed
from kvlab.explain.recording.steps import Call, Variable
from kvlab.explain.recording.value_snapshots import (
    MISSING,
    UNSEEN,
    Foreign,
    ObjectCopy,
    SubclassCopy,
    leaves,
)
from kvlab.explain.text.times import time_of_day
from kvlab.text.cells import without_controls
from kvlab.trace.events import PREVIEW

ROOM = 36
"""Characters for a value."""
SIBLINGS_MAX = 3
"""How many siblings a sentence names."""
LEVELS_MAX = 6
"""How deep to show a value inside others."""
TUPLE_PARTS_MIN = 4
"""A tuple is a record, so it keeps this many parts even if they have no room."""
CHARACTERS_MAX = 100_000
"""The longest value that we write in full."""
INT_BITS_MAX = 10_000
"""Python refuses to write a much longer int in decimal."""
NUMBER_ROOM_MIN = 24
"""A float or a 64-bit hash is never cut."""
PRUNED_ROOM = 3
"""How many times its room a dict may take, once it has only the entries that matter."""
GAP = "..."


def short(value: Any, room: int = ROOM, about: frozenset[str] = frozenset()) -> str:
    """Write a copy in about `room` characters. Of a long container, keep the end.

    Of a long dict, keep the entries that have one of the strings in `about`, if there are any.
    """
    return _Writer(room, about).write(value, LEVELS_MAX)


def full_text(value: Any) -> str:
    """Write all that a copy has."""
    text = _Writer().write(value)
    if len(text) > CHARACTERS_MAX:
        text = f"{text[:CHARACTERS_MAX]}{GAP} (the rest is left out after {CHARACTERS_MAX:,} characters)"
    return without_controls(text)


def as_python(value: Any) -> str | None:
    """Write a copy as an expression that makes its original, in the reader's file. None if we can't."""
    writer = _Writer(is_python=True)
    text = writer.write(value)
    return text if writer.is_exact else None


def call_text(call: Call, write: Callable[[Any], str | None]) -> str:
    """Write a call with its arguments, such as "keep('cart:42', 'milk')"."""
    parameters, callee, parts = call.function.tree.args, call.function.name, list[str]()
    for name, value in call.arguments.items():
        if name == "self":
            callee = f"{write(value)}.{callee}"
        elif parameters.vararg and name == parameters.vararg.arg:
            parts += [f"{write(one)}" for one in value]
        elif parameters.kwarg and name == parameters.kwarg.arg:
            parts += [f"{key}={write(one)}" for key, one in value.items()]
        elif any(name == one.arg for one in parameters.kwonlyargs):
            parts.append(f"{name}={write(value)}")
        else:
            parts.append(f"{write(value)}")
    return f"{callee}({', '.join(parts)})"


def call_as_python(call: Call) -> str | None:
    """Write a call that you can paste into a test. None if we can't, as when the node is an argument."""
    names = {one.arg for one in ast.walk(call.function.tree.args) if isinstance(one, ast.arg)}
    is_known = call.has_its_start and names - {"self"} <= {*call.arguments}
    return call_text(call, as_python) if is_known and as_python(call.arguments) else None


def arguments(values: tuple[Any, ...], room: int, about: frozenset[str] = frozenset()) -> str:
    return f"({short(values[0], room, about)})" if len(values) == 1 else short(values, room, about)


def fits(value: Any, room: int) -> bool:
    """Return whether `short` leaves nothing out for lack of room."""
    return short(value, room) == short(value, sys.maxsize)


def hides_a_difference(values: Iterable[Any]) -> bool:
    """Return whether these copies have two timestamps that differ, but look the same."""
    times = {leaf for leaf in leaves([*values]) if isinstance(leaf, int | float) and time_of_day(leaf)}
    return len({*map(time_of_day, times)}) < len(times)


def spelled(values: Sequence[bytes]) -> str:
    """Say what a client has found: "nothing", "'milk'", or "'milk' and 'eggs'"."""
    named = [_stored_value(value) for value in values[:SIBLINGS_MAX]]
    if len(values) > SIBLINGS_MAX:
        named.append(f"{len(values) - SIBLINGS_MAX} more")
    return listed(named) if named else "nothing"


def _stored_value(value: bytes) -> str:
    """Write a value for a sentence. An event has only its first PREVIEW bytes, so it may be longer."""
    text = short(text_of(value))
    return f"{text.removesuffix(')')} or more)" if len(value) == PREVIEW else text


def name_of(variable: Variable) -> str:
    """Write a variable as it stands in the reader's file."""
    place, key = variable
    if place in ("store", "disk"):
        parts = key if isinstance(key, tuple) and len(key) > 1 else [key]
        return f"{place}[{', '.join(map(short, parts))}]"
    return {"self": f"self.{key}", "log": "disk.log", "label": "shows"}.get(place, place)


@dataclass
class _Writer:
    """Writes one copy. Without a `room`, it writes all, and names the class of each container."""

    room: int | None = None
    about: frozenset[str] = frozenset()
    is_python: bool = False
    """Write a time of day as its number."""
    is_exact: bool = True
    """Python would make the original from what we have written so far."""
    characters: int = 0
    """Of all strings so far."""

    def write(self, value: Any, levels: int = sys.maxsize) -> str:
        if value is MISSING:
            return self._inexact("nothing")
        if value is UNSEEN or (self.room is None and self.characters > CHARACTERS_MAX):
            return self._inexact(GAP)
        if isinstance(value, Foreign):
            return self._inexact(f"<{type(value.original).__name__}>")
        if type(value) in (int, float):
            return self._number(value)
        if isinstance(value, str | bytes):
            self.characters += len(value)
            return _quoted(value, self.room)
        if not isinstance(value, ObjectCopy | dict | tuple | list | deque | set | frozenset):
            return repr(value)
        if levels == 0:
            return GAP
        if isinstance(value, ObjectCopy):
            self.is_exact &= value.takes_its_fields
            return (
                value.kind if value.is_constant else f"{value.kind}({self._fields(value.fields, levels - 1)})"
            )
        return self._with_its_class(value) if self.room is None else self._entries(value, levels - 1)

    def _inexact(self, text: str) -> str:
        self.is_exact = False
        return text

    def _number(self, number: float) -> str:
        if isinstance(number, int) and number.bit_length() > INT_BITS_MAX:
            return self._inexact(f"<an int of {number.bit_length():,} bits>")
        if self.is_python:
            return repr(number) if abs(number) < math.inf else f"float('{number}')"
        return time_of_day(number) or _cut(repr(number), self.room and max(self.room, NUMBER_ROOM_MIN))

    def _fields(self, fields: dict[str, Any], levels: int = sys.maxsize) -> str:
        texts = {name: self.write(value, levels) for name, value in fields.items()}
        parts = [text if name.isdigit() else f"{name}={text}" for name, text in texts.items()]
        return _end_of(parts, self.room, TUPLE_PARTS_MIN)

    def _with_its_class(self, value: Any) -> str:
        call, original = "{}", value
        if isinstance(original, SubclassCopy):
            call = original.call or self._inexact(f"{type(value).__name__}({{}})")
            if original.names and len(original.names) == len(value):
                return call.format(self._fields(dict(zip(original.names, value, strict=True))))
        elif type(value) is deque:
            call = "deque({})" if value.maxlen is None else f"deque({{}}, maxlen={value.maxlen})"
        elif type(value) is frozenset and value:
            call = "frozenset({})"
        return call.format(self._entries(value))

    def _entries(self, value: Any, levels: int = sys.maxsize) -> str:
        if isinstance(value, dict):
            return f"{{{self._items(value, levels)}}}"
        if isinstance(value, set | frozenset):
            parts = [self.write(one, levels) for one in sorted(value, key=_natural_order)]
            return f"{{{_end_of(parts, self.room)}}}" if parts else f"{type(value).__name__}()"
        parts = [self.write(one, levels) for one in value]
        if isinstance(value, tuple):
            return f"({parts[0]},)" if len(parts) == 1 else f"({_end_of(parts, self.room, TUPLE_PARTS_MIN)})"
        return f"[{_end_of(parts, self.room)}]"

    def _items(self, value: dict[Any, Any], levels: int) -> str:
        keys = _Writer(ROOM) if self.room and self.room < CHARACTERS_MAX else self
        parts = [
            self._inexact(GAP) if key is UNSEEN else f"{keys.write(key, levels)}: {self.write(part, levels)}"
            for key, part in value.items()
        ]
        if self.about and self.room and len(", ".join(parts)) > self.room:
            matters = [not self.about.isdisjoint(leaves(item)) for item in value.items()]
            if any(matters):
                kept = [part if is_kept else GAP for part, is_kept in zip(parts, matters, strict=True)]
                return _end_of(kept, PRUNED_ROOM * self.room, 2)
        return _end_of(parts, self.room)


def _quoted(value: str | bytes, room: int | None) -> str:
    """Write a string. If it has no room, write its beginning and its length: 'abc...' (800 characters)."""
    text = repr(value[:room])
    if room is None or len(text) <= room:
        return text
    length = f"({len(value):,} {'characters' if isinstance(value, str) else 'bytes'})"
    kept = min(len(value), room)
    while kept > 1 and len(repr(value[:kept])) > room - len(GAP):  # so no escape is cut in the middle
        kept -= 1
    start = repr(value[:kept])
    cut = f"{start[:-1]}{GAP}{start[-1]} {length}"
    return repr(value) if len(value) <= len(cut) and len(repr(value)) <= len(cut) else cut


def _cut(text: str, room: int | None) -> str:
    return text if room is None or len(text) <= room else text[: room - len(GAP)] + GAP


def _end_of(parts: list[str], room: int | None, kept_min: int = 1) -> str:
    """Join the last parts that have room. One GAP stands for each run of parts that are left out."""
    parts = [part for before, part in pairwise(["", *parts]) if not before == part == GAP]
    if room is None:
        return ", ".join(parts)
    kept = min(len(parts), room)
    while kept > kept_min and len(", ".join(parts[-kept:])) > room:
        kept -= 1
    return _end_of(parts if kept == len(parts) else [GAP, *parts[-kept:]], None)


def _natural_order(member: Any) -> tuple[str, Any]:
    """Sort the members of a set as `sorted` would, also if their types differ."""
    if isinstance(member, ObjectCopy):
        member = (member.kind, *member.fields.values())
    if isinstance(member, tuple):
        return "tuple", [*map(_natural_order, member)]
    if isinstance(member, int | float):
        return "number", member
    return ("string", member) if isinstance(member, str) else ("", full_text(member))
