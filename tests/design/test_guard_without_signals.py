"""The guard of a browser. With a stand-in for `sys.monitoring`, a test decides when it looks."""

import sys
import time
from itertools import count
from types import SimpleNamespace

import pytest

from kvlab.usercode import loop_guard
from kvlab.usercode.load_file import PieceFailed


class Monitoring:
    """What the guard uses of `sys.monitoring`, for one tool. The code under test calls `jump` itself."""

    DISABLE = object()
    events = SimpleNamespace(JUMP=1, PY_START=2)

    def __init__(self):
        self.tool, self.wanted, self.callbacks, self.disabled = None, 0, {}, set()

    def get_tool(self, _):
        return self.tool

    def use_tool_id(self, _, name):
        assert self.tool is None
        self.tool = name

    def free_tool_id(self, _):
        self.tool = None

    def register_callback(self, _, event, callback):
        self.callbacks[event] = callback

    def set_events(self, _, events):
        assert self.tool is not None
        self.wanted = events

    def restart_events(self):
        self.disabled.clear()

    def jump(self, code):
        wanted = self.wanted & self.events.JUMP and code not in self.disabled
        if wanted and self.callbacks[self.events.JUMP](code, 0, 0) is self.DISABLE:
            self.disabled.add(code)


LOOP = compile("for _ in turns: jump()", "mine.py", "exec")


@pytest.fixture
def browser(monkeypatch):
    """Each look at the clock takes half a tick."""
    monitoring = Monitoring()
    monkeypatch.setattr(sys, "monitoring", monitoring)
    monkeypatch.setattr(time, "perf_counter", count(0, loop_guard.TICK_S / 2).__next__)
    monkeypatch.setattr(time, "process_time", float)

    def loop(turns):
        exec(LOOP, {"turns": turns, "jump": lambda: monitoring.jump(LOOP)})

    return SimpleNamespace(
        monitoring=monitoring, guard=lambda file: loop_guard.Guard([file], signals=False), loop=loop
    )


def test_guard_ends_a_loop_after_its_ticks_and_then_gives_the_tool_back(browser):
    with pytest.raises(PieceFailed, match="line 1: this never returns"), browser.guard("mine.py"):
        browser.loop(turns := iter(range(100)))
    assert next(turns) == 2 * loop_guard.TICKS_MAX
    assert (browser.monitoring.tool, browser.monitoring.wanted) == (None, 0)


@pytest.mark.parametrize(("slower", "longer"), [(10, 10), (10**6, loop_guard.SLOWNESS_MAX)])
def test_a_slower_machine_gives_a_call_as_much_more_time(browser, monkeypatch, slower, longer):
    monkeypatch.setattr(time, "process_time", count(0, slower * loop_guard.PROBE_S).__next__)
    with pytest.raises(PieceFailed, match="this never returns"), browser.guard("mine.py"):
        browser.loop(turns := iter(range(10_000)))
    assert next(turns) >= 2 * (loop_guard.TICKS_MAX - 1) * longer


def test_a_file_that_one_guard_has_ignored_is_watched_by_the_next(browser):
    with browser.guard("other.py"):
        browser.loop(range(100))
    assert browser.monitoring.disabled == {LOOP}
    with pytest.raises(PieceFailed, match="this never returns"), browser.guard("mine.py"):
        browser.loop(range(100))


def test_the_outer_guard_goes_on_after_an_inner_one(browser):
    with browser.guard("mine.py"):
        with browser.guard("mine.py"):
            pass
        with pytest.raises(PieceFailed, match="this never returns"):
            browser.loop(range(100))


@pytest.mark.long
def test_quick_loop_seldom_looks_at_the_clock_and_still_ends(browser, monkeypatch):
    looks, turns = count(), iter(range(1_000_000))
    monkeypatch.setattr(time, "perf_counter", lambda: next(looks) * loop_guard.QUICK_JUMPS_S * 0.9)
    with pytest.raises(PieceFailed, match="this never returns"), browser.guard("mine.py"):
        browser.loop(turns)
    assert next(turns) > 20 * next(looks)
