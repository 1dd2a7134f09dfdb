"""Every sentence of an explanation is true: a plain run of the same scenario bears it out."""

import re
from pathlib import Path

import pytest
from msgspec.structs import replace

from kvlab.course.projects.judging import run_checks
from kvlab.course.projects.project import find
from kvlab.script.rehearsal import rehearsed
from kvlab.why.explaining import explain
from tests.pitfalls.designs import planted
from tests.projects.designs import SUBTLE, design
from tests.why.sentences import falsehoods

pytestmark = pytest.mark.long

TESTS = Path(__file__).parent.parent
PROOFS = TESTS / "real_bugs" / "proofs"
FOLDERS = ["wrong", "unseen"]
DESIGNS = [design for folder in FOLDERS for design in sorted(PROOFS.parent.glob(f"{folder}/*.py"))]
FAILING = [PROOFS / f"{design.stem}.scenario" for design in DESIGNS]
FAILING += sorted(TESTS.glob("fuzz/designs/wrong/*.scenario"))


def explained(path):
    scenario = rehearsed(path.read_text(encoding="utf-8"), folder=path.parent)
    return scenario, explain(scenario)


@pytest.mark.parametrize("path", FAILING, ids=lambda path: path.stem)
def test_every_sentence_is_true(path):
    scenario, explanation = explained(path)
    assert explanation.moments
    assert falsehoods(scenario, explanation) == []


@pytest.mark.parametrize("path", sorted(TESTS.glob("why/planted/*")), ids=lambda path: path.stem)
def test_every_sentence_about_a_run_that_the_search_has_saved_is_true(path, tmp_path):
    planted(path.stem, tmp_path)
    scenario = rehearsed(path.read_text(encoding="utf-8"), folder=tmp_path)
    assert falsehoods(scenario, explain(scenario)) == []


@pytest.mark.parametrize(
    "name", [name for name, (_, check) in SUBTLE.items() if check != "is_quiet_at_night"]
)
def test_every_sentence_about_a_wrong_solution_of_a_project_is_true(name):
    project, only = SUBTLE[name]
    (check,) = run_checks(find(project), design(name), only=[only], shrinks=False)
    scenario = rehearsed(check.failure.scenario, folder=design(name).parent)
    assert falsehoods(scenario, explain(scenario)) == []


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
    scenario = rehearsed("\n".join(lines), folder=tmp_path)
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
