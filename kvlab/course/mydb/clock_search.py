"""Find the vector clocks in a message of the reader's design, whose layout we don't know."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any, cast

from kvlab.course.mydb.hint_search import walk
from kvlab.design.disk.object_layout import dict_items, is_a
from kvlab.design.disk.serialize import Packer
from kvlab.design.node_host import AsStage
from kvlab.world.host import Host


def clocks_in(payload: bytes, receiver: Host, nodes: Collection[str]) -> list[dict[str, int]]:
    """Return each dict in a message that maps names of these nodes to counts, at any depth."""
    packer = Packer()
    packer.use(cast("AsStage", receiver.node).tasks.module)
    parts: list[Any] = [*walk(packer.unpack(payload))]
    return [dict(sorted(dict_items(part))) for part in parts if _is_a_clock(part, nodes)]


def _is_a_clock(part: Any, nodes: Collection[str]) -> bool:
    items = dict_items(part)
    return bool(items) and all(is_a(node, str) and node in nodes and is_a(n, int) for node, n in items)
