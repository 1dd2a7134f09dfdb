"""Write a design, search for its first failure, and run that again."""

from pathlib import Path

from kvlab.design.loader import declared
from kvlab.fuzz.search import hurried, search
from kvlab.script.run import run_scenario
from kvlab.script.validate import validated
from kvlab.world.sim import SimWorld

REAL = Path(__file__).parents[1] / "real_bugs"

SOLO = """import kvlab

class Solo(kvlab.Node):
    survives = []
    async def put(self, key, value):
        await self.call("n1", self.keep, key, value)
    async def get(self, key):
        return await self.call("n1", self.read, key)
    async def keep(self, key, value):
        self.store[key] = value
    async def read(self, key):
        return self.store.get(key)

class Mine(Solo):
"""


def written(tmp_path, text):
    (path := tmp_path / "mine.py").write_text(text, encoding="utf-8")
    return path


def history_of(text):
    scenario = validated(text)
    world = SimWorld(scenario.cluster.config())

    async def main():
        async with world:
            return await run_scenario(scenario, world)

    return world.run(main())


def first_failure(path, seeds=range(1, 60)):
    return next(run for run in search(hurried(declared(path)), seeds) if run.failed)
