"""The four rules for grades, each with the classes that once broke it."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.pieces import loader
from tests.helpers.fake_grading import OUT, answer, asked, grade, packed, points, rows, said

__all__ = ["grade"]  # a fixture

GOOD, POOR = "a = 1 #16", "a = 2 #4"
WRITTEN = loader.chapter(1).file("solution.py").read_text(encoding="utf-8") + "#16"
"""A piece that is recognized under any name."""
ONE = "--chapter=1", "--out=reports"
NAMES = "Ada Brook", "Bela Corvin", "Cora Dunmore", "Dario Esposti", "Eli Fenn", "Fay Gorse"
AT = "_attempt_2026-11-03-10-00-00"
BLACKBOARD = 'Last Name,First Name,Username,Last Access,Availability,"{}"\nBrook,Ada,ab1,,Yes,\n'
CANVAS = 'Student,ID,Section,{}\n    Points Possible,,,"{}"\nAda Brook,700,A,\nBela Corvin,701,A,\n'
WORKSHEET = "Identifier,Full name,Status,Grade,Maximum grade\n" + "".join(
    f"Participant {700 + at},{name},Submitted,,100.000\n" for at, name in enumerate(NAMES[:2])
)


def listed(count=4):
    return "Name,ID\n" + "".join(f"{name},{17000 + at}\n" for at, name in enumerate(NAMES[:count]))


def imported():
    return points("grades.csv", -1) if (OUT / "grades.csv").exists() else {}


def write(files):
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text, encoding="utf-8")


# -- a grade depends on that student's files alone -----------------------------------------------


@pytest.mark.long
def test_optional_step_names_an_option_that_exists(grade):
    assert "counts only with --chapter mydb-grows: 1" in said(grade({"ann/mydb_grows.py": "a = 1"}))


@pytest.mark.long
def test_optional_chapter_counts_only_if_it_is_named(grade):
    files = {"Ada Brook/store.py": GOOD, "Bela Corvin/store.py": POOR, "Bela Corvin/raft.py": "a = 3 #2"}
    assert "counts only with --chapter 10: 1" in said(grade(files, WORKSHEET))
    assert points("moodle.csv", 3) == {"Participant 700": "100", "Participant 701": "25"}
    assert grade(files, WORKSHEET, *ONE, "--chapter=10").exit_code == 0
    assert points(place=4) == {"Ada Brook": "16", "Bela Corvin": "6"}


def test_one_grade_for_several_chapters_needs_their_names(grade):
    files = {"Ada Brook/store.py": GOOD, "Bela Corvin/store.py": POOR, "Bela Corvin/cap.py": "a = 3 #2"}
    done = grade(files, WORKSHEET)
    assert (done.exit_code, said(done).count("Which chapters count?")) == (1, 1)
    assert not (OUT / "moodle.csv").exists()


def test_chapter_that_another_student_has_begun_adds_no_number_to_a_row(grade):
    files = {"ann/store.py": GOOD, "ann/cap.py": loader.chapter(2).starter.read_text(), "bo/cap.py": POOR}
    assert "ann 16/16 - 16/16" in said(grade(files))
    assert list(points("files.csv", 3).values()) == ["graded", "not begun", "graded"]
    assert rows(OUT / "table.csv")[1] == ["ann", "", "16", "", "16", ""]


def test_correction_counts_even_if_no_other_student_has_begun_its_chapter(grade):
    write({OUT / "corrections.csv": "ann,2,3,On paper\nann,10,3,Optional"})
    assert json.loads(grade({"ann/store.py": GOOD}, "", "--json").stdout)["total"] == 19


def test_total_of_fractional_corrections_has_no_floating_point_noise(grade):
    write({OUT / "corrections.csv": "ann,1,1.1,On paper\nann,2,2.2,On paper"})
    assert json.loads(grade({"ann/store.py": GOOD}, "", "--json").stdout)["total"] == 3.3


@pytest.mark.parametrize("head", ["Hash map discussion (5)", "Chapter 1 reading quiz (5)"])
def test_column_is_not_filled_because_of_a_word_in_its_title(head, grade):
    done = grade({"Ada Brook/store.py": GOOD}, CANVAS.format(head, 10))
    assert (done.exit_code, f"It may be {head}." in said(done)) == (1, True)
    assert not (OUT / "canvas.csv").exists()


@pytest.mark.parametrize(
    ("class_list", "system", "expected"),
    [
        (BLACKBOARD.format("Chapter 1 [Total Pts: 1,000 Score] |5"), "blackboard", "1000"),
        (BLACKBOARD.format("Chapter 1 [Total Pts: 1.000 Score] |5"), "blackboard", "1000"),
        (BLACKBOARD.format("Chapter 1 [Total Pts: 12,5 Score] |5"), "blackboard", "12.5"),
        (CANVAS.format("Chapter 1 (5)", "1,000.00"), "canvas", "1000"),
        (CANVAS.format("Chapter 1 (5)", "1.000,00"), "canvas", "1000"),
        (CANVAS.format(" Chapter 1 (5) ", "1 000").replace("Points Possible", "Punkte"), "canvas", "1000"),
    ],
)
def test_most_points_can_have_a_mark_between_the_thousands(class_list, system, expected, grade):
    assert grade({"Ada Brook/store.py": GOOD}, class_list).exit_code == 0
    assert rows(OUT / f"{system}.csv")[-1][-1] == expected


def test_username_in_moodles_worksheet_is_no_group(grade):
    class_list = (
        "Identifier,Full name,Username,Status,Grade,Maximum grade\n"
        "Participant 700,Ada Brook,ada.brook,Submitted,,16\n"
        "Participant 701,Ada Brook,ada.brook2,Submitted,,16\n"
    )
    assert grade({"Ada Brook_701_assignsubmission_file/store.py": GOOD}, class_list).exit_code == 0
    assert points("moodle.csv", 4) == {"Participant 701": "16"}


def test_number_of_a_group_is_no_hidden_student(grade):
    class_list = (
        "Identifier,Status,Group,Grade,Maximum grade\nParticipant 31,,Red,,16\nParticipant 32,,Red,,16\n"
    )
    assert grade({"Blue_31_assignsubmission_file/store.py": GOOD}, class_list).exit_code == 1
    assert (asked(), points("moodle.csv", 3)) == (["Blue (31)"], {})


def test_last_version_of_teams_counts_however_the_others_have_handed_in(grade):
    files = {"Ada Brook/Lab/Version 1/store.py": GOOD, "Ada Brook/Lab/Version 2/store.py": POOR}
    mixed = {"Bela Corvin/kv/Version 1/store.py": POOR, "Bela Corvin/kv/store.py": GOOD}
    assert grade(files | mixed, listed(2)).exit_code == 0
    assert imported() == {"Ada Brook": "4", "Bela Corvin": "16"}


def test_draft_of_teams_is_not_handed_in(grade):
    files = {f"Student Work/Working files/{name}/Lab 4/store.py": GOOD for name in NAMES[:2]}
    files["Student Work/Submitted files/Ada Brook/Lab 4/Version 1/store.py"] = POOR
    assert (grade(files, listed(2)).exit_code, imported()) == (0, {"Ada Brook": "4"})


@pytest.mark.parametrize("name", [f"Lab_ab1{AT}.txt", "Ada Brook/mail.txt"])
def test_code_inside_another_text_is_a_question_and_no_zero(name, grade):
    done = grade({name: f"Name: Ada Brook (ab1)\nComments:\n{WRITTEN}"}, BLACKBOARD.format("Lab"))
    assert (asked(), points(), "other text around it" in said(done)) == ([name], {}, True)


@pytest.mark.long
def test_text_that_is_only_code_is_graded(grade):
    assert (grade({"ann/mine.txt": WRITTEN}).exit_code, points()) == (0, {"ann": "16"})


def test_team_of_ilias_is_a_question_while_a_student_has_no_work(grade):
    files = {"Blatt 4/Team 701/Brook_Ada_ab1_7001/store.py": GOOD}
    class_list = "Name,Username\nAda Brook,ab1\nBela Corvin,bc2\n"
    assert (grade(files, class_list).exit_code, imported()) == (1, {})
    answer("ab1 + bc2")
    assert (grade(files, class_list).exit_code, imported()) == (0, dict.fromkeys(NAMES[:2], "16"))


def test_what_one_member_of_a_team_has_uploaded_counts_for_all(grade):
    files = {"Team 7/Brook_Ada_ab1_7001/store.py": GOOD, "Team 7/Corvin_Bela_bc2_7002/notes.pdf": ""}
    files["Team 8/Dunmore_Cora_cd3_7003/store.py"] = POOR
    assert grade(files, listed(3)).exit_code == 0
    assert list(imported().values()) == ["16", "16", "4"]


@pytest.mark.parametrize("mark", ["Late Submission", "Verspaetete Abgabe"])
def test_late_file_of_ilias_is_named_and_is_the_last_attempt(mark, grade):
    files = {"Brook_Ada_ab1_7001/store.py": GOOD, f"Brook_Ada_ab1_7001/{mark} - store.py": POOR}
    assert "Late: Ada Brook" in said(grade(files, listed(1)))
    assert imported() == {"Ada Brook": "4"}


# -- an answer is about the files that the question named ----------------------------------------


@pytest.mark.long
@pytest.mark.parametrize(
    ("first", "reply", "then"),
    [
        ({"Ada Brook/notes.pdf": ""}, "ignore", {"Ada Brook/store.py": GOOD}),
        ({"coco/store.py": POOR}, "Ada Brook", {"coco/store.py": GOOD}),
        ({"coco/store.py": POOR}, "Ada Brook", {"coco/store.py": POOR, "coco/store (1).py": GOOD}),
        ({"store.py": POOR}, "Ada Brook", {"store.py": POOR, "store (1).py": GOOD}),
        ({"Ada Brook/final.7z": "a"}, "ignore", {"Ada Brook/final.7z": "b"}),
        ({"Ada Brook/a.zip": "damaged"}, "ignore", {"Ada Brook/a.zip": "damaged again"}),
        ({"Ada Brook/store.py": " " * 1_000_001}, "ignore", {"Ada Brook/store.py": GOOD}),
    ],
)
@pytest.mark.parametrize("container", ["class.zip", "folder"])
def test_new_file_is_a_new_question(first, reply, then, container, grade):
    def run(files):
        files = files | {"Bela Corvin/store.py": POOR}
        if container == "class.zip":
            return grade(files, listed(2)).exit_code
        for old in Path(container).rglob("*.*"):
            old.unlink()
        write({f"{container}/{name}": text for name, text in files.items()} | {"list.csv": listed(2)})
        return CliRunner().invoke(main, ["grade", container, "list.csv"]).exit_code

    run(first)
    answer(reply)
    assert run(first) == 0
    for _ in range(2):
        assert (run(then), len(asked()), imported()) == (1, 1, {"Bela Corvin": "4"})
    assert run(first) == 0, "the first answer is still there"


@pytest.mark.long
def test_file_that_has_changed_since_you_ignored_it_counts_after_an_ok(grade):
    grade({"ann/store.py": " " * 1_000_001})
    answer("ignore")
    assert "store.py has changed since you ignored it" in said(grade({"ann/store.py": GOOD}))
    answer("ok")
    assert (grade({"ann/store.py": GOOD}).exit_code, points()) == (0, {"ann": "16"})


def test_answer_of_format_2_holds_for_the_same_content_in_a_zip_or_in_a_folder(grade):
    files = {"coco/store.py": GOOD, "coco/notes.pdf": "%PDF"}
    grade(files, listed(1))
    assert rows(OUT / "answers.csv")[1][3] == "store.py, notes.pdf [2:2b9344b1c0bd]"
    answer("Ada Brook")
    write({f"all/{name}": text for name, text in (files | {"coco/.DS_Store": "?"}).items()})
    assert CliRunner().invoke(main, ["grade", "all", "list.csv"]).exit_code == 0


@pytest.mark.long
@pytest.mark.parametrize(
    ("then", "code"),
    [({}, 0), ({"coco/store.py": GOOD}, 1), ({"coco/store (1).py": GOOD}, 1), ({"coco/.git/a": ""}, 0)],
)
def test_answer_of_format_1_is_about_the_files_of_the_last_run(then, code, grade):
    files = {"coco/store.py": POOR, "coco/notes.pdf": ""}
    grade(files, listed(1))
    write({OUT / "answers.csv": "what,student,question,mine\ncoco,Ada Brook,whose is this?,by mail\n"})
    for _ in range(2):
        assert grade(files | then, listed(1)).exit_code == code
    assert "by mail" in rows(OUT / "answers.csv")[1]
    assert grade({"coco/store.py": "a = 9 #9"}, listed(1)).exit_code == 1, "it has a seal now"


@pytest.mark.parametrize(
    ("lines", "why"),
    [
        ("coco,Ada Brook,,store.py [3:ab]", "is from a newer kvlab"),
        ("coco,Ada Brook\ncoco,ignore", "has two answers for coco"),
    ],
)
def test_answers_that_cannot_be_used_are_refused(lines, why, grade):
    write({OUT / "answers.csv": lines})
    done = grade({"coco/store.py": GOOD}, listed(1))
    assert (done.exit_code, why in said(done), len(list(OUT.iterdir()))) == (2, True, 1)


@pytest.mark.parametrize("saved", ["{0};\r\n{1};Ada Brook\r\n", '{0};\n"{2}";Ada Brook\n', '{0}\n"{3}"\n'])
def test_answer_counts_if_excel_has_shown_the_file_as_one_column(saved, grade):
    grade({"coco/store.py": GOOD}, listed(1))
    head, line = (OUT / "answers.csv").read_text("utf-8-sig").splitlines()
    quoted = line.replace('"', '""')
    write({OUT / "answers.csv": saved.format(head, line, quoted, quoted.replace(",,", ",Ada Brook,"))})
    assert (grade({"coco/store.py": GOOD}, listed(1)).exit_code, imported()) == (0, {"Ada Brook": "16"})


def test_correction_counts_if_excel_has_shown_the_file_as_one_column(grade):
    lines = 'student,chapter,points,reason;;\n"Ada Brook,1,9,""By mail, late""";;\nCorvin, Bela;1;7\n'
    write({OUT / "corrections.csv": lines})
    assert grade({"Ada Brook/store.py": POOR}, listed(2)).exit_code == 0
    assert imported() == {"Ada Brook": "9", "Bela Corvin": "7"}


