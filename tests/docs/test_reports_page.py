"""The README and the page on reports show what kvlab really prints."""

import re
from pathlib import Path

import pytest

from kvlab.course.mydb.step import mydb
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict_text import Layout, verdict_lines
from tests.mydb.edits import edited

pytestmark = pytest.mark.long

ROOT = Path(__file__).parents[2]
PRINT = {
    "        _, value = newest\n": '        print("answers from", *answers)\n        _, value = newest\n'
}
SLIPS = {
    "README.md": (4, {", need=N": ""}, "await self.each("),
    "docs/reports.md": (5, {"max(answers.values())": "min(answers.values())"} | PRINT, "newest = min("),
}
"""For each page: the chapter, the edits of our file, and how the faulty line begins."""


@pytest.mark.parametrize("name", SLIPS)
def test_the_example_is_a_real_report(name, tmp_path, golden):
    chapter, edits, faulty = SLIPS[name]
    piece, earlier = edited(chapter, edits, tmp_path), mydb(chapter).starter_text
    verdict = DesignChecker(
        mydb(chapter), piece, CheckOptions(run_all=False, restricted=False, previous_text=earlier)
    ).verdict()
    command, page = f"kvlab check mydb-{chapter}", ROOT / name
    report = "\n".join(line for line, _ in verdict_lines(verdict, command, Layout(columns=80)))
    golden(page, report, part=rf"(?s)(?<=\$ {command}\n).*?(?=\n+Step through)")
    (number,) = re.findall(rf"(?m)^ +(\d+)  {re.escape(faulty)}", report)
    assert f"line {number}" in page.read_text(encoding="utf-8").partition(f"$ {command}")[0]
