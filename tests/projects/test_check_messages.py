"""What the projects' checks say to right, half-right and lazy nodes. See also test_sample_solutions.py."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

import kvlab
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.projects import budget_checks, scripted_checks
from kvlab.course.projects.metrics import figures
from kvlab.course.projects.project import Project, find
from kvlab.course.projects.project_file import CheckKind, ProjectCheck
from kvlab.course.verdict import CheckOutcome, Failure
from kvlab.design.examples import EXAMPLES, example
from kvlab.errors import UserError
from kvlab.explain import violation as v
from kvlab.script.parse import parse
from kvlab.usercode.load_file import PieceError
from tests.projects.designs import FUZZED, SUBTLE, design
from tests.projects.grading import fails_again, graded
from tests.projects.mistakes import (
    BIG,
    CARD,
    INTERRUPTED,
    NOT_LINEARIZABLE,
    ONE_MISTAKE,
    OPEN,
    WRONG,
    Expected,
    assert_violation,
    changed,
    checked,
    like,
)

CASPAXOS = FUZZED / "right" / "caspaxos.py"


@pytest.fixture(autouse=True)
def _few_carts(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setattr(budget_checks, "CARTS", 40)
    yield
    vars(kvlab).pop("shared_by_all", None)


def failure(project: Project, piece: Path, name: str, outcome: CheckOutcome = CheckOutcome.FAILED) -> Failure:
    check = checked(project, piece, name)
    assert check.outcome is outcome, check
    assert check.failure is not None
    return check.failure


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("project", "node", "names"),
    [
        (OPEN, "gossip", "answers survives_a_restart shares survives_a_cut answers_alone is_quiet_at_night"),
        (OPEN, "gossip", "agrees_afterwards agrees_without_the_writer"),
        (OPEN, "vectors", "survives_a_bad_network agrees_after_a_restart ignores_wrong_clocks"),
        (BIG, "shards", "survives_a_death fits_on_the_disks serves_many_at_once"),
        (BIG, "pointers", "shares survives_a_restart fits_on_the_disks"),
        (CARD, "raft", "pays_once pays_with_few_messages pays_in_one_round"),
        (CARD, "paxos", "comes_back pays_with_few_messages pays_in_one_round"),
    ],
    ids=lambda of: getattr(of, "name", of),
)
def test_right_node_passes(project: Project, node: str, names: str) -> None:
    checks = list(run_checks(project, design(node), only=names.split()))
    assert [(check.name, check.failure) for check in checks] == [(name, None) for name in names.split()]


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("project", "node", "name", "noticed"), WRONG, ids=lambda of: getattr(of, "name", of)
)
def test_wrong_node_hears_what_the_shop_notices(
    project: Project, node: str, name: str, noticed: Expected
) -> None:
    assert_violation(failure(project, design(node), name), noticed)


@pytest.mark.long
@pytest.mark.corpus
def test_always_open_also_asks_the_smaller_side_of_a_cut() -> None:
    assert "needs 3 of 5 nodes" in failure(OPEN, example("majority"), "survives_a_cut").got


def test_node_that_asks_for_another_loop_is_refused(tmp_path: Path) -> None:
    piece = changed(tmp_path, "other_object", "events.get_running_loop", "new_event_loop")
    assert "a node can't use" in failure(BIG, piece, "answers", CheckOutcome.RAISED).got


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("project", "node", "old", "new", "name", "noticed"), ONE_MISTAKE)
def test_one_mistake_fails_its_check(
    tmp_path: Path, project: Project, node: str, old: str, new: str, name: str, noticed: Expected
) -> None:
    assert_violation(failure(project, changed(tmp_path, node, old, new), name), noticed)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("project", "node", "old", "new", "trial"),
    INTERRUPTED,
    ids=["clock as version", "failed for unknown", "lease by the clock"],
)
def test_interrupted_design_shows_its_mistake(
    tmp_path: Path, project: Project, node: str, old: str, new: str, trial: CheckKind
) -> None:
    alone = replace(project, checks=(ProjectCheck("alone", "", trial=trial),))
    assert_violation(failure(alone, changed(tmp_path, node, old, new), "alone"), NOT_LINEARIZABLE)


@pytest.mark.long
@pytest.mark.corpus
def test_cut_lasts_long_enough_to_lose_messages() -> None:
    assert "partition" in failure(OPEN, design("tells_once"), "agrees_afterwards").scenario


@pytest.mark.long
@pytest.mark.corpus
def test_a_slow_payment_is_shown_at_the_server_that_the_headline_names() -> None:
    (check,) = run_checks(CARD, CASPAXOS, only=["pays_in_one_round"])
    found = check.failure.counterexample
    (call,) = (call for call in found.calls if found.first_line in call.lines)
    assert (call.node, call.method) == (found.violation.node, "cas")


@pytest.mark.long
@pytest.mark.corpus
def test_two_rounds_miss_the_last_points() -> None:
    assert checked(CARD, CASPAXOS, "pays_once").passed
    too_many = like(v.OverBudget, cost="messages", value=16)
    assert_violation(failure(CARD, CASPAXOS, "pays_with_few_messages"), too_many)
    assert_violation(failure(CARD, CASPAXOS, "pays_in_one_round"), like(v.OverBudget, cost="time"))


@pytest.mark.long
@pytest.mark.parametrize(("best_ms", "worst_ms", "missed_ms"), [(40, 110, 40), (65, 80, 80)])
def test_each_limit_of_time_counts_alone(best_ms: int, worst_ms: int, missed_ms: int) -> None:
    project = replace(CARD, best_ms=best_ms, worst_ms=worst_ms, recover_s=1)
    found = failure(project, design("paxos"), "pays_in_one_round")
    assert_violation(found, like(v.OverBudget, cost="time", limit=missed_ms))


@pytest.mark.corpus
@pytest.mark.parametrize("name", EXAMPLES)
@pytest.mark.long
def test_example_of_the_book_breaks_a_main_promise_of_each_project(name: str) -> None:
    assert not checked(OPEN, example(name), "answers_alone").passed
    too_big = "serves_many_at_once" if name == "dynamo" else "fits_on_the_disks"
    assert not checked(BIG, example(name), too_big).passed
    assert {"answers_alone", too_big} <= {*OPEN.idea, *BIG.idea}
    with pytest.raises(PieceError, match="the shop can't take a payment"):
        run_checks(CARD, example(name))


@pytest.mark.long
@pytest.mark.corpus
def test_store_without_the_main_promise_gets_just_under_half() -> None:
    cheap = [check for check in OPEN.checks if check.trial != "random" and not check.faults]
    found = graded(replace(OPEN, checks=tuple(cheap)), design("tells_once"))
    assert (found.count, found.score, len(found.checks)) == (6, 4, 9)


@pytest.mark.long
@pytest.mark.corpus
def test_some_requests_may_miss_their_time(tmp_path: Path) -> None:
    slow_once = "if len(self.store) == 1 and self.me == 'n1':\n            await self.sleep(101)\n        "
    piece = changed(tmp_path, "never_pays", "self.store[key] = value", f"{slow_once}self.store[key] = value")
    assert checked(replace(BIG, ok_percent=96), piece, "answers").passed
    assert "48 of 50" in failure(replace(BIG, ok_percent=97), piece, "answers").counterexample.story
    assert checked(replace(BIG, ok_percent=100, answer_ms=101), piece, "answers").passed


@pytest.mark.long
@pytest.mark.corpus
def test_write_that_ends_unknown_may_be_found_but_not_one_that_has_failed(tmp_path: Path) -> None:
    lenient, store = replace(BIG, ok_percent=50), "self.store[key] = value"
    piece = changed(tmp_path, "never_pays", store, f"{store}; raise kvlab.Unknown('maybe')")
    assert checked(lenient, piece, "answers").passed
    piece = changed(tmp_path, "never_pays", store, f"{store}; raise kvlab.Failed('no')")
    assert_violation(failure(lenient, piece, "answers"), like(v.WrongRead, allowed=((),)))


@pytest.mark.long
@pytest.mark.corpus
def test_only_the_methods_that_the_letter_names_are_tried(tmp_path: Path) -> None:
    more = "    async def delete(self, key): 1 / 0\n    async def cas(self, key, old, new): 1 / 0\n"
    piece = changed(tmp_path, "one_copy", "    def owner", f"{more}    def owner")
    assert checked(BIG, piece, "serves_many_at_once").passed


# -- what a failure shows ----------------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    ("project", "node", "name", "lines_max"),
    [
        (BIG, "one_copy", "survives_a_death", 8),
        (BIG, "only_in_memory", "survives_a_restart", 18),
        (OPEN, "tells_once", "agrees_afterwards", 12),
        (CARD, "reads_then_writes", "serves_many_at_once", 120),
    ],
)
def test_failure_is_a_small_run_that_fails_again(
    monkeypatch: pytest.MonkeyPatch, project: Project, node: str, name: str, lines_max: int
) -> None:
    monkeypatch.chdir(design(node).parent)
    scenario = failure(project, design(node), name).scenario
    assert len(parse(scenario).lines) <= lines_max
    assert fails_again(scenario)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("node", SUBTLE)
def test_subtle_mistake_fails_a_scripted_check(monkeypatch: pytest.MonkeyPatch, node: str) -> None:
    monkeypatch.undo()  # with all carts
    monkeypatch.chdir(design(node).parent)
    project, name = find(SUBTLE[node][0]), SUBTLE[node][1]
    (spec,) = [check for check in project.checks if check.name == name]
    found = failure(project, design(node), name)
    assert not found.why.startswith("a random run")
    assert spec.trial is CheckKind.IDLE or fails_again(found.scenario)  # no line counts messages


@pytest.mark.long
def test_seed_decides_the_run() -> None:
    first, again, other = (checked(BIG, design("no_promises"), "answers", seed).failure for seed in (1, 1, 2))
    assert first == again != other


@pytest.mark.parametrize("project", [OPEN, BIG, CARD], ids=lambda project: project.name)
@pytest.mark.long
def test_starter_is_to_do(tmp_path: Path, project: Project) -> None:
    (piece := tmp_path / project.piece).write_text(project.starter_text)
    found = graded(project, piece)
    assert {check.outcome for check in found.checks} == {CheckOutcome.TO_DO}


@pytest.mark.parametrize("name", ["answers", "serves_many_at_once"])
def test_error_names_its_line_with_what_was_printed(tmp_path: Path, name: str) -> None:
    piece = changed(tmp_path, "never_pays", "self.store[key] = value", "print('here'); 1 / 0")
    found = failure(BIG, piece, name, CheckOutcome.RAISED)
    assert (found.got, found.line) == ("ZeroDivisionError: division by zero", 8)
    assert found.code == "print('here'); 1 / 0"
    assert found.printed[-1].endswith(" ms: here")


@pytest.mark.long
def test_file_that_is_no_node_is_a_problem(tmp_path: Path) -> None:
    (piece := tmp_path / "mine.py").write_text("import kvlab\nif True\n")
    found = graded(BIG, piece)
    assert found.problem is not None
    assert (found.problem.line, found.problem.code, found.score) == (2, "if True", 0)
    with pytest.raises(UserError, match="there is no file"):
        graded(BIG, tmp_path / "none.py")
    with pytest.raises(UserError, match="there is no check nope"):
        run_checks(BIG, piece, only=["nope"])


# -- code that only burns time -----------------------------------------------------------------------

FRUGAL = replace(BIG, steps=50_000)


@pytest.mark.parametrize("name", ["answers", "serves_many_at_once"])
def test_endless_loop_ends_by_count_though_it_catches_errors(name: str) -> None:
    found = failure(FRUGAL, design("burns_time"), name, CheckOutcome.ENDLESS)
    assert "more than 1,000 steps without an `await`" in found.got
    assert "sum(" in found.code


@pytest.mark.long
@pytest.mark.parametrize(
    ("burns", "said"),
    [
        ("for _ in range(2000): pass", "without an `await`"),
        ("list(map(lambda _: 0, range(2000)))", "without an `await`"),
        ("for _ in range(150): await self.get(key)", "50,000 steps in one check"),
        ("[self.send('n1', self.get, key) for _ in range(200)]", "50,000 steps in one check"),
    ],
)
def test_steps_count(tmp_path: Path, burns: str, said: str) -> None:
    store = "self.store[key] = value"
    piece = changed(tmp_path, "never_pays", store, f"{store}\n        {burns}")
    assert said in failure(FRUGAL, piece, "answers", CheckOutcome.ENDLESS).got
    assert checked(BIG, piece, "answers").passed


def test_endless_loop_outside_the_class_ends(tmp_path: Path) -> None:
    (piece := tmp_path / "mine.py").write_text("while True:\n    pass\n")
    with pytest.raises(PieceError, match=r"line 1: .* endless loop"):
        run_checks(FRUGAL, piece)


@pytest.mark.long
def test_bug_in_a_check_is_no_grade(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(scripted_checks, "KEYS", None)
    assert not graded(replace(BIG, checks=BIG.checks[:1]), design("shards")).is_grade


# -- figures -----------------------------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.corpus
def test_figures_tell_designs_apart() -> None:
    local, central = figures(OPEN, design("tells_once")), figures(CARD, design("one_cashier"))
    assert local is not None
    assert central is not None
    assert (local.available_percent, local.messages, local.idle_messages, local.ms) == (100, 4, 0, 0)
    assert (central.dead_percent, central.cut_percent, central.alone_percent) == (80, 52, 20)
    assert (central.available_percent, central.messages) == (50.7, 1.6)
    assert 40 < central.ms < 46
    assert figures(BIG, design("always_failed")) is None
    assert figures(CARD, design("gossip")) is None


@pytest.mark.long
def test_full_disk_shows_what_was_printed(tmp_path: Path) -> None:
    (piece := tmp_path / "mine.py").write_text(
        example("abd")
        .read_text()
        .replace("put(self, key, value):", "put(self, key, value):\n        print(key)")
    )
    assert " ms: cart:" in failure(BIG, piece, "fits_on_the_disks").printed[-1]


@pytest.mark.long
def test_endless_loop_shows_what_was_printed(tmp_path: Path) -> None:
    piece = changed(
        tmp_path, "never_pays", "self.store[key] = value", "print('here')\n        while True: pass"
    )
    assert failure(BIG, piece, "answers", CheckOutcome.ENDLESS).printed[-1].endswith(" ms: here")
