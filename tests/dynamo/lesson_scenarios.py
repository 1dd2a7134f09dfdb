"""Run a bad day of the lesson on a design."""

from kvlab.design.examples import day_text
from kvlab.script.run import config_of, run_scenario
from kvlab.script.validate import validated
from kvlab.world.sim import SimWorld


def scenario_of(day, design):
    return validated(day_text(day, design.name), f"day {day}", folder=design.parent)


def failure_of(day, design, seed=None):
    """Return why the day fails, or None."""
    scenario = scenario_of(day, design)
    world = SimWorld(config_of(scenario, seed))

    async def run():
        async with world:
            return await run_scenario(scenario, world)

    failure = world.run(run()).failure
    assert not world.crash
    return failure
