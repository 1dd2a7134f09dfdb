"""A grade is certain, or it's a question. Each test goes through the command, as an instructor does."""

from __future__ import annotations

import io
import json
import sys
import tarfile
import zipfile
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.pieces import loader
from kvlab.course.verdict import Failure, PieceVerdict
from kvlab.grade import batch, one_submission
from kvlab.grade.load_class import gather
from kvlab.grade.uploads import archives
from tests.helpers.fake_grading import OUT, answer, checked, grade, packed, points, rows, said, workbook

__all__ = ["grade"]  # a fixture

STORE = loader.chapter(1)
GOOD, POOR = "a = 1 #16", "a = 2 #4"
CANVAS = "Student,ID,Section,{}\n    Points Possible,,,{}\n"
WORKSHEET = "Identifier,Full name,Status,Grade,Maximum grade\nParticipant 501,Nora Vale,Submitted,,16.00\n"
BLACKBOARD = (
    "Last Name,First Name,Username,Last Access,Availability\nVale,Nora,nora_vale,,Yes\nVale,Ivo,vale,,Yes\n"
)
AT = "_attempt_2026-12-20-10-00-00"


def again(*arguments):
    return CliRunner().invoke(main, ["grade", "--seed", "1", *arguments])


# -- whose it is ---------------------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize(
    ("file", "class_list"),
    [
        ("Ada Nora Vale_777_assignsubmission_file/store.py", WORKSHEET),
        ("Nora Vale_777_assignsubmission_file/store.py", WORKSHEET),
        ("Omar Tarn_501_assignsubmission_file/store.py", WORKSHEET),  # the worksheet of another assignment
        ("valenora_202_9002_store.py", CANVAS.format("Lab (7)", 16) + '"Vale, Nora",101,A,\n'),
        ("Ada Nora Vale/store.py", "Name\nNora Vale\n"),
        ("Nora Vale 62999/store.py", "Name,ID\nNora Vale,62311\n"),
        ("Nora Vale 62402/store.py", "Name,ID\nNora Vale,62311\nOmar Tarn,62402\n"),
        (f"Lab_ada_vale{AT}_store.py", BLACKBOARD),
        ("Vale_Ivo_ivo_vale_4711/store.py", BLACKBOARD),
    ],
)
def test_student_that_is_not_in_the_list_gives_no_points_to_one_that_is(file, class_list, grade):
    done = grade({file: GOOD}, class_list)
    assert done.exit_code == 1
    assert "whose is this?" in said(done)
    assert [row[2] for row in rows(OUT / "table.csv")[1:]] == [
        *[""] * (len(rows(OUT / "table.csv")) - 2),
        "16",
    ]
    exported = [
        path for name in ("canvas", "moodle", "blackboard", "grades") for path in OUT.glob(f"{name}*")
    ]
    assert [
        path for path in exported if path.suffix == ".zip" or any("16" in row for row in rows(path))
    ] == []


def test_number_of_a_folder_is_no_id_of_the_registry(grade):
    class_list = (
        "OrgDefinedId,Last Name,First Name,End-of-Line Indicator\n#7001,Vale,Nora,#\n#7002,Tarn,Omar,#\n"
    )
    assert grade({"7002-551 - Nora Vale - Dec 20, 2026 340 PM/store.py": GOOD}, class_list).exit_code == 0
    assert points("brightspace.csv", 1) == {"#7001": "16"}


def test_two_ids_of_a_course_system_are_never_one_student(grade):
    files = {f"{number}-551 - Nora Vale - Dec 20, 2026 340 PM/store.py": GOOD for number in (1, 2)}
    assert grade(files, "Name\nNora Vale\n").exit_code == 1
    assert [row[0] for row in rows(OUT / "answers.csv")[1:]] == ["Nora Vale (1)", "Nora Vale (2)"]


def test_group_of_moodle_is_found_by_its_name_and_not_by_its_number(grade):
    class_list = "Identifier,Full name,Status,Group,Grade,Maximum grade\n" + "".join(
        f"Participant {number},{name},Submitted,Team {team},,16.00\n"
        for number, name, team in (
            (32, "Nora Vale", "Red"),
            (33, "Ivo Vale", "Red"),
            (31, "Pia Wren", "Blue"),
        )
    )
    files = {
        "Team Red_31_assignsubmission_file/store.py": GOOD,
        "Team Blue_32_assignsubmission_file/store.py": POOR,
    }
    done = grade(files, class_list)
    assert (done.exit_code, "same code" in done.output) == (0, False)
    assert points("moodle.csv", 4) == {"Participant 32": "16", "Participant 33": "16", "Participant 31": "4"}


