"""All members of a team get its points."""

import zipfile
from pathlib import Path

import pytest

from tests.helpers.fake_grading import OUT, answer, asked, grade, points, said

__all__ = ["grade"]  # a fixture

CLASS = "name,id\nAnn Lee,101\nBen Okafor,102\nCleo Cruz,103\n"


def design(score):
    return f"import kvlab\nclass Db{score}(kvlab.Node): ...\n#{score}"


def graded(grade, files, team, ben="102"):
    Path("github.csv").write_text(
        "assignment_name,github_username,roster_identifier,student_repository_name\n"
        f"hw,fox7,101,{team}\nhw,bok,{ben},{team}\nhw,cc9,103,hw-cc9\n"
    )
    return grade(files | {"hw-cc9/mydb_1.py": design(2)}, CLASS, "github.csv")


@pytest.mark.long
@pytest.mark.parametrize(
    ("team", "folder"), [("hw-Plums", "hw-plums"), ("hw-fox7", "hw-fox7"), ("hw-plums", "hw-plums-main")]
)
def test_all_members_get_the_points_of_their_repository(grade, team, folder):
    assert graded(grade, {f"{folder}/mydb/mydb-1/mydb_1.py": design(4)}, team).exit_code == 0
    assert points() == {"Ann Lee": "4", "Ben Okafor": "4", "Cleo Cruz": "2"}


@pytest.mark.long
def test_member_that_is_not_linked_to_your_list_is_a_question(grade):
    files = {"hw-fox7/mydb_1.py": design(4)}
    done = graded(grade, files, "hw-fox7", ben="")
    assert (done.exit_code, len(asked())) == (1, 1)
    assert "Your list lacks bok of this team" in said(done)
    answer("Ann Lee + Ben Okafor")
    assert graded(grade, files, "hw-fox7", ben="").exit_code == 0
    assert points() == {"Ann Lee": "4", "Ben Okafor": "4", "Cleo Cruz": "2"}


@pytest.mark.long
def test_your_own_list_can_name_the_repositories(grade):
    listed = "Name,Repository name\nAnn Lee,plums\nBen Okafor,plums\nCleo Cruz,pears\n"
    assert grade({"plums/mydb_1.py": design(4), "pears/mydb_1.py": design(2)}, listed).exit_code == 0
    assert points() == {"Ann Lee": "4", "Ben Okafor": "4", "Cleo Cruz": "2"}


UPLOADS = {"leeann_101_9001_mydb_1.py": design(4), "cruzcleo_103_9002_mydb_1.py": design(2)}
GRADEBOOK = "Student,ID,Section\nAnn Lee,101,A\nBen Okafor,102,A\nCleo Cruz,103,A\n"


@pytest.mark.long
@pytest.mark.parametrize("how", ["fill in a cell", "add a line"])
def test_your_answer_gives_a_canvas_upload_to_a_team(grade, how):
    done = grade(UPLOADS, GRADEBOOK)
    assert (done.exit_code, asked()) == (0, ["Ben Okafor (102): team"])
    assert "Nothing from 1 of 3: Ben Okafor Did they work in a team?" in said(done)
    if how == "fill in a cell":
        answer("Ann Lee")
    else:
        with (OUT / "answers.csv").open("a") as answers:
            answers.write("leeann (101),Ann Lee + Ben Okafor\n")
    (OUT / "corrections.csv").write_text("Ben Okafor,mydb-1,4,He was ill")
    done = grade(UPLOADS, GRADEBOOK)
    assert (done.exit_code, asked(), "in a team?" in said(done)) == (0, [], False)
    assert points() == {"Ann Lee": "4", "Ben Okafor": "4", "Cleo Cruz": "2"}
    assert points(place=4)["Ann Lee"] == "in a team with Ben Okafor"
    assert "(graded: 2)" in said(done)
    page = (OUT / "class.html").read_text(encoding="utf-8")
    assert ("<p>2 handed in" in page, "A team counts once" in page) == (True, True)
    assert "Send these yourself: Ben Okafor." in said(done)
    with zipfile.ZipFile(OUT / "canvas-feedback.zip") as reports:
        assert reports.read("leeann_101_9001_mydb_1.py").startswith(b"You get 4 of"), "not Ben's report"


@pytest.mark.long
@pytest.mark.parametrize(
    ("reply", "code", "text"),
    [
        ("Ann Li", 2, "There's no student 'Ann Li'"),
        ("102", 2, "Ben Okafor has uploaded nothing"),
        ("ignore", 0, "Nothing from 1 of 3"),
    ],
)
def test_answer_that_names_no_uploader_gives_no_grade(grade, reply, code, text):
    grade(UPLOADS, GRADEBOOK)
    answer(reply)
    done = grade(UPLOADS, GRADEBOOK)
    assert (done.exit_code, text in said(done), "Ben Okafor" in points()) == (code, True, False)


@pytest.mark.long
def test_ignore_ends_the_question_about_a_team(grade):
    assert "in a team?" in said(grade(UPLOADS, GRADEBOOK))
    answer("ignore")
    assert "in a team?" not in said(grade(UPLOADS, GRADEBOOK))


@pytest.mark.long
def test_own_upload_counts_instead_of_the_team_s(grade):
    grade(UPLOADS, GRADEBOOK)
    answer("Ann Lee")
    done = grade(UPLOADS | {"okaforben_102_9003_mydb_1.py": design(1)}, GRADEBOOK)
    assert (points()["Ben Okafor"], "has an answer for Ben Okafor" in said(done)) == ("1", True)


@pytest.mark.long
def test_only_canvas_students_without_a_grade_are_asked_about(grade):
    folders = {"Ann Lee/mydb_1.py": design(4), "Cleo Cruz/mydb_1.py": design(2)}
    assert "in a team?" not in said(grade(folders, CLASS))
    (OUT / "corrections.csv").write_text("Ben Okafor,mydb-1,4,He was ill")
    assert "in a team?" not in said(grade(UPLOADS, GRADEBOOK))