@pytest.mark.parametrize(
    ("page", "reason"),
    [
        ("cp1251", "Сървърът не работеше цяла вечер"),
        ("cp1251", "Обясни задачата устно: „много добре“ \u2013 браво!"),
        ("cp1252", "Später geprüft: „völlig richtig“ \u2013 schön!"),
        ("cp1253", "Ο διακομιστής δεν λειτουργούσε"),  # noqa: RUF001
    ],
)
def test_reason_can_be_a_whole_sentence_in_an_old_code_page(page, reason, grade):
    OUT.mkdir()
    (OUT / "corrections.csv").write_bytes(
        f"student;chapter;points;reason\n17000;1;12,5;{reason}".encode(page)
    )
    assert grade({"Ada Brook/store.py": POOR}, listed(1)).exit_code == 0
    assert points(place=-1) == {"Ada Brook": f"chapter 1: 12.5 points, corrected by hand: {reason}"}


@pytest.mark.processes
def test_names_of_any_alphabet_work_where_python_expects_ascii(tmp_path):
    (tmp_path / "class.zip").write_bytes(packed({"Иван Донев/notes.pdf": ""}))
    (tmp_path / "list.csv").write_text("Name\nИван Донев\n", encoding="utf-8")  # noqa: RUF001
    env = os.environ | {"LC_ALL": "C", "PYTHONCOERCECLOCALE": "0", "PYTHONUTF8": "0"}
    command = [sys.executable, "-m", "kvlab", "grade", "class.zip", "list.csv"]
    done = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, check=False)
    assert (done.returncode, done.stderr) == (1, b"")
    assert (tmp_path / OUT / "feedback" / "Иван Донев.txt").exists()


