"""Each case's checks tell right repairs from wrong ones, whatever the seed."""

import pytest
from msgspec.structs import replace

from kvlab.course.catalog import our_cases
from kvlab.course.engine.run_checks import cluster_of, run_checks
from kvlab.course.projects.project import find
from kvlab.course.verdict import CheckOutcome
from kvlab.grade.similarity import is_begun, is_small_repair
from tests.cases.repairs import FAILS_FIRST, RIGHT, WRONG, repaired
from tests.helpers.seeds import each_seed

CASES = our_cases()


def each_of(repairs):
    return pytest.mark.parametrize(
        ("case", "name"), [(case, name) for case in CASES for name in repairs[case]]
    )


def first_failure(case, edits, seed, folder, *, shrinks=False):
    (piece := folder / CASES[case].piece).write_text(repaired(case, edits))
    checks = run_checks(CASES[case], piece, seed, shrinks=shrinks)
    return next((check for check in checks if not check.passed), None)


@pytest.mark.long
@pytest.mark.corpus(chapter="case")
@each_seed(5)
@pytest.mark.parametrize("case", CASES)
def test_starter_works_on_a_good_day_and_fails_in_the_attack(case, seed, tmp_path):
    failed = first_failure(case, [], seed, tmp_path, shrinks=True)
    assert (failed.name, failed.outcome) == ("survives_the_attack", CheckOutcome.FAILED)
    assert failed.failure.counterexample.events


@pytest.mark.long
@each_seed(5)
@pytest.mark.corpus(chapter="case")
@each_of(RIGHT)
def test_right_repair_passes(case, name, seed, tmp_path):
    assert first_failure(case, RIGHT[case][name], seed, tmp_path) is None


@pytest.mark.long
@each_seed(10)
@pytest.mark.corpus(chapter="case")
@each_of(WRONG)
def test_wrong_repair_fails_at_its_check_and_not_by_a_crash(case, name, seed, tmp_path):
    failed = first_failure(case, WRONG[case][name], seed, tmp_path)
    assert failed.outcome is CheckOutcome.FAILED
    if seed == 1:  # with other keys and values, an earlier check may notice it
        assert failed.name == FAILS_FIRST[case][name]
    assert not failed.failure.why.startswith("a random run")


@pytest.mark.long
@pytest.mark.parametrize("case", CASES)
def test_case_has_two_right_repairs_of_at_most_ten_lines_and_three_wrong_ones(case):
    pieces = {repaired(case, edits).encode() for edits in RIGHT[case].values()}
    assert len(pieces) >= 2
    assert all(is_begun(piece, CASES[case]) and is_small_repair(piece, CASES[case]) for piece in pieces)
    assert len({repaired(case, edits) for edits in WRONG[case].values()}) >= 3


@pytest.mark.long
@pytest.mark.parametrize("name", ["knows the key", "knows the value"])
def test_repair_that_knows_the_scenario_fails_with_other_keys_and_values(name, tmp_path):
    failed = first_failure("stale-cache", WRONG["stale-cache"][name], 1, tmp_path)
    assert failed.name == "survives_the_attack"
    assert "with other keys and values" in failed.failure.why
    assert "cart:42 " not in failed.failure.scenario


@pytest.mark.long
@pytest.mark.parametrize(("name", "survives"), [("skips repeats", True), ("has 15 slots", False)])
def test_15_slots_lose_a_key_on_seven_servers_as_the_case_warns(name, survives, tmp_path):
    (piece := tmp_path / "ring.py").write_text(repaired("two-disks", RIGHT["two-disks"][name]))
    grown = replace(CASES["two-disks"], nodes=7)
    (check,) = run_checks(grown, piece, 1, only=["survives_any_two"], shrinks=False)
    assert check.outcome is (CheckOutcome.PASSED if survives else CheckOutcome.FAILED)


@pytest.mark.long
def test_failure_after_a_day_of_waiting_is_explained(tmp_path):
    edits = WRONG["moving-day"]["remembers only in memory"]
    failure = first_failure("moving-day", edits, 1, tmp_path, shrinks=True).failure
    assert "wait 1440m" in failure.scenario
    assert any("deletes store['cart:42']" in moment.text for moment in failure.counterexample.events)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("case", CASES)
def test_casts_pass_the_proofreading_that_a_teachers_copy_gets(case):
    assert find(CASES[case].path).casts == CASES[case].casts != ()


@pytest.mark.long
def test_seed_gives_a_case_no_other_network():
    project = CASES["moving-day"]
    assert (
        cluster_of(project, project.starter_file, 4711).seed
        == cluster_of(project, project.starter_file, 1).seed
    )
    assert cluster_of(replace(project, casts=()), project.starter_file, 4711).seed == 4711
