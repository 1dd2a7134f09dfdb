"""Commands respect NO_COLOR, and never print bright black: it's the background of Solarized Dark."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab import cli
from kvlab.cli.terminal.output import show_lines

COLOR = re.compile(r"\x1b\[(?:3[0-8]|9[0-7])[\d;]*m")
SOURCES = {path: path.read_text(encoding="utf-8") for path in Path(cli.__file__).parent.rglob("*.py")}


def printed(*words, no_color):
    return CliRunner().invoke(cli.main, words, color=True, env={"NO_COLOR": no_color}).output


@pytest.mark.long
def test_no_color_takes_the_colors_but_leaves_the_words():
    colored, plain = (printed("diff", "4", "5", no_color=value) for value in ("", "1"))
    assert COLOR.search(colored)
    assert plain == COLOR.sub("", colored)


@pytest.mark.parametrize(("no_color", "red"), [("", "\x1b[31m"), ("1", "")])
def test_lines_of_a_verdict_keep_their_emphasis_without_color(no_color, red, monkeypatch, capsys):
    monkeypatch.setenv("NO_COLOR", no_color)
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    show_lines([("no", "red"), ("why", "bold"), ("not tried", "dim"), ("q: quit", "")])
    shown = capsys.readouterr().out.replace("\x1b[0m", "").splitlines()
    assert shown == [f"{red}no", "\x1b[1mwhy", "\x1b[2mnot tried", "q: quit"]


def test_only_one_function_gives_click_a_color():
    """Click itself ignores NO_COLOR."""
    colors = re.compile(r"click\.(style|secho)\(.*(fg=|, \"(red|green|yellow)\")")
    assert [path.name for path, text in SOURCES.items() if colors.search(text)] == ["output.py"]


def test_no_command_uses_bright_black():
    assert [path.name for path, text in SOURCES.items() if "bright_black" in text] == []
