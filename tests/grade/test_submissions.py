"""`kvlab grade` finds each student's pieces in what a course system delivers, or says why not."""

from __future__ import annotations

import csv
import io
import json
import os
import re
import stat
import sys
import zipfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import msgspec
import pytest

from kvlab.course.pieces import loader
from kvlab.course.verdict import Check, CheckOutcome, Failure, PieceVerdict
from kvlab.errors import KvlabError, UserError
from kvlab.grade import batch
from kvlab.grade.load_class import gather
from kvlab.grade.roster.class_list import read_class
from kvlab.grade.roster.lookup import Student
from kvlab.grade.submissions import Submission
from kvlab.grade.uploads import archives
from tests.helpers.fake_grading import checked, grade, packed, rows

__all__ = ["grade"]  # a fixture

STORE, CAP = loader.chapter(1), loader.chapter(2)
CHAPTERS = list(loader.chapters().values())
SOLUTION = STORE.file("solution.py").read_text(encoding="utf-8")
RING = loader.chapter(3).file("solution.py").read_text(encoding="utf-8")


def work(name: str) -> str:
    """Return a piece of chapter 1 that no other student has."""
    return SOLUTION.replace("return OVERHEAD_BYTES", f"note = {name!r}\n    return OVERHEAD_BYTES")


def found(folder: Path, files: Mapping[str, str | bytes]) -> dict[str, Submission]:
    """Read a zip with these files. Returns the submissions by name."""
    (folder / "class.zip").write_bytes(packed(files))
    return {one.student.name: one for one in gather([folder / "class.zip"]).submissions}


def texts(submissions: Mapping[str, Submission]) -> dict[str, dict[int, str]]:
    return {
        name: {chapter: text.decode() for chapter, text in one.pieces.items()}
        for name, one in submissions.items()
        if one.pieces
    }


# -- the course systems --------------------------------------------------------------------------


def test_canvas_puts_name_and_number_into_the_name_of_each_file(tmp_path: Path) -> None:
    """Canvas marks late work. To a file with a name that it has seen before, it adds a number."""
    all_ = found(
        tmp_path,
        {
            "doeann_101_9001_store.py": "ann",
            "roebo_LATE_102_9002_store-1.py": "bo",
            "roebo_LATE_102_9003_store-2.py": "bo, again",
            "müllerjürgen_103_9004_kv.zip": packed({"kv/chapters/01_hashmap/store.py": "jürgen"}),
            "anon_4Xk2p_9005_store.py": "a secret",
            "coxcy_104_text.html": "<p>My code is...</p>",
            "anon_5Yl3q_link.html": "<a>",
        },
    )
    assert texts(all_) == {
        "doeann": {1: "ann"},
        "roebo": {1: "bo, again"},
        "müllerjürgen": {1: "jürgen"},
        "anon_4Xk2p": {1: "a secret"},
    }
    assert all_["doeann"].student.ids == ("101",)
    assert all_["roebo"].notes == ["late"]
    assert [*all_["coxcy"].unrecognized.values()] == ["no store.py, only text.html"]
    assert [*all_["anon_5Yl3q"].unrecognized.values()] == ["no store.py, only link.html"]


def test_moodle_gives_each_student_a_folder_or_only_a_longer_name(tmp_path: Path) -> None:
    all_ = found(
        tmp_path,
        {
            "Ann Lee_501_assignsubmission_file_/store.py": "ann",
            "Björn Åström_502_assignsubmission_file/kv/chapters/01_hashmap/store.py": "björn",
            "Cy Fox_503_assignsubmission_file_store.py": "cy",
            "Cy Fox_503_assignsubmission_onlinetext_onlinetext.html": "<p>Hi</p>",
        },
    )
    assert texts(all_) == {"Ann Lee": {1: "ann"}, "Björn Åström": {1: "björn"}, "Cy Fox": {1: "cy"}}


METADATA = """\
---
submission_1:
  :submitters:
  - :name: Ann Ode
    :sections:
    - :id: 4
      :name: Tuesday
    :sid: '0012'
    :email: ann@uni.edu
  :created_at: 2026-12-01 10:00:00.000000000 Z
  :history:
  - :id: 7
    :submitters:
    - :name: An earlier group
submission_2:
  :submitters:
  - :name: "Cem \\xD6z"
    :sid:
    :email: cem@uni.edu
  - :id: 9
    :preferred_name: Bee
    :name: Bea O'Dea
    :sid: '14'
    :email: bea@uni.edu
"""


@pytest.mark.long
def test_gradescope_names_the_students_of_each_folder_in_a_list(tmp_path: Path) -> None:
    all_ = found(
        tmp_path,
        {
            "assignment_7_export/submission_metadata.yml": METADATA + "  :results: many\n" * 100_000,
            "assignment_7_export/submission_1/store.py": "ann",
            "assignment_7_export/submission_2/store.py": "a group",
            "assignment_7_export/submission_3/store.py": "somebody",
        },
    )
    assert texts(all_) == {
        "Ann Ode": {1: "ann"},
        "Cem Öz": {1: "a group"},
        "Bea O'Dea": {1: "a group"},
        "submission_3": {1: "somebody"},
    }
    assert all_["Ann Ode"].student.ids == ("0012", "ann@uni.edu")


def test_student_cannot_hand_in_a_list_that_gives_them_the_work_of_another(tmp_path: Path) -> None:
    """With Ann's work, they would also get the report about it."""
    stolen = METADATA.replace("Ann Ode", "Mal")
    all_ = found(
        tmp_path,
        {
            "export/submission_metadata.yml": METADATA,
            "export/submission_1/store.py": "ann",
            "export/submission_2/work.zip": packed({"submission_metadata.yml": stolen, "store.py": "mal"}),
            "export/submission_2/submission_metadata.yml": stolen,
        },
    )
    assert texts(all_) == {"Ann Ode": {1: "ann"}, "Cem Öz": {1: "mal"}, "Bea O'Dea": {1: "mal"}}


