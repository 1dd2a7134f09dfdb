"""The messages tab and the load tab: what they show, and what their keys do."""

from __future__ import annotations

import re
from random import Random
from typing import Any

import pytest
from textual.pilot import Pilot

from kvlab.design.examples import example
from kvlab.lab.actions import find
from kvlab.lab.app import LabApp
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import short_ms
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.live import LiveDriver
from kvlab.lab.drivers.seek_targets import Moment
from kvlab.lab.screen.compose import compose
from kvlab.lab.tabs.load.plots import columns, scale, spark
from kvlab.lab.tabs.message_rows import arrived, in_flight
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId, OpId
from kvlab.script.parse import parse_line
from kvlab.script.run import config_of, run_scenario
from kvlab.script.session import ScriptSession
from kvlab.script.validate import validated
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import AnyEvent, Delivered, NodeReady, OpEnded, Used
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import SimWorld
from kvlab.world.sim.network import InFlight
from tests.lab.pilot import did, lab, lines_done, shows, sim, text, type_line, until, view_in
from tests.lab.sample_events import (
    KEY,
    births,
    config,
    loaded,
    messages_in_flight,
    model_of,
    put,
    view,
)


def drawn(seen: View, size: tuple[int, int] = (120, 40), theme: Theme | None = None) -> str:
    return "\n".join(compose(seen, size, theme or Theme()).text())


def on_messages(**changes: Any) -> View:
    return view(births(), put(), messages_in_flight(), tab="messages", **changes)


# -- messages ------------------------------------------------------------------------------------


def test_a_message_in_flight_shows_its_operation_and_its_age() -> None:
    row = next(row for row in drawn(on_messages(now_ms=912.4)).splitlines() if "Keep: store tea" in row)
    assert re.findall(r"\S+", row)[3:6] == ["n1", "→", "n4"]
    assert "cart:42" in row
    assert "for put 2" in row
    assert "12.0 ms" in row


def test_the_oldest_message_comes_first_and_heartbeats_are_hidden() -> None:
    rows = [row.kind for row in on_messages().wire_shown]
    assert rows == ["Keep", "Fetch"]
    assert "1 heartbeat hidden" in drawn(on_messages())
    asked = drawn(on_messages(heartbeats=True))
    assert [row.kind for row in on_messages(heartbeats=True).wire_shown] == ["Keep", "Fetch", "Beat"]
    assert "hidden" not in asked


def test_a_lost_message_says_why() -> None:
    assert "n1  ✗ n3  the network is cut: Keep: store tea  cart:42  for put 2" in drawn(on_messages())
    assert "Beat" not in drawn(on_messages())
    assert "n2  ✗ n1  the link loses messages: Beat" in drawn(on_messages(heartbeats=True))


def test_a_message_that_arrived_is_not_in_flight() -> None:
    arrived: list[AnyEvent] = [
        Delivered(901.0, NodeId("n4"), "n1.0.52", NodeId("n1"), "Keep", OpId("n1.0.5"))
    ]
    seen = view(births(), put(), messages_in_flight(), arrived, tab="messages")
    assert [row.kind for row in seen.wire_shown] == ["Fetch"]


def test_a_message_with_an_unknown_end_is_forgotten_after_a_while() -> None:
    late: list[AnyEvent] = [Delivered(30_000.0, NodeId("n1"), "n9.9.9", NodeId("n2"), "Kept")]
    assert not view(births(), messages_in_flight(), late, tab="messages").wire


@pytest.mark.parametrize("name", ["deliver", "lose", "repeat"])
def test_real_messages_cannot_be_controlled(name: str) -> None:
    assert "--world sim" in find(name).refusal(on_messages())
    assert not find(name).refusal(on_messages(moment=Moment(kind="sim")))
    assert "open its tab first: 4 (messages)" in find(name).refusal(
        view(births(), messages_in_flight(), moment=Moment(kind="sim"))
    )


