"""Grade a piece as a student's is graded."""

from __future__ import annotations

from pathlib import Path

from kvlab.course.projects.project import Project
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Verdict
from kvlab.script.parse import parse
from kvlab.script.run import config_of, run_scenario
from kvlab.world.sim import SimWorld


def graded(project: Project, piece: Path, seed: int = 1) -> Verdict:
    """Run all checks. Naming them leaves out the design's figures, which are no part of a grade."""
    return DesignChecker(project, piece, CheckOptions(seed=seed, only=project.check_names)).verdict()


def fails_again(text: str) -> bool:
    """Run a failure's scenario by itself, from the folder of its design."""
    scenario = parse(text)
    world = SimWorld(config_of(scenario))

    async def replay() -> bool:
        async with world:
            return not (await run_scenario(scenario, world)).holds

    return world.run(replay())
