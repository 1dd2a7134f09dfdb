"""Show how three servers share the ring, with one token each or with many. Chapter 3."""

from __future__ import annotations

from typing import Any

from kvlab.core.hashing import RING_SIZE
from kvlab.core.ring import Ring
from kvlab.facts.ring import place_of, walk_of
from kvlab.messages import Member, NodeId, RingSpec

KEY = b"cart:42"
SERVERS = 3
CHOICES = (1, 2, 4, 8, 16, 32, 64)


def begin() -> dict[str, Any]:
    """Return one ring for each position of the slider."""
    return {
        "element": "tokens",
        "chapter": "03_ring",
        "task": "With one token each, n1 does most of the work. How many make it fair?",
        "how": "A key walks clockwise to the next token. Each color is a server. Drag the slider up.",
        "rings": [_ring(vnodes) for vnodes in CHOICES],
    }


def _ring(vnodes: int) -> dict[str, Any]:
    spec = RingSpec(1, tuple(Member(NodeId(f"n{i + 1}")) for i in range(SERVERS)), vnodes)
    ring, (stop,) = Ring(spec), walk_of(spec, KEY, 1)
    shares = ring.shares()
    largest, smallest = max(shares, key=shares.__getitem__), min(shares, key=shares.__getitem__)
    each = "token" if vnodes == 1 else "tokens"
    said = (
        f"With {vnodes} {each} per server, {largest} owns {shares[largest]:.0%} of the ring, "
        f"and {smallest} owns {shares[smallest]:.0%}."
    )
    if vnodes == CHOICES[-1]:
        said += " That's nearly fair."
    elif vnodes == 1:
        said += f" So {largest} does most of the work. Give each of them more tokens."
    return {
        "vnodes": vnodes,
        "tokens": [[round(point / RING_SIZE, 5), node] for point, node in ring.tokens()],
        "shares": {node: round(100 * share) for node, share in shares.items()},
        "walk": {
            "key": KEY.decode(),
            "from": round(place_of(KEY), 5),
            "to": round(stop.place, 5),
            "node": stop.node,
        },
        "said": said,
    }
