"""The tour of a chapter's file: its picture, and its bad day."""

import asyncio
import io
import re

import pytest

from kvlab.course.catalog import our_mydb
from kvlab.course.mydb.registry import SOLUTION_NAMES, STEPS
from kvlab.course.mydb.step import mydb_step
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.lab.defaults import default_config
from kvlab.lab.drivers.piped_input import ScriptedDriver
from kvlab.lab.plain_text import Plain
from kvlab.lab.tours.chapter_tours import CHAPTER_TOURS
from kvlab.lab.tours.definitions import PLAIN
from kvlab.world.sim import SimWorld
from tests.lab.headless_lab import Reader
from tests.lab.keyboard import open_lab
from tests.monitor.files import FORGETS_THE_CONTEXT, KEEPS_ONE_SIBLING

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
        path = tmp_path / f"{STEPS[step - 1].name.replace('-', '_')}.py"
        text = example(SOLUTION_NAMES[ours or step]).read_text(encoding="utf-8")
        assert edit[0] in text
        path.write_text(text.replace(*edit), encoding="utf-8")
        return declared(path)

    return save


def printed(stage, presses):
    out = io.StringIO()
    driver = ScriptedDriver(SimWorld(default_config(stage)))
    asyncio.run(Plain(driver, io.StringIO("next\n" * presses), out).run())
    return " ".join(out.getvalue().split())


@pytest.mark.corpus
@pytest.mark.parametrize("step", range(1, 11))
def test_our_file_opens_on_its_picture_and_gets_through_its_bad_day(saved, step):
    with Reader(saved(step)) as reader:
        reader.enter()
        assert reader.model.shown.what == PICTURES[step - 1]
        assert reader.model.placed or step < 3
        *taken, _ = reader.offers()
        assert [one.text for one in taken] == [one.text for one in CHAPTER_TOURS[STEPS[step - 1].name].steps]
        assert any(LAST_SENTENCES[step - 1] in sentence for sentence in reader.said[-6:]), reader.said[-6:]
        assert reader.tour.offer(reader.model).task_check == ""
        assert len(reader.tour.results) > 1
        assert all(reader.tour.results.values()), reader.tour.results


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


def test_a_stopped_tour_names_the_server_and_the_check(saved):
    text = printed(saved(9, ours=7), presses=4)
    assert re.search(r"The tour expected that n\d has milk and bread", text)
    assert re.search(r"Held: a write during a cut. Stopped: we expected that n\d has milk and bread.", text)
    assert "To see why, run: kvlab check mydb-9 --piece" in text
    assert "--only repairs_again_and_again" in text


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("step", "edit", "broke"),
    [
        (1, ("LIMIT = 3", "LIMIT = 4"), "the limit, evicting the oldest"),
        (4, ("need=N", "need=2"), "no ok with two copies"),
        (5, ("N, R, W = 3, 2, 2", "N, R, W = 3, 2, 1"), "no ok alone"),
        (5, ("N, R, W = 3, 2, 2", "N, R, W = 3, 3, 2"), "a quick read"),
        (6, KEEPS_ONE_SIBLING[1:], "both siblings"),
        (6, FORGETS_THE_CONTEXT[1:], "replacing her own cart, both siblings, the merge"),
    ],
)
def test_a_wrong_file_ends_its_tour_with_what_broke(saved, step, edit, broke):
    assert f"Broke: {broke}. This tour is over. To see why, run:" in printed(
        saved(step, edit=edit), presses=8
    )


def test_an_answer_after_a_timeout_is_not_quick(saved):
    edit = "async def get(self, key):", "async def get(self, key):\n        await self.sleep(250)"
    assert "Broke: a quick read." in printed(saved(5, edit=edit), presses=8)


def test_a_read_of_an_old_cart_shows_nothing_about_read_repair(saved):
    edit = "self.disk[key] = max(self.disk.get(key, NEVER), version)", "self.disk.setdefault(key, version)"
    text = printed(saved(5, edit=edit), presses=8)
    assert "a quick read, no ok alone. Broke: the newest cart." in text


def test_each_check_that_a_tour_names_is_one_of_its_task():
    for name, tour in CHAPTER_TOURS.items():
        claims = [*filter(None, [tour.opens]), *(claim for step in tour.steps for claim in step.claims)]
        named = {claim.check for claim in claims} | {step.check for step in tour.steps if step.check}
        assert named <= set(mydb_step(name).check_names), name


@pytest.mark.processes
def test_enter_opens_the_report_of_the_check_that_shows_why(saved, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # the check saves its scenario
    with open_lab(saved(6, edit=KEEPS_ONE_SIBLING[1:])) as keys:
        assert "Enter Run the check that shows why." in keys.press("enter " * 6)
        report = keys.press("enter")
    assert "kvlab check mydb-6" in report
    assert "both values stay" in report


def test_tour_waits_for_a_file_that_takes_all_for_dead_at_its_start(saved):
    stage = saved(
        7,
        edit=("self.heard = dict.fromkeys(self.nodes, 0.0)", "self.heard = dict.fromkeys(self.nodes, -9e9)"),
    )
    assert "Ann hears ok" in printed(stage, presses=1)


def test_each_step_has_a_row_and_starts_as_many_nodes_as_its_task(saved):
    for step, of in enumerate(our_mydb().values(), start=1):
        assert (STEPS[step - 1].name, default_config(saved(step)).nodes) == (of.key, of.nodes)


def test_each_step_leaves_room_for_its_number_in_80_columns():
    assert max(len(step.text) for tour in CHAPTER_TOURS.values() for step in tour.steps) <= 60


def test_a_file_that_stores_nothing_is_not_praised_for_its_speed(saved):
    text = printed(
        saved(5, edit=("await self.ask(W, self.keep, key, (self.now(), value))", "pass")), presses=8
    )
    assert "Held: nothing. Broke: three copies" in text


def test_an_error_in_the_first_write_is_named_below_the_chapters_picture(saved):
    with open_lab(saved(5, edit=("(self.now(), value)", "(self.now(), valeu)"))) as keys:
        assert re.search(r"line \d+: NameError: name 'valeu' is not defined.* Fix it", keys.screen)