def test_file_under_the_name_of_another_student_stays_with_the_one_that_handed_it_in(tmp_path: Path) -> None:
    (tmp_path / "list.csv").write_text("bo roe,102\nmal,105\n")
    files = {"bo roe/store.py": "bo", "mal/roebo_102_9999_store.py": "mal", "zoe/bo roe/store.py": "zoe"}
    (tmp_path / "class.zip").write_bytes(packed(files))
    all_ = gather([tmp_path / "class.zip", tmp_path / "list.csv"]).submissions
    assert texts({one.student.name: one for one in all_}) == {
        "bo roe": {1: "bo"},
        "mal": {1: "mal"},
        "zoe": {1: "zoe"},
    }


ROSTER = """\
Name,Username,Student ID
Ann Lee,alee1,00341
José Núñez,jnez2,00342
Sam Smith,ssmith9,00349
Sam Smith,ssmith10,00350
"""
DELIVERED = {
    "Canvas": {
        "leeann_101_9001_ring.py": "ann",
        "núñezjosé_LATE_102_9002_ring.py": "josé",
    },
    "Moodle": {
        "Ann Lee_341_assignsubmission_file/ring.py": "ann",
        "José Núñez_349_assignsubmission_file/ring.py": "josé",
    },
    "Blackboard": {
        "Chapter 3_alee1_attempt_2026-12-20-10-00-00.txt": "Name: Ann Lee (alee1)",
        "Chapter 3_alee1_attempt_2026-12-20-10-00-00_ring.py": "old",
        "Chapter 3_alee1_attempt_2026-12-21-10-00-00_ring.py": "ann",
        "Chapter 3_jnez2_attempt_2026-12-20-10-00-00_my ring.py": "josé",
        "Chapter 3_ssmith10_attempt_2026-12-20-10-00-00_ring.py": "sam",
    },
    "Brightspace": {
        "index.html": "<html>",
        "12345-67890 - Ann Lee - Dec 9, 2026 1000 AM - ring.py": "old",
        "12345-67890 - Ann Lee - Dec 20, 2026 1000 AM - ring.py": "ann",
        "12346-67890 - José Núñez - Dec 20, 2026 237 PM/ring.py": "josé",
    },
    "ILIAS": {"Lee_Ann_alee1_4711/ring.py": "ann", "Nunez_Jose_jnez2_4712/ring.py": "josé"},
    "Sakai": {
        "Chapter 3/grades.csv": "",
        "Chapter 3/Lee, Ann(alee1)/Submission attachment(s)/ring.py": "ann",
        "Chapter 3/Núñez, José(jnez2)/Submission attachment(s)/ring.py": "josé",
    },
    "GitHub": {"chapter-3-alee1/ring.py": "ann", "chapter-3-jnez2/chapters/03_ring/ring.py": "josé"},
    "Teams": {
        "Lee, Ann/Chapter 3/Version 1/ring.py": "ann",
        "Núñez, José/Chapter 3/Version 2/ring.py": "josé",
    },
    "students": {"ring_alee1.py": "ann", "00342 ring.py": "josé", "Sam Smith/ring.py": "which?"},
}  # fmt: skip


@pytest.mark.parametrize("system", DELIVERED)
def test_work_finds_its_owner_whatever_delivered_it(system: str, tmp_path: Path) -> None:
    """Each system has the login, the ID or the full name somewhere in a name."""
    (tmp_path / "list.csv").write_text(ROSTER, encoding="utf-8")
    (tmp_path / "class.zip").write_bytes(packed(DELIVERED[system]))
    all_ = gather([tmp_path / "class.zip", tmp_path / "list.csv"]).submissions
    found = {one.student.ids: one.pieces[3].decode() for one in all_ if one.pieces}
    assert found.pop(("alee1", "00341")) == "ann"
    assert found.pop(("jnez2", "00342")) == "josé"
    assert found == {"Blackboard": {("ssmith10", "00350"): "sam"}, "students": {(): "which?"}}.get(system, {})
    strangers = [one.name for one in all_ if one.student.label in one.doubts]
    assert strangers == (["Sam Smith"] if system == "students" else [])


def test_a_second_list_adds_the_logins_that_github_knows(tmp_path: Path) -> None:
    (tmp_path / "gradebook.csv").write_text(CANVAS, encoding="utf-8")
    (tmp_path / "roster.csv").write_text(
        "identifier,github_username\nann@uni.edu,ann-codes\nroe bo,b0\nzoe,zoe7\n", encoding="utf-8"
    )
    files = {"chapter-1-ann-codes/store.py": "ann", "chapter-1-b0/store.py": "bo"}
    (tmp_path / "class.zip").write_bytes(packed(files))
    lists = [tmp_path / "roster.csv", tmp_path / "gradebook.csv"]
    gathered = gather([tmp_path / "class.zip", *lists])
    all_ = {one.student.name: one for one in gathered.submissions}
    assert texts(all_) == {"Doe, Ann": {1: "ann"}, "Roe, Bo": {1: "bo"}}
    assert gathered.listed.understood.endswith("Not in gradebook.csv: zoe.")
    (tmp_path / "corrections.csv").write_text("b0,1,3,by mail\n")
    corrected = gather([tmp_path / "class.zip", *lists], out=tmp_path).corrections
    assert [student.name for student in corrected] == ["Roe, Bo"]
    (tmp_path / "roster.csv").write_text("name\nEve Fox\n")
    with pytest.raises(UserError, match="have different students"):
        gather([tmp_path / "class.zip", *lists])


