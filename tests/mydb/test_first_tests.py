"""Each chapter's folder has a short test for the reader to begin from, above those that run the checks."""

import re
import runpy
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest

from kvlab.course import workspace
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import starting_file
from kvlab.course.workspace_zip import unpack
from kvlab.errors import KvlabError
from kvlab.grade.load_class import gather
from tests.helpers.archives import AS_DATA


@pytest.fixture
def mine(tmp_path):
    return workspace.begin(tmp_path / "kv")


def opened(mine, number):
    """Begin this chapter, and return its file of tests."""
    starting_file.begin(mine, mydb(number))
    return mine.chapter_folder(mydb(number)) / f"test_mydb_{number}.py"


def names_in(file):
    return re.findall(r"(?m)^def (test_\w+)", file.read_text())


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("number", range(1, 10))
def test_first_test_fails_on_the_starter_and_passes_on_our_solution(mine, number):
    of, file = mydb(number), opened(mine, number)
    first, *others = names_in(file)
    assert [name for name in others if not name.startswith("test_my_")] == [
        f"test_{name}" for name in of.check_names
    ]
    assert first not in others
    test = runpy.run_path(str(file))[first]
    with pytest.raises((AssertionError, KvlabError)):
        test()
    shutil.copy(of.solution_file, mine.piece(of))
    test()


@pytest.mark.processes
@pytest.mark.parametrize("folder", [".", "mydb/mydb-2"])
def test_pytest_runs_it_from_the_root_and_from_its_folder(mine, folder):
    first, *_ = names_in(opened(mine, 2))
    shutil.copy(mydb(2).solution_file, mine.piece(mydb(2)))
    command = [sys.executable, "-m", "pytest", "-q", "-k", first]
    done = subprocess.run(command, cwd=mine.folder / folder, capture_output=True, text=True)
    assert (done.returncode, "1 passed" in done.stdout) == (0, True), done.stdout


@pytest.mark.long
def test_edited_tests_stay_and_are_neither_work_nor_a_submission(mine, tmp_path):
    file = opened(mine, 1)
    file.write_text(edited := file.read_text().replace("milk", "eggs"))
    assert not mine.has_begun(mydb(1))
    mine.update()
    starting_file.reset(mine, mydb(1))
    assert file.read_text() == edited

    shutil.copy(mydb(1).solution_file, mine.piece(mydb(1)))
    packed = Path(shutil.make_archive(str(tmp_path / "class" / "ann"), "zip", mine.folder))
    assert opened(unpack(packed, tmp_path / "again"), 1).read_text() == edited
    [ann] = gather([packed.parent], ["mydb-1"]).submissions
    assert ann.pieces == {"mydb-1": mine.piece(mydb(1)).read_bytes()}


@pytest.mark.long
def test_update_brings_it_to_a_workspace_of_an_earlier_version(tmp_path):
    with tarfile.open(Path(__file__).parents[1] / "released" / "workspace-bb8ca54e.txz") as archive:
        archive.extractall(tmp_path, **AS_DATA)
    file = tmp_path / "kv" / "mydb" / "mydb-5" / "test_mydb_5.py"
    assert "kvlab.Cluster" not in file.read_text()
    workspace.Workspace(tmp_path / "kv").update()
    assert "kvlab.Cluster" in file.read_text()
