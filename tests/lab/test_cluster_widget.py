"""The picture in the application: slow motion, the tour, the mouse, and other clusters in the same window."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
from textual.pilot import Pilot

from kvlab.cli.lab import driver_for
from kvlab.lab.animation_clock import Player
from kvlab.lab.app import LabApp
from kvlab.lab.drivers.base import Run
from kvlab.lab.drivers.replay import ReplayDriver
from kvlab.script.parse import parse_line
from kvlab.trace.events import LinkChanged
from kvlab.trace.recording import Recorder, Recording
from kvlab.world.sim import SimWorld
from tests.lab.pilot import click_on, did, ended, lab, lines_done, shows, sim, text, type_line, until
from tests.lab.sample_events import births, config, put

pytestmark = pytest.mark.long


@pytest.fixture(autouse=True)
def _own_state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))


def test_only_the_drawing_of_the_first_write_is_slow_and_enter_skips_it() -> None:
    async def first(pilot: Pilot[None], app: LabApp) -> None:
        app.controls.runner.player.rate = 1e-6
        await ended(pilot, app, "put", "milk")
        await until(pilot, app, lambda: len(app.driver.transcript) == 1, "the end of the line")
        assert app.controls.touring.busy, "no step is offered before the film has begun"
        app.controls.runner.player.film.advance(0.3)
        await shows(pilot, app, "slow motion")
        assert " Enter " not in text(app)
        assert not [event for event in app.driver.timeline if isinstance(event, LinkChanged)]
        assert all(op.took_ms < 50 for op in app.driver.model.operations.values())
        await pilot.press("enter")
        await shows(pilot, app, " Enter ", "(1 of ", "simulated")
        assert len(lines_done(app)) == 1

    lab(first, size=(80, 24), animate=True)


def test_at_rest_nothing_is_drawn() -> None:
    async def rest(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "(1 of ")
        runner = app.controls.runner
        for _ in range(60):  # until all has settled
            runner.tick(0.05)
        runner.dirty, events = False, app.driver.timeline.end
        for _ in range(40):
            runner.tick(0.05)
        assert app.driver.timeline.end > events, "the nodes gossip"
        assert not runner.dirty

    lab(rest, sim(8))


def test_without_a_book_enter_goes_through_the_tour_and_t_to_the_next_one() -> None:
    async def tour(pilot: Pilot[None], app: LabApp) -> None:
        app.driver.change_speed(3)
        touring = app.controls.touring
        await shows(pilot, app, "(1 of ")
        while not (offer := touring.offer()).over:
            await shows(pilot, app, offer.text)
            await pilot.press("enter")
            await until(pilot, app, lambda was=offer: touring.offer() != was and not touring.busy, "the step")
        await shows(pilot, app, "Still broken:", "That was the tour.", "t: the next")
        await pilot.press("tab")
        await shows(pilot, app, "The lesson is chapter 1")
        await pilot.press("enter")
        assert app.driver.config.stage == 1, "the page has the way on"
        await pilot.press("t")
        await shows(pilot, app, "chapter 2", "3/3 up", "(1 of ")

    lab(tour, sim(1, 1))


def test_the_mouse_says_what_a_click_does_and_then_does_it() -> None:
    async def click(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await click_on(pilot, app, "empty", hover=True)
        await shows(pilot, app, "Click to kill n2.")
        await click_on(pilot, app, "empty")
        await shows(pilot, app, "4/5 up")
        await click_on(pilot, app, "DEAD")
        await did(pilot, app, "restart n2")
        await click_on(pilot, app, "p cut")
        await click_on(pilot, app, "CUT")
        await did(pilot, app, "heal")

    lab(click, sim(5), size=(80, 24), first_put=False)


def test_a_click_can_replace_the_cluster_and_go_on_there(tmp_path: Path) -> None:
    path, driver = tmp_path / "run.kvlab", sim(2, 3)

    async def switch(pilot: Pilot[None], app: LabApp) -> None:
        await ended(pilot, app, "put", "milk")
        first = list(driver.timeline)
        await type_line(pilot, "cluster choice=ca")
        await shows(pilot, app, "CA isn't a choice")
        app.action_act("!cluster choice=ap")
        await shows(pilot, app, "run.kvlab ends here")
        app.action_act("!cluster seed=3\nput k v")
        await ended(pilot, app, "put", "v")
        assert (driver.config.choice, driver.config.seed, lines_done(app)) == ("ap", 3, ["put k v"])
        recorded = list(Recording(path))
        assert recorded[: len(first)] == first
        assert [event.at_ms for event in recorded] == sorted(event.at_ms for event in recorded)

    lab(switch, driver, size=(200, 40), recorder=Recorder(path, driver.config, "sim"))


@pytest.mark.processes
def test_real_processes_are_replaced_unless_they_have_a_data_folder(tmp_path: Path) -> None:
    async def replace(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "--data-dir" if app.driver.fixed else "(1 of ")
        pid = app.driver.model.nodes["n1"].pid
        await type_line(pilot, "cluster")
        if app.driver.fixed:
            await shows(pilot, app, "This cluster stays: its data is in")
        else:
            await until(pilot, app, lambda: not lines_done(app) and app.controls.runner.ready, "a fresh one")
        assert (app.driver.model.nodes["n1"].pid == pid) == bool(app.driver.fixed)

    lab(replace, driver_for(config(1, 1), "process"))
    kept = driver_for(config(1, 1), "process", data_dir=tmp_path / "data")
    assert kept.fixed
    lab(replace, kept)


def test_escape_leads_to_the_chapters_and_back_or_on() -> None:
    async def leave(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "(1 of ")
        log = app.driver.timeline
        await pilot.press("3", "escape", "escape")
        await shows(pilot, app, "Esc stay in chapter 4")
        await pilot.press("escape")
        await shows(pilot, app, "(1 of ")
        assert app.driver.timeline is log
        await pilot.press("escape")
        await shows(pilot, app, "Esc stay in chapter 4")
        await pilot.press("1", "enter")
        await shows(pilot, app, "chapter 1", "1/1 up", "(1 of ")

    lab(leave)


def test_a_finished_simulation_plays_as_a_film_while_your_cluster_waits() -> None:
    async def script(run: Run[SimWorld]) -> int:
        await run.start()
        since = run.timeline.end
        await run.do(parse_line("kill n1"))
        await run.do(parse_line("restart n1"))
        return since

    async def visit(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        own, other, runner = app.driver, sim(1, 1), app.controls.runner
        runner.player.rate = 1e-6
        await runner.visit(other, await other.run_at_once(script))
        runner.player.film.advance(0.5)
        await shows(pilot, app, "chapter 1", "0/1 up", "slow motion")
        await pilot.press("enter")
        await shows(pilot, app, "1/1 up", "Go back to your own cluster.")
        await pilot.press("enter")
        await shows(pilot, app, "chapter 4", "5/5 up")
        assert app.driver is own

    lab(visit, first_put=False, animate=True)


def test_the_film_leaves_out_a_flood_of_requests_but_not_a_kill() -> None:
    async def flood() -> None:
        driver = sim()
        await driver.start()
        player = Player(driver)
        await driver.do_at_once(parse_line("put cart:42 milk"))
        await driver.do_at_once(parse_line("load 100/s for 100ms"))
        player.skip()
        for kill in (False, True):
            for i in range(40):
                for event in put(f"n1.{1 + kill}.{i}", 900.0, b"tea")[1:]:
                    driver.world.tell(event)
            if kill:
                await driver.do_at_once(parse_line("kill n3"))
            applied = player.film.model
            player.skip()
            assert (player.film.model is applied) == kill
            assert player.film.model.items == driver.model.items
        assert player.film.model.had["n3"].values(b"cart:42") == (b"tea",)
        await driver.close()

    asyncio.run(flood())


def test_a_recording_waits_for_its_film(tmp_path: Path) -> None:
    with Recorder(tmp_path / "run.kvlab", config(), "sim") as record:
        for event in [*births(), *put(), *put("n1.0.2", 900.0, b"bread")]:
            record(event)
    player, shown = Player(ReplayDriver(Recording(tmp_path / "run.kvlab"))), []
    for _ in range(400):
        player.tick(0.05)
        if player.film.op is not None and not player.film.op.outcome:
            shown.append((player.film.op.value, len(player.driver.model.operations)))
    assert shown.count((b"milk", 1)) > 20
    assert shown.count((b"bread", 2)) > 20
    assert (b"milk", 2) not in shown
