"""The tour of a chapter's file: its picture, and its bad day."""

import asyncio
import io

import pytest

from kvlab.course.exercise_interface import exercise, our_mydb
from kvlab.course.mydb.step_files import FILES
from kvlab.course.verdict_text import next_steps
from kvlab.design.examples import AFTER_CHAPTER, example
from kvlab.design.loader import declared
from kvlab.lab.defaults import default_config
from kvlab.lab.drivers.piped_input import ScriptedDriver
from kvlab.lab.plain_text import Plain
from kvlab.lab.tours.chapter_tours import CHAPTER_TOURS
from kvlab.lab.tours.definitions import PLAIN
from kvlab.world.sim import SimWorld
from tests.lab.headless_lab import Reader

pytestmark = pytest.mark.long

PICTURES = ["servers", "servers", "ring", "ring", "quorum", "clocks", "gossip", "servers", "trees", "trees"]
LAST_SENTENCES = [
    "Ann gets nothing",
    "Ann gets milk and eggs",
    "kvlab has restarted the servers with n6",
    "Ann gets no ok",
    "Ben gets no ok",
    "have one value of cart:42",
    "think it's alive",
    "deletes its copy of cart:42. All replicas have it",
    "1 copy was stored",
    "copies were stored",
]


@pytest.fixture
def saved(tmp_path):
    def save(step, ours=None, edit=("", "")):
        """Save our file after the step `ours` under the name of this step."""
        path = tmp_path / f"{FILES[step - 1].step.replace('-', '_')}.py"
        text = example(AFTER_CHAPTER[ours or step]).read_text(encoding="utf-8")
        assert edit[0] in text
        path.write_text(text.replace(*edit), encoding="utf-8")
        return declared(path)

    return save


def printed(stage, presses):
    out = io.StringIO()
    driver = ScriptedDriver(SimWorld(default_config(stage)))
    asyncio.run(Plain(driver, io.StringIO("next\n" * presses), out).run())
    return " ".join(out.getvalue().split())


@pytest.mark.parametrize("step", range(1, 11))
def test_our_file_opens_on_its_picture_and_gets_through_its_bad_day(saved, step):
    with Reader(saved(step)) as reader:
        reader.enter()
        assert reader.model.shown.what == PICTURES[step - 1]
        assert reader.model.placed or step < 3
        *taken, _ = reader.offers()
        assert [one.text for one in taken] == [one.text for one in CHAPTER_TOURS[FILES[step - 1].step].steps]
        assert any(LAST_SENTENCES[step - 1] in sentence for sentence in reader.said[-6:]), reader.said[-6:]
        assert reader.tour.offer(reader.model).ending.endswith(f"kvlab check {FILES[step - 1].step}")


@pytest.mark.parametrize("step", [3, 4, 7], ids=["no @replicas", "one replica", "no @alive"])
def test_file_that_lacks_what_the_steps_name_gets_the_plain_tour(saved, step):
    with Reader(saved(step, ours=step - 1)) as reader:
        reader.enter()
        assert reader.tour.plan is PLAIN


def test_other_file_or_other_number_of_nodes_gets_the_plain_tour(saved):
    everywhere = saved(5, edit=("N, R, W = 3,", "N, R, W = 5,"))
    for stage, settings in ((declared(example("dynamo")), {}), (saved(6), {"nodes": 4}), (everywhere, {})):
        with Reader(stage, **settings) as reader:
            reader.enter()
            assert reader.tour.plan is PLAIN


def test_tour_stops_where_a_wrong_file_makes_the_next_step_pointless(saved):
    text = printed(saved(8, ours=7), presses=3)
    assert "The tour expected that Ann's write gets an ok. It saw: the write is refused." in text


def test_tour_waits_for_a_file_that_takes_all_for_dead_at_its_start(saved):
    stage = saved(
        7,
        edit=("self.heard = dict.fromkeys(self.nodes, 0.0)", "self.heard = dict.fromkeys(self.nodes, -9e9)"),
    )
    assert "Ann hears ok" in printed(stage, presses=1)


def test_each_step_has_a_row_and_starts_as_many_nodes_as_its_task(saved):
    for step, of in enumerate(our_mydb().values(), start=1):
        assert (FILES[step - 1].step, default_config(saved(step)).nodes) == (of.key, of.project.nodes)
    assert ("See it run: kvlab lab mydb/mydb-2/mydb_2.py", "bold") in next_steps(exercise("mydb-2"))


def test_each_step_leaves_room_for_its_number_in_80_columns():
    assert max(len(step.text) for tour in CHAPTER_TOURS.values() for step in tour.steps) <= 60
