"""Look into the Merkle trees of a simulated cluster: does an exchange find what differs, and nothing else?

Convergence can't tell. Reads, hints and the exchange in the other direction make up for a tree that misses a
key, and a tree that compares too much is only slow. So each node does one exchange with each peer, with its
own code, but on a wire that takes no time and repairs nothing. The two stores say what it should have found.
"""

from __future__ import annotations

from collections.abc import Callable
from copy import copy
from itertools import permutations
from typing import Any, cast

from kvlab.copies import Key
from kvlab.core.merkle import DIGEST_BYTES, Digest, digest_of
from kvlab.errors import Busy, RingMoved
from kvlab.messages import Entries, Hashes, KeyRange, NodeId, Swap, Swapped
from kvlab.services.anti_entropy import AntiEntropy, Replicas
from kvlab.stages.protocols import WithTrees
from kvlab.text.script_words import quoted
from kvlab.trace.events import Exchanged
from kvlab.world.sim import SimWorld


class _Mistake(Exception):
    """An exchange has gone wrong. The text says how."""


class _Wire:
    """The `Env` of one exchange. It ends the exchange as soon as that asks for more hashes than it needs."""

    def __init__(self, me: AntiEntropy, peer: AntiEntropy, hashes_needed: int) -> None:
        self.me, self.now_ms, self.handlers = me.env.me, me.env.now_ms, peer.handlers
        self.hashes_needed = hashes_needed
        self.hashes = self.levels = self.size = 0
        self.found: set[Key] = set()

    async def ask(self, peer: NodeId, request: Any) -> object:
        if isinstance(request, Swap):
            self.found.update(key for key, _ in request.copies)
            return Swapped(len(request.copies), (), ())
        answer = await self.handlers[type(request)](self.me, request)
        if isinstance(answer, Entries):
            self.size += sum(len(key) + len(digest) for key, digest in answer.entries)
        elif isinstance(answer, Hashes):
            self.levels, self.hashes = self.levels + 1, self.hashes + len(answer.hashes)
            self.size += DIGEST_BYTES * len(answer.hashes)
            if self.hashes > self.hashes_needed:
                raise _Mistake(f"asks for {self.hashes} hashes or more, but needs only {self.hashes_needed}")
        return answer

    def note(self, event: Callable[..., Exchanged], *fields: Any) -> None:
        """Compare the exchange's own report, from which the lab draws it, with what was on the wire."""
        told = event(0, self.me, *fields)
        if told.size != self.size:
            raise _Mistake(f"gets {self.size} bytes, and with digests of {DIGEST_BYTES} it'd be {told.size}")
        if len(told.walk) != self.levels:
            raise _Mistake(f"asks about {self.levels} levels, but says what differed at {len(told.walk)}")


async def wrong_exchange(world: SimWorld) -> str:
    """Describe the first exchange between two running nodes that goes wrong. "" if none does."""
    nodes = {node: cast("WithTrees", world.host(node).node).anti_entropy for node in world.up()}
    ready = {node: trees for node, trees in nodes.items() if trees.is_current()}
    held = {node: _digests(trees) for node, trees in ready.items()}
    for me, peer in permutations(ready, 2):
        for replicas in [replicas for replicas in ready[me].trees if peer in replicas]:
            mine, theirs = held[me].get(replicas, {}), held[peer].get(replicas, {})
            differing = {key for key, _ in mine.items() ^ theirs.items()}
            try:
                await _exchange(ready[me], ready[peer], replicas, differing)
            except Busy, RingMoved:
                continue  # they have different rings, so they would compare nothing
            except Exception as error:  # the trees may be the reader's
                what = (
                    str(error) if isinstance(error, _Mistake) else f"raises {type(error).__name__}: {error}"
                )
                keys = ", ".join(map(quoted, sorted(differing))) or "no key"
                return f"{me} and {peer} differ in {keys}. When {me} compares their trees, it {what}"
    return ""


def _digests(node: AntiEntropy) -> dict[Replicas, dict[Key, Digest]]:
    """Return what the node's store has in each range. Its trees have no part in that."""
    ranges: dict[Replicas, dict[Key, Digest]] = {}
    now_ms = node.env.now_ms()
    for key in node.store.keys(now_ms):
        if (held := node.store.peek(key, now_ms)) is not None:
            ranges.setdefault(node.replicas(key), {})[key] = digest_of(held)
    return ranges


async def _exchange(me: AntiEntropy, peer: AntiEntropy, replicas: Replicas, differing: set[Key]) -> None:
    """Raise _Mistake unless an exchange finds these keys, and goes down only to them."""
    tree = me.trees[replicas]
    leaves = [tree.bucket(key) for key in differing]
    above = sum(len({leaf // tree.fanout ** (up + 1) for leaf in leaves}) for up in range(tree.levels))
    wire = _Wire(me, peer, 1 + tree.fanout * above)
    on_the_wire: Any = copy(me)
    on_the_wire.env = wire
    await on_the_wire.exchange(peer.env.me, KeyRange(me.transfer.ring.epoch, replicas))
    if missed := differing - wire.found:
        raise _Mistake(f"misses {quoted(min(missed))}")
    if equal := wire.found - differing:
        raise _Mistake(f"wants to repair {quoted(min(equal))}")
