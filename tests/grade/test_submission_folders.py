"""The name of one folder doesn't make a class into one student."""

import pytest

from kvlab.course.chapters import chapter
from kvlab.grade.roster.lookup import Names
from kvlab.grade.uploads.archives import File
from kvlab.grade.uploads.piece_names import chapter_written
from kvlab.grade.uploads.student_folders import read_folders


def uploads(paths):
    code = dict.fromkeys(["mine.py", "hw.py"], chapter(3).starter_text.encode())
    places = [tuple(path.split("/")) for path in paths.split()]
    return read_folders([File(place, code.get(place[-1])) for place in places], Names(), "whole").values()


def students(paths):
    return {upload.students[0].name for upload in uploads(paths)}


@pytest.mark.parametrize("beside", ["old/notes.txt", "Backup/ring.py", "v2/zoe/ring.py", "03_ring/lesson.md"])
@pytest.mark.parametrize(
    "work", ["ann/ring.py ben/ring.py", "ann/mine.py ben.zip/hw.py", "ann_ring.py ben_ring.py"]
)
def test_students_stay_apart_next_to_a_folder_with_the_name_of_a_version(work, beside):
    assert students(f"{work} {beside}") >= {"ann", "ben"}


@pytest.mark.parametrize("around", ["final", "03_ring"])
def test_students_stay_apart_inside_such_a_folder(around):
    assert students(f"{around}/ann/ring.py {around}/ben/ring.py") == {"ann", "ben"}
    assert students(f"{around}/ann_ring.py {around}/ben_ring.py") == {"ann", "ben"}
    assert students(f"{around}/ann/ring.py {around}/ben/ring.py {around}/ring.py") >= {"ann", "ben"}


def test_single_student_keeps_their_name_next_to_such_a_folder():
    assert students("ann/ring.py old/notes.txt") == {"ann", "old"}


@pytest.mark.parametrize(
    ("more", "asked"),
    [
        ("ann/tests/t.py ann/plots/p.py ann/test_ring.py ann/check_ring.py", False),
        ("ann/ring.py ann/bo/ring.py ann/cy/ring.py", False),
        ("ann/bo/ring.py ann/cy/ring.py", True),
    ],
)
def test_folder_of_a_class_with_versions_in_it_is_never_split_without_a_question(more, asked):
    found = uploads(f"ann/v1/ring.py ann/v2/ring.py ben/src/ring.py {more}")
    assert {one.whole: one.is_mixed for one in found} == {"ann": asked, "ben": False}


def test_win_with_a_students_name_is_theirs():
    assert students("ann_ring.py ann_break.scenario ben_ring.py") == {"ann", "ben"}


@pytest.mark.parametrize(
    "paths",
    [
        "old/ring.py new/ring.py",
        "old/ring.py handed-in/ring.py",
        "old/src/ring.py new/src/ring.py",
        "v1/ring.py ring_final.py ring_new.py",
        "chapters/03_ring/ring.py cases/zombie/zombie.py projects/too-big/too_big.py",
        "chapters/03_ring/ring.py tries/a.py ideas/b.py",
        "kvlab.txt chapters/03_ring/ring.py monday/ring.py friday/ring.py",
    ],
)
def test_versions_and_chapters_of_one_student_stay_together(paths):
    assert students(paths) == {"whole"}


def test_comment_makes_no_folder_a_students():
    paths = {("v1", "ring.py"): b"", ("notes", "plot.py"): b"# (a Node)", ("data", "plot.py"): b"# (a Node)"}
    found = read_folders([File(path, data) for path, data in paths.items()], Names(), "whole")
    assert [one.whole for one in found.values()] == ["whole"]


def test_docstring_that_quotes_a_piece_is_not_that_piece():
    code = "".join(f"class {name}: ...\n" for name in chapter(3).required_names)
    assert chapter_written(code.encode()) == chapter(3)
    assert chapter_written(f"{code}(".encode()) == chapter(3)
    assert chapter_written(f'"""\n{code}"""'.encode()) is None
