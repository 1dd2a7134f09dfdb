"""Time in the lab: looking back, single steps, and branches."""

from __future__ import annotations

import asyncio
import gc
from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest
from textual.pilot import Pilot

from kvlab.errors import UserError
from kvlab.lab.actions import ACTIONS, find
from kvlab.lab.app import LabApp
from kvlab.lab.drivers import event_log
from kvlab.lab.drivers.live import LiveDriver
from kvlab.lab.drivers.seek_targets import Moment, clock, time_of
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId
from kvlab.script.parse import parse_line
from kvlab.trace.events import AnyEvent, Said, Sent, Used
from kvlab.trace.recording import Recorder, Recording
from kvlab.world.sim import SimWorld
from tests.lab.pilot import ended, lab, shows, sim, text, type_line, until, view_in
from tests.lab.sample_events import births, config, put, view

# -- badges and moments ----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("moment", "badge"),
    [
        (Moment(), "real processes"),
        (Moment(paused=True, in_past=True, place=100, end=412), "PAUSED +312"),
        (Moment(paused=True, in_past=True, place=100, end=100), "PAUSED +0"),
        (Moment(kind="sim", step=41, steps=41), "simulated"),
        (Moment(kind="sim", step=41, steps=41, speed=0.25), "simulated x0.25"),
        (Moment(kind="sim", step=41, steps=41, paused=True), "SIM step 41 PAUSED"),
        (Moment(kind="sim", step=41, steps=97, paused=True, in_past=True), "SIM step 41 of 97"),
        (
            Moment(kind="sim", step=41, steps=97, paused=True, in_past=True, again=7),
            "SIM again 7 of 41, Esc: stop",
        ),
        (Moment(kind="replay", at_ms=12_430, in_past=True, end=5), "REPLAY 00:12.4"),
        (Moment(kind="replay", at_ms=12_430, in_past=True, end=5, speed=4), "REPLAY 00:12.4 x4"),
        (Moment(kind="replay", at_ms=12_430, in_past=True, end=5, paused=True), "REPLAY 00:12.4 PAUSED"),
        (
            Moment(kind="replay", at_ms=12_430, in_past=True, end=5, place=5, paused=True),
            "REPLAY 00:12.4 END",
        ),
    ],
)
def test_the_badge_says_which_moment_you_see(moment: Moment, badge: str) -> None:
    assert moment.badge == badge


def test_times_have_minutes_and_sometimes_hours() -> None:
    assert [clock(ms) for ms in (0, 950, 65_250, 3_600_000)] == ["00:00.0", "00:00.9", "01:05.2", "1:00:00.0"]


@pytest.mark.parametrize(
    ("typed", "at_ms"),
    [
        ("12.4s", 12_400),
        ("900ms", 900),
        ("3", 3000),
        ("2m", 120_000),
        ("1:05.5", 65_500),
        ("1:00:01", 3_601_000),
        ("+2s", 62_000),
        ("-500ms", 59_500),
        ("step 41", None),
        ("kill n3", None),
    ],
)
def test_a_time_can_be_typed_in_many_ways(typed: str, at_ms: float | None) -> None:
    assert time_of(typed, now_ms=60_000) == at_ms


# -- which keys can be used --------------------------------------------------------------------------

PAST = Moment(paused=True, in_past=True, place=16, end=328)


def looking_back(kind: str, why: str = "") -> View:
    return view(births(), put(), moment=msgspec.structs.replace(PAST, kind=kind), why_not_do=why)


@pytest.mark.parametrize("name", [action.name for action in ACTIONS if action.line is not None])
def test_the_past_of_real_processes_cannot_be_changed(name: str) -> None:
    assert find(name).refusal(looking_back("live", "the past")).startswith(("the past", "open its tab"))
    assert find(name).refusal(looking_back("sim")) != "the past"


def test_keys_for_time_are_gray_only_if_there_is_nowhere_to_go() -> None:
    assert "press b" in find("step").refusal(view(births()))
    assert not find("step").refusal(looking_back("live"))
    assert "this is the present" in find("following").refusal(view(births()))
    assert not find("following").refusal(looking_back("live"))
    assert "this is the present" in find("end").refusal(view(births()))
    assert "own speed" in find("faster").refusal(looking_back("live"))
    assert not find("faster").refusal(looking_back("replay"))


# -- the simulator -----------------------------------------------------------------------------------


