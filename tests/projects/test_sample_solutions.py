"""Climb the projects' ladders: to the top, or to the check that a design fails."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

import kvlab
from kvlab.course.catalog import our_projects
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.projects.project import find
from kvlab.course.projects.project_file import CheckKind
from kvlab.course.verdict import CheckOutcome, Verdict
from kvlab.design.examples import EXAMPLES, example
from kvlab.usercode.load_file import PieceError
from tests.helpers.seeds import FIRST, each_seed
from tests.projects.designs import HALF, LAZY, RIGHT, design
from tests.projects.grading import graded

OTHERS = {path.stem: path for path in LAZY} | {name: example(name) for name in EXAMPLES}

NO_CAS = "expected `async def cas"
FAILS_FIRST = {
    "always_failed": ("answers", "answers", NO_CAS),
    "no_promises": ("answers", "answers", NO_CAS),
    "nothing_to_compare": ("shares", "shares", NO_CAS),
    "all_on_n1": ("shares", "survives_a_death", NO_CAS),
    "burns_time": ("answers", "answers", NO_CAS),
    "greatest_value_wins": ("shares", "shares", NO_CAS),
    "hides_on_disk": ("shares", "fits_on_the_disks", NO_CAS),
    "never_pays": ("shares", "shares", "shares"),
    "only_in_memory": ("survives_a_restart", "survives_a_restart", NO_CAS),
    "other_object": ("survives_a_cut", "survives_a_cut", "survives_a_cut"),
    "packs_everything": ("shares", "fits_on_the_disks", NO_CAS),
    "reads_then_writes": ("survives_a_death", "fits_on_the_disks", "pays_once"),
    "real_clock": ("ignores_wrong_clocks", "shares", NO_CAS),
    "shares_a_dict": ("shares", "survives_a_cut", "pays_once"),
    "waits_for_all": ("survives_a_death", "survives_a_death", NO_CAS),
    "one_server": ("shares", "survives_a_death", NO_CAS),
    "primary_backup": ("survives_a_death", "survives_a_death", NO_CAS),
    "majority": ("survives_a_death", "comes_back", NO_CAS),
    "abd": ("survives_a_death", "fits_on_the_disks", NO_CAS),
    "dynamo": ("answers", "shares", NO_CAS),
    "chain": ("survives_a_death", "survives_a_death", NO_CAS),
}
"""The first check that each of them fails: in always-open, too-big and gift-card."""

pytestmark = pytest.mark.long


@pytest.fixture(autouse=True)
def _nothing_shared():
    """shares_a_dict.py keeps its data in our package."""
    yield
    vars(kvlab).pop("shared_by_all", None)


def pairs(nodes: dict[str, tuple[str, ...]]) -> list[tuple[str, str]]:
    return [(project, node) for project in our_projects() for node in nodes[project]]


def grade(project: str, piece: Path, seed: int) -> Verdict:
    found = graded(find(project), piece, seed)
    assert found.is_grade, found.ours
    return found


@each_seed(2)
@pytest.mark.corpus(chapter="project")
@pytest.mark.parametrize(
    ("project", "node", "is_random"),  # both kinds of checks in one case would take minutes
    [(project, node, False) for project, node in pairs(RIGHT)]
    + [(project, node, True) for project, node in pairs(RIGHT) if FIRST or node == RIGHT[project][0]],
)
def test_right_node_gets_all_points(project: str, node: str, is_random: bool, seed: int) -> None:
    """Only the sweep sets the fuzzer on all of the right nodes."""
    names = [check.name for check in find(project).checks if (check.trial is CheckKind.RANDOM) == is_random]
    checks = run_checks(find(project), design(node), seed, only=names, shrinks=False)
    assert [check.name for check in checks if check.passed] == names


@pytest.mark.corpus
@each_seed(3)
@pytest.mark.parametrize(("project", "node"), pairs(HALF))
def test_half_right_node_gets_between_one_and_two_thirds(project: str, node: str, seed: int) -> None:
    points = find(project).points
    assert points <= 3 * grade(project, design(node), seed).score <= 2 * points


@each_seed(3)
@pytest.mark.corpus(chapter="project")
@pytest.mark.parametrize("node", OTHERS)
@pytest.mark.parametrize("project", our_projects())
def test_each_lazy_node_and_each_example_fails_at_its_check(project: str, node: str, seed: int) -> None:
    expected = dict(zip(our_projects(), FAILS_FIRST[node], strict=True))[project]
    if expected == NO_CAS:
        with pytest.raises(PieceError, match=NO_CAS):
            run_checks(find(project), OTHERS[node], seed)
        return
    checks = run_checks(find(project), OTHERS[node], seed, shrinks=False)
    failed = next(check for check in checks if not check.passed)
    assert (failed.name, failed.outcome is CheckOutcome.OURS) == (expected, False)


@pytest.mark.corpus
@each_seed(3)
@pytest.mark.parametrize(
    ("project", "node"),
    [("always-open", "only_in_memory"), ("too-big", "always_failed"), ("gift-card", "never_pays")],
)
def test_whole_ladder_gives_a_lazy_node_less_than_half(project: str, node: str, seed: int) -> None:
    assert 2 * grade(project, OTHERS[node], seed).score < find(project).points


def test_seed_takes_no_point_for_a_time_that_is_within_its_limit_at_home():
    """With this seed, heartbeats delay four of the seven payments at one server."""
    (check,) = run_checks(find("gift-card"), design("raft"), 562_918_047_733, only=["pays_in_one_round"])
    assert check.passed


def test_time_that_is_over_its_limit_at_home_too_fails():
    strict = replace(find("gift-card"), worst_ms=60)
    (check,) = run_checks(strict, design("raft"), 4711, only=["pays_in_one_round"], shrinks=False)
    assert check.outcome is CheckOutcome.FAILED
