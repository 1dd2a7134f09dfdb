"""Play lines on a simulated cluster, and look at the frames of its film."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from kvlab.cli.options import config_of
from kvlab.config_check import checked
from kvlab.errors import KvlabError
from kvlab.lab import diagrams
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.scene import Scene, scene_of
from kvlab.script.parse import parse_line
from kvlab.trace.cluster_state import Model
from kvlab.world.sim import SimWorld

FRAME_S = 0.25
SMALL = (80, 19)
"""What a terminal of 80x24 leaves for the picture."""


def filmed(
    stage: int,
    *lines: str,
    each_frame: Callable[[Scene], object] = lambda _: None,
    careless: bool = False,
    **options: object,
) -> tuple[Film, SimDriver]:
    """Do each line, and watch its film to the end. `careless`: a line may be refused."""

    async def run() -> tuple[Film, SimDriver]:
        driver = SimDriver(SimWorld(checked(config_of(stage, **{"vnodes": 8, **options}))))
        await driver.start()
        film = Film(Model(driver.config))
        for line in lines:
            done, frames = driver.do(parse_line(line)), 0
            while frames < 2 or film.busy or not done.done():
                driver.world.run_to(driver.world.at_ms() + FRAME_S * 1000)
                await asyncio.sleep(0)
                film.read(driver.timeline, driver.timeline.end)
                film.advance(FRAME_S)
                each_frame(scene_of(film))
                frames += 1
            if not (careless and isinstance(done.exception(), KvlabError)):
                done.result()
        film.skip()
        await driver.close()
        return film, driver

    return asyncio.run(run())


def painted(scene: Scene, size: tuple[int, int] = SMALL, theme: Theme | None = None, **how: bool) -> Canvas:
    canvas = Canvas(size, theme or Theme())
    diagrams.draw(canvas, scene, **how)
    return canvas


def drawn(film: Film, size: tuple[int, int] = SMALL, theme: Theme | None = None) -> str:
    """Return the film's frame as text."""
    return "\n".join(painted(scene_of(film), size, theme).text())


def picture(stage: int, *lines: str, size: tuple[int, int] = SMALL, **options: object) -> str:
    """Return the last frame after these lines, as text."""
    return "\n".join(painted(scene_of(filmed(stage, *lines, **options)[0]), size).text())


def frames(stage: int, *lines: str, **options: object) -> list[str]:
    seen: list[str] = []
    filmed(stage, *lines, each_frame=lambda scene: seen.append("\n".join(painted(scene).text())), **options)
    return seen
