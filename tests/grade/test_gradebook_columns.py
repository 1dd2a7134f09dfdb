"""The grades go into the assignment that the teacher has made, or kvlab asks which one it is."""

import pytest

from kvlab.course.catalog import exercises, find_exercise
from kvlab.course.mydb.step import mydb
from kvlab.grade.output.assignment_names import is_named_after
from tests.helpers.fake_grading import OUT, grade, rows, said

__all__ = ["grade"]  # a fixture

DESIGN = {"Ann Lee/mydb_3.py": "import kvlab\nclass Db(kvlab.Node): ...\n#3"}
BOTH_WAYS = {**DESIGN, "Ben Roe/ring.py": f"a = 1 #{find_exercise(3).points}"}
MYDB_3, BOTH = ("--chapter=mydb-3", "--out=reports"), ("--chapter=3", "--chapter=mydb-3", "--out=reports")
GRADEBOOKS = {
    "canvas": ("Student,ID,Section,{}\n    Points Possible,,,10,10\nAnn Lee,1,A\nBen Roe,2,A\n", "{} (901)"),
    "blackboard": (
        "Last Name,First Name,Username,Last Access,Availability,{}\nLee,Ann,al,,Yes\n",
        "{} [Total Pts: 10 Score] |9",
    ),
    "brightspace": (
        "OrgDefinedId,Last Name,{},End-of-Line Indicator\n#341,Ann Lee,,#\n",
        "{} Points Grade <Numeric MaxPoints:10>",
    ),
    "moodle": ("First name,Last name,{},Course total (Real)\nAnn,Lee,-,-\n", "Assignment: {} (Real)"),
    "grades": ("Name,ID,{}\nAnn Lee,1\n", "{}"),
}


def gradebook(system, *names):
    text, head = GRADEBOOKS[system]
    return text.format(",".join(map(head.format, names)))


def imported(name):
    return [row[3:] for row in rows(OUT / f"{name}.csv")]


@pytest.mark.long
@pytest.mark.parametrize("system", GRADEBOOKS)
def test_each_course_system_gets_the_points_in_the_chapter_s_column(grade, system):
    done = grade(DESIGN, gradebook(system, "Chapter 3: Ring"), *MYDB_3)
    assert done.exit_code == 0, done.output
    heads, *_, ann = rows(OUT / f"{system}.csv")
    knows_the_maximum = system not in ("moodle", "grades")
    assert ann[heads.index(GRADEBOOKS[system][1].format("Chapter 3: Ring"))] == (
        "5" if knows_the_maximum else "3"
    )
    assert ("aren't scaled: the most is 6" in said(done)) == (system == "moodle")


@pytest.mark.parametrize(
    ("name", "keys"),
    [
        *((name, {3, "mydb-3"}) for name in ("Chapter 3", "chapter 03 - RING", "3. Ring", "Chapter3")),
        *((name, {"mydb-3"}) for name in ("mydb-3", "MyDB03", "mydb_3.py", "Mydb-3: The ring")),
        ("Chapter 3: Ring (mydb-3)", {"mydb-3"}),
        ("ring.py", {3}),
        ("Sloppy quorum", {8, "mydb-8"}),
        ("Chapter 10: Leader", {10}),
        ("mydb-grows: Plum grows", {"mydb-grows"}),
        ("Project: too big", {"too-big"}),
        ("Case: Back from the dead", {"zombie"}),
        *((name, set()) for name in ("Ring quiz", "Chapter 30", "Chapter 3: Quorum", "3", "Project", "")),
    ],
)
def test_name_fits_only_its_exercises(name, keys):
    assert {key for key, of in exercises().items() if is_named_after(f"{name} (7)", of)} == keys


@pytest.mark.long
@pytest.mark.parametrize("system", ["canvas", "blackboard", "brightspace", "moodle"])
def test_assignment_with_another_name_is_a_question_and_no_new_column(grade, system):
    done = grade(DESIGN, gradebook(system, "Homework 2"), *MYDB_3)
    assert (done.exit_code, list(OUT.glob(f"{system}*.csv"))) == (1, [])
    assert f"Which column is for mydb-3? It may be {GRADEBOOKS[system][1].format('Homework 2')}" in said(done)


@pytest.mark.long
def test_question_leaves_out_other_chapters_and_begins_with_the_likeliest(grade):
    done = grade(DESIGN, gradebook("canvas", "Lab", "Chapter 2: CAP", "Ring quiz", "ring.py"), *MYDB_3)
    assert "It may be Ring quiz (901), ring.py (901) or Lab (901). Choose" in said(done)


@pytest.mark.long
def test_two_columns_with_the_chapter_s_name_are_a_question(grade):
    done = grade(DESIGN, gradebook("canvas", "Chapter 3", "Ring", "Lab"), *MYDB_3)
    assert "It may be Chapter 3 (901) or Ring (901). Choose" in said(done)


@pytest.mark.long
def test_new_column_is_added_on_request(grade):
    assert grade(DESIGN, gradebook("canvas", "News"), *MYDB_3, "--column=new").exit_code == 0
    assert imported("canvas") == [["Chapter 3: Ring"], ["6"], ["3"]]
    assert grade(BOTH_WAYS, gradebook("canvas", "News"), *BOTH, "--column=new").exit_code == 0
    assert imported("canvas-mydb-3")[0] == [f"Mydb-3: {mydb(3).title}"]


def test_without_a_gradebook_the_output_does_not_claim_to_know_it(grade):
    done = grade({"leeann_1000_5000_mydb_3.py": DESIGN["Ann Lee/mydb_3.py"]}, "", *MYDB_3)
    assert "in a column Chapter 3: Ring, with a maximum of 6. To fill in an assignment" in said(done)


@pytest.mark.long
def test_both_ways_share_the_chapter_s_column_if_both_are_named(grade):
    done = grade(BOTH_WAYS, gradebook("canvas", "Chapter 3: Ring"), *BOTH)
    assert (done.exit_code, imported("canvas")) == (0, [["Chapter 3: Ring (901)"], ["10"], ["5"], ["10"]])
    assert "the better of ring.py and mydb-3 counts" in said(done)
    done = grade(BOTH_WAYS, gradebook("canvas", "Chapter 3: Ring"))
    assert (done.exit_code, list(OUT.glob("canvas*.csv"))) == (1, [])
    assert "also fits mydb-3. Name each that counts" in said(done)


@pytest.mark.long
def test_each_way_gets_its_own_column_if_it_has_one(grade):
    assert grade(BOTH_WAYS, gradebook("canvas", "Chapter 3: Ring", "mydb-3"), *BOTH).exit_code == 0
    assert imported("canvas-mydb-3") == [["mydb-3 (901)"], ["10"], ["5"]]
    assert imported("canvas-chapter-3") == [["Chapter 3: Ring (901)"], ["10"], ["10"]]


def test_each_chapter_needs_its_own_option(grade):
    done = grade(BOTH_WAYS, gradebook("canvas", "Lab"), *BOTH, "--column=Lab")
    assert (done.exit_code, "Give one for each --chapter" in said(done)) == (2, True)
