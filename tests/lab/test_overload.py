"""The lab when servers have queues, and when the machine can't keep up with the simulator."""

import asyncio

import pytest
from msgspec.structs import replace

from kvlab.lab.drivers import event_log, simulated
from kvlab.lab.drivers.base import Run
from kvlab.lab.drivers.seek_targets import Moment
from kvlab.lab.drivers.slowdown import Slowdown
from kvlab.lab.experiment.facts import facts_of
from kvlab.lab.screen.last_load import at_last_load
from kvlab.script.parse import parse_line
from kvlab.trace import cluster_state
from kvlab.trace.events import LoadSampled, Stored
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import SimWorld
from tests.lab.keyboard import open_demo, open_lab
from tests.lab.overdraw import no_overdraw
from tests.lab.sample_events import config

pytestmark = pytest.mark.long

RUSH = "load 1000/s for 300ms patience=50ms"


def queued(keys):
    return sum(server.queued for server in keys.model.load_samples[-1].servers)


def test_queues_are_sampled_until_they_are_empty_and_then_nothing_more_happens():
    with open_lab(1, service_ms=5) as keys:
        keys.type(RUSH)
        after_the_load = queued(keys)
        keys.wait(500)
        assert 0 < queued(keys) < after_the_load
        keys.wait(20_000)
        assert queued(keys) == 0
        assert "Nothing more will happen by itself" in keys.press("n")


def test_without_a_service_time_only_a_load_is_sampled():
    with open_lab(7) as keys:
        keys.wait(600)
        assert not keys.model.load_samples
        keys.type("service-time 5ms")
        keys.wait(600)
        assert all(server.busy_ms for server in keys.model.load_samples[-1].servers)  # with gossip


def test_a_branch_repeats_the_samples():
    with open_lab(5, service_ms=5) as keys:
        keys.type("load 100/s for 600ms")
        keys.press("b b b")
        assert "A new branch begins" in keys.type("kill n5")


def test_what_a_load_has_left_in_the_queues_is_no_news(monkeypatch):
    monkeypatch.setattr(cluster_state, "OPERATIONS_MAX", 10)
    monkeypatch.setattr(cluster_state, "FORGOTTEN_MAX", 10)
    with open_lab(5, service_ms=5) as keys:
        keys.type(RUSH, "kill n5")
        assert "n5 is dead" in keys.wait(1000)
        assert not keys.controls.runner.player.film.flights
        assert all(op.kind for op in keys.model.operations.values())


def test_slowdown_is_the_time_that_was_due_over_the_time_that_passed():
    slowdown = Slowdown()
    slowdown.note(0.5, 500, 400)
    assert slowdown.factor == 1
    slowdown.note(0.5, 500, 350)
    assert slowdown.factor == 4
    slowdown.note(1.0, 1000, 50)
    assert slowdown.factor == 1


@pytest.mark.parametrize(
    ("moment", "badge"),
    [
        (Moment(kind="sim", slowdown=3.24), "simulated, 3.2x too slow"),
        (Moment(kind="sim", slowdown=12.3, speed=2), "simulated x2, 12x too slow"),
    ],
)
def test_the_header_says_how_slow(moment, badge):
    assert moment.badge == badge


def test_time_slows_down_when_the_simulator_gets_too_little(monkeypatch):
    with open_lab(7) as keys:
        driver = keys.controls.driver
        began_ms = driver.world.at_ms()
        with monkeypatch.context() as patch:
            patch.setattr(simulated, "BUDGET_S", 0.0)
            for _ in range(10):
                driver.tick(0.125)
        assert "simulated, 4.0x too slow" in keys.do(lambda: None, 0)
        while driver.lags:
            driver.catch_up()
        assert driver.world.at_ms() - began_ms == pytest.approx(1000 * simulated.HURRY_S, abs=1)
        assert "too slow" not in keys.press("space space")


def test_work_for_clients_who_have_left_is_not_charted_as_served():
    with open_lab(1, service_ms=5) as keys:
        keys.type(RUSH)
        keys.wait(1000)
        assert keys.model.load_samples[-1].servers[0].abandoned_ms
        assert facts_of(keys.model, keys.controls.driver.shown_ms()).columns[-1].served == 0


def test_the_log_gets_shorter_when_its_events_have_many_siblings(monkeypatch):
    monkeypatch.setattr(event_log, "CHUNK", 10)
    monkeypatch.setattr(event_log, "VALUES_MAX", 250)
    for siblings, kept in ((0, 51), (10, 21), (1000, 11)):
        log = event_log.Timeline(config(6))
        for number in range(51):
            log.append(Stored(number, "n1", b"key", b"value", 1, 1, "", (b"sibling",) * siblings))
        assert log.end - log.first == kept
        assert log.model_at(log.first).count == log.first


def test_the_tour_of_chapter_1_ends_with_an_overload():
    with open_lab(1) as keys:
        assert "Do 180 a second wait?" in keys.press("enter enter enter enter")
        assert "n1 isn't full" in keys.press("enter")
        assert keys.controls.tab == "load"
        keys.press("enter")
        assert "of its work is for customers who have left" in keys.wait(10_000)
        calm, bent, drowned = (trial.figures for trial in keys.controls.view().trials)
        assert (calm.served, bent.served, drowned.served) == (1, 1, 0)
        assert bent.reads[1] > 3 * calm.reads[1]
        assert "Still broken:" in keys.press("enter")
        assert keys.controls.tab == "cluster"


def test_the_demo_of_chapter_1_keeps_its_charts_while_the_lecturer_talks():
    with no_overdraw(), open_demo(1) as keys:
        assert "requests a second" not in keys.press("j 8")
        assert "▲180/s" in keys.press("right")
        drowned = keys.press("right right")
        assert "served 0" in drowned
        assert "of its work is for customers who have left" in drowned
        keys.wait(3000)
        assert keys.wait(0) == drowned


def test_each_tab_says_once_that_it_is_a_model():
    with open_lab(5) as keys:
        assert "model:" not in keys.screen
        keys.type("service-time 7ms")
        assert [keys.press(tab).count("model: 7 ms") for tab in "2345671"] == [1] * 7


@pytest.mark.processes
def test_real_queues_are_sampled_without_a_load():
    async def sampled():
        run, idle = Run(ProcessWorld(replace(config(1), service_ms=5))), asyncio.Queue()
        run.watchers.append(lambda event: isinstance(event, LoadSampled) and idle.put_nowait(event))
        await run.start()
        try:
            return [await idle.get() for _ in range(3)]
        finally:
            await run.close()

    assert not any(sample.counts.offered for sample in asyncio.run(sampled()))


def test_the_last_load_ends_with_its_last_whole_sample():
    with open_lab(1, service_ms=5) as keys:
        assert at_last_load(keys.controls.view()) is None
        keys.type("load 1000/s for 1s patience=50ms", "wait 1s")
        samples = at_last_load(keys.controls.view()).model.load_samples
        assert [one.at_ms for one in samples] == sorted({one.at_ms for one in samples})
        assert samples[-1].counts.offered == pytest.approx(250, abs=1)


def test_simulator_does_not_catch_up_between_two_lines_of_a_script():
    async def main():
        driver = simulated.SimDriver(SimWorld(config(stage=1, nodes=1)))
        await driver.start()
        driver.change_speed(+3)
        waited = driver.do(parse_line("wait 10ms"))
        while not waited.done():
            driver.tick(0.25)
        driver.catch_up()
        return driver.world.at_ms()

    assert asyncio.run(main()) <= simulated.SLICE_MS
