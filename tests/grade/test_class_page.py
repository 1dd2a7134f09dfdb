"""The page about a class shows what it didn't understand, and can be projected."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from kvlab.course.exercise_interface import exercise
from kvlab.course.pieces import loader
from kvlab.course.verdict import Check, CheckOutcome, Failure, PieceVerdict
from kvlab.grade.batch import Graded
from kvlab.grade.output.class_page import FIGURES, understood, write_class_page
from kvlab.grade.roster.lookup import Student
from kvlab.grade.submissions import Submission

RING = loader.chapter(3)
TRAIL = ("ring = Ring(spec)", "ring.owner(b'k8')")


def graded(name: str, **wrong: str) -> Graded:
    """Return a student whose code gives these answers in these checks, and passes the others."""
    checks = [
        Check(
            f"check_{check}", f"A rule about {check}.", CheckOutcome.FAILED,
            failure=Failure(trail=TRAIL, expected="'n2'", got=got, likely="upward?", file=f"{name}.py"),
        )
        for check, got in wrong.items()
    ]  # fmt: skip
    verdict = PieceVerdict(
        3, "Ring", f"{name}/ring.py", 1, (*checks, Check("check_x", "", CheckOutcome.PASSED))
    )
    return Graded(Submission(Student(name)), {3: verdict})


CLASS = [
    graded("Ann", a_key_belongs_to_the_next_token="'n1'", shares="0.1"),
    graded("Ben", a_key_belongs_to_the_next_token="'n1'", shares="0.2"),
    graded("Cho", a_key_belongs_to_the_next_token="'n3'", shares="0.3"),
    graded("Dan", shares="0.4"),
    graded("Eve"),
]


def test_the_first_mistake_of_most_students_comes_before_its_consequences() -> None:
    found = understood(RING, CLASS)
    assert (found.handed_in, found.passed) == (5, 1)
    assert [(one.name, one.failed) for one in found.missed] == [
        ("check_shares", 4),
        ("check_a_key_belongs_to_the_next_token", 3),
    ]
    assert found.first is found.missed[1]
    assert [one.got for one in found.first.examples] == ["'n1'", "'n3'"]


def test_page_has_a_question_and_no_names(tmp_path: Path) -> None:
    write_class_page(tmp_path / "class.html", [understood(RING, CLASS)])
    page = (tmp_path / "class.html").read_text(encoding="utf-8")
    assert "Which server stores it?" in page
    assert "Right: <code>&#x27;n2&#x27;</code>. \nSome got <code>&#x27;n1&#x27;</code>" in page
    assert "Still broken" not in page
    assert "4 of 5" in page
    assert [name for name in ("Ann.py", "Ben", "Cho", "Dan", "Eve", "home") if name in page] == []


def page_about(number: int, failed: str, folder: Path) -> str:
    checks = (Check(failed, "A rule.", CheckOutcome.FAILED, failure=Failure()),) if failed else ()
    one = Graded(Submission(Student("Ann")), {number: PieceVerdict(number, "", "piece.py", 1, checks)})
    write_class_page(folder / "class.html", [understood(loader.chapter(number), [one])])
    return (folder / "class.html").read_text(encoding="utf-8")


@pytest.mark.parametrize(
    ("number", "failed", "words"),
    [
        (4, "check_no_zone_gets_two_copies_before_each_has_one", "data center"),
        (5, "check_a_read_repairs_replicas_that_are_behind", "empty memory"),
        (1, "check_a_detail_of_python", "First, a question"),
        (1, "", "First, a question"),
    ],
)
def test_page_always_has_the_question_that_it_promises(number, failed, words, tmp_path) -> None:
    assert words in page_about(number, failed, tmp_path)


def test_class_without_mistakes_begins_with_the_next_failure(tmp_path: Path) -> None:
    write_class_page(tmp_path / "class.html", [understood(RING, [graded("Ann")])])
    assert "Still broken" in (tmp_path / "class.html").read_text(encoding="utf-8")


def test_page_has_only_examples_that_fit_on_a_screen_and_the_usual_misunderstanding(tmp_path: Path) -> None:
    found = understood(RING, [graded("Ann", shares="x" * 200), graded("Ben", shares="y" * 199)])
    write_class_page(tmp_path / "class.html", [found])
    page = (tmp_path / "class.html").read_text(encoding="utf-8")
    assert ("xxx" in page, "yyy" in page, "Ask yourself:</b> Upward?" in page) == (False, True, True)


def design(passes: int, figure: float | None) -> Graded:
    """Return a student whose design passes so many of two checks, and has this figure in each column."""
    failure = Failure(trail=("put a 1",), expected="ok", got="a cart is gone")
    failed = Check("check_b", "B.", CheckOutcome.FAILED, failure=failure)
    checks = (*[Check("check_a", "A.", CheckOutcome.PASSED)] * passes, *[failed] * (2 - passes))
    measured = {} if figure is None else dict.fromkeys(FIGURES, figure) | {"hop_ms": 7}
    verdict = PieceVerdict("too-big", "", "", 1, checks, idea=("check_b",), points=2, measured=measured)
    return Graded(Submission(Student("Ann")), {"too-big": verdict})


@pytest.mark.parametrize(
    ("designs", "rows", "unmeasured"),
    [
        (
            [design(1, 10), design(2, 40), design(2, 20)],
            ["1 2 of 2 kept 50%", "2 2 of 2 kept 100%", "3 0 of 2 broken 25%"],
            [],
        ),
        ([design(1, 0), design(0, None)], ["1 0 of 2 broken 0%"], ["1"]),
        ([design(0, None)], [], []),
    ],
)
def test_designs_stand_in_the_order_of_their_points_and_figures(designs, rows, unmeasured, tmp_path) -> None:
    write_class_page(tmp_path / "class.html", [understood(exercise("too-big"), designs)])
    page = (tmp_path / "class.html").read_text(encoding="utf-8")
    found = re.findall(r'<tr><td>(.+)<td>(.+)<td>(.+)\n<td style="--part: (.+)">', page)
    assert [" ".join(row) for row in found] == rows
    assert re.findall(r"(\d+) more couldn't be measured", page) == unmeasured
    assert ("takes 7 ms longer" in page) == bool(rows)
    assert ("side by side" in page, "noticed:</b> a cart is gone." in page) == (bool(rows), True)
