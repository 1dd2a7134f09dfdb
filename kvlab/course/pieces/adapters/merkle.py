"""Chapter 9's tree, and the walk down two of them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from kvlab.copies import Key
from kvlab.core.merkle import Digest, MerkleTree, Walk, differing_keys
from kvlab.course.pieces.adapters.delegation import Given, Whole, from_whole


class _MerkleTree(Whole, MerkleTree, yours="digest update hash leaves entries"):
    def __init__(self, yours: GivenMerkleTree, fanout: int, levels: int) -> None:
        self.yours, self.fanout, self.levels = yours, fanout, levels

    def refill(self, leaf: int, content: Iterable[tuple[Key, Digest]]) -> list[Key]:
        """Update a leaf bucket to what is really stored. Return the keys whose digests were wrong."""
        now = dict(content)
        changed = differing_keys(self.entries(leaf), now.items())
        for key in changed:
            self.update(key, now.get(key))
        return changed


class GivenMerkleTree(Given):
    """Chapter 9's tree: its shape."""

    _Given__kind = _MerkleTree
    bucket, children = from_whole(MerkleTree.bucket), from_whole(MerkleTree.children)

    def __init__(self, fanout: int = 16, levels: int = 3) -> None:
        super().__init__(_MerkleTree(self, fanout, levels))
        self.fanout, self.levels = fanout, levels


class GivenWalk(Walk):
    """Chapter 9's walk: where it starts."""

    def __init__(self, tree: Any) -> None:
        super().__init__(tree.yours if isinstance(tree, Whole) else tree)

    def heard(self, theirs: Sequence[Digest]) -> None:
        """The reader writes this. It stands here so that their class doesn't inherit kvlab's answer."""
        raise NotImplementedError
