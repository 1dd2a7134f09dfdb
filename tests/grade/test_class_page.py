"""The page about a class shows what it didn't understand, and can be projected."""

from __future__ import annotations

import re
from html import unescape
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.catalog import find_exercise, our_mydb
from kvlab.course.mydb.step import mydb
from kvlab.course.mydb.task import EARLIER
from kvlab.course.pieces import loader
from kvlab.course.verdict import (
    Check,
    CheckOutcome,
    Failure,
    MilestoneProgress,
    MilestoneResult,
    MydbVerdict,
    PieceVerdict,
    ProjectVerdict,
)
from kvlab.explain.counterexample import Counterexample
from kvlab.explain.violation import Crash
from kvlab.grade.batch import Graded
from kvlab.grade.class_statistics import understood
from kvlab.grade.exams.generate import ExamQuestion, templates
from kvlab.grade.output import class_page
from kvlab.grade.output.class_page import FIGURES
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


def page_of(of, done) -> str:
    return unescape(class_page.class_page([understood(of, done)]))


@pytest.mark.long
def test_the_first_mistake_of_most_students_comes_before_its_consequences() -> None:
    found = understood(RING, CLASS)
    assert (found.handed_in, found.passed) == (5, 1)
    assert [(one.rule, one.failed) for one in found.missed] == [
        ("A rule about shares.", 4),
        ("A rule about a_key_belongs_to_the_next_token.", 3),
    ]
    assert [(one.topic.check, one.students, one.example[-1][0]) for one in found.common] == [
        ("check_a_key_belongs_to_the_next_token", 3, "got       'n1'"),
        ("check_shares", 1, "got       0.4"),
    ]


def test_page_has_no_names_and_not_the_exam_s_question() -> None:
    page = page_of(RING, CLASS)
    assert "Which server stores it?" not in page
    assert "expected  'n2'" in page
    assert "Still broken" not in page
    assert "4 of 5" in page
    assert "x1 or x2 replaces" in page
    assert [name for name in ("Ann.py", "Ben.py", "Cho", "Dan", "Eve", "home") if name in page] == []


def test_class_without_mistakes_begins_with_the_next_failure() -> None:
    assert "Still broken" in page_of(RING, [graded("Ann")])
    assert "Still broken" not in page_of(RING, [])


def test_page_has_only_examples_that_fit_on_a_screen_and_the_usual_misunderstanding() -> None:
    page = page_of(RING, [graded("Ann", shares="x" * 200), graded("Ben", shares="y" * 199)])
    assert ("xxx" in page, "yyy" in page, "Ask yourself:</b> Upward?" in page) == (False, True, True)


# -- the reader's database -----------------------------------------------------------------------


def failing(of, name: str, outcome=CheckOutcome.FAILED, about: str = "", text: bytes = b"x = 1") -> Graded:
    """Return a student that fails this check of mydb. `about` is the rule of an earlier check."""
    rule = next(check.rule for check in of.checks if check.name == name)
    found = Counterexample(violation=Crash(error=""), headline="Oh no.", file="", check=about or rule)
    checks = (Check(name, rule, outcome, failure=Failure(counterexample=found)),)
    mine = Submission(Student("Ann"), {of.key: {text: of.piece}})
    return Graded(mine, {of.key: of.verdict_type(of.key, "", "", 1, checks)})


@pytest.fixture
def asked(monkeypatch) -> list:
    """Collect the chapter and the checks of each question, and don't run it."""
    found = []

    def question(chapter, template, seed):
        assert not template.on_paper
        found.append((chapter.number, template.checks))
        return ExamQuestion("", ("",), 0, "", "")

    monkeypatch.setattr(class_page, "question", question)
    return found


@pytest.mark.long
@pytest.mark.parametrize("of", our_mydb().values(), ids=our_mydb())
def test_question_is_about_the_check_that_has_failed_and_no_exam_asks_it(of, asked):
    cases = [(of.chapter, name, failing(of, name)) for name in of.check_names]
    cases += [
        (number, check.check, failing(of, EARLIER, about=f"{check.rule} (In a check of chapter {number}.)"))
        for number, check in of.earlier
    ]
    for number, name, student in cases:
        asked.clear()
        page = page_of(of, [student])
        every = templates(loader.chapter(number).file("exam.toml"))
        exists = any(name in one.checks and not one.on_paper for one in every)
        assert [(chapter, name in checks) for chapter, checks in asked] == [(number, True)] * exists, name
        assert ("First, a question" in page) == exists, name


