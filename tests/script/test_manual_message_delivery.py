"""`inbox`, `begin`, and the lines that move one message."""

import pytest

from kvlab.script.parse import ScriptError
from kvlab.script.run import config_of, run_scenario
from kvlab.script.validate import validated
from kvlab.world.sim import SimWorld

START = "cluster stage=3 nodes=3; inbox Keep; begin put cart:42 milk via n2"


def run(lines):
    scenario = validated(lines.replace("; ", "\n"))
    world = SimWorld(config_of(scenario))
    world.run(world.start())
    report = world.run(run_scenario(scenario, world))
    waiting = world.network.waiting()
    world.run(world.close())
    assert report.holds, report.failure
    return report, waiting


def test_message_waits_until_it_is_delivered_and_time_stands_still():
    report, waiting = run(
        f"{START}; expect cart:42 at n1 = missing; deliver Keep from n2 to n1; expect cart:42 at n1 = milk"
    )
    assert (waiting, report.took_ms < 0.1) == ([], True)
    assert report.steps[3].text.startswith("put cart:42 milk via n2: ok")


def test_nth_counts_from_the_oldest():
    both = f"{START}; begin put cart:42 bread via n2"
    run(f"{both}; deliver Keep from n2 to n1; expect cart:42 at n1 = milk")
    run(f"{both}; deliver Keep from n2 to n1 nth=2; expect cart:42 at n1 = bread")


@pytest.mark.parametrize(
    ("line", "left"),
    [
        ("heal", 1),
        ("lose Keep from n2 to n1", 0),
        ("repeat Keep from n2 to n1", 2),
        ("kill n1", 0),
        ("kill n2", 1),
    ],
)
def test_what_is_left_in_the_inbox(line, left):
    assert len(run(f"{START}; {line}")[1]) == left


def test_cut_stops_a_new_message_but_not_one_that_waits_already():
    _, waiting = run(
        f"{START}; partition n1 | others; begin put cart:42 bread via n2; deliver Keep from n2 to n1; "
        "expect cart:42 at n1 = milk"
    )
    assert waiting == []


def test_slow_message_comes_to_the_inbox_only_when_time_has_passed():
    slow = START.replace("inbox", "slow n1 50ms; inbox")
    assert [len(run(lines)[1]) for lines in (slow, f"{slow}; wait 60ms")] == [0, 1]


def test_message_can_be_delivered_without_an_inbox():
    run(
        "cluster stage=3 nodes=3; slow n1 1s; begin put cart:42 milk via n2; wait 1ms; "
        "deliver Keep from n2 to n1; expect cart:42 at n1 = milk"
    )


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("deliver Keep from n3 to n1", "no Keep is in flight from n3 to n1"),
        (
            "lose Keep from n2 to n1 nth=2",
            "no Keep with nth=2 in flight from n2 to n1. The last one has nth=1",
        ),
        ("repeat Keeep from n2 to n1", "there is no message Keeep. Did you mean Keep"),
        ("inbox Keep Fech", "there is no message Fech"),
        ("begin kill n1", "`begin` needs a put, a get or a del"),
        ("begin get cart:42 r=2", "r=2 is impossible"),
    ],
)
def test_line_that_makes_no_sense_is_refused(line, error):
    with pytest.raises(ScriptError, match=error):
        run(f"{START}; {line}")
