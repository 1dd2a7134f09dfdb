"""The defenses of our chapters: which settings content each boss, and what they cost."""

import re
from contextlib import closing
from functools import cache
from itertools import product
from math import inf

import pytest
from msgspec.structs import replace

from kvlab.course.breaking import Became
from kvlab.game.controller import solved
from kvlab.game.defense.configuration import Configuration
from kvlab.game.defense.cost import FaultFreeRun, differences, method_of, price_of
from kvlab.game.defense.requirement_check import finding_on, findings_on, is_content, played
from kvlab.game.fix_replay import with_cure
from kvlab.game.level import Cure
from kvlab.game.simulated_cluster import Board
from tests.game.builtin_levels import ANSWERS, FIRST, level

pytestmark = pytest.mark.long


@cache
def table(name):
    return [(choice, findings_on(choice)) for choice in Configuration.each(level(name))]


def broken(name):
    """Return for each choice whether kvlab breaks each wish."""
    return {
        choice.options: tuple(finding.attack is not None for finding in findings)
        for choice, findings in table(name)
    }


@pytest.mark.corpus
@pytest.mark.parametrize("name", ANSWERS)
def test_only_the_known_answers_meet_each_goal(name):
    for boss, answers in zip(level(name).defense.rounds, ANSWERS[name], strict=True):
        assert [choice.options for choice, found in table(name) if is_content(boss, found)] == answers
    for choice, findings in table(name):
        assert all(finding.is_done for finding in findings)
        assert all(played(choice, one).position.won for one in findings if one.attack is not None)


def test_only_five_chapters_have_a_defense():
    assert [name for name in FIRST if level(name).defense] == ["2", "4", "5", "7", "8"]


@pytest.mark.corpus
@pytest.mark.parametrize("name", ANSWERS)
def test_each_round_begins_with_a_setting_that_loses(name):
    before = [Configuration.first(level(name)).options]
    for answers in ANSWERS[name]:
        assert not set(before) & set(answers)
        before += answers


@pytest.mark.corpus
@pytest.mark.parametrize("name", ANSWERS)
def test_each_extra_power_beats_each_answer_in_a_few_moves(name):
    rounds = level(name).defense.rounds
    assert rounds[-1].extras
    for boss, answers in zip(rounds, ANSWERS[name], strict=True):
        for extra, options in product(boss.extras, answers):
            choice = Configuration(level(name), options)
            game = played(choice, finding_on(choice, extra))
            assert game.position.seen
            assert len(game.made) <= 6
            assert re.search(r"[Cc]hapter \d|No chapter can|5b", extra.why)


def test_each_attack_of_chapter_2_cuts_a_cable():
    attacks = [one.attack for _, findings in table("2") for one in findings if one.attack]
    assert [attack[0].kind for attack in attacks] == ["cut"] * 4


def test_text_before_the_grid_does_not_give_its_pattern_away():
    of = level("5")
    before = [of.goal, of.rule, *of.hints, of.why, of.defense.rule, of.defense.rounds[0].goal]
    assert "+" not in "".join(before)


def test_no_setting_of_chapter_2_meets_both_requirements():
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
        with_cure(solved(level("8")), Cure("", cluster=Configuration(level("8"), (hints, "2")).cluster))
        for hints in ("on", "off")
    )
    assert with_them.verdict.became is Became.BROKEN
    assert without.verdict.became is not Became.BROKEN
    assert "Ann gets no ok for bread." in without.pictures[2].said


def prices(name, *choices):
    measured = {options: price_of(Configuration(level(name), options)) for options in choices}
    return list(differences(level(name).defense, measured).values())


def test_price_is_an_average_over_all_coordinators():
    # Each copy and the one read take two messages, unless the coordinator has that copy: once in six times.
    expected = [(f"{n} copies", f"{2 * (n + 1) * 5 / 6:.1f} messages") for n in (3, 4, 6)]
    assert prices("4", ("3", "all"), ("4", "all"), ("6", "all")) == expected


def test_price_of_a_larger_quorum_is_a_longer_wait_for_that_request_alone():
    [short], [longer] = prices("5", ("1", "2"), ("3", "2"))
    assert short.startswith("write ")
    assert float(longer.split()[1]) > 2 * float(short.split()[1])


def test_request_that_fails_has_no_price():
    with closing(Board(replace(level("5"), setup=("partition n1 | n2 | n3 | n4",), inbox=()))) as board:
        day = FaultFreeRun(board)
        assert (day.write_ms(), day.read_ms()) == (0, inf)  # a replica can still write alone, with W = 1


def test_request_without_a_message_gets_no_time():
    assert prices("2", ("one (AP)",), ("two (CP)",))[0] == ("4 messages", "local write", "local read")


def test_price_of_gossip_is_its_messages_and_the_time_until_a_death_is_noticed():
    often, seldom = prices("7", ("2 s", "200 ms"), ("10 s", "500 ms"))
    assert often == ("100 messages/s", "death seen in 2.0 s")  # five servers, two peers each, and answers
    assert seldom == ("40 messages/s", "death seen in 10.1 s")
    assert not method_of(level("7").defense)  # it has no coordinator
