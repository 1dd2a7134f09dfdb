"""The checks of the reader's own database pass right files, and each catches its mistakes."""

import pytest

from kvlab.course.engine.measurement_text import measurement_lines
from kvlab.course.engine.run_checks import PartRunner, run_checks
from kvlab.course.mydb.harness import Run
from kvlab.course.mydb.step import mydb
from kvlab.course.mydb.task import EARLIER
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import CheckOutcome
from kvlab.explain.violation import Leftovers
from tests.cases.fixtures import kvlab
from tests.helpers.seeds import FIRST, each_seed
from tests.mydb.edits import FLAT_LIST, MODULO, RIGHT, STEP_NUMBERS, SWEEP, WRONG, edited

pytestmark = pytest.mark.long
each_chapter = pytest.mark.parametrize("chapter", STEP_NUMBERS)


def checked(chapter, piece, name):
    (check,) = run_checks(mydb(chapter), piece, only=[name], shrinks=False)
    return check


def failures(chapter, piece, seed):
    """The fuzzer's check takes seconds, so only the sweep has it for all chapters."""
    fuzzes = FIRST or chapter == 3
    names = [check.name for check in mydb(chapter).checks if fuzzes or check.trial != "random"]
    return [check for check in run_checks(mydb(chapter), piece, seed, only=names) if not check.passed]


def exit_code_of(scenario, piece):
    (file := piece.with_suffix(".scenario")).write_text(scenario, encoding="utf-8")
    return kvlab(f"run {file} --world sim").exit_code


@pytest.mark.corpus
@each_seed(2, fixed=(1,))
@each_chapter
def test_our_file_passes(chapter, seed):
    assert failures(chapter, mydb(chapter).solution_file, seed) == []


@each_seed(1, fixed=(2,))
@pytest.mark.corpus
@pytest.mark.parametrize("name", RIGHT)
def test_another_design_passes(name, seed, tmp_path):
    chapter, edits = RIGHT[name]
    assert failures(chapter, edited(chapter, edits, tmp_path), seed) == []


@pytest.mark.corpus(chapter="chapter")
@pytest.mark.parametrize(
    ("chapter", "name", "edits"),
    [(*place, edits) for place, every in WRONG.items() for edits in every],
)
def test_check_catches_the_mistake_in_a_run_that_fails_again(chapter, name, edits, tmp_path):
    check = checked(chapter, piece := edited(chapter, edits, tmp_path), name)
    assert check.outcome in (CheckOutcome.FAILED, CheckOutcome.RAISED)
    if isinstance(check.failure.counterexample.violation, Leftovers):
        assert check.has_a_run  # it passes, because no line of a scenario can search a disk
    elif check.has_a_run and check.failure.scenario.splitlines()[-1].startswith(("expect", "check")):
        assert exit_code_of(check.failure.scenario, piece) == 1


@pytest.mark.parametrize("chapter", range(1, 10))  # the optional steps have their own tests
def test_each_scripted_check_has_a_planted_mistake(chapter):
    names = {check.name for check in mydb(chapter).checks if check.trial != "random"}
    assert names - {name for number, name in WRONG if number == chapter} <= {EARLIER}


@pytest.mark.corpus
@each_chapter
def test_bad_day_fails_on_the_file_before_and_ends_well_on_ours(chapter, tmp_path):
    of, piece = mydb(chapter), edited(chapter, {}, tmp_path)
    assert checked(chapter, of.starter_file, of.bad_day).has_a_run
    assert exit_code_of(checked(chapter, piece, of.bad_day).scenario, piece) == 0


@pytest.mark.sweep
@pytest.mark.corpus
@pytest.mark.parametrize("chapter", STEP_NUMBERS if FIRST else [4])
def test_file_of_the_chapter_before_earns_no_points(chapter):
    verdict = DesignChecker(
        mydb(chapter), mydb(chapter).starter_file, CheckOptions(restricted=False)
    ).verdict()
    assert (verdict.passed, verdict.score, verdict.is_grade) == (False, 0, True)


def test_bug_in_the_optional_milestone_is_ours_and_names_that_milestone(monkeypatch):
    monkeypatch.setattr("kvlab.course.mydb.checks.tree_search.searches_level_by_level", lambda _: 1 / 0)
    (optional,) = [part for part in mydb(9).check_parts() if part.is_optional]
    result = PartRunner(mydb(9), mydb(9).solution_file, seed=1).run(optional)
    assert result.outcome is CheckOutcome.OURS
    assert result.failure.why == "the check searches_level_by_level has a bug"


