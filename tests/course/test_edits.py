"""Only a change of code counts as work. The time of a file, its layout and its comments don't."""

import os
import re
import shutil
import tarfile
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.chapters import chapter
from kvlab.course.curriculum import Step, Stop, Track, place
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import current_exercise, starting_file
from kvlab.course.progress.edits import EDITS
from kvlab.course.workspace_zip import unpack
from kvlab.grade.similarity import is_begun
from tests.helpers.archives import AS_DATA

pytestmark = pytest.mark.long

COMMENT = "# Ask Ben about this.\n"


@pytest.fixture
def mine(tmp_path, monkeypatch):
    made = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(made.folder)
    return made


def add(mine, of, text="ROOM = 3\n", *, saved_s=None):
    starting_file.begin(mine, of)
    mine.piece(of).write_text(mine.piece(of).read_text() + text)
    if saved_s is not None:
        os.utime(mine.piece(of), (saved_s, saved_s))


def check(mine, of, *, passes):
    mine.note_checked(of, mine.version(of), passes)


def here(mine):
    return place(mine.progress())


def released_workspace(commit, folder):
    with tarfile.open(Path(__file__).parents[1] / "released" / f"workspace-{commit}.txz") as archive:
        archive.extractall(folder, **AS_DATA)
    return workspace.Workspace(folder / "kv")


def test_new_code_moves_the_place_however_old_its_file_is(mine):
    mine.go_to(Stop(5, Step.BREAK))
    add(mine, chapter(3), COMMENT)
    assert (here(mine), mine.begun()) == (Stop(5, Step.BREAK), {})
    add(mine, chapter(3), saved_s=0)
    assert here(mine) == Stop(3, Step.BUILD)


def test_skipped_code_moves_the_place_again_only_with_its_next_change(mine):
    add(mine, mydb(2))
    mine.go_to(Stop(3, Step.LEARN))
    add(mine, mydb(2), COMMENT, saved_s=2**32)
    assert here(mine) == Stop(3, Step.LEARN)
    add(mine, mydb(2))
    assert here(mine) == Stop(2, Step.BUILD)


def test_of_two_new_edits_the_later_step_is_the_place_unless_you_check_the_other(mine):
    mine.go_to(Stop(1, Step.LEARN))
    add(mine, find_exercise("stale-cache"), saved_s=2)
    add(mine, chapter(5), saved_s=1)
    assert here(mine) == Stop(5, Step.BUILD)
    check(mine, find_exercise("stale-cache"), passes=False)
    assert here(mine) == Stop(1, Step.REPAIR)


def test_commands_stay_with_the_code_that_you_changed_last(mine):
    mine.choose_track(Track.PIECES)
    card = find_exercise("gift-card")
    for of in (card, chapter(5), chapter(3)):
        add(mine, of)
        check(mine, of, passes=False)
    for of in (card, chapter(5)):
        add(mine, of, COMMENT, saved_s=2**32)
    assert (current_exercise.chosen(mine, None).key, current_exercise.current(mine)) == (3, 3)
    add(mine, card)
    assert current_exercise.chosen(mine, None) == card


def test_record_with_a_merge_conflict_has_the_code_of_both_sides(mine):
    sides = []
    for number in (2, 3):
        before = Path(EDITS).read_text()
        add(mine, chapter(number))
        mine.go_to(Stop(5, Step.BREAK))
        sides.append("".join(set(Path(EDITS).read_text().splitlines(True)) - set(before.splitlines(True))))
    Path(EDITS).write_text("<<<<<<< HEAD\n{}=======\n{}\n>>>>>>> laptop\n".format(*sides))
    assert here(mine) == Stop(5, Step.BREAK)


def test_zip_keeps_both_the_skipped_code_and_the_new_one_apart(mine, tmp_path):
    add(mine, chapter(7))
    mine.go_to(Stop(1, Step.LEARN))
    add(mine, chapter(3))
    packed = shutil.make_archive(str(tmp_path / "work"), "zip", mine.folder)
    assert here(unpack(Path(packed), tmp_path / "new")) == Stop(3, Step.BUILD)


@pytest.mark.parametrize("note", ["", COMMENT])
def test_early_copy_in_another_layout_gets_your_finished_code_and_keeps_your_comments(mine, note):
    add(mine, mydb(1))
    add(mine, mydb(2), note)
    early = mine.piece(mydb(2)).read_text()
    assert not mine.has_begun(mydb(2))
    add(mine, mydb(1), "DONE = True\n")
    check(mine, mydb(1), passes=True)
    assert starting_file.begin(mine, mydb(2))
    assert "DONE" in mine.piece(mydb(2)).read_text()
    assert Path("mydb/mydb-2/mydb_2.1.bak").read_text() == early
    assert ("is now mydb_2.1.bak" in starting_file.origin(mine, mydb(2))) == bool(note)
    add(mine, mydb(1), COMMENT)
    assert not starting_file.begin(mine, mydb(2))