@pytest.mark.long
@pytest.mark.parametrize(
    ("files", "class_list", "expected"),
    [
        ({f"Lab_nora_vale{AT}_store.py": GOOD}, BLACKBOARD, {"Nora Vale": "16"}),
        ({f"Lab_3_2026_vale{AT}_store.py": GOOD}, BLACKBOARD, {"Ivo Vale": "16"}),
        (
            {f"Lab_nora_vale{AT}_store.py": GOOD, f"Lab_nora_vale{AT}.txt": "Name: Ivo Vale (vale)"},
            BLACKBOARD,
            {"Ivo Vale": "16"},
        ),
        (
            {f"Lab_3_one_doe{AT}_store.py": GOOD, f"Lab_3_two_doe{AT}_store.py": POOR},
            "",
            {"one_doe": "16", "two_doe": "4"},
        ),
        ({"vale_62311_04_store.py": GOOD}, "Name,ID\nNora Vale,62311\n", {"Nora Vale": "16"}),
        (
            {
                "Submitted files/Nora Vale/Lab 4/Version 9/store.py": GOOD,
                "Submitted files/Nora Vale/Lab 4/Version 10/store.py": POOR,
                "Submitted files/Omar Tarn/Lab 4/Version 1/store.py": GOOD,
            },
            "",
            {"Nora Vale": "4", "Omar Tarn": "16"},
        ),
        (
            {"ann/v1/store.py": POOR, "ann/v2/store.py": GOOD, "bo/store.py": POOR},
            "",
            {"ann": "16", "bo": "4"},
        ),
    ],
)
def test_separator_inside_a_name_is_no_riddle(files, class_list, expected, grade):
    assert grade(files, class_list).exit_code == 0
    assert points() == expected
    assert not (OUT / "canvas.csv").exists()


# -- questions and answers -----------------------------------------------------------------------


@pytest.mark.long
def test_answer_holds_for_every_later_run(grade):
    class_list, sent = (
        "Name,ID\nNora Vale,1\nOmar Tarn,2\n",
        "77-5 - Nora A. Vale - Dec {}, 2026 340 PM/store.py",
    )
    assert "Is it Nora Vale (1)?" in said(grade({sent.format(21): GOOD}, class_list))
    answer("nora vale")
    saved = (OUT / "answers.csv").read_bytes()
    assert grade({sent.format(21): GOOD}, class_list).exit_code == 0
    assert points("grades.csv") == {"Nora Vale": "16"}
    assert (OUT / "answers.csv").read_bytes() == saved
    assert grade(
        {sent.format(21): GOOD, "78-5 - Zoe - Dec 9, 2026 340 PM/store.py": POOR}, class_list
    ).exit_code
    assert [row[:2] for row in rows(OUT / "answers.csv")[1:]] == [
        ["Nora A. Vale (77)", "nora vale"],
        ["Zoe (78)", ""],
    ]


@pytest.mark.long
def test_answer_can_name_a_group_or_no_student_of_the_list(grade):
    files, class_list = (
        {"=team/store.py": GOOD, "test/store.py": POOR, "zoe/store.py": POOR},
        "Ann Lee,1\nBo Roe,2\n",
    )
    grade(files, class_list)
    assert rows(OUT / "answers.csv")[1][0] == "'=team"
    answer("Ann Lee + 2", "Ignore", "unlisted")
    assert grade(files, class_list).exit_code == 0
    assert points() == {"Ann Lee": "16", "Bo Roe": "16", "zoe": "4"}
    (OUT / "answers.csv").write_text("=team,Ann")
    before = {path: path.read_bytes() for path in OUT.rglob("*.*")}
    done = grade(files, class_list)
    assert (done.exit_code, "There's no student 'Ann' in your list" in said(done)) == (2, True)
    assert before == {path: path.read_bytes() for path in OUT.rglob("*.*")}


def test_answers_in_the_first_format_count_however_an_editor_has_saved_them(grade):
    OUT.mkdir()
    (OUT / "answers.csv").write_text("what,student,question\nMu\u0308ller\xa0J,1,whose is this?\n", "utf-8")
    assert (grade({"Müller J/store.py": GOOD}, "Ann Lee,1\n").exit_code, points()) == (0, {"Ann Lee": "16"})


