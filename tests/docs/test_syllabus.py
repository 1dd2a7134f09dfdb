"""The plans for instructors have the points that `kvlab grade` gives, and add up."""

from __future__ import annotations

import re
import shlex
from math import ceil
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab import __version__
from kvlab.cli import main
from kvlab.course.catalog import find_exercise, our_cases, our_projects
from kvlab.course.curriculum import BLACK_FRIDAY
from kvlab.course.mydb.registry import LOAD
from kvlab.course.mydb.step import mydb, mydb_step
from kvlab.course.pieces.loader import Chapter, chapters
from tests.helpers.fake_grading import packed
from tests.helpers.fake_grading import rows as rows_in

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs" / "syllabus.md").read_text(encoding="utf-8")
WORDS_A_MINUTE, LINES_AN_HOUR, OTHERS_H = 100, 25, 1.0
OWN_LINES_AN_HOUR = 15


def section(title: str) -> str:
    return PAGE.partition(f"\n## {title}\n")[2].partition("\n## ")[0]


def rows(title: str) -> list[list[str]]:
    """Return the cells of each row in a section's table, without its head."""
    found = [
        [cell.strip() for cell in line.split("|")[1:-1]]
        for line in section(title).splitlines()
        if line.startswith("|")
    ]
    return found[2:]


def halves(hours: float) -> float:
    """Round up to half an hour."""
    return ceil(hours * 2) / 2


def hours(text: str) -> float:
    return float(text.replace("½", ".5"))


def times(chapter: Chapter) -> tuple[float, float, float]:
    """Return the hours to read, to build, and for the other exercises."""
    lesson = chapter.file("lesson.md").read_text(encoding="utf-8")
    words = len(re.sub(r"^( *)```.*?^\1```$", "", lesson, flags=re.MULTILINE | re.DOTALL).split())
    return max(0.5, round(words / WORDS_A_MINUTE / 30) / 2), build_hours(chapter), OTHERS_H


def build_hours(chapter: Chapter) -> float:
    if chapter.optional:
        return halves(chapter.lines / LINES_AN_HOUR)
    task = mydb(chapter.number)
    ours = task.solution_file.read_text(encoding="utf-8")
    return halves(len({*ours.splitlines()} - {*task.starter_text.splitlines()}) / OWN_LINES_AN_HOUR)


def build_points(chapter: Chapter) -> int:
    return chapter.points if chapter.optional else mydb(chapter.number).points


def test_each_chapter_has_its_hours_and_points() -> None:
    table = rows("Hours and points")
    needed = sum(not chapter.optional for chapter in chapters().values())
    total = table.pop(needed)
    for row, chapter in zip(table, chapters().values(), strict=True):
        assert row[0] == f"[{chapter.number}. {chapter.title}](chapters/{chapter.folder.name}/lesson.md)"
        assert tuple(map(hours, row[1:4])) == times(chapter)
        assert int(row[4]) == build_points(chapter)
    whole = [sum(hours(row[column]) for row in table[:needed]) for column in range(1, 5)]
    assert list(map(hours, total[1:])) == whole
    assert f"{WORDS_A_MINUTE} words a minute" in PAGE
    assert f"{LINES_AN_HOUR} lines an hour" in PAGE


def test_black_friday_has_its_hours_and_points() -> None:
    task = mydb_step(LOAD)
    words = len(BLACK_FRIDAY.file.read_text(encoding="utf-8").split())
    ours = task.solution_file.read_text(encoding="utf-8")
    new_lines = {*ours.splitlines()} - {*task.starter_text.splitlines()}
    found = re.search(r"`mydb-load`.* (\S+) hour to read, (\S+) hours to build, and has (\d+) points", PAGE)
    assert found
    assert tuple(map(hours, found.groups())) == (
        halves(words / WORDS_A_MINUTE / 60),
        halves(len(new_lines) / OWN_LINES_AN_HOUR),
        task.points,
    )


def test_each_piece_has_its_hours_and_points() -> None:
    page = (ROOT / "docs" / "pieces.md").read_text(encoding="utf-8")
    table = re.findall(r"\| (\d+) \| (\S+) \| (\d+) \|", page)
    assert [(int(number), hours(to_build), int(points)) for number, to_build, points in table] == [
        (of.number, halves(of.lines / LINES_AN_HOUR), of.points)
        for of in chapters().values()
        if not of.optional
    ]
    assert f"{LINES_AN_HOUR} lines an hour" in page


