"""A reader's work lasts a term: one record of it, one place, and two computers that share it through git."""

import json
import os
import shlex
import shutil
import subprocess
import sys
import zipfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import chdir, contextmanager
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import paste, workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.chapters import chapter
from kvlab.course.curriculum import Step, Stop
from kvlab.course.progress import current_exercise, user_state
from kvlab.course.progress.edits import EDITS
from kvlab.lab.book.pages.create_workspace import make_or_use
from kvlab.lab.progress.reader_progress import Reader
from tests.lab.game.playing import digits

WIN = "kill n1\n"


@pytest.fixture(autouse=True)
def _in_an_empty_home(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def mine(tmp_path, monkeypatch):
    kvlab("init kv")
    monkeypatch.chdir("kv")
    return workspace.find()


def kvlab(line, typed=""):
    result = CliRunner().invoke(main, shlex.split(line), input=typed, catch_exceptions=False)
    assert result.exit_code == 0, result.output
    return result


def git(line):
    author = ["-c", "user.name=Ann", "-c", "user.email=ann@example.org", "-c", "init.defaultBranch=main"]
    subprocess.run(["git", *author, *line.split()], check=True)


def commit():
    git("add -A")
    git("commit -qm work")


def win(number):
    return kvlab(f"break {number} --play", "\n".join([*digits(number), ""])).stdout


def next_step():
    return "{chapter} {step}".format(**json.loads(kvlab("progress --json").stdout)["next"])


def done(word):
    chapters = json.loads(kvlab("progress --json").stdout)["chapters"]
    return [int(number) for number, steps in chapters.items() if steps[word]]


def write(number, *, solves=False):
    mine, of = user_state.reader_workspace(), chapter(number)
    for file in mine.begun().values():  # the clock of files is coarse
        os.utime(file, ns=(file.stat().st_mtime_ns - 10**9,) * 2)
    piece = mine.piece(of)
    piece.write_text(of.file("solution.py").read_text() if solves else piece.read_text() + "ROOM = 3\n")


def passes(mine, number):
    mine.note_checked(chapter(number), mine.version(chapter(number)), True)


@contextmanager
def on_the_laptop():
    with pytest.MonkeyPatch.context() as patch, chdir(Path.home() / "laptop"):
        patch.setenv("XDG_STATE_HOME", str(Path.home() / "laptop-state"))
        yield


def run_formatters(folder):
    ruff = [sys.executable, "-m", "ruff"]
    options = ["--quiet", "--no-cache", "--config", "format.quote-style='single'", folder]
    subprocess.run([*ruff, "check", "--select", "I,F401", "--fix-only", *options], check=True)
    subprocess.run([*ruff, "format", *options], check=True)


def save_as_on_windows(folder):
    for file in Path(folder).rglob("*"):
        if file.suffix == ".py" or file.name in ("kvlab.txt", EDITS):
            file.write_text(file.read_text(encoding="utf-8-sig"), encoding="utf-8-sig", newline="\r\n")


def restore_from_a_backup(folder):
    """Give the files new times: the progress is the oldest, and then come the last chapters."""
    files = [Path(folder, "kvlab.txt"), *sorted(Path(folder).rglob("*.py"), reverse=True)]
    for hour, file in enumerate(files):
        os.utime(file, (3600 * hour,) * 2)


TOOLS = (restore_from_a_backup, run_formatters, save_as_on_windows)


@pytest.mark.processes
def test_term_loses_nothing_and_the_place_is_right_each_time():
    win(1)
    kvlab("init ann")
    assert (done("break"), next_step()) == ([1], "1 build")
    write(1, solves=True)
    kvlab("check")
    assert next_step() == "1 repair"
    write(2)
    Reader(user_state.reader_workspace()).go_to(Stop(3, Step.LEARN))  # Ann is stuck, and skips it
    restore_from_a_backup("ann")
    assert next_step() == "3 learn"
    write(3)
    assert next_step() == "3 build"

    assert "kvlab watch 3" in kvlab("check 1").stdout
    assert "kvlab watch 3" in win(10)
    assert next_step() == "3 build"

    with chdir("ann"):
        git("init -q")
        commit()
    git("clone -q ann laptop")
    with on_the_laptop():
        assert next_step() == "3 build"
        write(3, solves=True)
        kvlab("check")
        write(4)
        kvlab("hint")
        commit()
    win(2)
    kvlab("hint 5")
    assert next_step() == "3 build"
    with chdir("ann"):
        commit()
        git("pull -q --no-rebase --no-edit ../laptop")
    whole = ([1, 2, 10], [1, 3], "4 build")
    assert (done("break"), done("build"), next_step()) == whole

    for tool in TOOLS:
        tool("ann")
        assert (done("break"), done("build"), next_step()) == whole
        assert current_exercise.chosen(user_state.reader_workspace(), None).key == 4

    Path("ann/chapters/05_quorum/quorum.py").unlink()
    assert "new files: 1, renewed: 0" in " ".join(kvlab("init --update ann").stdout.split())
    assert (done("break"), done("build"), next_step()) == whole

    shutil.make_archive("class/ann", "zip", "ann")
    graded = json.loads(kvlab("grade class --chapter 1 --chapter 3 --seed 1 --json").stdout)
    assert [one["passed"] for one in graded["chapters"].values()] == [True, True]
    assert [one["result"] for one in graded["wins"]] == ["won"]
    kvlab("init --from class/ann.zip again")
    assert (done("break"), done("build"), next_step()) == whole
    assert [user_state.reader_workspace().hints_seen(number) for number in (4, 5)] == [1, 1]
    for number in done("break"):
        kvlab(f"break {number}")


# -- one record ------------------------------------------------------------------------------------


def from_a_zip():
    with zipfile.ZipFile("work.zip", "w") as packed:
        packed.writestr("kvlab.txt", "2 predict 4/5\n")
    kvlab("init --from work.zip kv")


def as_a_clone(command):
    with chdir(workspace.begin(Path("kv")).folder):
        kvlab(command)


WAYS = {
    "init": lambda: kvlab("init kv"),
    "zip": from_a_zip,
    "book": lambda: Reader(None).move_into(make_or_use("kv")),
    "update": lambda: as_a_clone("init --update ."),
    "clone": lambda: as_a_clone("progress"),
}


@pytest.mark.long
@pytest.mark.parametrize("way", WAYS)
def test_each_way_to_a_workspace_remembers_it_and_brings_the_wins(way, tmp_path):
    open_book = Reader(None)
    open_book.save_win(chapter(1), WIN)
    WAYS[way]()
    assert user_state.reader_workspace() == workspace.Workspace(tmp_path / "kv")
    assert Path("kv/chapters/01_hashmap/break.scenario").read_text() == WIN
    open_book.save_win(chapter(3), WIN)
    assert Path("kv/chapters/03_ring/break.scenario").read_text() == WIN
    assert (done("break"), user_state.bookmark().wins) == ([1, 3], {})


@pytest.mark.long
def test_stranded_win_replaces_neither_a_win_in_the_folder_nor_the_place(mine):
    Reader(mine).save_win(chapter(1), WIN)
    mine.note(4, "at", "build")
    notes = ["1 break break.scenario", "2 at break", "2 break break.scenario", "9 learn"]
    user_state.save(user_state.Bookmark(notes=notes, wins={"1": "other", "2": WIN}))
    assert (done("break"), next_step()) == ([1, 2], "4 build")
    folder = Path("chapters/01_hashmap")
    assert [(folder / name).read_text() for name in ("break.scenario", "break.1.bak")] == [WIN, "other"]


@pytest.mark.long
def test_visit_to_another_workspace_leaves_yours_remembered(mine):
    with chdir(workspace.begin(Path("../ben")).folder):
        assert json.loads(kvlab("progress --json").stdout)["folder"].endswith("ben")
    assert user_state.bookmark().folder == str(mine.folder)
    assert "kvlab init --update " in kvlab("init ../new").stdout


@pytest.mark.long
def test_two_windows_without_a_folder_keep_all_wins():
    with ThreadPoolExecutor(2) as windows:
        list(windows.map(user_state.save, [user_state.Bookmark(wins={str(key): WIN}) for key in range(100)]))
    assert len(user_state.bookmark().wins) == 100


@pytest.mark.long
def test_guesses_without_a_folder_count():
    kvlab("predict 5 --answers 1,3,1,3,1")
    kvlab("init kv")
    assert done("predict") == [5]


def test_win_that_cannot_be_stored_is_not_called_kept(tmp_path, monkeypatch):
    (tmp_path / "file").touch()
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "file"))
    assert "isn't saved" in Reader(None).save_win(chapter(1), WIN)


