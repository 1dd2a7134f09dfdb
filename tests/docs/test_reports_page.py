"""The README and the page on reports show what kvlab really prints."""

import os
import re
from pathlib import Path

import pytest

from kvlab.course.exercise_interface import mydb
from kvlab.course.mydb.task import task
from kvlab.course.runner.project_checker import Grading
from kvlab.course.verdict_text import verdict_lines
from kvlab.explain.pipeline import explain
from kvlab.script.validate import read_scenario
from tests.cases.fixtures import kvlab
from tests.helpers.seeds import sample
from tests.helpers.variants import design_files
from tests.mydb.edits import edited
from tests.real_bugs import HERE, cites_the_bug, cites_the_method, wrong_acts

pytestmark = pytest.mark.long

ROOT = Path(__file__).parents[2]
SLIPS = {
    "README.md": ("max(self.disk.get(key, NEVER), version)", "version"),
    "docs/reports.md": ("max(answers.values())", "min(answers.values())"),
}
PRINT = {
    "        _, value = newest\n": '        print("answers from", *answers)\n        _, value = newest\n'
}
BLIND = design_files(HERE / "blind")
LINE_IS_SHOWN = {"circle_ejects_owner"}
METHOD_IS_CITED = {"near_keeps_cache_on_reconnect", "near_miss_stays_cached", "rumor_only_to_reachable"}
EXAMPLE = re.compile(r"(?s)(?<=\$ kvlab check mydb-5\n).*?(?=\n+Step through)")


@pytest.mark.parametrize("name", SLIPS)
def test_the_example_is_a_real_report(name, tmp_path):
    right, wrong = SLIPS[name]
    piece = edited(5, {right: wrong} | (PRINT if name == "docs/reports.md" else {}), tmp_path)
    verdict = Grading(mydb(5), piece, whole=False, fenced=False, earlier=task(5).starter_text).verdict()
    report = "\n".join(line for line, _ in verdict_lines(verdict, "kvlab check mydb-5", columns=80))
    page = ROOT / name
    if os.environ.get("GOLDEN") == "write":
        page.write_text(EXAMPLE.sub(lambda _: report, page.read_text(encoding="utf-8")), encoding="utf-8")
    text = page.read_text(encoding="utf-8")
    assert EXAMPLE.findall(text) == [report], "run `make generated-golden`"
    (number,) = re.findall(rf"(?m)^ +(\d+)  \S+ = {re.escape(wrong)}  ->", report)
    assert f"line {number}" in text.partition("$ kvlab check mydb-5")[0]


@pytest.mark.sweep
@pytest.mark.parametrize("wrong", sample(BLIND, 10), ids=lambda path: path.stem)
def test_bug_that_kvlab_was_not_tuned_on_is_explained_as_counted(wrong):
    proof = HERE / "proofs" / f"{wrong.stem}.scenario"
    scenario = read_scenario(proof, trusted=True)
    report, why = kvlab(f"run '{proof}' --world sim").output, explain(scenario)
    shown = {int(number) for number in re.findall(r"(?m)^ +(\d+)  \S", report)}
    assert shown
    assert any(act.line in shown for act in wrong_acts(wrong, scenario)[0]) == (wrong.stem in LINE_IS_SHOWN)
    assert cites_the_method(why, wrong) == (wrong.stem in METHOD_IS_CITED)
    assert not cites_the_bug(why, wrong, scenario)


@pytest.mark.parametrize("name", ["README.md", "docs/fuzzing.md"])
def test_page_has_these_counts(name):
    counts = re.findall(r"the faulty (?:line|method) for (\d+)", (ROOT / name).read_text(encoding="utf-8"))
    assert counts == [str(len(LINE_IS_SHOWN)), str(len(METHOD_IS_CITED))]
