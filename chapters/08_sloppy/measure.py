"""Chapter 8's experiment: how many keys can you still write while more and more of twelve nodes are dead?

Twelve simulated nodes, with N=3 and W=2. We kill them one by one. Each time, we wait until all others know,
and then write some new keys: in one cluster only to the replicas (`hints=off`), in another with stand-ins.

Theory, without stand-ins: k of n nodes are dead, and a key's replicas can be any three of the n. Of the C(n,
3) combinations, two or three replicas are up in C(n-k, 3) + k C(n-k, 2). With stand-ins, every write works
as long as two nodes are up.
"""

from __future__ import annotations

from collections.abc import Callable
from math import comb
from random import Random

from kvlab.config import ClusterConfig
from kvlab.course.measuring import Table
from kvlab.errors import Outcome
from kvlab.world.sim import SimWorld

NODES, N, W = 12, 3, 2
AWAY = (0, 1, 2, 4, 6, 8, 9, 10)
WRITES = 150  # to each cluster, for each number of nodes that are dead
CLIENT = "n1"


def theory(away: int) -> float:
    up = NODES - away
    return (comb(up, 3) + away * comb(up, 2)) / comb(NODES, N)


def written(stand_ins: bool, away: tuple[int, ...], seed: int) -> list[float]:
    """Return the share of writes that are acknowledged, for each number of nodes that are dead."""
    config = ClusterConfig(
        stage=8, nodes=NODES, n=N, w=W, vnodes=64, hints=stand_ins, timeout_ms=100, seed=seed,
        gossip_ms=500, suspect_ms=2500, fail_ms=5000,
    )  # fmt: skip
    world = SimWorld(config)

    async def main() -> list[float]:
        shares = []
        async with world:
            victims = [node for node in world.members() if node != CLIENT]
            Random(seed).shuffle(victims)
            for at in away:
                while len(world.up()) > NODES - at:
                    await world.kill(victims.pop())
                await world.sleep(8)  # until all others know
                results = [await world.put(b"%d/%d" % (at, i), b"v", via=CLIENT) for i in range(WRITES)]
                shares.append(sum(result.outcome is Outcome.OK for result in results) / WRITES)
        return shares

    return world.run(main())


def measure(quick: bool, tell: Callable[[str], None]) -> Table:
    away, clusters = ((0, 4, 10), 1) if quick else (AWAY, 4)
    strict, sloppy = [0.0] * len(away), [0.0] * len(away)
    for seed in range(1, clusters + 1):
        tell(f"cluster {seed} of {clusters}")
        for sums, stand_ins in ((strict, False), (sloppy, True)):
            for i, share in enumerate(written(stand_ins, away, seed)):
                sums[i] += share / clusters
    return Table(
        title=f"Writes acknowledged with W={W} of N={N} on {NODES} nodes, {clusters * WRITES} writes each",
        columns=("nodes down", "without stand-ins", "theory", "with stand-ins"),
        rows=tuple(
            (k, round(a, 3), round(theory(k), 3), round(b, 3))
            for k, a, b in zip(away, strict, sloppy, strict=True)
        ),
        measured="without stand-ins",
        theory="theory",
        unit="share of writes",
        note=(
            "With four nodes dead and no stand-ins, you can't write a quarter of all keys. With stand-ins, "
            "two nodes of twelve are enough. The table doesn't show the price: a read may miss such a write."
        ),
    )
