"""Film the lab on real processes, for the README: `make generated-movie`.

Next to the film, it writes slides of a reader's database, from four chapters.
"""

from __future__ import annotations

import asyncio
import shutil
import sys
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from kvlab.course.mydb.step import mydb
from kvlab.design.loader import declared
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.defaults import default_config
from kvlab.lab.drawing import svg
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.base import Driver
from kvlab.lab.drivers.live import LiveDriver
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.input_controller import Controls
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import SimWorld

STAGE, SIZE = 8, (80, 24)
KEYS = ("enter", "k 3", "g", "p", "O w", "c w", "h", "g")
"""Each scene's keys: write, kill, read, cut, a write on each side of the cut, and a read after it."""
TITLE = "The lab: Ann's milk survives a dead server. During a cut, Ann and Ben each write on their own side."
SLIDES = {5: 3, 3: 2, 7: 2, 9: 4}
"""By chapter: how often to press Enter. The quorum is first, because the README has just shown its report."""
SLIDES_TITLE = "The lab draws your own database: its quorums, its ring, its gossip and its repairs."
SLIDE_S = 6
FRAME_S = 0.1
READ_S = 2.5
"""Seconds to read the sentence after each scene."""


async def scenes_of(driver: Driver, keys: Sequence[str]) -> list[list[Canvas]]:
    """Press these keys in a lab without a window. Return the frames that follow each scene."""
    tasks = asyncio.TaskGroup()
    controls = Controls(Runner(driver), Theme(), tasks.create_task)
    runner, scenes = controls.runner, list[list[Canvas]]()
    controls.size = SIZE
    try:
        async with tasks:
            await runner.start()
            for scene in keys:
                for key in scene.split():
                    controls.press(key)
                scenes.append([])
                quiet_s = 0.0
                while quiet_s < READ_S:
                    await asyncio.sleep(FRAME_S if driver.mode == "live" else 0)
                    runner.tick(FRAME_S)
                    scenes[-1].append(controls.draw())
                    quiet_s = 0.0 if runner.player.playing or controls.touring.busy else quiet_s + FRAME_S
    finally:
        await runner.close()
    return scenes


def movie(driver: Driver) -> str:
    """Return the SVG of a run on this driver. Without motion, it shows the end of the first write."""
    scenes = asyncio.run(scenes_of(driver, KEYS))
    frames = [frame for scene in scenes for frame in scene]
    return svg.animated(frames, FRAME_S, still=len(scenes[0]) - 1, title=TITLE)


def slide(chapter: int) -> Canvas:
    """Return one moment of a chapter's bad day, with our solution under the name of the reader's file."""
    with TemporaryDirectory() as folder:
        file = shutil.copyfile(mydb(chapter).solution_file, Path(folder, mydb(chapter).piece))
        driver = SimDriver(SimWorld(default_config(declared(file))))
        return asyncio.run(scenes_of(driver, ["enter"] * SLIDES[chapter]))[-1][-1]


def slides() -> str:
    """Return the SVG that shows each slide in turn. Without motion, it shows the first one."""
    return svg.animated([slide(chapter) for chapter in SLIDES], SLIDE_S, still=0, title=SLIDES_TITLE)


if __name__ == "__main__":
    path = Path(sys.argv[1] if sys.argv[1:] else "docs/assets/images/lab.svg")
    path.write_text(movie(LiveDriver(ProcessWorld(default_config(STAGE)))), encoding="utf-8")
    print(f"{path}: {path.stat().st_size // 1000} KB")
    path.with_stem(f"{path.stem}-mydb").write_text(slides(), encoding="utf-8")