@pytest.mark.parametrize("plan", ["Five weeks", "Fourteen weeks"])
def test_a_plan_has_every_chapter_once_and_adds_up(plan: str) -> None:
    known, table = chapters(), rows(plan)
    assert [int(row[0]) for row in table] == list(range(1, {"Five weeks": 6, "Fourteen weeks": 15}[plan]))
    seen: list[int] = []
    for _, what, home, points in table:
        due = [known[int(number)] for number in re.findall(r"\[(\d+)\.", what)]
        seen += [chapter.number for chapter in due]
        if due:
            assert hours(home) == sum(sum(times(chapter)) for chapter in due)
            assert int(points) == sum(map(build_points, due))
        elif project := re.match(r"Project \[`(.+?)`", what):
            assert hours(home) > 0
            assert int(points) == our_projects()[project[1]].points
        else:
            assert (home, points) == ("-", "-")
    assert seen == [number for number, of in known.items() if not of.optional or plan == "Fourteen weeks"]


@pytest.mark.parametrize("name", our_projects())
def test_each_project_has_a_week_and_three_questions(name: str) -> None:
    assert f"Project [`{name}`]" in section("Fourteen weeks")
    assert re.search(rf"`{name}`\n\n1\. .+\n2\. .+\n3\. .+\n", section("The projects"))


def test_the_citation_names_this_version() -> None:
    page = (ROOT / "docs" / "errors.md").read_text(encoding="utf-8")
    assert page.count(f"Version {__version__}") == 2
    year = re.search(r"\(c\) (\d+)", (ROOT / "LICENSE").read_text(encoding="utf-8"))
    assert year
    assert re.findall(r"year += \{(\d+)\}", page) == [year[1]]


def test_each_case_has_its_chapter_its_system_and_its_points():
    assert rows("The cases") == [
        [
            str(of.number),
            f"[{case.title}](chapters/{case.place}/story.md)",
            f"`{case.key}`",
            of.case_system,
            str(case.points),
        ]
        for of, case in zip(chapters().values(), our_cases().values(), strict=False)
    ]


def said(pattern: str, text: str) -> str:
    (found,) = re.findall(pattern, text)
    return found


@pytest.mark.processes
def test_assignment_leads_to_the_points_in_its_column(tmp_path, monkeypatch):
    """Do what the page says, as its students and their teacher, with Canvas."""
    text = section("An assignment")
    handout = said(r"(?m)^> (.+)", text)
    name, most = said(r'name the assignment "(.+?)"', text), said(r"give it (\d+) points", text)
    of, file = (
        find_exercise(said(r"exercises\.md\?chapter=([\w-]+)", handout)),
        said(r"hand in `(.+?)`", handout),
    )
    chapter = chapters()[int(said(r"game\.md\?level=(\d+)", handout))]
    assert handout.startswith(f"**{name}. ")
    assert (name, of) == (f"Chapter {chapter.number}: {chapter.title}", mydb(chapter.number))
    assert f"(chapters/{chapter.folder.name}/lesson.md)" in handout
    assert (file, int(most)) == (of.piece, of.points)

    _, command, submissions, gradebook, *options = shlex.split(said(r"(?m)^    (kvlab .+)", text))
    monkeypatch.chdir(tmp_path)
    right = of.solution_file.read_text(encoding="utf-8")
    uploads = {
        f"leeann_101_9001_{file}": right,
        "roeben_102_9002_kv.zip": packed({"kv/kvlab.txt": "", f"kv/{of.place}/{file}": right}),
        f"doecy_103_9003_{file}": "not finished",
    }
    Path(submissions).write_bytes(packed(uploads))
    Path(gradebook).write_text(
        f"Student,ID,Section,Essay (900),{name} (901)\n    Points Possible,,,20,{most}\n"
        '"Lee, Ann",101,A,,\n"Roe, Ben",102,A,,\n"Doe, Cy",103,A,,\n'
    )
    done = CliRunner().invoke(main, [command, submissions, gradebook, *options, "--seed", "4711"])
    assert done.exit_code == 0, done.output
    imported = rows_in(Path(said(r"For Canvas, `(.+?)`", text)))
    assert [row[3:] for row in imported] == [[f"{name} (901)"], [most], [most], [most], ["0"]]