@pytest.mark.parametrize(
    ("file", "what"),
    [
        ("zoe_77_901_store.py", "zoe (77)"),
        ("Zoe Ito_77_assignsubmission_file/store.py", "Zoe Ito (77)"),
        (f"Lab_zito{AT}_store.py", "zito"),
        ("77-5 - Zoe Ito - Dec 9, 2026 340 PM/store.py", "Zoe Ito (77)"),
    ],
)
def test_answer_that_an_instructor_has_stored_still_names_its_submission(file, what, grade):
    """`what` must stay as it is for each course system."""
    OUT.mkdir()
    (OUT / "answers.csv").write_text(f"what,student,question\n{what},Ann Lee,whose is this?\n")
    assert (grade({file: GOOD}, "Name\nAnn Lee\n").exit_code, points()) == (0, {"Ann Lee": "16"})


NAMESAKES = (
    CANVAS.format("Chapter 1 (7)", 16) + '"Lee, Ann",1,A,\n"Lee, Ann",2,A,\n"Roe, Bo",3,A,\n"Fox, Cy",4,A,\n'
)


def grade_with_a_mail_from_a_namesake(grade):
    Path("later/Ann Lee").mkdir(parents=True, exist_ok=True)
    Path("later/Ann Lee/store.py").write_text(POOR)
    return grade({"leeann_1_901_store.py": GOOD, "roebo_3_903_store.py": GOOD}, NAMESAKES, "later")


@pytest.mark.long
def test_namesakes_have_no_grade_to_import_while_a_file_may_be_theirs(grade):
    done = grade_with_a_mail_from_a_namesake(grade)
    assert [row[1] for row in rows(OUT / "canvas.csv")[2:]] == ["3"]
    assert "Nothing from 1 of 4: Fox, Cy" in said(done)
    ((what, _, question, _),) = rows(OUT / "answers.csv")[1:]
    assert (what, question.endswith("Is it Lee, Ann (1) or Lee, Ann (2)?")) == ("Ann Lee", True)


@pytest.mark.long
def test_answer_leaves_no_trace_of_the_name_that_was_in_question(grade):
    grade_with_a_mail_from_a_namesake(grade)
    answer("2")
    done = grade_with_a_mail_from_a_namesake(grade)
    assert (done.exit_code, "lower than" in said(done)) == (0, False)
    assert {path.name for path in (OUT / "graded").iterdir()} == {"Lee, Ann (1)", "Lee, Ann (2)", "Roe, Bo"}
    assert "Send these yourself: Lee, Ann (2)." in said(done), "Canvas has no file of hers to comment on"


@pytest.mark.parametrize(("file", "line"), [("answers", "Ann Lee,Ann Lee"), ("corrections", "Ann Lee,1,9,")])
def test_name_that_two_students_have_is_refused_with_both_of_them(file, line, grade):
    OUT.mkdir()
    (OUT / "answers.csv").write_text("Ann Lee,2")
    (OUT / f"{file}.csv").write_text(line)
    done = grade_with_a_mail_from_a_namesake(grade)
    assert (done.exit_code, "Is it Lee, Ann (1) or Lee, Ann (2)?" in said(done)) == (2, True)


@pytest.mark.long
def test_folder_that_may_have_several_students_is_a_question(grade):
    files = {"Monday/ann/store.py": GOOD, "Monday/ben/store.py": POOR, "cho/store.py": POOR}
    assert "as Monday/FOLDER" in said(grade(files))
    (OUT / "answers.csv").write_text("Monday/ann,ann\nMonday/ben,ben\n")
    assert grade(files).exit_code == 0
    assert points() == {"ann": "16", "ben": "4", "cho": "4"}


# -- which file counts ---------------------------------------------------------------------------


def test_last_attempt_counts_and_the_older_one_is_in_the_table_of_files(grade):
    old, last = (f"9-5 - Nora Vale - Dec 20, 2026 {time} PM/store.py" for time in (115, 340))
    assert "an older attempt: 1" in said(grade({old: GOOD, last: POOR}))
    assert points() == {"Nora Vale": "4"}
    assert points("files.csv", 3) == {f"class.zip: {old}": "an older attempt", f"class.zip: {last}": "graded"}


def test_late_file_of_canvas_is_a_later_attempt_than_one_that_was_on_time(grade):
    grade({"leeann_1_901_store.py": GOOD, "leeann_LATE_1_905_store-1.py": POOR})
    assert points() == {"leeann": "4"}


@pytest.mark.long
def test_date_that_cannot_be_read_is_a_question_if_it_decides(grade):
    old, last = (f"9-5 - Nora Vale - {day} déc. 2026 1540/store.py" for day in (9, 20))
    assert grade({last: POOR}).exit_code == 0
    assert "can't read the date" in said(grade({old: GOOD, last: POOR}))
    (OUT / "answers.csv").write_text(f"{old},ignore\n", encoding="utf-8")
    assert (grade({old: GOOD, last: POOR}).exit_code, points()) == (0, {"Nora Vale": "4"})


