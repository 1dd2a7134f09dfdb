"""A case in a terminal: its code next to the game, and the way through it in the book."""

import asyncio
from contextlib import closing
from pathlib import Path

import pytest

from kvlab.course import workspace
from kvlab.course.catalog import our_cases
from kvlab.course.progress import user_state
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.compose import CODE
from kvlab.lab.game.level_navigation import Levels
from kvlab.lab.game.own_code import OwnFiles
from kvlab.lab.game.screen import GameApp
from tests.cases.repairs import RIGHT, repaired
from tests.helpers.seeds import each_seed
from tests.lab.game.layout import SMALLEST, busiest, check_whole, clickable, draw, guided
from tests.lab.game.playing import digits, opened, random_views
from tests.lab.pilot import click_on, lab, shows, sim, text, until

PUT = "def put(self, key, value):  # mine"


@pytest.fixture(autouse=True)
def _own_home(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.chdir(tmp_path)


def pointed_row(view, size, theme=None):
    """Return the row of the screen that points at the line that has just run, or ""."""
    ran = view.picture.ran
    code = "".join(word.text for word in view.code.lines[ran.line - 1])
    mark = f"{'>' if theme else '▶'}{ran.line:>3} {code}"
    return next((row for row in draw(view, size, theme).canvas.text() if mark in row), "")


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("case", our_cases())
@each_seed(4)
def test_nothing_is_cut_and_the_line_that_has_run_is_on_the_screen(case, seed):
    views = [*guided(case), *random_views(case, seed)]
    for view in dict.fromkeys(views):
        for size in (SMALLEST, (100, 30), (120, 40)):
            check_whole(view, size)
            if view.picture.ran and (size != SMALLEST or (view.phase == "playing" and not view.hint)):
                assert pointed_row(view, size), "\n".join(draw(view, size).canvas.text())


@pytest.mark.long
def test_code_stands_below_a_narrow_picture_and_next_to_a_wide_one():
    view = guided("stale-cache")[2]
    assert pointed_row(view, SMALLEST).startswith(" ▶ 38")
    assert pointed_row(view, SMALLEST, Theme(ascii=True)).startswith(" > 38")
    assert pointed_row(view, (120, 40)).index("▶ 38") > 44
    rows = draw(view, SMALLEST).canvas.text()
    assert " ┃ 37     async def write(self, key, value):" in map(str.rstrip, rows)
    assert "   40     async def read(self, key):" in map(str.rstrip, rows)
    assert "  stale_cache.py: n1 has just run line 38" in map(str.rstrip, rows)


@pytest.mark.long
def test_card_with_a_cache_says_that_it_is_the_store_that_is_empty():
    assert "▲ cache  empty store" in "".join(draw(guided("stale-cache")[5]).canvas.text())


@pytest.mark.long
def test_before_the_first_move_a_low_window_begins_at_put_and_a_high_one_at_the_top():
    view = guided("stale-cache")[0]
    assert [draw(view, size).code_top for size in (SMALLEST, (120, 40))] == [19, 0]
    assert [draw(view, code_top=top).code_top for top in (-5, 7, 999)] == [0, 7, 41 - 5]


@pytest.mark.long
def test_only_a_case_has_a_key_for_its_code():
    assert "All code" in clickable(draw(guided("stale-cache")[0]), CODE)
    assert clickable(draw(guided(1)[0]), CODE) == ""


@pytest.mark.long
def test_code_gives_way_in_a_window_that_is_too_small_for_the_game():
    view = busiest("two-disks")
    assert "two_disks.py" not in "".join(draw(view, (50, 22)).canvas.text())


@pytest.mark.long
def test_c_shows_all_code_and_no_key_makes_a_move_there():
    async def play():
        with opened("zombie") as levels:
            app = GameApp(levels, Theme())
            async with app.run_test(size=(80, 24)) as pilot:
                await pilot.press("c")
                await shows(pilot, app, "import kvlab", "Back to the game")
                await pilot.press("pagedown", "pagedown", "pagedown", "down")
                await shows(pilot, app, "del self.disk[key]")
                await pilot.press("1")
                await shows(pilot, app, "moves 0", "Kill n3")
                await pilot.press(*digits("zombie"), "1")
            assert (app.failure, app.return_code, list(levels.won)) == (None, 0, ["zombie"])

    asyncio.run(play())


@pytest.mark.long
def test_screen_says_whose_code_runs_and_marks_your_lines():
    piece = Path("stale_cache.py").resolve()
    piece.write_text(our_cases()["stale-cache"].starter_text.replace("def put(self, key, value):", PUT))
    with closing(Levels(our_cases()["stale-cache"], lambda *_: "", yours=OwnFiles(repair=piece))) as levels:
        screens = []
        for offer in ("", "mine", "mine"):
            levels.choose(offer)
            check_whole(levels.view(), SMALLEST)
            screens.append(draw(levels.view()).canvas.text())
    assert ["Code: the original" in rows[0] for rows in screens] == [True, False, True]
    assert all("Chapter 1" in rows[0] for rows in screens)
    assert "Code: your repair" in screens[1][0]
    assert [f"20+    async {PUT}" in "".join(rows) for rows in screens] == [False, True, False]


@pytest.mark.processes
@pytest.mark.usefixtures("shared_verdicts")
def test_book_leads_from_the_lesson_through_the_game_and_the_repair_back_to_the_chapter(monkeypatch):
    mine = workspace.begin(Path("kv").resolve())
    monkeypatch.chdir(mine.folder)
    user_state.save(user_state.Bookmark(chapter=1, side="lesson"))
    case = our_cases()["stale-cache"]

    async def read(pilot, app):
        await shows(pilot, app, "Esc chapters")
        await pilot.press("slash", *"really happened", "enter")
        await click_on(pilot, app, "Open the case")
        await shows(pilot, app, "Lettuce is a Java library", "Esc lesson")
        await pilot.press("escape")
        await shows(pilot, app, "It really happened")
        await click_on(pilot, app, "Open the case")
        await shows(pilot, app, "Lettuce is a Java library")
        await pilot.press("slash", *"Play the game", "enter", "enter")
        await shows(pilot, app, "Chapter 1: The cache that stayed old")
        await pilot.press(*digits(case.key), "enter")
        await shows(pilot, app, "check 2 of 5")
        assert "engineers" not in text(app)
        await click_on(pilot, app, "Watch it go wrong")
        await shows(pilot, app, "Next mark", "g Go to the game")
        mine.piece(case).write_text(f"{case.starter_text}# mine\n")
        await shows(pilot, app, "After your save", "still fails")
        await pilot.press("escape")
        await shows(pilot, app, "check 2 of 5")
        mine.piece(case).write_text(repaired(case.key, RIGHT[case.key]["counts the forgets"]))
        passed = "What the real engineers did"
        await until(pilot, app, lambda: passed in text(app), passed, case.limit_s)  # all checks take seconds
        await click_on(pilot, app, "See my code run, and more")
        await click_on(pilot, app, "Try your attack on your repair")
        await shows(pilot, app, "Your attack on your repair: step 0")
        await pilot.press("2", "2", "m")
        await shows(pilot, app, "Code: your repair", "m Original")
        await pilot.press("escape")
        await click_on(pilot, app, "Read how the chapter ends")
        await shows(pilot, app, "Plum's server is fast.")
        assert {(case.key, "break"), (case.key, "build")} <= set(mine.done())

    lab(read, lambda stage: sim(stage, 1), size=(80, 24), with_book=True)
