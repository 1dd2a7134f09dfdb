"""Let the reader find a difference between two replicas with their Merkle trees. Chapter 9."""

from __future__ import annotations

from typing import Any

from kvlab.core.merkle import Digest, MerkleTree, Walk, differing_keys, hash_of

KEYS = 10_000
CHANGED = b"key:4711"
SHOWN = 4
"""Hexadecimal digits of a hash that fit on a card."""


def begin() -> dict[str, Any]:
    """Return the way down two trees: equal, with one key changed, and with one side wiped."""
    mine, equal, changed, wiped = (_tree() for _ in range(4))
    changed.update(CHANGED, hash_of(b"bread"))
    for i in range(KEYS):
        wiped.update(b"key:%d" % i, None)
    one = _way_down(mine, changed)
    lost = _way_down(mine, wiped)
    everything = lost["compared"][-1]
    return {
        "element": "trees",
        "chapter": "09_merkle",
        "task": "Change one of 10,000 keys. How many hashes must two replicas compare to find it?",
        "how": "Each card shows two hashes: n1's above n2's. One hash stands for the "
        f"{mine.fanout} below it. Click where they differ.",
        "keys": KEYS,
        "fanout": mine.fanout,
        "below": [
            *(f"{mine.fanout**level:,} hashes" for level in range(1, mine.levels + 1)),
            f"{KEYS:,} keys",
        ],
        "equal": {
            **_way_down(mine, equal),
            "said": [
                "The two top hashes are equal, so all 10,000 keys are equal. That took one hash. "
                "Now change a key."
            ],
        },
        "changed": {
            **one,
            "said": [
                "n2 has a new value for one key, so the top hashes differ. Click them to look below.",
                f"One of these {mine.fanout} differs. Forget the rest: each stands for about 625 keys.",
                "Again, one of 16 differs. The others are equal, and so is everything below them.",
                "These are the last hashes. Each stands for two or three keys.",
                f"Found: {CHANGED.decode()}. You compared {one['compared'][-1]} hashes, not 10,000 keys.",
            ],
        },
        "wiped": {
            "levels": lost["levels"][:2],
            "compared": [1, everything],
            "said": [
                "n2 lost its disk, so the top hashes differ. Click them to look below.",
                f"Everywhere. You'd compare all {everything:,} hashes, and then send all keys anyway. "
                "Here the tree saves nothing.",
            ],
        },
        "same": "These two are equal, so everything below them is too. Click where they differ.",
    }


def _tree() -> MerkleTree:
    tree = MerkleTree()
    for i in range(KEYS):
        tree.update(b"key:%d" % i, hash_of(b"milk"))
    return tree


def _way_down(mine: MerkleTree, theirs: MerkleTree) -> dict[str, Any]:
    """Follow an exchange of two trees.

    Return the hashes of both at each level (where many differ, those of the first bucket), how many it has
    compared so far, and the keys of the leaf bucket in which it ends.
    """
    walk, levels, compared = Walk(mine), [], [0]
    while walk.asking:
        asked = [(mine.hash(walk.level, bucket), theirs.hash(walk.level, bucket)) for bucket in walk.asking]
        levels.append([[_short(one), _short(other)] for one, other in asked[: mine.fanout]])
        compared.append(compared[-1] + len(asked))
        walk.heard([other for _, other in asked])
    found: list[list[str]] = []
    if len(walk.leaves) == 1:
        one, other = mine.entries(walk.leaves[0]), theirs.entries(walk.leaves[0])
        differing = differing_keys(one, other)
        found = [[key.decode(), "differs" if key in differing else "equal"] for key, _ in one]
    return {"levels": levels, "keys": found, "compared": compared[1:]}


def _short(digest: Digest) -> str:
    return digest.hex()[:SHOWN] if any(digest) else "none"