@pytest.mark.long
@pytest.mark.parametrize("name", ["final.7z", "final.rar", "store.ipynb"])
def test_file_that_may_have_the_work_and_was_not_opened_is_a_question(name, grade):
    files = {
        "Nora Vale/store.py": POOR,
        f"Nora Vale/{name}": "?",
        "Nora Vale/.git/a": "",
        "Nora Vale/.git/b": "",
    }
    done = grade(files, "Name\nNora Vale\n")
    assert (done.exit_code, name in done.output, (OUT / "grades.csv").exists()) == (1, True, False)
    assert [one.partition(":")[0] for one in points("files.csv", 3).values()] == [
        "graded",
        "not opened",
        "not opened",
    ]
    answer("ignore")
    assert (grade(files, "Name\nNora Vale\n").exit_code, points("grades.csv", 1)) == (0, {"Nora Vale": "4"})


def test_student_whose_only_file_you_ignore_is_missing_without_a_second_question(grade):
    files = {"ann/work.7z": "", "bo/store.py": GOOD}
    grade(files)
    answer("ignore")
    done = grade(files)
    assert (done.exit_code, "Nothing from 1 of 2: ann" in said(done)) == (0, True)


def tar(files):
    with tarfile.open(fileobj=(buffer := io.BytesIO()), mode="w:gz") as into:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            into.addfile(entry, io.BytesIO(data))
    return buffer.getvalue()


def test_class_can_be_a_tar_and_so_can_a_submission(grade):
    Path("all.tar.gz").write_bytes(
        tar({"ann/store.py": GOOD.encode(), "bo.tgz": tar({"store.py": POOR.encode()})})
    )
    assert (again("all.tar.gz").exit_code, points()) == (0, {"ann": "16", "bo": "4"})
    Path("all.7z").write_bytes(b"7z")
    assert "Unpack it" in again("all.7z").output


def test_large_zip_in_a_folder_is_opened_and_an_odd_encoding_stops_no_run(grade, monkeypatch):
    monkeypatch.setattr(archives, "ZIP_BYTES_MAX", 200)
    Path("all").mkdir()
    Path("all/ann.zip").write_bytes(packed({"a.mp4": "", "b.py": "# coding: hex", "store.py": GOOD}))
    assert (again("all").exit_code, points()) == (0, {"ann": "16"})


@pytest.mark.long
@pytest.mark.parametrize(
    "ours", ["kvlab/core/store.py", "chapters/01_hashmap/wrong/store.py", "chapters/01_hashmap/solution.py"]
)
def test_code_that_comes_with_a_clone_of_kvlab_gives_no_points(ours, grade):
    right = STORE.file("solution.py").read_text() + "#16"
    grade({f"ann/kvlab/{ours}": right, "ann/kvlab/kv/store.py": POOR, "bo/store.py": POOR})
    assert points() == {"ann": "4", "bo": "4"}
    assert points("files.csv", 3)[f"class.zip: ann/kvlab/{ours}"] == "kvlab's own"


@pytest.mark.long
def test_whole_clone_of_kvlab_has_only_starters(tmp_path):
    root = Path(__file__).parents[2]
    every = [
        path for top in ("kvlab", "chapters", "tests", "bench", "docs") for path in (root / top).rglob("*.*")
    ]
    kept = [path for path in every if path.suffix in (".py", ".zip", ".txz")]
    with zipfile.ZipFile(tmp_path / "all.zip", "w", strict_timestamps=False) as into:
        for path in kept:
            into.write(path, f"ann/{path.relative_to(root)}")
    (mine,) = gather([tmp_path / "all.zip"], [*loader.chapters(), "gift-card"]).submissions
    starters = [f"chapters/{one.folder.name}/{one.piece}" for one in loader.chapters().values()]
    assert [name for found in mine.versions.values() for name in found.values()] == starters
    assert mine.unrecognized == mine.doubts == {}


@pytest.mark.parametrize(
    ("path", "ours"),
    [
        ("design/lint.py", True),
        ("design/slips.py", True),
        ("game/diagrams/merkle_trees.py", True),
        ("game/yours/repair.py", True),
        ("design/mine.py", False),
        ("game/diagrams/merkle.py", False),
        ("chapters/09_merkle/merkle.py", False),
    ],
)
def test_module_of_this_or_an_older_kvlab_is_not_a_students_work(path, ours):
    assert archives.File(("ann", "kvlab", *path.split("/"))).ours == ours