# -- one shape -----------------------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize(
    "name",
    [
        "Ada Brook.py",
        "17000.py",
        "Brook, Ada.py.txt",
        "Ada Brook - homework.py",
        "hw1_Ada_Brook/store.py",
        "lab store - Ada Brook.py",
        "final_Ada Brook/store.py",
        "homework 17000 final/store.py",
        "17000 Ада Брук/store.py",
    ],
)
def test_whole_name_or_id_can_stand_anywhere_in_a_name(name, grade):
    assert grade({name: WRITTEN, "Bela Corvin/store.py": POOR}, listed(2)).exit_code == 0
    assert imported() == {"Ada Brook": "16", "Bela Corvin": "4"}


@pytest.mark.parametrize(
    "name",
    [
        "Ada Brook - Bela Corvin",
        "17000_17001",
        "Ada Brook and Bela Corvin 17000",
        "Ada Brook 2",
        "Ada Brook_999",
    ],
)
def test_name_that_may_be_of_another_student_too_is_a_question(name, grade):
    grade({f"{name}/store.py": GOOD, "Cora Dunmore/store.py": POOR}, listed())
    assert (asked(), imported()) == ([name], {"Cora Dunmore": "4"})


@pytest.mark.parametrize("number", ["1MI060010{}", "202600010{}", "AB-2026/10{}"])
@pytest.mark.parametrize("heads", ["Фак. №;Име;Фамилия;Група", "Code;First name;Last name;Email"])
def test_id_is_whatever_its_column_has(number, heads, grade):
    lines = [f"{number.format(at)};{NAMES[at].replace(' ', ';')};{'ab'[at]}@uni.example" for at in range(2)]
    files = {f"{number.format(1).replace('/', '_')}/store.py": GOOD}
    assert (grade(files, "\n".join([heads, *lines])).exit_code, points()) == (0, {"Bela Corvin": "16"})