@pytest.mark.long
def test_every_tab_shows_the_past() -> None:
    async def look(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("space")
        for key in ("w", "k"):
            await pilot.press(key)
        await pilot.press("3")
        await shows(pilot, app, "4/5 up")
        present, steps = app.driver.moment(), app.driver.moment().steps
        await pilot.press("less_than_sign")
        await shows(pilot, app, "5/5 up")
        assert app.driver.in_past
        while app.driver.model.operations:
            await pilot.press("b")
        await shows(pilot, app, f"of {steps}", "branch at step")
        for tab in "234567":
            await pilot.press(tab)
            await shows(pilot, app, f"SIM step {app.driver.moment().step} of")
            assert "milk" not in text(app)
        await pilot.press("1", "end")
        await shows(pilot, app, "4/5 up", f"SIM step {steps} PAUSED")
        assert app.driver.moment() == present

    lab(look, first_put=False)


@pytest.mark.long
def test_a_step_back_and_forward_shows_the_same_picture() -> None:
    async def step(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("space", "w")
        seen = []
        for _ in range(6):
            await pilot.press("n")
            seen.append((app.driver.moment().step, text_of(app)))
        await pilot.press(*["b"] * 5)
        assert (app.driver.moment().step, text_of(app)) == seen[0]
        for was in seen[1:]:
            await pilot.press("n")
            assert (app.driver.moment().step, text_of(app)) == was
        assert not app.driver.in_past
        await pilot.press("home")
        await shows(pilot, app, "This is where it began")
        await pilot.press("b")
        await shows(pilot, app, "This is where it began")

    lab(step, first_put=False)


@pytest.mark.long
def test_a_chosen_operation_stays_while_you_go_back() -> None:
    async def stay(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("2")
        for value in ("milk", "milk,bread", "milk,bread,eggs"):
            await pilot.press("w")
            await ended(pilot, app, "put", value)
        await pilot.press("left_square_bracket", "left_square_bracket")
        await shows(pilot, app, "1/3")
        while len(app.driver.model.operations) == 3:
            await pilot.press("b")
        await shows(pilot, app, "1/2")
        await pilot.press("end")
        await shows(pilot, app, "3/3")

    lab(stay, first_put=False)


def text_of(app: LabApp) -> str:
    """Return everything about the cluster that is drawn, except the time."""
    view = view_in(app)
    return f"{view.nodes} {view.op} {view.copies.stored}"


@pytest.mark.long
def test_a_command_in_the_past_begins_a_branch(tmp_path: Path) -> None:
    path = tmp_path / "run.kvlab"

    async def branch(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("space", "w")
        while not any(op.outcome for op in app.driver.model.operations.values()):
            await pilot.press("n")
        first = app.driver.moment()
        await pilot.press("k", "3")
        await shows(pilot, app, "4/5 up")
        steps = app.driver.moment().steps
        await type_line(pilot, f"goto step {first.step - 2}")
        await shows(pilot, app, f"SIM step {first.step - 2} of {steps}", "5/5 up")
        events = [event for event in app.driver.timeline][: app.driver.timeline.at]
        await type_line(pilot, "kil n5")  # a slip costs nothing
        await shows(pilot, app, "The nearest is `kill`", f"of {steps}")
        await type_line(pilot, "kill n77")
        await shows(pilot, app, "there is no node 'n77'", f"of {steps}")
        await pilot.press("k", "5")
        await shows(pilot, app, "4/5 up", f"SIM step {first.step - 1} PAUSED")
        assert list(app.driver.timeline)[: len(events)] == events
        assert app.driver.model.nodes[NodeId("n3")].state == "up", "the kill of n3 was undone"
        await pilot.press("space", "w")
        await ended(pilot, app, "put", "milk,bread")
        lines = app.driver.transcript.scenario()
        assert "kill n3" not in lines
        assert (
            lines.index("put cart:42 milk") < lines.index("kill n5") < lines.index("put cart:42 milk,bread")
        )

    app = lab(branch, first_put=False, recorder=Recorder(path, config(), "sim"))
    assert list(Recording(path)) == list(app.driver.timeline), "the file tells of one run alone"


@pytest.mark.long
def test_a_branch_keeps_earlier_commands_and_cancels_later_ones() -> None:
    async def run() -> None:
        driver = SimDriver(SimWorld(config()))
        starting = asyncio.ensure_future(driver.start())
        while not starting.done():
            driver.tick(0.05)
            await asyncio.sleep(0)
        driver.pause()
        before = driver.do(parse_line("put k 1"))
        driver.step()
        driver.step()
        place = driver.timeline.at
        after = driver.do(parse_line("put k 2"))
        driver.step()
        driver.seek(place)
        told: list[AnyEvent] = []
        driver.watch(told.append)
        said = await driver.branch()
        gc.collect()  # ends what the old run was doing
        assert [event for event in told if event not in [*driver.timeline]] == []
        assert f"at step {driver.moment().step}" in said
        assert await driver.branch() == "", "the present is no branch"
        assert after.cancelled()
        assert not before.done()
        while not before.done():
            driver.step()
        assert before.result().outcome == "ok"
        assert driver.transcript.scenario().count("put k") == 1

    asyncio.run(run())


def test_a_branch_notices_a_stage_with_its_own_randomness(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    async def run() -> str:
        driver = SimDriver(SimWorld(config()))
        starting = asyncio.ensure_future(driver.start())
        while not starting.done():
            driver.tick(0.05)
            await asyncio.sleep(0)
        driver.pause()
        driver.do(parse_line("put k 1"))
        for _ in range(5):
            driver.step()
        driver.back()
        monkeypatch.setattr("kvlab.world.sim.network.DELAY_MS_SPREAD", 9.0)  # not as it was
        return await driver.branch()

    assert "went another way" in asyncio.run(run())


@pytest.mark.long
def test_the_badge_counts_the_steps_of_a_new_branch() -> None:
    async def run() -> list[str]:
        driver = SimDriver(SimWorld(config(7)))
        starting = asyncio.ensure_future(driver.start())
        while not starting.done():
            driver.tick(0.05)
            await asyncio.sleep(0)
        while driver.world.steps < 450:
            driver.hurry(0.2)
        driver.back()
        branching = asyncio.ensure_future(driver.branch())
        seen = []
        while not branching.done():
            await asyncio.sleep(0)
            seen.append(driver.moment().badge)
            assert driver.tick(0.05) or branching.done(), "it is drawn again"
        return seen

    seen = asyncio.run(run())
    assert [badge for badge in seen if badge.startswith("SIM again 201 of ")], "200, and the start"
    assert seen[-1].endswith(" PAUSED")


@pytest.mark.parametrize("keys", ["w", "wg"])
@pytest.mark.long
def test_escape_stops_a_branch_that_takes_too_long(keys: str) -> None:
    async def leave(pilot: Pilot[None], app: LabApp) -> None:
        driver = app.driver
        assert isinstance(driver, SimDriver)
        await ended(pilot, app, "put")
        while driver.world.steps < 450:
            driver.hurry(0.2)
        driver.back()
        world, place, made = driver.world, driver.timeline.at, driver.world.rewinding

        def endless(again: SimWorld, to_step: int, begun: int | None = None) -> Iterator[None]:
            yield from made(again, to_step - 50, begun)
            while True:
                yield

        world.rewinding = endless  # type: ignore[method-assign]
        await pilot.press(*keys)
        await shows(pilot, app, "SIM again", "Esc: stop")
        await pilot.press("escape")
        await shows(pilot, app, "No branch begins. You are still at step")
        assert (driver.world, driver.timeline.at) == (world, place)
        assert driver.moment().again is None, "no command that waited begins the branch again"
        world.rewinding = made  # type: ignore[method-assign]
        await pilot.press("w")
        await shows(pilot, app, "A new branch begins at step")

    lab(leave, SimDriver(SimWorld(config(7))))


@pytest.mark.long
def test_the_simulator_runs_to_a_moment_in_the_future() -> None:
    async def run(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("space", "w", "greater_than_sign")
        await ended(pilot, app, "put")
        await shows(pilot, app, "PAUSED")
        at_ms = app.driver.shown_ms()
        await type_line(pilot, "goto +3s")
        there_ms = pytest.approx(at_ms + 3000)  # it counts in seconds, and rounds them
        await until(pilot, app, lambda: app.driver.shown_ms() == there_ms, "the time")
        steps = app.driver.moment().steps
        await type_line(pilot, f"goto step {steps + 3}")
        await shows(pilot, app, f"SIM step {steps + 3} PAUSED")
        await type_line(pilot, "goto 0.0s")
        await shows(pilot, app, f"of {steps + 3}")
        await type_line(pilot, "goto put cart")
        await shows(pilot, app, "put cart:42 milk", f"of {steps + 3}")
        await type_line(pilot, "goto wombat")
        await shows(pilot, app, "The log has no 'wombat'")
        await type_line(pilot, "goto")
        await shows(pilot, app, "expected a time")

    lab(run, driver=sim(7), first_put=False)


@pytest.mark.long
def test_a_shortened_log_says_where_it_starts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(event_log, "CHUNK", 10)

    async def look(pilot: Pilot[None], app: LabApp) -> None:
        app.driver.timeline.limit = 20
        await shows(pilot, app, "5/5 up")
        await pilot.press("w")
        await ended(pilot, app, "put")
        await pilot.press("w")
        await ended(pilot, app, "put", "milk,bread")
        await pilot.press("home")
        first = app.driver.timeline.first_ms
        assert first > 0
        await shows(pilot, app, f"The log starts at {clock(first)}", f" {clock(first)} ")

    lab(look, first_put=False)


# -- real processes ------------------------------------------------------------------------------------


class FakeLive(LiveDriver):
    """A live cluster without processes. The test sends its events."""

    def __init__(self) -> None:
        super().__init__(SimWorld(config()))

    async def start(self) -> str:
        for event in births():
            self.world.tell(event)
        return ""


@pytest.mark.long
def test_looking_back_stops_the_picture_but_not_the_processes() -> None:
    driver = FakeLive()

    async def look(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up", "real processes")
        await pilot.press("2", "space")
        await shows(pilot, app, "PAUSED +0", "The servers keep running")
        story = put()
        for event in story:
            driver.world.tell(event)
        await shows(pilot, app, f"PAUSED +{len(story)}")
        assert not app.driver.model.operations
        await pilot.press("w")
        await shows(pilot, app, "w (write) doesn't work now: you are looking at the past")
        await type_line(pilot, "put k 1")
        await shows(pilot, app, "put k 1 doesn't work now: you are looking at the past")
        await pilot.press("greater_than_sign")
        await shows(pilot, app, "▶ gets the request")
        await pilot.press("n")
        await shows(pilot, app, f"PAUSED +{len(story) - 3}")
        await pilot.press("b", "b", "b")
        await shows(pilot, app, f"PAUSED +{len(story)}", "5/5 up")
        await pilot.press("end")
        await shows(pilot, app, "real processes", "ANSWERED")
        await pilot.press("b", "space")
        await shows(pilot, app, "real processes")

    lab(look, driver, first_put=False)


def test_goto_takes_places_steps_and_events() -> None:
    driver = FakeLive()
    for event in [*births(), *put()]:
        driver.world.tell(event)
    assert driver.go_to(" start ") == "This is where it began."
    assert driver.timeline.at == 0
    assert driver.go_to("goto put  cart").startswith("Found at 00:00.3: put cart:42 milk")
    assert "Only the simulator counts steps" in driver.go_to(" step  41")
    driver.go_to("end")
    assert not driver.in_past
    with pytest.raises(UserError, match="expected a time"):
        driver.go_to("  ")


def test_a_step_skips_heartbeats() -> None:
    driver = FakeLive()
    n1, n2 = NodeId("n1"), NodeId("n2")
    beats: list[AnyEvent] = [Sent(300.0 + i, n1, f"n1.0.{i}", n2, "Gossip", 20) for i in range(9)]
    for event in [*births(), *beats, Used(310.0, n1, 1.0, 1), Said(311.0, NodeId(""), "so"), *beats]:
        driver.world.tell(event)
    driver.pause()
    driver.back()
    assert isinstance(driver.timeline.event(driver.timeline.at - 1), Said)
    driver.back()
    assert driver.timeline.at == len(births())
    driver.step()
    assert isinstance(driver.timeline.event(driver.timeline.at - 1), Said)


@pytest.mark.long
def test_each_step_back_counts_down_even_between_commands_that_took_no_time() -> None:
    async def go_back(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("space", "k", "1", "k", "2", "k", "3")
        await shows(pilot, app, "2/5 up")
        steps = app.driver.moment().steps
        for back in (1, 2):
            await pilot.press("b")
            await shows(pilot, app, f"SIM step {steps - back} of {steps}", f"{2 + back}/5 up")
        await type_line(pilot, f"goto step {steps - 3}")
        await shows(pilot, app, f"SIM step {steps - 3} of {steps}", "5/5 up")
        await pilot.press("n", "k", "4")
        await shows(pilot, app, f"begins at step {steps - 2}. The 2 steps after it never happened")
        await shows(pilot, app, f"SIM step {steps - 1} PAUSED", "3/5 up")

    lab(go_back)
