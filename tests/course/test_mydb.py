"""The reader's own database in a workspace: the track, the file that a chapter begins with, the commands."""

import json
import os
import re
import subprocess
import sys
import zipfile
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.cli.progress.choose_track import ask_once
from kvlab.cli.progress.find_workspace import offer_a_workspace
from kvlab.cli.terminal import keyboard
from kvlab.course import workspace
from kvlab.course.chapters import chapter
from kvlab.course.curriculum import FINALE, Step, Stop, Track, track_of
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import current_exercise, starting_file, user_state
from kvlab.course.progress.file import done_in
from kvlab.course.workspace_zip import unpack
from kvlab.errors import UserError
from kvlab.lab.progress.reader_progress import Reader

OURS = mydb(1).solution_file.read_text()
WITHOUT_A_LIMIT = """import kvlab

class Mine(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value

    async def get(self, key):
        return self.store.get(key)
"""


@pytest.fixture
def mine(tmp_path, monkeypatch):
    made = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(made.folder)
    return made


def kvlab(line):
    return " ".join(CliRunner().invoke(main, line.split()).output.split())


def write(mine, of, code, *, passes=False):
    """Save this code, later than all other files."""
    starting_file.begin(mine, of)
    for file in (*mine.folder.rglob("*.py"), mine.folder / "kvlab.txt"):
        os.utime(file, ns=(file.stat().st_mtime_ns - 10**9,) * 2)
    mine.piece(of).write_text(code)
    if passes:
        mine.note_checked(of, mine.version(of), True)


def begun_with(mine, number):
    starting_file.begin(mine, mydb(number))
    return mine.piece(mydb(number)).read_text()


@pytest.mark.long
def test_new_reader_gets_no_file_of_ours_and_hears_of_no_pieces(mine):
    mine.update()
    assert [path.name for path in (mine.folder / "mydb").iterdir()] == ["mydb-1"]
    assert "piece" not in kvlab("progress")
    assert current_exercise.chosen(mine, None).key == "mydb-1"


@pytest.mark.long
def test_piece_that_you_try_changes_neither_your_track_nor_your_place(mine):
    write(mine, mydb(1), "mine = 1\n")
    mine.note_checked(mydb(1), "", False)
    write(mine, chapter(3), "ROOM = 3\n")
    assert (mine.track(), Reader(mine).way().on) == (Track.MYDB, Stop(1, Step.BUILD))
    assert current_exercise.chosen(mine, None).key == 3
    write(mine, mydb(1), "again = 1\n")
    assert current_exercise.chosen(mine, None).key == "mydb-1"


@pytest.mark.long
def test_reader_of_the_pieces_is_told_how_to_choose_until_they_have(mine):
    write(mine, chapter(3), "ROOM = 3\n")
    begun_with(mine, 3)
    assert all(words in kvlab("progress") for words in ("--build mydb", "kvlab watch 3"))
    assert "--build" not in kvlab("progress --build pieces")
    assert "kvlab watch mydb-3" in kvlab("progress --build mydb")
    assert current_exercise.chosen(mine, None).key == "mydb-3"


@pytest.mark.long
@pytest.mark.parametrize(("key", "track"), [("1", Track.MYDB), ("2", Track.PIECES), ("q", Track.UNDECIDED)])
def test_only_a_terminal_asks_for_the_track_and_only_once(mine, monkeypatch, capsys, key, track):
    mine.note(1, "build")
    assert ask_once(mine)
    assert "--build mydb" in capsys.readouterr().err
    keys = iter(["\n", key])
    monkeypatch.setattr(keyboard, "pressed", lambda _: next(keys))
    for stream in (sys.stdin, sys.stdout):
        monkeypatch.setattr(stream, "isatty", lambda: True)
    assert (ask_once(mine), mine.track()) == (key != "q", track)
    assert key == "q" or ask_once(mine)


@pytest.mark.long
def test_teacher_chooses_the_pieces_for_a_new_workspace(tmp_path):
    Reader(None).note(1, "break")
    assert "kvlab watch 1 " in kvlab(f"init {tmp_path / 'kv'} --build pieces")
    assert "\nformat 5\n" in (tmp_path / "kv" / "kvlab.txt").read_text()


def test_merge_keeps_the_newest_track_and_all_tips():
    one, other = (
        "build with pieces time=2\nmydb-1 hint a=2 b=1\n",
        "build with mydb time=1\nmydb-1 hint a=1\n",
    )
    for noted in (done_in(one + other), done_in(other + one)):
        assert (track_of(noted), noted["mydb-1", "hint"]) == (Track.PIECES, "a=2 b=1")
    with pytest.raises(UserError, match="line 1: expected `build with mydb`"):
        done_in("build with undecided")


@pytest.mark.long
@pytest.mark.parametrize("passes", [True, False])
def test_chapter_begins_with_your_file_and_says_if_it_has_not_passed(mine, passes):
    write(mine, mydb(1), "mine = 1\n", passes=passes)
    assert current_exercise.chosen(mine, None).key == ("mydb-2" if passes else "mydb-1")
    assert begun_with(mine, 2) == "mine = 1\n"
    said = starting_file.origin(mine, mydb(2))
    assert ("your mydb_1.py" in said, "hasn't passed" in said) == (True, not passes)
    assert begun_with(mine, 3) == mydb(3).starter_text, "an unchanged copy is no file of yours"
    assert "of our mydb_2.py, because" in starting_file.origin(mine, mydb(3))
    assert Reader(mine).way().here == Stop(1, Step.BUILD)


@pytest.mark.long
def test_copy_that_you_only_looked_at_follows_your_file_once_that_passes(mine):
    assert begun_with(mine, 2) == OURS
    write(mine, mydb(1), "half = 1\n")
    assert begun_with(mine, 2) == OURS
    write(mine, mydb(1), "whole = 1\n", passes=True)
    assert begun_with(mine, 2) == "whole = 1\n"
    assert not starting_file.begin(mine, mydb(2))


