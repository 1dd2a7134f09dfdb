"""Let the reader place three copies of Ann's cart on the ring, and then kill two servers. Chapter 4."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations
from typing import Any

from kvlab.core.hashing import RING_SIZE, token
from kvlab.core.placement import Placement
from kvlab.core.ring import Ring
from kvlab.errors import listed
from kvlab.messages import Member, NodeId, RingSpec

KEY = b"cart:42"
COPIES = 3
SERVERS, VNODES = 5, 8
CLICKABLE = 5
"""Tokens after the key that the reader can choose from."""


def begin() -> dict[str, Any]:
    """Return the ring, and what to say about each choice of tokens and of dead servers."""
    servers = [NodeId(f"n{i + 1}") for i in range(SERVERS)]
    ring = Ring(RingSpec(1, tuple(map(Member, servers)), VNODES))
    slot, tokens = ring.slot(KEY), ring.tokens()
    walk = [tokens[(slot + i) % len(tokens)] for i in range(len(tokens))]
    owners = [node for _, node in walk]
    naive, rule = owners[:COPIES], Placement(ring, COPIES).replicas(KEY)
    return {
        "element": "copies",
        "chapter": "04_replication",
        "task": "Place three copies of Ann's cart. Can two dead servers lose it?",
        "how": "Each color is a server. Click the next three tokens, clockwise from the cart.",
        "servers": servers,
        # Where each token is, clockwise from the cart, as a part of the whole circle.
        "tokens": [[round((point - token(KEY)) % RING_SIZE / RING_SIZE, 5), node] for point, node in walk],
        "clickable": CLICKABLE,
        "naive": naive,
        "rule": rule,
        "steps": [
            f"Ann's cart is at the top. The next token clockwise belongs to {owners[0]}: click it.",
            f"{owners[0]} has the first copy. Where does the second one go?",
            f"{owners[1]} has the second copy. One more.",
        ],
        "too_far": "There's a token before that one. Don't skip it: take the next.",
        "placed": {
            "naive": "Three tokens, three copies. Now kill two servers: click them below.",
            "rule": f"The store's rule skips {naive[2]}'s second token: {naive[2]} has a copy already. "
            f"The third copy goes to {rule[2]}. Now kill any two servers.",
        },
        "killed": {
            "naive": _after_deaths(naive, servers),
            "rule": _after_deaths(rule, servers),
        },
        "enough": "Two dead servers are enough for one night. Restart one of them first.",
    }


def _after_deaths(copies: Sequence[NodeId], servers: Sequence[NodeId]) -> dict[str, str]:
    """Return what to say for each one or two dead servers, by their names."""
    return {
        " ".join(down): f"{listed(down)} {verb} dead. {_what_is_left(copies, down)}"
        for count, verb in ((1, "is"), (2, "are"))
        for down in combinations(servers, count)
    }


def _what_is_left(copies: Sequence[NodeId], down: Sequence[NodeId]) -> str:
    left = sorted(set(copies) - set(down))
    if not left:
        twice = next(node for node in copies if copies.count(node) > 1)
        return f"Ann's cart is lost: {twice} had two of the three copies. Now let the store place them."
    kept = f"{listed(left)} still {'has' if len(left) == 1 else 'have'} Ann's cart."
    if len(down) == 1:
        return f"{kept} Kill one more."
    if len(set(copies)) == len(copies):
        return f"{kept} It survives any two deaths."
    return f"Ann's cart is still on {listed(left)}. Can you find two that lose it?"
