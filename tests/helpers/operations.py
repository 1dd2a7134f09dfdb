"""What many tests do: run a simulated cluster, write and read, and look at what the replicas store."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from typing import Any

from kvlab.config import ClusterConfig
from kvlab.errors import Outcome
from kvlab.messages import NodeId
from kvlab.stages import Stage
from kvlab.world.control_messages import Result
from kvlab.world.sim import SimWorld
from kvlab.world.world import World
from tests.helpers.worlds import until


def live(stage: Stage | int, body: Callable[[SimWorld], Awaitable[None]], **config: Any) -> None:
    number = stage if isinstance(stage, int) else stage.number
    world = SimWorld(ClusterConfig(**{"stage": number, "timeout_ms": 100, **config}))

    async def main() -> None:
        async with world:
            await body(world)

    world.run(main())


async def settled(world: World) -> None:
    """Wait until no message is in flight: a quorum doesn't wait for the last replica."""
    await world.sleep(world.config.timeout_ms / 1000)


async def agree(world: World, key: bytes, *values: bytes) -> None:
    """Check that all replicas of the key soon have the same values. If `values` are given, check for these.

    A quorum doesn't wait for the last replica, so this waits up to one timeout.
    """

    async def all_have_them() -> bool:
        held = {frozenset(found) for found in (await replicas_hold(world, key)).values()}
        return len(held) == 1 and (not values or held == {frozenset(values)})

    await until(world, all_have_them, limit_s=world.config.timeout_ms / 1000)


async def replicas_hold(world: World, key: bytes) -> dict[NodeId, tuple[bytes, ...]]:
    """Return the values on each replica of the key that is up."""
    return {node: await world.peek(node, key) for node in await world.replicas(key) if node in world.up()}


def ok(result: Result) -> tuple[bytes, ...]:
    assert result.outcome is Outcome.OK, result
    return result.values


async def put_seen(world: World, key: bytes, value: bytes, via: NodeId) -> Result:
    """Read the key, then write it. From stage 6 on, a write without a read would be a sibling."""
    return await world.put(key, value, via=via, context=(await world.get(key, via=via)).context)


async def placed(world: World, key: bytes = b"k") -> tuple[NodeId, NodeId, NodeId, NodeId]:
    """Return the key's three replicas, and a node that isn't one."""
    one, two, three = await world.replicas(key)
    return one, two, three, next(node for node in world.up() if node not in (one, two, three))


async def say(client: Any, *words: str | bytes) -> Any:
    """Send one of kvlab's own commands. redis-py has no methods for them."""
    return await client.execute_command(*words)
