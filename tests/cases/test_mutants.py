"""Change a right repair in a small way. If a long search finds a mistake in it, the checks must too."""

from random import Random

import pytest

from kvlab.course.catalog import our_cases
from kvlab.course.engine.run_checks import run_checks
from tests.cases.long_search import mistake_in
from tests.cases.mutants import mutants
from tests.cases.repairs import RIGHT, WRONG, repaired
from tests.helpers.seeds import each_seed

CASES = our_cases()


@pytest.mark.long
@each_seed(4, fixed=())
@pytest.mark.parametrize("case", CASES)
def test_mutant_that_passes_the_checks_survives_a_long_search(case, seed, tmp_path):
    random, project = Random(seed), CASES[case]
    repair = random.choice(list(RIGHT[case]))
    name, text = random.choice(
        list(mutants(repaired(case, RIGHT[case][repair]), project.starter_text).items())
    )
    (piece := tmp_path / project.piece).write_text(text)
    if all(check.passed for check in run_checks(project, piece, seed, shrinks=False)):
        mistake = mistake_in(project, piece, seed)
        assert mistake is None, f"{repair}, {name}. {mistake.story}: {mistake.violation}"


def test_mutants_change_only_the_methods_of_the_repair():
    starter = "def old(a):\n    return a > 1\n"
    found = mutants(f"{starter}def new(a):\n    return a != b\n", starter)
    assert found == {"line 4: a != b -> a == b": f"{starter}\ndef new(a):\n    return a == b"}


@pytest.mark.long
def test_long_search_finds_a_known_mistake(tmp_path):
    (piece := tmp_path / "cache.py").write_text(repaired("stale-cache", WRONG["stale-cache"]["never caches"]))
    assert mistake_in(CASES["stale-cache"], piece, 1) is not None
