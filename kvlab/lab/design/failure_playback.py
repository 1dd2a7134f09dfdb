"""Play a run that has failed in the picture. Your own cluster waits in the meantime."""

from __future__ import annotations

import sys
from pathlib import Path

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.explain.explanation import Explanation
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.design.failure_stepper import FailureStepper
from kvlab.lab.drivers.base import Run
from kvlab.lab.drivers.event_log import EVENTS_MAX
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.picture.animation import SORT_S
from kvlab.script.parse import Scenario
from kvlab.script.run import play, together
from kvlab.text.textfile import read_text
from kvlab.world.sim import SimWorld


async def watch(
    runner: Runner, scenario: Scenario, config: ClusterConfig, why: Explanation | None
) -> FailureStepper | None:
    """Simulate the scenario on this cluster, up to its first failure. Then begin its film.

    With an explanation, the film ends at its last moment. The scenario's own `cluster` line doesn't count.
    `runner.come_back` ends the visit. Raises KvlabError if no node can start.
    """
    source = read_text(Path(stages.find(config.stage).file))
    driver = SimDriver(SimWorld(config))
    driver.timeline.limit = sys.maxsize  # keep the whole run: the cause may be at its start
    driver.run.clients = why.clients if why else {}

    async def script(run: Run[SimWorld]) -> int:
        await run.start()
        since = run.timeline.end
        async for _ in play(
            together(scenario.lines),
            lambda line: run.session.do(line.command, line.number),
            past_undecided=True,
        ):
            pass
        return since

    since = await driver.run_at_once(script)
    driver.timeline.limit = driver.timeline.end + EVENTS_MAX
    await runner.visit(driver, since)
    if why is None or not why.moments:
        return None
    walk = FailureStepper(runner, why, source)
    runner.player.show(driver, since)
    runner.player.film.advance(SORT_S)  # it's busy from the first frame on
    return walk
