"""Every sentence of an explanation is true: a plain run of the same scenario bears it out.

Only a `kvlab.Node` gets an explanation. So the mistakes that are patched into the ten stages aren't here.
test_real_bugs.py does the same for the real bugs.
"""

import ast
import re
from pathlib import Path

import pytest
from msgspec.structs import replace

import kvlab
from kvlab.course.exercise_interface import our_cases
from kvlab.course.projects import budget_checks
from kvlab.course.projects.project import CheckSpec, find
from kvlab.course.verdict import CheckOutcome
from kvlab.design.examples import AFTER_CHAPTER, STEPS
from kvlab.explain.explanation import Explanation
from kvlab.explain.pipeline import explain
from kvlab.explain.violation import TooSlow
from kvlab.script.validate import validated
from tests.explain.sentences import falsehoods
from tests.helpers.seeds import sample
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
STARTERS = {of.project.starter_file: of.project for of in our_cases().values()}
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
RIGHT += [f"docs/designs/{name}.py" for name in {*STEPS, *AFTER_CHAPTER}]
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


@pytest.mark.parametrize("path", sorted(FAILING.values()), ids=lambda path: path.stem)
def test_every_sentence_is_true(path):
    scenario, explanation = explained(path)
    assert falsehoods(scenario, explanation) == []


def assert_true(project, piece, name, only):
    check = checked(project, piece, only)
    explanation = None
    if check.outcome is not CheckOutcome.ENDLESS:
        scenario = validated(check.failure.scenario, folder=piece.parent)
        explanation = explain(scenario, passed=isinstance(check.failure.counterexample.violation, TooSlow))
    if (name, only) in NO_EXPLANATION:
        assert not isinstance(explanation, Explanation)
    else:
        assert falsehoods(scenario, explanation) == []


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("project", "name", "only"), sample(SOLUTIONS, 5), ids=lambda of: getattr(of, "name", of)
)
def test_every_sentence_about_a_wrong_solution_of_a_project_is_true(project, name, only):
    assert_true(project, design(name), name, only)


@pytest.mark.parametrize("starter", STARTERS, ids=lambda path: path.stem)
def test_every_sentence_about_the_attack_on_a_case_is_true(starter):
    assert_true(STARTERS[starter], starter, starter.stem, "survives_the_attack")


@pytest.mark.parametrize("mistake", ONE_MISTAKE, ids=lambda of: f"{of[1]}-{of[4]}")
def test_every_sentence_about_a_solution_with_one_mistake_is_true(mistake, tmp_path):
    project, name, old, new, only, _ = mistake
    assert_true(project, changed(tmp_path, name, old, new), name, only)


@pytest.mark.parametrize("mistake", INTERRUPTED, ids=lambda of: f"{of[1]}-{of[4].name}")
def test_every_sentence_about_an_interrupted_solution_is_true(mistake, tmp_path):
    project, name, old, new, trial = mistake
    alone = replace(project, checks=(CheckSpec("alone", "", trial),))
    assert_true(alone, changed(tmp_path, name, old, new), name, "alone")


SMALL = """
import kvlab

class Small(kvlab.Node):
    busy = False

    async def put(self, key, value):
        await self.majority(self.keep, key, value)

    async def get(self, key):
        return self.store.get(key)

    async def keep(self, key, value):
        await self.until(lambda: not self.busy)
        self.busy = value == "last"
        if value == "bad":
            print("got", value)
            self.store[key] += value
        self.store[key] = value
"""
RARE = {
    "crashes": "put k bad via n1",
    "still waits": "put k last via n1; wait 10ms; put k eggs via n1; expect result = ok",
    "The end breaks": "partition n3 | n1 n2; put k milk via n1; wait 1s; heal; check convergence",
    "is paused": "pause n3; hold all to n3 lost; put k milk via n1; wait 100ms; resume n3; get k via n3; "
    "check linearizable",
    "stored that before": "hold keep from n2 copies as h; put k milk via n2; put k eggs via n1; wait 100ms; "
    "release h; wait 1ms; get k via n1; check linearizable",
    "from its backup": "backup n3; put k milk via n3; wait 1s; kill n3; restart n3 backup; "
    "expect get k via n3 = milk",
    "has no power": "put k milk via n1; wait 1s; blackout n3; put k eggs via n1; wait 1s; restart n3; "
    "get k via n3; check linearizable",
}


@pytest.mark.parametrize("words", RARE)
def test_sentences_that_those_designs_rarely_get_are_true(words, tmp_path):
    (tmp_path / "small.py").write_text(SMALL, encoding="utf-8")
    lines = ["cluster stage=small.py nodes=3 timeout=200ms", *RARE[words].split("; ")]
    scenario = validated("\n".join(lines), folder=tmp_path)
    explanation = explain(scenario)
    assert any(words in text for text in [explanation.headline, *(one.text for one in explanation.moments)])
    assert falsehoods(scenario, explanation) == []


LIES = {
    "sender": lambda text: re.sub(r"from n(\d) and (?!n)", lambda n: f"from n{int(n[1]) % 3 + 1} and ", text),
    "value": lambda text: re.sub(r"'u\d'", "'u9'", text),
    "line": lambda text: re.sub(r"line (\d+)", lambda line: f"line {int(line[1]) - 1}", text),
    "form": lambda text: f"{text} All is well.",
}


@pytest.mark.parametrize("lie", LIES)
def test_each_sentence_with_a_lie_is_caught(lie):
    scenario, true = explained(PROOFS / "dynamo_wall_clock.scenario")
    texts = [LIES[lie](moment.text) for moment in true.moments]
    moments = [
        replace(moment, text=text, lines=tuple(map(int, re.findall(r"line (\d+)", text))))
        for moment, text in zip(true.moments, texts, strict=True)
    ]
    lies = sum(moment.text != text for moment, text in zip(true.moments, texts, strict=True))
    assert len(falsehoods(scenario, replace(true, moments=tuple(moments)))) == lies > 0


def test_headline_in_another_order_and_table_with_another_value_are_caught():
    scenario, true = explained(PROOFS / "dynamo_wall_clock.scenario")
    heading, (name, _, *others) = true.ending
    headline = true.headline.replace("Later", "Meanwhile")
    false = replace(true, headline=headline, ending=(heading, (name, "-", *others)))
    assert len(falsehoods(scenario, false)) == 2
