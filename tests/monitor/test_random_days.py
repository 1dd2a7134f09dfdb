"""Random days: no right store is accused, and the marks are those of the checkers on the whole history."""

import contextlib
import re
from random import Random

import pytest

from kvlab.check.durability import stale_reads
from kvlab.errors import UserError
from kvlab.script.parse import parse_line
from kvlab.stages import STAGES
from kvlab.trace import events as e
from tests.helpers.seeds import each_seed
from tests.lab.captions.random_days import random_line, settings
from tests.lab.headless_lab import Reader
from tests.monitor.files import saved

pytestmark = pytest.mark.long

LINES = 40
GROCERIES = ("milk", "bread", "eggs")


def day(stage, seed, chosen, *, repeats_values=False):
    """Play random lines. Return the anomalies, and the session."""
    random, found = Random(seed), []
    with Reader(stage, **chosen) as reader:
        world = reader.run.world
        world.watch(lambda event: isinstance(event, e.AnomalyFound) and found.append(event))

        async def do(line):
            with contextlib.suppress(UserError):  # such as a restart of a node that is up
                await reader.run.do(parse_line(line))

        for number in range(LINES):
            line = random_line(reader, random, number)
            if repeats_values:
                line = re.sub(r"\bv(\d+)", lambda value: GROCERIES[int(value[1]) % len(GROCERIES)], line)
            world.submit(lambda _, line=line: do(line))
            world.run_to(world.at_ms() + random.choice([3, 100, 100, 2000]))
        return found, reader.run.session


@each_seed(30)
@pytest.mark.parametrize("stage", STAGES, ids=lambda stage: stage.name)
def test_a_stage_breaks_no_promise_and_each_stale_read_is_marked(stage, seed):
    chosen = settings(stage, Random(seed), durable=seed % 2 == 1)
    found, session = day(stage.number, f"{stage.number} {seed}", chosen)
    assert [one for one in found if not one.excuse] == []
    stale = {(read.key, read.end_ms) for read in stale_reads(session.all_begun())}
    marked = {(one.key, one.at_ms) for one in found}
    assert stale <= marked if stage.contexts else stale == marked


@each_seed(30)
@pytest.mark.parametrize("stage", [6, 9])
def test_values_that_repeat_add_no_mark(stage, seed):
    chosen = {"seed": seed, "r": 1, "w": 1, "gossip_ms": 400}
    unique, repeated = (day(stage, seed, chosen, repeats_values=repeats)[0] for repeats in (False, True))
    assert {one.request for one in repeated} <= {one.request for one in unique}


@each_seed(30)
@pytest.mark.parametrize("step", range(1, 11))
def test_our_file_of_a_chapter_breaks_no_promise(step, seed, tmp_path):
    found, session = day(saved(tmp_path, step), f"{step} {seed}", {"seed": seed, "timeout_ms": 200})
    assert session.history
    assert [one for one in found if not one.excuse] == []
