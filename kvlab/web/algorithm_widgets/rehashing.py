"""Count the keys that move when a server joins: with `hash % n`, and on the ring. Chapter 3."""

from __future__ import annotations

from itertools import pairwise
from typing import Any

from kvlab.core.hashing import token
from kvlab.core.ring import Ring, joined
from kvlab.messages import Member, NodeId, RingSpec

KEYS = 10_000
SERVERS, SERVERS_MAX = 4, 8
VNODES = 64


def begin() -> dict[str, Any]:
    """Return the server of each key, for 4 to 8 servers and both ways. Keys are in hash order."""
    keys = sorted((b"key:%d" % i for i in range(KEYS)), key=token)
    spec = RingSpec(1, tuple(Member(NodeId(f"n{i + 1}")) for i in range(SERVERS)), VNODES)
    mod, ring = [], []
    for n in range(SERVERS, SERVERS_MAX + 1):
        spec = joined(spec, Member(NodeId(f"n{n}")))
        circle = Ring(spec)
        mod.append("".join(str(token(key) % n + 1) for key in keys))
        ring.append("".join(circle.owner(key)[1:] for key in keys))
    ways = [
        _way("hash % n", mod, "Only the gray ones stayed. Is there a better way?"),
        _way("ring", ring, "The gray ones stayed where they were."),
    ]
    return {
        "element": "keys",
        "chapter": "03_ring",
        "task": "Add a server. How many of 10,000 keys have to move?",
        "how": "Each dot is a key, in the color of its server. Plum chooses servers with hash % n.",
        "keys": KEYS,
        "servers": SERVERS,
        "ways": ways,
        "both": [_both(added, *ways) for added in range(SERVERS_MAX - SERVERS + 1)],
    }


def _way(name: str, owners: list[str], remark: str) -> dict[str, Any]:
    """Describe one way to divide the keys: their servers, and how many move at each step."""
    said = [
        f"Plum has {SERVERS} servers, and each stores about {KEYS // SERVERS:,} keys. You add one more. "
        "How many keys have to move? Guess first."
    ]
    moved = [0]
    for before, now in pairwise(owners):
        new = str(SERVERS + len(said))
        gone = [owner for owner, old in zip(now, before, strict=True) if owner != old]
        where = f"{len(gone):,} keys moved, all of them to n{new}"
        if set(gone) != {new}:
            where = f"{len(gone):,} keys moved to another server"
        said.append(f"n{new} joined, and {where}. {remark}")
        moved.append(len(gone))
    return {"name": name, "owners": owners, "moved": moved, "said": said}


def _both(added: int, one: dict[str, Any], other: dict[str, Any]) -> str:
    """Compare both ways after this many new servers."""
    return (
        f"n{SERVERS + added} joined. With {one['name']}, {one['moved'][added]:,} keys moved. "
        f"On the ring, {other['moved'][added]:,}."
    )
