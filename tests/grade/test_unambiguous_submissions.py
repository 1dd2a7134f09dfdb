"""What is certain to a person who reads a class list or a file's name is no question for kvlab either."""

from __future__ import annotations

from pathlib import Path

import pytest

from kvlab.grade.roster.class_list import read_class, read_lists
from tests.helpers.fake_grading import OUT, asked, grade, points, rows

__all__ = ["grade"]  # a fixture

GOOD, POOR = "a = 1 #16", "a = 2 #4"
CLASS = (
    "Name;ID;Login\nVale, Nora;7312;nv12\nO'Dorn, Kasia;2026;ko7\nDAmico, Ivo;7317;id3\n"
    "Roe, Anna-Lena;3;ar1\n"
)
OTHERS = {"Anna-Lena Roe/store.py": POOR, "ko7/store.py": POOR}


@pytest.mark.parametrize(
    ("name", "student"),
    [
        ("7312_hw4.py", "Vale, Nora"),
        ("HW4-7312.PY", "Vale, Nora"),
        ("7312 lab 4/store.py", "Vale, Nora"),
        ("store - Nora Vale(1).py", "Vale, Nora"),
        ("Nora Vale (2)/store.py", "Vale, Nora"),
        ("Nora Vale_homework(1)/store.py", "Vale, Nora"),
        ("Kasia ODorn/store.py", "O'Dorn, Kasia"),
        ("Ivo D\u2019Amico/store.py", "DAmico, Ivo"),
        ("AnnaLena Roe/store.py", "Roe, Anna-Lena"),
    ],
)
def test_name_or_id_is_found_as_people_write_it(name, student, grade):
    done = grade({name: f"class Store: ...\nclass Entry: ...\n{GOOD}"} | OTHERS, CLASS)
    assert [row[1] for row in rows(OUT / "files.csv") if row[0].endswith(name)] == [student], done.output


@pytest.mark.long
@pytest.mark.parametrize(
    "name",
    ["2026_hw4", "7312_ko7", "7312_Kasia_2", "7312_Omar_Tarn", "7312_7317_hw4", "3_hw4", "Nora Vale (3)",
     "Nor Avale"],
)  # fmt: skip
def test_number_that_may_mean_something_else_is_still_a_question(name, grade):
    assert grade({f"{name}/store.py": GOOD} | OTHERS, CLASS).exit_code == 1
    assert asked() == [name]


@pytest.mark.parametrize(
    "above",
    ["Date,,,12-Mar-2027\nPoints,,,100\n", "Date,,,\nPoints,,,\n", "Datum,,,12.03.2027\nPunkte,,,100\n"],
)
def test_rows_about_the_assignments_are_no_students(above, tmp_path):
    students = "Vale,Nora,nv@uni.example,\nSukarto,,,80\n"
    (path := tmp_path / "list.csv").write_text(f"Last Name,First Name,Email Address,Lab\n{above}{students}")
    found = read_class(path)
    assert [one.name for one in found.rows] == ["Nora Vale", "Sukarto"]
    assert "Left out: Dat" in found.understood


@pytest.mark.parametrize(
    ("first", "name"),
    [("Date,Yui,1,", "Yui Date"), ("Sum,Ka Ho,,", "Ka Ho Sum"), ("Tarn,Omar,,80", "Omar Tarn"),
     ("Sukarto,,1,80", "Sukarto"), ("Sukarto,,,", "Sukarto")],
)  # fmt: skip
def test_student_that_looks_a_little_like_such_a_row_stays(first, name, tmp_path):
    (path := tmp_path / "list.csv").write_text(
        f"Last Name,First Name,ID,Lab\n{first}\nVale,Nora,2,\nTotal,2,,\n"
    )
    assert [one.name for one in read_class(path).rows] == [name, "Nora Vale"]


@pytest.mark.long
@pytest.mark.parametrize("is_first", [False, True])
@pytest.mark.parametrize("known_as", [("nv12", "ot3", "pw9"), ("Nora Vale", "Omar Tarn", "Pia Wren")])
def test_grades_of_github_classroom_link_its_logins_to_your_list(known_as, is_first, grade):
    logins = ("nora-codes", "otarn-dev", "pia99")
    github = "assignment_name,github_username,roster_identifier,student_repository_name,points_awarded\n"
    github += "".join(f"lab-1,{hub},{one},lab-1-{hub},0\n" for hub, one in zip(logins, known_as, strict=True))
    mine = "Name,Login\nNora Vale,nv12\nOmar Tarn,ot3\nPia Wren,pw9\n"
    Path("second.csv").write_text(mine if is_first else github)
    files = {f"lab-1-{hub}/store.py": f"a = {at} #{at}" for at, hub in enumerate(logins, start=1)}
    done = grade(files, github if is_first else mine, "second.csv")
    assert done.exit_code == 0, done.output
    assert points() == {"Nora Vale": "1", "Omar Tarn": "2", "Pia Wren": "3"}


def test_your_own_list_with_logins_of_github_still_counts_if_it_comes_first(tmp_path):
    (mine := tmp_path / "mine.csv").write_text("Name,GitHub username\nNora Vale,nora-codes\n")
    (registry := tmp_path / "registry.csv").write_text("Name,ID\nNora Vale,7312\n")
    assert read_lists([mine, registry]).columns == ["Name", "GitHub username"]


def test_list_next_to_the_students_is_no_student_with_a_capital_ending_either(grade):
    assert grade({"Nora Vale/store.py": GOOD, "Omar Tarn/store.py": POOR, "LIST.CSV": "Name"}).exit_code == 0
