"""Which parts of a saved value can the node's code still change?

It can change a part only through a reference. So we count the references that the value has to its own parts.
If `sys.getrefcount` has more, something else holds that part.

Invariant: in doubt, a part counts as held. That costs time, but never data.
"""

from __future__ import annotations

import re
import sys
import weakref
from collections import Counter, defaultdict, deque
from enum import Enum
from functools import lru_cache, partial
from types import FunctionType, NoneType
from typing import Any

from kvlab.design.packing import attributes, is_plain, is_yours

ATOMS = frozenset({str, int, float, bool, NoneType, bytes})
_FIXED = ("complex", "range", "Decimal", "Fraction", "UUID", "Default")


@lru_cache(maxsize=16)
def may_thaw(source: str) -> bool:
    """Return whether this code has a way to change a frozen dataclass."""
    return bool(re.search(r"__setattr__|__delattr__|__dict__|\bvars\b|cached_property", source))


def is_simple(value: Any) -> bool:
    """Return whether this is a number, a text or the like, or a tuple of such values and tuples."""
    if type(value) is not tuple:
        return type(value) in ATOMS
    return ATOMS.issuperset(map(type, value)) or all(map(is_simple, value))


def can_change(value: Any, frozen_is_fixed: bool) -> bool:
    kind = type(value)
    if kind in (dict, list, set):
        return True
    if is_simple(value):
        return False
    if isinstance(value, (tuple, frozenset)) and not hasattr(value, "__dict__"):
        inside: Any = value
    elif frozen_is_fixed and getattr(vars(kind).get("__dataclass_params__"), "frozen", False):
        inside = attributes(value).values()
    else:
        fixed = kind.__name__ in _FIXED and is_plain(kind)
        return not (fixed or isinstance(value, (Enum, type, FunctionType)))
    return any(type(one) not in ATOMS and can_change(one, frozen_is_fixed) for one in inside)


def held(values: list[object], frozen_is_fixed: bool) -> list[object]:
    """Return the parts that something else refers to. `values` has one value, which its table has too."""
    parts, inside = _parts(values[0], frozen_is_fixed)
    if not all(map(_is_known, parts.values())):
        return values
    inside[id(values[0])] += 1
    return [parts[at] for at in parts if _references(parts, at) - inside[at] > _OWN_REFERENCES]


def _references(parts: dict[int, object], at: int) -> int:
    return sys.getrefcount(parts[at]) + weakref.getweakrefcount(parts[at])


_OWN_REFERENCES = _references({0: []}, 0)


def _parts(value: object, frozen_is_fixed: bool) -> tuple[dict[int, object], Counter[int]]:
    """Return the parts that can change, by their ids, and how often the value itself refers to each."""
    parts: dict[int, object] = {}
    inside: Counter[int] = Counter()
    waiting = [value]
    while waiting:
        if not can_change(part := waiting.pop(), frozen_is_fixed):
            continue
        inside[id(part)] += 1
        if id(part) not in parts:
            parts[id(part)] = part
            waiting += _inside(part) if _is_known(part) else ()
    return parts, inside


def _is_known(part: object) -> bool:
    """Behind anything else, such as `self.store`, may be all of kvlab."""
    return is_plain(type(part)) or is_yours(type(part))


def _inside(part: Any) -> list[object]:
    """Return what a part refers to. `gc.get_referents` won't do: it may leave out a `__dict__`."""
    found: list[object] = []
    if isinstance(part, dict):
        found += [*dict.keys(part), *dict.values(part)]
    for base in (list, tuple, set, frozenset, deque):
        if isinstance(part, base):
            found += base.__iter__(part)  # type: ignore[arg-type]
    if isinstance(part, defaultdict):
        found.append(part.default_factory)
    if isinstance(part, Exception | partial):
        found.append(part.args)
    if isinstance(part, partial):
        found.append(part.keywords)
    if type(part) in (dict, list, tuple, set):
        return found
    if hasattr(part, "__dict__"):
        found.append(vars(part))
    if is_yours(type(part)) and isinstance(state := object.__getstate__(part), tuple):
        found += state[1].values()  # its slots
    return found