# -- folders, zips and files of your own ---------------------------------------------------------


@pytest.mark.parametrize(
    "files",
    [
        {"ann/store.py": "a", "bo/cap.py": "b"},
        {"ann/kv/chapters/01_hashmap/store.py": "a", "bo/chapters/02_cap/cap.py": "b"},
        {
            "ann.zip": packed({"kvlab.txt": "", "chapters/01_hashmap/store.py": "a"}),
            "bo.zip": packed({"cap.py": "b"}),
        },
        {"ann_store.py": "a", "bo-cap.py": "b"},
    ],
)
def test_folders_zips_and_files_are_named_by_their_students(files: dict[str, Any], tmp_path: Path) -> None:
    expected = {"ann": {1: "a"}, "bo": {2: "b"}}
    assert texts(found(tmp_path, files)) == expected
    assert texts(found(tmp_path, {f"week 3/{name}": data for name, data in files.items()})) == expected
    for name, data in files.items():
        path = tmp_path / "all" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data if isinstance(data, bytes) else data.encode())
    assert texts({one.student.name: one for one in gather([tmp_path / "all"]).submissions}) == expected


STUDENTS = {
    "ann/store.py": "a",
    "ben/kv/chapters/01_hashmap/store.py": "b",
    "cho.zip": packed({"store.py": "c"}),
}


@pytest.mark.parametrize(
    "files",
    [
        {f"class/{name}": data for name, data in STUDENTS.items()},
        {f"class/class/{name}": data for name, data in STUDENTS.items()},
        {
            "Monday group/ann/store.py": "a",
            "Monday group/ben/chapters/01_hashmap/store.py": "b",
            "Tuesday group/cho/kv/store.py": "c",
        },
        {
            "part 1/first/ann/store.py": "a",
            "part 1/first/ben/store.py": "b",
            "part 1/second/cho/store.py": "c",
        },
    ],
)
def test_students_are_found_however_deep_their_folders_are(files: dict[str, Any], tmp_path: Path) -> None:
    """If several folders have the same piece, they are students, not versions."""
    expected = {"ann": {1: "a"}, "ben": {1: "b"}, "cho": {1: "c"}}
    assert texts(found(tmp_path, files)) == expected
    with zipfile.ZipFile(tmp_path / "class.zip") as into:
        into.extractall(tmp_path / "all")
    assert texts({one.student.name: one for one in gather([tmp_path / "all"]).submissions}) == expected


def test_students_of_two_groups_can_have_the_same_name(tmp_path: Path) -> None:
    files = {"Monday/ann/store.py": "a", "Monday/ben/store.py": "b", "Tuesday/ann/store.py": "other"}
    assert set(found(tmp_path, files)) == {"Monday/ann", "ben", "Tuesday/ann"}


def test_one_file_or_one_workspace_is_one_submission(tmp_path: Path) -> None:
    for name in (
        "ann/store.py",
        "bo/kvlab.txt",
        "bo/chapters/01_hashmap/store.py",
        "bo/notes/ring.txt",
        "bo/venv/lib/site-packages/cap.py",
    ):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("x")
    all_ = gather([tmp_path / "ann" / "store.py", tmp_path / "bo"]).submissions
    assert [(one.student.name, list(one.pieces)) for one in all_] == [("ann", [1]), ("bo", [1])]


def test_piece_that_lies_around_does_not_hide_the_class(tmp_path: Path) -> None:
    files = {"ann/store.py": "a", "bo/store.py": "b", "store.py": "the instructor's"}
    assert texts(found(tmp_path, files)) == {
        "ann": {1: "a"},
        "bo": {1: "b"},
        "class": {1: "the instructor's"},
    }


def test_piece_with_another_name_is_recognized_by_what_it_defines(tmp_path: Path) -> None:
    all_ = found(
        tmp_path,
        {
            "ann/hashmap.py": work("ann") + "PATTERN = '\\d'  # Python warns",
            "bo/store.py.txt": work("bo"),
            "cy/Store (1).py": "x",
        },
    )
    assert [list(one.pieces) for one in all_.values()] == [[1], [1], [1]]
    assert [one.notes for one in all_.values()] == [
        ["hashmap.py is graded as store.py"],
        [],
        [],
    ]


def test_newer_python_grades_again(monkeypatch: pytest.MonkeyPatch) -> None:
    """It may understand what the old one called a syntax error."""
    limits = batch.Limits(1, 60, 1024)
    before = batch.fingerprint(b"", STORE, limits)
    monkeypatch.setattr(sys, "version_info", (3, 99))
    assert batch.fingerprint(b"", STORE, limits) != before


def test_one_name_in_two_folders_is_never_taken_for_one_student(tmp_path: Path) -> None:
    for name in ("a/ann/store.py", "b/ann/store.py", "c/ann/cap.py"):
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text("x")
    with pytest.raises(UserError, match=r"ann handed in .* twice"):
        gather([tmp_path / "a", tmp_path / "b"])
    (both,) = gather([tmp_path / "a", tmp_path / "c"]).submissions
    assert list(both.pieces) == [1, 2]


# -- what isn't recognized -----------------------------------------------------------------------


def linked(name: str) -> zipfile.ZipInfo:
    entry = zipfile.ZipInfo(name)
    entry.external_attr = (stat.S_IFLNK | 0o777) << 16
    return entry


def damaged(kind: int) -> bytes:
    """Return a zip whose one file has other bytes in the middle."""
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", kind) as into:
        into.writestr("store.py", SOLUTION)
    data = bytearray(buffer.getvalue())
    data[60:200] = bytes(140)
    return bytes(data)


