"""BookContext: the state that a chapter's pages share. It knows no kind of page, and no widget."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from kvlab.course.chapters import Chapter
from kvlab.course.curriculum import Stop, stop_of
from kvlab.course.design_exercise import DesignExercise
from kvlab.course.exercise_interface import Exercise
from kvlab.course.progress import user_state
from kvlab.course.workspace import Workspace
from kvlab.errors import UserError
from kvlab.lab import typed_commands
from kvlab.lab.book import editor
from kvlab.lab.book.base_page import BookPage
from kvlab.lab.book.blocks import Block, Button, Group, said
from kvlab.lab.book.layout import lay_out
from kvlab.lab.book.links import SIDES, BookLink, CallPage, Side
from kvlab.lab.book.pages import create_workspace
from kvlab.lab.book.scenario_runs import Runs
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.progress.reader_progress import Reader
from kvlab.lab.screen.chapter_list import END_IT
from kvlab.lab.terminal.base_app import TerminalApp

COLUMNS_MIN, COLUMNS_MAX = 40, 96
RUNNING = "Running it in the simulator ... (Esc: cancel)"


class BookContext:
    """The open chapter, the reader's folder, and the pages in front."""

    def __init__(self, app: TerminalApp[Any], runs: Runs, chapter: Chapter, look: Theme) -> None:
        self.app, self.runs, self.chapter, self.look = app, runs, chapter, look
        self.project: DesignExercise | None = None  # while one is open, it takes the place of the chapter
        self.mark, self.reader = user_state.bookmark(), Reader(user_state.reader_workspace())
        self.here: Callable[[], Stop | None] = lambda: None  # the step on the screen. The book knows it
        self.side: Side = "cluster"
        self.stack = [BookPage()]  # a link puts a page on top, and Esc takes it off
        self.room = 80, 24  # of the pane
        self.notice = ""  # it stands above the footer until the next key
        self.confirmed: Callable[[], object] | None = None  # what y does, if the notice is a question
        self.is_recording = False
        """A debugger is about to open."""
        self.changed: Callable[[], None] = lambda: None
        self._run: asyncio.Task[None] | None = None

    @property
    def workspace(self) -> Workspace | None:
        return self.reader.mine

    @property
    def exercise(self) -> Exercise:
        return self.project or self.chapter

    @property
    def in_case(self) -> bool:
        return self.project is not None and self.project.needs_repair

    def here_in_code(self) -> Stop | None:
        """Return the step in which you edit the open file. A project belongs to none."""
        return stop_of(self.exercise.key, "build", self.reader.noted)

    def side_name(self, side: Side) -> str:
        if side == "exercise":
            return "code"
        if self.project is None or side != "lesson":
            return side
        return "story" if self.in_case else "letter"

    @property
    def page(self) -> BookPage:
        """The page that you see, or saw last."""
        return self.stack[-1]

    @property
    def columns(self) -> int:
        """The width of the text, without its margins and the scroll bar."""
        return min(max(self.room[0] - 3, COLUMNS_MIN), COLUMNS_MAX)

    @property
    def rows(self) -> int:
        """The height of the text. A pane that is tall and narrow has two rows of keys."""
        width, height = self.room
        return height - (3 if width < 100 and height >= 30 else 2)

    @property
    def lesson(self) -> str:
        """The name of a lesson that lies on top of the chapter, if one does."""
        return next((page.lesson for page in self.stack if page.lesson), "")

    def side_after(self, steps: int) -> Side:
        sides = [side for side in SIDES if side in ("lesson", "cluster", self.side) or not self.lesson]
        return sides[(sides.index(self.side) + steps) % len(sides)]

    def push(self, page: BookPage, *choose: BookLink) -> None:
        self.stack.append(page)
        self.redraw(*choose)

    def pop(self) -> None:
        self.stack.pop().close()
        self.redraw()

    def redraw(self, *choose: BookLink) -> None:
        """Lay the page out again, because it has changed. Then go to these buttons, if they're there."""
        viewport = self.page.viewport
        self.reader.look()
        viewport.show(lay_out(list(self.page.blocks()), self.columns, self.look, viewport.opened), self.rows)
        for link in choose:
            viewport.choose_link(link)
        self.changed()

    def say(self, notice: str, confirmed: Callable[[], object] | None = None) -> None:
        self.notice, self.confirmed = notice, confirmed
        self.changed()

    @contextmanager
    def explained(self) -> Iterator[None]:
        """If this can't be done, say why."""
        try:
            with typed_commands.explained("", self.say):
                yield
        except OSError as error:
            self.say(f"{error.filename or 'That failed'}: {error.strerror}.")

    def after_asking(self, why: str, do: Callable[[], object]) -> None:
        """Do what ends the cluster. If you have done more with it than its tour, ask first."""
        if self.runs.played_with:
            self.say(f"{why} {END_IT}", do)
        else:
            do()

    def note(self, news: user_state.Bookmark) -> None:
        """Add this to the bookmark."""
        self.mark.add(news)
        user_state.save(news)

    def run(self, work: Coroutine[Any, Any, None]) -> None:
        """Begin a run for the picture, in place of the last one."""

        async def explained() -> None:
            with self.explained():
                await work

        self.cancel_run()
        self._run = self.app.begin(explained())
        self._run.add_done_callback(lambda _: work.close())  # in case it was cancelled before it began
        self.say(RUNNING)

    @property
    def running(self) -> bool:
        return self._run is not None and not self._run.done()

    def cancel_run(self) -> bool:
        """Return whether there was a run to cancel."""
        return self._run is not None and self._run.cancel()

    def edit_button(self, path: Path, edit: Callable[[], None]) -> Block:
        """Return the button that opens this file, with what you should know about it."""
        blocks: list[Block] = [
            said(f"{create_workspace.shown(path)} is checked each time you save it.", "dim")
        ]
        if not self.app.is_web:
            blocks.insert(0, Button(f"Edit {path.name}", CallPage(edit, label="edit")))
        if advice := editor.advice(in_browser=self.app.is_web):
            blocks.append(said(advice, "dim"))
        return Group(blocks, tight=True)

    def edit(self, path: Path, line: int) -> None:
        if self.app.is_web:
            raise UserError(editor.NOT_IN_A_BROWSER)
        self.app.lend(editor.command(path, line))
