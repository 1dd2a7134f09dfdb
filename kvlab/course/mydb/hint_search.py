"""Find a hint that a stand-in keeps outside `store`, in a table of any shape.

The Dynamo paper keeps hints apart from the data of the node itself. We don't know the reader's layout,
so we look for an entry that names the key, and has the value somewhere inside:

    {("n2", "cart:42"): copy}       {"n2": {"cart:42": copy}}
    {"hint/n2/cart:42": copy}       [Hint("n2", "cart:42", copy)]

Invariant: a search calls none of the reader's methods, and marks no row of the disk as changed.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable, Iterator
from enum import Enum, auto
from types import SimpleNamespace
from typing import Any, cast

from kvlab.design.disk.object_layout import DICTS, attributes, contents, dict_items, is_a, is_yours
from kvlab.design.node_host import AsStage
from kvlab.world.host import Host


class HintPlace(Enum):
    STORE = auto()
    DISK = auto()
    MEMORY = auto()


TABLES = HintPlace.DISK, HintPlace.MEMORY
ANY_CART = re.compile(r"cart:\d")


def has_hint(host: Host, place: HintPlace, key: str, value: str) -> bool:
    """Search one of the TABLES of a running node."""
    design = cast("AsStage", host.node)
    node = design.yours
    if place is HintPlace.DISK:
        return has_entry([node.disk, node.disk.log], key, value)
    variables = [*attributes(node).values(), *vars(type(node)).values(), *vars(design.tasks.module).values()]
    tables = [one for one in variables if one is not node.store and not is_a(one, str)]
    return has_entry(tables, key, value)


def has_entry(table: object, key: str, value: str) -> bool:
    """Return whether some part of this table is labeled with the key, and contains the value."""
    name = re.compile(rf"{re.escape(key)}(?!\d)")

    def is_about_it(part: object) -> bool:
        return any(map(name.search, _labels(part)))

    def is_about_another_cart(part: object) -> bool:
        return any(map(ANY_CART.search, _labels(part))) and not is_about_it(part)

    parts = [*walk(table)]
    if not any(_shows(part, value) for part in parts):  # the labels of a whole ring would take much longer
        return False
    entries = filter(is_about_it, parts)
    return any(_shows(part, value) for entry in entries for part in walk(entry, is_about_another_cart))


def _labels(entry: object) -> Iterator[str]:
    """Yield the strings that say what an entry is about: its own fields, and those of a compound key."""
    fields = _fields(entry)
    if is_a(entry, tuple) and len(fields) == 2 and not is_a(fields[0], *DICTS, list, set):
        compound_key = _fields(fields[0])
        if not any(is_a(part, *DICTS, list, set) for part in compound_key):
            fields += compound_key
    return (cast("str", field) for field in fields if is_a(field, str))


def _shows(part: Any, value: str) -> bool:
    """A string may be a whole copy, as JSON or as its `repr`."""
    return type(part) is str and (part == value or f'"{value}"' in part or repr(value) in part)


def walk(root: object, skips: Callable[[object], bool] = lambda _: False) -> Iterator[object]:
    """Yield everything in it once. An item of a dict is a pair."""
    seen: dict[int, object] = {}  # it keeps each pair alive, so no id is used twice
    waiting: list[Any] = [root]
    while waiting:
        thing = waiting.pop()
        if id(thing) not in seen and not skips(thing):
            seen[id(thing)] = thing
            yield thing
            waiting += dict_items(thing) if is_a(thing, *DICTS) else _fields(thing)


def _fields(thing: Any) -> list[object]:
    if type(thing) is str or type(thing) is int:
        return []
    if is_a(thing, *DICTS):
        return [value for _, value in dict_items(thing)]
    if is_a(thing, tuple, list, set, frozenset, deque):
        return [*contents(thing)[0]]
    if is_yours(type(thing)) or is_a(thing, SimpleNamespace):
        return [*attributes(thing).values()]
    return []
