"""Notices: which one is on the screen, and for how long."""

from __future__ import annotations

import pytest

from kvlab.lab.notices import KEPT, STAYS_S, URGENT_S, Notices
from kvlab.lab.typed_commands import failure_of
from kvlab.messages import NodeId
from kvlab.trace.events import Believed
from tests.lab.headless_lab import Reader


def test_a_notice_stays_until_something_newer_happens() -> None:
    notices = Notices()
    notices.say("n9 isn't there", 10.0, "event 1")
    assert not notices.tick(10.0 + STAYS_S, "event 2")
    assert not notices.tick(11.0 + STAYS_S, "event 1")
    assert notices.text == "n9 isn't there"
    assert notices.tick(11.0 + STAYS_S, "event 2")
    assert notices.text == ""


def test_a_late_result_waits_behind_a_newer_notice() -> None:
    notices = Notices()
    slow, typo = notices.next_line(), notices.next_line()
    notices.say("The nearest is `kill`", 10.0, None, typo)
    notices.say("no, found missing", 11.0, None, slow)
    assert notices.text == "The nearest is `kill`"
    assert notices.tick(11.0 + STAYS_S, None)
    assert notices.text == "no, found missing"


def test_a_notice_about_this_moment_never_waits() -> None:
    notices = Notices()
    notices.say("of a line", 10.0, None, notices.next_line())
    notices.say("of a key", 10.1, None)
    assert notices.text == "of a key"


def test_the_last_notices_can_be_read_again() -> None:
    notices = Notices()
    for number in range(KEPT + 2):
        notices.say(str(number), 0.0, None)
        notices.say("", 0.0, None)
    assert list(notices.kept) == [str(number) for number in range(KEPT + 1, 1, -1)]


def test_the_reason_for_a_failure_outlasts_gossip_until_the_next_line() -> None:
    notices, gossip = Notices(), Believed(0, NodeId("n1"), NodeId("n2"), "failed")
    notices.say("n2 didn't answer", 10.0, None, notices.next_line())
    assert notices.is_result
    notices.mark_urgent("n2 didn't answer", is_failure=True)
    assert not notices.is_result  # so no film hides it
    assert not notices.tick(60.0, gossip)
    notices.next_line()
    assert notices.tick(60.0, gossip)


def test_a_warning_stays_long_enough_to_be_read() -> None:
    notices, gossip = Notices(), Believed(0, NodeId("n1"), NodeId("n2"), "failed")
    notices.mark_urgent("n2's file is kept", is_failure=False)
    notices.say("n2's file is kept", 0.0, None, notices.next_line())
    assert not notices.tick(URGENT_S, gossip)
    assert notices.tick(URGENT_S + 1, gossip)


@pytest.mark.long
def test_a_key_that_fails_says_why() -> None:
    with Reader(9) as reader:
        assert failure_of(reader.do("add n6")) == ""
        reader.do("kill n2")
        assert failure_of(reader.do("add n7")).startswith("add n7: failed: n2 didn't answer")
        assert failure_of(reader.do("remove n1")).startswith("remove n1: failed: n2 didn't answer")
