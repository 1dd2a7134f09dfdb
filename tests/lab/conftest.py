"""Press keys without waiting until the machine is idle, and take no time to read."""

from __future__ import annotations

import asyncio
import contextlib
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.lab.tmux import Terminal

TURNS = 20
"""Turns of the event loop: more than a key needs to reach its widget and return."""


@pytest.fixture(autouse=True)
def keys_are_pressed_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Replace Pilot's wait after each key.

    It waits until the process is idle, or for a second, and the lab is never idle. Our tests wait for their
    own conditions instead.
    """

    async def turns(*_: float) -> None:
        for _turn in range(TURNS):
            await asyncio.sleep(0)

    monkeypatch.setattr("textual.app.wait_for_idle", turns)
    monkeypatch.setattr("textual.pilot.wait_for_idle", turns)
    monkeypatch.setattr("kvlab.lab.tour_runner.READ_S", 0.0)
    monkeypatch.setattr("kvlab.lab.game.autoplay.LATE_S", 0.0)
    monkeypatch.setattr("kvlab.lab.game.autoplay.LOOK_S", 3600.0)  # no step of a replay races with a key


@pytest.fixture
def terminal(tmp_path: Path) -> Iterator[Terminal]:
    if shutil.which("tmux") is None:
        pytest.skip("tmux is not installed")
    shown = Terminal(tmp_path)
    yield shown
    with contextlib.suppress(subprocess.CalledProcessError):  # it may have ended already
        shown.tmux("kill-server")
