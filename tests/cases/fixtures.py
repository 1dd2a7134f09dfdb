"""A workspace, a repair of one of our cases, and a teacher's small case."""

import shlex
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from tests.cases.repairs import RIGHT, repaired

CACHE = find_exercise("stale-cache")
REPAIR = repaired("stale-cache", RIGHT["stale-cache"]["counts the forgets"])

SEATS = '''
title = "Seats"
piece = "seats.py"
starter = "seats.py"
promises = ["no-resurrection"]
nodes = 3
recover_s = 0
letter = "A seat that is given back stays taken."
after = "They deleted it everywhere."

[[checks]]
name = "answers"
rule = "It answers."
trial = "answers"

[[checks]]
name = "frees"
rule = "A deleted seat is free."
trial = "scenario"
scenario = """
put seat:1 ann via n1
del seat:1 via n1
expect get seat:1 via n2 = missing
"""
'''
STARTER = """import kvlab

EVERYWHERE = False


class Seats(kvlab.Node):
    async def put(self, key, value):
        await self.each(self.nodes, self.keep, key, value)

    async def get(self, key):
        return self.store.get(key)

    async def delete(self, key):
        had = key in self.store
        await self.each(self.nodes if EVERYWHERE else [self.me], self.drop, key)
        return had

    async def keep(self, key, value):
        self.store[key] = value

    async def drop(self, key):
        self.store.pop(key, None)
"""
SOLUTION = STARTER.replace("= False", "= True")
LEVEL = """
title = "Seats"
goal = "Let Ben find the seat taken."
rule = "It deletes."
setup = ["put seat:1 ann via n1"]
hints = ["a", "b", "c"]
solution = ["begin del seat:1 via n1 as ann", "begin get seat:1 via n2 as ben"]
why = "Only n1 has deleted it."
customers = { ann = ["del seat:1 via n1"], ben = ["get seat:1 via n2"] }
breaks = { guarantee = "linearizable" }
"""
WITH_LEVEL = f'level = "level.toml"\n{SEATS}'


@pytest.fixture(autouse=True)
def mine(tmp_path, monkeypatch):
    monkeypatch.chdir(workspace.begin(tmp_path / "kv").folder)
    return workspace.find()


def kvlab(line, typed=None):
    return CliRunner().invoke(main, shlex.split(line), input=typed)


def put(name, text):
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text(text, encoding="utf-8")
    return Path(name)


def teachers(project=SEATS, starter=STARTER, level=LEVEL):
    put("../teacher/seats.py", starter)
    put("../teacher/level.toml", level)
    return find_exercise(str(put("../teacher/seats.toml", project)))