def test_autograder_gives_the_points_of_kvlab_grade(grade):
    files = {
        "ann/store.py": POOR,
        "ann/store (1).py": "a = 3 #2",
        "ann/old/store.py": GOOD,
        "ann/final.7z": "",
    }
    for name, text in files.items():
        Path(name).parent.mkdir(exist_ok=True)
        Path(name).write_text(text)
    Path("settings.json").write_text('{"service": "gradescope", "chapters": [1]}')
    one_submission.main("settings.json", "ann", "results.json")
    found = json.loads(Path("results.json").read_text())
    again("ann")
    assert sum(test["score"] for test in found["tests"]) == int(points()["ann"]) == 16
    assert "graded old/store.py" in found["output"]
    assert "final.7z" in found["output"]


# -- what is saved -------------------------------------------------------------------------------


@pytest.mark.parametrize(("accidents", "expected"), [(1, {"ann": "16"}), (2, {})])
def test_accident_of_the_machine_is_tried_again_and_never_saved(accidents, expected, grade, monkeypatch):
    left = ["killed"] * accidents

    def check_piece(chapter, piece, _):
        if not left:
            return checked(chapter, piece)
        return PieceVerdict(1, "", "", 1, (), Failure(got="ended"), accident=left.pop())

    monkeypatch.setattr(batch, "check_piece", check_piece)
    assert (grade({"ann/store.py": GOOD}).exit_code, points()) == (accidents - 1, expected)
    assert (grade({"ann/store.py": GOOD}).exit_code, points()) == (0, {"ann": "16"})


def test_saved_verdict_that_is_nested_too_deeply_is_graded_again(grade):
    grade({"ann/store.py": GOOD})
    (saved,) = (file for file in Path().rglob("*") if file.is_file() and b'"checks":[' in file.read_bytes())
    saved.write_text('{"x":' + "[" * 200_000)
    assert (grade({"ann/store.py": GOOD}).exit_code, points()) == (0, {"ann": "16"})


def test_verdict_is_saved_under_the_exact_grader_and_checks(tmp_path, monkeypatch):
    other = msgspec.structs.replace(STORE, folder=tmp_path)
    other.checks_file.write_bytes(STORE.checks_file.read_bytes())
    before = batch.fingerprint(b"", STORE, batch.Limits())
    assert batch.fingerprint(b"", other, batch.Limits()) == before
    other.checks_file.write_text("def check_more(): ...")
    assert batch.fingerprint(b"", other, batch.Limits()) != before
    monkeypatch.setattr(batch, "exact_version", lambda: "the same number, other code")
    monkeypatch.setattr(batch, "grader_version", batch.grader_version.__wrapped__)  # without its cache
    assert batch.fingerprint(b"", STORE, batch.Limits()) != before


@pytest.mark.skipif(sys.version_info >= (3, 15), reason="it reads this")
@pytest.mark.parametrize(
    "line", ["lazy import json", "a = [*b for b in c]", "a = {**b for b in c}", "a = frozendict()"]
)
def test_older_python_gives_no_zero_for_newer_syntax(grade, monkeypatch, line):
    monkeypatch.setattr(
        batch, "check_piece", lambda *_, **__: PieceVerdict(1, "", "", 1, (), Failure(got="?", line=1))
    )
    done = grade({"ann/store.py": line, "bo/store.py": "def ("})
    assert "ann: no grade for chapter 1" in said(done)
    assert "Grade with Python 3.15" in said(done)
    assert points() == {"bo": "0"}


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("a = sentinel('a')", "sentinel"),
        ("a = map(frozendict, b)", "frozendict"),
        ("def sentinel(): ...\na = sentinel()", None),
        ("class frozendict(dict): ...\na = frozendict()", None),
        ("from unittest.mock import sentinel\na = sentinel.a", None),
        ("sentinel = object()\na = sentinel  # frozendict()", None),
        ("frozendict(", None),
    ],
)
def test_only_a_builtin_that_the_file_lacks_asks_for_a_newer_python(text, name):
    assert batch._new_builtin_in(text.encode()) == name  # noqa: SLF001


@pytest.mark.long
def test_student_with_one_ungraded_chapter_of_two_is_in_no_file_to_import(grade, monkeypatch):
    def check_piece(chapter, piece, _):
        return msgspec.structs.replace(
            checked(chapter, piece), broken="a bug" * (b"bug" in piece.read_bytes())
        )

    monkeypatch.setattr(batch, "check_piece", check_piece)
    files = {"Nora Vale/store.py": GOOD, "Nora Vale/cap.py": "bug = 1 #9"}
    assert grade(files, WORKSHEET, "--chapter=1", "--chapter=2", "--out=reports").exit_code == 1
    assert points("moodle.csv", 3) == {}, "the sum of one chapter isn't her grade"


