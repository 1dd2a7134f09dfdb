"""The rules of a break-it exercise are judged by what happened in the run, and not by its words."""

import math

import pytest
from msgspec.structs import replace

from kvlab.course.breaking import Became, try_to_break
from kvlab.course.breaking.rules import is_kept
from kvlab.course.chapters import chapters
from kvlab.course.exercise_interface import Break
from kvlab.errors import UserError
from kvlab.script.run import config_of
from kvlab.script.validate import validated
from kvlab.web.run_scenario import play
from kvlab.world.sim import SimWorld

CHAPTERS = chapters()
CLUSTERS = {
    3: "cluster stage=3 nodes=4",
    4: "cluster stage=4 n=3 w=3",
    5: "cluster stage=5 n=3 r=2 w=2",
    7: "cluster stage=7 n=3 r=2 w=2",
    9: "cluster stage=9 n=3 r=2 w=2 seed=9",
    10: "cluster stage=10 nodes=3 recovery=off",
}


def tried(number, lines, chapter=None):
    text = "\n".join([CLUSTERS[number], *lines.split("; ")])
    return try_to_break(chapter or CHAPTERS[number], validated(text))


@pytest.mark.parametrize(
    ("number", "lines", "refusal"),
    [
        (3, "put k a; then kill k#1; then restart k#1; get k", "no node may die. But n. was killed at 0.0"),
        (3, "put k a; blackout k#1; restart k#1; get k", "no node may die"),
        (3, "put k a; at 1ms rot k at k#1; get k", "line 3: this attack can't use `rot`"),
        (3, "put k a; remove k#1", "no node may leave. But n. left"),
        (3, "partition k#1 | others; put k a via k#out", "in a partition. But Keep from n. to n."),
        (4, "cut from k#1 to k#2; put k a via k#1", "no message may be lost"),
        (4, "hold Keep to k#2 as never; put k a via k#1", "no message may be lost. .* never arrived"),
        (4, "hold Keep to k#2 late=50ms; put k a via k#1", r"no message may be slow. But Keep .* took \d+"),
        (4, "hold Keep to k#2 late=1ms copies; put k a via k#1", "no message may arrive twice"),
        (4, "then pause k#2; then resume k#2", "no node may be paused"),
        (4, "add n6", "no node may join. But n6 joined"),
        (5, "then skew n1 +5s", "all clocks must be right. But the clock of n1"),
        (5, "then put k a w=1", "each write needs at least w=2. But one had w=1"),
        (5, "at 1ms get k r=1", "each read needs at least r=2. But one had r=1"),
        (7, "hold Keep to k#2 lost; put k a via k#1", "no message may be lost"),
        (10, "then backup n1", "can't use `backup`"),
    ],
)
def test_a_forbidden_fault_is_refused_by_whichever_command(number, lines, refusal):
    with pytest.raises(UserError, match=refusal):
        tried(number, lines)


@pytest.mark.long
@pytest.mark.parametrize(
    ("number", "lines"),
    [
        (4, "lose n1 0%; slow n1 0ms; duplicate n1 0%; skew n1 +0ms; put k a"),
        (4, "partition n1 | others; heal; put k a"),
        (4, "at 1ms restart n1; put k a"),
        (3, "at 0ms rot nothing at n1"),
        (3, "hold Keep as late; put k a via k#out"),
        (5, "put k a w=3; get k r=3; get k r=2"),
        (7, "slow k#2 25s; put k a via k#1"),
        (7, "slow k#2 200s; put k a via k#1"),
    ],
)
def test_a_line_that_does_no_forbidden_harm_is_allowed(number, lines):
    assert tried(number, lines).became is Became.HELD


def test_only_the_first_foul_of_each_rule_is_named():
    with pytest.raises(UserError) as refusal:
        tried(4, "lose k#1 100%; put k a via k#1; put k b via k#1")
    assert str(refusal.value).count("was lost") == 1


def test_a_partition_is_no_foul_where_only_other_losses_are_forbidden():
    chapter = replace(CHAPTERS[3], breaks=Break("no-lost-writes", forbids=("lose", "restart")))
    assert tried(3, "partition k#1 | others; put k a via k#out; kill n1", chapter).became is Became.UNDECIDED
    with pytest.raises(UserError, match=r"no node may restart\. But n1"):
        tried(3, "kill n1; restart n1", chapter)


WIPE = "kill k#{0}; restart k#{0} empty"


@pytest.mark.parametrize("last_copy", [WIPE.format(3), "kill k#3"])
def test_chapter_9_is_not_won_by_destroying_every_copy(last_copy):
    with pytest.raises(UserError, match=r"one node must keep the write\. But no node had milk any more"):
        tried(9, f"put k milk w=3; {WIPE.format(1)}; {WIPE.format(2)}; {last_copy}; get k via k#1")


def test_chapter_9_is_won_if_the_last_copy_goes_only_after_the_read():
    lines = f"put k milk w=3; {WIPE.format(1)}; {WIPE.format(2)}; slow k#3 100ms; get k via k#1; kill k#3"
    assert tried(9, lines).became is Became.BROKEN


@pytest.mark.long
def test_a_hint_counts_as_a_copy():
    cut = "partition k#1 k#2 k#3 | others; wait 5s; put k milk via k#out; get k via k#1"
    assert tried(9, cut).became is Became.BROKEN


@pytest.mark.long
def test_the_same_value_under_another_key_is_no_copy():
    elsewhere = "put other milk; partition far#1 | others; wait 5s; put far milk via far#2; heal"
    happened = []
    scenario = validated("\n".join([CLUSTERS[9], "put k milk w=3", "del k", *elsewhere.split("; ")]))
    world = SimWorld(config_of(scenario))
    world.watch(happened.append)
    history = play(scenario, world).history
    kept = [is_kept(op, math.inf, happened, durable=False) for op in history if op.value]
    assert kept == [False, True, True]


@pytest.mark.long
def test_slow_message_is_not_lost_however_long_it_takes():
    lines = "put k a via k#out w=3; wait 1s; slow k#3 100s; wait 5s; put k b via k#out"
    assert tried(7, lines).became is Became.BROKEN
