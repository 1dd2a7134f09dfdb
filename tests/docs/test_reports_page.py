"""The README and the page on reports show what kvlab really prints."""

import os
import re
from pathlib import Path

import pytest

from kvlab.course.exercise_interface import mydb
from kvlab.course.mydb.task import task
from kvlab.course.runner.project_checker import Grading
from kvlab.course.verdict_text import verdict_lines
from tests.mydb.edits import edited

pytestmark = pytest.mark.long

ROOT = Path(__file__).parents[2]
SLIPS = {
    "README.md": ("max(self.disk.get(key, NEVER), version)", "version"),
    "docs/reports.md": ("max(answers.values())", "min(answers.values())"),
}
PRINT = {
    "        _, value = newest\n": '        print("answers from", *answers)\n        _, value = newest\n'
}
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
