"""Which line the guard names, and which time it counts. These tests make its ticks themselves."""

import bdb
import signal
import sys
import threading
import time
from itertools import count

import pytest

from kvlab.design.disk.serialize import MODULE, Packer
from kvlab.usercode.load_file import PieceFailed
from kvlab.usercode.loop_guard import TICKS_MAX, Endless, Guard, line_now


def run(code, **names):
    """Run this as a reader's file, under a guard that ticks at each call of `tick`."""
    with Guard(["mine.py"], tick_s=1000):
        exec(compile(code, "mine.py", "exec"), {"tick": tick, **names})


def tick():
    signal.raise_signal(signal.SIGALRM)


def test_guard_names_the_loop_also_if_its_first_tick_came_before_that_call():
    with pytest.raises(PieceFailed, match="line 2: this never returns"):
        run("def keep():\n    while True: tick()\ndef put():\n    tick()\n    keep()\nput()")


def test_guard_names_the_loop_and_not_a_slow_call_in_it():
    with pytest.raises(PieceFailed, match="line 4: this never returns"):
        run("def slow():\n    tick(); tick()\ntick(); tick()\nwhile True: slow()")


def test_the_jump_at_the_end_of_a_loop_has_a_line():
    lines = []

    def note(frame, *_):
        frame.f_trace_opcodes = True
        lines.append(line_now(frame))
        return note

    code = compile("\nfor one in range(3):\n    if one == 1:\n        two = 2", "mine.py", "exec")
    before = sys.gettrace()
    sys.settrace(note)
    try:
        exec(code, {})
    finally:
        sys.settrace(before)
    assert set(lines[1:]) == {2, 3, 4}


def packing(ticks):
    """Return a call into kvlab's own work that lasts this many ticks."""

    class Slow:
        def __reduce__(self):
            for _ in range(ticks):
                tick()
            return int, ()

    Slow.__module__, packer = MODULE, Packer()
    return lambda: packer.pack(Slow())


@pytest.mark.long
def test_a_long_save_is_no_endless_loop():
    run("for _ in range(5): save()\nsaved()", save=packing(50), saved=(done := count()).__next__)
    assert next(done) == 1


def test_an_endless_loop_of_saves_ends_later():
    with pytest.raises(PieceFailed, match="line 1: this never returns"):
        run("for _ in turns: save()", save=packing(1), turns=(turns := iter(range(100))))
    assert next(turns) == pytest.approx(16, abs=1)


@pytest.fixture
def waiting(monkeypatch):
    """The process computes nothing, so each tick counts as a whole."""
    monkeypatch.setattr(time, "process_time", float)


@pytest.mark.usefixtures("waiting")
def test_a_call_ends_at_the_last_tick_that_it_may_take():
    with pytest.raises(PieceFailed, match="line 1: this never returns"):
        run("for _ in turns: tick()", turns=(turns := iter(range(100))))
    assert next(turns) == TICKS_MAX


@pytest.mark.usefixtures("waiting")
def test_a_long_save_does_not_give_a_stuck_call_new_time():
    with pytest.raises(PieceFailed, match="line 3: this never returns"):
        run(f"for _ in range({TICKS_MAX - 1}): tick()\nsave()\ntick()", save=packing(5))


def test_calls_that_return_may_use_all_of_their_time():
    with Guard(["mine.py"], tick_s=1000, limit_s=2000, error=Endless):
        tick()
        tick()
        with pytest.raises(Endless, match=r"^mine\.py: this goes on forever"):
            tick()


def test_guard_ends_a_loop_without_the_signal_if_that_is_taken():
    before = signal.signal(signal.SIGALRM, signal.SIG_IGN)
    try:
        with pytest.raises(PieceFailed, match="line 1: this never returns"), Guard(["mine.py"], tick_s=0.005):
            exec(compile("for _ in range(10**9): pass", "mine.py", "exec"), {})
        assert signal.getsignal(signal.SIGALRM) is signal.SIG_IGN
    finally:
        signal.signal(signal.SIGALRM, before)


def test_time_in_a_debugger_does_not_count():
    class Person(bdb.Bdb):
        thought = 0

        def user_line(self, frame):
            for self.thought in range(20):
                tick()
            self.set_continue()

    before = sys.gettrace()
    try:
        run("stop()\nafter = 1", stop=(person := Person()).set_trace)
    finally:
        sys.settrace(before)
    assert person.thought == 19


def test_guard_leaves_the_signal_as_it_found_it_also_when_it_is_entered_twice():
    with (guard := Guard(["mine.py"])):
        threads = set(threading.enumerate())
        with guard:
            assert set(threading.enumerate()) <= threads
        assert signal.getitimer(signal.ITIMER_REAL)[1] > 0
    assert (signal.getsignal(signal.SIGALRM), signal.getitimer(signal.ITIMER_REAL)) == (
        signal.SIG_DFL,
        (0, 0),
    )