@pytest.mark.long
def test_keys_deliver_lose_or_repeat_a_simulated_message() -> None:
    async def meddle(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("4", "space", "w")
        await shows(pilot, app, "IN FLIGHT 3", "in ")
        first, second = view_in(app).wire_shown[:2]
        await pilot.press("down", "d")
        await shows(pilot, app, "IN FLIGHT 2", "you lost it: Keep: store milk  cart:42")
        assert second.name not in [row.name for row in view_in(app).wire]
        await pilot.press("up", "up", "t")
        await shows(pilot, app, "IN FLIGHT 3", "x2")
        stored = len(app.driver.model.items)
        await pilot.press("enter")
        await did(pilot, app, f"deliver Keep from n1 to {first.to}")
        assert lines_done(app)[-3:-1] == [
            f"lose Keep from n1 to {second.to}",
            f"repeat Keep from n1 to {first.to}",
        ]
        await until(pilot, app, lambda: len(app.driver.model.items) == stored + 1, "the message to arrive")
        assert "PAUSED" in text(app)

    lab(meddle, first_put=False)


def flying(app):
    return [(row.kind, row.sender, row.to) for row in view_in(app).wire_shown]


@pytest.mark.long
def test_the_cursor_stays_in_its_row_after_a_delivery() -> None:
    async def deliver(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("4", "space", "w")
        await shows(pilot, app, "IN FLIGHT 3")
        _, second, third = view_in(app).wire_shown
        await pilot.press("down", "enter")
        await until(pilot, app, lambda: ("Kept", second.to, "n1") in flying(app), "the answer")
        assert view_in(app).message == third.name
        await pilot.press("down", "d")  # the last row
        await shows(pilot, app, "IN FLIGHT 2")
        assert view_in(app).message == third.name

    lab(deliver, first_put=False)


@pytest.mark.long
def test_messages_are_in_the_order_of_sending_while_time_stands_still() -> None:
    async def deliver(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("4", "space", "w")
        await shows(pilot, app, "IN FLIGHT 3")
        await pilot.press("t", "enter")
        await shows(pilot, app, "IN FLIGHT 4", "Kept")
        await pilot.press("g")
        await shows(pilot, app, "Fetch")
        sent = [event.msg for event in app.driver.model.sent]
        shown = [row.name for row in view_in(app).wire_shown]
        assert shown == sent[-len(shown) :]
        assert "oldest first" in text(app)

    lab(deliver, first_put=False)


@pytest.mark.long
@pytest.mark.parametrize("goes_on", [True, False], ids=["after the writes", "while they wait"])
def test_what_the_keys_did_is_saved_and_does_the_same_again(goes_on: bool) -> None:
    async def overtake(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("4", "space")
        await type_line(pilot, "put cart:42 milk via n1")
        await type_line(pilot, "put cart:42 bread via n1")
        await shows(pilot, app, "IN FLIGHT 6", "store milk", "store bread")
        await pilot.press("down", "down", "down", "enter")
        await shows(pilot, app, "Kept")
        await pilot.press("down", "down", "d")  # its answer
        await shows(pilot, app, "you lost it: Kept")
        if goes_on:
            await pilot.press("space")
            await until(pilot, app, lambda: len(app.driver.transcript) == 4, "both writes to end")

    driver = lab(overtake, first_put=False).driver
    saved = driver.transcript.scenario()
    assert re.search(r"\ndeliver Keep from n1 to (n\d) nth=2\nlose Kept from \1 to n1\n", saved)
    scenario = validated(saved)
    world = SimWorld(config_of(scenario))
    again = Model(world.config)
    world.watch(again.apply)
    world.run(world.start())
    assert world.run(run_scenario(scenario, world)).failure is None
    for ends in ("arrived", "dropped"):
        assert [end.msg for end in getattr(again, ends)] == [end.msg for end in getattr(driver.model, ends)]
    assert again.items == driver.model.items
    world.run(world.close())


@pytest.mark.long
def test_i_shows_and_hides_heartbeats() -> None:
    async def ask(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        # Without a delay, a heartbeat is too fast to see.
        await type_line(pilot, "slow n1 900ms")
        await pilot.press("4")
        await shows(pilot, app, "hidden")
        await pilot.press("i")
        await shows(pilot, app, "Gossip")
        await pilot.press("i")
        await until(pilot, app, lambda: "Gossip" not in text(app), "no heartbeat to be shown")

    lab(ask, driver=sim(7), first_put=False)


# -- load ----------------------------------------------------------------------------------------


def test_failures_in_the_last_second_are_marked_without_color() -> None:
    seen = view(births(), loaded()[:300], tab="load", now_ms=4000.0)
    plain = drawn(seen, theme=Theme(color=False))
    assert "75 ok  0 failed  25 unknown" in plain
    assert re.search(r"p50 3\.[567] ms  p99 ✗", plain)
    assert "✗ not served" in plain
    assert re.search(r" ✗✗│", plain)
    assert re.search(r" XX\|", drawn(seen, theme=Theme(ascii=True)))


def test_the_plot_ends_with_the_last_full_half_second() -> None:
    one: list[AnyEvent] = [OpEnded(1000.0, NodeId("n1"), OpId("n1.0.1"), "get", KEY, "ok", 1.0)]

    def column(now_ms: float) -> int:
        rows = drawn(view(births(), one, tab="load", now_ms=now_ms)).splitlines()
        return next(row.index("█") for row in rows if row.startswith("│    0 "))

    assert column(1999.0) == column(1500.0) == 73
    assert column(2500.0) == 71


def test_cpu_and_memory_are_shown_for_real_processes_only() -> None:
    wide = drawn(view(births(), loaded(), tab="load"))
    assert re.search(r"n4 +[▁-█]+ +128% +34 MB", wide)
    assert "n3 no numbers" in wide
    assert "CPU" in wide


def test_a_scale_is_round_and_higher_than_its_values() -> None:
    assert [scale(value) for value in (0, 0.7, 1, 3, 51, 1999, 2010)] == [1, 1, 1, 5, 100, 2000, 5000]
    assert spark([0, 1, 50, 100], 100) == " ▁▄█"


@pytest.mark.long
def test_keys_start_a_load_change_its_rate_and_stop_it() -> None:
    async def load(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("5", "down")
        await shows(pilot, app, "Send 50 customers a second")
        await pilot.press("l")
        await shows(pilot, app, "l stop load", "No server is full")
        await pilot.press("down")
        await until(pilot, app, lambda: view_in(app).loading.startswith("load 20/s"), "the other rate")
        await pilot.press("l")
        await until(pilot, app, lambda: not view_in(app).loading, "the load to end")
        lines = [getattr(entry, "line", "") for entry in app.driver.model.log][-4:]
        assert lines == [
            "service-time 5ms",
            "load 50/s for 10m reads=80% keys=1000 arrivals=random patience=500ms",
            "load set rate=20/s",
            "load stop",
        ]
        await type_line(pilot, "load 10/s for 100ms")
        await shows(pilot, app, "load 10/s for 100ms: 1 ")

    lab(load, first_put=False)


@pytest.mark.processes
def test_real_processes_are_measured() -> None:
    async def measure(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("5")
        await until(
            pilot,
            app,
            lambda: len(re.findall(r"n[1-5] [ ▁-█]+\d+% +\d+ MB", text(app))) == 5,
            "five processes",
        )
        await pilot.press("4", "enter")
        await shows(pilot, app, "--world sim lets you decide about messages")

    lab(measure, driver=LiveDriver(ProcessWorld(config())), first_put=False)


@pytest.mark.long
def test_the_model_stays_small_after_many_operations() -> None:
    """However many events come, the model keeps only the last ones."""
    events: list[AnyEvent] = [
        OpEnded(i / 5, NodeId("n1"), OpId(f"n1.0.{i}"), "get", KEY, "ok", 1 + i % 50) for i in range(20_000)
    ]
    events += [Used(i * 1000.0, NodeId("n1"), 5.0, 1) for i in range(500)]
    model = model_of(births(), events)
    assert len(model.ended.quarters()) == 16
    assert len(model.used[NodeId("n1")]) == 60


def test_the_last_arrived_messages_are_listed_without_heartbeats() -> None:
    seen = on_messages()
    assert [(row.sender, row.to, row.kind) for row in arrived(seen.model)[:2]] == [
        ("n2", "n1", "Kept"),
        ("n1", "n2", "Keep"),
    ]
    assert "n2  → n1  Kept: stored" in drawn(seen)
    beat: list[AnyEvent] = [Delivered(950.0, NodeId("n1"), "n2.0.8", NodeId("n2"), "Beat")]
    assert arrived(view(births(), put(), messages_in_flight(), beat).model) == arrived(seen.model)
    assert "LAST ARRIVED, without heartbeats\n none yet" in drawn(view(births(), tab="messages"))


def test_a_recording_never_suggests_a_write() -> None:
    seen = drawn(view(births(), tab="messages", simulated=True, moment=Moment(kind="replay", paused=True)))
    assert "No message is in flight at this moment. n goes one step on" in seen
    assert "w to write" not in seen


@pytest.mark.long
def test_a_message_that_you_lost_never_arrives() -> None:
    async def drop(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("space", "4")
        await pilot.press("w")
        await shows(pilot, app, "IN FLIGHT 3", "Keep")
        await pilot.press("d")
        await shows(pilot, app, "you lost it", "IN FLIGHT 2")

    lab(drop, first_put=False)


@pytest.mark.parametrize(
    ("ms", "text"), [(0.032, "0.03 ms"), (0.4, "0.4 ms"), (1.84, "1.8 ms"), (1509.6, "1510 ms")]
)
def test_a_short_time_is_never_shown_as_zero(ms: float, text: str) -> None:
    assert short_ms(ms) == text


def test_an_ascii_plot_has_only_the_signs_of_its_legend() -> None:
    canvas = Canvas((2, 2), Theme(ascii=True))
    columns(canvas, [(1, 16), (11, 11)], 16, ("red", "blue"))
    assert canvas.text() == [":#", "##"]


@pytest.mark.parametrize("moment", [Moment(in_past=True), Moment(kind="replay")])
def test_the_past_never_says_that_there_was_no_load(moment: Moment) -> None:
    seen = drawn(view(births(), loaded(), tab="load", moment=moment, why_not_do="the past"))
    assert re.search(r"served [1-9]", seen)
    assert "No load" not in seen


def test_a_recording_of_the_simulator_does_not_wait_for_cpu_numbers() -> None:
    ready: list[AnyEvent] = [NodeReady(0.0, NodeId("n1"), 0)]
    assert "simulated nodes share one process" in drawn(view(ready, tab="load", moment=Moment(kind="replay")))


def test_a_message_whose_event_is_forgotten_still_has_its_type() -> None:
    known = [InFlight("n1.0.9", NodeId("n1"), NodeId("n2"), "Keep", OpId(""), KEY, 9000.0)]
    seen = view(births(), tab="messages", wire=in_flight(model_of(births()), 0.0, known))
    assert re.search(r"in \d+ ms n1  → n2  Keep ", drawn(seen))


@pytest.mark.parametrize("stage", [2, 4, 5, 6, 8, 9, 10, "majority", "abd"])
def test_the_line_of_each_row_moves_the_message_of_that_row(stage) -> None:
    stage = stage if isinstance(stage, int) else f"{example(stage)}"
    world = SimWorld(config_of(validated(f"cluster stage={stage} nodes=3")))
    model, session, random = Model(world.config), ScriptSession(world), Random(1)
    world.watch(model.apply)
    world.run(world.start())
    world.run(session.do(parse_line("put cart:42 eggs")))
    for line in ("put cart:42 milk", "put cart:42 bread", "get cart:42", "del cart:42"):
        world.run(session.do(parse_line(f"begin {line} via n1")))
    moved = 0
    while moved < 40 and (rows := in_flight(model, world.at_ms(), world.in_flight())):
        row, verb = random.choice(rows), random.choice(["deliver", "deliver", "lose", "repeat"])
        world.run(session.do(parse_line(row.line(verb))))
        left = [message.msg for message in world.in_flight()].count(row.name)
        assert left == row.copies + (1 if verb == "repeat" else -1), row.line(verb)
        moved += 1
    assert moved >= 4
    world.run(world.close())
