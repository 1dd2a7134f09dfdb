"""Does the cost grow no faster than the work? Each figure is the cost of ten times the work, by ten."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from functools import partial
from pathlib import Path

from bench.figure import Figure, Ratio, seconds
from kvlab.check.history import Operation
from kvlab.check.linearizability import linearizable
from kvlab.config import ClusterConfig
from kvlab.lab.drivers.replay import ReplayDriver
from kvlab.script.run import run_scenario
from kvlab.script.validate import validated
from kvlab.trace.recording import Recorder, Recording
from kvlab.world.sim import SimWorld

USUAL = 500
"""Lines of a long scenario that a person writes."""


def measure() -> Iterator[Figure]:
    with tempfile.TemporaryDirectory() as folder:
        small, large = (_Work(Path(folder), count) for count in (USUAL, 10 * USUAL))
        for what, do in (
            ("read a scenario", _Work.read),
            ("open a recording", _Work.open),
            ("check", _Work.check),
        ):
            runs = [seconds(partial(do, large)) / seconds(partial(do, small)) / 10 for _ in range(5)]
            yield Ratio(f"{what} that is ten times as long, cost by length", runs, at_most=1.5)


class _Work:
    """A scenario of so many lines, the recording of its run, and what clients saw."""

    def __init__(self, folder: Path, count: int) -> None:
        lines = (f"put k{i % 97} v{i}" if i % 2 else f"get k{i % 97}" for i in range(count))
        self.scenario = "\n".join(("cluster stage=5", *lines))
        self.recording = folder / f"{count}.kvlab"
        world = SimWorld(ClusterConfig(stage=5))
        with Recorder(self.recording, world.config, "sim") as record:
            world.watch(record)
            self.history = world.run(self._run(world))

    async def _run(self, world: SimWorld) -> tuple[Operation, ...]:
        async with world:
            return (await run_scenario(validated(self.scenario), world)).history

    def read(self) -> object:
        return validated(self.scenario)

    def open(self) -> object:
        return ReplayDriver(Recording(self.recording))

    def check(self) -> object:
        return linearizable(self.history)
