"""The story that a milestone's run tells agrees with its example above it, and with the run itself."""

import re
from functools import cache
from itertools import pairwise

import pytest

from kvlab.course.engine.check_parts import Part
from kvlab.course.engine.harness import CheckedCluster
from kvlab.course.engine.run_checks import PartRunner
from kvlab.course.mydb.step import mydb
from kvlab.script.commands import Get, Say
from tests.mydb.stuck import scripted

pytestmark = pytest.mark.long

WRITES_AT = re.compile(r"(Ann|Ben) (?:writes|saves) (\w+) at (n\d)")
NO_READ = re.compile(r"(?i)(neither|none of them|no customer) reads")
OF_LATER_STEPS = [(8, "hands_back_siblings"), (10, "repairs_a_missed_delete")]
each_milestone = pytest.mark.parametrize(
    ("step", "name"), [*((6, milestone.name) for milestone in scripted(6)), *OF_LATER_STEPS]
)


@cache
def stories_and_reads(step, name):
    """Return the lines `say` and `get` of this milestone's runs, with our file."""
    of, lines, do = mydb(step), [], CheckedCluster.do
    part = Part(of.milestone(name).check, name, of.milestone(name).rule)

    def record(shop, line, *more):
        lines.append(line)
        return do(shop, line, *more)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(CheckedCluster, "do", record)
        assert PartRunner(of, of.solution_file, seed=1).run(part).passed
    return [line for line in lines if isinstance(line, Say | Get)]


@each_milestone
def test_first_story_has_each_write_at_the_same_server_as_the_example(step, name):
    story = next(line.text for line in stories_and_reads(step, name) if isinstance(line, Say))
    told = {(who, value): node for who, value, node in WRITES_AT.findall(story)}
    for who, value, node in WRITES_AT.findall(mydb(step).milestone(name).example):
        assert told.get((who, value), node) == node


@each_milestone
def test_no_read_follows_a_story_that_says_there_is_none(step, name):
    lines = stories_and_reads(step, name)
    stories = [line.text for line, then in pairwise(lines) if isinstance(line, Say) and isinstance(then, Get)]
    assert [story for story in stories if NO_READ.search(story)] == []
