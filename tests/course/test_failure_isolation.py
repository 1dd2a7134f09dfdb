"""One mistake fails the checks that are about it, and a failure marks what differs."""

from __future__ import annotations

import pytest

from kvlab.course import checking
from kvlab.course.pieces import loader
from kvlab.course.runner.debugging import run_here
from kvlab.course.verdict import Check, CheckOutcome
from kvlab.course.verdict_text import Layout, failure_lines, verdict_lines
from tests.helpers.pasting import isolated
from tests.helpers.variants import edited


def graded(tmp_path, number, *changes, only=()):
    """Check our solution, after each (old, new) was replaced in it."""
    chapter = loader.chapter(number)
    text = edited(chapter.file("solution.py").read_text(encoding="utf-8"), changes)
    (piece := tmp_path / chapter.piece).write_text(text, encoding="utf-8")
    with isolated():
        return run_here(chapter, piece, 1, only, limited=True)


def failed(verdict) -> list[str]:
    return [check.name.removeprefix("check_") for check in verdict.checks if not check.passed]


REMOVE = "            return False", "            return True"
EXPIRY = "expires_ms <= now_ms", "expires_ms < now_ms"
PEEK = "None if item is None or expired(item, now_ms) else item", "self.get(key, now_ms)"
LOSS = "acknowledged and stays != mine", "acknowledged and mine is not None"
OLD_VOTE = "Ballot(term, None)", "Ballot(term, ballot.vote)"
ALL_BUCKETS = "for bucket in differ for child", "for bucket in (differ and self.asking) for child"
NO_ZERO = "self.differed.append(len(differ))", "self.differed += [len(differ)] if differ else []"


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("number", "changes", "checks"),
    [
        (1, [REMOVE], ["remove_returns_whether_the_key_was_there"]),
        (1, [EXPIRY], ["an_item_is_gone_at_its_expiry"]),
        (1, [REMOVE, PEEK], ["remove_returns_whether_the_key_was_there", "peek_changes_nothing"]),
        (2, [LOSS], ["a_write_that_stays_is_not_reported"]),
        (9, [ALL_BUCKETS], ["walk_asks_only_below_differences"]),
        (9, [NO_ZERO], ["walk_counts_its_levels"]),
        (
            10,
            [OLD_VOTE],
            [
                "a_newer_term_has_no_vote_yet",
                "your_votes_elect_the_next_leader",
                "five_nodes_survive_a_bad_day",
            ],
        ),
    ],
)
def test_a_mistake_fails_only_checks_that_are_about_it(number, changes, checks, tmp_path):
    verdict = graded(tmp_path, number, *changes)
    assert failed(verdict) == checks, verdict.first
    assert verdict.score == len(verdict.checks) - len(checks) or changes == [ALL_BUCKETS]  # the main idea
    said = " ".join(line for line, _ in verdict_lines(verdict, "", Layout(columns=999)))
    assert ("ours stood in" in said) == (number in (2, 10))


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("old", "new", "rules"),
    [
        ("ring.clockwise(slot)", "ring.clockwise(0)", ["the_first_node_is_the_owner"]),
        (", key=walk.index", "", ["the_list_goes_clockwise"]),
        ("(firsts + others)", "firsts", ["skipped_nodes_fill_the_list"]),
        (
            "sorted((firsts + others)[:n], key=walk.index)",
            "(firsts + others)[:n]",
            ["skipped_nodes_keep_their_place"],
        ),
        (
            "= list(first.values())",
            "= walk",
            [
                "no_zone_gets_two_copies_before_each_has_one",
                "a_whole_zone_can_die",
            ],
        ),
    ],
)
def test_a_mistake_in_the_only_function_fails_its_own_rules(old, new, rules, tmp_path):
    """And the check that asks for the right list on any ring."""
    assert {*failed(graded(tmp_path, 4, (old, new)))} == {*rules, "the_list_is_right_on_any_ring"}


@pytest.mark.long
def test_a_mistake_that_only_checks_about_other_functions_find_counts_once(tmp_path):
    """The check of `footprint` has no such key."""
    verdict = graded(tmp_path, 1, ("OVERHEAD_BYTES + len(key)", "OVERHEAD_BYTES + (key == b'a') + len(key)"))
    assert failed(verdict) == ["a_too_large_item_is_refused"]


@pytest.mark.long
def test_a_chosen_check_runs_the_piece_as_it_is(tmp_path):
    only = ["check_descends_compares_each_count", "check_order_has_four_answers"]
    assert graded(tmp_path, 6, (">= count", "> count"), only=only).count == 0


@pytest.mark.long
def test_the_commit_rule_that_pays_130_gets_less_than_half_of_the_points(tmp_path):
    verdict = graded(tmp_path, 10, (" and log[index].term == term", ""))
    assert failed(verdict) == ["the_card_never_pays_130", "only_what_no_leader_can_erase_is_committed"]
    assert verdict.score == 11


def shown(got, expected, columns=96) -> list[str]:
    """Return the lines that show these two results, without their labels."""
    checking.begin()
    with pytest.raises(checking.Wrong) as wrong:
        checking.same(got, expected)
    lines = failure_lines(
        Check("check", "A rule.", CheckOutcome.FAILED, 0, wrong.value.failure), "", 1, columns
    )
    return [line[12:] for line, _ in lines][2:]


@pytest.mark.parametrize(
    ("got", "expected", "lines"),
    [
        (True, False, ["False", "True"]),
        ([1, 25, 3], [1, 2, 3], ["[1, 2, 3]", "    ^", "[1, 25, 3]", "    ^^"]),
        ([1], [1, 2], ["[1, 2]", "  ^ ^", "[1]"]),
        (["a b", "c"], ["a b", "d"], ["['a b', 'd']", "        ^^^", "['a b', 'c']", "        ^^^"]),
    ],
)
def test_what_differs_is_marked(got, expected, lines):
    assert shown(got, expected) == lines


@pytest.mark.parametrize("before", [30, 3000])
def test_what_differs_is_marked_in_a_long_value(before):
    lines = shown([*range(before), "got", *range(900)], [*range(before), "expected", *range(900)], 60)
    marked = [lines[i - 1][line.index("^") : len(line)] for i, line in enumerate(lines) if "^" in line]
    assert marked == ["'expected'", "'got'"]
