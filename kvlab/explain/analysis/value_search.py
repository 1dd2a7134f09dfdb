"""Say whether a client's value is in some data: yes, no, or we can't tell.

A design may keep "milk" inside JSON, in bytes, or as "1:milk". So not finding it proves nothing. The answer
is only no if we recognize every part of the data as something else.

Deviation: we take a number below 2**64 for a counter or a time, unless the value looks like a number itself,
    or the numbers are its bytes.
"""

from __future__ import annotations

import ast
from collections.abc import Iterable, Sequence
from enum import Enum, auto
from pathlib import Path

from kvlab.check.history import Operation
from kvlab.design.disk.serialize import text_of
from kvlab.explain.recording.value_snapshots import MISSING, leaves
from kvlab.text.script_words import to_bytes
from kvlab.text.textfile import read_text

COUNTER_BITS_MAX = 64


class Presence(Enum):
    YES = auto()
    NO = auto()
    UNKNOWN = auto()


class ValueSearch:
    """Looks for the `value` that a client has written to `key`."""

    def __init__(
        self, key: bytes, value: str, ops: Sequence[Operation], nodes: Iterable[str], file: str
    ) -> None:
        self.value = value
        names = {*nodes, *(text_of(op.key) for op in ops)}
        of_other_keys = {text_of(op.value) for op in ops if op.value is not None and op.key != key}
        of_this_key = {text_of(op.value) for op in ops if op.value is not None and op.key == key}
        self._known_texts = {"", *names, *of_other_keys, *of_this_key, *_texts_in(file)}
        self._has_a_twin = value in names or value in of_other_keys
        """The same text can stand for something else."""
        self._is_numeric = not any(character.isalpha() for character in value)

    def within(self, data: object) -> Presence:
        """Look into a copy (explain/recording/value_snapshots.py)."""
        presence = Presence.NO
        for leaf in leaves(data):
            if type(leaf) is str and leaf == self.value:
                return Presence.UNKNOWN if self._has_a_twin else Presence.YES
            if not self._is_something_else(leaf):
                presence = Presence.UNKNOWN
        if presence is Presence.NO and self._is_spelled_by_numbers(data):
            return Presence.UNKNOWN
        return presence

    def _is_spelled_by_numbers(self, data: object) -> bool:
        """Recognize `list(b"milk")` and `int.from_bytes(b"milk")`, which look like counters."""
        numbers = [leaf for leaf in leaves(data) if type(leaf) is int and leaf > 0]
        value = to_bytes(self.value)
        if int.from_bytes(value, "big") in numbers or int.from_bytes(value, "little") in numbers:
            return True
        return bool(value) and value in bytes(number for number in numbers if number <= 0xFF)

    def _is_something_else(self, leaf: object) -> bool:
        if leaf is None or leaf is MISSING or isinstance(leaf, bool):
            return True
        if isinstance(leaf, str):
            return leaf in self._known_texts
        if isinstance(leaf, int):
            return not self._is_numeric and leaf.bit_length() <= COUNTER_BITS_MAX
        return isinstance(leaf, float) and not self._is_numeric


def _texts_in(file: str) -> set[str]:
    """Return the texts that stand in the reader's file, such as "leader"."""
    constants = [
        part for part in ast.walk(ast.parse(read_text(Path(file)))) if isinstance(part, ast.Constant)
    ]
    return {constant.value for constant in constants if isinstance(constant.value, str)}
