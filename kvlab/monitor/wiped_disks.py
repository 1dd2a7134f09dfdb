"""Find the keys for which a design's disk has something, just before a wipe erases it.

No event tells all that a design saves, so this reads the disk of the dead node.
Invariant: a row that names no key, such as a vote or a log entry, may matter for every key.
"""

from __future__ import annotations

import asyncio
from ast import literal_eval
from collections.abc import Iterable, Set
from pathlib import Path

from kvlab.copies import Key
from kvlab.errors import UserError
from kvlab.messages import NodeId
from kvlab.text.script_words import to_bytes
from kvlab.world.sim import SimWorld
from kvlab.world.world import World

TABLES = ("store", "own", "own log")
"""Where `store`, `disk` and `disk.log` are saved."""


async def keys_on_disk(world: World, node: NodeId, written: Set[Key]) -> frozenset[Key] | None:
    """Return which of the written keys the node has saved something about. None: it may matter for any."""
    if isinstance(world, SimWorld):
        disk = world.disks.get(node)
        rows = [] if disk is None else [(table, name) for table in TABLES for name in disk.kept(table)]
        return _keys_in(rows, written)
    from kvlab.world.process.supervisor import ProcessWorld

    if not isinstance(world, ProcessWorld):
        return None
    return await asyncio.to_thread(_keys_in_file, world.log_folder / f"{node}.sqlite", written)


def _keys_in_file(path: Path, written: Set[Key]) -> frozenset[Key] | None:
    from kvlab.world.process.disk_reader import reading

    if not path.exists():  # it's in a data folder
        return None
    try:
        with reading(path) as rows:
            return _keys_in(((table, name) for table, name, _ in rows if table in TABLES), written)
    except UserError:
        return None


def _keys_in(rows: Iterable[tuple[str, bytes]], written: Set[Key]) -> frozenset[Key] | None:
    keys: set[Key] = set()
    for table, name in rows:
        named = [key for key in _texts_in(table, name) if key in written]
        if not named:
            return None
        keys.update(named)
    return frozenset(keys)


def _texts_in(table: str, name: bytes) -> list[bytes]:
    """Return the strings in a row's name, as in `store[key]` or `disk["count", key]`."""
    if table == "store":
        return [name]
    try:
        row = literal_eval(name.decode())
    except ValueError, SyntaxError:  # an object of the design's own class
        return []
    return [to_bytes(part) for part in (row if isinstance(row, tuple) else (row,)) if isinstance(part, str)]
