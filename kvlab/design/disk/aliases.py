"""Find aliases: the parts of a saved value that the node's code still refers to, and so could change.

It can change a part only through a reference. So we count the references that the value has to its own parts.
If `sys.getrefcount` has more, something else holds that part.

Invariant: in doubt, a part counts as held. That costs time, but never data.
"""

from __future__ import annotations

import sys
import weakref
from collections import defaultdict, deque
from collections.abc import Callable, Iterable
from enum import Enum
from functools import lru_cache, partial
from string.templatelib import Interpolation, Template
from types import FunctionType, NoneType
from typing import Any

from kvlab.design.disk.object_layout import (
    DICTS,
    FROZEN_DICTS,
    SENTINELS,
    attributes,
    is_plain,
    is_yours,
    layout_of,
)

ATOMS = frozenset({str, int, float, bool, NoneType, bytes})
_CONTAINERS = frozenset({dict, list, set})
_FIXED = ("complex", "range", "Decimal", "Fraction", "UUID", "Default")


def is_simple(value: Any) -> bool:
    """Return whether this is a number, a text or the like, a tuple of those, or a tuple of all these."""
    if type(value) is not tuple:
        return type(value) in ATOMS
    for part in value:
        if type(part) not in ATOMS and not (type(part) is tuple and ATOMS.issuperset(map(type, part))):
            return False
    return True


def can_change(value: Any, frozen_is_fixed: bool) -> bool:
    if type(value) in _CONTAINERS or (type(value) is tuple and not _CONTAINERS.isdisjoint(map(type, value))):
        return True
    return not is_simple(value) and bool(changeable_in([value], frozen_is_fixed))


def changeable_in(values: Iterable[Any], frozen_is_fixed: bool) -> list[Any]:
    """Return the outermost parts that can change. A chain of tuples may be too long for a recursion."""
    found, waiting, seen = [], [*values], set()
    while waiting:
        kind: type = type(part := waiting.pop())
        if kind in ATOMS or id(part) in seen:
            continue
        seen.add(id(part))
        if (fixed_parts := _fixed_parts(kind, frozen_is_fixed)) is None:
            found.append(part)
        else:
            waiting += fixed_parts(part)
    return found


@lru_cache(maxsize=256)
def _fixed_parts(kind: Any, frozen_is_fixed: bool) -> Callable[[Any], Iterable[Any]] | None:
    """If an object of this class can't change by itself, return a function that lists its parts."""
    if issubclass(kind, (Enum, type, FunctionType, *SENTINELS)) or (
        kind.__name__ in _FIXED and is_plain(kind)
    ):
        return lambda _: ()
    layout = layout_of(kind)
    if layout.base in (tuple, frozenset) and not kind.__dictoffset__ and not layout.slots:
        return lambda thing: layout.base.__iter__(thing)
    if kind in FROZEN_DICTS:
        return lambda thing: (*thing, *thing.values())
    is_frozen = getattr(vars(kind).get("__dataclass_params__"), "frozen", False)
    if is_frozen and frozen_is_fixed and layout.base is object:
        return lambda thing: attributes(thing).values()
    return None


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


def _parts(value: object, frozen_is_fixed: bool) -> tuple[dict[int, object], dict[int, int]]:
    """Return the parts that can change, by their ids, and how often the value itself refers to each."""
    parts: dict[int, object] = {}
    inside: dict[int, int] = defaultdict(int)
    waiting = [value]
    while waiting:
        if type(part := waiting.pop()) in ATOMS or not can_change(part, frozen_is_fixed):
            continue
        inside[at := id(part)] += 1
        if at not in parts:
            parts[at] = part
            waiting += _inside(part) if _is_known(part) else ()
    return parts, inside


def _is_known(part: object) -> bool:
    """Behind anything else, such as `self.store`, may be all of kvlab."""
    return is_plain(type(part)) or is_yours(type(part))


def _inside(part: Any) -> list[object]:
    """Return what a part refers to. `gc.get_referents` won't do: it may leave out a `__dict__`."""
    if type(part) is dict:
        return [*part, *part.values()]
    if type(part) in (list, tuple, set):
        return [*part]
    found: list[object] = []
    for base in DICTS:
        if isinstance(part, base):
            found += [*base.keys(part), *base.values(part)]
    for base in (list, tuple, set, frozenset, deque):
        if isinstance(part, base):
            found += base.__iter__(part)  # type: ignore[arg-type]
    if isinstance(part, Template):
        found += part.interpolations
    if isinstance(part, Interpolation):
        found.append(part.value)
    if isinstance(part, defaultdict):
        found.append(part.default_factory)
    if isinstance(part, Exception | partial):
        found.append(part.args)
    if isinstance(part, partial):
        found.append(part.keywords)
    kind: type = type(part)
    if kind.__dictoffset__:
        found.append(object.__getattribute__(part, "__dict__"))
    if slots := layout_of(kind).slots:
        found += [value for name, value in attributes(part).items() if name in slots]
    return found
