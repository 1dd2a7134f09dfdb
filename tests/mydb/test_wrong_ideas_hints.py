"""A wrong idea about hints first fails at the milestone about that idea. The paper's hints pass."""

import pytest

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from tests.mydb.paper_hints import REPAIRS_ONLY_REPLICAS, TABLE, paper_text
from tests.mydb.stuck import first_failure, replaced

pytestmark = pytest.mark.long

DELETE = "del self.hints[key], self.store[key], self.disk[key]"
NEVER_EMPTIED = {"del self.table()[target, key]": "pass"}
IN_MEMORY = {TABLE: 'vars(self).setdefault("held", {})'}
ONE_STAND_IN = {"spare.pop(0)": "spare[0]"}
ONLY_WITHOUT_A_QUORUM = {"while spare:": "while spare and sum(map(self.alive, self.replicas(key))) < W:"}
AS_A_NEW_WRITE = {"call(peer, self.keep, key, copy)": "call(peer, self.put, key, *copy[0].values(), None)"}

IN_STORE = [
    ("names_dead_replicas_too", {"self.walk(key)[:N]": "[*filter(self.alive, self.walk(key))][:N]"}),
    (
        "reads_without_a_replica",
        {"self.fetch, key)\n        new": "self.fetch, key, need=len(replicas))\n        new"},
    ),
    ("deletes_its_hint", {DELETE: "del self.hints[key]"}),
    (
        "serves_each_replica",
        {"if peer in owed:": "if peer in owed and all(map(self.alive, owed)):"},
    ),
    ("counts_on_after_a_handoff", {DELETE: f"{DELETE}; self.disk.pop(('count', key), 0)"}),
    ("stays_honest_between_tries", {"each(servers, ": "each([*filter(self.alive, servers)], "}),
    ("stays_honest_between_tries", {"each(servers, ": "each(self.living(key, need), "}),
]
IN_A_TABLE = [
    ("writes_to_stand_ins", ONE_STAND_IN),
    ("reads_from_stand_ins", {", *held)": ")"}),
    ("skips_dead_stand_ins", {"self.living(key, W) if": "self.living(key, N) if"}),
    ("hands_a_cart_back", AS_A_NEW_WRITE),
    ("deletes_its_hint", NEVER_EMPTIED),
    ("deletes_its_hint", NEVER_EMPTIED | IN_MEMORY),
    ("hands_back_siblings", {"merged(self.table().get((target, key), EMPTY), copy)": "copy"}),
    ("leaves_no_copy_after_a_read", {REPAIRS_ONLY_REPLICAS: ":"}),
    ("keeps_hints_through_a_restart", IN_MEMORY),
    ("keeps_hints_through_a_restart", {TABLE: "HELD", "import kvlab": "import kvlab\nHELD = {}"}),
    ("repeats_a_lost_handoff", {"await self.call(peer, self.keep": "self.send(peer, self.keep"}),
    ("keeps_a_write_during_the_handoff", {"self.table()[target, key] == copy": "True"}),
]


def checks_of(step, text, folder, only=None):
    (piece := folder / mydb(step).piece).write_text(text, encoding="utf-8")
    return [*run_checks(mydb(step), piece, only=only)]


@pytest.mark.corpus
@pytest.mark.parametrize(("milestone", "edits"), IN_STORE)
def test_wrong_idea_with_hints_in_store(milestone, edits, tmp_path):
    assert first_failure(8, replaced(solution_text(8), edits), tmp_path) == milestone


@pytest.mark.corpus
@pytest.mark.parametrize(("milestone", "edits"), IN_A_TABLE)
def test_wrong_idea_with_hints_in_a_table(milestone, edits, tmp_path):
    assert first_failure(8, replaced(paper_text(8), edits), tmp_path) == milestone


@pytest.mark.corpus
@pytest.mark.parametrize("step", [8, 9, 10])
def test_hints_of_the_paper_pass_all_checks(step, tmp_path):
    checks = checks_of(step, paper_text(step), tmp_path)
    assert [(one.milestone, one.failure.got) for one in checks if not one.passed] == []


@pytest.mark.corpus
def test_read_that_always_waits_for_all_fails_right_after_the_milestone_that_invites_it(tmp_path):
    text = replaced(solution_text(8, 6), {"answers.keys().isdisjoint(replicas)": "True"})
    assert first_failure(8, text, tmp_path) == "still_waits_for_only_two"


@pytest.mark.corpus
def test_file_with_hints_in_store_may_leave_them_on_its_disk(tmp_path):
    text = replaced(solution_text(8), {DELETE: "del self.hints[key], self.store[key]"})
    assert first_failure(8, text, tmp_path) is None


@pytest.mark.corpus
def test_either_server_may_stand_in_with_its_table(tmp_path):
    text = replaced(paper_text(8), {"spare.pop(0)": "spare.pop()"})
    (check,) = checks_of(8, text, tmp_path, ["uses_stand_ins"])
    assert check.passed


@pytest.mark.corpus
def test_wrong_value_in_the_store_of_a_stand_in_fails_although_its_disk_is_right(tmp_path):
    edits = {
        "= tuple(siblings.values())": "= tuple(siblings.values()) if self.me in self.replicas(key) else 'x'"
    }
    assert first_failure(8, replaced(solution_text(8), edits), tmp_path) == "writes_to_stand_ins"


@pytest.mark.corpus
def test_request_in_the_memory_of_its_coordinator_is_no_second_copy(tmp_path):
    need = "1 if self.me not in self.replicas(key) else W"
    edits = {"await self.ask(W, self.keep": f"self.last = key, value; await self.ask({need}, self.keep"}
    (check,) = checks_of(8, replaced(solution_text(8), edits), tmp_path, ["goes_around_cut_cables"])
    assert "An ok needs 2 copies" in check.failure.counterexample.headline


@pytest.mark.corpus
def test_hint_for_a_retired_server_must_leave_its_table(tmp_path):
    text = replaced(paper_text(10), {"if target not in self.replicas(key)": "if False"})
    (check,) = checks_of(10, text, tmp_path, ["retires_a_dead_server"])
    assert check.milestone == "redirects_its_hints"


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("name", "edits", "words"),
    [
        ("uses_stand_ins", ONE_STAND_IN, "on n3, in `self.store` or in a table of hints"),
        ("uses_stand_ins", ONLY_WITHOUT_A_QUORUM, "on n1 or n3, in `self.store`"),
        ("hands_back", NEVER_EMPTIED, "n1 still has a copy of cart:42 in `self.disk`"),
        ("hands_back", NEVER_EMPTIED | IN_MEMORY, "n1 still has a copy of cart:42 in memory"),
    ],
)
def test_report_says_where_the_hint_is(name, edits, words, tmp_path):
    (check,) = checks_of(8, replaced(paper_text(8), edits), tmp_path, [name])
    assert words in check.failure.counterexample.headline
