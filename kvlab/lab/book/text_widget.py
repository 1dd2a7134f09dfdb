"""TextPane: the widget that shows a page, with a header that says where you are, and its keys below."""

from __future__ import annotations

import unicodedata
from collections.abc import Callable, Iterable
from typing import ClassVar

from rich.text import Text
from textual import events as ui
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widget import Widget
from textual.widgets import Input

from kvlab.course.curriculum import Stop, steps_of
from kvlab.lab.book.layout import console
from kvlab.lab.book.links import SIDES, BookLink, CallPage
from kvlab.lab.book.shared_state import BookContext
from kvlab.lab.book.viewport import Viewport
from kvlab.lab.drawing.canvas import Canvas, Row
from kvlab.lab.drawing.format_values import fit, wrapped
from kvlab.lab.drawing.theme import ACCENT, ASCII, BACKGROUND, BAR, DIM, GOOD, TEXT
from kvlab.lab.widgets import LabCanvas

WHEEL_ROWS = 3
ROOMY = 66
"""Columns from which on the header has room for gaps between the steps."""
LOOKALIKES = ASCII | dict(zip("•┃≈\N{MINUS SIGN}\N{EN DASH}\N{MULTIPLICATION SIGN}", "*|~--x", strict=True))
SHOWN = {"enter": "Enter", "tab": "Tab", "escape": "Esc", "slash": "/", "question_mark": "?"}
"""Keys that the footer doesn't show by their name in Textual."""
SPARE = ("question_mark", "f", "slash", "d", "r", "c", "e", "a", "w", "t")
"""Keys that a narrow footer leaves out, in this order."""


def in_ascii(text: str) -> str:
    """Return a text of the same length that any terminal can show."""
    letters = (LOOKALIKES.get(char) or unicodedata.normalize("NFKD", char)[0] for char in text)
    return "".join(letters).encode("ascii", "replace").decode()


