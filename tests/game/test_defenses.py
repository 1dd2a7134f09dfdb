"""The defenses of our chapters: which settings content each boss, and what they cost."""

from functools import cache

import pytest

from kvlab.course.breaking import Became
from kvlab.game.cure import with_cure
from kvlab.game.defense.choice import Choice
from kvlab.game.defense.price import price_of
from kvlab.game.defense.trial import findings_on, is_content, played
from kvlab.game.level import Cure
from kvlab.game.play import solved
from tests.game.ours import ANSWERS, FIRST, level

pytestmark = pytest.mark.long


@cache
def table(name):
    return [(choice, findings_on(choice)) for choice in Choice.each(level(name))]


def broken(name):
    """Return for each choice whether kvlab breaks each wish."""
    return {
        choice.options: tuple(finding.attack is not None for finding in findings)
        for choice, findings in table(name)
    }


@pytest.mark.parametrize("name", FIRST)
def test_only_the_known_answers_content_each_boss(name):
    for boss, answers in zip(level(name).defense.rounds, ANSWERS[name], strict=True):
        assert [choice.options for choice, found in table(name) if is_content(boss, found)] == answers
    for choice, findings in table(name):
        assert all(finding.is_done for finding in findings)
        assert all(played(choice, one).position.won for one in findings if one.attack is not None)


@pytest.mark.parametrize("name", ["2", "4", "5", "7", "8"])
def test_turning_everything_up_loses(name):
    highest = {
        "2": ("all (CP)",),
        "4": ("6", "all"),
        "5": ("3", "3"),
        "7": ("10 s", "200 ms"),
        "8": ("on", "3"),
    }
    assert any(finding.attack for finding in findings_on(Choice(level(name), highest[name])))


def test_no_setting_of_chapter_2_grants_both_wishes():
    assert broken("2") == {
        ("all (CP)",): (True, True),
        ("one (AP)",): (True, False),
        ("two (CP)",): (False, True),
    }


def test_old_cart_is_found_exactly_where_the_quorums_can_miss_each_other():
    quorums = [(w, r) for w in (1, 2, 3) for r in (1, 2, 3)]
    assert broken("5") == {(str(w), str(r)): (w + r <= 3, 3 in (w, r)) for w, r in quorums}


def test_stand_ins_keep_the_shop_open_and_the_players_attack_alive():
    with_them, without = (
        with_cure(solved(level("8")), Cure("", cluster=Choice(level("8"), (hints, "2")).cluster))
        for hints in ("on", "off")
    )
    assert with_them.verdict.became is Became.BROKEN
    assert without.verdict.became is not Became.BROKEN
    assert "Ann gets no ok for bread." in without.pictures[2].said


def test_price_of_more_copies_is_more_messages():
    assert [price_of(Choice(level("4"), (n, "all")))[:2] for n in "346"] == [
        ("3", "8"),
        ("4", "8"),
        ("6", "12"),
    ]


def test_price_of_a_larger_quorum_is_a_longer_wait_for_that_request_alone():
    (write, read), (longer, same) = (
        price_of(Choice(level("5"), (w, "2")))[2].removesuffix(" ms").split(" + ") for w in "13"
    )
    assert float(longer) > 1.5 * float(write)
    assert float(same) == pytest.approx(float(read), abs=0.3)


def test_price_of_gossip_is_its_messages_and_the_time_until_a_death_is_noticed():
    often, seldom = (
        price_of(Choice(level("7"), options)) for options in [("2 s", "200 ms"), ("10 s", "500 ms")]
    )
    assert (often[0], seldom[0]) == ("100", "40")  # five servers, two peers each, and their answers
    assert [round(float(price[1].removesuffix(" s"))) for price in (often, seldom)] == [2, 10]
