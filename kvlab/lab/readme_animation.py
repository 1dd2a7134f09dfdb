"""Film the lab on real processes, for the README: `make generated-movie`.

Next to the film, it writes a still picture from three other tours.
"""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Sequence
from pathlib import Path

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

STAGE, SIZE = 4, (80, 24)
KEYS = ("enter", "enter", "enter", "enter", "p")
"""The first steps of the tour write, walk around the ring, kill and read. Then p cuts the network."""
TITLE = "The lab: Ann writes milk to three of five servers. One is killed, and she still reads her milk."
STILLS = {
    "ring": (3, 3, "The lab: a cart walks along the ring to the next token."),
    "gossip": (7, 3, "The lab: each server knows another one's last heartbeat, and how old it is."),
    "trees": (9, 7, "The lab: two replicas go down their trees to the one hash that differs."),
}
"""By name: a stage, how often to press Enter, and the title."""
FRAME_S = 0.1
READ_S = 2.5
"""Seconds to read the sentence after each key."""


async def scenes_of(driver: Driver, keys: Sequence[str]) -> list[list[Canvas]]:
    """Press these keys in a lab without a window. Return the frames that follow each one."""
    tasks = asyncio.TaskGroup()
    controls = Controls(Runner(driver), Theme(), tasks.create_task)
    runner, scenes = controls.runner, list[list[Canvas]]()
    controls.size = SIZE
    try:
        async with tasks:
            await runner.start()
            for key in keys:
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


def still(name: str) -> str:
    """Return the SVG of one moment of a tour, in the simulator."""
    stage, presses, title = STILLS[name]
    scenes = asyncio.run(scenes_of(SimDriver(SimWorld(default_config(stage))), ["enter"] * presses))
    return svg.animated(scenes[-1][-1:], FRAME_S, still=0, title=title)


if __name__ == "__main__":
    path = Path(sys.argv[1] if sys.argv[1:] else "docs/assets/images/lab.svg")
    path.write_text(movie(LiveDriver(ProcessWorld(default_config(STAGE)))), encoding="utf-8")
    print(f"{path}: {path.stat().st_size // 1000} KB")
    for name in STILLS:
        path.with_stem(f"{path.stem}-{name}").write_text(still(name), encoding="utf-8")
