"""The game's keys and its mouse: alone, in the book, and in a real terminal."""

import asyncio
import sys
import time
from contextlib import closing
from itertools import count

import pytest
from msgspec.structs import replace
from textual.events import MouseDown, MouseUp

from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.curriculum import Step, Stop
from kvlab.course.progress import user_state
from kvlab.lab.book.links import BeginStep, OpenPage, PlayLevel, UseFolder
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.autoplay import Autoplay
from kvlab.lab.game.checkpoints import Checkpoints
from kvlab.lab.game.level_navigation import Levels
from kvlab.lab.game.screen import GameApp, GameScreen
from tests.lab.game.playing import after, digits, opened, win
from tests.lab.pilot import click_on, lab, shows, sim, text
from tests.lab.tmux import check_terminal


@pytest.fixture(autouse=True)
def _own_home(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("VISUAL", sys.executable)
    monkeypatch.chdir(tmp_path)


def game(number, test, *, second=False):
    async def run():
        with opened(number, second) as levels:
            app = GameApp(levels, Theme())
            async with app.run_test(size=(80, 24)) as pilot:
                await shows(pilot, app, f"Chapter {number}, step 2 of ", "moves 0")
                await test(pilot, app)
            assert app.failure is None, app.failure

    asyncio.run(run())


def book(number, test):
    user_state.save(user_state.Bookmark(chapter=number, side="lesson"))
    lab(test, lambda stage: sim(stage, 1 if stage == 1 else 5), size=(80, 24), with_book=True)


@pytest.mark.long
@pytest.mark.parametrize("quits", [True, False])
def test_move_is_stored_soon_after_its_picture_and_also_if_you_quit_before_that(monkeypatch, quits):
    monkeypatch.setattr("kvlab.lab.game.screen.PREPARE_AFTER_S", 1000 if quits else 0.001)
    kept = Checkpoints(lambda: None)

    async def run(app):
        async with app.run_test(size=(80, 24)) as pilot:
            await pilot.press("1")
            await shows(pilot, app, "moves 1" if quits else "kvlab can't store it")
            await pilot.press("q")

    if not quits:
        user_state.folder().mkdir(parents=True, exist_ok=True)
        (user_state.folder() / "games").touch()
    with closing(Levels(find_exercise(1), lambda *_: "", checkpoints=kept)) as levels:
        asyncio.run(run(GameApp(levels, Theme())))
    assert kept.has("1") is quits


@pytest.mark.long
def test_digits_win_a_level_and_n_goes_to_the_next():
    async def play(pilot, app):
        await pilot.press("n")
        await shows(pilot, app, "That key does nothing")
        await pilot.press(*digits(4))
        await shows(pilot, app, "You broke it", "s Skip to Build", "isn't saved")
        await pilot.press("n")
        await shows(pilot, app, "Chapter 5, step 2 of ", "moves 0")
        assert "Next level" not in text(app)

    game(4, play)


@pytest.mark.long
def test_the_arrows_and_the_mouse_try_a_cell_and_undo_leads_back_to_your_win():
    async def play(pilot, app):
        await pilot.press(*digits(5), "enter")
        await shows(pilot, app, "✗ With W = 1, R = 2")
        await pilot.press("left", "enter")
        await shows(pilot, app, "W = 1, R = 1: step 0")
        await pilot.press("2", "enter")
        await click_on(pilot, app, "try")
        await shows(pilot, app, "W = 3, R = 1: step 0")
        await pilot.press("3", "u")
        await shows(pilot, app, "✓ You broke it")

    game(5, play)


@pytest.mark.long
def test_enter_doesnt_repeat_an_attack_that_has_worked_and_asks_before_it_skips():
    async def play(pilot, app):
        await pilot.press(*digits(2), "enter")
        for words in ("How kvlab tested it", "Choose another one", "To skip the defense"):
            await shows(pilot, app, words)
            await pilot.press("enter")
        assert app.return_value == "skip"

    game(2, play)


@pytest.mark.long
def test_the_search_goes_on_if_a_busy_machine_interrupts_the_start_of_a_timer(monkeypatch):
    delays_s = count(step=0.002)  # between any two looks at the clock
    monkeypatch.setattr("textual._time.get_time", lambda: time.perf_counter() + next(delays_s))

    async def play(pilot, app):
        await pilot.press(*digits(2), "enter")
        await shows(pilot, app, "How kvlab tested it")

    game(2, play)


@pytest.mark.long
def test_esc_stops_the_search(monkeypatch):
    monkeypatch.setattr("kvlab.lab.game.level_navigation.Levels.work", lambda _: None)  # so it never ends

    async def play(pilot, app):
        await pilot.press(*digits(2), "enter", "1", "enter")
        await shows(pilot, app, "0 positions so far")
        await pilot.press("escape")
        await shows(pilot, app, "You have stopped the search")

    game(2, play)


@pytest.mark.long
def test_a_cure_pauses_steps_and_plays_to_its_end_where_a_late_press_does_nothing(monkeypatch):
    async def play(pilot, app):
        await pilot.press(*digits(1), "enter", "left")
        await shows(pilot, app, "step 0 of", "Space Pause")
        await pilot.press("space")
        await shows(pilot, app, "step 0 of", "Space Play")
        await pilot.press("space", "right", "right", "left")
        await shows(pilot, app, "step 1 of", "Space Play")
        for name, seconds in (("LOOK_S", 0.001), ("WORD_S", 0), ("LATE_S", 3600)):
            monkeypatch.setattr(f"kvlab.lab.game.autoplay.{name}", seconds)
        await click_on(pilot, app, "Play")
        await shows(pilot, app, "your attack fails", "▶ 1 Next: Build")
        await pilot.press("enter", "space", "1", "right")
        await click_on(pilot, app, "Next: Build")
        assert app.return_value is None
        await pilot.press("down", "up", "enter")
        assert app.return_value == "go on"

    game(1, play)


def test_a_step_stays_until_its_sentence_is_read_unless_nothing_may_move():
    with opened(1) as levels:
        won, step = win(levels), after(levels, "cure")
    longer = replace(step, picture=replace(step.picture, said=f"{step.picture.said} And more."))
    on, off = Autoplay(is_on=True), Autoplay(is_on=False)
    assert on.delay_s(step) < on.delay_s(longer)
    assert on.delay_s(won) is off.delay_s(step) is None
    off.note_choice("cure")
    assert off.delay_s(step) is None


def test_only_the_last_step_of_a_film_swallows_presses_and_only_while_they_keep_coming(monkeypatch):
    monkeypatch.setattr("kvlab.lab.game.autoplay.LATE_S", 2)
    with opened(1) as levels:
        win(levels)
        step, last = (replace(after(levels, offer), phase="replay", par=0) for offer in ("cure", "last"))
    autoplay = Autoplay(is_on=True)
    autoplay.note_change(step, step, now_s=1)
    assert not autoplay.swallows_press(1)
    autoplay.note_change(step, last, now_s=1)
    assert [autoplay.swallows_press(now_s) for now_s in (2, 3, 4, 6)] == [True, True, True, False]


@pytest.mark.processes
def test_a_game_goes_on_after_ctrl_c(terminal):
    terminal.start("1", "--play", name="break")
    terminal.shows("moves 0")
    terminal.press("1")
    terminal.shows("moves 1")
    terminal.press("C-c")
    terminal.shows("ended=1")
    terminal.tmux("respawn-pane", "-k")
    terminal.shows("moves 1", "as you left it")


@pytest.mark.long
def test_q_ends_the_game():
    async def play(pilot, app):
        await pilot.press("q")
        assert app.return_code == 0

    game(1, play)


@pytest.mark.long
def test_the_arrows_choose_and_enter_does_it():
    async def play(pilot, app):
        for key, chosen in [("down", 2), ("down", 1), ("up", 2)]:
            await pilot.press(key)
            await shows(pilot, app, f"▶ {chosen} ")
        await pilot.press("h")
        await shows(pilot, app, "Tip 1 of 3", "▶ 2  Kill n1")
        await pilot.press("enter")
        await shows(pilot, app, "✗ dead", "moves 1", "▶ 1 ")

    game(1, play)


@pytest.mark.long
def test_the_tools_have_keys_and_a_wrong_key_only_says_so():
    async def play(pilot, app):
        for keys, seen in [
            ("u", "Undo: that doesn't work now"),
            ("3", "That key does nothing"),
            ("11", "moves 2"),
            ("0", "That key does nothing"),
            ("u", "moves 1"),
            ("я", "The keys are Latin letters"),
            ("r", "moves 0"),
            (["1", "escape"], "That key does nothing"),
            ("5", "Back"),
            (["escape"], "Lose a message (3 left)..."),
        ]:
            await pilot.press(*keys)
            await shows(pilot, app, seen)

    game(5, play, second=True)


@pytest.mark.long
def test_a_click_on_an_offer_a_letter_or_a_tool_chooses_it():
    async def play(pilot, app):
        await click_on(pilot, app, "Ann writes bread")
        await shows(pilot, app, "moves 1")
        await click_on(pilot, app, "from n2", hover=True)
        await shows(pilot, app, '▶ 2  Deliver "store bread" to n1')
        await click_on(pilot, app, "from n2")
        await shows(pilot, app, "n1 stores bread", "moves 2")
        await click_on(pilot, app, "Goal")
        await click_on(pilot, app, "Undo")
        await shows(pilot, app, "moves 1")
        await click_on(pilot, app, "Tip")
        await shows(pilot, app, "Tip 1 of 3")
        await click_on(pilot, app, "Quit")
        assert app.return_code == 0

    game(5, play, second=True)


@pytest.mark.long
def test_a_hash_is_chosen_by_a_letter_by_the_arrows_or_by_a_click():
    async def play(pilot, app):
        await pilot.press("1", "left", "left")
        await shows(pilot, app, "▶g ", "▶ g  Look below db7", " 0  Let a second pass")
        await pilot.press("c")
        await shows(pilot, app, "what is below dc7", "moves 2")
        await pilot.press("right", "enter")
        await shows(pilot, app, "everything below it is equal too", "moves 3")
        branch = next(one for one in app.screen.levels.view().picture.sketch.rows[-1] if one.offer)
        await click_on(pilot, app, branch.hashes[0])
        await shows(pilot, app, "its keys", "moves 4")

    game(9, play)


@pytest.mark.long
def test_only_the_left_button_makes_a_move():
    async def play(pilot, app):
        [y] = [y for y, row in enumerate(text(app).splitlines()) if "▶ 1 " in row]
        for button, moves in ((3, 0), (2, 0), (1, 1)):
            for kind in (MouseDown, MouseUp):  # as a terminal sends them: the pilot's click skips the app
                app.post_message(kind(None, 8, y, 0, 0, button, False, False, False))
            await pilot.pause()
            await pilot.pause()
            assert app.screen.levels.view().moves == moves

    game(5, play, second=True)


@pytest.mark.long
def test_a_double_click_does_not_choose_what_its_first_click_has_put_there():
    async def play(pilot, app):
        [y] = [y for y, row in enumerate(text(app).splitlines()) if "▶ 1 " in row]
        await pilot.double_click(offset=(8, y))
        assert "moves 1" in text(app)
        assert "▶ 1  Ann reads" in text(app).splitlines()[y]

    game(1, play)


@pytest.mark.long
def test_the_game_follows_the_size_of_its_window():
    async def play(pilot, app):
        await pilot.resize_terminal(40, 10)
        await shows(pilot, app, "A part is hidden", "Ann writes")
        await pilot.resize_terminal(120, 40)
        await shows(pilot, app, "█", "n4 replica")

    game(5, play, second=True)


@pytest.mark.processes
@pytest.mark.parametrize(("keys", "code"), [(["q"], 1), (["C-c"], 1), ([*digits(1), "C-c"], 0)])
def test_q_and_ctrl_c_leave_the_terminal_clean(terminal, keys, code):
    terminal.start("1", "--play", name="break")
    terminal.shows("Chapter 1, step 2 of ", "moves 0")
    terminal.press(*keys[:-1])
    terminal.shows(f"moves {len(keys) - 1}")
    terminal.press(keys[-1])
    terminal.shows(f"ended={code}", "won level 1", without="Goal")
    check_terminal(terminal)


# -- in the book ---------------------------------------------------------------------------------


GAME = BeginStep(Stop(1, Step.BREAK))


async def to_the_button(pilot, app):
    await shows(pilot, app, "Esc chapters")
    viewport = app.book.context.page.viewport
    viewport.choose([target for target in viewport.page.targets if target.link == GAME][-1])
    app.book.context.changed()
    await shows(pilot, app, "Play the game", "Enter go")
    return viewport


@pytest.mark.long
def test_esc_comes_back_to_the_same_place_and_the_game_waits():
    async def read(pilot, app):
        viewport = await to_the_button(pilot, app)
        page = text(app).splitlines()[:-1]
        await pilot.press("enter")
        app.book.follow(PlayLevel(1))
        await pilot.press("1", "tab", "ctrl+p", "f")
        await shows(pilot, app, "heard ok for milk", "Esc Back")
        assert [type(screen) for screen in app.screen_stack[1:]] == [GameScreen]
        await pilot.press("escape")
        await shows(pilot, app, "Esc chapters")
        assert text(app).splitlines()[:-1] == page
        assert viewport.chosen.link == GAME, "Enter leaves out no step"
        await click_on(pilot, app, "Play the game")
        await shows(pilot, app, "Chapter 1, step 2 of ", "moves 1")
        await click_on(pilot, app, "Back")
        await shows(pilot, app, "Esc chapters")
        app.book.follow(PlayLevel(2))
        await shows(pilot, app, "Chapter 2, step 2 of ", "moves 0")
        await pilot.press("escape")
        await shows(pilot, app, "Esc chapters")
        app.book.follow(PlayLevel(1))
        await shows(pilot, app, "moves 1", "as you left it")
        await pilot.press("enter")
        await shows(pilot, app, "Choose a move")

    book(1, read)


@pytest.mark.long
def test_a_win_shows_in_the_lesson_and_in_the_list_of_chapters(tmp_path, monkeypatch):
    monkeypatch.chdir(workspace.begin(tmp_path / "kv").folder)

    async def read(pilot, app):
        await to_the_button(pilot, app)
        assert "is done" not in text(app)
        await pilot.press("enter", *digits(1))
        await shows(pilot, app, "Saved as", "chapters/01_hashmap/break.scenario")
        await pilot.press("escape")
        await shows(pilot, app, "Play the game   ✓ Chapter 1, step 2 of 4: Break is done.")
        await pilot.press("escape")
        await shows(pilot, app, "● Break")

    book(1, read)


@pytest.mark.long
def test_a_win_without_a_folder_is_saved_once_there_is_one(tmp_path):
    async def read(pilot, app):
        await to_the_button(pilot, app)
        await pilot.press("enter", *digits(1))
        await shows(pilot, app, "Your win is kept")
        await pilot.press("escape")
        app.book.follow(UseFolder("~/kv"))
        await shows(pilot, app, "is now in this folder", "Break is done")
        assert (1, "break") in workspace.find(tmp_path / "kv").done()

    book(1, read)


@pytest.mark.processes
@pytest.mark.usefixtures("shared_verdicts")
def test_the_typed_way_leads_with_the_game(tmp_path, monkeypatch):
    monkeypatch.chdir(workspace.begin(tmp_path / "kv").folder)

    async def read(pilot, app):
        await shows(pilot, app, "Esc chapters")
        app.book.turn("exercise")
        await shows(pilot, app, "Watch the bad day")
        app.book.follow(OpenPage("break"))
        await shows(pilot, app, "Edit break.scenario")
        assert "--play" not in text(app).partition("Edit")[0]
        await pilot.press("enter")
        await shows(pilot, app, "Chapter 1, step 2 of ")

    book(1, read)


@pytest.mark.long
@pytest.mark.parametrize(("number", "second"), [(1, False), (9, True)])
def test_a_double_click_on_a_server_neither_restarts_it_nor_wipes_it_twice(number, second):
    async def play(pilot, app):
        [at] = [(row.index("[n1]"), y) for y, row in enumerate(text(app).splitlines()) if "[n1]" in row]
        await pilot.double_click(offset=at)
        assert "moves 1" in text(app)

    game(number, play, second=second)
