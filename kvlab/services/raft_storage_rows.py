"""The rows that a node of stage 10 has on its disk, and how to read them. raft_storage.py writes them.

    table      key               data
    raft       format            FORMAT
    raft       promises          Promises
    raft       snapshot          Head: which snapshot counts
    snapshot   index and number  a part of the snapshot at this index (core/raft_state_machine.py)
    log        index             Batch: the log from this index on. It replaces what earlier rows have there

Rows that no longer count can stay for a while, because deleting many at once would stop the node.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

import msgspec

from kvlab.core.log import Log
from kvlab.env import Change
from kvlab.messages import START, Ballot, Entry, Place

FORMAT = 1
"""The version of these rows."""

TABLES = ("raft", "snapshot", "log")


class Promises(msgspec.Struct, frozen=True, array_like=True):
    """What a node must never go back on, besides its log."""

    ballot: Ballot = Ballot()
    owed: Place = START
    """How far its log may have gone before it lost its disk."""
    lost: bool = False
    """It has lost its disk, and doesn't know yet what it had promised."""


class Head(msgspec.Struct, frozen=True, array_like=True):
    """The last entry that a snapshot includes, and how many parts it has."""

    last: Place = START
    parts: int = 0


class Batch(msgspec.Struct, frozen=True, array_like=True):
    """Entries that were saved together, and how far the log was committed then."""

    entries: list[Entry]
    committed: int


class Saved(NamedTuple):
    """All that a disk has."""

    promises: Promises | None
    """None: the disk is new."""
    snapshot: list[bytes]
    log: Log
    batches: list[int]
    """The keys of the log's rows, in order."""
    garbage: list[Change]
    """What deletes the parts of other snapshots."""


def promises_rows(promises: Promises) -> list[Change]:
    """Return the rows for these promises, with the format: they are the first that a node writes."""
    return [("raft", b"format", b"%d" % FORMAT), ("raft", b"promises", msgspec.msgpack.encode(promises))]


def head_row(head: Head) -> Change:
    return "raft", b"snapshot", msgspec.msgpack.encode(head)


def part_row(index: int, number: int, part: bytes | None) -> Change:
    return "snapshot", index.to_bytes(8) + number.to_bytes(4), part


def batch_row(index: int, batch: Batch | None) -> Change:
    return "log", index.to_bytes(8), None if batch is None else msgspec.msgpack.encode(batch)


_batch = msgspec.msgpack.Decoder(Batch)


def read(kept: Callable[[str], dict[bytes, bytes]]) -> Saved:
    """Read the tables. Raises KeyError, ValueError or MsgspecError if they are damaged."""
    raft, parts = kept("raft"), kept("snapshot")
    promises = msgspec.msgpack.decode(raft[b"promises"], type=Promises) if raft else None
    head = msgspec.msgpack.decode(raft[b"snapshot"], type=Head) if b"snapshot" in raft else Head()
    snapshot = [parts.pop(part_row(head.last.index, number, None)[1]) for number in range(head.parts)]
    entries: list[Entry] = []
    batches, committed = [], 0
    for key, data in sorted(kept("log").items()):
        batch, first = _batch.decode(data), int.from_bytes(key)
        at = first - head.last.index - 1  # below 0 if the snapshot has its first entries
        if at > len(entries):
            raise ValueError(f"the log lacks the entry before {first}")
        entries[max(0, at) :] = batch.entries[max(0, -at) :]
        batches.append(first)
        committed = max(committed, batch.committed)
    log = Log(entries, head.last, committed)
    if log.committed > log.end:
        raise ValueError(f"the log lacks entry {log.committed}")
    return Saved(promises, snapshot, log, batches, [("snapshot", key, None) for key in parts])