def test_roster_of_github_is_matched_by_its_identifier_and_not_by_a_profile(grade):
    class_list = "Name,Username\nAda Brook,ab1\nBela Corvin,bc2\n"
    write({"roster.csv": "identifier,github_username,name\nab1,owl,Ada\nbc2,bc-dev,Ada Brook\n"})
    write({"later/Ada Brook/store.py": POOR})
    files = {"lab-4-owl/store.py": "a = 3 #1", "lab-4-bc-dev/store.py": GOOD}
    assert grade(files, class_list, "roster.csv", "later").exit_code == 0
    assert imported() == {"Ada Brook": "4", "Bela Corvin": "16"}


@pytest.mark.long
@pytest.mark.parametrize("name", ["Lab 4/store - {}.py", "Lab 4/{}/store.py", "{}.py"])
def test_one_file_without_a_name_is_one_question_and_merges_no_class(name, grade):
    files = {name.format(one): WRITTEN for one in NAMES[:3]}
    grade(files | {f"{'Lab 4/' if '/' in name else ''}store.py": POOR}, listed())
    assert (len(asked()), imported()) == (1, dict.fromkeys(NAMES[:3], "16"))


def test_one_file_without_a_name_merges_no_class_without_a_list_either(grade):
    grade({"week/ann/store.py": GOOD, "week/bo/store.py": POOR, "week/store.py": POOR})
    assert points() == {"ann": "16", "bo": "4", "store.py": "4"}


