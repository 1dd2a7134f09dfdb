"""Grade the steps of the reader's own database, also in a class in which some write pieces."""

import json
import zipfile
from pathlib import Path

import pytest
from msgspec.structs import replace

from kvlab.course.catalog import find_exercise
from kvlab.course.mydb.step import mydb
from kvlab.errors import UserError
from kvlab.grade import batch, one_submission
from kvlab.grade.autograder import write_autograder, write_wheel
from tests.helpers.fake_grading import OUT, answer, asked, checked, grade, packed, points, rows, said

__all__ = ["grade"]  # a fixture

RING, OURS_5 = find_exercise(3), mydb(6).starter_text
BOTH = ("--chapter", "3", "--chapter", "mydb-3", "--out", "reports")


def design(score, more=""):
    return f"import kvlab\nclass Db{score}(kvlab.Node):\n    async def put(self, k, v): ...\n{more}\n#{score}"


def only(key):
    return "--chapter", key, "--out", "reports"


def scores(done):
    students = map(json.loads, done.stdout.splitlines())
    return {one["student"]: {key: of["score"] for key, of in one["chapters"].items()} for one in students}


MIXED = {
    "Ann Lee/ring.py": f"a = 1 #{RING.points}",
    "Ben Roe/chapters/03_ring/ring.py": RING.starter_text,
    "Ben Roe/mydb/mydb-3/mydb_3.py": design(mydb(3).points),
    "Cy Doe/ring.py": "a = 2 #1",
    "Cy Doe/mydb_3.py": design(mydb(3).points, "x = 1"),
}


@pytest.mark.long
@pytest.mark.parametrize("options", [(), BOTH])
def test_each_student_gets_points_for_what_they_have_written(grade, options):
    done, most = grade(MIXED, "", "--json", *options), mydb(3).points
    assert done.exit_code == 0
    assert scores(done) == {
        "Ann Lee": {"3": RING.points}, "Ben Roe": {"mydb-3": most}, "Cy Doe": {"3": 1, "mydb-3": most},
    }  # fmt: skip
    assert "missing" not in (OUT / "feedback/Ben Roe.gradescope.json").read_text()


@pytest.mark.long
@pytest.mark.parametrize(
    ("key", "question", "note"),
    [("3", "Ben Roe/mydb/mydb-3/mydb_3.py", "mydb_3.py"), ("mydb-3", "Ann Lee/ring.py", "ring.py")],
)
def test_work_of_the_other_way_is_a_question_and_next_to_other_work_a_note(grade, key, question, note):
    done = grade(MIXED, "", *only(key))
    assert (done.exit_code, asked()) == (1, [question])
    assert f"Cy Doe: {note} doesn't count" in said(done)
    answer("ignore")
    assert grade(MIXED, "", *only(key)).exit_code == 0


@pytest.mark.long
def test_student_whose_only_file_you_ignore_keeps_a_note(grade):
    files = {"Ann Lee/mydb_5.py": design(8), "Ben Roe/mydb_4.py": design(7)}
    listed = "name\nAnn Lee\nBen Roe\nCy Doe\n"
    grade(files, listed, *only("mydb-5"))
    answer("ignore")
    grade(files, listed, *only("mydb-5"))
    assert points(place=-1) == {"Ben Roe": "has an upload, but your answer about it is `ignore`"}


@pytest.mark.long
@pytest.mark.parametrize(("idea", "is_said"), [(("check_7",), True), (("check_0",), False)])
def test_report_says_at_its_top_why_checks_that_pass_earn_nothing(grade, monkeypatch, idea, is_said):
    monkeypatch.setattr(batch, "check_piece", lambda *both, **_: replace(checked(*both), idea=idea))
    grade({"Ann Lee/mydb_5.py": design(7)}, "", *only("mydb-5"))
    second = (OUT / "feedback/Ann Lee.txt").read_text(encoding="utf-8").splitlines()[1]
    assert second.startswith("A check of the main idea fails") is is_said


