"""Commands print the same words in a terminal and in a pipe, and never split one."""

from __future__ import annotations

import fcntl
import os
import pty
import re
import struct
import subprocess
import sys
import termios
from pathlib import Path

import pytest
from rich.console import Console

from kvlab.cli.terminal.status_line import LONG_S, StatusLine
from kvlab.config import ClusterConfig
from kvlab.course import workspace
from kvlab.course.pieces import loader
from kvlab.script.parse import Line, parse_line
from kvlab.world.sim import SimWorld
from tests.helpers.forked import ForkedCommand

COLUMNS = 76
WRONG = "cluster stage=5 nodes=5 n=3 r=2 w=2\nput cart:42 milk via cart:42#out\nexpect get cart:42 = honey\n"


def kvlab(folder: Path, *words: str, terminal: bool) -> str:
    """Run a command in this folder, in a terminal or a pipe, and return its output."""
    env = {**os.environ, "HOME": str(folder), "NO_COLOR": "1", "TERM": "xterm"}
    env.pop("COLUMNS", None)
    ours, theirs = pty.openpty() if terminal else os.pipe()
    if terminal:
        fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, COLUMNS, 0, 0))
    with Path(os.devnull).open() as nothing:
        command = ForkedCommand(words, folder, env, theirs if terminal else nothing.fileno(), theirs)
    os.close(theirs)
    read = b""
    while chunk := _read(ours):
        read += chunk
    command.wait()
    os.close(ours)
    return re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", read.decode().replace("\r\n", "\n"))


def _read(fd: int) -> bytes:
    try:
        return os.read(fd, 4096)
    except OSError:  # EIO: the command has closed its end
        return b""


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    mine = workspace.begin(tmp_path / "kv")
    mine.add_chapters()  # only a first command would say that its files are new
    (mine.folder / "wrong.scenario").write_text(WRONG)
    return mine.folder


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize(
    "words",
    [
        "lab 99", "up 4 --r 9", "init .", "init other", "reset 1", "reset 77", "solution 3", "hint 2",
        "check 2", "check 2 --piece nowhere.py", "break 5", "break 5 wrong.scenario", "fuzz 4 zones=9",
        "fuzz 5 r=2 w=2 repair=off --check linearizable --faults loss,partition --seeds 28..28",
        "run wrong.scenario --world sim", "run nowhere.scenario", "demo --list", "stages", "progress",
        "replay wrong.scenario", "predict 5 --answers 1", "measure 1 --quick",
    ],
)  # fmt: skip
def test_no_word_is_split_and_paths_and_commands_stay_whole(folder: Path, words: str) -> None:
    shown = kvlab(folder, *words.split(), terminal=True)
    assert shown
    assert "Traceback" not in shown
    for line in shown.splitlines():
        copied = "kvlab " in line or "/" in line
        assert len(line) <= COLUMNS or copied, line
    if words.split()[0] not in ("measure", "hint", "fuzz") and words != "init other":  # these may differ
        piped, varies = kvlab(folder, *words.split(), terminal=False), r"\d+\.\d s|store\.\d+\.bak"
        assert re.sub(varies, "", shown).split() == re.sub(varies, "", piped).split()


@pytest.mark.processes
def test_each_student_has_a_line_while_the_grader_counts(tmp_path: Path) -> None:
    solution = loader.chapter(1).file("solution.py").read_text()
    for name in ("ann", "ben", "cleo", "dana"):
        (tmp_path / "class" / name).mkdir(parents=True)
        (tmp_path / "class" / name / "store.py").write_text(f"{solution}\n# {name}")
    shown = kvlab(tmp_path, "grade", "class", "--seed", "1", "--jobs", "1", terminal=True)
    assert "3 of 4 files" in shown
    assert re.findall(r"left *(ann|ben|cleo|dana)", shown) == []


@pytest.mark.processes
def test_row_of_the_scorecard_does_not_share_a_line_with_the_progress_bar(tmp_path: Path) -> None:
    shown = kvlab(tmp_path, "scorecard", "1", terminal=True)
    assert "0/1" in shown
    assert re.search(r"^\r?1 hashmap +[0-9.]+ ", shown, re.MULTILINE), shown


@pytest.mark.processes
def test_lab_ends_when_its_terminal_is_gone_and_no_signal_says_so() -> None:
    """After `su ann`, closing the window ends only `su`. The lab would go on, and keep a core busy."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, COLUMNS, 0, 0))
    command = [sys.executable, "-m", "kvlab", "lab", "4", "--world", "sim"]
    env = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path), "TERM": "xterm"}
    with subprocess.Popen(command, env=env, stdin=theirs, stdout=theirs, stderr=theirs) as lab:
        os.close(theirs)
        read = b""
        while b"5/5 up" not in read:
            read += os.read(ours, 4096)
        os.close(ours)
        try:
            assert lab.wait(timeout=30) == 0
        finally:
            lab.kill()


@pytest.mark.processes
def test_table_of_promises_becomes_sentences_if_it_is_too_wide(folder: Path) -> None:
    shown = " ".join(kvlab(folder, "stages", "5", "--claims", terminal=True).split())
    assert (
        "no-lost-writes: under every fault except amnesia, backup, skew. Needs r+w>n. Limit: a node" in shown
    )
    assert "convergence: not claimed" in shown
    assert "failed-is-failed: under every fault expired-is-gone: under" in shown
    assert " delay, loss, duplication messages arrive late" in shown
    assert "yes" not in shown


def test_long_step_is_shown_with_its_time_and_limit() -> None:
    seconds = 0.0
    world = SimWorld(ClusterConfig(stage=4))
    status = StatusLine(Console(), seen=False, seconds=lambda: seconds)
    lines = [
        Line(i, text, parse_line(text)) for i, text in enumerate(("wait until hints total = 0", "heal"), 2)
    ]

    def printed() -> str:
        console = Console(width=80)
        with console.capture() as captured:
            console.print(status.text(), end="")
        return captured.get()

    with status.showing(world):
        assert printed() == ""
        seconds += LONG_S
        assert "starting 5 nodes" in printed()
        for line in lines:
            status.begin(line)
        assert printed() == ""
        seconds += LONG_S
        assert printed().strip() == "0.00s  wait until hints total = 0 and 1 more: 0 of 5 s"
        status.end(2)
        assert printed().strip() == "0.00s  heal: 0 s"
        status.end(3)
        assert printed() == ""
