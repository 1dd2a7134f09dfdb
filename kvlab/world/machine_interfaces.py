"""What a world gives each node: a network, two clocks and, if the node is durable, a disk.

On the disk, the stage and its services have their own tables. The table `store` has the copies. The table
`node` has the ring, and what else is needed to start the whole cluster again.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Protocol, TypeAlias

import msgspec

from kvlab.copies import Copy, Key
from kvlab.env import Change
from kvlab.messages import NodeId, RingSpec

Dropped: TypeAlias = Callable[[str], None]
"""Called with the reason if a message gets lost."""


class Transport(Protocol):
    """Brings frames to peers."""

    @property
    def address(self) -> int:
        """The port at which peers reach this node. 0 if peers only need its name."""

    def reach(self, peer: NodeId, address: int) -> None:
        """From now on, find the peer at this address."""

    def send(self, to: NodeId, data: bytes, dropped: Dropped) -> None: ...


class Clocks(Protocol):
    """The world's two clocks."""

    def at_ms(self) -> float:
        """Return the time in ms since the world started. Never skewed."""

    @property
    def wall_ns(self) -> Callable[[], int]:
        """Return a function for the time in ns since 1970. Each operation calls it, so a host stores it."""


class Disk(Protocol):
    """Tables of bytes that survive a kill."""

    def keep(self, table: str, key: bytes, data: bytes | None) -> None:
        """Write a row, or remove it with None. Then the change survives a kill. Raises NotKept."""

    def keep_all(self, changes: Sequence[Change]) -> None:
        """Write or remove several rows: all of them, or none. Raises NotKept."""

    def kept(self, table: str) -> dict[bytes, bytes]:
        """Return a whole table."""

    def row(self, table: str, key: bytes) -> bytes | None:
        """Return one row."""


class Past(msgspec.Struct, frozen=True, array_like=True):
    """The cluster that a node was part of."""

    stage: int
    n: int


def last_ring(disk: Disk, ring: RingSpec, past: Past) -> RingSpec:
    """Return the newer of this ring and the one on disk. Write it to disk together with `past`."""
    if (found := disk.kept("node").get(b"ring")) is not None:
        ring = max(ring, msgspec.msgpack.decode(found, type=RingSpec), key=lambda known: known.epoch)
    for row in ring_rows(ring, past):
        disk.keep(*row)
    return ring


def ring_rows(ring: RingSpec, past: Past) -> list[Change]:
    """Return the rows by which a disk knows its cluster's members."""
    return [("node", b"past", msgspec.msgpack.encode(past)), ("node", b"ring", msgspec.msgpack.encode(ring))]


def values_only_in(store: Mapping[Key, bytes], others: Iterable[Mapping[Key, bytes]]) -> list[Key]:
    """Return the keys of which this table `store` has a value that none of the other tables has."""
    decoder: msgspec.msgpack.Decoder[Any] = msgspec.msgpack.Decoder(Copy)
    alone = {key: set(decoder.decode(data).values) for key, data in store.items()}
    for other in others:
        for key in alone.keys() & other.keys():
            alone[key] -= set(decoder.decode(other[key]).values)
    return sorted(key for key, values in alone.items() if values)
