"""StartScreen: choose a chapter. It returns the number of its row, or None."""

from __future__ import annotations

from typing import ClassVar

from textual import events as ui
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.screen import Screen

from kvlab.course.chapters import chapters
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.screen import chapter_list
from kvlab.lab.screen.chapter_list import Known
from kvlab.lab.widgets import LabCanvas


class StartScreen(Screen[int | None]):
    """The list of chapters."""

    ALLOW_SELECT = False
    DEFAULT_CSS = "StartScreen LabCanvas { width: 100%; height: 100%; }"
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up,left,k", "move(-1)"),
        Binding("down,right,j", "move(1)"),
        Binding("enter,ctrl+j", "open"),
        Binding("y", "answer(True)"),
        Binding("n", "answer(False)"),
        Binding("escape", "back"),
        Binding("q", "app.quit"),
    ]

    def __init__(
        self,
        known: Known,
        theme: Theme,
        running: int | None = None,
        *,
        played_with: bool = False,
        is_own_file: bool = False,
    ) -> None:
        """`running` is the stage of the cluster behind this screen, or the row of the open project.

        If the reader has played with it, ask before another chapter ends it. If it runs the reader's own
        file, its own chapter ends it too.
        """
        super().__init__()
        self.known, self.look, self.running = known, theme, running
        self._numbers = chapter_list.rows()
        self.at = running if running in self._numbers else chapter_list.next_chapter(known)
        self._typed, self._played_with, self._asking = "", played_with, False
        self._is_own_file = is_own_file
        self._canvas = LabCanvas()

    def compose(self) -> ComposeResult:
        yield self._canvas

    def on_resize(self) -> None:
        self.call_after_refresh(self._draw)

    def _draw(self) -> None:
        drawn = chapter_list.compose(
            self.known, self.at, self.size, self.look, self.running, asking=self._asking
        )
        self._canvas.show(drawn.rows())

    def on_key(self, event: ui.Key) -> None:
        """Choose a chapter by its number. Two digits in a row are one number, if there is such a chapter."""
        digit = event.key if event.key.isdecimal() else ""
        if digit:
            both = int(self._typed + digit)
            self._choose(both if both in self._numbers else int(digit))
        self._typed = digit

    def on_click(self, event: ui.Click) -> None:
        """Choose the chapter under the mouse. A second click opens it."""
        rows = chapter_list.rows(self.size.height, self.at)
        number = dict(enumerate(rows, start=chapter_list.first_row(self.size.height))).get(event.y, 0)
        if number == self.at:
            self.action_open()
        else:
            self._choose(number)

    def _choose(self, number: int) -> None:
        if number in self._numbers:
            self.at, self._asking = number, False
            self._draw()

    def action_move(self, by: int) -> None:
        self._choose(self._numbers[(self._numbers.index(self.at) + by) % len(self._numbers)])

    def action_open(self) -> None:
        stays = self.at == self.running or (
            self.at in chapter_list.lesson_rows() and self.running in chapters()
        )
        stays = (stays and not self._is_own_file) or self.at in chapter_list.project_rows()
        if self._played_with and not stays:
            self._asking = True
            self._draw()
        else:
            self.dismiss(self.at)

    def action_answer(self, yes: bool) -> None:
        if self._asking and yes:
            self.dismiss(self.at)
        else:
            self._choose(self.at)

    def action_back(self) -> None:
        if self._asking:
            self.action_answer(False)
        else:
            self.dismiss()