@pytest.mark.long
def test_suggested_commands_work_outside_the_workspace(tmp_path):
    lesson_run = "run chapters/01_hashmap/demo.scenario --world sim"
    kvlab(lesson_run)
    said = kvlab("init 'Ida Berg/kv'").stdout
    assert "cd 'Ida Berg/kv'\n" in said
    assert "read 'Ida Berg/kv/chapters/01_hashmap/lesson.md'" in kvlab("progress").stdout
    assert "Ida Berg/kv" in kvlab("reset 1").stderr
    write(1, solves=True)
    kvlab(f"{lesson_run} --mine")
    kvlab("lab cases/stale-cache/stale_cache.py --plain --world sim", "quit\n")
    exec("paste.names(1)", names := {"paste": paste})
    assert "Store" in names


@pytest.mark.long
def test_win_of_another_person_is_not_your_progress():
    kvlab("init kv")
    shutil.copy(chapter(1).file("break_solution.scenario"), "break.scenario")
    kvlab("break 1 break.scenario --json")  # as `kvlab grade` judges it
    assert done("break") == []


# -- the place -------------------------------------------------------------------------------------


@pytest.mark.long
def test_code_that_has_passed_moves_no_place_when_you_change_and_check_it(mine):
    for number in (1, 5):
        write(number)
        passes(mine, number)
    write(3)
    for number in (1, 5):
        write(number)
        assert next_step() == "3 build"
        passes(mine, number)
        assert next_step() == "3 build"
        assert "kvlab hint 3" in kvlab("hint").stdout


