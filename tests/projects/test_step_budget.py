"""The meter counts each kind of loop, and names the function with the most steps."""

from itertools import islice

import pytest

from kvlab.course.engine.check_parts import SLOW_STEPS, slowest
from kvlab.course.engine.requirements import STRETCHES, WAIT_STEPS
from kvlab.course.engine.step_budget import BATCH_MAX, METER, run_counted
from kvlab.course.verdict import Hotspot
from kvlab.usercode.load_file import PieceFailed

STRETCH = 200_000
LOOPS = [
    "for _ in range(n): pass",
    "while n: n -= 1",
    "[x for x in range(n) if False]",
    "sum(x for x in range(n))",
    "{y: x for x in [1] for y in range(n - 1)}",
    "list(map(lambda x: x, range(n)))",
]


@pytest.fixture
def load(tmp_path):
    def load(text, steps=STRETCH * STRETCHES):
        (path := tmp_path / "counted.py").write_text(text)
        METER.begin(str(path), steps)
        METER.reset_profile()
        return run_counted(path)

    return load


@pytest.mark.long
@pytest.mark.parametrize("loop", LOOPS)
@pytest.mark.parametrize("stretch", [20, STRETCH])
def test_loop_may_use_its_whole_stretch_and_hardly_more(load, loop, stretch):
    work = load(f"def work(n):\n    {loop}\n", stretch * STRETCHES).work
    for _ in range(3):  # each begins at another place in a batch
        work(stretch - 1)
        METER.charge_wait()
    with pytest.raises(PieceFailed, match=rf"line 2: .* {stretch:,} steps without an `await`"):
        work(int(1.02 * stretch) + 3)
    with pytest.raises(PieceFailed):
        work(0)


def test_loop_that_breaks_pays_only_for_its_turns(load):
    load("for x in range(10**12):\n    if x == 50_000: break\n")
    assert STRETCH * STRETCHES - METER.left == pytest.approx(50_000, abs=BATCH_MAX)


def test_count_is_the_same_whatever_ran_before(load):
    counts = set()
    for before in range(0, 1000, 70):
        work = load(f"def work(n):\n    {LOOPS[0]}\n").work
        work(before)
        METER.renew()
        work(1500)
        counts.add(METER.left)
    assert len(counts) == 1


@pytest.mark.long
def test_first_step_after_the_last_wait_is_refused(load):
    work = load("def work(): pass", steps=1_000_000).work
    work()
    for _ in range(1_000_000 // WAIT_STEPS + 1):
        METER.charge_wait()
    with pytest.raises(PieceFailed, match="steps in one check"):
        work()


@pytest.mark.long
def test_meter_still_counts_after_an_endless_recursion(load):
    module = load("def deep():\n    deep()\n", steps=10**9)
    for ticks in range(BATCH_MAX):  # so once, a batch ends in the deepest call
        METER.renew()
        list(islice(METER.ticks, ticks))
        with pytest.raises(RecursionError):
            module.deep()
    assert load("total = sum(1 for _ in range(5000))").total == 5000


def test_hotspot_is_the_function_around_the_loop_unless_messages_take_longer(load):
    load(
        "def walk():\n    return [x for x in range(99)]\ndef ask():\n    walk()\nfor _ in range(1000): ask()"
    )
    hotspot = METER.hotspot()
    assert (hotspot.function, hotspot.calls) == ("walk", 1000)
    assert hotspot.steps == pytest.approx(100_000, rel=0.05)
    for _ in range(1100):
        METER.charge_wait()
    assert METER.hotspot() is None
    load("def walk():\n    return [x for x in range(2000)]\nwalk()")
    assert METER.hotspot() == Hotspot("walk", 1, 2 * BATCH_MAX)


def test_loop_without_a_wait_has_pulses_and_a_block_apart_has_its_own_steps(load):
    work, pulses = load(f"def work(n):\n    {LOOPS[0]}\n").work, []
    with METER.pulsing(lambda: pulses.append(1)):
        work(STRETCH - 1)
    assert len(pulses) > 100
    with METER.separate_budget():
        work(STRETCH - 1)


def test_hotspots_of_parts_add_up():
    half, other = Hotspot("walk", 7, SLOW_STEPS // 2), Hotspot("merge", 1, SLOW_STEPS - 1)
    assert slowest([half, other, None]) is None
    assert slowest([half, other, half]) == Hotspot("walk", 14, SLOW_STEPS)
    assert slowest([half], seconds=60) == half
