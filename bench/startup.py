"""How long it takes until a cluster of five processes is ready, compared with five of the bare program."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator

from bench.figure import Figure, Ratio, divided
from bench.write import NODES, bare_cluster
from kvlab.config import ClusterConfig
from kvlab.world.process.supervisor import ProcessWorld

ROUNDS = 5
AT_MOST = 2


def measure() -> Iterator[Figure]:
    ours, bare = zip(*[(asyncio.run(_once()), _bare_once()) for _ in range(ROUNDS)], strict=True)
    yield Ratio("start of five nodes, stage 4 / bare", divided(ours, bare), at_most=AT_MOST)
    yield Figure("five nodes of stage 4, from nothing to ready", ours, "s")


async def _once() -> float:
    started = time.monotonic()
    async with ProcessWorld(ClusterConfig(stage=4, nodes=NODES)):
        return time.monotonic() - started


def _bare_once() -> float:
    started = time.monotonic()
    with bare_cluster(5):  # it starts in the same way for each stage
        return time.monotonic() - started
