"""The lesson Black Friday, in the terminal's book."""

import pytest

from tests.lab.pilot import click_on, lab, shows, sim


@pytest.mark.processes(sometimes=True)  # the exercise may have begun its check
def test_list_opens_the_lesson_and_its_button_opens_the_exercise(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.chdir(tmp_path)
    (tmp_path / "kvlab.txt").touch()

    async def read(pilot, app):
        await shows(pilot, app, "+  Black Friday")
        await pilot.press("1", "3", "enter")
        await shows(pilot, app, "Plum runs on your database")
        await pilot.press("slash", *"refusing", "enter")
        await click_on(pilot, app, "Face Black Friday")
        await shows(pilot, app, "mydb_load.py")
        await pilot.press("end")
        await shows(pilot, app, "Go back to the lesson.")

    lab(read, lambda stage: sim(stage, 1), with_book=True, size=(80, 24))
