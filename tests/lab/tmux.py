"""Helpers to run the lab in a real terminal."""

from __future__ import annotations

import shlex
import subprocess
import sys
import time
from pathlib import Path

import psutil

ROOT = Path(__file__).parents[2]
LIMIT_S = 30.0
COMMAND = "from kvlab.cli import main; main()"


class Terminal:
    """A window of 80x24 in its own tmux server. It runs in `folder`, so what it saves stays there."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.socket, self.state = folder, folder / "tmux", folder / "state"

    def tmux(self, *words: str) -> str:
        done = subprocess.run(
            ["tmux", "-S", str(self.socket), "-f", "/dev/null", *words],
            capture_output=True,
            text=True,
            check=True,
        )
        return done.stdout

    def start(self, *arguments: str, before: str = "", shell: bool = False, name: str = "lab") -> None:
        """Start the lab. Its process first runs the code `before`. With `shell`, you can use `fg`."""
        command = shlex.join([sys.executable, "-c", before + COMMAND, name, *arguments])
        environment = {
            "PYTHONPATH": str(ROOT),
            "LC_ALL": "C.UTF-8",
            "PYTHONUTF8": "1",
            "XDG_STATE_HOME": str(self.state),
        }
        settings = " ".join(f"{name}={shlex.quote(value)}" for name, value in environment.items())
        line = f"env -u COLUMNS -u LINES {settings} {command}; echo ended=$?"
        window = ("new-session", "-d", "-x", "80", "-y", "24", "-c", str(self.folder))
        if shell:
            self.tmux(*window, "env PS1='ready> ' sh -i")
            self.shows("ready>")
            self.press("-l", line)
            self.press("Enter")
        else:
            self.tmux(*window, f"{line}; cat -v")

    def screen(self) -> str:
        return self.tmux("capture-pane", "-p")

    def press(self, *keys: str) -> None:
        self.tmux("send-keys", *keys)

    def shows(self, *words: str, without: str = "\0") -> None:
        """Wait until all these words are on the screen, and `without` is gone."""
        deadline = time.monotonic() + LIMIT_S
        while without in (seen := self.screen()) or not all(word in seen for word in words):
            assert time.monotonic() < deadline, f"waited for {words}; the screen:\n{seen}"
            time.sleep(0.05)


def nodes_of(terminal: Terminal) -> list[psutil.Process]:
    """Return the lab's process and its nodes."""
    shell = psutil.Process(int(terminal.tmux("display-message", "-p", "#{pane_pid}")))
    return [child for child in shell.children(recursive=True) if "python" in child.name().lower()]


def check_terminal(terminal: Terminal) -> None:
    """Check that the terminal works again: it echoes keys, on the old screen, without mouse reports."""
    terminal.press("-l", "typed after the end")
    terminal.shows("typed after the end")
    modes = "#{alternate_on}#{mouse_any_flag}#{mouse_sgr_flag}#{cursor_flag}#{bracket_paste_flag}"
    assert terminal.tmux("display-message", "-p", modes).strip() in ("00010", "0001")
