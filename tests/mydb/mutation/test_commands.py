"""`kvlab predict --mine`, `kvlab grade --questions`, and the same questions in the lab and for the site."""

import re
from html import unescape
from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.mydb.mutation.question import FileQuestions, Wanted
from kvlab.course.mydb.mutation.search import questions_about
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.runner.child_process import GraderOutput
from kvlab.course.runner.question_process import search_in_a_process
from kvlab.course.verdict import Ending
from kvlab.grade import question_sheets
from kvlab.lab.game.screen import GameScreen
from kvlab.system.watchdog import Limit
from tests.helpers.fake_grading import grade, said
from tests.lab.pilot import click_on, lab, shows, sim, text
from tests.web.design_worker import DesignWorker

__all__ = ["grade"]  # a fixture

OURS = solution_text(1)


def kvlab(*arguments, **more):
    return CliRunner().invoke(main, arguments, **more)


@pytest.fixture
def mine(tmp_path, monkeypatch):
    monkeypatch.chdir((mine := workspace.begin(tmp_path / "kv")).folder)
    mine.piece(mydb(1)).write_text(OURS)
    return mine


@pytest.fixture(scope="module")
def asked():
    return questions_about(mydb(1), OURS, Wanted(seed="1"))


def numbers(questions):
    return [str(one.choices.index(one.answer) + 1) for one in questions]


@pytest.mark.processes
def test_command_asks_three_tells_each_run_and_leaves_the_file_alone(mine, asked):
    done = kvlab("predict", "mydb-1", "--mine", input="9\n" + "\n".join(numbers(asked.questions)))
    assert done.exit_code == 0
    assert "type the number of a choice, 1 to 3" in said(done)
    assert asked.setting in said(done)
    for one in asked.questions:
        assert f"Why: * {' * '.join(one.account)}" in said(done)
    assert f"Suppose it were: {asked.questions[2].mutant.new}" in said(done)
    assert said(done).endswith("3 of 3 right. For other questions, add `--seed 2`.")
    assert mine.piece(mydb(1)).read_text() == OURS


@pytest.mark.processes
def test_command_fills_up_for_a_file_that_has_too_few(mine):
    mine.piece(mydb(1)).write_text(solution_text(1, 3))
    done = kvlab("predict", "1", "--mine", "--answers", "2,2,2")
    assert done.exit_code == 1
    assert "These are about the chapter. Question 1 of 3" in said(done)
    assert "Question 3 of 3" in said(done)
    mine.piece(mydb(1)).write_text("def (")
    assert "no check can run on mydb_1.py" in said(kvlab("predict", "mydb-1", "--mine"))


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (("mydb-5",), "add --mine. For those of the chapter, type `kvlab predict 5`"),
        (("5", "--seed", "2"), "Add --mine"),
        (("zombie", "--mine"), "your file of mydb-1 to mydb-9"),
        (("10", "--mine"), "your file of mydb-1 to mydb-9"),
        (("1", "--mine", "--answers", "1,2"), "expected 3 numbers"),
    ],
)
def test_command_refuses(arguments, words, mine):
    done = kvlab("predict", *arguments)
    assert done.exit_code != 0
    assert words in said(done)


@pytest.mark.processes
def test_search_that_hangs_ends_with_its_limit_and_keeps_the_first_question(asked):
    hangs = OURS.replace("    def use(self, key):\n", "    def use(self, key):\n        sum(range(10**12))\n")
    found = search_in_a_process(mydb(1), hangs, Wanted(seed="1"), limit_s=1)
    assert found == FileQuestions(problem="the changed files needed more than 1 s")
    kept = FileQuestions(asked.questions[:1]).followed_by(found)
    assert kept.shortage.startswith(
        "kvlab has found only 1 good question about your file, because the changed"
    )


@pytest.mark.parametrize(
    ("code", "exceeded", "problem"),
    [
        (-24, Limit.WALL, "the changed files needed more than 9 s"),
        (Ending.MEMORY, Limit.MEMORY, "a changed file used up all its memory"),
        (Ending.BUG, None, "kvlab has a bug"),
        (-9, None, "the process of the search ended too early"),
    ],
)
def test_process_without_a_result_says_why(code, exceeded, problem):
    output = GraderOutput((), "Traceback\nKeyError: 7", "", code, exceeded=exceeded)
    process = SimpleNamespace(run=lambda *_: output)
    found = search_in_a_process(mydb(1), OURS, Wanted(seed="1"), limit_s=9, process=process)
    assert (found.problem, found.error) == (problem, "KeyError: 7" if code is Ending.BUG else "")
    assert "KeyError" not in found.shortage


@pytest.mark.processes
def test_lab_offers_them_after_a_pass_and_plays_the_changed_file(mine, asked):
    first, *others = asked.questions

    async def guess(pilot, app):
        await shows(pilot, app, "It works!")
        await pilot.press("space")
        await click_on(pilot, app, "Three questions about my file")
        await pilot.press("enter")  # too early
        await shows(pilot, app, "question 1 of 3", f"Your line {first.mutant.line} is:", first.mutant.new)
        await pilot.press("3", "1")
        await shows(pilot, app, f"You said: an error. But it's: {first.answer}.")
        await pilot.press("enter")
        await shows(pilot, app, f"with line {first.mutant.line} changed")
        assert isinstance(app.screen, GameScreen)
        await pilot.press("escape")
        for place, number in enumerate(numbers(others), start=2):
            await click_on(pilot, app, "Next question")
            await shows(pilot, app, f"question {place} of 3", "Press the number")
            await pilot.press(number)
        assert "2 of 3 right." in text(app)
        await click_on(pilot, app, "Back to my code")
        await shows(pilot, app, "Three questions about my file")

    async def open_build(pilot, app):
        await pilot.press("1", "enter", "tab")
        await guess(pilot, app)

    lab(open_build, lambda stage: sim(stage, 1), with_book=True, size=(80, 24))
    assert mine.piece(mydb(1)).read_text() == OURS