@pytest.mark.long
def test_everything_that_cannot_be_graded_has_a_reason(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(archives, "ZIP_BYTES_MAX", 3_000_000)
    monkeypatch.setattr(archives, "ENTRIES_MAX", 100)
    deep = packed({"store.py": "x"})
    for _ in range(archives.DEPTH_MAX):
        deep = packed({"work.zip": deep})
    with zipfile.ZipFile(tmp_path / "class.zip", "w", zipfile.ZIP_DEFLATED) as into:
        into.writestr("essay/essay.pdf", "%PDF")
        into.writestr("empty/", "")
        into.writestr(linked("link/store.py"), "/etc/passwd")
        into.writestr("large/store.py", b" " * (archives.FILE_BYTES_MAX + 1))
        into.writestr("bomb/work.zip", packed({f"{i}.py": b" " * 900_000 for i in range(9)}))
        into.writestr("many/work.zip", packed({f"{i}.pdf": b"" for i in range(101)}))
        into.writestr("deep/work.zip", deep)
        into.writestr("damaged/work.zip", packed({"store.py": "x"})[:-9])
        for name, kind in (("bzip2", zipfile.ZIP_BZIP2), ("lzma", zipfile.ZIP_LZMA)):
            into.writestr(f"{name}/work.zip", damaged(kind))
        into.writestr("../outside/store.py", "x")
        into.writestr("/ann/store.py", "fine")
    all_ = {one.student.name: one for one in gather([tmp_path / "class.zip"]).submissions}
    assert texts(all_) == {"ann": {1: "fine"}}
    why = {name: " ".join(one.unrecognized.values()) for name, one in all_.items() if name != "ann"}
    for name, said in {
        "essay": "no store.py, only essay.pdf",
        "empty": "an empty submission",
        "link": "store.py is a link to another file",
        "large": "store.py is larger than 1 MB",
        "bomb": "work.zip has more than 3 MB in it",
        "many": "work.zip has more than 100 files in it",
        "deep": "work.zip is inside too many other zips",
        "damaged": "work.zip can't be unzipped",
        "bzip2": "store.py can't be unzipped",
        "lzma": "store.py can't be unzipped",
    }.items():
        assert said in why.pop(name), name
    assert not why
    assert [path.name for path in tmp_path.iterdir()] == ["class.zip"]


# -- the class list and the gradebooks -----------------------------------------------------------


CANVAS = """\
Student,ID,SIS User ID,SIS Login ID,Section,Chapter 1: Hash map (4711),Chapter 7 (12),Chapter 1 Final Score
    Points Possible,,,,,8.00,5,(read only)
"Doe, Ann",101,S1,ann@uni.edu,CS 1,,3,
"Müller, Jürgen",102,S2,jm@uni.edu,CS 1,EX,,
"Roe, Bo",103,S3,bo@uni.edu,CS 1,,4,
"Student, Test",999,,,CS 1,,,
"""
WHO = ["Student", "ID", "SIS User ID", "SIS Login ID", "Section"]


@pytest.mark.long
def test_canvas_gets_its_own_columns_back_with_scores_in_its_points(grade: Any, tmp_path: Path) -> None:
    files = {
        "doeann_101_9001_store.py": "a = 1 #16",
        "doeann_101_9002_cap.py": "a = 1 #21",
        "müllerjürgen_102_9003_store.py": "a = 2 #4",
        "müllerjürgen_102_9003_cap.py": "a = 2 #20",
    }
    done = grade(files, CANVAS)
    assert done.exit_code == 0, done.output
    assert "Nothing from 1 of 3:\n  Roe, Bo\n" in done.output
    said = " ".join(done.output.split())
    assert "The points are for Chapter 1: Hash map (4711)." in said
    assert "Your gradebook has no assignment for Chapter 2: CAP. Canvas offers to make one." in said
    assert rows(tmp_path / "reports" / "canvas.csv") == [
        [*WHO, "Chapter 1: Hash map (4711)", "Chapter 2: CAP"],
        ["    Points Possible", "", "", "", "", "8", "21"],
        ["Doe, Ann", "101", "S1", "ann@uni.edu", "CS 1", "8", "21"],
        ["Müller, Jürgen", "102", "S2", "jm@uni.edu", "CS 1", "EX", "20"],
    ]
    assert rows(tmp_path / "reports" / "table.csv")[:2] == [
        ["student", "id", "chapter 1 (of 16)", "chapter 2 (of 21)", "total (of 37)", "notes"],
        ["Doe, Ann", "101", "16", "21", "37", ""],
    ]


GRADEBOOKS = {
    "blackboard": """\
Last Name,First Name,Username,Last Access,Availability,Chapter 1 [Total Pts: 8 Score] |9
Lee,Ann,alee1,,Yes,
Roe,Bo,broe2,,Yes,5
""",
    "brightspace": """\
OrgDefinedId,Username,Last Name,Hash map Points Grade <Numeric MaxPoints:4>,End-of-Line Indicator
#341,#alee1,Ann Lee,,#
#342,#broe2,Bo Roe,3,#
""",
    "grades": "Name;Matrikelnummer\nAnn Lee;341\nBo Roe;342\n",
}
IMPORTED = {
    "blackboard": [
        ["Last Name", "First Name", "Username", "Chapter 1 [Total Pts: 8 Score] |9"],
        ["Lee", "Ann", "alee1", "4"],
    ],
    "brightspace": [
        ["OrgDefinedId", "Username", "Hash map Points Grade <Numeric MaxPoints:4>", "End-of-Line Indicator"],
        ["#341", "#alee1", "2", "#"],
    ],
    "grades": [["Name", "Matrikelnummer", "Chapter 1"], ["Ann Lee", "341", "8"]],
}


@pytest.mark.parametrize("system", GRADEBOOKS)
def test_grades_go_back_into_the_columns_of_your_list(system: str, grade: Any, tmp_path: Path) -> None:
    done = grade({"Ann Lee/store.py": "a = 1 #8"}, GRADEBOOKS[system])
    assert done.exit_code == 0
    assert f"reports/{system}.csv" in done.output
    assert rows(tmp_path / "reports" / f"{system}.csv") == IMPORTED[system]


def test_canvas_knows_its_students_also_if_your_list_is_from_elsewhere(grade: Any, tmp_path: Path) -> None:
    assert grade({"leeann_101_9001_store.py": "a = 1 #16"}, "Name,ID\nAnn Lee,17\n").exit_code == 0
    assert rows(tmp_path / "reports" / "canvas.csv")[2] == ["Ann Lee", "101", "", "16"]


@pytest.mark.long
def test_points_from_a_person_survive_the_next_run(grade: Any, tmp_path: Path) -> None:
    """They also count if nothing was handed in, or if a check fails."""
    files = {"doeann_101_9001_store.py": "a = 1 #3"}
    reports = tmp_path / "reports"
    assert "reports/corrections.csv" in grade(files, CANVAS).output
    lines = 'student,chapter,points,reason\nann doe,1,12,the server was down\n103,1,"7,5",by mail\n'
    (reports / "corrections.csv").write_text(lines, encoding="utf-8")
    for _ in range(2):
        done = grade(files, CANVAS)
        assert done.exit_code == 0, done.output
        assert re.search(r"Doe, Ann +12/16\*", done.output)
    assert (reports / "corrections.csv").read_text(encoding="utf-8") == lines
    ann, _, bo = rows(reports / "table.csv")[1:]
    assert ann[2:] == ["12", "12", "chapter 1: 12 points, corrected by hand: the server was down"]
    assert bo[2] == "7.5"
    assert [(row[0], row[-1]) for row in rows(reports / "canvas.csv")[2:]] == [
        ("Doe, Ann", "6"),
        ("Roe, Bo", "3.75"),
    ]
    assert "Chapter 1: 12 points, corrected by hand" in (reports / "feedback" / "Doe, Ann.txt").read_text(
        "utf-8"
    )


def test_points_from_a_person_are_in_the_results_for_gradescope_too(grade, tmp_path):
    (tmp_path / "reports").mkdir()
    (tmp_path / "reports" / "corrections.csv").write_text("ann doe,1,12,the server was down\n103,1,7.5,\n")
    assert grade({"doeann_101_9001_store.py": "a = 1 #3"}, CANVAS).exit_code == 0
    ann, bo = (
        json.loads((tmp_path / "reports" / "feedback" / f"{name}.gradescope.json").read_text())
        for name in ("Doe, Ann", "Roe, Bo")
    )
    assert (ann.get("score"), bo["score"]) == (12, 7.5)
    assert ann["output"] == "Chapter 1: 12 points, corrected by hand: the server was down."
    assert bo["output"] == "Chapter 1: 7.5 points, corrected by hand."


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("zoe,1,5,", "There's no student 'zoe' here"),
        ("ann,one,5,", "Expected a line such as: Ann Lee,mydb-1,4"),
        ("ann,1,-5,", "-5 can't be the points"),
    ],
)
def test_correction_that_makes_no_sense_is_named_before_the_grading(
    line: str, said: str, grade: Any, tmp_path: Path
) -> None:
    (tmp_path / "reports").mkdir()
    (tmp_path / "reports" / "corrections.csv").write_text(f"student,chapter,points,reason\n{line}\n")
    done = grade({"ann/store.py": "a = 1 #3"})
    assert done.exit_code == 2
    assert said in done.output
    assert line.strip(",").replace(",", ", ") in done.output


