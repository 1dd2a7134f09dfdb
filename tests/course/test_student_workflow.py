"""A reader saves, gets a verdict and goes on. Each chapter's piece also runs in a real cluster in the lab."""

from __future__ import annotations

import contextlib
import os
import pty
import re
import select
import shutil
import signal
import subprocess
import sys
import termios
import tty
import zipfile
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.curriculum import Track
from kvlab.course.mydb.step import mydb
from kvlab.course.pieces import loader
from kvlab.course.workspace import Workspace
from tests.projects.alone import ALONE
from tests.resp.port import wait_until

CHAPTERS = loader.chapters()
ROOT = Path(__file__).parents[2]
LIMIT_S = 60.0
NEEDED_TO_START = (1, 3, 7)
"""The chapters in which a node can't start with the starter's piece."""


@pytest.fixture
def mine(tmp_path: Path) -> Workspace:
    return workspace.begin(tmp_path / "kv")


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize("number", CHAPTERS)
def test_piece_of_each_chapter_runs_in_the_lab_on_real_processes(number: int, mine: Workspace) -> None:
    """First with the starter, which must fail, to prove that the piece is really used."""
    of = CHAPTERS[number]
    unwritten = lab(number, mine, "put k v", "get k")
    assert "is not written yet" in unwritten
    assert (f"no node can start. Write it, run `kvlab check {number}`" in unwritten) == (
        number in NEEDED_TO_START
    )
    shutil.copyfile(of.file("solution.py"), mine.piece(of))
    done = lab(number, mine, "put k v", "get k", "del k", "get k")
    assert "Ann gets v for k" in done, done
    assert "Ann gets nothing for k" in done, done
    assert "not written" not in done, done


def lab(number: int, mine: Workspace, *lines: str, options: Sequence[str] = ()) -> str:
    """Run `kvlab lab N --mine --plain` with these lines, and return what it prints."""
    few = ["--nodes", "3"] if number > 2 else []  # stages 1 and 2 have their own number
    command = ["lab", str(number), "--mine", "--plain", *few, *options]
    with contextlib.chdir(mine.folder):
        return CliRunner().invoke(main, command, input="\n".join([*lines, ""]), catch_exceptions=False).output


def run(mine: Workspace, world: str, script: str) -> tuple[int, str, str]:
    """Return the exit code and the two outputs of `kvlab run --mine`. Real nodes start as for a reader."""
    (mine.folder / "x.scenario").write_text(script)
    command = ["run", "x.scenario", "--mine", "--world", world]
    if world == "sim":
        with contextlib.chdir(mine.folder):
            result = CliRunner().invoke(main, command, catch_exceptions=False)
        return result.exit_code, result.stdout, result.stderr
    done = subprocess.run(
        [sys.executable, "-m", "kvlab", *command],
        cwd=mine.folder, capture_output=True, text=True, timeout=LIMIT_S, check=False,
    )  # fmt: skip
    return done.returncode, done.stdout, done.stderr


@pytest.mark.parametrize("world", ["sim", "process"])
def test_unwritten_function_is_not_called_a_mistake_in_the_script(world: str, mine: Workspace) -> None:
    code, _, errors = run(mine, world, "cluster stage=4 nodes=3\nexpect k at k#1 = missing\n")
    assert code == 2
    (said,) = errors.splitlines()
    assert re.fullmatch(r"kvlab run: placement.py, line \d+: preference_list is not written yet", said)


@pytest.mark.long
@pytest.mark.parametrize("world", ["sim", "process"])
def test_print_in_a_piece_is_shown_with_the_name_of_its_node(world: str, mine: Workspace) -> None:
    solution = CHAPTERS[4].file("solution.py").read_text()
    first = "    walk: list[NodeId] = []\n"
    prints = "    import sys; print('slot', type(slot)); print('oops', file=sys.stderr)\n"
    assert first in solution
    mine.piece(CHAPTERS[4]).write_text(solution.replace(first, prints + first))
    code, said, errors = run(mine, world, "cluster stage=4 nodes=3\nput k v via n2\n")
    assert code == 0, errors
    assert "n2 prints: slot <class 'int'>\n" in said
    assert "n2 prints: oops\n" in said
    assert "n2 prints: slot <class 'int'>" in lab(4, mine, "put k v via n2", options=["--world", world])