@pytest.mark.long
def test_page_gets_the_same_questions_and_the_usual_ones_only_in_the_end(tmp_path, asked):
    worker, first = DesignWorker(tmp_path), asked.questions[0]
    (view,) = worker.ask("questions", "mydb-1", OURS, isFirst=True)["questions"]
    assert (view["text"], view["scenario"]) == (first.mutant.applied_to(OURS), first.scenario)
    assert view["verdicts"][view["right"]].startswith(f"Yes: {first.answer}.")
    assert view["reason"] == [*first.account]
    assert worker.ask("questions", "mydb-1", OURS, earlier=OURS, isFirst=True)["questions"] == []
    filled = worker.ask("questions", "mydb-1", OURS, earlier=OURS)
    assert [one["change"] for one in filled["questions"]] == [[], [], []]
    assert "no good question" in filled["shortage"]


def sections(name):
    """Return the HTML about each student."""
    parts = Path("reports/mydb-1", name).read_text(encoding="utf-8").split("<section")[1:]
    return {unescape(re.search("<h2>(.*?) <small>", part)[1]): part for part in parts}


@pytest.mark.processes
def test_class_gets_sheets_and_a_key_and_no_other_grade(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    marked = OURS.replace("self.store[key] = value", 'self.store[key] = value  # </div><script>"\x1b')
    for name, code in {"Ann <b>": marked, "Ben": marked, "Cy": "def (", "Di": solution_text(1, 4)}.items():
        Path("in", name).mkdir(parents=True)
        Path("in", name, "mydb_1.py").write_text(code)
    command = "grade", "in", "--chapter", "mydb-1", "--seed", "1"
    assert kvlab(*command).exit_code == 0
    table = Path("reports/mydb-1/table.csv").read_bytes()

    done = kvlab(*command, "--questions")
    assert done.exit_code == 0
    assert "Cy, mydb-1: kvlab took 3 of the 3 questions from the exam (the checks couldn't run" in said(done)
    assert Path("reports/mydb-1/table.csv").read_bytes() == table
    sheets, key = sections("questions.html"), sections("questions-key.html")
    assert [*sheets] == [*key] == ["Ann <b>", "Ben", "Cy", "Di"]
    for name, sheet in sheets.items():
        assert sheet.count("Why?") == len(re.findall(r"<b>[A-D]: ", key[name])) == 3
        assert re.search("sheet [0-9A-F]{4}", sheet)[0] in key[name]
        assert not re.search("<script|\x1b|Ann <b>|the changed line|Either way|Without the change, it", sheet)
    assert "has no carts at first" in unescape(sheets["Ben"])
    assert "has no carts at first" not in sheets["Cy"]
    assert "&lt;/div&gt;&lt;script&gt;" in sheets["Ben"]
    assert "Ben reads" not in sheets["Di"].replace("Ben reads the", "")  # it hasn't got that far
    assert len(re.findall("<ul><li>(When|The changed line) ", key["Ben"])) == 3
    assert key["Ben"].replace("Ben <small>", "") != key["Ann <b>"].replace("Ann &lt;b&gt; <small>", "")

    with monkeypatch.context() as patch:
        patch.setattr(question_sheets, "search_in_a_process", None)  # the results are saved
        again = kvlab(*command, "--questions")
    assert again.exit_code == 0
    assert "was different" not in said(again)
    kvlab(*command)
    assert sections("questions-key.html") == key
    assert "it's still there, as" in said(kvlab(*command, "--questions", "--seed", "2"))
    assert sections("questions-key.1.html") == key != sections("questions-key.html")


@pytest.fixture
def searches(monkeypatch, asked):
    """Note each search. The first two find the same."""
    wanted = []

    def search(one, of, seed, *_):
        wanted.append((one.submission.name, of.key, one.submission.earlier.get(of.key), seed))
        return FileQuestions(asked.questions[: 3 if seed.endswith(" 0") else 2])

    monkeypatch.setattr(question_sheets, "_search", search)
    return wanted


@pytest.mark.long
def test_equal_file_with_the_same_questions_gets_another_seed(grade, searches):
    files = {"Ann/mydb_1.py": OURS, "Ben/mydb_1.py": OURS, "Cy/mydb_1.py": f"{OURS}x = 1"}
    grade(files, "", "--chapter", "mydb-1", "--questions", "--seed", "7")
    assert sorted(seed for *_, seed in searches) == ["7 'Ann' 0", "7 'Ben' 0", "7 'Ben' 1", "7 'Cy' 0"]


@pytest.mark.long
def test_without_a_chapter_each_is_asked_about_their_last_and_its_new_lines(grade, searches):
    grade(
        {"Ann/mydb_1.py": OURS, "Ben/mydb_1.py": OURS, "Ben/mydb_2.py": solution_text(2)}, "", "--questions"
    )
    assert sorted(one[:3] for one in searches) == [("Ann", "mydb-1", None), ("Ben", "mydb-2", OURS.encode())]


def test_questions_about_a_piece_are_refused_before_anything_is_written(grade):
    done = grade({"Ann/ring.py": "a = 1"}, "", "--chapter", "3", "--questions")
    assert done.exit_code == 2
    assert "--questions is for mydb-1 to mydb-9" in said(done)
    assert not Path("reports").exists()