def canvas(column):
    students = "".join(f"{name},{at},A,\n" for at, name in enumerate(["Ann Lee", "Ben Roe", "Cy Doe"], 101))
    return f"Student,ID,Section,{column}\n    Points Possible,,,10\n{students}"


@pytest.mark.long
def test_shared_column_gets_the_larger_share(grade):
    assert grade(MIXED, canvas("Lab 3 (7)"), *BOTH, "--column", "Lab 3", "--column", "Lab 3").exit_code == 0
    assert [row[3:] for row in rows(OUT / "canvas.csv")] == [["Lab 3 (7)"], *[["10"]] * 4]


@pytest.mark.long
def test_moodle_s_one_grade_counts_a_chapter_once(grade):
    sheet = "Identifier,Full name,Status,Grade,Maximum Grade,Grade can be changed\n"
    for at, name in enumerate(["Ann Lee", "Ben Roe", "Cy Doe"], 101):
        sheet += f"Participant {at},{name},Submitted,,100.00,Yes\n"
    grade(MIXED, sheet, *BOTH)
    assert [*points("moodle.csv", 3).values()] == ["100"] * 3
    grade(MIXED, sheet, *BOTH, "--chapter", "mydb-4")
    share = 100 * RING.points / (RING.points + mydb(4).points)
    assert float(points("moodle.csv", 3)["Participant 102"]) == pytest.approx(share, abs=0.01)


@pytest.mark.long
@pytest.mark.parametrize(
    "name",
    ["mydb-5.py", "MyDB05.py", "mydb_5 (1).py", "mydb_5-1.py", "mydb_5_new.py", "mydb_5", "mydb-5/mydb.py"],
)
def test_name_says_the_chapter_also_if_the_functions_are_those_of_a_piece(grade, name):
    functions = (
        "".join(f"def {one}(): ...\n" for one in find_exercise(4).required_names) if ".py" in name else ""
    )
    assert scores(grade({f"ann/{name}": design(2, functions)}, "", "--json")) == {"ann": {"mydb-5": 2}}


@pytest.mark.long
@pytest.mark.parametrize("name", ["ann/mydb.py", "ann_mydb.py", "ann/mine.py", "ann_10123_7654321_mydb-5.py"])
def test_only_chapter_takes_a_file_without_a_certain_one(grade, name):
    assert scores(grade({name: design(2)}, "", "--json", *only("mydb-5"))) == {"ann": {"mydb-5": 2}}


@pytest.mark.long
@pytest.mark.parametrize(
    ("files", "options"),
    [
        ({"ann/mydb.py": design(2)}, ()),
        ({"ann/mydb.py": design(2)}, only("mydb")),
        ({"ann/mydb_10.py": design(2)}, ()),
        ({"ann_10123_7654321_mydb-1.py": design(2)}, ()),  # Canvas's name for a second mydb.py
        ({"ann/mydb.py": design(2), "ann/mydb_4.py": design(1)}, only("mydb-5")),
        ({"ann/dynamo.py": f"{OURS_5}#2"}, only("mydb-5")),
    ],
)
def test_file_that_may_be_for_another_chapter_is_a_question(grade, files, options):
    assert scores(grade(files, "", "--json", *options)) == {"ann": {}}
    answer("mydb-5")
    done = grade(files, "", "--json", *options)
    assert (done.exit_code, scores(done)) == (0, {"ann": {"mydb-5": 2}})


@pytest.mark.long
@pytest.mark.parametrize("options", [(), only("mydb-5")])
@pytest.mark.parametrize("name", ["mydb_6.py", "mydb-6/mydb.py", "mydb-6/old.py", "mydb_5_solution.py"])
def test_our_file_next_to_the_student_s_earns_nothing(grade, name, options):
    files = {"ann/mydb_5.py": design(0), f"ann/{name}": OURS_5}
    assert scores(grade(files, "", "--json", *options)) == {"ann": {"mydb-5": 0}}
    assert [*points("files.csv", 3).values()].count("graded") == 1
    assert "another version" not in points("files.csv", 3).values()