@pytest.mark.parametrize(
    ("chapter", "missing"), [(3, "@kvlab.replicas"), (6, "context"), (7, "@kvlab.alive")]
)
def test_first_check_names_what_is_not_written_yet(chapter, missing):
    check = checked(chapter, mydb(chapter).starter_file, mydb(chapter).check_names[0])
    assert (check.outcome, missing in check.failure.got) == (CheckOutcome.TO_DO, True)


@pytest.mark.parametrize("promises", ['"convergence", "linearizable"', '"no-lost-writes"'])
def test_file_must_be_either_a_bank_or_a_shop(promises, tmp_path):
    check = checked(2, edited(2, {'"convergence"': promises}, tmp_path), mydb(2).bad_day)
    assert check.outcome is CheckOutcome.TO_DO


@pytest.mark.parametrize(("edits", "moved", "passes"), [({}, 60, True), ({"": MODULO}, 495, False)])
def test_measured_check_has_its_number_whether_it_passes_or_not(edits, moved, passes, tmp_path):
    check = checked(3, edited(3, edits, tmp_path), "moves_few_carts")
    assert sum(key.owner != key.new_owner for key in check.measurement.ring) == moved
    assert (check.measurement.value, check.measurement.goal) == (round(moved / 6, 1), 30)
    assert (check.passed, check.has_a_run) == (passes, False)


@pytest.mark.corpus
def test_idle_traffic_stands_beside_that_of_our_tree():
    measurement = checked(9, mydb(9).solution_file, "is_quiet_when_replicas_agree").measurement
    assert measurement.ours == ("our tree", round(measurement.value, 1))


@pytest.mark.corpus
def test_flat_list_of_hashes_passes_but_shows_what_it_costs(tmp_path):
    check = checked(9, edited(9, FLAT_LIST, tmp_path), "is_quiet_when_replicas_agree")
    assert check.passed
    assert check.measurement.value > 2 * check.measurement.ours[1]
    assert measurement_lines(check.measurement, 80)[-1][0].split()[:4] == ["our", "tree", "3.7", "kB"]


@pytest.mark.corpus
def test_sending_one_cart_after_another_fails_in_the_large_store(tmp_path):
    """Not in WRONG, because the report of its replay takes half a minute."""
    failure = checked(9, edited(9, {"": SWEEP}, tmp_path), "repairs_again_and_again").failure
    assert failure.why.startswith("The servers have 2000 carts")
    assert "Among 250 carts, the repair took" in failure.why


@pytest.mark.corpus
def test_slow_code_loses_nothing_in_the_large_store(tmp_path, monkeypatch):
    """Its rounds are slow enough for that run, in which its steps run out."""
    stories, say = [], Run.say
    monkeypatch.setattr(Run, "say", lambda run, story: stories.append(story) or say(run, story))
    edits = {
        "(ROUND_MS)\n            if": "(1500)\n            if",
        "self.hints = {}": "self.hints = {}\n        while len(self.store) > 500: pass",
    }
    assert checked(9, edited(9, edits, tmp_path), "repairs_again_and_again").passed
    assert stories[-1].startswith("The servers have 2000 carts")


@pytest.mark.corpus
def test_broken_earlier_promise_names_its_chapter(tmp_path):
    assert checked(4, edited(4, {"": MODULO}, tmp_path), EARLIER).failure.why.startswith("From chapter 3: ")


@pytest.mark.parametrize(
    ("code", "outcome"),
    [("return {}[node]", CheckOutcome.RAISED), ("while True: pass", CheckOutcome.ENDLESS)],
)
@pytest.mark.parametrize(("method", "name"), [("alive", "knows_the_living"), ("replicas", EARLIER)])
def test_bug_in_a_marked_method_is_the_readers_and_has_its_line(method, name, code, outcome, tmp_path):
    check = checked(
        7,
        edited(7, {"": f"\n    @kvlab.{method}\n    def {method}(self, node):\n        {code}\n"}, tmp_path),
        name,
    )
    assert (check.outcome, check.failure.code) == (outcome, code)
