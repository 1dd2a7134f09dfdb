"""Let the player expand the replicas' real Merkle trees, level by level.

Each step is a command like `show trees of top.7.12`. It lists the open buckets, counted from 1 on each level.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import cast

from kvlab.copies import Key
from kvlab.core.merkle import EMPTY, Digest, MerkleTree
from kvlab.errors import UserError, listed
from kvlab.facts.merkle_exchange import DEPTH, FANOUT
from kvlab.facts.message_labels import shown
from kvlab.game.diagrams import Branch
from kvlab.stages.protocols import WithTrees
from kvlab.world.sim import SimWorld

LOOK = "show trees of top"
DIGITS = 3
"""Of a hash. Sixteen of them fit into 80 columns."""


class Forest:
    """The trees that the running replicas of a key, or `only` these, have for its range.

    `lines` is the game so far. Raises UserError.
    """

    def __init__(self, world: SimWorld, key: Key, lines: Sequence[str], only: Sequence[str]) -> None:
        if unknown := [name for name in only if name not in world.nodes]:
            raise UserError(f"the level's `look` names {listed(unknown)}, but there is no such server")
        self.trees: dict[str, MerkleTree] = {}
        for name in world.up():
            if only and name not in only:
                continue
            node = world.host(name).node
            if not hasattr(node, "anti_entropy"):
                raise UserError("the level is about trees, but only stage 9 has them")
            service = cast("WithTrees", node).anti_entropy
            service.catch_up()
            if (tree := service.trees.get(service.replicas(key))) is not None:
                self.trees[name] = tree
        last = next((line for line in reversed(lines) if line.startswith(LOOK)), "")
        self._way = [0, *(int(place) - 1 for place in last.split(".")[1:])] if last else []
        """On each level, the place of the open bucket in its row."""

    def rows(self, *, may_look: bool) -> list[tuple[Branch, ...]]:
        """Return the top, and what is below each open bucket."""
        rows, buckets = [], range(1)
        for level, place in enumerate(self._way):
            rows.append(tuple(Branch(self._hashes(level, one), one == buckets[place]) for one in buckets))
            buckets = range(buckets[place] * FANOUT, (buckets[place] + 1) * FANOUT)
        if len(self._way) > DEPTH:
            return [*rows, tuple(Branch(self._digests(key), key=shown(key)) for key in self.found())]
        last = []
        for place, bucket in enumerate(buckets):
            hashes = self._hashes(len(self._way), bucket)
            last.append(Branch(hashes, offer=self._line(place) if may_look and any(hashes) else ""))
        return [*rows, tuple(last)]

    def found(self) -> list[Key]:
        """Return the keys in the bucket at the end of the way, once the player is there."""
        if len(self._way) <= DEPTH:
            return []
        leaf = 0
        for place in self._way:
            leaf = leaf * FANOUT + place
        return sorted({key for tree in self.trees.values() for key, _ in tree.entries(leaf)})

    def _line(self, place: int) -> str:
        places = [str(one + 1) for one in (*self._way, place)[1:]]
        return ".".join([LOOK, *places])

    def _hashes(self, level: int, bucket: int) -> tuple[str, ...]:
        return tuple(_short(tree.hash(level, bucket)) for tree in self.trees.values())

    def _digests(self, key: Key) -> tuple[str, ...]:
        return tuple(_short(tree.digest(key) or EMPTY) for tree in self.trees.values())


def _short(digest: Digest) -> str:
    return "" if digest == EMPTY else digest.hex()[:DIGITS]
