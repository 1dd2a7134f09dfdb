"""The reader's editor: which command it is, and that it has the terminal to itself."""

from __future__ import annotations

import os
from pathlib import Path

import psutil
import pytest

from kvlab.course import workspace
from kvlab.course.curriculum import Track
from kvlab.course.progress import user_state
from kvlab.errors import UserError
from kvlab.lab.book import editor
from tests.lab.tmux import LIMIT_S, Terminal, check_terminal, nodes_of

SLOW_EDITOR = """
trap 'echo interrupted' INT
trap 'echo quitted' QUIT
trap 'echo continued' CONT
echo "$@" >> ~/starts
stty -echo
echo the editor is open
until [ "$word" = done ]; do read word; done
(read word < ~/later; echo a late warning) &
exit 3
"""


@pytest.fixture(autouse=True)
def _own_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    for name in ("VISUAL", "EDITOR"):
        monkeypatch.delenv(name, raising=False)
    for name in ("vim", "my writer"):
        (tmp_path / name).write_text(f"#!/bin/sh\n{SLOW_EDITOR}")
        (tmp_path / name).chmod(0o755)


@pytest.mark.parametrize(
    ("named", "line", "words"),
    [
        ("~/vim", 7, ["~/vim", "+7"]),
        ("~/vim", 0, ["~/vim"]),
        ("$HOME/vim -u NONE", 7, ["~/vim", "-u", "NONE", "+7"]),
        ("TERM=vt100 ~/vim", 7, ["env", "TERM=vt100", "~/vim", "+7"]),
        ("~/my writer", 7, ["~/my writer"]),
        ("~/'my writer' --wait", 7, ["~/my writer", "--wait"]),
    ],
)
def test_the_editor_is_read_as_a_shell_would(
    named: str, line: int, words: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EDITOR", named)
    command = editor.command(Path("$HOME/a b.py"), line)
    assert [word.replace(str(tmp_path), "~") for word in command] == [*words, "$HOME/a b.py"]


@pytest.mark.parametrize("named", ["no-such-editor --wait", "'vim", "A=b"])
def test_an_editor_that_is_missing_is_named(named: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("VISUAL", named)
    monkeypatch.setenv("EDITOR", "~/vim")
    with pytest.raises(UserError, match=f"Your editor, {named}, isn't installed"):
        editor.command(Path("a.py"))
    assert "isn't installed" in editor.advice(in_browser=False)


def test_only_a_reader_who_did_not_choose_vim_hears_how_to_leave_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path / "empty"))
    assert editor.advice(in_browser=False).startswith("There is no editor here.")
    monkeypatch.setenv("PATH", str(tmp_path))
    assert ":wq" in editor.advice(in_browser=False)
    monkeypatch.setenv("EDITOR", "vim")
    assert editor.advice(in_browser=False) == ""


def open_editor(terminal: Terminal, home: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("EDITOR", f"{home}/vim -n")
    (mine := workspace.begin(home / "kv")).choose_track(Track.PIECES)
    user_state.save(user_state.Bookmark(chapter=1, side="exercise", folder=str(mine.folder)))
    terminal.start("--world", "sim", shell=True)
    terminal.shows("Edit store.py")
    terminal.press("e", "e", "q")
    terminal.shows("the editor is open")


@pytest.mark.processes
def test_the_editor_has_the_terminal_to_itself(
    terminal: Terminal, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    os.mkfifo(tmp_path / "later")
    open_editor(terminal, tmp_path, monkeypatch)
    for key, answer in (("C-c", "interrupted"), ("C-\\", "quitted"), ("C-z", "Stopped")):
        terminal.press(key)
        terminal.shows(answer)
    terminal.press("fg", "Enter")
    terminal.shows("continued")
    terminal.tmux("resize-window", "-x", "120", "-y", "30")
    terminal.press("done", "Enter")
    terminal.shows("Edit store.py", "exit code 3", "1/1 up")
    assert len((tmp_path / "starts").read_text().splitlines()) == 1

    terminal.shows("checks pass")
    (tmp_path / "later").write_text("now\n")
    terminal.shows("a late warning")
    terminal.press("x")
    terminal.shows("That key does nothing", "Chapter 1, step 3 of 4", without="a late warning")
    terminal.press("q")
    terminal.shows("continued\nready>")
    terminal.press("echo is on")
    terminal.shows("ready> echo is on")


@pytest.mark.processes
def test_a_lab_that_is_ended_from_outside_ends_its_editor_first(
    terminal: Terminal, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    open_editor(terminal, tmp_path, monkeypatch)
    lab = min(nodes_of(terminal), key=psutil.Process.create_time)
    children = lab.children()
    lab.terminate()
    terminal.shows("ended=0")
    assert not psutil.wait_procs(children, timeout=LIMIT_S)[1]
    check_terminal(terminal)
