"""The name of one folder doesn't make a class into one student."""

import pytest

from kvlab.course.grade.archives import File
from kvlab.course.grade.folders import read_folders
from kvlab.course.grade.names import Names


def students(paths):
    found = read_folders([File(tuple(path.split("/"))) for path in paths.split()], Names(), "whole")
    return {upload.students[0].name for upload in found.values()}


@pytest.mark.parametrize("beside", ["old/notes.txt", "Backup/ring.py", "v2/zoe/ring.py", "03_ring/lesson.md"])
@pytest.mark.parametrize(
    "work", ["ann/ring.py ben/ring.py", "ann/mine.py ben.zip/hw.py", "ann_ring.py ben_ring.py"]
)
def test_students_stay_apart_next_to_a_folder_with_the_name_of_a_version(work, beside):
    assert students(f"{work} {beside}") >= {"ann", "ben"}


@pytest.mark.parametrize("around", ["final", "03_ring"])
def test_students_stay_apart_inside_such_a_folder(around):
    assert students(f"{around}/ann/ring.py {around}/ben/ring.py") == {"ann", "ben"}


@pytest.mark.parametrize(
    "paths",
    [
        "old/ring.py new/ring.py",
        "old/ring.py handed-in/ring.py",
        "v1/ring.py ring_final.py ring_new.py",
        "chapters/03_ring/ring.py cases/zombie/zombie.py projects/too-big/too_big.py",
        "chapters/03_ring/ring.py tries/a.py ideas/b.py",
        "kvlab.txt chapters/03_ring/ring.py monday/ring.py friday/ring.py",
    ],
)
def test_versions_and_chapters_of_one_student_stay_together(paths):
    assert students(paths) == {"whole"}
