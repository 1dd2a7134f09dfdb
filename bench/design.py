"""The cost of a write to a design of your own.

A long `disk.log` is compared with an empty one, in the simulator.

The ABD example is compared with stage 5 with disks. ABD sends more messages for a write, so the figure is for
each message between nodes. Neither side waits for its disk. Both run in turn on real processes, which needs
redis-benchmark.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import AsyncExitStack
from pathlib import Path

from bench.figure import Figure, Ratio, divided, seconds
from bench.ports import missing_tools
from bench.write import PATIENCE_MS, cost_us
from kvlab import Cluster
from kvlab.config import ClusterConfig
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.script.parse import parse_line
from kvlab.script.session import ScriptSession
from kvlab.trace.events import AnyEvent, Sent
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import SimWorld

SIZES = (3, 5)
ROUNDS = 7
KEYS = 200
"""For the count of messages. With five nodes, that of stage 5 depends on the key."""
AT_MOST = 1.2
LONG_LOG = 5000
"""Entries, which all have the same frozen dataclass in them."""
LOG_WRITES = 100
LOG_AT_MOST = 2


def measure() -> Iterator[Figure]:
    long, empty = zip(*[(_append_us(LONG_LOG), _append_us(0)) for _ in range(ROUNDS)], strict=True)
    yield Ratio(f"CPU of a write, log of {LONG_LOG:,} / empty log", divided(long, empty), at_most=LOG_AT_MOST)
    yield Figure(f"a write to a log of {LONG_LOG:,}", long, "µs")
    if missing_tools("redis-benchmark"):
        return
    for nodes in SIZES:
        yield from _figures(nodes)


def _append_us(entries: int) -> float:
    """Return the microseconds of a write to a log that begins with so many entries."""
    with Cluster(Path(__file__).with_name("one_ballot.py"), nodes=1) as cluster:
        assert cluster.put("fill", str(entries)).ok

        def write() -> None:
            for number in range(LOG_WRITES):
                assert cluster.put(f"cart:{number}", "milk").ok

        took_s = seconds(write)
        assert cluster.get("length").value == str(entries + LOG_WRITES)
    return took_s / LOG_WRITES * 1e6


def _figures(nodes: int) -> Iterator[Figure]:
    configs = [
        ClusterConfig(stage=stage, nodes=nodes, durable=True, sync=False, timeout_ms=PATIENCE_MS)
        for stage in (declared(example("abd")), 5)
    ]
    abd, ours = asyncio.run(_measure(configs))
    of_abd, of_ours = map(_messages, configs)
    ratios = [a / of_abd / (b / of_ours) for a, b in zip(abd, ours, strict=True)]
    yield Ratio(f"CPU for each message, ABD / stage 5, {nodes} nodes", ratios, at_most=AT_MOST)
    yield Figure(f"a write of ABD, {of_abd:.1f} messages", abd, "µs")
    yield Figure(f"a write of stage 5 with disks, {of_ours:.1f} messages", ours, "µs")


def _messages(config: ClusterConfig) -> float:
    """Count the messages of an average write through n1, in the simulator."""
    world, events = SimWorld(config), list[AnyEvent]()
    world.watch(events.append)

    async def write() -> None:
        async with world:
            session = ScriptSession(world)
            for number in range(KEYS):
                await session.do(parse_line(f"put key:{number} value via n1"))
            await world.sleep(1)

    world.run(write())
    return len([event for event in events if isinstance(event, Sent) and event.op]) / KEYS


async def _measure(configs: list[ClusterConfig]) -> list[list[float]]:
    """Return the microseconds of a write on each cluster, round by round."""
    async with AsyncExitStack() as running:
        clusters = []
        for config in configs:
            world = await running.enter_async_context(ProcessWorld(config))
            nodes = [world.info(name) for name in world.members()]
            clusters.append((nodes[0].port, [node.pid for node in nodes]))
        every = [[cost_us(*cluster, number) for cluster in clusters] for number in range(1 + ROUNDS)]
    return [list(costs) for costs in zip(*every[1:], strict=True)]  # the first round warms up
