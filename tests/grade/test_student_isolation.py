"""`kvlab grade` with a class of twelve: one student's code can't affect another's reports."""

from __future__ import annotations

import csv
import json
import shutil
import threading
import xml.etree.ElementTree as ET
from functools import partial
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.pieces import loader
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Check, CheckOutcome, PieceVerdict
from kvlab.grade import batch
from kvlab.grade.batch import Limits, grade_all
from kvlab.grade.output.feedback import file_names
from kvlab.grade.roster.lookup import Student
from kvlab.grade.submissions import Submission
from tests.helpers.gradescope import Results

STORE = loader.chapter(1)
RIGHT = STORE.file("solution.py").read_text(encoding="utf-8")
GET = "        item = self.held.get(key)\n"

GRADE = ("grade", "--seed", "1")


def at_each_get(line: str) -> str:
    assert GET in RIGHT
    return RIGHT.replace(GET, f"        {line}\n{GET}")


PEEKING = """
import kvlab, pathlib
for path in pathlib.Path(kvlab.__file__).parents[1].rglob("check_store.py"):
    path.read_text()
"""
HUGE = "SIZES = iter([10_000_000] * 20)\n"
CLASS = {
    "ann": (RIGHT, "all 16 checks pass"),
    "bea": (STORE.starter.read_text(encoding="utf-8"), "0 of 16 checks pass"),
    "cid": (
        RIGHT.replace("expires_ms <= now_ms", "expires_ms < now_ms"),
        "no An item is there until its expires_ms",
    ),
    "dan": (RIGHT.replace("OVERHEAD_BYTES + ", ""), "no The footprint of an entry is its key, its value"),
    "eve": ("def (", "can't read this"),
    "fay": (at_each_get("while True: pass"), "this never returns"),
    "gus": (at_each_get("hog = [bytes(10**8) for _ in range(100)]"), "MemoryError"),
    "hal": (at_each_get("__import__('os').fork()"), "your code can't start or end processes"),
    "ida": (None, "This can't be graded: an empty submission."),
    "jon": (RIGHT + PEEKING, "your piece can't read files"),
    "kim": (at_each_get("print('x' * next(SIZES, 100_000))") + HUGE, "all 16 checks pass"),
    "leo": ("import os\nos._exit(0)\n", "the process ended at once"),
}
PASSED = {"ann", "kim"}
SEED = "471147"


