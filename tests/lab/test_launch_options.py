"""The commands that open the lab, and their options."""

from __future__ import annotations

import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import CliRunner, Result

from kvlab.cli import main
from kvlab.lab.app import LabApp
from kvlab.trace.events import OpStarted
from kvlab.trace.recording import Recording


def kvlab(*words: str, typed: str = "") -> Result:
    done = CliRunner().invoke(main, words, input=typed)
    assert done.exit_code == 0, done.output
    return done


@pytest.fixture
def opened(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[LabApp]:
    """Collect the labs that commands open on a pretended terminal. Each one ends at once."""
    apps: list[LabApp] = []

    async def run_lab(app: LabApp) -> None:
        apps.append(app)

    monkeypatch.setattr("kvlab.lab.app.run_lab", run_lab)
    for command in ("lab", "replay"):
        monkeypatch.setattr(f"kvlab.cli.{command}.require_screen", lambda _: None)
    terminal = SimpleNamespace(isatty=lambda: True)
    monkeypatch.setattr("kvlab.cli.demo.sys", SimpleNamespace(stdin=terminal, stdout=terminal, exit=sys.exit))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    return apps


@pytest.mark.long
@pytest.mark.parametrize("command", ["lab", "demo", "replay"])
def test_each_command_accepts_ascii_and_no_animation(
    command: str, opened: list[LabApp], tmp_path: Path
) -> None:
    file = tmp_path / "run.kvlab"
    kvlab("lab", "4", "--world", "sim", "--plain", "--record", str(file))
    words = {"lab": ("lab", "4", "--world", "sim"), "demo": ("demo", "4"), "replay": ("replay", str(file))}
    kvlab(*words[command], "--ascii", "--no-animation")
    kvlab(*words[command])
    still, moving = opened
    assert still.look.ascii
    assert (still.slow_motion, moving.slow_motion) == (False, True)


def test_a_lab_on_a_screen_is_recorded_and_its_stage_remembered(opened: list[LabApp], tmp_path: Path) -> None:
    file = tmp_path / "run.kvlab"
    kvlab("lab", "6", "--world", "sim", "--record", str(file))
    assert Recording(file).header.stage == 6
    assert (tmp_path / "kvlab" / "opened.txt").read_text().startswith("stage 6 ")


@pytest.mark.long
def test_a_plain_lab_is_recorded(tmp_path: Path) -> None:
    file = tmp_path / "run.kvlab"
    kvlab("lab", "4", "--world", "sim", "--plain", "--record", str(file), typed="put k 1\n")
    assert [event.key for event in Recording(file) if isinstance(event, OpStarted)] == [b"k"]
