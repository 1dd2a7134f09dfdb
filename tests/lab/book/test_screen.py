"""The book in the lab's window."""

from __future__ import annotations

import sys
from collections.abc import Awaitable, Callable
from contextlib import nullcontext
from functools import partial
from pathlib import Path

import pytest
from textual import events
from textual import events as ui
from textual.pilot import Pilot

from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.chapters import chapter
from kvlab.course.curriculum import OWN_DESIGN, Track
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import checkpoints, user_state
from kvlab.lab.app import LabApp
from kvlab.lab.book.base_page import BookPage
from kvlab.lab.book.blocks import Button, Prose, linked, said
from kvlab.lab.book.layout import console, lay_out
from kvlab.lab.book.links import OpenChapter, OpenLesson, OpenPage, PlayFigure, ReadFile
from kvlab.lab.book.pages.mydb.page import MydbPage
from kvlab.lab.book.viewport import Viewport
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.widgets import LabCanvas
from tests.lab.pilot import click_on, did, everything, lab, lines_done, shows, sim, text, until

pytestmark = pytest.mark.long

GOLDEN = Path(__file__).parents[1] / "golden"
PRESSES_MAX = 60


@pytest.fixture(autouse=True)
def _own_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("VISUAL", sys.executable)
    monkeypatch.chdir(tmp_path)


def book(
    test: Callable[[Pilot[None], LabApp], Awaitable[None]],
    number: int = 0,
    side: str = "lesson",
    **options: object,
) -> None:
    """Run `kvlab lab` with this test, as if you had left it at this side of this chapter."""
    if number:
        user_state.save(user_state.Bookmark(chapter=number, side=side))
    options.setdefault("size", (80, 24))
    lab(test, lambda stage: sim(stage, {1: 1, 2: 3}.get(stage, 5)), with_book=True, **options)


async def go_to(pilot: Pilot[None], app: LabApp, section: str) -> None:
    await shows(pilot, app, "Esc chapters")
    await pilot.press("c")
    await click_on(pilot, app, section)
    await shows(pilot, app, "Esc chapters")


@pytest.fixture
def looks_like(golden):
    def compare(name: str, app: LabApp) -> None:
        golden(GOLDEN / f"{name}.txt", "".join(f"{row.rstrip()}\n" for row in text(app).splitlines()))

    return compare


def styled(app: LabApp, style: str) -> str:
    """Return the text of the page that has this style's background."""
    canvas, color = app.book.text.query_one(LabCanvas), console(Theme()).get_style(style).bgcolor
    rows = (canvas.render_line(y) for y in range(1, app.size.height - 1))
    return "".join(part.text for row in rows for part in row if part.style.bgcolor == color).strip()


