"""What the site's editor asks Python about the reader's own database."""

import json
import shutil

import pytest

from kvlab.course import workspace
from kvlab.course.exercise_interface import mydb
from kvlab.course.mydb import starting_file
from kvlab.course.mydb.task import task
from kvlab.web.exercises import Exercises
from kvlab.web.publish.mydb_tasks import task_for_page
from tests.mydb.edits import MODULO, edited
from tests.web.forgetful import FORGETFUL

pytestmark = pytest.mark.long


@pytest.fixture
def exercises(tmp_path):
    return Exercises(tmp_path / "exercises")


def test_bad_day_says_how_it_ends_on_this_file(exercises):
    for text, said in (FORGETFUL, "doesn't survive"), (exercises.solution("mydb-1"), "survives"):
        found = exercises.bad_day("mydb-1", text)
        assert said in found["said"]
        assert json.loads(found["playable"])["name"] == task(1).bad_day
    assert "can't run" in exercises.bad_day("mydb-1", "def (")["said"]


def test_board_gets_the_first_failure_or_else_the_survived_day(exercises):
    failed, passed = (exercises.check("mydb-1", text) for text in (FORGETFUL, exercises.solution("mydb-1")))
    assert json.loads(failed["failure"])["outcome"] == "failed"
    assert json.loads(passed["survived"])["name"] == task(1).bad_day
    assert "survived" not in failed
    assert "failure" not in passed


def test_measurement_comes_with_its_check(exercises, tmp_path):
    reported = []
    exercises.check("mydb-3", edited(3, {"": MODULO}, tmp_path).read_text(), report=reported.append)
    measured = {check["outcome"]: check["measurement"] for check in reported if "measurement" in check}
    assert measured["passed"]["bars"]
    assert measured["failed"]["ring"]


def test_failure_and_pass_have_their_prints_apart_from_the_report(exercises):
    def lines(text):
        printing = text.replace("async def get(self, key):", "async def get(self, key):\n        print('hi')")
        verdict = exercises.check("mydb-1", printing)
        assert not any(line.endswith(": hi") for line, _ in verdict["lines"])
        return [line for line, _ in verdict["prints"]]

    failed, passed = lines(FORGETFUL), lines(exercises.solution("mydb-1"))
    assert failed[0].startswith("Your code printed")
    assert passed[0].startswith("Your code printed")
    assert failed[-1].endswith(": hi")
    assert passed[-1].endswith(": hi")


def test_report_leaves_out_lines_of_the_earlier_file(exercises, tmp_path):
    def rows_of_the_ring(**more):
        lines = exercises.check("mydb-5", text, **more)["lines"]
        return sum("clockwise" in line or "self.walk" in line for line, _ in lines)

    text = edited(5, {"max(answers.values())": "min(answers.values())"}, tmp_path).read_text()
    assert rows_of_the_ring(earlier=mydb(5).starter_text) < rows_of_the_ring()


def test_page_gets_each_check_with_its_own_tips():
    shown = task_for_page(task(3))
    assert "<table>" in shown["task"]
    assert [check["name"] for check in shown["checks"] if check["isFuzzer"]] == task(3).check_names[-1:]
    assert all("<pre>" in check["tips"][-1]["html"] for check in shown["checks"])


def test_copy_that_a_reader_only_looked_at_in_a_terminal_is_not_loaded(exercises, tmp_path):
    mine = workspace.begin(tmp_path / "kv")

    def loaded():
        return exercises.unpack(shutil.make_archive(str(tmp_path / "work"), "zip", mine.folder))

    starting_file.begin(mine, mydb(1))
    mine.piece(mydb(1)).write_text(FORGETFUL)
    starting_file.begin(mine, mydb(2))
    found = loaded()
    assert [(one["number"], one["text"]) for one in found["chapters"]] == [("mydb-1", FORGETFUL)]
    assert "build with mydb" in found["progress"]
    assert not [line for line in found["progress"] if " from " in line]
    mine.note("mydb-2", "build")
    assert [one["number"] for one in loaded()["chapters"]] == ["mydb-1", "mydb-2"]
