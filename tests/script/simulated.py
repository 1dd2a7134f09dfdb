"""Run the text of a scenario in the simulator."""

from kvlab.script.run import config_of, run_scenario
from kvlab.script.validate import validated
from kvlab.world.sim import SimWorld


def run(text, watched=None):
    scenario = validated(text)
    world = SimWorld(config_of(scenario))
    if watched is not None:
        world.watch(watched.append)

    async def main():
        async with world:
            return await run_scenario(scenario, world)

    return world.run(main())
