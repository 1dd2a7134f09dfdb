"""Merkle trees: two replicas find the few keys in which they differ, without sending the many they share.

Source: Merkle 1988. DeCandia et al. 2007, section 4.7. The fan-out, the fixed depth, and hashing the causal
    history in sorted order are Riak's (hashtree).
Invariant: two trees have equal roots exactly if they have the same keys with the same digests. The exception
    is a collision: 1 in 2**64 when 2**32 copies are compared.
Invariant: a tree depends on its keys and digests alone. If it depended on the order of a dict, of siblings or
    of a clock, two equal replicas would repair each other forever.

A hash puts each key into one of `fanout ** levels` leaf buckets. The hash of a leaf bucket covers its keys
and their digests. The hash of any other bucket covers the hashes of its `fanout` children. Bucket 0 of level
0 is the root. An exchange asks the other side for its root, and for the children of each hash that differs:

    level 0        [root]              1 hash
    level 1       /  |  \\              fanout hashes for each bucket that differed
    level 2     ...     ...            the same
    level 3     leaf buckets           for those that differ, the keys

When d keys differ, that takes about sum of f ** (l + 1) * (1 - (1 - f ** -l) ** d) hashes over the levels
l = 0, 1, ... above the leaves, and one for the root: `hashes_expected`.

An update only marks its leaf bucket as stale, as in Riak. The tree hashes stale buckets when someone asks for
a hash. This saves work: between two exchanges, many writes change the same buckets, above all near the root.

The hash is BLAKE2b, cut to 16 bytes. The ring's Murmur is faster, but clients choose the values, and they
could make two different values with the same Murmur hash. No exchange would tell these apart.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import partial
from hashlib import blake2b
from typing import TypeAlias

import mmh3
import msgspec

from kvlab.copies import Key, Sibling, Siblings

Digest: TypeAlias = bytes
"""DIGEST_BYTES bytes that stand for a copy, or for the content of a bucket."""

DIGEST_BYTES = 16

EMPTY: Digest = bytes(DIGEST_BYTES)
"""The hash of a bucket without keys."""

_encode = msgspec.msgpack.Encoder().encode
_blank = blake2b(digest_size=DIGEST_BYTES)  # to copy it is faster than to make a new one


def hash_of(data: bytes | bytearray) -> Digest:
    """Return the digest of these bytes: the same in every process and on every machine."""
    hashed = _blank.copy()
    hashed.update(data)
    return hashed.digest()


def digest_of(copy: Siblings) -> Digest:
    """Return the digest of a copy: its history, and each write in it with its value.

    A value that can expire is hashed as the tombstone that it will become. Otherwise, if one replica removed
    it a few ms before another, they would repair each other. So no tree notices when it rots.
    """
    clock, dots, siblings = copy.context.clock, copy.context.dots, copy.siblings
    # Most copies consist of one lasting write. In all others, the order and the expiry must not matter.
    if len(clock) > 1 or dots or len(siblings) != 1 or siblings[0].expires_ms is not None:
        lasting = [s if s.expires_ms is None else Sibling(s.dot, None, s.timestamp_ms) for s in siblings]
        clock, dots = tuple(sorted(clock)), tuple(sorted(dots))
        siblings = tuple(sorted(lasting, key=lambda sibling: sibling.dot))
    return hash_of(_encode((clock, dots, siblings)))


class MerkleTree:
    """The keys of one range, each with the digest of its copy.

    Empty buckets take no memory. 16 children and 3 levels make 4096 leaf buckets, each with a few keys.
    """

    def __init__(self, fanout: int = 16, levels: int = 3) -> None:
        self.fanout, self.levels = fanout, levels
        self._entries: dict[int, dict[Key, Digest]] = {}  # by leaf bucket
        # By level and parent: the hashes of its children in a row. The parent's own hash covers this row.
        empty_row = partial(bytearray, fanout * DIGEST_BYTES)
        self._rows: list[dict[int, bytearray]] = [defaultdict(empty_row) for _ in range(levels + 1)]
        self._stale: set[int] = set()  # the leaf buckets that have changed since they were hashed

    def bucket(self, key: Key) -> int:
        """Return the leaf bucket of a key."""
        # Use the second half of the hash. The first half places the key on the ring, so the keys of one range
        # are close together there, and would all land in the same few buckets.
        found: int = mmh3.hash64(key, signed=False)[1] % self.fanout**self.levels
        return found

    def digest(self, key: Key) -> Digest | None:
        """Return the digest that the tree has for this key, or None."""
        return self._entries.get(self.bucket(key), {}).get(key)

    def update(self, key: Key, digest: Digest | None) -> None:
        """Note the digest of what the store has under this key now. None: it has nothing."""
        leaf = self.bucket(key)
        entries = self._entries.setdefault(leaf, {})
        if digest is None:
            entries.pop(key, None)
        else:
            entries[key] = digest
        self._stale.add(leaf)

    @property
    def root(self) -> Digest:
        """The hash that stands for the whole tree."""
        return self.hash(0, 0)

    def hash(self, level: int, bucket: int) -> Digest:
        """Return the hash of one bucket, or EMPTY if it has no keys. Hashes each stale bucket once."""
        if self._stale:
            self._hash_stale()
        parent, child = divmod(bucket, self.fanout)
        row = self._rows[level].get(parent)
        return EMPTY if row is None else bytes(row[child * DIGEST_BYTES : (child + 1) * DIGEST_BYTES])

    def _hash_stale(self) -> None:
        """Hash the stale leaf buckets, and then their parents, level by level."""
        hashes: dict[int, Digest] = {}
        for leaf in self._stale:
            data = bytearray()
            for key, digest in self.entries(leaf):
                data += b"%d:%b%b" % (len(key), key, digest)  # without its length, a key could look like two
            hashes[leaf] = hash_of(data) if data else EMPTY
        self._stale = set()
        no_keys = EMPTY * self.fanout
        for rows in reversed(self._rows):
            changed = {}
            for bucket, digest in hashes.items():
                parent, start = bucket // self.fanout, bucket % self.fanout * DIGEST_BYTES
                row = changed[parent] = rows[parent]
                row[start : start + DIGEST_BYTES] = digest
            hashes = {}
            for parent, row in changed.items():
                hashes[parent] = EMPTY if row == no_keys else hash_of(row)
                if row == no_keys:  # then it takes no memory
                    del rows[parent]

    def children(self, bucket: int) -> range:
        """Return the buckets of the next level that make up this one."""
        return range(bucket * self.fanout, (bucket + 1) * self.fanout)

    def leaves(self) -> list[int]:
        """Return the leaf buckets with keys in them, in order."""
        return sorted([leaf for leaf, entries in self._entries.items() if entries])

    def entries(self, leaf: int) -> list[tuple[Key, Digest]]:
        """Return the content of a leaf bucket, in order of the keys."""
        return sorted(self._entries.get(leaf, {}).items())

    def refill(self, leaf: int, content: Iterable[tuple[Key, Digest]]) -> list[Key]:
        """Replace the content of a leaf bucket with what the store really has. Return the keys that differ.

        Every write must have reached `update` before. So if a digest differs, no write has changed the copy:
        it has rotted.
        """
        before, now = self._entries.get(leaf, {}), dict(content)
        self._entries[leaf] = now
        self._stale.add(leaf)
        return differing_keys(before.items(), now.items())


class Walk:
    """The way down from the root to the leaf buckets in which another tree differs from ours.

    While `asking` isn't empty, ask the other side for the hashes of these buckets of `level`. Pass them to
    `heard`. In the end, `leaves` has the buckets that differ. Both trees may change in the meantime. If the
    walk finds too many keys, their copies turn out to be equal. If it misses one, the next walk finds it.
    """

    def __init__(self, tree: MerkleTree) -> None:
        self.tree = tree
        self.level = 0
        self.asking: list[int] = [0]
        self.leaves: list[int] = []
        self.differed: list[int] = []  # how many buckets, at each level

    def heard(self, theirs: Sequence[Digest]) -> None:
        """Take the other side's hashes of the buckets in `asking`, in the same order, and go down a level.

        Raises ValueError if there are more or fewer: the other tree has another shape.
        """
        pairs = zip(self.asking, theirs, strict=True)
        differ = [bucket for bucket, digest in pairs if self.tree.hash(self.level, bucket) != digest]
        self.differed.append(len(differ))
        if self.level == self.tree.levels:
            self.asking, self.leaves = [], differ
        else:
            self.asking = [child for bucket in differ for child in self.tree.children(bucket)]
            self.level += 1


def differing_keys(mine: Iterable[tuple[Key, Digest]], theirs: Iterable[tuple[Key, Digest]]) -> list[Key]:
    """Return the keys that only one side has, or that have different digests, in order."""
    one, other = dict(mine), dict(theirs)
    return [key for key in sorted({*one, *other}) if one.get(key) != other.get(key)]


def hashes_expected(differing: int, fanout: int = 16, levels: int = 3) -> float:
    """Return how many hashes an exchange asks for on average when so many keys differ.

    It always asks for the root. Of the f ** l buckets of a level, it asks for the children of those that have
    one of the d differing keys. A bucket has none if all d miss it.
    """
    buckets = [float(fanout**level) for level in range(levels)]
    return 1 + sum(count * fanout * (1 - (1 - 1 / count) ** differing) for count in buckets)