# -- corrections ---------------------------------------------------------------------------------


def correct(text):
    OUT.mkdir(exist_ok=True)
    (OUT / "corrections.csv").write_text(text)


@pytest.mark.parametrize(
    ("lines", "why"),
    [
        ("ann,1,12,5,half a point", "Is that 12.5 points?"),
        ("ann,44,12,typo", "There's no chapter 44"),
        ("ann,1,120,typo", "120 can't be the points"),
        ("ann,1,12,first\nAnn,1,13,second", "An earlier line has other points"),
    ],
)
def test_correction_that_could_mean_something_else_is_refused(lines, why, grade):
    correct(f"student,chapter,points,reason\n{lines}\n")
    done = grade({"ann/store.py": POOR})
    assert (done.exit_code, why in said(done)) == (2, True)
    assert [path.name for path in OUT.iterdir()] == ["corrections.csv"]


def test_correction_counts_as_it_is_written_and_a_surprising_one_is_named(grade):
    correct("Chapter,STUDENT,Points,Reason\n1,ann,17,a bonus, for the tests\n2,ann,3,\n")
    done = grade({"ann/store.py": POOR}, "", "--chapter=1", "--out=reports")
    assert points() == {"ann": "17"}
    assert "a bonus, for the tests" in (OUT / "feedback" / "ann.txt").read_text()
    assert "gives 17 of 16 points" in said(done)
    assert "chapter 2, which isn't graded here" in said(done)


def test_column_of_your_own_in_the_corrections_stays_out_of_the_report(grade):
    correct("student,chapter,points,reason,private\nann,1,9,by mail,a doubtful story\n")
    grade({"ann/store.py": POOR})
    assert "corrected by hand: by mail." in (OUT / "feedback" / "ann.txt").read_text()


def test_correction_settles_a_submission_that_cannot_be_graded(grade):
    correct("ann,1,9,I read it\n")
    assert grade({"ann/essay.pdf": "", "bo/store.py": GOOD}, "ann,1\nbo,2\n").exit_code == 0
    assert points("grades.csv") == {"ann": "9", "bo": "16"}


@pytest.mark.long
def test_correction_of_one_chapter_doesnt_settle_a_file_that_may_have_the_other(grade):
    files, options = (
        {"ann/final.7z": "", "bo/store.py": GOOD},
        ("--chapter=1", "--chapter=2", "--out=reports"),
    )
    correct("ann,1,9,I read it\n")
    done = grade(files, "", *options)
    assert (done.exit_code, "ann: final.7z" in said(done)) == (1, True)
    assert grade(files | {"ann/cap.py": POOR}, "", *options).exit_code == 0
    correct("ann,1,9,I read it\nann,2,0,Nothing of it\n")
    assert grade(files, "", *options).exit_code == 0


def test_correction_is_named_once_a_later_piece_earns_more(grade):
    correct("ann,1,4,A typo\n")
    assert "the checks give" not in said(grade({"ann/store.py": POOR}))
    done = grade({"ann/store.py": GOOD})
    assert "gives 4 points for chapter 1, but the checks give 16" in said(done)
    assert points() == {"ann": "4"}
    assert "These points count, whatever the checks say." in (OUT / "feedback" / "ann.txt").read_text()


def test_student_with_a_correction_is_not_said_to_have_no_points(grade, monkeypatch):
    broken = STORE.empty_verdict(STORE.piece, 1, Failure(got="invalid syntax", file=STORE.piece))
    monkeypatch.setattr(batch, "check_piece", lambda *_, **__: broken)
    correct("ann,1,9,A typo\nbo,1,9,On paper\n")
    done = grade({"ann/store.py": POOR}, "ann,1\nbo,2\n")
    assert ("no points" in said(done), "Nothing from" in said(done)) == (False, False)
    assert "this chapter has 0" not in (OUT / "feedback" / "ann.txt").read_text()


# -- what the instructor has ---------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize("name", ["feedback/ann.txt", "graded/ann/store.py"])
def test_file_that_you_have_edited_is_never_lost(name, grade):
    grade({"ann/store.py": POOR})
    (OUT / name).write_text("mine")
    grade({"ann/store.py": POOR})
    assert ((OUT / name).read_text() == "mine") == name.endswith(".txt"), "your text is the one to send"
    grade({"ann/store.py": GOOD})
    assert (OUT / name).read_text() != "mine"
    assert [path.read_text() for path in (OUT / "kept").rglob("*.*")] == ["mine"]


