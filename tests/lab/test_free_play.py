"""What an instructor does in front of a class, with keys alone, in a window of 80x24."""

import asyncio
import io
from pathlib import Path

import pytest
from textual import events as ui

from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.lab.actions import find, help_order
from kvlab.lab.chapter_picker import StartScreen
from kvlab.lab.defaults import default_config
from kvlab.lab.design import background_fuzz
from kvlab.lab.drivers.event_log import CHUNK, Timeline
from kvlab.lab.drivers.piped_input import ScriptedDriver
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.instant_replay import InstantReplay
from kvlab.lab.plain_text import Plain
from kvlab.lab.screen.chapter_list import Known
from kvlab.lab.tours.definitions import TOURS
from kvlab.trace.events import Said
from kvlab.world.sim import SimWorld
from tests.lab.headless_lab import Reader
from tests.lab.pilot import did, ended, lab, lines_done, paste, shows, sim, text, until, view_in
from tests.lab.sample_events import births, config, put, view

WINDOW = (80, 24)
DESIGNS = Path(__file__).parents[2] / "docs" / "designs"
ASKS = "End this cluster, and "


@pytest.fixture
def design(monkeypatch):
    """Return a function that makes a driver for a design. Its fuzzer doesn't run."""

    async def skipped(path):
        return background_fuzz.FuzzResult("skipped", "")

    monkeypatch.setattr(background_fuzz, "in_a_process", skipped)
    return lambda name: SimDriver(SimWorld(default_config(declared(DESIGNS / name))))


def play(test, driver=None, **options):
    """Run the test after the tour's first write."""

    async def after_the_first_write(pilot, app):
        await until(pilot, app, lambda: lines_done(app) and not app.controls.touring.busy, "the first write")
        await test(pilot, app)

    return lab(after_the_first_write, driver, WINDOW, **options)


# -- keys that ask ---------------------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize("store", ["stage", "design"])
def test_each_new_key_runs_scenario_lines_and_esc_cancels_it(store, design):
    async def test(pilot, app):
        for begun in ("Kq", "G", "D", "P1", "C1"):
            await pilot.press(*begun)
            assert view_in(app).prompt
            await pilot.press("escape")
            assert not view_in(app).prompt
        await pilot.press("K", "q", "colon", "slash", "f", "enter", "a", "space", "b", "enter")
        await ended(pilot, app, "put", "a b")
        await pilot.press("G")
        await paste(pilot, "cart:42\n")
        await pilot.press("enter")
        await ended(pilot, app, "get", "milk")
        await pilot.press("K", "enter", "enter")
        await ended(pilot, app, "put", "milk,bread")
        await pilot.press("D", "3")
        await did(pilot, app, "restart n3 empty")
        await pilot.press("k", "2")
        await until(pilot, app, lambda: view_in(app).in_state("down") == ["n2"], "the kill")
        await pilot.press("D", "2", "C", "4", "1", "P", "4", "2", "enter")
        await until(pilot, app, lambda: len(lines_done(app)) == 10, "all lines")
        assert lines_done(app)[1:] == [
            'put q:/f "a b"', "get cart:42", "put cart:42 milk,bread", "kill n3", "restart n3 empty",
            "kill n2", "restart n2 empty", "cut from n4 to n1", "partition n2 n4 | n1 n3 n5",
        ]  # fmt: skip

    play(test, sim() if store == "stage" else design("dynamo.py"))


@pytest.mark.long
def test_a_colon_belongs_to_the_key_even_if_all_keys_arrive_at_once():
    async def test(pilot, app):
        for key, character in (("G", "G"), ("a", "a"), ("colon", ":"), ("7", "7"), ("enter", "\r")):
            app.post_message(ui.Key(key, character))
        await did(pilot, app, "get a:7")

    play(test)


@pytest.mark.long
def test_a_file_in_a_data_directory_is_only_wiped_after_a_y():
    async def test(pilot, app):
        app.driver.has_data_dir = True
        await pilot.press("D", "3")
        await shows(pilot, app, "Delete the file of n3")
        await pilot.press("n", "D", "2", "y")
        await did(pilot, app, "restart n2 empty")
        assert "kill n3" not in lines_done(app)

    play(test)


@pytest.mark.long
def test_a_load_on_a_data_directory_only_starts_after_a_y_and_stops_without_one():
    async def test(pilot, app):
        app.driver.has_data_dir = True
        await pilot.press("5", "l")
        await shows(pilot, app, "key:1 to key:1000")
        await pilot.press("n", "g")
        await did(pilot, app, "get cart:42")
        assert not any(line.startswith("load") for line in lines_done(app))
        await pilot.press("l", "y")
        await until(pilot, app, app.driver.loading, "the load")
        await pilot.press("l")
        await did(pilot, app, "load stop")

    play(test)


@pytest.mark.parametrize(
    ("name", "seen", "why"),
    [
        ("choose_sides", view(births(1), stage=1, nodes=1), "one node"),
        ("cut_one_way", view(births(1), stage=1, nodes=1), "one node"),
        ("wipe", view(births(), why_not_do="a recording"), "a recording"),
        ("put_any", view(births(), ready=False), "still starting"),
        ("add", view(births(3), stage=10, nodes=3), "majority"),
        ("again", view(births()), "no request yet"),
        ("again", view(births(), put()[:3]), "hasn't ended"),
        ("again", view(births(), put(), loading="load 5/s for 1s"), "a load is running"),
    ],
)
def test_a_key_says_why_it_cannot_work(name, seen, why):
    assert why in find(name).refusal(seen)