@pytest.mark.long
def test_zip_of_a_workspace_has_all_steps_of_one_student(grade):
    work = {f"kv/mydb/mydb-{number}/mydb_{number}.py": design(2) for number in (1, 2)}
    done = grade({"ann.zip": packed(work)}, "", "--chapter", "mydb")
    assert rows(OUT / "mydb/table.csv")[1][:5] == ["ann", "", "2", "2", ""]
    assert "<h2>mydb-2: " in (OUT / "mydb/class.html").read_text(encoding="utf-8")
    assert "the file of mydb-2 is the same as that of mydb-1" in said(done)


@pytest.mark.long
def test_optional_step_that_is_a_copy_of_chapter_9_is_noted(grade):
    work = {"ann/mydb_9.py": "a = 1", "ann/mydb_load.py": "a = 1"}
    done = grade(work, "", "--chapter", "mydb-9", "--chapter", "mydb-load")
    assert "the file of mydb-load is the same as that of mydb-9" in said(done)


@pytest.mark.usefixtures("grade")
def test_autograder_takes_either_way_and_names_a_file_that_it_leaves_out():
    Path("mydb_3.py").write_text(design(2))
    either = one_submission.grade(Path(), one_submission.Settings("github", (3, "mydb-3")))
    assert (either.scores, either.faults) == ({"mydb-3": 2}, [])
    piece = one_submission.grade(Path(), one_submission.Settings("gradescope", (3,)))
    assert piece.faults == ["mydb_3.py doesn't count, because this assignment asks for ring.py"]
    with pytest.raises(UserError, match="an assignment for each"):
        write_autograder("gradescope", [RING, mydb(3)], 1, Path())


@pytest.mark.processes(sometimes=True)  # git, in a clone
def test_autograder_brings_the_starters(tmp_path):
    with zipfile.ZipFile(write_wheel(tmp_path)) as wheel:
        assert f"kvlab/docs/designs/{mydb(1).starter_file.name}" in wheel.namelist()


@pytest.mark.processes
def test_our_file_of_the_chapter_before_earns_no_points(tmp_path):
    for number in (1, 2):
        (tmp_path / f"mydb_{number}.py").write_text(mydb(2).starter_text)
    done = one_submission.grade(tmp_path, one_submission.Settings("gradescope", ("mydb-1", "mydb-2"), 4711))
    assert done.scores == {"mydb-1": mydb(1).points, "mydb-2": 0}
    assert not any(check.scenario for check in done.verdicts["mydb-1"].checks)  # it has the secret seed


@pytest.mark.long
@pytest.mark.parametrize("options", [(), only("mydb"), only("mydb-9"), only("mydb-grows")])
@pytest.mark.parametrize("name", ["mydb_grows.py", "mydb-grows/mydb.py"])
def test_finale_s_step_counts_only_if_it_is_named(grade, name, options):
    done = grade({"ann/mydb_9.py": design(2), f"ann/{name}": design(3)}, "", "--json", *options)
    graded = {"mydb-grows": 3} if "mydb-grows" in options else {"mydb-9": 2}
    assert (done.exit_code, scores(done)) == (0, {"ann": graded})


@pytest.mark.long
def test_correction_with_only_the_chapter_s_number_is_a_question(grade):
    OUT.mkdir()
    (OUT / "corrections.csv").write_text("ann,3,5,Ill\n")
    done = grade({"ann/mydb_3.py": design(2)}, "", *only("mydb-3"))
    assert (done.exit_code, points()) == (1, {"ann": "2"})
    assert "Then write mydb-3 in place of 3" in said(done)
    (OUT / "corrections.csv").write_text("ann,3,5,Ill\nann,mydb-3,5,Ill\n")
    assert (grade({"ann/mydb_3.py": design(2)}, "", *only("mydb-3")).exit_code, points()) == (0, {"ann": "5"})


def test_workspace_in_which_the_chapter_is_not_begun_says_so(grade):
    work = packed({"kv/kvlab.txt": "", "kv/mydb/mydb-2/mydb_2.py": design(2)})
    assert "no mydb_3.py in this kvlab folder" in said(grade({"ann.zip": work}, "", *only("mydb-3")))