def test_update_leaves_your_comments_in_a_starter_of_today(mine):
    add(mine, chapter(3), COMMENT)
    tests = Path("chapters/03_ring/test_ring.py")
    tests.write_text(tests.read_text().replace('"', "'"))
    done = mine.update()
    assert (done.renewed, done.backups, tests.resolve() in done.kept) == ([], [], False)
    assert mine.piece(chapter(3)).read_text().endswith(COMMENT)


# -- workspaces of earlier versions ----------------------------------------------------------------


@pytest.mark.parametrize(("commit", "number"), [("2070343", 8), ("61bfbb8", 3)], ids=["code", "docstrings"])
def test_old_starter_with_a_comment_is_no_work_and_is_renewed_with_a_backup(tmp_path, commit, number):
    mine, of = released_workspace(commit, tmp_path), chapter(number)
    add(mine, of, COMMENT)
    before = mine.piece(of).read_bytes()
    assert (mine.has_begun(of), is_begun(before, of)) == (False, False)
    said = CliRunner().invoke(main, ["init", "--update", str(mine.folder)]).output
    assert f"{of.module}.1.bak" in said
    assert mine.piece(of).read_text() == of.starter_text
    assert mine.piece(of).with_suffix(".1.bak").read_bytes() == before


def test_formatted_lesson_is_renewed_only_if_it_is_old_and_a_test_with_a_comment_never(mine, tmp_path):
    old = released_workspace("bb8ca54e", tmp_path / "old")
    tests = old.folder / "mydb/mydb-5/test_mydb_5.py"
    tests.write_text(commented := tests.read_text() + COMMENT)
    older = released_workspace("2070343", tmp_path / "older")
    for one, backups in ((mine, []), (older, ["lesson.1.bak"])):
        lesson = one.existing_folder(chapter(3)) / "lesson.md"
        lesson.write_text(lesson.read_text().replace('"', "'").replace("\n\n", "\n\n\n"))
        done = one.update()
        assert ([file.name for file in done.backups], lesson in done.kept) == (backups, False)
    assert tests in old.update().kept
    assert tests.read_text() == commented


def test_old_passes_and_copies_outlast_a_formatter_after_the_first_note(tmp_path):
    mine = released_workspace("bb8ca54e", tmp_path)

    def state():
        return list(mine.done()), here(mine), [mine.has_begun(mydb(number)) for number in (1, 2, 5)]

    mine.note(1, "measure")
    before = state()
    assert ("mydb-1", "build") in mine.done()
    for file in mine.folder.rglob("*.py"):
        file.write_text(COMMENT + file.read_text())
    assert state() == before
    assert f"{EDITS} merge=union" in (mine.folder / ".gitattributes").read_text()


@pytest.mark.parametrize("key", [1, "huge.toml"])
def test_old_pass_outlives_a_formatter_after_an_update(mine, key):
    assert CliRunner().invoke(main, "new huge.toml --from too-big").exit_code == 0
    mine.reset(of := find_exercise(key))
    check(mine, of, passes=True)
    Path("kvlab.txt").write_text(re.sub(r" code=\w+", "", Path("kvlab.txt").read_text()))
    mine.update()
    mine.piece(of).write_text(COMMENT + mine.piece(of).read_text())
    assert (of.key, "build") in mine.done()


def test_old_pass_of_other_code_stays_outdated(mine):
    check(mine, chapter(1), passes=True)
    Path("kvlab.txt").write_text(re.sub(r" code=\w+", "", Path("kvlab.txt").read_text()))
    add(mine, chapter(1))
    mine.note(1, "measure")
    assert mine.changed() == [1]


@pytest.mark.parametrize(("later_s", "stop"), [(1, Stop(5, Step.BREAK)), (60, Stop(3, Step.BUILD))])
def test_workspace_without_a_record_keeps_its_place_and_gets_one(mine, later_s, stop):
    mine.go_to(Stop(5, Step.BREAK))
    Path(EDITS).unlink()
    add(mine, chapter(3), saved_s=Path("kvlab.txt").stat().st_mtime + later_s)
    assert here(mine) == stop
    mine.update()
    os.utime("kvlab.txt", (0, 0) if later_s == 1 else (2**32, 2**32))
    assert here(mine) == stop