@pytest.mark.long
@pytest.mark.parametrize(("name", "resizes"), [("dynamo.py", True), ("majority.py", False)])
def test_a_design_with_replicas_is_offered_another_server(name, resizes, design):
    async def test(pilot, app):
        assert (find("remove") in help_order(view_in(app))) == resizes
        await pilot.press("question_mark")
        assert ("Add a server" in text(app)) == resizes
        await pilot.press("a")
        await (did(pilot, app, "add n6") if resizes else shows(pilot, app, "@kvlab.replicas"))

    play(test, design(name))


# -- the instant replay ----------------------------------------------------------------------------


@pytest.mark.long
def test_a_replay_shows_the_cluster_of_then_sends_nothing_and_returns_to_the_present():
    async def test(pilot, app):
        player = app.controls.runner.player
        await pilot.press("a")
        await shows(pilot, app, "n6 has joined")
        await pilot.press("k", "3")
        await shows(pilot, app, "n3 is dead")
        await pilot.press("A", "space")
        await shows(pilot, app, "INSTANT REPLAY", "5/5 up", "space: go on")
        stopped_s = player.on_screen.now_s
        app.controls.runner.tick(0.2)
        assert player.on_screen.now_s == stopped_s
        await pilot.press("space")
        said = []
        while player.replay is not None:
            said.append(app.controls.view(captioned=True).caption.sentence)
            app.controls.runner.tick(0.2)
        assert any("sends milk" in one for one in said)
        assert said[-5:] == [said[-1]] * 5
        assert said[-1].startswith("Saved")
        await shows(pilot, app, "n3 is dead", "5/6 up")
        for key in ("enter", "escape", "question_mark"):
            await pilot.press("A", key)
            assert player.replay is None
        assert (len(lines_done(app)), len(app.driver.model.operations)) == (3, 1)
        assert not view_in(app).prompt

    play(test)


def test_a_request_whose_events_are_gone_is_not_replayed():
    log = Timeline(config(), limit=CHUNK)
    for event in (*births(), *put(), *[Said(999, "", "later")] * 3 * CHUNK):
        log.append(event)
    with pytest.raises(UserError, match="too long ago"):
        InstantReplay(log)


# -- what replaces the cluster ---------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("stage", TOURS)
def test_a_tour_never_asks_a_reader_who_only_follows_it(stage):
    with Reader(stage) as reader:
        while not reader.tour.offer(reader.model).over:
            assert not reader.enter().replaces_yours
            assert not reader.tour.has_left(reader.model)
        reader.do("put cart:7 eggs")
        assert reader.tour.has_left(reader.model)


def test_a_fresh_cluster_with_other_settings_has_nothing_to_lose():
    with Reader(2) as reader:
        reader.enter()
        reader.do("cluster choice=ap")
        assert not reader.tour.has_left(reader.model)


def test_a_step_that_starts_over_asks_if_you_have_changed_something():
    with Reader(9) as reader:
        reader.enter()
        reader.do("get cart:42")
        assert not reader.tour.offer(reader.model).replaces_yours
        reader.do("kill n2")
        offer = reader.tour.offer(reader.model)
        assert offer.text.startswith("Start over")
        assert offer.replaces_yours


@pytest.mark.long
@pytest.mark.parametrize("how", ["go_on", "!cluster choice=ap", "next_tour", "load_edit"])
def test_only_a_y_ends_a_cluster_that_you_have_changed(how, design):
    async def test(pilot, app):
        await pilot.press("k", "1")
        await until(pilot, app, lambda: view_in(app).in_state("down"), "the kill")
        yours = app.driver.timeline
        for answer in (["enter"] * 5 if how == "go_on" else [], ["n"], ["escape"]):
            app.pane.act(how)
            await shows(pilot, app, ASKS)
            await pilot.press(*answer)
        assert app.driver.timeline is yours
        assert not view_in(app).prompt
        assert not app.driver.paused
        app.pane.act(how)
        await pilot.press("y")
        await until(pilot, app, lambda: app.driver.timeline is not yours, "a fresh cluster")

    play(test, design("majority.py") if how == "load_edit" else sim(2, 3))


@pytest.mark.long
def test_the_way_from_a_tour_to_another_chapter_asks_too():
    async def test(pilot, app):
        await pilot.press("k", "1")
        await until(pilot, app, lambda: view_in(app).in_state("down"), "the kill")
        await pilot.press("S")
        await shows(pilot, app, f"{ASKS}open chapter 1?")
        await pilot.press("y")
        await until(pilot, app, lambda: app.driver.config.number == 1, "chapter 1")

    play(test, with_book=True)


@pytest.mark.parametrize(("is_terminal", "stays"), [(True, True), (False, False)])
def test_plain_text_asks_a_person_but_not_a_pipe(is_terminal, stays):
    class Typed(io.StringIO):
        def isatty(self):
            return is_terminal

    sink = io.StringIO()
    plain = Plain(ScriptedDriver(SimWorld(config())), Typed("next\nkill n1\nnext\n\n"), sink)
    asyncio.run(plain.run())
    assert ("Your cluster stays." in sink.getvalue()) == stays
    assert (plain.driver.model.nodes["n1"].state == "down") == stays


@pytest.mark.long
@pytest.mark.parametrize("is_own_file", [True, False])
def test_the_list_asks_before_the_open_chapter_ends_a_cluster_of_your_file(is_own_file):
    async def test(pilot, app):
        screen = StartScreen(Known(), app.look, 4, played_with=True, is_own_file=is_own_file)
        await app.push_screen(screen)
        await pilot.press("enter")
        assert (app.screen is screen) == is_own_file

    play(test)


@pytest.mark.long
def test_a_typed_show_opens_the_tab_of_its_picture():
    async def test(pilot, app):
        await pilot.press("7", "colon", *"show ring", "enter")
        await until(pilot, app, lambda: view_in(app).model.shown.what == "ring", "the ring")
        assert view_in(app).tab == "cluster"

    play(test)
