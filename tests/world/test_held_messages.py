"""Which messages a hold takes, and when they go on. See also tests/script/test_hold_and_release.py."""

import math
from collections import Counter
from random import Random

import pytest

from kvlab.errors import UserError
from kvlab.world.sim.held_messages import ALL, Catch, Holds


def catch(name=None, *, ends_s=math.inf, share=1, late_ms=None, copies=False, lost=False):
    return Catch(ALL, None, None, ends_s, share, late_ms, copies, lost, name)


def holding(*catches):
    """Return the holds, and the list of what they send on: after how many seconds, and which message."""
    again = []
    holds = Holds(lambda *later: again.append(later), Counter())
    for one in catches:
        holds.begin(one)
    return holds, again


def passes(holds, message, now_s=1.0):
    return holds.caught(now_s, "n1", "n2", "add", message) is None


@pytest.mark.parametrize(
    ("sender", "to", "kind", "taken"),
    [
        ("n1", "n2", "add", True),
        ("n3", "n2", "add", False),
        ("n1", "n3", "add", False),
        ("n1", "n2", "x", False),
    ],
)
def test_a_hold_takes_only_its_type_between_its_two_nodes(sender, to, kind, taken):
    holds, _ = holding(Catch("add", "n1", "n2", math.inf, 1, None, False, True, None))
    assert (holds.caught(1, sender, to, kind, "a") is not None) == taken


def test_the_newest_hold_takes_a_message_and_a_release_ends_only_its_own():
    holds, again = holding(catch("old"), catch("new"))
    assert not passes(holds, "a")
    holds.release("new")
    assert not passes(holds, "b")
    assert again == [(0, "a")]
    holds.release("old")
    assert again == [(0, "a"), (0, "b")]
    assert passes(holds, "c")


def test_a_second_hold_of_the_same_name_loses_nothing_and_one_release_ends_both():
    holds, again = holding(catch("old"))
    assert not passes(holds, "a")
    holds.begin(catch("old"))
    assert not passes(holds, "b")
    holds.release("old")
    assert (again, holds.open) == ([(0, "a"), (0, "b")], [])
    with pytest.raises(UserError, match="nothing is held as old"):
        holds.release("old")


def test_a_hold_whose_time_is_up_takes_no_more_but_keeps_what_it_has():
    forever = Catch("other", None, None, math.inf, 1, None, False, True, None)
    holds, again = holding(forever, catch("old", ends_s=2))
    assert [passes(holds, "a", 1.999), passes(holds, "b", 2)] == [False, True]
    assert holds.open == [forever]
    holds.release("old")
    assert again == [(0, "a")]


def test_a_message_that_was_copied_still_meets_the_older_holds():
    holds, again = holding(catch("gone", lost=True), catch("twice", copies=True))
    assert not passes(holds, "a")
    holds.release("gone")
    assert (passes(holds, "b"), again) == (True, [])
    holds.release("twice")
    assert again == [(0, "a"), (0, "b")]


def test_a_share_of_the_messages_is_late_by_anything_up_to_the_limit():
    holds, again = holding(catch("slow", share=0.25, late_ms=80))
    random = Random(1)
    on_time = [number for number in range(1000) if passes(holds, number, random.random())]
    holds.release("slow")
    assert 700 < len(on_time) < 800
    assert sorted([*on_time, *(number for _, number in again)]) == [*range(1000)]
    assert 0 < min(again)[0] < 0.01
    assert 0.07 < max(again)[0] <= 0.08


def test_a_share_of_nothing_takes_no_message():
    holds, _ = holding(catch(share=0, late_ms=80))
    assert passes(holds, "a", now_s=0)
