"""The hints and afterwords of cases and projects lead to right answers, and warn of wrong ones."""

import pytest

from kvlab.course.catalog import our_cases, our_projects
from kvlab.course.projects.project import find
from tests.advice import assert_quoted, claims_in, each_run
from tests.cases import repairs
from tests.chapters.claims import assert_passes
from tests.helpers.seeds import each_seed
from tests.projects import designs, mistakes

CASES = our_cases()
PROJECTS = {name: find(name) for name in our_projects()} | {name: case for name, case in CASES.items()}
AFTERWORDS, HINTS = claims_in("afterwords.toml"), claims_in("hints.toml")


def judged(name):
    """Return the answers that other tests find right, and those that they find wrong."""
    if name in CASES:
        return set(repairs.RIGHT[name]), set(repairs.WRONG[name])
    wrong = {node for project, node, *_ in mistakes.WRONG if project.name == name}
    subtle = {node for node, (project, _) in designs.SUBTLE.items() if project == name}
    return set(designs.RIGHT[name]), wrong | subtle


def assert_leads_to_a_right_answer(name, claims):
    right, wrong = judged(name)
    assert any(claim.right for claim in claims)
    for claim in claims:
        assert set(claim.right) <= right
        assert set(claim.wrong) <= wrong


@pytest.mark.parametrize("name", CASES)
def test_each_word_of_an_afterword_has_a_run_or_a_source(name):
    assert_quoted(PROJECTS[name].after, AFTERWORDS[name])
    assert all(claim.is_run or claim.source for claim in AFTERWORDS[name])
    assert_leads_to_a_right_answer(name, AFTERWORDS[name])


@pytest.mark.parametrize("name", PROJECTS)
def test_each_word_of_a_hint_has_a_run(name):
    assert_quoted(" ".join(hint.text for hint in PROJECTS[name].hints), HINTS[name])
    assert all(claim.is_run for claim in HINTS[name])
    assert_leads_to_a_right_answer(name, HINTS[name])


@each_run(AFTERWORDS, HINTS)
@each_seed(10)
def test_repair_does_what_the_text_says(name, claim, tmp_path, monkeypatch, seed):
    monkeypatch.chdir(tmp_path)
    project = PROJECTS[name]
    (repair,) = claim.right
    (tmp_path / project.piece).write_text(repairs.repaired(name, repairs.RIGHT[name][repair]))
    cluster = f"cluster stage={project.piece} nodes={project.nodes} timeout={project.timeout_ms}ms"
    assert_passes(f"{cluster}\n{claim.run}", seed)
