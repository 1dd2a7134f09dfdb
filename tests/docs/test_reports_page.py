"""The page on reports shows what kvlab really prints."""

import re
from pathlib import Path

import pytest

from kvlab.course.exercise_interface import mydb
from kvlab.course.mydb.task import task
from kvlab.course.runner.project_checker import grade_project
from kvlab.course.verdict_text import verdict_lines
from tests.mydb.edits import edited

PAGE = Path(__file__).parents[2] / "docs" / "reports.md"
EDITS = {
    "max(answers.values())": "min(answers.values())",
    "        _, value = newest\n": '        print("answers from", *answers)\n        _, value = newest\n',
}


@pytest.mark.long
def test_the_example_is_a_real_report(tmp_path):
    piece = edited(5, EDITS, tmp_path)
    verdict = grade_project(mydb(5), piece, whole=False, fenced=False, earlier=task(5).starter_text)
    report = "\n".join(line for line, _ in verdict_lines(verdict, "kvlab check mydb-5", columns=80))
    example = re.search(r"```text\n(.*?)\n\nStep through", PAGE.read_text(encoding="utf-8"), re.DOTALL)[1]
    assert report == example, f"Paste this into the page:\n{report}"
