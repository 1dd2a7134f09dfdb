"""Write a copy of a value (explain/recording/value_snapshots.py) in full, as Python would."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from typing import Any

from kvlab.explain.recording.value_snapshots import UNSEEN, ObjectCopy
from kvlab.explain.text.times import time_of_day
from kvlab.explain.text.words import short
from kvlab.text.cells import without_controls
from kvlab.world.sim import START_MS

CHARACTERS_MAX = 100_000
INT_BITS_MAX = 10_000
"""Python refuses to write a much longer int in decimal."""
_BRACKETS: dict[type, str] = {list: "[]", deque: "[]", tuple: "()"}


def full_text(value: Any) -> str:
    pieces, length = [], 0
    for piece in _pieces(value):
        pieces.append(piece)
        if (length := length + len(piece)) > CHARACTERS_MAX:
            cut = f"... (the rest is left out after {CHARACTERS_MAX:,} characters)"
            return without_controls("".join(pieces)[:CHARACTERS_MAX]) + cut
    return without_controls("".join(pieces))


def _pieces(value: Any) -> Iterator[str]:
    if isinstance(value, ObjectCopy):
        yield value.kind
        if value.fields:
            yield from _joined("()", (_field(name, part) for name, part in value.fields.items()))
    elif type(value) is dict:
        yield from _joined("{}", (_entry(key, part) for key, part in value.items()))
    elif type(value) is tuple and len(value) == 1:
        yield from ("(", *_pieces(value[0]), ",)")
    elif type(value) in (set, frozenset) and value:
        yield from _joined("{}", map(_pieces, sorted(value, key=short)))
    elif type(value) in (list, deque, tuple):
        yield from _joined(_BRACKETS[type(value)], map(_pieces, value))
    else:
        yield _leaf(value)


def _leaf(value: Any) -> str:
    if type(value) in (str, bytes):
        return repr(value[: CHARACTERS_MAX + 1])
    if type(value) is int and value.bit_length() > INT_BITS_MAX:
        return f"<an int of {value.bit_length():,} bits>"
    if type(value) in (int, float):
        is_a_time = abs(value) < 2 * START_MS and time_of_day(value)
        return f"T{round(value - START_MS, 3):+}" if is_a_time else repr(value)
    return short(value)


def _joined(brackets: str, entries: Iterable[Iterator[str]]) -> Iterator[str]:
    yield brackets[0]
    for at, entry in enumerate(entries):
        yield ", " if at else ""
        yield from entry
    yield brackets[1]


def _entry(key: Any, value: Any) -> Iterator[str]:
    yield from _pieces(key)
    if key is not UNSEEN:
        yield ": "
        yield from _pieces(value)


def _field(name: str, value: Any) -> Iterator[str]:
    """The arguments of an exception have numbers for names."""
    yield "" if name.isdigit() else f"{name}="
    yield from _pieces(value)