@pytest.mark.long
def test_table_that_you_have_changed_is_kept(grade: Any, tmp_path: Path) -> None:
    files = {"ann/store.py": "a = 1 #3"}
    assert "You have changed" not in grade(files).output + grade(files).output
    (tmp_path / "reports" / "table.csv").write_text("ann,16\n")
    assert "You have changed table.csv, so it's still there, as reports/table.1.csv." in grade(files).output
    assert (tmp_path / "reports" / "table.1.csv").read_text() == "ann,16\n"


@pytest.mark.long
@pytest.mark.parametrize("system", ["canvas", "moodle"])
def test_an_import_never_deletes_a_grade(system: str, grade: Any, tmp_path: Path) -> None:
    """Both systems delete a grade when they import an empty cell."""
    gradebook = {
        "canvas": CANVAS,
        "moodle": "First name,Last name,ID number,Last downloaded from this course\n"
        "Ann,Doe,101,17\nBo,Roe,103,17\nCy,Fox,104,17\n",
    }[system]
    files = {"Ann Doe/store.py": "a = 1 #16", "Bo Roe/store.py": "a = 2 #8"}
    assert grade(files, gradebook).exit_code == 0
    assert "" not in {row[-1] for row in rows(tmp_path / "reports" / f"{system}.csv")}
    said = grade({**files, "Ann Doe/cap.py": "a = 3 #21"}, gradebook).output
    assert f"{system}-chapter-1.csv and reports/{system}-chapter-2.csv" in said
    assert not (tmp_path / "reports" / f"{system}.csv").exists(), "it has the points of an earlier run"
    found = {number: rows(tmp_path / "reports" / f"{system}-chapter-{number}.csv") for number in "12"}
    assert found["2"][-1][-1] == "21"
    assert "" not in {row[-1] for table in found.values() for row in table}


