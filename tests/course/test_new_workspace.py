"""A small workspace gets each other folder when the reader needs it. A plain `init` writes them all."""

import re
import zipfile
from pathlib import Path

import pytest

from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.chapters import chapter, chapters
from kvlab.course.curriculum import Step, Stop, Track
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import starting_file
from kvlab.course.runner.watcher import PieceWatcher
from kvlab.course.workspace_zip import unpack
from kvlab.errors import UserError
from kvlab.lab.game.own_code import OwnFiles
from tests.cases.fixtures import kvlab

pytestmark = pytest.mark.long
FIRST = {"mydb/mydb-1", "chapters/01_hashmap", "cases/stale-cache"}


@pytest.fixture
def mine(tmp_path, monkeypatch):
    found = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(found.folder)
    return found


def folders(mine):
    return {path.relative_to(mine.folder).as_posix() for path in mine.folder.glob("*/*/")}


def test_it_begins_with_a_readme_the_first_task_and_the_first_lesson(mine):
    assert folders(mine) == FIRST
    assert "kvlab lab" in Path("README.md").read_text()
    assert {path.name for path in Path("mydb/mydb-1").iterdir()} == {
        "letter.md",
        "mydb_1.py",
        "test_mydb_1.py",
    }
    assert not Path("chapters/01_hashmap/README.md").exists(), "it links to the solutions"


def test_files_that_arrive_are_no_work(mine):
    for key in (3, "too-big", "zombie"):
        assert not mine.has_begun(find_exercise(key))
        assert mine.piece(find_exercise(key)).read_text() == find_exercise(key).starter_text
    assert not mine.has_begun(mydb(1))
    assert (mine.progress(), mine.track()) == ({}, Track.MYDB)


def test_first_task_is_introduced_once_and_keeps_its_comments(mine):
    mine.piece(mydb(1)).write_text(text := f"# by Ann\n{mydb(1).starter_text}")
    assert [starting_file.begin(mine, mydb(1)) for _ in range(2)] == [True, False]
    assert starting_file.origin(mine, mydb(1)) == "mydb_1.py begins as an empty class."
    assert mine.piece(mydb(1)).read_text() == text


def test_work_on_the_first_task_counts_before_any_command(mine):
    mine.piece(mydb(1)).write_text(mydb(1).solution_file.read_text())
    assert not starting_file.begin(mine, mydb(1))
    assert mine.has_begun(mydb(1))


@pytest.mark.parametrize(
    ("command", "file"),
    [
        ("run chapters/05_quorum/weak.scenario --world sim", "chapters/05_quorum/weak.scenario"),
        ("break 3 break.scenario", "chapters/03_ring/break.scenario"),
        ("hint too-big", "projects/too-big/too_big.py"),
        ("hint 3", "chapters/03_ring/ring.py"),
    ],
)
def test_a_command_brings_the_folder_that_it_needs(mine, command, file):
    assert Path(file).name in kvlab(command).output
    assert Path(file).is_file()


def test_a_page_of_the_book_brings_the_folder_that_it_needs(mine):
    with PieceWatcher(mine, chapter(3)) as watcher:
        assert watcher.piece.is_file()
    assert OwnFiles.of_case(find_exercise("zombie"), mine).repair.is_file()


def test_the_lesson_that_the_next_step_names_is_there_with_its_case(mine):
    mine.go_to(Stop(4, Step.LEARN))
    lesson = Path(re.search(r"read (\S+),", kvlab("progress").output)[1])
    assert lesson == Path("chapters/04_replication/lesson.md")
    letters = re.findall(r"\((\S+/letter\.md)\)", lesson.read_text())
    assert letters
    assert all((lesson.parent / letter).is_file() for letter in letters)


def test_next_step_names_our_lesson_if_the_workspace_cant_get_it(mine):
    mine.go_to(Stop(4, Step.LEARN))
    Path("chapters/04_replication").write_text("a file is in the way")
    assert str(chapter(4).file("lesson.md")) in kvlab("progress").output


def test_a_later_step_of_the_database_never_arrives_as_our_starter(mine):
    with pytest.raises(UserError, match="kvlab watch mydb-2"):
        mine.piece(mydb(2))


def test_an_update_adds_no_folder(mine):
    assert mine.update().added == []
    assert folders(mine) == FIRST


@pytest.mark.parametrize("options", ["", "--build pieces", "--from work.zip"])
def test_init_writes_all_exercises_and_none_counts_as_begun(mine, options):
    with zipfile.ZipFile("work.zip", "w") as packed:
        packed.writestr("kvlab.txt", "")
    kvlab(f"init ../full {options}")
    kvlab(f"init ../small --small {options}")
    full, small = workspace.find(Path("../full")), workspace.find(Path("../small"))
    assert {"chapters/10_leader", "cases/two-owners", "projects/too-big"} <= folders(full)
    assert "projects/too-big" not in folders(small)
    assert full.progress().keys() == small.progress().keys()
    assert full.update().added == []


def test_small_and_from_are_only_for_a_new_workspace(mine):
    assert "--small" in kvlab("init --update --small .").stderr
    assert "--from" in kvlab("init --update --from work.zip .").stderr
    assert kvlab("init --small ../new").exit_code == kvlab("init --update ../new").exit_code == 0
    assert folders(workspace.find(Path("../new"))) == FIRST


def test_a_reader_who_writes_the_pieces_gets_all_chapters(mine, tmp_path):
    every = {of.place for of in chapters().values()}
    kvlab(f"init {tmp_path / 'pieces'} --small --build pieces")
    assert every <= folders(workspace.find(tmp_path / "pieces"))
    assert not (tmp_path / "pieces" / "mydb").exists()
    kvlab("progress --build pieces")
    assert every <= folders(mine)


def test_the_readme_of_a_template_stays_the_only_one(tmp_path):
    (tmp_path / ".git").mkdir()
    (tmp_path / "Readme.txt").write_text("Week 1")
    workspace.begin(tmp_path)
    assert [path.name for path in tmp_path.glob("R*")] == ["Readme.txt"]


def test_an_import_keeps_the_readers_readme_and_tests_and_completes_its_folders(tmp_path):
    own = {
        "README.md": "Ann's notes",
        "mydb/mydb-1/test_mydb_1.py": "def test_mine(): pass\n",
        "chapters/03_ring/ring.py": "ring = 1\n",
    }
    with zipfile.ZipFile(tmp_path / "work.zip", "w") as packed:
        for name, text in (own | {"kvlab.txt": ""}).items():
            packed.writestr(name, text)
    mine = unpack(tmp_path / "work.zip", tmp_path / "kv")
    assert {name: (mine.folder / name).read_text() for name in own} == own
    assert folders(mine) == FIRST | {"chapters/03_ring", "cases/moving-day"}
    assert (mine.folder / "chapters/03_ring/lesson.md").is_file()
