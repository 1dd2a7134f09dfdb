"""A path that begins with ~ is in the home folder. The shell leaves `--out=~/x` as it is."""

from __future__ import annotations

from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from kvlab.cli import COMMANDS, main


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "home").mkdir()
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.chdir(tmp_path)
    return tmp_path / "home"


def test_every_path_of_every_command_may_begin_with_a_tilde(home: Path) -> None:
    (home / "file").touch()
    context, checked = click.Context(main), []
    for name in COMMANDS:
        command = main.get_command(context, name)
        for param in command.params:
            is_path = "Path" in command.callback.__annotations__.get(param.name, "")
            if is_path or isinstance(param.type, click.Path | click.File):
                typed, meant = ("~/file", home / "file") if param.type.file_okay else ("~", home)
                assert Path(param.type.convert(typed, param, context)) == meant, (name, param.name)
                checked.append(param.name)
    assert {"data_dir", "out", "record", "piece"} <= set(checked)


def test_the_home_of_an_unknown_user_is_refused(tmp_path: Path) -> None:
    done = CliRunner().invoke(main, ["exam", "3", "--out=~kv-exam"])
    assert done.exit_code == 2
    assert "Did you mean ~/kv-exam?" in done.output
    assert [path.name for path in tmp_path.iterdir()] == ["home"]


@pytest.mark.long
def test_data_in_a_folder_called_tilde_is_not_silently_left_behind(home: Path) -> None:
    """Earlier versions made such folders."""
    Path("~", "exam").mkdir(parents=True)
    done = CliRunner().invoke(main, ["exam", "3", "--out=~/exam"])
    assert done.exit_code == 2
    assert "./~/exam" in done.output
    assert CliRunner().invoke(main, ["exam", "3", "--out=./~/exam"]).exit_code == 0
    assert list(home.iterdir()) == []