@pytest.mark.parametrize(
    "files",
    [
        ("ann/store.py", "ann/a/cap.py", "ann/b/ring.py"),
        ("ann/store.py", "ann/old/store.py", "ann/v2/store.py"),
        ("ann/kv/store.py", "ann/notes.pdf"),
        ("Submitted files/ann/Lab/Version 1/store.py",),
    ],
)
def test_folders_of_one_student_are_no_class(files, grade):
    grade(dict.fromkeys(files, GOOD))
    assert points() == {"ann": "16"}


@pytest.mark.long
@pytest.mark.parametrize(
    ("names", "class_list", "expected"),
    [
        (("lab-store-ann/store.py", "lab-store-bo/store.py"), "", ["lab-store-ann", "lab-store-bo"]),
        ([f"lab-store-{one}/store.py" for one in "abc"], "Name,Login\nA,a\nB,b\nC,c", list("ABC")),
        (("a-store-1/store.py", "a-store-2/store.py"), "Name,Login\nAnn,a", ["Ann"]),
        (("ann_store-1.py", "ann_store-2.py", "bo_store/store.py", "bo_cap/cap.py"), "", ["ann", "bo"]),
    ],
)
def test_piece_in_a_title_merges_no_students(names, class_list, expected, grade):
    assert (grade(dict.fromkeys(names, WRITTEN), class_list).exit_code, list(points())) == (0, expected)


@pytest.mark.long
def test_folder_of_a_group_is_opened_if_your_list_has_its_students(grade):
    files = ("Mon/Ada Brook/store.py", "Mon/Bela Corvin/store.py", "Cora Dunmore/store.py")
    files = [f"Submitted files/{name}" for name in files]
    assert grade(dict.fromkeys(files, GOOD), listed(3)).exit_code == 0
    grade(dict.fromkeys(("Mon/Ada Brook/store.py", "zoe/kv/store.py"), GOOD), listed(2))
    assert (asked(), imported()) == (["zoe"], {"Ada Brook": "16"})


