"""The two widgets of the lab: the picture, and the line where you type commands."""

from __future__ import annotations

from rich.cells import cell_len
from rich.style import Style
from textual import events as ui
from textual.geometry import Region
from textual.message import Message
from textual.strip import Strip
from textual.widget import Widget
from textual.widgets import Input

from kvlab.lab.drawing.canvas import Row
from kvlab.lab.prompts import TextPrompt

EXAMPLE = "put cart:7 tea via n2   (Esc: close)"
PLAIN = Style()
"""Without any style, Textual's filter for NO_COLOR fails."""


class LabCanvas(Widget):
    """Shows rows of styled text."""

    auto_links = False  # it doesn't highlight what you can click

    def __init__(self) -> None:
        super().__init__()
        self._rows: list[Row] = []

    def show(self, rows: list[Row]) -> None:
        """Replace the rows on the screen, and redraw only those that changed."""
        before, self._rows = self._rows, rows
        if len(rows) != len(before):
            self.refresh()
        elif changed := [y for y, row in enumerate(rows) if row != before[y]]:
            self.refresh(*(Region(0, y, self.size.width, 1) for y in changed))

    def render_line(self, y: int) -> Strip:
        strip = Strip(self._rows[y] if y < len(self._rows) else ())
        return strip.adjust_cell_length(self.size.width, PLAIN)


class CommandLine(Input):
    """Takes commands, typed or pasted. Up and down bring back older ones. It also takes a prompt's answer."""

    class Entered(Message):
        """Commands to run, one after the other."""

        def __init__(self, lines: list[str]) -> None:
            super().__init__()
            self.lines = lines

    def __init__(self) -> None:
        super().__init__(compact=True, select_on_focus=False)
        self.prompt: TextPrompt | None = None  # that it answers, if it takes no command now
        self._typed: list[str] = []
        self._at = 0
        self.opened_at = 0.0  # on the clock of Textual's messages

    def open(self, text: str = "", prompt: TextPrompt | None = None) -> None:
        """Show the line with this text in it. It leaves room for a prompt, which the canvas draws."""
        self.prompt, self.value = prompt, text
        self.placeholder = (
            EXAMPLE if prompt is None else f"{prompt.suggestion}   (Enter takes that, Esc: none)"
        )
        self.styles.margin = (0, 0, 1, 0 if prompt is None else cell_len(prompt.prompt) + 2)
        self.cursor_position = len(text)
        self._at = len(self._typed)
        self.display, self.opened_at = True, Message().time
        self.screen.set_focus(self)  # at once: `focus()` does it later, and loses keys until then

    def paste(self, text: str) -> None:
        """Insert one line, so you can edit it. Run several lines at once."""
        first, *others = text.splitlines() or [""]
        self.replace(first, *self.selection)
        if others and self.prompt is None:
            self.enter(*others)
            self.value = ""

    def on_paste(self, event: ui.Paste) -> None:
        """Keep all lines. Textual's own version keeps only the first."""
        event.stop()
        event.prevent_default()
        self.paste(event.text)

    def enter(self, *more: str) -> None:
        """Run the line, and then these."""
        lines = [line.strip() for line in (self.value, *more) if line.strip()]
        self._typed += lines
        self._at = len(self._typed)
        if lines:
            self.post_message(self.Entered(lines))

    def on_key(self, event: ui.Key) -> None:
        if event.key in ("up", "down") and self._typed and self.prompt is None:
            self._at = min(max(0, self._at + (1 if event.key == "down" else -1)), len(self._typed))
            self.value = self._typed[self._at] if self._at < len(self._typed) else ""
            self.cursor_position = len(self.value)
            event.stop()
            event.prevent_default()
