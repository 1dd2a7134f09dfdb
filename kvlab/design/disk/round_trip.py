"""Check that a value is the same after serializing and deserializing it.

`==` can't tell. Most objects are only equal to themselves, a set with a name is equal to one without, and a
cycle never ends. So we compare part by part. Only a class with its own rules for pickle is judged by its
`==`, because it may leave out a cache on purpose.
"""

from __future__ import annotations

from collections.abc import Iterable
from decimal import Decimal
from enum import Enum
from functools import partial
from string.templatelib import Template
from types import FunctionType, MemberDescriptorType
from typing import Any, TypeAlias

from kvlab.design.disk.aliases import ATOMS
from kvlab.design.disk.object_layout import SENTINELS, attributes, contents, is_plain, is_yours, layout_of

Pair: TypeAlias = tuple[Any, Any]


class Comparison:
    def __init__(self, twins: dict[int, Any]) -> None:
        """`twins` has what each part has become, by the part's id. A set has no order to tell that."""
        self._twins = twins
        self._begun: dict[tuple[int, int], Pair] = {}  # it holds the pairs, so their ids stay theirs

    def changed(self, before: object, after: object) -> type | None:
        """Return the class of a part that isn't the same, or None."""
        waiting: list[tuple[Any, Any, type]] = [(before, after, type(before))]
        while waiting:
            old, new, owner = waiting.pop()
            if old is new or (id(old), id(new)) in self._begun:
                continue
            self._begun[id(old), id(new)] = old, new
            kind: type = type(old)
            if is_yours(kind):
                owner = kind
            if is_yours(kind) and layout_of(kind).has_your_rules and not isinstance(old, Enum):
                if not self._keeps_its_word(old, new):
                    return owner
            elif (pairs := self._inside(old, new)) is None:
                return owner
            else:
                waiting += [(*pair, owner) for pair in pairs]
        return None

    def _keeps_its_word(self, old: object, new: object) -> bool:
        """Judge an object with its own rules. Without an `__eq__`, only they say what belongs to it."""
        if type(old).__eq__ is object.__eq__:
            return type(new) is type(old)
        known = len(self._begun)
        pairs = self._inside(old, new)
        if pairs is not None and not any(self.changed(*pair) for pair in pairs):
            return True
        while len(self._begun) > known:  # these haven't proved to be the same
            self._begun.popitem()
        return bool(old == new)

    def _inside(self, old: Any, new: Any) -> Iterable[Pair] | None:
        """Return the parts that must be the same too, or None if the two differ by themselves."""
        kind: type = type(old)
        if kind is FunctionType and is_plain(type(new)):  # a lambda has become a Default
            return [(old(), new())]
        if (
            kind.__module__ == "kvlab.design.disk.containers"
        ):  # `store`, `disk` and `disk.log` become plain ones
            return [(old.copy(), new)]
        if type(old) is not type(new):
            return None
        if kind in (float, complex, Decimal):
            return () if repr(old) == repr(new) else None  # nan isn't equal to itself
        if kind in ATOMS or kind in (range, bytearray, *SENTINELS) or isinstance(old, Enum):
            return () if old == new else None
        if kind is Template:
            return [(old.values, new.values)]
        if kind in (list, tuple):
            return zip(old, new, strict=True) if len(old) == len(new) else None
        if not (is_plain(kind) or is_yours(kind)):
            return None
        old_values, new_values = _values(old), _values(new)
        if old_values.keys() != new_values.keys() or (held := self._held(old, new)) is None:
            return None
        return [*held, *((value, new_values[name]) for name, value in old_values.items())]

    def _held(self, old: Any, new: Any) -> list[Pair] | None:
        """Pair the contents. In a cycle, a member may have got its hash before its fields, and is lost."""
        kind: type = type(old)
        base = layout_of(kind).base
        if base in (set, frozenset):
            pairs = [(member, self._twins.get(id(member), member)) for member in base.__iter__(old)]
            found = all(type(twin) is float or base.__contains__(new, twin) for _, twin in pairs)
            return pairs if found and base.__len__(new) == len(pairs) else None
        if isinstance(new, dict) and not all(dict.__contains__(new, key) for key in dict.keys(new)):
            return None
        if isinstance(old, Decimal):
            return [(Decimal(old), Decimal(new))]
        return [(contents(old), contents(new))]


def _values(thing: object) -> dict[str, object]:
    """Return the attributes, and what Python keeps beside them, such as the `errno` of an OSError."""
    values = attributes(thing)
    if isinstance(thing, Exception | partial):
        for base in type(thing).__mro__:
            for name, member in vars(base).items():
                if isinstance(member, MemberDescriptorType) and not name.startswith("__"):
                    values[name] = getattr(thing, name, None)
    return values
