"""Every sentence of a story is true: a plain run of the same scenario bears it out."""

import ast
import re
from pathlib import Path

import pytest
from msgspec.structs import replace

import kvlab
from kvlab.course.catalog import our_cases
from kvlab.course.mydb.registry import SOLUTION_NAMES
from kvlab.course.projects import budget_checks
from kvlab.course.projects.project import find
from kvlab.course.projects.project_file import ProjectCheck
from kvlab.design.examples import STEPS
from kvlab.explain.pipeline import counterexample_of
from kvlab.script.run import config_of
from kvlab.script.validate import validated
from tests.explain.sentences import falsehoods
from tests.explain.small import explain
from tests.helpers.variants import design_file, design_files
from tests.projects.designs import SUBTLE, design
from tests.projects.mistakes import BIG, INTERRUPTED, ONE_MISTAKE, WRONG, changed, checked
from tests.real_bugs import WRONG as REAL

pytestmark = pytest.mark.long

TESTS = Path(__file__).parent.parent
ROOT = TESTS.parent
PROOFS = TESTS / "real_bugs" / "proofs"
FAILING = {design_file(path): path for path in TESTS.glob("fuzz/designs/*/*.scenario")}
FAILING |= {ROOT / "docs" / "designs" / f"{path.stem}.py": path for path in TESTS.glob("explain/examples/*")}
"""Each wrong design with a run that fails. `kvlab fuzz` has saved those in examples/ and planted/."""

SOLUTIONS = [(project, name, check) for project, name, check, _ in WRONG]
SOLUTIONS += [(find(project), name, check) for name, (project, check) in SUBTLE.items()]
SOLUTIONS += [(BIG, "burns_time", "answers")]
STARTERS = {of.starter_file: of for of in our_cases().values()}
NO_EXPLANATION = {
    ("burns_time", "answers"): "an endless loop isn't replayed",
    ("other_object", "survives_a_cut"): "one node changes another, so no line of that one is to blame",
    ("hides_on_disk", "fits_on_the_disks"): "a budget",
    ("packs_everything", "fits_on_the_disks"): "a budget",
    ("message_per_cart", "is_quiet_at_night"): "a budget",
    ("gossip", "is_quiet_at_night"): "a budget",
    ("shards", "fits_on_the_disks"): "a budget",
}
RIGHT = ["docs/designs/abd.py", "docs/designs/chain.py", "bench/one_ballot.py"]
RIGHT += ["tests/design/asyncio_programs.py"]
RIGHT += [f"docs/designs/{name}.py" for name in {*STEPS, *SOLUTION_NAMES}]
"""The right designs that aren't in a folder called right."""


@pytest.fixture(autouse=True)
def _few_carts(monkeypatch, request):
    if "fits_on_the_disks" in request.node.name:
        monkeypatch.setattr(budget_checks, "CARTS", 40)
    yield
    vars(kvlab).pop("shared_by_all", None)


def explained(path):
    scenario = validated(path.read_text(encoding="utf-8"), folder=path.parent)
    return scenario, explain(scenario)


def test_no_wrong_design_is_left_out():
    files = [
        path
        for folder in ("bench", "chapters", "docs", "tests")
        for path in design_files(ROOT / folder, "**/*")
    ]
    designs = {path for path in files if defines_a_node(path)}
    right = {path for path in designs if path.parent.name == "right"} | {ROOT / name for name in RIGHT}
    right |= {path for path in designs if path.parents[1].name == "independent_files"}
    assert designs - right == {*REAL, *FAILING, *STARTERS, *(design(name) for _, name, _ in SOLUTIONS)}


def defines_a_node(path):
    if not re.search(rb"(?m)^class \w+\([^)]*\bNode\b", text := path.read_bytes()):
        return False
    classes = [one for one in ast.parse(text).body if isinstance(one, ast.ClassDef)]
    return any(ast.unparse(base) in ("kvlab.Node", "Node") for one in classes for base in one.bases)


@pytest.mark.corpus
@pytest.mark.parametrize(
    "path",
    [*sorted(FAILING.values()), *(PROOFS / f"{one.stem}.scenario" for one in REAL)],
    ids=lambda path: path.stem,
)
def test_every_sentence_is_true(path):
    scenario, explanation = explained(path)
    assert falsehoods(scenario, explanation) == []


def assert_true(project, piece, name, only):
    check = checked(project, piece, only)
    if (name, only) not in NO_EXPLANATION:
        scenario = validated(check.failure.scenario, folder=piece.parent)
        found = counterexample_of(check.failure.counterexample.violation, scenario, config_of(scenario))
        assert falsehoods(scenario, found) == []
    assert not check.passed


@pytest.mark.corpus
@pytest.mark.parametrize(("project", "name", "only"), SOLUTIONS, ids=lambda of: getattr(of, "name", of))
def test_every_sentence_about_a_wrong_solution_of_a_project_is_true(project, name, only):
    assert_true(project, design(name), name, only)


@pytest.mark.corpus
@pytest.mark.parametrize("starter", STARTERS, ids=lambda path: path.stem)
def test_every_sentence_about_the_attack_on_a_case_is_true(starter):
    assert_true(STARTERS[starter], starter, starter.stem, "survives_the_attack")


@pytest.mark.corpus
@pytest.mark.parametrize("mistake", ONE_MISTAKE, ids=lambda of: f"{of[1]}-{of[4]}")
def test_every_sentence_about_a_solution_with_one_mistake_is_true(mistake, tmp_path):
    project, name, old, new, only, _ = mistake
    assert_true(project, changed(tmp_path, name, old, new), name, only)


@pytest.mark.corpus
@pytest.mark.parametrize("mistake", INTERRUPTED, ids=lambda of: f"{of[1]}-{of[4].name}")
def test_every_sentence_about_an_interrupted_solution_is_true(mistake, tmp_path):
    project, name, old, new, trial = mistake
    alone = replace(project, checks=(ProjectCheck("alone", "", trial=trial),))
    assert_true(alone, changed(tmp_path, name, old, new), name, "alone")


LIES = {
    "server": lambda text: re.sub(r"n\d", "n9", text, count=1),
    "value": lambda text: re.sub(r"'u\d'", "'u9'", text, count=1),
    "outcome": lambda text: text.replace("hears ok", "hears failed"),
    "form": lambda text: f"{text} All is well.",
}


def test_each_sentence_with_a_lie_is_caught():
    scenario, true = explained(PROOFS / "dynamo_wall_clock.scenario")
    assert falsehoods(scenario, true) == []
    for name, lie in LIES.items():
        false = [replace(one, text=lie(one.text)) for one in true.events if lie(one.text) != one.text]
        caught = {text.split()[0] for text in falsehoods(scenario, replace(true, events=false))}
        assert caught == {f"{one.at_ms:.1f}" for one in false} != set(), name