def test_results_of_an_earlier_version_are_not_called_your_changes(grade):
    grade({"ann/store.py": POOR})
    (OUT / "verdicts" / "written.json").unlink()
    done = grade({"ann/store.py": GOOD})
    assert "You have changed" not in said(done)
    assert "4 of 16" in (OUT / "kept" / "feedback" / "ann.1.txt").read_text()


def test_class_list_is_never_replaced_by_a_result(grade):
    Path("grades.csv").write_text("Name\nAnn Lee\n")
    assert "would replace grades.csv" in said(
        grade({"Ann Lee/store.py": GOOD}, "", "grades.csv", "--out", ".")
    )


@pytest.mark.long
def test_each_grade_that_fell_is_named_and_the_last_table_is_kept(grade):
    grade({"leeann_1_901_store.py": GOOD, "roebo_2_902_store.py": GOOD, "foxcy_3_903_store.py": POOR})
    class_list = CANVAS.format("Lab (7)", 16) + '"Lee, Ann",1,A,\n"Roe, Bo",2,A,\n"Fox, Cy",3,A,\n'
    done = grade({"leeann_1_901_store.py": POOR, "foxcy_3_903_store.py": GOOD}, class_list)
    fell = "in the last run: leeann, ch 1: from 16 to 4 roebo, ch 1: from 16 to no grade The last table"
    assert fell in said(done)
    assert points("table.1.csv")["leeann"] == "16"


@pytest.mark.long
@pytest.mark.parametrize(
    ("heads", "cells", "why"),
    [
        ("Hash map (54),Lab 1 (55)", "5,", "has grades already"),
        (
            "Chapter 1 quiz (54),Chapter 1 lab (55)",
            ",",
            "It may be Chapter 1 quiz (54) or Chapter 1 lab (55).",
        ),
    ],
)
def test_column_that_is_not_certain_is_filled_only_if_you_choose_it(heads, cells, why, grade):
    files, class_list = (
        {"valenora_101_9001_store.py": POOR},
        CANVAS.format(heads, "5,8") + f"Nora Vale,101,A,{cells}\n",
    )
    done = grade(files, class_list)
    assert (done.exit_code, why in said(done), (OUT / "canvas.csv").exists()) == (1, True, False)
    assert "Choose one of these" in said(grade(files, class_list, "--column", "Essay"))
    assert grade(files, class_list, "--column", "lab").exit_code == 0
    assert [row[-1] for row in rows(OUT / "canvas.csv")] == [heads.split(",")[1], "8", "2"]


def test_grades_in_moodles_worksheet_are_not_replaced_without_a_word(grade):
    done = grade({"Nora Vale/store.py": POOR}, WORKSHEET.replace(",,", ",9.00,"))
    assert "an import changes 1 of them (Nora Vale has 9)" in said(done)


# -- lists, and files to import ------------------------------------------------------------------


def test_name_is_a_text_in_the_file_to_import_too(grade):
    grade({"62311_store.py": GOOD}, 'Name,ID\n=1+1,="62311"\n')
    assert rows(OUT / "grades.csv")[1] == ["'=1+1", '="62311"', "16"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("heads", "participant", "late", "extension"),
    [
        (
            "标识符,全名,电子邮件地址,状态,成绩,最高分",
            "参与人",
            "已提交 - 迟交 2 小时",
            "已提交 - 延期至 2026年12月20日",
        ),
        (
            "Identificador,Nombre completo,Dirección de correo,Estado,Calificación,Calificación máxima",
            "Participante",
            "Enviado - 2 horas después - Calificado",
            "Enviado - Prórroga hasta: 20 de diciembre de 2026",
        ),
        (
            "Идентификатор,Полное имя,Адрес,Статус,Оценка,Максимум",
            "Участник ",
            "Ответы - 2 час. позже",
            "Ответы - Оценено",
        ),
    ],
)
def test_moodles_worksheet_is_known_by_its_shape(heads, participant, late, extension, grade):
    lines = [
        f'{participant}{number},Nora Vale,{number}@uni.edu,{status},,"32,00"\n'
        for number, status in ((501, late), (502, extension))
    ]
    files = {
        f"Nora Vale_{number}_assignsubmission_file/store.py": text
        for number, text in ((501, GOOD), (502, POOR))
    }
    done = grade(files, f"{heads}\n{''.join(lines)}")
    assert list(points("moodle.csv", 4).values()) == ["32", "8"]
    assert "Late:\n  Nora Vale (501)\n" in done.output