# -- one cause, one question ---------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize(
    ("paths", "class_list", "advice"),
    [
        (
            ["3{at}-7 - {name} - Nov 3, 2026 340 PM/store.py"],
            "OrgDefinedId,End-of-Line Indicator\n#700,#",
            "no names",
        ),
        (["nick{at}/store.py"], listed(), "Give one folder or file for each student"),
        (["Lab 3/{name}/store.py", "Lab 4/{name}/store.py"], listed(), "Give one folder or file"),
        (["{name}/cap.py"], listed(), "Check your --chapter"),
        (
            ["3{at}-7 - {name} - 3 déc. 2026/store.py", "3{at}-7 - {name} - 4 déc. 2026/store.py"],
            listed(),
            "last",
        ),
    ],
)
def test_many_questions_with_one_cause_are_one_until_you_want_each(paths, class_list, advice, grade):
    files = {one.format(at=at, name=NAMES[at]): f"a = {one!r} #4" for at in range(4) for one in paths}
    done = grade(files, class_list, *ONE)
    assert (done.exit_code, len(asked()), advice in said(done)) == (1, 1, True)
    assert (said(done).count("a question like"), list(OUT.glob("*.zip"))) == (1, [])
    answer("OK")
    grade(files, class_list, *ONE)
    assert len(asked()) == len(files)


@pytest.mark.long
def test_few_questions_in_a_large_class_are_each_asked(grade):
    class_list = "Name,ID\n" + "".join(f"S{at} T,{17000 + at}\n" for at in range(13))
    files = {f"{17000 + at if at > 3 else 'abcd'[at]}/store.py": GOOD for at in range(13)}
    grade(files, class_list)
    assert (asked(), len(imported())) == (list("abcd"), 9)
    grade(dict(list(files.items())[:12]), class_list)
    assert (len(asked()), imported()) == (1, {})


@pytest.mark.long
@pytest.mark.parametrize(
    ("path", "choices"),
    [
        ("Submitted files/{name}/Lab {lab}/Version {at}/store.py", ("Lab 3", "lab 4")),
        ("{number}-{lab} - {name} - Nov {at}, 2026 340 PM/store.py", ("3", "4")),
    ],
)
def test_download_of_several_assignments_is_one_question(path, choices, grade):
    files = {
        path.format(name=NAMES[number], number=number, lab=lab, at=at): text
        for number, lab, at, text in ((0, 3, 2, POOR), (0, 4, 1, GOOD), (1, 3, 1, POOR))
    }
    assert (grade(files, listed(2)).exit_code, len(asked()), imported()) == (1, 1, {})
    unanswered = (OUT / "answers.csv").read_bytes()
    answer("Lab 5")
    assert f"Write {choices[0]} or" in said(grade(files, listed(2)))
    (OUT / "answers.csv").write_bytes(unanswered)
    answer(choices[1])
    assert (grade(files, listed(2)).exit_code, imported()) == (0, {"Ada Brook": "16"})


def test_assignments_with_different_pieces_are_no_question(grade):
    files = {"Ada Brook/Lab 1/Version 1/store.py": GOOD, "Ada Brook/Lab 2/Version 2/cap.py": POOR}
    assert (grade(files, listed(1)).exit_code, points(place=4)) == (0, {"Ada Brook": "20"})


@pytest.mark.long
def test_half_of_the_class_without_work_is_a_question_before_there_is_a_file_to_import(grade):
    files = {f"{name}/store.py": GOOD for name in NAMES[:3]}
    assert grade(files, listed(5)).exit_code == 0
    done = grade(files, listed(6), "--json")
    assert (done.exit_code, imported(), "3 of 6 students have no work" in done.stderr) == (1, {}, True)
    unanswered = (OUT / "answers.csv").read_bytes()
    answer("no")
    assert "Write ok, or leave the cell empty" in said(grade(files, listed(6)))
    (OUT / "answers.csv").write_bytes(unanswered)
    answer("ok")
    assert (grade(files, listed(6)).exit_code, len(imported())) == (0, 3)


@pytest.mark.long
def test_student_with_a_correction_or_a_file_in_question_is_not_without_work(grade):
    files = {f"{name}/store.py": GOOD for name in NAMES[:3]}
    grade(files | {"coco/store.py": GOOD}, listed(6))
    assert asked() == ["coco"]
    write({OUT / "corrections.csv": "Fay Gorse,1,9,On paper"})
    assert grade(files, listed(6)).exit_code == 0


@pytest.mark.long
def test_student_with_many_versions_of_a_piece_is_a_question(grade):
    files = {f"Ada Brook/store ({at}).py": f"a = 1 #{at}" for at in range(5)} | {"Bela Corvin/store.py": GOOD}
    assert grade(files, listed(2)).exit_code == 0
    files["Ada Brook/store.py"] = GOOD
    assert "6 files have store.py" in said(grade(files, listed(2)))
    assert imported() == {"Bela Corvin": "16"}
    answer("ok")
    assert (grade(files, listed(2)).exit_code, len(imported())) == (0, 2)
