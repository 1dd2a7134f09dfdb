"""Work on chapter 6 from 6b2333b8, which had 22 milestones there. Some of them have been split since."""

import json
import re
import tarfile
from pathlib import Path

import pytest

from kvlab.course.mydb.step import mydb_step
from tests.cases.fixtures import kvlab
from tests.helpers.archives import AS_DATA

CHECKPOINT = Path(".kvlab-cache/mydb-6.json")
REPORTS = Path("reports/mydb-6")


@pytest.fixture(autouse=True)
def _in_the_unpacked_archive(tmp_path, monkeypatch):
    with tarfile.open(Path(__file__).with_name("chapter6-6b2333b8.txz")) as archive:
        archive.extractall(tmp_path, **AS_DATA)
    monkeypatch.chdir(tmp_path)


def test_each_released_milestone_keeps_its_name_its_order_and_its_number_of_tips():
    """Checkpoints and counts of tips have a milestone's name, and never its number."""
    for name, then in json.loads(Path("tip-counts.json").read_bytes()).items():
        step = mydb_step(name)
        now = [(one.name, len(one.tips) + 1) for one in step.milestones if one.name in then]
        assert now == list(then.items())


@pytest.mark.processes
@pytest.mark.parametrize(
    ("folder", "milestone"),
    [
        ("timestamps", "outlives_a_clock_jump"),
        ("no_read_context", "replaces_a_value_after_a_read"),
        ("late_repair", "replaces_what_was_read"),
        ("plain_clocks", "takes_turns_at_one_server"),
    ],
)
def test_student_goes_on_in_the_same_half_of_their_milestone_with_their_two_tips(
    folder, milestone, monkeypatch
):
    monkeypatch.chdir(folder)
    then = json.loads(CHECKPOINT.read_bytes())
    screen = " ".join(kvlab("check mydb-6").stdout.split())
    assert f"Next: {mydb_step('mydb-6').milestone(milestone).rule}" in screen

    now = json.loads(CHECKPOINT.read_bytes())
    assert set(then["passed"]) <= set(now["passed"])
    assert now["text"] == then["text"]
    tips = kvlab("hint mydb-6 --again").stdout
    assert [f"Tip {number} of 3" in tips for number in (1, 2, 3)] == [True, True, False]


@pytest.mark.processes
def test_student_whose_earlier_milestone_is_broken_keeps_the_code_that_got_furthest(monkeypatch):
    monkeypatch.chdir("broken_again")
    then = json.loads(CHECKPOINT.read_bytes())
    assert kvlab("check mydb-6").exit_code == 1
    now = json.loads(CHECKPOINT.read_bytes())
    assert set(then["passed"]) <= set(now["passed"])
    assert now["text"] == then["text"]


def table_without_percents():
    """How similar two files are depends on the code in today's tips, which doesn't count."""
    return re.sub(rb"\(\d+%\)", b"", (REPORTS / "table.csv").read_bytes())


@pytest.mark.processes
def test_class_keeps_its_grades_and_its_printed_sheets(monkeypatch):
    monkeypatch.chdir("class")
    table = table_without_percents()
    sheets = {path.read_bytes() for path in REPORTS.glob("questions*.html")}
    result = kvlab("grade subs --chapter mydb-6 --seed 1 --questions --no-cap --jobs 1")
    assert result.exit_code == 0, result.output
    assert table_without_percents() == table
    assert sheets <= {path.read_bytes() for path in REPORTS.glob("questions*.html")}
