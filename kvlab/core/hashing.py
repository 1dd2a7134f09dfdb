"""A stable hash: a key has the same token in every process and on every machine.

Source: the first 64 bits of MurmurHash3 x64 128 (Austin Appleby). Cassandra's partitioner is nearly the same.
    It reads the last bytes of a key as signed numbers, so bytes from 0x80 on give other tokens. Why not
    `hash()`: Python salts it for each process, so two nodes would place the same key differently.
"""

from __future__ import annotations

from functools import partial
from typing import TypeAlias

import mmh3

Token: TypeAlias = int
"""A point on the ring: 0 <= token < RING_SIZE."""

RING_SIZE = 2**64

hash32 = partial(mmh3.hash, signed=False)
"""What `self.hash` computes for a design. Its ring has 2**32 points."""


def token(data: bytes) -> Token:
    """Return the point on the ring for these bytes. The points are spread evenly over the ring."""
    return mmh3.hash64(data, signed=False)[0]
