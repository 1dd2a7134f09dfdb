"""Fault schedules that leave small differences between replicas, to test their Merkle trees.

When a run is over, all replicas are equal, and its few keys are in different buckets. Such trees have little
to get wrong. So after all other checks, some runs let one replica differ in ways that are easy to miss.
"""

from __future__ import annotations

from functools import cache
from itertools import count
from random import Random

from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.core.merkle import MerkleTree
from kvlab.core.placement import Placement
from kvlab.core.ring import Ring
from kvlab.messages import NodeId, RingSpec
from kvlab.promises import TREES
from kvlab.script.commands import At, Check, Command, Kill, Lose, Put, Restart, Skew
from kvlab.script.noderef import NodeName


def drill(config: ClusterConfig, random: Random) -> tuple[Command, ...]:
    """Draw a drill. Its lines have times, so those for a node that has died or left are skipped."""
    (twin, other_twin, mortal, missed), replicas = _keys(
        RingSpec(0, config.members(), config.vnodes), config.n
    )
    odd, via = map(NodeName, random.sample(replicas, 2))

    def puts(ms: int, *keys: Key, ttl: int | None = None) -> list[At]:
        return [At(ms, Put(key, b"same", via, ttl=ttl, name=f"{key.decode()}_{ms}")) for key in keys]

    return (
        *(At(0, Kill(odd)), At(1, Restart(odd))),  # its new trees have never had the keys that were reaped
        *puts(50, twin, other_twin),  # each replica gets them in its own order
        At(60, Skew(odd, 5000)),
        *puts(60, mortal, ttl=1000),  # it expires at once on one replica
        Check(TREES),
        At(0, Lose(odd, None, 100.0)),
        *puts(1, twin, other_twin, missed),  # the twins get the same values, and only another history
        Check(TREES),
    )


@cache
def _keys(ring: RingSpec, n: int) -> tuple[list[Key], list[NodeId]]:
    """Return four keys with the same replicas, and those. The first two also have the same leaf bucket."""
    placement, tree = Placement(Ring(ring), n), MerkleTree()
    ranges: dict[tuple[NodeId, ...], dict[int, Key]] = {}
    for number in count():
        key = b"t%d" % number
        replicas = sorted(placement.replicas(key))
        by_leaf = ranges.setdefault(tuple(replicas), {})
        twin = by_leaf.setdefault(tree.bucket(key), key)
        if twin != key and len(by_leaf) > 2:
            break
    return [twin, key, *[other for other in by_leaf.values() if other != twin][:2]], replicas