@pytest.mark.processes
def test_installed_package_has_the_whole_course(tmp_path: Path) -> None:
    """The chapters, their checks and solutions are in the wheel, so you don't need the clone."""
    subprocess.run(
        [sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", str(tmp_path / "built")],
        cwd=ROOT, check=True, capture_output=True, timeout=LIMIT_S,
    )  # fmt: skip
    with zipfile.ZipFile(next((tmp_path / "built").iterdir())) as wheel:
        wheel.extractall(tmp_path / "installed")

    def kvlab(*arguments: str, folder: Path = tmp_path) -> str:
        done = subprocess.run(
            [sys.executable, "-P", "-m", "kvlab", *arguments], cwd=folder, capture_output=True, text=True,
            timeout=LIMIT_S, check=False, env={**os.environ, "PYTHONPATH": str(tmp_path / "installed")},
        )  # fmt: skip
        assert "Traceback" not in done.stderr, done.stderr
        return done.stdout

    kvlab("init", "kv")
    mine = Workspace(tmp_path / "kv")
    assert "mydb-1: One server" in kvlab("check", folder=mine.folder)
    assert "0 of 16 checks pass" in kvlab("check", "1", folder=mine.folder)
    given_up = kvlab("solution", "1", "--give-up", folder=mine.folder)
    mine.piece(CHAPTERS[1]).write_text(given_up, encoding="utf-8")
    reports = mine.folder / "store.xml", mine.folder / "results.json"
    several = kvlab(
        "check", "1", "--junit", str(reports[0]), "--gradescope", str(reports[1]), folder=mine.folder
    )
    assert "all 16 checks pass" in several
    assert all(report.is_file() for report in reports), "one run writes both reports"


# -- watch ---------------------------------------------------------------------------------------


class Watching:
    """`kvlab watch` in a terminal."""

    def __init__(self, mine: Workspace, *words: str) -> None:
        self._terminal, its = pty.openpty()  # pty.fork isn't for a process with threads, as pytest may be
        command = [sys.executable, "-m", "kvlab", "watch", *words]
        self._process = subprocess.Popen(
            command, cwd=mine.folder, stdin=its, stdout=its, stderr=its, start_new_session=True
        )
        os.close(its)
        self._output = ""

    def press(self, key: str | bytes) -> None:
        os.write(self._terminal, key.encode() if isinstance(key, str) else key)

    def suspend_and_resume(self) -> None:
        """Do what a shell does at Ctrl-Z and fg: it leaves the terminal reading whole lines."""
        self._process.send_signal(signal.SIGSTOP)
        modes = termios.tcgetattr(self._terminal)
        modes[tty.LFLAG] |= termios.ICANON
        termios.tcsetattr(self._terminal, termios.TCSANOW, modes)
        self._process.send_signal(signal.SIGCONT)
        wait_until(lambda: not termios.tcgetattr(self._terminal)[tty.LFLAG] & termios.ICANON)

    def until(self, text: str) -> str:
        """Read up to this text. Returns what came before it, since the last call."""
        while text not in self._output:
            ready, _, _ = select.select([self._terminal], [], [], LIMIT_S)
            assert ready, f"expected {text!r}, but it printed {self._output!r}"
            self._output += os.read(self._terminal, 65536).decode()
        before, _, self._output = self._output.partition(text)
        return before

    def kill(self) -> None:
        """End it, if a test has failed before it could."""
        self._process.kill()
        self._process.wait(LIMIT_S)

    def end(self) -> int:
        with contextlib.suppress(OSError):  # on Linux, this is the end of the output
            while os.read(self._terminal, 65536):
                pass
        os.close(self._terminal)
        return self._process.wait(LIMIT_S)


@pytest.fixture
def watching(mine: Workspace) -> Iterator[Watching]:
    mine.choose_track(Track.PIECES)
    watching = Watching(mine)
    yield watching
    watching.kill()


@pytest.mark.processes
def test_watch_takes_saves_and_keys_while_a_check_or_a_trace_never_ends(mine: Workspace, monkeypatch) -> None:
    monkeypatch.setenv("TERM", "xterm")
    watching, put, hangs = Watching(mine, "mydb-1"), "self.store[key] = value", "sum(iter(int, 1))"
    try:
        watching.until("q: quit")
        mine.piece(mydb(1)).write_text(ALONE.replace(put, hangs))
        watching.until("0 of 9 milestones pass so far")
        mine.piece(mydb(1)).write_text(ALONE.replace(put, f"import sys; sys.gettrace() and {hangs}"))
        assert "milestone 1 of 9 fails" in watching.until("Looking for the lines")
        watching.press("h")
        watching.until("Tip 1 of")
        watching.press("q")
        assert watching.end() == 0
    finally:
        watching.kill()


@pytest.mark.processes
def test_saving_shows_the_verdict_and_n_opens_the_next_step(mine: Workspace, watching: Watching) -> None:
    first = watching.until("q: quit")
    assert "No check passes yet, because you haven't written anything" in " ".join(first.split())
    assert "0 of 16 checks pass" in first
    mine.piece(CHAPTERS[1]).write_text("def (\n")  # saved
    assert "can't read this" in watching.until("q: quit")
    solution = CHAPTERS[1].file("solution.py").read_text()
    mine.piece(CHAPTERS[1]).write_text(solution.replace("return item", "return None"))
    assert "a: show all failures" in watching.until("q: quit")
    watching.press("a")
    assert "chapter 1: " not in watching.until("checking store.py ..."), "you see at once that it's working"
    watching.until("q: quit")
    mine.piece(CHAPTERS[1]).write_text(solution)
    passed = watching.until("q: quit")
    assert "all 16 checks pass" in passed
    assert "n: next step   s: skip" in passed
    assert mine.built() == [1]
    watching.press("n")
    assert "Chapter 1, step 4 of 4: Repair" in watching.until("q: quit")
    watching.press("h")
    assert "Tip 1 of 3" in watching.until("q: quit")
    watching.press("q")
    assert watching.end() == 0


@pytest.mark.processes
def test_keys_of_another_alphabet_are_explained_and_other_bytes_end_nothing(watching: Watching) -> None:
    watching.until("q: quit")
    watching.press("й")
    assert "That key does nothing here" in watching.until("Latin letters")
    watching.press(b"\xe9")  # é in Latin-1
    watching.until("Latin letters")
    watching.press("H")
    assert "Tip 1 of 3" in watching.until("q: quit")
    watching.press("q")
    assert watching.end() == 0


@pytest.mark.processes
def test_keys_need_no_enter_after_ctrl_z_and_fg(watching: Watching) -> None:
    watching.until("q: quit")
    watching.suspend_and_resume()
    watching.press("q")
    assert watching.end() == 0


@pytest.mark.processes
def test_watch_waits_for_a_file_that_was_moved_away(mine: Workspace, watching: Watching) -> None:
    piece = mine.piece(CHAPTERS[1])
    away = piece.with_suffix(".away")
    watching.until("q: quit")
    piece.rename(away)
    assert "chapters/01_hashmap/store.py isn't there" in watching.until("press q")
    piece.mkdir()
    watching.press("\n")
    assert "chapters/01_hashmap/store.py isn't there" in watching.until("press q")
    piece.rmdir()
    shutil.copyfile(CHAPTERS[1].file("solution.py"), away)
    away.rename(piece)
    assert "all 16 checks pass" in watching.until("q: quit")
    watching.press("q")
    assert watching.end() == 0
