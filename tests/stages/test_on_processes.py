"""Test the behaviors of all stages again on real processes: they must do the same as in the simulator.

Processes take long to start, so all behaviors of a stage run one after the other on one cluster. Four are
only tested in the simulator. The time to live needs tenths of a second, which a busy machine misses. The byte
budget and the loss of a zone need their own cluster (tests/world/test_contract.py kills a zone of processes).
The truth of outcomes takes 60 partitions, and half a second after each.
"""

from __future__ import annotations

from itertools import permutations

import pytest

from kvlab.config import ClusterConfig
from kvlab.stages import STAGES, Stage
from kvlab.world.world import World
from tests.helpers.worlds import run_in, until
from tests.stages.behaviors import behaviors_of, stage_id

pytestmark = pytest.mark.processes


async def emptied(world: World) -> None:
    """Bring the cluster back to its start: all nodes are up and known to be up, and there are no keys."""
    for node in world.nodes:
        if node not in world.up():
            await world.restart(node)

    async def all_are_alive() -> bool:
        pairs = permutations(world.up(), 2) if world.stage.watches else ()
        return all([await world.belief(node, other) == "alive" for node, other in pairs])

    await until(world, all_are_alive)
    for node in world.up():
        for key in await world.keys(node):
            await world.delete(key)

    async def nothing_is_left() -> bool:
        return not any([await world.keys(node) for node in world.up()])

    await until(world, nothing_is_left)


@pytest.mark.corpus
@pytest.mark.parametrize("stage", STAGES, ids=stage_id)
def test_a_stage_has_its_behaviors_on_processes(stage: Stage) -> None:
    async def body(world: World) -> None:
        for behavior in behaviors_of(stage):
            await emptied(world)
            await behavior(world)

    timeout_ms = 500 if stage.number == 4 else 2000  # stage 4 waits for the dead, read after read
    run_in("process", ClusterConfig(stage=stage.number, timeout_ms=timeout_ms), body)