@pytest.mark.long
def test_a_starter_that_was_handed_in_by_mistake_is_named(grade: Any) -> None:
    files = {"ann/store.py": STORE.starter.read_text(encoding="utf-8"), "bo/store.py": "a = 1 #3"}
    named = "ann: store.py is the starter, with nothing written"
    assert named in grade(files, "", "--chapter", "1").output
    assert named not in grade(files).output, "a whole folder has starters of later chapters"


def test_the_next_assignment_keeps_the_table_of_the_last_one(grade: Any, tmp_path: Path) -> None:
    files = {"doeann_101_9001_store.py": "a = 1 #16", "doeann_101_9002_cap.py": "a = 1 #21"}
    for number in "12":
        assert grade(files, "", "--chapter", number).exit_code == 0
    points = [rows(tmp_path / "reports" / f"chapter-{number}" / "table.csv")[1][2] for number in "12"]
    assert points == ["16", "21"]


def test_canvas_gets_the_reports_back_under_the_names_that_it_gave(grade: Any, tmp_path: Path) -> None:
    """Canvas finds the student by two numbers in a file's name: the student's, and the submitted file's."""
    last, work = "doeann_101_9002_store-1.py", "roebo_LATE_102_9003_my_work.zip"
    zipped = packed({"kv/chapters/01_hashmap/store.py": "a = 2 #16"})
    files = {
        "doeann_101_9001_store.py": "a = 1 #3",
        last: "a = 1 #4",
        work: zipped,
        "coxcy_104_text.html": "<p>",
    }
    assert "Re-Upload Submissions" in " ".join(grade(files).output.split())
    with zipfile.ZipFile(tmp_path / "reports" / "canvas-feedback.zip") as reports:
        assert sorted(reports.namelist()) == [last, work]
        assert "4 of 16 checks pass" in reports.read(last).decode()
        with zipfile.ZipFile(io.BytesIO(reports.read(work))) as inner:
            assert "all 16 checks pass" in inner.read("feedback.txt").decode()


def test_brightspace_gets_the_reports_back_in_the_folders_that_it_made(grade: Any, tmp_path: Path) -> None:
    old, last = (f"12345-67890 - Ann Lee - Dec {day}, 2026 1000 AM" for day in (9, 20))
    files = {f"{old}/store.py": "a = 1 #3", f"{last}/store.py": "a = 1 #4"}
    assert "Add Feedback Files" in " ".join(grade(files).output.split())
    with zipfile.ZipFile(tmp_path / "reports" / "brightspace-feedback.zip") as reports:
        assert reports.namelist() == [f"{last}/feedback.txt"]
        assert "4 of 16 checks pass" in reports.read(f"{last}/feedback.txt").decode()


def test_canvas_needs_no_class_list(grade: Any, tmp_path: Path) -> None:
    assert grade({"doeann_101_9001_store.py": "a = 1 #16"}).exit_code == 0
    assert rows(tmp_path / "reports" / "canvas.csv") == [
        ["Student", "ID", "Section", "Chapter 1: Hash map"],
        ["    Points Possible", "", "", "16"],
        ["doeann", "101", "", "16"],
    ]


def test_canvas_cannot_import_the_grades_of_students_without_names(grade: Any) -> None:
    done = grade({"anon_4Xk2p_9005_store.py": "a = 1 #16"})
    assert (done.exit_code, "16/16" in done.output) == (0, True)
    assert ("Canvas can import" in done.output, Path("reports/canvas.csv").exists()) == (False, False)


WORKSHEET = """\
Identifier,Full name,Email address,Status,Grade,Maximum grade,Last modified (grade),Feedback comments
Participant 501,Ann Lee,al@uni.edu,Submitted,,100.00,-,
Participant 502,Ann Lee,ann@uni.edu,Submitted for grading - 2 hours late,12.00,100.00,-,Good
Participant 503,Cy Fox,cy@uni.edu,No submission,,100.00,-,
"""


def test_moodles_grading_worksheet_is_filled_in(grade: Any, tmp_path: Path) -> None:
    """Two students have the same name. Their numbers tell them apart."""
    files = {
        "Ann Lee_501_assignsubmission_file_/store.py": "a = 1 #8",
        "Ann Lee_502_assignsubmission_file_/store.py": "a = 2 #16",
    }
    done = grade(files, WORKSHEET)
    assert done.exit_code == 0
    assert "Late:\n  Ann Lee (502)\n" in done.output
    said = " ".join(done.output.split())
    assert "Do this before you send the reports, and download a new worksheet for each import" in said
    assert said.index("Upload grading worksheet") < said.index("Moodle can send the reports")
    before = list(csv.reader(io.StringIO(WORKSHEET)))
    after = rows(tmp_path / "reports" / "moodle.csv")
    assert [row.pop(4) for row in after] == ["Grade", "50", "100", ""]
    assert after == [[*row[:4], *row[5:]] for row in before]
    reports = {path.name for path in (tmp_path / "reports" / "feedback").glob("*.txt")}
    assert reports == {"Ann Lee (501).txt", "Ann Lee (502).txt"}
    with zipfile.ZipFile(tmp_path / "reports" / "moodle-feedback.zip") as packed_reports:
        for number, points in ((501, 8), (502, 16)):
            text = packed_reports.read(f"Ann Lee_{number}_assignfeedback_file/feedback.txt").decode()
            assert f"{points} of 16 checks pass" in text or f"all {points} checks pass" in text


