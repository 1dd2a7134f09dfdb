"""The question about a skipped milestone that is easy to get wrong."""

import subprocess
import sys

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.mydb.mutation.question import Wanted
from kvlab.course.mydb.mutation.search import questions_about
from kvlab.course.mydb.registry import STEPS
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import starting_file
from tests.helpers.fake_grading import said
from tests.lab.pilot import click_on, lab, shows, sim
from tests.mydb.student_files import steps_of
from tests.web.design_worker import DesignWorker
from tests.web.forgetful import FORGETS_THE_ORDER

PITFALLS = [
    pytest.param(step, number, id=f"{step}-{one.name}")
    for step in range(1, len(STEPS) + 1)
    for number, one in enumerate(mydb(step).milestones, start=1)
    if one.pitfall
]
READ_IS_A_USE = 6
NAME = mydb(1).milestones[READ_IS_A_USE - 1].name


def kvlab(line):
    return CliRunner().invoke(main, line.split())


def asked(step, number, text=None):
    wanted = Wanted(seed="1", about=(mydb(step).milestones[number - 1].name,), count=1)
    (question,) = questions_about(mydb(step), text or solution_text(step, number), wanted).questions
    return question


@pytest.fixture
def mine(tmp_path, monkeypatch):
    """A workspace in which one save has jumped from the starter to the last milestone of chapter 1."""
    monkeypatch.chdir((mine := workspace.begin(tmp_path / "kv")).folder)
    starting_file.begin(mine, mydb(1))
    kvlab("check mydb-1")
    mine.piece(mydb(1)).write_text(FORGETS_THE_ORDER)
    return mine


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("step", "number"), PITFALLS)
def test_our_file_has_a_question_about_each_pitfall(step, number):
    question = asked(step, number)
    assert question.goes_wrong
    assert question.account[-1].endswith(mydb(step).milestones[number - 1].rule)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("seed", "12")
def test_change_that_the_first_milestones_miss_comes_first(seed):
    (text,) = [after for name, _, after in steps_of("list_of_names") if name == "keeps_a_replaced_value_away"]
    wanted = Wanted(seed=seed, about=("counts_on_after_a_restart",), count=1)
    (question,) = questions_about(mydb(6), text, wanted).questions
    assert "count" in question.mutant.old


@pytest.mark.processes
def test_check_offers_the_question_and_its_command_asks_it(mine):
    offer = said(kvlab("check mydb-1")).partition(
        "Milestone 6 is easy to get wrong. For a question about it: "
    )[2]
    assert offer.startswith("kvlab predict mydb-1 --mine --milestone 6 ")
    question = asked(1, READ_IS_A_USE, FORGETS_THE_ORDER)
    right = question.choices.index(question.answer) + 1
    done = kvlab(f"predict mydb-1 --mine --milestone 6 --answers {right}")
    assert (done.exit_code, f"Your line {question.mutant.line} is:" in done.output) == (0, True)
    assert kvlab(f"predict mydb-1 --mine --milestone 6 --answers {right % 3 + 1}").exit_code == 1
    mine.piece(mydb(1)).write_text(f"{FORGETS_THE_ORDER}MORE = 1\n")
    assert "easy to get wrong" not in said(kvlab("check mydb-1"))


@pytest.mark.processes
def test_command_says_why_it_has_no_question(mine):
    assert "--milestone can be 6 or 9" in said(kvlab("predict mydb-1 --mine --milestone 2"))
    assert "doesn't pass milestone 9" in said(kvlab("predict mydb-1 --mine --milestone 9"))
    assert "expected one number" in said(kvlab("predict mydb-1 --mine --milestone 6 --answers 1,2"))
    assert "Add --mine" in said(kvlab("predict 1 --milestone 6"))


@pytest.mark.processes
def test_watch_asks_after_a_question_mark_and_another_key_goes_back(mine):
    command = [sys.executable, "-m", "kvlab", "watch", "mydb-1"]
    shown = subprocess.run(command, input="?\nx\n?\n3\nq\n", text=True, capture_output=True).stdout
    assert "Press ? for a question about it." in shown
    assert [shown.count(words) for words in ("A question about milestone 6", "You said: an error")] == [2, 1]


@pytest.mark.processes
def test_lab_asks_one_question(mine):
    async def guess(pilot, app):
        await pilot.press("1", "enter", "tab")
        await click_on(pilot, app, "A question about my file")
        await shows(pilot, app, "Your own file: a question", "Suppose it were")
        await pilot.press("3")
        await shows(pilot, app, "You said: an error.", "0 of 1 right.")

    lab(guess, lambda stage: sim(stage, 1), with_book=True, size=(120, 40))


@pytest.mark.long
def test_page_gets_one_question_or_hears_that_there_is_none(tmp_path):
    worker, text = DesignWorker(tmp_path), solution_text(1)
    found = worker.ask("questions", "mydb-1", text, about=[NAME], isFirst=True)
    assert (found["count"], "Ben reads cart:42." in found["questions"][0]["story"]) == (1, True)
    none = worker.ask("questions", "mydb-1", text, earlier=text, about=[NAME], isFirst=True)
    assert (none["questions"], "no change of one line" in none["shortage"]) == ([], True)
