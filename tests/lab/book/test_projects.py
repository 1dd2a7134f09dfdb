"""A project in the terminal's book: its letter, its checks, and a failure on the board."""

import pytest

from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.progress import user_state
from kvlab.lab.game.screen import GameScreen
from tests.lab.pilot import lab, shows, sim
from tests.projects.alone import ALONE


@pytest.mark.processes
@pytest.mark.usefixtures("shared_verdicts")
def test_list_opens_the_letter_and_one_key_plays_the_failure(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    mine = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(mine.folder)
    mine.piece(find_exercise("too-big")).write_text(ALONE)

    async def read(pilot, app):
        await pilot.press("up", "up")
        await shows(pilot, app, "Project too-big")
        await pilot.press("enter")
        await shows(pilot, app, "Dear engineer", " letter ")
        await pilot.press("tab")
        await shows(pilot, app, "check 2 of", "Watch it go wrong")
        await pilot.press("h")
        await shows(pilot, app, "Tip 1 of")
        await pilot.press("escape", "w")
        await shows(pilot, app, "Next mark")
        assert isinstance(app.screen, GameScreen)
        await pilot.press("escape")
        await shows(pilot, app, "Watch it go wrong")
        await pilot.press("escape")
        await shows(pilot, app, "Project too-big", "Esc back")
        await pilot.press("1", "enter")
        await shows(pilot, app, "Chapter 1, step 1 of 4")

    lab(read, lambda stage: sim(stage, 1), with_book=True, size=(80, 24))
    assert mine.hints_seen("too-big") == 1
    assert user_state.bookmark().format == user_state.FORMAT
