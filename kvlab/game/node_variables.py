"""Summarize the attributes of a design's nodes, for the servers' cards."""

from __future__ import annotations

import inspect
import re
from collections.abc import Iterator, Sequence
from functools import cached_property
from pathlib import Path
from typing import cast

from kvlab.design.disk.object_layout import FROZEN_DICTS, dict_items, is_a
from kvlab.design.node import Node
from kvlab.design.node_host import AsStage
from kvlab.errors import UserError
from kvlab.explain.analysis.static_analysis import Additions, additions, has_data_elsewhere
from kvlab.explain.recording.change_detection import GIVEN
from kvlab.explain.recording.steps import Variable
from kvlab.explain.recording.value_snapshots import MISSING, PLAIN, copied, is_whole
from kvlab.explain.text.times import time_of_day
from kvlab.explain.text.words import name_of, short
from kvlab.game.level import Level
from kvlab.text.cells import without_controls
from kvlab.text.textfile import read_text
from kvlab.world.sim import SimWorld

Variables = dict[tuple[str, str], str]
"""By the node, and what the level calls the variable."""

ADDED_MAX = 3
"""How many of a repair's own variables a card shows."""
ADDED_ROOM = 24
"""Characters for each, about."""


class Inspector:
    """Reads the attributes of the nodes of a level's `design`. Without a design, there are none."""

    def __init__(self, level: Level, design: str, world: SimWorld) -> None:
        self._level, self._design, self._world = level, design, world

    @cached_property
    def _text(self) -> str:
        return read_text(Path(self._design))

    @cached_property
    def _is_a_repair(self) -> bool:
        return bool(self._design and self._level.starter) and self._text != self._level.starter

    @cached_property
    def added(self) -> Additions:
        return additions(self._text, self._level.starter) if self._is_a_repair else Additions()

    def _nodes(self) -> dict[str, Node]:
        running = self._world.up() if self._design else ()
        return {name: cast("AsStage", self._world.host(name).node).yours for name in running}

    def variables(self, key: str) -> Variables:
        """Return what the level shows of each running node, and then what a repair has added."""
        found: Variables = {}
        for name, node in self._nodes().items():
            for label, words in (*self._shown(node, key), *[*self._added(node, key)][:ADDED_MAX]):
                found.setdefault((name, label), without_controls(with_short_times(words)))
        return found

    def _shown(self, node: Node, key: str) -> Iterator[tuple[str, str]]:
        """A repair may do without an attribute."""
        for attribute, label in self._level.shows.items():
            value = self._value_of(node, attribute)
            if value is MISSING and not self._is_a_repair:
                raise UserError(f"the level shows `{attribute}`, but {node.me} has no such attribute")
            if value is not MISSING:
                yield label, in_words(part_for(key, value, node.nodes))

    def _value_of(self, node: Node, attribute: str) -> object:
        try:
            return getattr(node, attribute, MISSING)
        except Exception as error:  # in a property
            if not self._is_a_repair:
                raise
            return f"raises {type(error).__name__}"

    def _added(self, node: Node, key: str) -> Iterator[tuple[str, str]]:
        """Write these as Python does: we don't know what they mean."""
        for attribute in self.added.attributes:
            if (value := inspect.getattr_static(node, attribute, MISSING)) is not MISSING:
                yield attribute, in_python(value, key)
        if not self.added.texts:
            return
        for row, value in dict.items(node.disk):
            variable = Variable("disk", row)
            if self.added.has(variable) and (type(row) is not tuple or key in row):
                yield name_of(variable), in_python(value, key)

    def all_data(self) -> dict[str, object]:
        """Return a copy of all that each running node has. Leave out a node if we can't see all of that."""
        if not self._design or self._has_data_elsewhere:
            return {}
        copies = {}
        for name, node in self._nodes().items():
            own = {attribute: value for attribute, value in vars(node).items() if attribute not in GIVEN}
            copies[name] = copied([own, node.store, node.disk, node.disk.log])
        return {name: copy for name, copy in copies.items() if is_whole(copy)}

    @cached_property
    def _has_data_elsewhere(self) -> bool:
        return has_data_elsewhere(self._text)


def _thawed(value: object) -> object:
    return dict(dict_items(value)) if is_a(value, *FROZEN_DICTS) else value


def part_for(key: str, value: object, nodes: Sequence[str]) -> object:
    """Of a dict that isn't by node, return the key's entry."""
    value = _thawed(value)
    if isinstance(value, dict) and not (value and set(value) <= set(nodes)):
        return dict.get(value, key)
    return value


def in_python(value: object, key: str) -> str:
    """Of a dict that has the key, show only that entry."""
    value = _thawed(value)
    if isinstance(value, dict) and dict.__contains__(value, key):
        entry = short({key: copied(dict.get(value, key))}, ADDED_ROOM * 2)[1:-1]
        before = "" if next(iter(value)) == key else "..., "
        after = "" if next(reversed(value)) == key else ", ..."
        return f"{{{before}{entry}{after}}}"
    return short(copied(value), ADDED_ROOM)


def in_words(value: object) -> str:
    """Write a value without Python's brackets and quotes. One that is empty gives ""."""
    match value := _thawed(value):
        case dict():
            return " ".join(f"{name}:{in_words(part)}" for name, part in sorted(value.items(), key=str))
        case (str(name), int(count)):  # an entry of a vector clock
            return f"{name}:{count}"
        case set() | frozenset():
            return " ".join(sorted(map(in_words, value)))
        case [*parts]:
            are_rows = all(isinstance(part, tuple | list) for part in parts)
            return (", " if are_rows else " ").join(map(in_words, parts))
    if type(value) not in PLAIN:  # its own text may have its address
        return short(copied(value))
    return "" if value is None else str(value)


def with_short_times(text: str) -> str:
    """Write each time of day as whole ms since the start: T+80. A card has no room for more."""
    return re.sub(
        r"\b\d{13}(\.\d+)?\b", lambda number: time_of_day(round(float(number[0]))) or number[0], text
    )