@pytest.mark.parametrize(
    ("data", "folder", "name"),
    [
        (
            "Фак. №;Име;Презиме;Фамилия\n62311;Ралица;Петрова;Донева\n62402;Йордан;Илиев;Бойков\n".encode(
                "cp1251"
            ),
            "62311",
            "Ралица Петрова Донева",
        ),
        (b"First Name,Middle Name,Last Name\nAnn,Marie,Lee\n", "Ann Lee", "Ann Marie Lee"),
        (
            b"Nombre,Primer apellido,Segundo apellido\nAna,Gil,Paz\nAna,Gil,Rey\n",
            "Ana Gil Paz",
            "Ana Gil Paz",
        ),
        (b'Name,ID\n"Nora\x1b\nVale",62311\n', "62311", "Nora Vale"),
        (b"Name,ID\nNora Vale,62311.0\n", "62311", "Nora Vale"),
        (b"OrgDefinedId,Username,End-of-Line Indicator\n#004401,#mv7,#\n#004402,#ot8,#\n", "mv7", "004401"),
    ],
)
def test_list_is_read_with_whole_names_and_ids(data, folder, name, grade):
    Path("mine.csv").write_bytes(data)
    assert grade({f"{folder}/store.py": GOOD}, "", "mine.csv").exit_code == 0
    assert points() == {name: "16"}


def test_no_sheet_of_a_workbook_is_left_out_without_a_word(grade):
    more = {"b": ("Name,ID", "Pia Wren,3"), "c": ("Room,7",)}
    Path("l.xlsx").write_bytes(workbook("Name,ID", "Nora Vale,1", "Omar Tarn,2", **more))
    done = grade({"Pia Wren/store.py": GOOD}, "", "l.xlsx")
    assert (done.exit_code, "3 students" in done.output, "Left out: the sheet 'c'" in said(done)) == (
        0,
        True,
        True,
    )


@pytest.mark.parametrize(
    ("name", "page", "code"),
    [("Ралица Донева", "cp866", 0), ("Jürgen Groß", "cp850", 0), ("林小雨", "gbk", 1)],
)
def test_zip_of_windows_has_names_in_the_code_page_of_its_country(name, page, code, grade):
    stand_in = "x" * len(name.encode(page))
    Path("w.zip").write_bytes(
        packed({f"{stand_in}/store.py": GOOD}).replace(stand_in.encode(), name.encode(page))
    )
    done = again("w.zip")
    assert (done.exit_code, "which alphabet" in said(done), name in points()) == (code, bool(code), not code)


def test_moodle_cannot_import_points_into_a_scale(grade):
    class_list = (
        'Identifier,Full name,Status,Grade,Scale\nParticipant 501,Nora Vale,Submitted,,"Fail\nPass"\n'
    )
    done = grade({"Nora Vale_501_assignsubmission_file/store.py": GOOD}, class_list)
    assert (done.exit_code, "has a scale" in said(done), (OUT / "moodle.csv").exists()) == (1, True, False)


@pytest.mark.long
def test_brightspace_needs_only_a_username_and_blackboard_needs_quotes(grade):
    grade(
        {"Nora Vale/store.py": GOOD}, "Username,Last Name,First Name,End-of-Line Indicator\n#nv,Vale,Nora,#\n"
    )
    assert rows(OUT / "brightspace.csv")[1] == ["#nv", "16", "#"]
    grade({"Nora Vale/store.py": GOOD}, BLACKBOARD)
    assert (OUT / "blackboard.csv").read_text().splitlines()[1] == '"Vale","Nora","nora_vale","16"'


@pytest.mark.long
def test_file_from_a_later_folder_replaces_the_earlier_one_with_a_note(grade):
    Path("later/Ann Lee").mkdir(parents=True)
    note = "graded later: Ann Lee/store.py, not class.zip: Ann Lee/store.py"
    for text, expected in ((GOOD, "16"), (POOR, "4")):
        Path("later/Ann Lee/store.py").write_text(text)
        done = grade({"Ann Lee/store.py": GOOD}, "Name\nAnn Lee\n", "later")
        assert (points(), note in said(done)) == ({"Ann Lee": expected}, text == POOR)


@pytest.mark.parametrize(
    ("class_list", "columns"),
    [("", ["Lab"]), (WORKSHEET, ["Grade"]), (CANVAS.format("A (1),B (2)", ",") + "Nora Vale,1,A,,\n", "AB")],
)
def test_column_needs_a_gradebook_and_a_chapter(class_list, columns, grade):
    done = grade({"Nora Vale/store.py": GOOD}, class_list, *(f"--column={one}" for one in columns))
    assert (done.exit_code, "--column needs your gradebook" in said(done)) == (2, True)


def test_download_that_is_damaged_is_refused(grade):
    Path("all.zip").write_bytes(b"half")
    done = again("all.zip")
    assert (done.exit_code, "all.zip can't be unzipped" in said(done)) == (2, True)