class TextPane(Widget, can_focus=True):
    """It draws the open page. Keys go to `press`, and clicked links to `follow`."""

    ALLOW_SELECT = False
    DEFAULT_CSS = f"""
    TextPane {{ layers: base above; height: 100%; background: {BACKGROUND}; }}
    TextPane > LabCanvas {{ layer: base; width: 100%; height: 100%; }}
    TextPane > Input {{ layer: above; dock: bottom; height: 1; border: none; padding: 0 1; display: none;
                        background: {BAR}; color: {TEXT}; }}
    """
    BINDINGS: ClassVar[list[BindingType]] = [
        # These run before all keys that wait in a queue: the next key already belongs to the other widget.
        Binding("slash", "search", priority=True),
        Binding("escape", "leave_line", priority=True),
    ]

    def __init__(
        self, context: BookContext, press: Callable[[str], bool], follow: Callable[[BookLink], None]
    ) -> None:
        super().__init__()
        self._book_context, self._look, self._press, self._follow = context, context.look, press, follow
        self.shares_window = False  # with the cluster
        context.changed = self.draw
        self._canvas, self._line = LabCanvas(), Input(compact=True, select_on_focus=False)
        self._entered: Callable[[str], object] = lambda _: None

    def compose(self) -> ComposeResult:
        yield self._canvas
        yield self._line

    # -- drawing -----------------------------------------------------------------------------------

    def draw(self) -> None:
        (width, height), viewport = self._book_context.room, self._book_context.page.viewport
        notice = (
            wrapped(self._book_context.notice, max(1, width - 2))[: height // 2]
            if self._book_context.notice
            else []
        )
        bars = Canvas((width, height - self._book_context.rows + len(notice)), self._look)
        for y in range(bars.height):
            bars.fill(y, BAR)
        self._header(bars)
        bars.write(1, 1, notice, ACCENT, BAR, bold=True)
        self._footer(bars.part(0, 1 + len(notice)))
        header, *below = bars.rows()
        self._canvas.show([header, *(self._row(viewport, y) for y in range(height - bars.height)), *below])

    def _header(self, canvas: Canvas) -> None:
        context, here = self._book_context, self._book_context.here()
        x = self._sides(canvas) if here is None else self._steps(canvas, here)
        if (room := canvas.width - x - 3) >= 7:
            where = fit(context.page.where() or context.exercise.title * (here is not None), room)
            canvas.put(canvas.width - len(where) - 1, 0, where, DIM, BAR)

    def _steps(self, canvas: Canvas, here: Stop) -> int:
        """Draw where you are, and the steps of this chapter. Returns the column after them."""
        x = canvas.put(1, 0, f"{here.where}:", TEXT, BAR, bold=True, click="chapters") + 1
        for step in steps_of(here.chapter):
            is_done = Stop(here.chapter, step).is_done(self._book_context.reader.noted)
            colors = (BACKGROUND, ACCENT) if step is here.step else (GOOD if is_done else DIM, BAR)
            name = f"[{step}]" if step is here.step else f" {step} "
            name = name.rstrip() + "✓" if is_done else name
            x = canvas.put(x, 0, name, *colors, bold=step is here.step, click=f"show_step {step}")
            x += canvas.width >= ROOMY
        return x

    def _sides(self, canvas: Canvas) -> int:
        """Draw the name of a project or of a lesson on top, and its sides. Returns the column after them."""
        context = self._book_context
        name = fit(context.lesson or context.exercise.title, canvas.width - 33)
        x = canvas.put(1, 0, name, TEXT, BAR, bold=True, click="chapters") + 2
        for side in () if context.lesson else SIDES:
            colors = (BACKGROUND, ACCENT) if side == context.side else (DIM, BAR)
            x = canvas.put(
                x,
                0,
                f" {context.side_name(side)} ",
                *colors,
                bold=side == context.side,
                click=f"lesson {side}",
            )
        return x

    def _keys(self) -> dict[str, str]:
        """Return the keys of the footer, each with its word."""
        context, page, viewport = (
            self._book_context,
            self._book_context.page,
            self._book_context.page.viewport,
        )
        if context.side == "cluster":
            return {"escape": "or a click: back to this page"}
        keys = {"space": "move"}
        if viewport.chosen is not None:
            link = viewport.chosen.link
            verb = link.label if isinstance(link, CallPage) else link.verb
            keys["enter"] = "close" if link in viewport.opened else verb
        elif viewport.top < viewport.top_max:
            keys["enter"] = "read on"
        if context.here() is not None:
            keys["s"] = "skip"
        keys |= {key: word for key, (word, _) in page.keys.items()}
        if viewport.top_max > viewport.height:
            keys["slash"] = "search"
        outward = "lesson" if context.in_case else "chapters"
        keys |= {
            "tab": context.side_name(context.side_after(1)),
            "escape": outward if len(context.stack) == 1 else "back",
        }
        if self.shares_window:
            keys["f"] = "full width"
        return keys | {"question_mark": "keys"}

    def _footer(self, canvas: Canvas) -> None:
        """Draw the keys. If they don't all fit, leave out those that you can do without."""
        arrows = "Down" if self._look.ascii else "↑↓"
        shown = SHOWN | {"space": f"{arrows} Space" if self._book_context.page.viewport.top_max else arrows}
        keys = {key: (f"{shown.get(key, key)} ", word) for key, word in self._keys().items()}
        for spare in SPARE:
            if _places(keys.values(), canvas.width)[-1][1] >= canvas.height:
                keys.pop(spare, None)
        for (x, y), (key, (name, word)) in zip(
            _places(keys.values(), canvas.width), keys.items(), strict=True
        ):
            x = canvas.put(x, y, name, ACCENT, BAR, bold=True, click=f"book {key}")
            canvas.put(x, y, word, TEXT, BAR, click=f"book {key}")

    def _row(self, viewport: Viewport, y: int) -> Row:
        rows, at, chosen = viewport.page.rows, viewport.top + y, viewport.chosen
        row = rows[at].copy() if at < len(rows) else Text()
        if viewport.sought:
            row.highlight_words([viewport.sought], "found", case_sensitive=False)
        if chosen is not None and chosen.first <= at <= chosen.last and self._book_context.side != "cluster":
            for start, end, link in viewport.page.links[at]:
                if link == chosen.link:
                    row.stylize("chosen", start, end)
        gap = " " * (self._book_context.room[0] - 2 - row.cell_len)
        whole = Text.assemble(" ", row, gap, _scroll_bar(viewport, y), style=self._look.style())
        if self._look.ascii:
            whole.plain = in_ascii(whole.plain)
        return tuple(whole.render(console(self._look)))

    # -- keys and the mouse ------------------------------------------------------------------------

    def on_key(self, event: ui.Key) -> None:
        if self._line.display:
            if event.key in ("tab", "shift+tab"):  # Textual would move the focus, and leave the line open
                event.stop()
        elif self._press(event.key):
            event.stop()
            event.prevent_default()

    def on_click(self, event: ui.Click) -> None:
        viewport, at = self._book_context.page.viewport, event.screen_offset - self.region.offset
        if target := viewport.target_at(at.x - 1, at.y - 1):
            viewport.chosen = target
            self._follow(target.link)
        elif at.x == self._book_context.room[0] - 1 and 0 < at.y <= viewport.height:
            viewport.go_to(round((at.y - 1) / max(1, viewport.height - 1) * viewport.top_max))
            self.draw()

    def on_mouse_scroll_up(self) -> None:
        self._book_context.page.viewport.scroll(-WHEEL_ROWS)
        self.draw()

    def on_mouse_scroll_down(self) -> None:
        self._book_context.page.viewport.scroll(WHEEL_ROWS)
        self.draw()

    # -- the line where you type -------------------------------------------------------------------

    def ask(self, about: str, entered: Callable[[str], object], text: str = "") -> None:
        """Let the reader type a line. Pass it to `entered`, unless it's empty."""
        self._entered = entered
        self._line.value, self._line.display = text, True
        self._line.cursor_position = len(text)
        self.screen.set_focus(self._line)
        self._book_context.say(f"{about} (Esc: cancel)")

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool:
        """In the open line, `/` is only a character."""
        return self._line.display == (action == "leave_line")

    def action_search(self) -> None:
        self._press("slash")

    def action_leave_line(self) -> None:
        self._line.display = False
        self.screen.set_focus(self)
        self._book_context.say("")

    def on_input_blurred(self) -> None:
        """Close the line when you click next to it."""
        if self._line.display and self.screen.focused not in (None, self._line):
            self._line.display = False
            self._book_context.say("")

    def on_input_submitted(self, submitted: Input.Submitted) -> None:
        self.action_leave_line()
        if text := submitted.value.strip():
            self._entered(text)


def _places(keys: Iterable[tuple[str, str]], width: int) -> list[tuple[int, int]]:
    """Return the column and the row of each key."""
    places, x, y = [], 1, 0
    for name, word in keys:
        length = len(name + word)
        if x + length > width:
            x, y = 1, y + 1
        places.append((x, y))
        x += length + 2
    return places


def _scroll_bar(viewport: Viewport, y: int) -> tuple[str, str]:
    """Return this row's part of the bar. It also divides the page from the picture."""
    height = viewport.height
    length = max(1, height * height // max(1, len(viewport.page.rows)))
    first = round((height - length) * viewport.top / max(1, viewport.top_max))
    return ("┃", "accent") if viewport.top_max and first <= y < first + length else ("│", "faint")
