"""Check the bytes of a client's context before they are unpacked. Any client can compute their checksum.

We follow pickle's instructions on an outline of each value, so nothing is made and nothing is called.
allowlist.py says which calls may be among them.

Invariant: what passes has at most PARTS_MAX parts, even if each shared one is copied, as `repr` does it.
Deviation: a signature would be simpler. But clients still have contexts without one.
"""

from __future__ import annotations

import pickletools
from collections.abc import Iterator
from types import NoneType
from typing import Any

from kvlab.design.contexts.allowlist import AllowedCalls, Outline, require
from kvlab.design.disk.serialize import Packer

PARTS_MAX = 250_000
PART_BYTES = 256
"""A long text or number counts as one more part for this many bytes."""
DEPTH_MAX = 5000
"""Python's `hash` of a tuple has no limit of its own, and ends the process if the stack overflows."""
INSTRUCTIONS_PER_PART = 8
"""More than packing needs."""

_ATOMS = {
    name: kind
    for kind, names in {
        NoneType: "NONE",
        bool: "NEWTRUE NEWFALSE",
        int: "BININT BININT1 BININT2 LONG1 LONG4",
        float: "BINFLOAT",
        str: "SHORT_BINUNICODE BINUNICODE",
        bytes: "SHORT_BINBYTES BINBYTES",
        bytearray: "BYTEARRAY8",
    }.items()
    for name in names.split()
}
_COLLECTIONS: dict[str, tuple[type, int | None]] = {
    "EMPTY_DICT": (dict, 0),
    "EMPTY_LIST": (list, 0),
    "EMPTY_SET": (set, 0),
    "EMPTY_TUPLE": (tuple, 0),
    "TUPLE1": (tuple, 1),
    "TUPLE2": (tuple, 2),
    "TUPLE3": (tuple, 3),
    "TUPLE": (tuple, None),
    "FROZENSET": (frozenset, None),
}
"""Here and below, a number says how many values the instruction takes. None takes all since the last mark."""
_ADDING = {"APPEND": 1, "SETITEM": 2, "APPENDS": None, "SETITEMS": None, "ADDITEMS": None}
_DROPPING = {"POP": 1, "POP_MARK": None}
_CALLING = {"REDUCE": 2, "NEWOBJ": 2, "NEWOBJ_EX": 3}


def require_data(packed: bytes, packer: Packer) -> None:
    """Raise an Exception unless these bytes unpack to data of a limited size."""
    reader = _Reader(calls := AllowedCalls(packer))
    for name, argument in _instructions(packed):
        reader.follow(name, argument)
    require(len(reader.stack) == 1 and not reader.below_marks)
    parts = dict.fromkeys(_all_parts([*reader.stack, *reader.dropped], reader.taken))
    in_objects = _reachable_from([part for part in parts if not part.is_literal])
    for part in parts:
        part.require_data(is_in_an_object=part in in_objects)
    require(calls.filled <= parts.keys())


def _instructions(packed: bytes) -> Iterator[tuple[str, Any]]:
    """Refuse an instruction across the end of a frame: there, pickle would read other bytes than we do."""
    frame_end = before = 0
    for count, (opcode, argument, at) in enumerate(pickletools.genops(packed)):
        assert at is not None
        _require_few(count // INSTRUCTIONS_PER_PART)
        require(not before < frame_end < at)
        before = at
        if opcode.name == "FRAME":
            assert argument is not None
            require(frame_end <= at)
            frame_end = at + 9 + argument  # the instruction itself has nine bytes
        elif opcode.name not in ("PROTO", "STOP"):
            yield opcode.name, argument
    require(frame_end <= len(packed))


class _Reader:
    """The stack machine of pickle, with only the instructions that a Packer writes."""

    def __init__(self, calls: AllowedCalls) -> None:
        self.stack: list[Outline] = []
        self.below_marks: list[list[Outline]] = []
        self.dropped: list[Outline] = []
        self.taken = 0
        """How many values have left the stack. No collection is longer."""
        self._calls, self._memo = calls, list[Outline]()

    def follow(self, name: str, argument: Any) -> None:
        if name == "MEMOIZE":
            self._memo.append(self.stack[-1])
        elif name == "MARK":
            self.below_marks.append(self.stack)
            self.stack = []
        elif name in _ADDING:
            items = self._take(_ADDING[name])
            require(self.stack[-1].is_open_to_pickle)
            self.stack[-1].parts += items
        elif name in _DROPPING:
            self.dropped += self._take(_DROPPING[name])
        elif name == "BUILD":
            state = self.stack.pop()
            self._calls.set_state(self.stack[-1], state)
        else:
            made = self._made(name, argument)  # this may replace the stack
            self.stack.append(made)

    def _made(self, name: str, argument: Any) -> Outline:
        if name in _ATOMS:
            return Outline(_ATOMS[name], [], argument)
        if name in _COLLECTIONS:
            kind, count = _COLLECTIONS[name]
            return Outline(kind, self._take(count), is_open=kind in (dict, list, set))
        if name in ("BINGET", "LONG_BINGET"):
            number: int = argument
            return self._memo[number]
        if name == "STACK_GLOBAL":
            return self._calls.named(*self._take(2))
        require(name in _CALLING)
        return self._calls.result(*self._take(_CALLING[name]), only_new=name != "REDUCE")

    def _take(self, count: int | None) -> list[Outline]:
        if count is None:
            values, self.stack = self.stack, self.below_marks.pop()
        else:
            values = [self.stack.pop() for _ in range(count)][::-1]
        self.taken += len(values)
        return values


def _all_parts(roots: list[Outline], longest: int) -> Iterator[Outline]:
    """Yield each part once for each way to it. A way back, in a cycle, counts as the `longest` collection."""
    count = 0
    path: dict[Outline | None, Iterator[Outline]] = {None: iter(roots)}
    while path:
        if (part := next(next(reversed(path.values())), None)) is None:
            path.popitem()
            continue
        yield part
        count += longest if part in path else 1 + _parts_in(part.value)
        _require_few(count)
        if part.parts and part not in path:
            path[part] = iter(part.parts)
        if len(path) > DEPTH_MAX:
            raise ValueError(f"it has more than {DEPTH_MAX:,} levels")


def _reachable_from(waiting: list[Outline]) -> set[Outline]:
    found = set()
    while waiting:
        if (part := waiting.pop()) not in found:
            found.add(part)
            waiting += part.parts
    return found


def _parts_in(value: object) -> int:
    if isinstance(value, (str, bytes, bytearray)):
        return len(value) // PART_BYTES
    if isinstance(value, int):
        return value.bit_length() // 8 // PART_BYTES
    return len(value[:PARTS_MAX]) if isinstance(value, range) else 0


def _require_few(parts: int) -> None:
    if parts > PARTS_MAX:
        raise ValueError(f"it has more than {PARTS_MAX:,} parts")
