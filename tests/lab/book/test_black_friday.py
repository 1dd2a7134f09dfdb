"""The page of mydb-load: a failure under load, its replay, and the challenge."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from kvlab.course.digests import digest
from kvlab.course.mydb.registry import LOAD
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb_step
from kvlab.course.runner import watcher
from kvlab.course.verdict import Check, CheckOutcome
from kvlab.lab.book.layout import GOES_ON
from kvlab.lab.book.links import OpenPage
from tests.lab.pilot import click_on, lab, shows, sim, text

pytestmark = pytest.mark.processes
STEP = mydb_step(LOAD)


@pytest.fixture
def file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "kvlab.txt").touch()
    return tmp_path / STEP.place / STEP.piece


def on_the_page(test):
    async def opened(pilot, app):
        await shows(pilot, app, "+  The finale")
        await pilot.press("9", "down", "enter")
        await shows(pilot, app, "Let Plum grow")
        app.book.follow(OpenPage(LOAD))
        await test(pilot, app)

    lab(opened, lambda stage: sim(stage, 1), with_book=True, size=(80, 24))


def test_report_fits_and_one_key_replays_its_run(file):
    async def watch(pilot, app):
        await shows(pilot, app, "Black Friday", "Watch the bad day")
        file.write_text(file.read_text(encoding="utf-8") + "OFFER_MS = 900\n", encoding="utf-8")
        await shows(pilot, app, "Watch it go wrong", "# served", "by method", "By key: offer:1")
        await pilot.press("enter")
        await shows(pilot, app, "under load", "judged: ")
        await pilot.press("left")
        await shows(pilot, app, "Space play")
        assert "judged: " not in text(app)
        await click_on(pilot, app, "Esc back")
        await shows(pilot, app, "Watch it go wrong")
        await pilot.press("d")
        await shows(pilot, app, "under load", "A short rush ends")

    on_the_page(watch)


def test_report_in_a_fold_leaves_room_for_the_folds_bar(file):
    async def unfold(pilot, app):
        await shows(pilot, app, "Milestone 3 of")
        file.write_text(solution_text(STEP.number, 6), encoding="utf-8")
        await shows(pilot, app, "milestone 7 of", "is next")
        await pilot.press("slash", *"judged", "enter")  # the search opens the fold
        await shows(pilot, app, "# served")
        rows = [row.plain for row in app.book.context.page.viewport.page.rows]
        assert [row for row in rows if GOES_ON in row] == []

    on_the_page(unfold)


def test_challenge_can_be_stopped(file, monkeypatch):
    def passes(of, piece, options, **more):
        """Take the checks as done, because they take half a minute."""
        code = digest(piece.read_text(encoding="utf-8"))
        checks = tuple(Check(name, "", CheckOutcome.PASSED, digest=code) for name in of.check_names)
        return replace(of.empty_verdict(piece, 1), checks=checks)

    monkeypatch.setattr(watcher, "check_piece", passes)

    async def challenge(pilot, app):
        await click_on(pilot, app, "How few servers")
        await shows(pilot, app, "Trying", "Stop")
        await pilot.press("enter")
        await shows(pilot, app, "the search was stopped", "our solution")
        await pilot.press("enter")
        await shows(pilot, app, "Back to the finale")

    on_the_page(challenge)


@pytest.mark.processes(sometimes=True)  # the page may have begun its check
def test_button_for_our_file_says_what_it_gives_away(file):
    chapter_9 = mydb_step("mydb-9")
    (yours := Path(chapter_9.place, chapter_9.piece)).parent.mkdir(parents=True)
    yours.write_bytes(chapter_9.solution_file.read_bytes())

    async def read(pilot, app):
        await shows(pilot, app, "a copy of your mydb_9.py")
        await pilot.press("end")
        await shows(pilot, app, "Begin with our mydb_grows.py", "It solves the other optional step.")

    on_the_page(read)