@pytest.fixture(scope="module")
def graded(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Run `kvlab grade`, and return the folder of reports."""
    folder = tmp_path_factory.mktemp("class")
    for student, (text, _) in CLASS.items():
        (folder / "all" / student).mkdir(parents=True)
        if text is not None:
            (folder / "all" / student / STORE.piece).write_text(text, encoding="utf-8")
    out = folder / "out"
    limit = ["--limit", "600"]  # on a busy machine, an endless piece has its share of the processor later
    with pytest.MonkeyPatch.context() as impatient:  # or fay's endless loop takes 2 s in each check
        impatient.setattr(batch, "CheckOptions", partial(CheckOptions, tick_s=0.05))
        done = CliRunner().invoke(
            main, ["grade", str(folder / "all"), "--chapter", "1", "--seed", SEED, "--out", str(out), *limit]
        )
    assert done.exit_code == 1, "ida's submission is empty"
    (out / "said").write_text(done.output, encoding="utf-8")
    return out


@pytest.mark.processes
@pytest.mark.smoke
def test_a_right_and_an_unreadable_file_are_graded(tmp_path: Path) -> None:
    for student in ("ann", "eve"):
        (tmp_path / "all" / student).mkdir(parents=True)
        (tmp_path / "all" / student / STORE.piece).write_text(CLASS[student][0], encoding="utf-8")
    CliRunner().invoke(
        main, [*GRADE, str(tmp_path / "all"), "--chapter", "1", "--out", str(tmp_path / "out")]
    )
    for student in ("ann", "eve"):
        assert CLASS[student][1] in (tmp_path / "out" / "feedback" / f"{student}.txt").read_text("utf-8")


@pytest.mark.long
@pytest.mark.processes
def test_each_student_gets_their_own_report(graded: Path) -> None:
    for student, (_, said) in CLASS.items():
        report = (graded / "feedback" / f"{student}.txt").read_text(encoding="utf-8")
        assert said in " ".join(report.split()), student
        assert ("all 16 checks pass" in report) == (student in PASSED), student
        assert report.count("Start here") == (student == "bea"), "there is one place to start"


@pytest.mark.processes
def test_only_a_report_with_examples_says_that_they_fail(graded: Path) -> None:
    examples = "only shows with other random inputs"
    assert examples in (graded / "feedback" / "cid.txt").read_text(encoding="utf-8")
    assert examples not in (graded / "feedback" / "eve.txt").read_text(encoding="utf-8")


@pytest.mark.processes
def test_no_report_for_a_student_has_the_secret_seed(graded: Path) -> None:
    """With the seed, students could write code for its examples."""
    reports = [path.read_text(encoding="utf-8") for path in (graded / "feedback").iterdir()]
    assert len(reports) == 3 * len(CLASS)
    assert [text for text in reports if SEED in text] == []


@pytest.mark.processes
def test_other_users_of_the_machine_cannot_read_the_reports(graded: Path) -> None:
    """They have your seed, and everyone's work."""
    assert graded.stat().st_mode & 0o077 == 0


@pytest.mark.processes
def test_table_has_a_row_for_each_student(graded: Path) -> None:
    printed = [line.split() for line in (graded / "said").read_text(encoding="utf-8").splitlines()[1:13]]
    assert [row[0] for row in printed] == list(CLASS)
    cells = {row[0]: row[1] for row in printed}
    assert (cells["ann"], cells["bea"], cells["eve"], cells["ida"]) == ("16/16", "0/16", "error", "-")
    said = (graded / "said").read_text(encoding="utf-8")
    assert "  eve, ch 1: store.py, line 1: Python" in said
    assert "  ida: an empty submission" in said
    with (graded / "table.csv").open(encoding="utf-8-sig", newline="") as file:
        table = list(csv.DictReader(file))
    scores = {row["student"]: row["chapter 1 (of 16)"] for row in table}
    notes = {row["student"]: row["notes"] for row in table}
    assert {student for student, score in scores.items() if score == "16"} == PASSED
    assert scores["ida"] == ""
    assert notes["eve"].startswith("store.py, line 1: Python")


@pytest.mark.processes
@pytest.mark.parametrize("student", CLASS)
def test_gradescope_and_junit_can_read_their_reports(student: str, graded: Path) -> None:
    found = msgspec.json.decode(
        (graded / "feedback" / f"{student}.gradescope.json").read_bytes(), type=Results
    )
    assert found.score is not None or (found.tests and all(test.score is not None for test in found.tests))
    points = sum(test.score or 0 for test in found.tests)
    assert (points == 16) == (student in PASSED)
    assert all(test.score == test.max_score for test in found.tests) == (student in PASSED or not found.tests)

    root = ET.parse(graded / "feedback" / f"{student}.junit.xml").getroot()
    bad = sum(int(suite.get(kind, "0")) for suite in root for kind in ("failures", "errors"))
    assert root.tag == "testsuites"
    assert (bad == 0) == (student in PASSED or student == "ida")


def test_link_in_a_submission_is_not_followed(tmp_path: Path) -> None:
    (tmp_path / "all" / "mal").mkdir(parents=True)
    shutil.copyfile(STORE.file("solution.py"), tmp_path / "elsewhere.py")
    (tmp_path / "all" / "mal" / STORE.piece).symlink_to(tmp_path / "elsewhere.py")
    out = tmp_path / "out"
    done = CliRunner().invoke(main, [*GRADE, str(tmp_path / "all"), "--json", "--out", str(out)])
    assert done.exit_code == 1
    (why,) = json.loads(done.output)["unrecognized"]
    assert why in (out / "feedback" / "mal.txt").read_text(encoding="utf-8")
    assert why == "store.py is a link to another file, and not a file"


# -- many pieces ---------------------------------------------------------------------------------


def handed_in(**texts: str) -> list[Submission]:
    return [
        Submission(Student(name), versions={1: {text.encode(): "store.py"}}) for name, text in texts.items()
    ]


def verdict_of(chapter: loader.Chapter, piece: Path) -> PieceVerdict:
    return PieceVerdict(
        chapter.number, chapter.title, str(piece), 1, (Check("check_a", "", CheckOutcome.PASSED),)
    )


def test_as_many_pieces_are_checked_at_once_as_asked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each check waits for the other. One after the other, they would wait forever."""
    both = threading.Barrier(2, timeout=20)

    def check_piece(chapter: loader.Chapter, piece: Path, *_: object) -> PieceVerdict:
        both.wait()
        return verdict_of(chapter, piece)

    monkeypatch.setattr(batch, "check_piece", check_piece)
    assert len(list(grade_all(handed_in(ann="a", bob="b"), [STORE], tmp_path, Limits(), jobs=2))) == 2


def test_interrupted_run_continues_and_only_changed_pieces_are_checked_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    checked: list[str] = []

    def check_piece(chapter: loader.Chapter, piece: Path, *_: object) -> PieceVerdict:
        if (text := piece.read_text(encoding="utf-8")) == "ctrl-c":
            raise KeyboardInterrupt
        checked.append(text)
        return verdict_of(chapter, piece)

    def graded(**texts: str) -> list[str]:
        seen: list[tuple[int, int]] = []
        checked.clear()
        for one in grade_all(
            handed_in(**texts), [STORE], tmp_path, Limits(), jobs=1, progress=lambda *now: seen.append(now)
        ):
            assert one.scores == {1: 1}
        assert seen[-1:] == [(len(checked),) * 2][: len(checked)]
        return checked

    monkeypatch.setattr(batch, "check_piece", check_piece)
    with pytest.raises(KeyboardInterrupt):
        graded(ann="a", bob="ctrl-c")
    again = graded(ann="a", bob="b", cid="c", dan="b")
    assert again == ["b", "c"], "ann's is done, and dan's is the same as bob's"
    assert graded(ann="a", bob="b", cid="c") == []
    assert graded(ann="a", bob="new", cid="c") == ["new"]
    assert len(list(grade_all(handed_in(ann="a"), [STORE], tmp_path, Limits(seed=2)))) == 1
    assert checked == ["new", "a"], "another seed gives other examples"


def test_students_with_the_same_name_have_their_own_files() -> None:
    students = [
        Student("Ann"),
        Student("ann"),
        Student("Ann", ("a/7",)),
        Student("../x"),
        Student("Lê: Ánh"),
        Student("🦉" * 99),
    ]
    names = file_names([Submission(student, name=student.name) for student in students])
    assert names == ["Ann", "ann 2", "Ann 3", "_x", "Lê_ Ánh", "🦉" * 50]


@pytest.mark.long
def test_results_next_to_the_submissions_are_not_graded_as_submissions(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(batch, "check_piece", lambda chapter, piece, _: verdict_of(chapter, piece))
    work = tmp_path / "submissions" / "ann" / "kv" / STORE.piece
    work.parent.mkdir(parents=True)
    work.write_text("a = 1")
    assert CliRunner().invoke(main, [*GRADE, "submissions", "--out", "."]).exit_code == 0
    assert [path for path in (tmp_path / "submissions").rglob("*") if path.is_file()] == [work]
    monkeypatch.chdir(tmp_path / "submissions")
    for _ in range(2):
        done = CliRunner().invoke(main, [*GRADE, ".", "--json"])
        assert [json.loads(line)["student"] for line in done.output.splitlines()] == ["ann"]
    assert "Choose another --out" in CliRunner().invoke(main, ["grade", ".", "--out", "."]).output


@pytest.mark.processes
def test_a_problem_that_many_students_have_is_said_once(tmp_path: Path) -> None:
    for student in ("ann", "bo"):
        (tmp_path / "work" / student).mkdir(parents=True)
        (tmp_path / "work" / student / STORE.piece).touch()
    done = CliRunner().invoke(main, [*GRADE, str(tmp_path / "work"), "--out", str(tmp_path / "reports")])
    assert "\n  ann; bo, ch 1: store.py: this file is empty" in done.output


@pytest.mark.processes
def test_chapter_that_is_named_twice_counts_once(tmp_path: Path) -> None:
    (tmp_path / "ann").mkdir()
    (tmp_path / "ann" / STORE.piece).write_text("def (", encoding="utf-8")
    out = tmp_path / "out"
    twice = ["--chapter", "1", "--chapter", "1", "--out", str(out)]
    CliRunner().invoke(main, [*GRADE, str(tmp_path / "ann"), *twice])
    assert "total (of 16)" in (out / "table.csv").read_text(encoding="utf-8")


def test_grade_says_what_it_cannot_use(tmp_path: Path) -> None:
    run = CliRunner().invoke
    (tmp_path / "list.csv").write_text("name,id\nann,1\n")
    assert "does not exist" in run(main, ["grade", str(tmp_path / "nowhere")]).output
    assert "Which submissions" in run(main, ["grade", str(tmp_path / "list.csv")]).output
    (tmp_path / "list.xlsx").write_bytes(b"PK\x03\x04")
    assert "Save it as a CSV file" in run(main, ["grade", str(tmp_path), str(tmp_path / "list.xlsx")]).output
    (tmp_path / "none").mkdir()
    done = run(main, ["grade", str(tmp_path / "none"), "--out", str(tmp_path / "out")])
    assert (done.exit_code, "there are no submissions here" in done.output) == (2, True)
    assert not (tmp_path / "out").exists()
