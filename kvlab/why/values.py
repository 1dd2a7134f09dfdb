"""Values of a node's variables: copy them, look into them, and write them in a few characters."""

from __future__ import annotations

import dataclasses
from collections import deque
from contextlib import suppress
from enum import Enum
from typing import Any

from kvlab.design.node import Node
from kvlab.design.packing import MODULE
from kvlab.world.sim import START_MS

MISSING: Any = object()
"""The value of a variable that doesn't exist."""

_PLAIN = {str, int, float, bool, bytes, type(None)}


@dataclasses.dataclass(eq=False)
class Thing:
    """A copy of an object of the reader's own class. It's equal to the object until that changes."""

    kind: str
    fields: dict[str, Any]

    def __eq__(self, other: object) -> bool:
        return (self.kind, self.fields) == _described(other)


def _described(thing: Any) -> tuple[str, dict[str, Any]]:
    if isinstance(thing, Thing):
        return thing.kind, thing.fields
    if isinstance(thing, Enum):
        return f"{type(thing).__name__}.{thing.name}", {}
    slots = {name: getattr(thing, name, None) for name in getattr(thing, "__slots__", ())}
    return type(thing).__name__, slots | getattr(thing, "__dict__", {})


def copied(value: Any, inside: tuple[int, ...] = ()) -> Any:
    """Return an equal value that later steps can't change. Objects of other files stay themselves."""
    if type(value) in _PLAIN or id(value) in inside or len(inside) > 20:
        return value if type(value) in _PLAIN else ...
    inside = (*inside, id(value))
    if isinstance(value, dict):
        return {key: copied(part, inside) for key, part in dict.items(value)}
    for kind in (tuple, list, deque):
        if isinstance(value, kind):
            return kind([copied(part, inside) for part in kind.__iter__(value)])  # type: ignore[arg-type]
    if isinstance(value, set):
        return set(value)
    if type(value).__module__ == MODULE and not isinstance(value, Node | str | int):
        name, fields = _described(value)
        return Thing(name, copied(fields, inside))
    return value


def same(copy: Any, value: Any) -> bool:
    """The reader's own `__eq__` may not expect a copy. Then the value may have changed."""
    try:
        return copy is value or bool(copy == value)
    except Exception:
        return False


def contains(data: Any, text: str | None) -> bool:
    """Return whether this text is anywhere in the data."""
    if isinstance(data, Thing):
        data = data.fields
    if isinstance(data, dict):
        data = [*data, *data.values()]
    if isinstance(data, tuple | list | deque | set | frozenset):
        return any(contains(part, text) for part in data)
    return isinstance(data, str) and data == text


def smaller(one: Any, other: Any) -> bool:
    """Compare two counters, versions or ballots. Anything else is never smaller."""
    heads = [value[0] if isinstance(value, tuple) and value else value for value in (one, other)]
    with suppress(TypeError):
        return all(type(head) in (int, float) for head in heads) and bool(one < other)
    return False


def short(value: Any, room: int = 36) -> str:
    """Write a value as Python does. Of a long list, keep the end."""
    if value is MISSING:
        return "nothing"
    if value is ...:  # a copy has this where a value contains itself
        return "..."
    if type(value) in (int, float) and abs(value) < 1e300:
        return _number(value)
    if isinstance(value := copied(value), Thing):
        return value.kind + (arguments(tuple(value.fields.values()), room) if value.fields else "")
    if not isinstance(value, dict | tuple | list | deque | set | frozenset):
        text = repr(value) if isinstance(value, (*_PLAIN,)) else f"<{type(value).__name__}>"
        return text if len(text) <= room else f"{text[: room - 3]}..."
    if isinstance(value, dict):
        parts = [f"{short(key)}: {short(part, room)}" for key, part in value.items()]
    else:
        parts = [short(part, room) for part in value]
    parts = sorted(parts) if isinstance(value, set | frozenset) else parts
    kept = len(parts)
    while kept > (4 if isinstance(value, tuple) else 1) and len(", ".join(parts[-kept:])) > room:
        kept -= 1
    if isinstance(value, tuple) and len(parts) == 1:
        return f"({parts[0]},)"
    brackets = "()" if isinstance(value, tuple) else "[]" if isinstance(value, list | deque) else "{}"
    return brackets[0] + ", ".join(parts if kept == len(parts) else ["...", *parts[-kept:]]) + brackets[1]


def arguments(values: tuple[Any, ...], room: int) -> str:
    return f"({short(values[0], room)})" if len(values) == 1 else short(values, room)


def _number(number: float) -> str:
    """Write a time of day as ms from T, the start of the run. Round other long numbers."""
    if abs(number - START_MS) < 1e6:
        return f"T{number - START_MS:+.0f}"
    if abs(number) >= 1e7 or (isinstance(number, float) and abs(number) < 100):
        return f"{number:.3g}".replace("+", "")
    return f"{number:.0f}"