def test_moodle_names_the_columns_of_its_worksheet_in_your_language(grade: Any, tmp_path: Path) -> None:
    heads = "ID,Vollständiger Name,E-Mail-Adresse,Status,Bewertung,Bestwertung,Zuletzt geändert (Bewertung)"
    worksheet = f"""{heads}
Teilnehmer/in501,Ann Lee,al@uni.edu,Zur Bewertung abgegeben - 2 Stunden zu spät,,"100,00",-
Teilnehmer/in502,Bo Roe,br@uni.edu,Keine Abgabe,,"100,00",-
"""
    done = grade({"Ann Lee_501_assignsubmission_file_/store.py": "a = 1 #4"}, worksheet)
    assert "Late:\n  Ann Lee\n" in done.output
    assert [row[4] for row in rows(tmp_path / "reports" / "moodle.csv")] == ["Bewertung", "25", ""]
    with zipfile.ZipFile(tmp_path / "reports" / "moodle-feedback.zip") as packed_reports:
        assert packed_reports.namelist() == ["Ann Lee_501_assignfeedback_file/feedback.txt"]


def test_gradescopes_grades_say_what_was_late(grade: Any) -> None:
    grades = (
        "First Name,Last Name,SID,Email,Status,Submission ID,Lateness (H:M:S)\n"
        "Ann,Lee,7,al@uni.edu,Graded,2,00:00:00\nBo,Roe,8,br@uni.edu,Graded,3,00:20:00\n"
        "Cy,Fox,9,cf@uni.edu,Missing,,\n"
    )
    done = grade({"Ann Lee/store.py": "a = 1 #8", "Bo Roe/store.py": "a = 2 #8"}, grades)
    assert "Late:\n  Bo Roe\n" in done.output


@pytest.mark.parametrize(
    ("files", "note"),
    [
        (
            {"ann/ring.py": "a = 1 #16", "ann/ring_final.py": f"{RING} #18"},
            "graded ring_final.py (18 points), not ring.py (16 points)",
        ),
        (  # one attempt of two files, as Canvas delivers it
            {"doeann_101_9001_ring.py": "a = 1 #18", "doeann_101_9002_ring-1.py": "a = 1 #4"},
            "graded ring.py (18 points), not ring-1.py (4 points)",
        ),
        (  # a browser adds a number to the later file
            {"ann/ring.py": "a = 1 #5", "ann/ring (1).py": "a = 2 #5"},
            "graded ring (1).py (5 points), not ring.py (5 points)",
        ),
        (
            {"ann/kv/chapters/03_ring/ring.py": "a = 1 #5", "ann/kv/old/ring.py": "a = 2 #7"},
            "graded kv/old/ring.py (7 points), not kv/chapters/03_ring/ring.py (5 points)",
        ),
    ],
)
def test_the_best_version_counts_and_the_instructor_sees_which(
    files: dict[str, str], note: str, grade: Any, tmp_path: Path
) -> None:
    done = grade(files, "", "--chapter", "3")
    assert note in done.output
    graded = list((tmp_path / "reports" / "chapter-3" / "graded").rglob("*.py"))
    best = max(files.values(), key=lambda text: int(text.rpartition("#")[2]))
    assert len(graded) == 1
    assert graded[0].read_text().endswith(best[-3:])
    assert rows(tmp_path / "reports" / "chapter-3" / "table.csv")[1][2] == best.rpartition("#")[2]


def test_our_solution_is_not_a_version(grade: Any) -> None:
    """`kvlab solution 3 > solution.py` saves it next to the student's own piece."""
    done = grade({"ann/ring.py": "a = 1 #16", "ann/solution.py": RING}, "", "--chapter", "3")
    assert "16/18" in done.output
    assert "ann: solution.py isn't graded, because it's kvlab's solution" in done.output


def test_moodle_can_hide_the_names(grade: Any, tmp_path: Path) -> None:
    """Moodle calls it "Anonymous submissions"."""
    worksheet = "Identifier,Status,Grade,Maximum grade,Last modified (grade)\nParticipant 501,,,10,-\n"
    files = {"Participant_501_assignsubmission_file/store.py": "a = 1 #8"}
    assert grade(files, worksheet).exit_code == 0
    assert rows(tmp_path / "reports" / "moodle.csv")[1] == ["Participant 501", "", "5", "10", "-"]


@pytest.mark.long
def test_reports_under_a_name_that_a_student_no_longer_has_are_removed(grade: Any, tmp_path: Path) -> None:
    feedback = tmp_path / "reports" / "feedback"
    grade({"doeann_101_9001_store.py": "a = 1 #16"})
    (feedback / "notes.txt").write_text("mine")
    assert (feedback / "doeann.txt").exists()
    grade({"doeann_101_9001_store.py": "a = 1 #16"}, CANVAS)
    assert {path.name for path in feedback.glob("*.txt")} == {"Doe, Ann.txt", "notes.txt"}


def test_export_of_moodles_gradebook_gets_a_column_for_each_chapter(grade: Any, tmp_path: Path) -> None:
    exported = (
        '"First name","Last name","ID number","Email address","Quiz","Last downloaded from this course"\n'
        "Ann,Lee,7,al@uni.edu,3,1700000000\n"
    )
    assert grade({"ann lee/store.py": "a = 1 #8"}, exported).exit_code == 0
    assert rows(tmp_path / "reports" / "moodle.csv") == [
        ["First name", "Last name", "ID number", "Email address", "Chapter 1"],
        ["Ann", "Lee", "7", "al@uni.edu", "8"],
    ]


@pytest.mark.parametrize(
    "text",
    [
        "Ann Lee,17\nBo Roe,18\n",
        "name;id\r\nAnn Lee;17\r\nBo Roe;18\r\n",
        "\ufeffName,Email\nAnn Lee,17\nBo Roe,18",
    ],
)
def test_class_list_can_be_a_plain_file(text: str, tmp_path: Path) -> None:
    (tmp_path / "list.csv").write_bytes(text.encode())
    of = read_class(tmp_path / "list.csv")
    assert [(one.name, one.ids) for one in of.rows] == [("Ann Lee", ("17",)), ("Bo Roe", ("18",))]
    ann = next(iter(of.rows))
    for name in ("ann lee", "leeann", "Lee, Ann", "17"):
        assert of.names.find(Student(name))[0] == ann
    assert of.names.find(Student("Ann"))[0] is None