def test_the_keys_of_a_page() -> None:
    async def press(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Enter play")
        context, viewport = app.book.context, app.book.context.page.viewport
        assert styled(app, "chosen") == "▶ Play with it"
        for key, top in [("space", 20), ("b", 0), ("end", viewport.top_max), ("home", 0)]:
            assert (app.book.press(key), viewport.top) == (True, top)
        for key, notice in [
            ("n", "Press / to search."),
            ("f5", ""),
            ("y", "That key does nothing"),
            ("j", ""),
        ]:
            app.book.press(key)
            assert context.notice[:21] == notice
        for title, key in [
            ("keys", "question_mark"),
            ("", "question_mark"),
            ("contents", "c"),
            ("", "escape"),
        ]:
            app.book.press(key)
            assert (context.page.title, "Esc back" in text(app)) == (title, bool(title))
        app.book.press("down")
        assert "[+] What you'll" in styled(app, "chosen")
        app.book.press("enter")
        assert all(words in text(app) for words in ("Enter close", "After this chapter", "You need"))
        app.book.press("enter")
        assert "After this chapter" not in text(app)
        await pilot.press("slash", "tab", *"milk", "enter")
        await shows(pilot, app, "milk: ")
        assert "milk" in styled(app, "found")
        app.book.press("escape")
        assert (styled(app, "found"), app.shows_chapters) == ("", False)

    book(press, 1)


def test_the_mouse_in_a_page() -> None:
    async def point(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Enter play")
        viewport, pane = app.book.context.page.viewport, app.book.text
        for wheel, top in [(ui.MouseScrollDown, 3), (ui.MouseScrollUp, 0)]:
            before = text(app)
            app.post_message(wheel(None, 5, 10, 0, 1, 0, False, False, False))
            await until(pilot, app, lambda before=before: text(app) != before, "the wheel")
            assert viewport.top == top
        for place, top in [((79, 22), viewport.top_max), ((78, 1), viewport.top_max), ((79, 1), 0)]:
            await pilot.click(offset=place)
            assert viewport.top == top
            assert text(app).splitlines()[22 if top else 1].endswith("┃")
        await click_on(pilot, app, "/ search")
        await shows(pilot, app, "Search this page for:")
        await pilot.press("escape")
        assert (app.focused, "Search this page" in text(app)) == (pane, False)
        await click_on(pilot, app, "/ search")
        await pilot.click(offset=(70, 1))
        await until(pilot, app, lambda: "Search this page" not in text(app), "the line to close")
        await click_on(pilot, app, "Build")
        await shows(pilot, app, "Build it", "[Build]")
        await pilot.press("shift+tab")
        await shows(pilot, app, "1/1 up")

    book(point, 1)


def test_a_wide_window_is_shared_until_you_zoom() -> None:
    async def share(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "1/1 up", "f full width", "or press Shift+Tab.")
        player = app.controls.runner.player
        for alone in (True, False):
            app.book.press("f")
            assert (player.hidden, app.pane.display, "full width" in text(app)) == (
                alone,
                not alone,
                not alone,
            )
        app.book.press("tab")
        await shows(pilot, app, "or press Tab.")
        await pilot.click(offset=(110, 20))
        await shows(pilot, app, "or a click: back to this page")
        await until(pilot, app, lambda: "To play" not in text(app), "the caption of the cluster")
        assert styled(app, "chosen") == ""

    book(share, 1, size=(118, 30))


@pytest.mark.parametrize(("key", "words"), [("k", "which node?"), ("question_mark", "")])
def test_what_you_opened_in_the_cluster_does_not_follow_you(key: str, words: str) -> None:
    async def leave(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "(1 of ")
        app.controls.press(key)
        assert app.controls.view().help or words in app.controls.view().prompt
        app.book.press("tab")
        assert (app.controls.view().prompt, app.controls.view().help) == ("", 0)

    book(leave, 1, "cluster")


def test_escape_and_another_chapter_cancel_a_run() -> None:
    async def cancel(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Enter play")
        for stop in (partial(app.book.press, "escape"), partial(app.book.follow, OpenChapter(2))):
            app.book.follow(PlayFigure(Path("01_hashmap/restart.scenario")))
            stop()
        await until(pilot, app, lambda: app.driver.config.stage == 2, "a cluster of stage 2")
        assert (app.book.context.side, app.shows_chapters, app.book.context.runs.what) == (
            "lesson",
            False,
            "",
        )
        app.book.follow(ReadFile(Path("nowhere.md")))
        assert "nowhere.md: No such file" in text(app)

    book(cancel, 1)


@pytest.mark.processes(sometimes=True)  # the check of the piece may not have begun when the page shows
def test_one_folder_serves_every_page_that_asked_for_it(tmp_path: Path) -> None:
    async def choose(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "your database", "Use my folder ~/kv")
        app.book.turn("lesson")
        app.book.follow(OpenPage("break"))
        assert "a scenario of commands" in text(app)
        app.book.press("enter")
        assert "Edit break.scenario" in text(app)
        app.book.press("tab")
        assert "mydb_1.py begins" in text(app)
        app.book.follow(OpenPage("measure"))
        assert "Running ..." in text(app)

    workspace.begin(tmp_path / "kv")
    book(choose, 1, "exercise")
    assert user_state.bookmark().folder == str(tmp_path / "kv")


def bars(app: LabApp) -> list[str]:
    """Return the header and the footer of the page."""
    canvas, rows = app.book.text.query_one(LabCanvas), range(app.size.height)
    return [" ".join(canvas.render_line(y).text.split()) for y in (0, *rows[app.book.context.rows + 1 :])]


def test_each_link_leads_to_its_page_and_the_bookmark_follows_at_once() -> None:
    learn, moves = "Chapter 1, step 1 of 4: [Learn] Break Build Repair", "↑↓ Space move Enter"
    build = "Chapter 1, step 3 of 4: Learn Break [Build] Repair Hash map"
    last = [OpenLesson(OWN_DESIGN), "Your own design", "c contents / search Tab cluster Esc back", 2]
    way = [
        [OpenPage("exercise"), build, "↑↓ move Enter go s skip Tab cluster Esc chapters ? keys", 1],
        [OpenChapter(1), f"{learn} Hash map", f"{moves} play s skip c contents / search Tab code", 1],
        last,
        last,
        [OpenChapter(1), f"{learn} Hash map", "Tab code Esc chapters", 1],
        [OpenPage("predict"), f"{learn} guess", "↑↓ move s skip Tab code Esc back ? keys", 2],
    ]

    async def follow(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "(1 of ")
        await pilot.press("k", "1")  # so another chapter would ask first
        await until(pilot, app, lambda: app.controls.runner.played_with, "the kill")
        for link, header, footer, pages in way:
            app.book.follow(link)
            await until(pilot, app, lambda: bars(app)[0], "the page")
            assert (bars(app)[0], len(app.book.context.stack), app.book.context.notice) == (header, pages, "")
            assert footer in bars(app)[1]
            colors = [part.style.bgcolor for part in app.book.text.query_one(LabCanvas).render_line(0)]
            assert len(set(colors)) == (2 if "step" in header else 1), "the step stands out"
            assert user_state.bookmark().side == app.book.context.side
        app.book.follow(OpenChapter(2))
        assert app.book.context.confirmed
        app.book.press("question_mark")  # any other key does what it always does
        assert (app.book.context.page.title, app.book.context.confirmed) == ("keys", None)
        app.book.press("escape")
        app.book.press("1")
        await shows(pilot, app, "your guess", "Back to the questions.")
        assert app.controls.view().title == "Chapter 1, step 1 of 4 · your guess"

    book(follow, 1, "cluster")


def test_a_project_has_its_own_pages_and_leaves_your_place_in_the_chapter_alone() -> None:
    async def visit(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "contents")
        app.book.press("end")
        place = app.book.context.page.viewport.block
        app.book.open_project(project := find_exercise("too-big"))
        assert bars(app)[0] == f"{project.title} letter code cluster"
        app.book.press("end")
        app.book.press("enter")
        assert "You write too_big.py in a folder of your own." in text(app)
        assert (user_state.bookmark().side, user_state.bookmark().places) == ("", {1: place})
        app.book.open(1)
        assert (app.book.context.project, app.book.context.page.viewport.block) == (None, place)

    book(visit, 1)


@pytest.mark.parametrize(
    ("size", "columns", "footer"),
    [
        ((60, 24), 60, ["↑↓ Space move Enter play s skip Tab code Esc chapters"]),
        ((140, 30), 66, ["↑↓ Space move Enter play s skip c contents / search Tab code",
                         "Esc chapters f full width ? keys"]),
    ],
)  # fmt: skip
def test_a_narrow_page_shows_fewer_keys_or_two_rows_of_them(size, columns, footer) -> None:
    async def look(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Enter play")
        assert (app.book.context.room[0], bars(app)[1:]) == (columns, footer)
        app.book.context.push(BookPage("x" * 50))
        assert text(app).startswith(" Chapter 1, step 1 of 4: [Learn] ")
        assert "Repair" in bars(app)[0]

    book(look, 1, size=size)


def test_tab_goes_round_escape_leads_back_and_the_book_opens_where_you_left_it(looks_like) -> None:
    async def read(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Begin with bad day 1")
        looks_like("book_chapters", app)
        await pilot.press("5", "enter")
        await shows(pilot, app, "Friday, 6 p.m.")
        looks_like("book_lesson", app)
        await pilot.press("tab")
        await shows(pilot, app, "Make the folder ~/kv")
        await pilot.press("tab")
        await shows(pilot, app, "5/5 up", "Tab lesson")
        await pilot.press("escape")
        await shows(pilot, app, "Make the folder")
        await pilot.press("shift+tab")
        await go_to(pilot, app, "Real systems")

    async def again(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Chapter 5, step 4 of 4", "Kingsbury")
        await pilot.press("escape")
        await shows(pilot, app, "Chapter 5: Quorum")

    async def at_the_list(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Chapter 5: Quorum")

    for test in (read, again, at_the_list):
        book(test)


def test_a_stage_opens_without_the_book_and_tab_puts_the_lesson_next_to_it() -> None:
    async def beside(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "(1 of ", "Tab lesson")
        assert app.book is None
        await pilot.press("tab")
        await shows(pilot, app, "4. Replication", "5/5 up", "To play, click here or press Shift+Tab.")
        await pilot.press("w", "shift+tab", "g")
        await until(pilot, app, lambda: len(lines_done(app)) == 2, "a read")
        assert lines_done(app)[1].startswith("get")
        await click_on(pilot, app, "4. Replication")
        await shows(pilot, app, "To play")
        await pilot.resize_terminal(80, 24)
        await until(pilot, app, lambda: "5/5 up" not in text(app), "the lesson alone")
        await shows(pilot, app, "4. Replication")

    lab(beside, with_book=True)


def test_search_opens_folds_and_a_term_explains_itself_in_ascii() -> None:
    async def search(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Friday")
        await pilot.press("slash", *"prove", "enter")
        await shows(pilot, app, "prove that a read quorum", "prove: 1 of ")
        await pilot.press("slash", *"zebra", "enter")
        await shows(pilot, app, "This page has no 'zebra'.")
        await pilot.press("escape")
        await go_to(pilot, app, "Three numbers")
        await shows(pilot, app, "Enter explain")
        await pilot.press("enter")
        await shows(pilot, app, "| Quorum: ")
        assert text(app).isascii()

    book(search, 5, theme=Theme(color=False, ascii=True))


def test_a_guess_is_acted_out_and_counts_and_your_cluster_stays(looks_like) -> None:
    async def guess(pilot: Pilot[None], app: LabApp) -> None:
        await go_to(pilot, app, "Make a guess")
        own = app.driver
        await pilot.press("2")
        await shows(pilot, app, "Chapter 6, step 1 of 4 · your guess", "slow motion")
        player = app.controls.runner.player
        assert player.film.left_s / player.rate <= 20 < player.film.left_s
        assert "Yes:" not in text(app)
        await pilot.press("enter")
        await shows(pilot, app, "Yes: ", "Back to the lesson.")
        await pilot.press("enter")
        await shows(pilot, app, "Yes: ", "Watch it again")
        assert (app.driver, player.rate) == (own, 1.0)
        looks_like("book_guess", app)

    async def next_day(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Yes: ", "Watch it again")

    book(guess, 6, animate=True)
    assert user_state.bookmark().guesses == {6: ("2", "2")}
    book(next_day)


def test_the_servers_of_a_figure_are_there_to_play_with() -> None:
    async def figure(pilot: Pilot[None], app: LabApp) -> None:
        await click_on(pilot, app, "Play with it")
        await shows(
            pilot, app, "Chapter 5, step 1 of 4 · the story · chapter 4's store", "Watch what happens."
        )
        await pilot.press("k", "2")
        await did(pilot, app, "kill n2")
        await pilot.press("enter")
        await shows(pilot, app, "the lesson's run", "Back to the lesson.")
        await pilot.press("tab", "shift+tab")
        await shows(pilot, app, "Chapter 5, step 1 of 4: Learn", "5/5 up")

    book(figure, 5)


def test_a_figure_opens_while_the_tour_is_in_the_middle_of_a_step() -> None:
    async def early(pilot: Pilot[None], app: LabApp) -> None:
        await until(pilot, app, lambda: app.controls.touring.busy, "the first write")
        await click_on(pilot, app, "Play with it")
        await shows(pilot, app, "the story")

    book(early, 5, size=(120, 40), animate=True)


def test_the_next_chapter_asks_before_it_ends_a_cluster_that_you_played_with() -> None:
    async def onward(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "(1 of ")
        await pilot.press("k", "1")
        await did(pilot, app, "kill n1")
        await pilot.press("tab", "slash", *"Next: Learn", "enter")
        await click_on(pilot, app, "Next: Learn (Chapter 2")
        await shows(pilot, app, "End the one that you played with?")
        await pilot.press("n")
        assert (app.book.context.chapter.number, app.driver.config.stage) == (1, 1)
        await pilot.press("enter", "y")
        await shows(pilot, app, "2. CAP")
        await until(pilot, app, lambda: app.driver.config.stage == 2, "a cluster of stage 2")

    book(onward, 1, "cluster")


def test_the_list_asks_too_before_it_ends_a_cluster_that_you_played_with() -> None:
    async def choose(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "(1 of ")
        await pilot.press("k", "1")
        await until(pilot, app, lambda: app.controls.runner.played_with, "the kill")
        await pilot.press("escape", "escape", "2")
        for no in ("n", "escape"):
            await pilot.press("enter")
            await shows(pilot, app, "Chapter 2 has its own cluster. End the one that you played with?")
            await pilot.press(no, "y")
            await shows(pilot, app, "Esc stay in chapter 1")
        assert app.driver.config.stage == 1
        await pilot.press("enter", "y")
        await shows(pilot, app, "2. CAP")
        await until(pilot, app, lambda: app.driver.config.stage == 2, "a cluster of stage 2")

    book(choose, 1, "cluster")


def test_the_book_follows_a_tour_that_goes_on_to_the_next_stage() -> None:
    async def follow(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "1. Hash map", "(1 of ")
        app.action_act("open_stage 2")  # what t does at the end of a tour
        await shows(pilot, app, "2. CAP", "3/3 up")

    book(follow, 1, "cluster", size=(120, 40))


def test_a_bookmark_that_points_nowhere_opens_the_book_all_the_same() -> None:
    async def listed(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "bad day")
        await pilot.press("1", "enter")
        await shows(pilot, app, "Chapter 1, step ")
        await pilot.press("tab")
        await shows(pilot, app, "Make the folder")

    user_state.save(user_state.Bookmark(2, 77, "lesson", {1: 10**9}, {1: ("no", "choice")}, "/nowhere\0"))
    book(listed)


@pytest.mark.parametrize("idle_in", [3, 5])
def test_an_idle_window_leaves_your_place_alone(idle_in: int) -> None:
    async def idle(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "contents")
        user_state.save(
            user_state.Bookmark(chapter=5, side="lesson", places={5: 30})
        )  # from the other window

    user_state.save(user_state.Bookmark(places={3: 4, 5: 4}))
    book(idle, idle_in)
    assert (user_state.bookmark().chapter, user_state.bookmark().places) == (5, {3: 4, 5: 30})


@pytest.mark.processes(sometimes=True)  # the check of the piece may not have begun when the page shows
@pytest.mark.parametrize("inside", [True, False])
def test_a_moved_folder_is_followed_or_asked_for(
    inside: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    mine = workspace.begin(tmp_path / "kv")
    mine.choose_track(Track.PIECES)
    user_state.save(user_state.Bookmark(folder=str(mine.folder)))
    monkeypatch.chdir(mine.folder if inside else tmp_path)

    async def move(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "~/kv/chapters")
        mine.folder.rename(tmp_path / "course")
        await shows(pilot, app, "~/kv is gone", "~/course/chapters" if inside else "Choose another folder")

    book(move, 1, "exercise")
    assert not mine.folder.exists()
    assert user_state.bookmark().folder == str(tmp_path / "course" if inside else mine.folder)


@pytest.mark.processes
@pytest.mark.usefixtures("shared_verdicts")
def test_no_window_is_too_small(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(workspace.begin(tmp_path / "kv").folder)

    async def shrink(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Watch the bad day")
        for keys in (["x"], ["tab", "k"], ["escape", "tab", "x"], ["slash"], ["escape", "escape"]):
            for size in [(2, 30), (1, 1), (200, 2)]:
                await pilot.resize_terminal(*size)
                await pilot.pause()
            await pilot.press(*keys)
        for size in [(1, 1), (2, 30), (80, 24)]:
            await pilot.resize_terminal(*size)
        await shows(pilot, app, "bad day")

    book(shrink, 1, "exercise")


@pytest.mark.processes
def test_a_solved_break_it_says_that_you_won(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    mine = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(mine.folder)
    (mine.chapter_folder(chapter(1)) / "break.scenario").write_text(
        chapter(1).file("break_solution.scenario").read_text()
    )

    async def solve(pilot: Pilot[None], app: LabApp) -> None:
        app.book.follow(OpenPage("break"))
        await shows(pilot, app, "no-lost-writes is broken", "You won!")
        await until(pilot, app, lambda: (1, "break") in mine.done(), "the progress")

    book(solve, 1)


@pytest.mark.processes
@pytest.mark.usefixtures("shared_verdicts")
def test_from_no_folder_to_the_last_green_check(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    editor = tmp_path / "editor.py"
    editor.write_text(f"import shutil, sys; shutil.copy({str(mydb(1).solution_file)!r}, sys.argv[1])")
    monkeypatch.setenv("VISUAL", f"{sys.executable} {editor}")
    monkeypatch.setattr(LabApp, "suspend", lambda _: nullcontext())  # a test has no terminal to give away

    async def build(pilot: Pilot[None], app: LabApp) -> None:
        await click_on(pilot, app, "Choose another folder")
        await pilot.press("enter")
        await until(pilot, app, lambda: "Choose a new folder." in app.book.context.notice, "the refusal")
        await click_on(pilot, app, "Make the folder")
        await shows(pilot, app, "mydb_1.py begins as an empty class")
        await pilot.press("e")
        await shows(pilot, app, "It works!")
        await pilot.press("r")
        await shows(pilot, app, "mydb_1.py", "1/1 up")

    book(build, 1, "exercise")
    assert ("mydb-1", "build") in workspace.find(tmp_path / "kv").done()


@pytest.mark.processes
def test_save_of_your_database_leads_to_its_failure_its_tips_and_a_fresh_start(tmp_path, monkeypatch):
    monkeypatch.chdir((mine := workspace.begin(tmp_path / "kv")).folder)
    of = mydb(1)

    async def build(pilot, app):
        await shows(pilot, app, "Watch the bad day")
        mine.piece(of).write_text(f"{of.starter_text}ROOM = 3\n")
        for key, words in (("w", "Next mark"), ("h", "Tip 1 of"), ("t", "Esc back")):
            await shows(pilot, app, "Watch it go wrong")
            await pilot.press(key)
            await shows(pilot, app, words)
            await pilot.press("escape")
        await pilot.press("end")
        await click_on(pilot, app, "Start over")
        await shows(pilot, app, "Watch the bad day", "mydb_1.1.bak")

    book(build, 1, "exercise")
    assert mine.hints_seen(of.key, of.milestones[0]) == 1


@pytest.mark.processes
@pytest.mark.usefixtures("shared_verdicts")
def test_page_shows_one_milestone_at_a_time_and_says_when_one_breaks(tmp_path, monkeypatch):
    monkeypatch.chdir((mine := workspace.begin(tmp_path / "kv")).folder)
    of = mydb(1)

    async def build(pilot, app):
        await shows(pilot, app, "Milestone 1 of 9", "Ann saves her cart")
        await until(pilot, app, lambda: bool(checkpoints.load(mine, of).text), "the check of the starter")
        mine.piece(of).write_text(solution_text(1, 2))
        await shows(pilot, app, "✓ ✓ ✓ ● ○", "milestone 4 of 9 is next", "Next: A full server")
        assert ("Watch it go wrong" in text(app), f" 3 {of.milestones[2].rule}" in text(app)) == (False, True)
        await pilot.press("m")
        await click_on(pilot, app, "1. get returns")
        await shows(pilot, app, "Ann saves her cart", "as it was then", f"4. {of.milestones[3].rule[:20]}")
        await pilot.press("escape")
        mine.piece(of).write_text(solution_text(1, 1))
        await shows(pilot, app, "✓ ✗ • ● ○", "still at milestone 4", "has passed before", "Watch it go wrong")
        await pilot.press("h")
        await shows(pilot, app, "What you have changed", "return self.store[key]")
        await pilot.press("h")
        mine.piece(of).write_text("class")
        await shows(pilot, app, "Tip 1 of", "No check could run")
        mine.piece(of).write_text(solution_text(1, 1))
        await shows(
            pilot,
            app,
            f"Tips for milestone 4: {of.milestones[3].rule[:20]}",
            "Checked: milestone 2 of 9 fails",
        )
        mine.piece(of).write_text(solution_text(1, 2))
        await shows(pilot, app, "Next: A full server")
        await pilot.press("t")
        mine.piece(of).write_text(solution_text(1))
        await shows(pilot, app, "Checked: all 9 milestones pass")

    book(build, 1, "exercise")


@pytest.mark.processes
def test_first_save_never_shows_the_verdict_of_the_starter(tmp_path, monkeypatch):
    monkeypatch.chdir((mine := workspace.begin(tmp_path / "kv")).folder)
    checked = []
    monkeypatch.setattr(MydbPage, "_show_new_verdict", lambda page: checked.append(page))

    async def build(pilot, app):
        await until(pilot, app, lambda: bool(checked), "the check of the starter")
        monkeypatch.setattr(MydbPage, "poll", lambda page: None)  # the page is drawn before it looks again
        mine.piece(mydb(1)).write_text(mydb(1).solution_file.read_text())
        await pilot.resize_terminal(81, 24)
        await shows(pilot, app, "○ ○ ○ ○ ○ ○ ○ ○ ○", "Checking ...")

    book(build, 1, "exercise")


@pytest.mark.processes
@pytest.mark.usefixtures("shared_verdicts")
def test_debugger_in_the_book_shows_each_save_and_enter_leads_back(tmp_path, monkeypatch):
    monkeypatch.chdir((mine := workspace.begin(tmp_path / "kv")).folder)
    right = mydb(1).solution_file.read_text()

    async def build(pilot, app):
        await shows(pilot, app, "Watch the bad day")
        early = events.Key("right", None)  # pressed while the run is recorded
        await pilot.press("d")
        await shows(pilot, app, "event 1 of")
        app.screen.post_message(early)
        await pilot.press("question_mark")
        await shows(pilot, app, "you are here")
        assert app.screen.levels.view().debugging.frame.row == 0
        await pilot.press("escape")
        piece = mine.piece(mydb(1))
        piece.write_text(right.replace("pop(0)", "pop(1)"))
        await shows(pilot, app, "milestone 5 of 9")
        await pilot.press("w")
        await shows(pilot, app, "Next mark", "pop(1)")
        piece.write_text(right.replace("pop(0)", "pop(-2)"))
        await shows(pilot, app, "After your save", "pop(-2)")
        piece.write_text(right.replace("pop(0)", "pop("))
        await shows(pilot, app, "still the old run", "pop(-2)")
        piece.unlink()
        await shows(pilot, app, "isn't there any more")
        piece.write_text(right)
        await shows(pilot, app, "All 5 checks pass now", "survives this day")
        for _ in range(20):
            if "press Enter again" not in text(app):
                await pilot.press("enter")
        await pilot.press("enter")
        await shows(pilot, app, "It works!")

    book(build, 1, "exercise")


@pytest.mark.processes
def test_you_can_watch_your_code_fail_a_check(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    mine, leader = workspace.begin(tmp_path / "kv"), chapter(10)
    monkeypatch.chdir(mine.folder)
    counts_copies = (
        "def committed(log, term, stored):\n"
        "    return max(log.committed, sorted(stored)[-majority(len(stored))])\n"
    )
    mine.piece(leader).write_text(f"{leader.file('solution.py').read_text()}\n\n{counts_copies}")

    async def watch(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "never both hear ok")
        own = app.driver
        await click_on(pilot, app, "Watch it go wrong")
        await shows(
            pilot, app, "Chapter 10, step 3 of 3 · the check", "breaks this rule", "Back to the code."
        )
        payments = [op for op in app.driver.model.operations.values() if op.value in (b"40", b"30")]
        assert [op.outcome for op in payments] == ["ok", "ok"]
        await pilot.press("enter")
        await shows(pilot, app, "never both hear ok")
        assert app.driver is own

    book(watch, 10, "exercise")


# -- a reader who only presses Enter always gets onward ------------------------------------------


async def press_enter(pilot, app):
    """Press Enter, and wait for the end of the run that it may begin."""
    await pilot.press("enter")
    await until(pilot, app, lambda: app.book is None or not app.book.context.running, "the run")
    await app.controls.touring.settled()
    await until(pilot, app, lambda: not (app.pane.display and app.controls.runner.dirty), "the next frame")


def test_enter_leads_from_the_list_through_the_figure_and_the_guess_to_the_tour():
    async def keep_pressing(pilot, app):
        seen = []
        while "Ann opens her cart. How long" not in text(app):
            seen.append(text(app))
            assert len(seen) < PRESSES_MAX, seen[-1]
            await press_enter(pilot, app)
        for part in ("the story", "the lesson's run", "Memory ends", "What's your guess?", "Take the tour"):
            assert any(part in screen for screen in seen), part
        assert user_state.bookmark().guesses == {}, "Enter never answers"

    book(keep_pressing)


def test_the_other_guesses_leave_out_the_lessons_and_all_five_count():
    async def guess(pilot, app):
        await go_to(pilot, app, "Make a guess")
        await click_on(pilot, app, "Guess 4 more")
        await shows(pilot, app, "1 of 5: ", "Yes: bread.", "2 of 5: ")
        for _ in range(4):
            while "Press the number" not in text(app):
                await press_enter(pilot, app)
            await pilot.press("1")
            await shows(pilot, app, "Back to the questions.")
            await press_enter(pilot, app)
            await shows(pilot, app, " of 5: ")  # the book is blank until it has its size again
        assert app.book.context.reader.noted[1, "predict"] == "2/5"
        for _ in range(PRESSES_MAX):
            await press_enter(pilot, app)
            if len(app.book.context.stack) == 1:
                return
        pytest.fail(text(app))

    user_state.save(user_state.Bookmark(guesses={1: ("bread", "bread")}))
    book(guess, 1)


def test_enter_opens_a_fold_closes_it_and_reads_on_and_an_arrow_goes_back_to_it():
    async def keep_pressing(pilot, app):
        await shows(pilot, app, "Enter play")
        viewport = app.book.context.page.viewport
        for key in ("space", "enter", "enter"):
            app.book.press(key)
        assert "Enter read on" in text(app)
        app.book.press("up")
        assert viewport.chosen is not None
        app.book.press("question_mark")
        for _ in range(3):
            if app.book.context.page.title == "keys":
                app.book.press("enter")
        assert app.book.context.page.viewport is viewport, "the end of a page leads back"

    book(keep_pressing, 1)


def test_a_second_enter_waits_for_the_run_that_the_first_has_begun():
    async def twice(pilot, app):
        await shows(pilot, app, "Enter play")
        for _ in range(2):
            app.book.press("enter")
        await shows(pilot, app, "the story", "Watch what happens.")
        assert app.book.context.page.viewport.top == 0

    book(twice, 1)


def test_a_chapter_that_a_sentence_names_is_not_chosen_by_itself():
    back = said("Remember chapter 2?").text
    back.stylize(linked(OpenChapter(2)))
    viewport = Viewport()
    viewport.show(lay_out([Prose(back)], 60, Theme()), 10)
    assert viewport.chosen is None
    viewport.show(lay_out([Prose(back), Button("Next", OpenChapter(6))], 60, Theme()), 10)
    assert viewport.chosen.link == OpenChapter(6)


@pytest.mark.parametrize("key", ["semicolon", "ctrl+p"])
def test_in_a_lesson_the_palette_finds_a_command_and_shows_its_prompt(key: str) -> None:
    async def find(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Esc chapters")
        await pilot.press(key)
        await until(pilot, app, lambda: len(app.screen_stack) > 1, "the palette")
        await pilot.press(*"clock")
        await until(pilot, app, lambda: "(:skew)" in everything(app), "what is found")
        await pilot.press("home", "shift+end", *"skew")
        await until(pilot, app, lambda: "(:inbox)" not in everything(app), "nothing else to be found")
        await pilot.press("enter")
        await until(pilot, app, lambda: len(app.screen_stack) == 1, "the palette to close")
        await shows(pilot, app, "5/5 up")
        await pilot.press(*"n2")
        await until(pilot, app, lambda: "skew n2" in everything(app), "the prompt")

    book(find, 5)