def test_question_names_its_failure_and_is_never_about_a_crash(asked) -> None:
    of = mydb(5)
    crashes = [failing(of, "reads_the_newest", CheckOutcome.RAISED)] * 2
    page = page_of(of, [failing(of, "ignores_late_messages"), *crashes])
    assert "a question about failure 2" in page
    assert "Failure 1: 2 of 3 went wrong here first</h3>\n<p>The code crashes" in page
    assert ["ignores_late_messages" in checks for _, checks in asked] == [True]


def test_page_asks_and_answers_a_question_for_the_lecture() -> None:
    page = page_of(mydb(5), [failing(mydb(5), "ignores_late_messages")])
    assert "What does that replica have in the end?" in page
    assert "<summary>Answer</summary><p><b>bread</b>" in page


def test_three_failures_are_shown_and_equally_common_ones_in_the_order_of_the_checks() -> None:
    of = mydb(5)
    found = understood(of, [failing(of, name) for name in reversed(of.check_names)])
    assert [one.topic.check for one in found.common] == of.check_names[:3]


def test_unchanged_starter_is_no_failure_of_the_class() -> None:
    of = mydb(5)
    found = understood(of, [failing(of, "reads_the_newest", text=of.starter_text.encode())])
    assert (found.handed_in, found.missed, found.common) == (1, [], [])


SIGNED = """\
import kvlab


class OkaforDb(kvlab.Node):
    async def put(self, key, value):
        print("Okafor was here, in /data/bok")
        self.keep_it_okafor(key, {0})

    def keep_it_okafor(self, key, value):
        self.store[key] = value  # by the one in the front row

    async def get(self, key):
        return self.store.get(key)
"""


@pytest.mark.processes
def test_example_is_the_student_s_report_without_what_could_name_them(tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    for name, value in (("Ben Okafor", "'Żaneta 7700123'"), ("Mark Roe", "'A mark'")):
        Path("class", name).mkdir(parents=True)
        Path("class", name, "mydb_1.py").write_text(SIGNED.format(value), encoding="utf-8")
    done = CliRunner().invoke(main, ["grade", "class", "--chapter", "mydb-1", "--seed", "4711"])
    assert done.exit_code == 0, done.output
    assert "was here" in Path("reports/mydb-1/feedback/Ben Okafor.txt").read_text(encoding="utf-8")
    page = unescape(Path("reports/mydb-1/class.html").read_text(encoding="utf-8"))
    assert re.search(r"7  self\.keep_it_x\d\(key, 'x\d x\d'\)", page)
    assert re.search(r"10  self\.store\[key\] = value", page)
    assert re.findall(r"(?i)okafor|aneta|7700123|bok|front row|was here|\bmark\b|4711", page) == []


def design(passes: int, figure: float | None) -> Graded:
    """Return a student whose design passes so many of two checks, and has this figure in each column."""
    failure = Failure(trail=("put a 1",), expected="ok", got="a cart is gone")
    failed = Check("check_b", "B.", CheckOutcome.FAILED, failure=failure)
    checks = (*[Check("check_a", "A.", CheckOutcome.PASSED)] * passes, *[failed] * (2 - passes))
    measured = {} if figure is None else dict.fromkeys(FIGURES, figure) | {"hop_ms": 7}
    verdict = ProjectVerdict("too-big", "", "", 1, checks, idea=("check_b",), points=2, measured=measured)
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
def test_designs_stand_in_the_order_of_their_points_and_figures(designs, rows, unmeasured) -> None:
    page = page_of(find_exercise("too-big"), designs)
    found = re.findall(r'<tr><td>(.+)<td>(.+)<td>(.+)\n<td style="--part: (.+)">', page)
    assert [" ".join(row) for row in found] == rows
    assert re.findall(r"(\d+) more couldn't be measured", page) == unmeasured
    assert ("takes 7 ms longer" in page) == bool(rows)
    assert ("side by side" in page, "a cart is gone" in page) == (bool(rows), True)


def test_page_counts_each_file_at_its_first_failed_milestone():
    of = mydb(6)

    def student(*failed):
        results = tuple(
            MilestoneResult(
                one.name, one.check, one.rule, CheckOutcome("failed" if at in failed else "passed")
            )
            for at, one in enumerate(of.milestones, start=1)
        )
        mine = Submission(Student("Ann"), {of.key: {b"x = 1": of.piece}})
        return Graded(
            mine,
            {
                of.key: MydbVerdict(
                    of.key, "", "", 1, (), progress=MilestoneProgress(results if failed else ())
                )
            },
        )

    page = page_of(of, [student(13, 14), student(2, 13), student(13), student()])
    assert re.findall(r"(\d) of 4\s*<td>Milestone (\d+)", page) == [("1", "2"), ("2", "13")]
    assert "On 1 more, no milestone could run" in page
