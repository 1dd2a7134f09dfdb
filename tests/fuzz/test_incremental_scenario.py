"""A timeline runs lines while they are written, just as the finished scenario will."""

import pytest

from kvlab.errors import OwnCodeFailed
from kvlab.fuzz.attack.incremental_scenario import Timeline, sleep
from kvlab.promises import Fault
from kvlab.script.commands import Get, Heal, Kill, Put, Restart
from kvlab.script.noderef import NodeName
from kvlab.trace import events

N1, N2 = NodeName("n1"), NodeName("n2")


def times(parts):
    return [[at.ms for at in episode.lines] for episode in parts.timeline.episodes]


@pytest.mark.parametrize(("passed_ms", "next_ms"), [(0, 1), (0.4, 1), (7, 8), (6.9999999, 8)])
def test_a_new_line_is_for_the_next_millisecond_since_the_start_of_the_timeline(start, passed_ms, next_ms):
    parts = start()
    parts.wait(100)
    timeline = Timeline(parts.session)
    parts.wait(passed_ms)
    assert (timeline.now_ms, timeline.next_ms) == (pytest.approx(passed_ms), next_ms)


def test_an_operation_runs_at_its_time_and_gives_its_result(start):
    parts = start()
    read = parts.timeline.operate(Get(b"k", N2), 20)
    parts.timeline.operate(Put(b"k", b"v", N1))
    parts.run(parts.timeline.ended())
    assert [at.ms for at in parts.timeline.operations] == [21, 1]
    assert (read.result().values, parts.timeline.now_ms) == ((b"v",), pytest.approx(21))


def test_in_one_millisecond_operations_come_first_and_then_each_episode_in_its_order(start):
    parts, ran = start(), []
    parts.world.watch(lambda event: ran.append(type(event)), traffic=False)
    first = parts.timeline.begin(Fault.RESTART, [Kill(N1)], [Restart(N1)])
    parts.timeline.begin(Fault.DEATH, [Kill(N1)], [])
    parts.timeline.end(first)
    put = parts.timeline.operate(Put(b"k", b"v", N1))
    parts.wait()
    lives = [kind for kind in ran if kind in (events.NodeKilled, events.NodeReady)]
    assert lives == [events.NodeKilled, events.NodeReady, events.NodeKilled]
    assert put.result().outcome != "failed"


def test_an_episode_ends_once_and_never_before_its_last_line(start):
    parts = start()
    late = parts.timeline.begin(Fault.RESTART, [Kill(N1)], [Restart(N1)], 30)
    soon = parts.timeline.begin(Fault.RESTART, [Kill(N2)], [Restart(N2)])
    parts.timeline.begin(Fault.LOSS, [Heal()], [Heal()])
    parts.timeline.end(late, 5)
    parts.timeline.end(soon, 5)
    parts.timeline.end_all()
    assert (times(parts), parts.timeline.count) == ([[31, 31], [1, 6], [1, 1]], 3)


def test_a_line_that_makes_no_sense_by_then_is_skipped(start):
    parts = start()
    parts.timeline.begin(Fault.RESTART, [Restart(N1), Kill(N2)], [])
    parts.run(parts.timeline.ended())
    assert [*parts.world.network.lives] == ["n1", "n3"]


def test_a_design_that_fails_in_a_line_ends_the_run(start):
    parts = start("""
        def __init__(self):
            if self.store:
                raise KeyError("second life")
    """)
    parts.write()
    parts.timeline.begin(Fault.RESTART, [Kill(N1), Restart(N1)], [])
    with pytest.raises(OwnCodeFailed, match="second life"):
        parts.wait()


def test_an_error_in_a_task_ends_the_run(start):
    async def broken():
        raise KeyError("ours")

    parts = start()
    parts.timeline.spawn(broken())
    with pytest.raises(KeyError, match="ours"):
        parts.wait()


def test_after_its_close_no_line_and_no_task_runs(start):
    parts = start()
    task = parts.timeline.spawn(sleep(100))
    put = parts.timeline.operate(Put(b"k", b"v", N1), 20)
    parts.wait()
    parts.timeline.close()
    parts.wait(50)
    assert (task.cancelled(), put.cancelled(), parts.probe.stored("n1", b"k")) == (True, True, ())