@pytest.mark.long
def test_repair_that_follows_a_first_win_holds_the_place(mine):
    mine.note("zombie", "break")
    mine.piece(find_exercise("zombie")).write_text("ROOM = 3\n")
    mine.note(10, "break")
    assert Reader(mine).way().here == Stop(9, Step.REPAIR)


def test_visit_moves_the_place_only_before_any_work_or_inside_its_chapter():
    you = Reader(None)
    for stop in (Stop(9, Step.LEARN), Stop(4, Step.LEARN)):
        you.visit(stop)
        assert you.way().here == stop
    you.note(4, "learn")
    you.visit(Stop(4, Step.BUILD))
    for stop in (Stop(1, Step.LEARN), Stop(4, Step.LEARN), Stop(10, Step.BREAK)):
        you.visit(stop)
        assert you.way().here == Stop(4, Step.BUILD)
    you.go_to(Stop(1, Step.LEARN))
    assert you.way().here == Stop(1, Step.LEARN)


# -- two computers ---------------------------------------------------------------------------------


@pytest.mark.processes
@pytest.mark.parametrize("how", ["--no-rebase", "--rebase"])
def test_git_keeps_the_progress_of_both_and_the_newer_place(mine, how):
    for name in (".gitattributes", ".gitignore"):  # a workspace of an earlier version
        Path(name).write_text("# mine")
    kvlab("init --update .")
    assert Path(".gitignore").read_text().startswith("# mine\n")
    git("init -q")
    commit()
    git("clone -q . ../laptop")
    with on_the_laptop():
        Reader(workspace.find()).go_to(Stop(6, Step.LEARN))
        workspace.find().note(2, "hint", "3")
        commit()
    Reader(mine).go_to(Stop(2, Step.BUILD))
    mine.note(2, "hint", "1")
    commit()
    git(f"pull -q {how} --no-edit ../laptop")
    assert (mine.hints_seen(2), next_step()) == (3, "2 build")


@pytest.mark.long
def test_file_with_conflict_markers_is_read_whole_and_loses_them(mine):
    write(1)
    ours = ["4 hint 2", f"1 build file={mine.version(chapter(1))}", "4 at build  # Monday"]
    theirs = ["4 hint 1", "1 build file=older", "5 break break.scenario"]
    lines = ["<<<<<<< HEAD", *ours, "||||||| base", "2 at learn", "=======", *theirs, ">>>>>>> laptop"]
    Path("kvlab.txt").write_text("\r\n".join(lines))
    for _ in range(2):
        assert (mine.hints_seen(4), done("build"), done("break"), next_step()) == (2, [1], [5], "4 build")
        mine.note(3, "measure")
    assert Path("kvlab.txt").read_text().splitlines() == [*ours, *theirs, "3 measure"]


@pytest.mark.long
def test_failed_check_on_one_computer_outweighs_a_pass_on_the_other(mine):
    Path("kvlab.txt").write_text(f"1 build file=another\n1 build file={mine.version(chapter(1))}\n")
    assert done("build") == []


@pytest.mark.long
def test_empty_repository_can_become_a_workspace():
    Path("kv/.git").mkdir(parents=True)
    kvlab("init kv")
    assert next_step() == "1 learn"


@pytest.mark.processes(sometimes=True)  # git, in a clone
@pytest.mark.parametrize("options", ["", "--from work.zip"])
def test_repository_from_a_class_template_becomes_a_workspace_and_keeps_its_files(options):
    kvlab("grade --autograder github --chapter mydb-1 --out hw")
    for name in ("README.md", "LICENSE", ".gitignore"):
        Path("hw", name).write_text("teacher\n")
    before = {file: file.read_bytes() for file in Path("hw").rglob("*") if file.is_file()}
    with zipfile.ZipFile("work.zip", "w") as packed:
        for name in ("kvlab.txt", "README.md", ".gitignore"):
            packed.writestr(name, "# student\n")
    kvlab(f"init hw {options}")
    assert next_step() == "1 learn"
    assert all(file.read_bytes().startswith(data) for file, data in before.items())
    rules = Path("hw/.gitignore").read_text().splitlines()
    assert ("/failures/" in rules, "# student" in rules) == (True, bool(options))


@pytest.mark.parametrize("names", [("README.md",), (".git", "thesis.txt")])
def test_folder_with_other_work_is_no_template(names):
    for name in names:
        Path("kv", name).mkdir(parents=True)
    assert "isn't empty" in CliRunner().invoke(main, ["init", "kv"]).output
    assert {path.name for path in Path("kv").iterdir()} == set(names)
