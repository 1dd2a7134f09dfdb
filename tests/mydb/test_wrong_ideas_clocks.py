"""Chapter 6 for a reader who follows the paper: each value has its own vector clock."""

import runpy
import sys
from types import SimpleNamespace

import pytest

from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from tests.mydb.edits import ONLY_A_READ_SHORTENS
from tests.mydb.stuck import first_failure, milestone_results, replaced

pytestmark = pytest.mark.long

PAPER = (
    solution_text(5)
    + """
    async def put(self, key, value, context):
        clock = dict(context or {})
        clock[self.me] = clock.get(self.me, 0) + 1
        await self.ask(W, self.keep, key, [(value, clock)])
        return clock

    async def get(self, key):
        answers = await self.ask(R, self.fetch, key)
        versions, context = newest(sum(answers.values(), [])), NOTHING
        for node in answers:
            self.send(node, self.keep, key, versions)
        for _, clock in versions:
            context = joined(context, clock)
        return [value for value, _ in versions], context

    async def fetch(self, key):
        return self.disk.get(key, [])

    async def keep(self, key, versions):
        self.disk[key] = newest(self.disk.get(key, []) + versions)
        self.store[key] = tuple(value for value, _ in self.disk[key])

NOTHING = {}

def dominates(a, b):
    return joined(a, b) == a

def newest(versions):
    kept = []
    for value, clock in versions:
        if not any(dominates(other, clock) for _, other in kept):
            kept = [one for one in kept if not dominates(clock, one[1])] + [(value, clock)]
    return kept

def joined(a, b):
    return {node: max(a.get(node, 0), b.get(node, 0)) for node in a | b}
"""
)
JOIN = PAPER[PAPER.index("def joined") :]


def our_join(milestone):
    ours = solution_text(6, milestone)
    return ours[ours.index("def joined") : ours.index("def merged")]


WITH_DOTS = {
    "NOTHING = {}": "NOTHING = ({}, [])",
    "clock = dict(context or {})": "count = self.disk['count', key] = self.disk.get(('count', key), 0) + 1",
    "[self.me] = clock.get(self.me, 0) + 1": " = joined(context or NOTHING, ({}, [(self.me, count)]))",
    JOIN: our_join(17),
}
SMALL_AGAIN = WITH_DOTS | {JOIN: our_join(22)}


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("edits", "milestone"),
    [({}, "keeps_both_writes_at_one_server"), (WITH_DOTS, "answers_with_a_clock"), (SMALL_AGAIN, None)],
)
def test_tips_lead_from_plain_clocks_to_the_end_without_a_new_design(edits, milestone, tmp_path):
    assert first_failure(6, replaced(PAPER, edits), tmp_path) == milestone


@pytest.mark.corpus
def test_timestamp_in_place_of_a_count_fails_at_the_clock_jump(tmp_path):
    text = replaced(solution_text(6, 15), {'self.disk.get(("count", key), 0) + 1': "int(self.now())"})
    failed = [one.milestone for one in milestone_results(6, text, tmp_path) if not one.passed]
    assert failed[0] == "outlives_a_clock_jump"
    assert "ignores_the_time" in failed  # which is older, and in the same check. So the grade is as it was


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("edits", "milestone"),
    [
        ({"newest(self.disk.get(key, []) + versions)": "versions"}, "stores_both_writes"),
        ({"dict(context or {})": "dict((await self.get(key))[1])"}, "stores_both_writes"),
        ({"sum(answers.values(), [])": "max(answers.values(), key=len)"}, "unites_two_copies"),
        ({"for node in answers:": "for node in []:"}, "repairs_both_copies"),
        ({"joined(a, b) == a": "joined(a, b) == a and a.keys() == b.keys()"}, "replaces_her_own_write"),
        ({"], context": "], None"}, "replaces_a_value_after_a_read"),
        ({"_, clock in versions": "_, clock in [*answers.values()][0]"}, "replaces_what_was_read"),
        ({"_, clock in versions": "_, clock in [*answers.values()][1]"}, "replaces_what_was_read"),
        ({"joined(context, clock)": "clock"}, "resolves_siblings"),
        ({"joined(a, b) == a": "a == b or sum(a.values()) > sum(b.values())"}, "keeps_an_unseen_write"),
        (
            WITH_DOTS | {"self.disk['count', key] = self.disk": "vars(self)['count', key] = vars(self)"},
            "counts_on_after_a_restart",
        ),
    ],
)
def test_wrong_idea_first_fails_at_the_milestone_about_it(edits, milestone, tmp_path):
    assert first_failure(6, replaced(PAPER, edits), tmp_path) == milestone


@pytest.mark.corpus
def test_context_that_drops_its_oldest_dots_brings_an_old_value_back(tmp_path):
    last_twelve = "[*dict.fromkeys(dots_a + dots_b)][-12:]"
    text = replaced(solution_text(6, 17), {"sorted({*dots_a, *dots_b})": last_twelve})
    assert first_failure(6, text, tmp_path) == "forgets_no_old_write"


@pytest.mark.corpus
def test_context_that_only_a_read_shortens_fails_if_ann_never_reads(tmp_path):
    text = replaced(solution_text(6), ONLY_A_READ_SHORTENS)
    assert first_failure(6, text, tmp_path) == "keeps_two_carts_small"


def test_worked_examples_fit_our_file_with_plain_clocks(monkeypatch):
    names = {}
    exec(solution_text(6, 15), names)
    monkeypatch.setitem(sys.modules, "mydb_6", SimpleNamespace(**names))
    given = runpy.run_path(str(mydb(6).path.with_name("test_mydb_6.py")))
    assert len(given["EXAMPLES"]) == 3
    for example in given["EXAMPLES"]:
        given["test_my_merge"](*example)
