"""Variables: what the nodes of a design have besides their store, in a few words for their cards."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import cast

from kvlab.design.node_host import AsStage
from kvlab.errors import UserError
from kvlab.text.cells import without_controls
from kvlab.why.times import time_of_day
from kvlab.world.sim import SimWorld

Variables = dict[tuple[str, str], str]
"""By the node, and what the level calls the variable."""


def variables_in(world: SimWorld, shows: Mapping[str, str], key: str) -> Variables:
    """Look at these attributes of each running node. Of a dict that isn't by node, show the key's entry."""
    found: Variables = {}
    for name in world.up():
        for attribute, label in shows.items():
            node = cast("AsStage", world.host(name).node).yours
            if not hasattr(node, attribute):
                raise UserError(f"the level shows `{attribute}`, but {name} has no such attribute")
            value = getattr(node, attribute)
            if isinstance(value, dict) and not (value and set(value) <= set(node.nodes)):
                value = dict.get(value, key)
            found[name, label] = without_controls(with_short_times(in_words(value)))
    return found


def in_words(value: object) -> str:
    """Write a value without Python's brackets and quotes. One that is empty gives ""."""
    match value:
        case dict():
            return " ".join(f"{name}:{in_words(part)}" for name, part in sorted(value.items(), key=str))
        case (str(name), int(count)):  # an entry of a vector clock
            return f"{name}:{count}"
        case set() | frozenset():
            return " ".join(sorted(map(in_words, value)))
        case [*parts]:
            are_rows = all(isinstance(part, tuple | list) for part in parts)
            return (", " if are_rows else " ").join(map(in_words, parts))
    return "" if value is None else str(value)


def with_short_times(text: str) -> str:
    """Write each time of day as the ms since the start, T+80, as an explanation does."""
    return re.sub(r"\b\d{13}(\.\d+)?\b", lambda number: time_of_day(float(number[0])) or number[0], text)
