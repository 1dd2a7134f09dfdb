"""The exercises on the site say what `kvlab check` says."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import predict, workspace
from kvlab.course.pieces import loader
from kvlab.web.exercises import Exercises, about


@pytest.fixture
def exercises(tmp_path: Path) -> Exercises:
    return Exercises(tmp_path / "exercises")


@pytest.mark.parametrize("number", loader.chapters())
def test_each_chapter_has_a_starter_hints_and_a_solution(number: int, exercises: Exercises) -> None:
    opened = about(number)
    assert "NotImplementedError" in opened["starter"]
    assert len(opened["hints"]) == 3
    assert "NotImplementedError" not in exercises.solution(number)


@pytest.mark.long
def test_starter_of_the_ring_says_where_to_start(exercises: Exercises) -> None:
    starter = about(3)["starter"]
    reported: list[dict[str, Any]] = []
    result = exercises.check(3, starter, report=reported.append)
    assert not result["passed"]
    assert [check["rule"] for check in reported] == about(3)["rules"]
    assert reported[0]["rule"] == result["checks"][0]["rule"]
    assert reported[0]["lines"] == result["lines"]
    assert {check["outcome"] for check in reported} == {"to do"}
    line = 1 + starter[: starter.index("    raise NotImplementedError")].count("\n")
    assert result["line"] == line
    text, color = result["lines"][-1]
    assert (text, color) == (f"  tokens_of is not written yet (ring.py, line {line}). Start here.", "yellow")


def test_file_that_is_not_python_is_marked_at_its_line(exercises: Exercises) -> None:
    result = exercises.check(3, "import os\ndef owner(:\n")
    assert (result["line"], result["checks"], result["said"]) == (2, [], "no check could run")
    assert result["lines"][0] == ("ring.py, line 2: Python can't read this: invalid syntax", "red")


@pytest.mark.long
def test_messages_never_name_a_command_that_the_page_cannot_run(exercises: Exercises) -> None:
    wrong = exercises.solution(3).replace("bisect_left", "bisect_right")
    for text in (wrong, "def owner(:\n"):
        said = "\n".join(line for line, _ in exercises.check(3, text)["lines"])
        assert said
        assert "kvlab check" not in said


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("number", loader.chapters())
def test_questions_and_answers_are_those_of_the_terminal(number: int, exercises: Exercises) -> None:
    asked = exercises.predict(number)
    assert len(asked) == predict.COUNT
    right = [[choice["correct"] for choice in question["choices"]].index(True) for question in asked]
    answers = ",".join(str(choice + 1) for choice in right)
    said = CliRunner().invoke(main, ["predict", str(number), "--answers", answers])
    assert said.exit_code == 0
    for question, choice in zip(asked, right, strict=True):
        for text in (question["text"], question["choices"][choice]["answer"], *question["told"]):
            assert text in said.output


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("number", loader.chapters())
def test_break_says_what_the_terminal_says(number: int, exercises: Exercises) -> None:
    scenario = about(number)["scenario"]
    assert not exercises.break_it(number, scenario)["broken"]
    solution = loader.chapter(number).file("break_solution.scenario")
    found = exercises.break_it(number, solution.read_text(encoding="utf-8"))
    assert found["broken"]
    said = CliRunner().invoke(main, ["break", str(number), str(solution)]).output
    shown = "\n".join(line for line, _ in found["lines"]).partition("      ms  client")[0]
    assert " ".join(shown.split()) in " ".join(said.split())  # a page wraps its lines


def test_scenario_with_a_mistake_is_explained(exercises: Exercises) -> None:
    for text, said in {
        "cluster stage=3\nputt k v\n": "break.scenario, line 2: there is no command putt.",
        "cluster stage=4\n": "It runs stage 4, but you want to break stage 3.",
    }.items():
        found = exercises.break_it(3, text)
        assert not found["broken"]
        assert found["lines"][0][0].startswith(said)


@pytest.mark.long
def test_measure_reports_how_far_it_is_and_shows_the_tables(exercises: Exercises) -> None:
    told: list[str] = []
    lines = exercises.measure(3, tell=told.append)["lines"]
    said = CliRunner().invoke(main, ["measure", "3", "--quick"]).output
    assert told[0] in said
    plot = [line for line, _ in lines if "#" in line]
    assert plot
    assert set(plot) <= set(said.splitlines())


@pytest.mark.long
def test_zip_of_a_workspace_has_your_work_and_no_starters(exercises: Exercises, tmp_path: Path) -> None:
    mine = workspace.begin(tmp_path / "kv")
    mine.note(3, "predict", "4/5")
    mine.piece(loader.chapter(3)).write_text("mine = 1\n")
    packed = shutil.make_archive(str(tmp_path / "work"), "zip", tmp_path, "kv")
    ring = {"number": 3, "file": "ring.py", "folder": "03_ring", "text": "mine = 1\n"}
    assert exercises.unpack(packed) == {"progress": ["3 predict 4/5"], "chapters": [ring], "entries": {}}

    downloaded = tmp_path / "ring (1).py"
    downloaded.write_text("mine = 1\n")
    only_ring = {"progress": [], "chapters": [ring], "entries": {}}
    assert exercises.unpack(str(downloaded)) == only_ring
    downloaded.write_text("mine = 1\n", encoding="utf-16")  # as from Windows PowerShell
    assert exercises.unpack(str(downloaded)) == only_ring
    renamed = downloaded.rename(tmp_path / "thesis.py")
    assert exercises.unpack(str(renamed), 3) == only_ring | {"hasOtherName": True}