@pytest.mark.long
@pytest.mark.parametrize("how", ["changed", "passed", "chosen"])
def test_file_that_you_have_made_yours_stays(mine, how):
    code = "two = 1\n" if how == "changed" else OURS
    write(mine, mydb(2), code, passes=how == "passed")
    if how == "chosen":
        assert "as you chose" in kvlab("reset mydb-2 --ours")
    write(mine, mydb(1), "one = 1\n", passes=True)
    mine.update()
    assert begun_with(mine, 2) == code


@pytest.mark.long
def test_reset_takes_your_file_or_ours_and_keeps_each_old_one(mine):
    write(mine, mydb(1), "one = 1\n")
    write(mine, mydb(2), "two = 1\n")
    assert "`kvlab reset mydb-2 --ours`" in kvlab("reset mydb-2")
    assert "`kvlab reset mydb-2`" in kvlab("reset mydb-2 --ours")
    files = sorted(mine.chapter_folder(mydb(2)).glob("mydb_2.*"))
    assert [file.read_text() for file in files] == ["two = 1\n", "one = 1\n", OURS]
    assert "--ours is for" in kvlab("reset 2 --ours")


def test_of_several_windows_only_one_makes_the_file(mine):
    with ThreadPoolExecutor() as windows:
        assert sum(windows.map(lambda _: starting_file.begin(mine, mydb(2)), range(4))) == 1


def test_file_from_a_zip_gets_its_task_and_is_carried_on(tmp_path):
    with zipfile.ZipFile(tmp_path / "work.zip", "w") as packed:
        packed.writestr("kvlab.txt", "")
        packed.writestr("mydb/mydb-1/mydb_1.py", "one = 1\n")
    moved = unpack(tmp_path / "work.zip", tmp_path / "new")
    assert moved.piece(mydb(1)).with_name("letter.md").is_file()
    assert (begun_with(moved, 1), begun_with(moved, 2)) == ("one = 1\n", "one = 1\n")


@pytest.mark.long
def test_progress_reports_mydb_apart_from_the_pieces_and_leads_to_the_finale(mine):
    write(mine, mydb(9), "nine = 1\n", passes=True)
    mine.go_to(FINALE)
    report = json.loads(kvlab("progress --json"))
    assert (report["mydb"]["mydb-9"]["build"], report["chapters"]["9"]["build"]) == (True, False)
    assert "Next: Finale (After chapter 9): kvlab fuzz mydb-9" in kvlab("progress")
    write(mine, mydb(9), "changed = 1\n")
    assert "Check it again: `kvlab check mydb-9`" in kvlab("progress")


@pytest.mark.processes
def test_commands_lead_from_the_empty_class_to_a_pass(mine):
    first, _, _, fourth, *_ = mydb(1).milestones
    said = kvlab("hint")
    assert all(words in said for words in ("an empty class", first.rule, "Tip 1 of"))
    assert "doesn't pass yet" in kvlab("solution mydb-1")
    assert "milestone 1 of 9 is next" in kvlab("check")
    write(mine, mydb(1), WITHOUT_A_LIMIT)
    watched = subprocess.run(
        [sys.executable, "-m", "kvlab", "watch"], input="w\ne\nt\nh\nh\nq\n", text=True, capture_output=True
    )
    task, report = watched.stdout.split("milestone 4 of 9 fails")
    assert ("w: why" in task, "e: example" in report, "They save d." in report) == (True, True, True)
    assert all(words in watched.stdout for words in ("fine print", "Tip 1 of", "Tip 2 of"))
    assert mine.noted()["mydb-1", "hint"] == f"{first.name}=1 {fourth.name}=2"
    write(mine, mydb(1), OURS)
    said = kvlab("check")
    commands = re.findall(r"kvlab \w+ \S+", said.partition("Is it homework?")[2])
    assert commands == ["kvlab watch stale-cache", "kvlab predict 2"]  # we advise to skip this case
    assert kvlab("solution mydb-1") == " ".join(OURS.split())


@pytest.mark.processes
def test_pass_is_noted_even_if_the_pipe_is_closed(mine, monkeypatch):
    write(mine, mydb(1), OURS)
    monkeypatch.setattr("kvlab.cli.check.show_lines", Mock(side_effect=BrokenPipeError))
    kvlab("check mydb-1")
    assert ("mydb-1", "build") in mine.noted()


def test_file_that_reset_has_made_also_settles_your_track(mine):
    kvlab("reset mydb-2")
    mine.note(2, "hint", "1")
    assert mine.track() is Track.MYDB


@pytest.mark.long
def test_last_step_comes_with_the_shop_and_never_overwrites_it(mine):
    begun_with(mine, 9)
    shop = mine.piece(mydb(9)).with_name("shop.py")
    assert "import redis" in shop.read_text()
    shop.write_text("mine")
    starting_file.reset(mine, mydb(9))
    mine.update()
    assert shop.read_text() == "mine"


@pytest.mark.parametrize(("is_a_terminal", "agrees"), [(True, True), (True, False), (False, True)])
def test_watch_makes_a_small_workspace_only_if_a_newcomer_agrees(
    is_a_terminal, agrees, tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr(sys.stdin, "isatty", lambda: is_a_terminal)
    monkeypatch.setattr("click.confirm", lambda *_, **__: agrees)
    offer_a_workspace()
    is_made = is_a_terminal and agrees
    assert [path.name for path in tmp_path.glob("kv/chapters/*")] == (["01_hashmap"] if is_made else [])
    assert (user_state.reader_workspace() is not None) == is_made
