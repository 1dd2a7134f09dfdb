"""The lab when servers have queues, and when the machine can't keep up with the simulator."""

import pytest

from kvlab.lab.drivers import simulated
from kvlab.lab.drivers.seek_targets import Moment
from kvlab.lab.drivers.slowdown import Slowdown
from kvlab.trace import cluster_state
from tests.lab.keyboard import open_lab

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
