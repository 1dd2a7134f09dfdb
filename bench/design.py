"""The cost of a design of your own: a write of the ABD example, compared with one of stage 5 with disks.

ABD sends more messages for a write, so the figure is for each message between nodes. Neither side waits for
its disk. Both run in turn on real processes. Needs redis-benchmark.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import AsyncExitStack

from bench.figure import Figure
from bench.ports import missing_tools
from bench.write import PATIENCE_MS, cost_us
from kvlab.config import ClusterConfig
from kvlab.own.declaring import declared
from kvlab.own.examples import example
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


def measure() -> Iterator[Figure]:
    if missing_tools("redis-benchmark"):
        return
    for nodes in SIZES:
        yield from _figures(nodes)


def _figures(nodes: int) -> Iterator[Figure]:
    configs = [
        ClusterConfig(stage=stage, nodes=nodes, durable=True, sync=False, timeout_ms=PATIENCE_MS)
        for stage in (declared(example("abd")), 5)
    ]
    abd, ours = asyncio.run(_measure(configs))
    of_abd, of_ours = map(_messages, configs)
    ratios = [a / of_abd / (b / of_ours) for a, b in zip(abd, ours, strict=True)]
    yield Figure(
        f"CPU for each message, ABD / stage 5, {nodes} nodes", ratios, "ratio", AT_MOST, at_most=True
    )
    yield Figure(f"a write of ABD, {of_abd:.1f} messages", abd, "µs", 0)
    yield Figure(f"a write of stage 5 with disks, {of_ours:.1f} messages", ours, "µs", 0)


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