def test_class_list_can_have_each_student_once(tmp_path: Path) -> None:
    (tmp_path / "list.csv").write_text("name,id\nAnn Lee,17\nAnn Lee,18\n")
    assert len(read_class(tmp_path / "list.csv").rows) == 2
    (tmp_path / "list.csv").write_text("name\nAnn Lee\nAnn Lee\n")
    with pytest.raises(UserError, match="has Ann Lee twice"):
        read_class(tmp_path / "list.csv")


def test_student_that_is_not_in_the_class_list_is_graded_and_reported(grade: Any, tmp_path: Path) -> None:
    done = grade({"ann/store.py": "a = 1 #8", "zoe/store.py": "a = 2 #9"}, "ann,1\n")
    assert done.exit_code == 1
    assert "zoe: whose is this? No student has this name or ID." in done.output
    assert rows(tmp_path / "reports" / "table.csv")[2][:3] == ["zoe", "", "9"]


@pytest.mark.long
def test_names_cannot_run_in_a_spreadsheet_or_change_the_terminal(grade: Any, tmp_path: Path) -> None:
    names = ["=HYPERLINK(1)", " =1+1", "@SUM(1)", "an\x1b[2Jn", "Ann-Lee"]
    done = grade({f"{name}/store.py": "a = 1 #8" for name in names})
    assert "\x1b" not in done.output
    written = {row[0] for row in rows(tmp_path / "reports" / "table.csv")[1:]}
    assert written == {"'=HYPERLINK(1)", "' =1+1", "'@SUM(1)", "an?[2Jn", "Ann-Lee"}


@pytest.mark.long
def test_folder_name_that_is_not_utf_8_is_still_a_name(grade: Any, tmp_path: Path) -> None:
    """Some programs unzip names as Windows once wrote them."""
    folder = tmp_path / "all" / os.fsdecode(b"J\xfcrgen")
    try:
        folder.mkdir(parents=True)
    except OSError:
        pytest.skip("macOS has no such names")
    (folder / "store.py").write_text("a = 1 #8")
    for source in ("all", str(folder)):
        assert grade({"ann/store.py": "a = 2 #8"}, "", source, "--out", "out").exit_code == 0
        assert [row[0] for row in rows(tmp_path / "out" / "table.csv")[1:]] == ["ann", "Jürgen"]


def broken(piece: Path, kind: str) -> PieceVerdict:
    """Stand in for a grader with a bug."""
    match kind:
        case "the process ends":
            raise KvlabError("the grader has a bug. It isn't your fault:\nKeyError: 'n4'")
        case "the disk is full":
            raise OSError(28, "No space left on device")
        case "a check fails by itself":
            bug = Check("check_x", "", CheckOutcome.OURS, failure=Failure(got="KeyError: 'n4'"))
            return msgspec.structs.replace(checked(STORE, piece), checks=(*checked(STORE, piece).checks, bug))
    return PieceVerdict(1, "Hash map", str(piece), 1, (), broken="KeyError: 'n4'")


@pytest.mark.long
@pytest.mark.parametrize(
    "kind", ["the process ends", "the disk is full", "a check fails by itself", "pytest fails"]
)
def test_a_failure_of_the_grader_is_never_a_grade(
    kind: str, grade: Any, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The student needs a person, and the others get their grades."""

    def check_piece(chapter: loader.Chapter, piece: Path, *_: object) -> PieceVerdict:
        return broken(piece, kind) if b"bug" in piece.read_bytes() else checked(chapter, piece)

    monkeypatch.setattr(batch, "check_piece", check_piece)
    files = {"doeann_101_9001_store.py": "a = 1 #16", "roebo_103_9002_store.py": "bug = 1 #16"}
    done = grade(files, CANVAS)
    assert done.exit_code == 1
    assert "These need a person:\n  Roe, Bo: no grade for chapter 1, because the grader" in done.output
    ann, _, bo = rows(tmp_path / "reports" / "table.csv")[1:]
    assert (ann[2:], bo[2:4]) == (["16", "16", ""], ["", ""])
    assert ["Roe, Bo", "103", "S3", "bo@uni.edu", "CS 1", "0"] not in rows(
        tmp_path / "reports" / "canvas.csv"
    )
    texts = {path.stem for path in (tmp_path / "reports" / "feedback").glob("*.txt")}
    assert texts == {"Doe, Ann"}, "Bo would read that he has no points"
    monkeypatch.setattr(batch, "check_piece", checked)
    assert grade(files, CANVAS).exit_code == 0, "the next run grades him"


# -- chapters ------------------------------------------------------------------------------------


def test_piece_of_another_chapter_is_a_reason_and_not_nothing(grade: Any) -> None:
    done = grade({"ann/store.py": "a = 1 #8", "bo/cap.py": "a = 1 #9"}, "", "--chapter", "1")
    assert done.exit_code == 1
    assert "  bo: no store.py, only cap.py" in done.output


def test_only_chapters_that_a_student_has_begun_have_a_column(grade: Any) -> None:
    """A workspace has the starters of all chapters."""
    files = {f"ann/{one.piece}": one.starter.read_text(encoding="utf-8") for one in CHAPTERS}
    done = grade({**files, "ann/cap.py": "a = 1 #2"}, "", "--json")
    assert list(json.loads(done.output)["chapters"]) == ["2"]
