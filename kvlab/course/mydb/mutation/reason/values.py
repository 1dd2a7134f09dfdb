"""Put a value into words. Where its items say enough, such as milk and eggs, leave out the rest."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from kvlab.course.mydb.harness import CART
from kvlab.course.mydb.mutation.reason.recorded_story import RecordedStory
from kvlab.course.mydb.mutation.story import ITEMS
from kvlab.errors import listed
from kvlab.explain.recording.value_snapshots import ObjectCopy, is_whole, leaves
from kvlab.explain.text.words import full_text, short

ROOM = 70
"""About how many characters a value gets."""

Pair = tuple[str, str]
Dot = tuple[str, int]


def are_different(one: Any, other: Any) -> bool:
    """Compare by text, because each run has its own classes and functions."""
    return full_text(one) != full_text(other)


def as_code(value: Any, room: int = ROOM) -> str:
    return f"`{short(value, room, frozenset([CART]))}`"


def is_empty(value: Any) -> bool:
    """Return whether it's a container with nothing in it but empty containers."""
    if isinstance(value, dict):
        return not value
    return isinstance(value, list | tuple | set | frozenset) and all(map(is_empty, value))


def in_words(value: Any, room: int = ROOM) -> str:
    """Write a value. If it has only brackets, or brackets and numbers, also say what it is."""
    code = as_code(value, room)
    if is_empty(value):
        return f"a {type(value).__name__} of empty parts, {code}" if value else "empty"
    if type(value) in (list, set) and all(type(one) is int for one in value):
        return f"a {type(value).__name__} of {len(value)} number{'s' * (len(value) > 1)}, {code}"
    if type(value) is float and value > 1 and code == f"`{value}`" and value != round(value, 3):
        return f"about `{round(value, 3)}`"
    return code


def items_in(value: Any) -> list[str]:
    """Return the story's items that occur anywhere in it, also inside a longer string."""
    texts = [repr(leaf) for leaf in leaves(value) if isinstance(leaf, str | bytes)]
    return [item for item in ITEMS if any(item in text for text in texts)]


def by_items(values: Sequence[Any]) -> list[str]:
    """Name the items of each nested value. Give "" for any other, or if that would hide a difference."""
    told = [_by_items(value) for value in values]
    pairs = [*zip(told, values, strict=True)]
    return [
        "" if any(words == same and are_different(value, other) for same, other in pairs) else words
        for words, value in pairs
    ]


def _by_items(value: Any) -> str:
    items = items_in(value)
    if not (items and is_whole(value) and any(map(_parts, _parts(value)))):
        return ""
    kind = f"a `{value.kind}`" if isinstance(value, ObjectCopy) else f"a {type(value).__name__}"
    return f"{kind} with {listed(items)} in it"


def _parts(value: Any) -> list[Any]:
    if isinstance(value, ObjectCopy):
        return [*value.fields.values()]
    if isinstance(value, dict):
        return [*value, *value.values()]
    return [*value] if isinstance(value, tuple | list | set | frozenset) else []


def as_two_values(one: Any, other: Any) -> Pair:
    """Write two values that differ, with more room if their difference would get lost otherwise."""
    room = 2 * ROOM if as_code(one, 2 * ROOM) != as_code(other, 2 * ROOM) else 4 * ROOM
    write = in_words if in_words(one, room) != in_words(other, room) else as_code
    first, second = by_items([one, other])
    return (
        (first or write(one, room)) + _lack(one, other),
        (second or write(other, room)) + _lack(other, one),
    )


def _lack(value: Any, other: Any) -> str:
    """Name the items, or else the servers, that only the other value has. Only a nested one needs that."""
    if not (is_whole(value) and any(map(_parts, _parts(value)))):
        return ""
    text = full_text(value)
    if items_in(value) != items_in(other):
        lacking = [item for item in items_in(other) if item not in text]
        return f" (no {' or '.join(lacking)})" if lacking else ""
    servers = sorted({str(leaf) for leaf in leaves(other) if _is_a_server(leaf) and str(leaf) not in text})
    return f" (it doesn't mention {' or '.join(servers)})" if servers else ""


def _is_a_server(value: Any) -> bool:
    return isinstance(value, str) and re.fullmatch(r"n\d", value) is not None


# -- dots ----------------------------------------------------------------------------------------


def with_dots_named(steps: Iterable[str], runs: Iterable[RecordedStory]) -> Iterator[str]:
    """Say which item a dot belongs to, after the first step that shows it, alone or in a clock."""
    items: dict[Dot, set[str]] = defaultdict(set)
    for message in (message for run in runs for message in run.record.messages):
        for dot, item in _dotted_items(message.data):
            items[dot].add(item)
    unnamed = {dot: min(found) for dot, found in sorted(items.items()) if len(found) == 1}
    for step in steps:
        shown = [dot for dot in unnamed if re.search(rf"'{dot[0]}'[,:] {dot[1]}\b", step)]
        named = [f"`{dot}` is the dot of the {unnamed.pop(dot)}" for dot in shown]
        yield f"{step} Here, {listed(named)}." if named else step


def _dotted_items(value: Any) -> Iterator[tuple[Dot, str]]:
    """Yield each item that has one dot right next to it: in an entry of a dict, or in a tuple or record."""
    groups = [_parts(value)]
    if isinstance(value, dict) and not all(map(_is_a_field_name, value)):
        groups = [[*entry] for entry in value.items()]
    for group in groups:
        dots = [(one[0], one[1]) for one in group if _is_a_dot(one)]
        items = [one for one in group if isinstance(one, str) and one in ITEMS]
        if len(dots) == len(items) == 1:
            yield dots[0], items[0]
    for part in _parts(value):
        yield from _dotted_items(part)


def _is_a_field_name(value: Any) -> bool:
    return isinstance(value, str) and value not in ITEMS


def _is_a_dot(value: Any) -> bool:
    return isinstance(value, tuple) and len(value) == 2 and _is_a_server(value[0]) and type(value[1]) is int
