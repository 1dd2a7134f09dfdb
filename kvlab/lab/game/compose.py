"""One screen of the game: the header, the body with a design's code, and the footer."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.game.defense.controller import STOP
from kvlab.game.view_model import Code, Debugging, Offer, View
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.format_values import fit, shortened
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, BAR, DEAD, DIM, TEXT, Theme
from kvlab.lab.game import text_panel
from kvlab.lab.game.autoplay import PAUSE, has_next_step
from kvlab.lab.game.body_layout import Body
from kvlab.lab.game.code_listing import columns_for, listing
from kvlab.lab.game.debugger import layout as debugger
from kvlab.lab.game.debugger.recheck import News
from kvlab.lab.game.defense import desk
from kvlab.lab.game.draw_context import OFFER_KEYS, Room, keys_of
from kvlab.lab.game.level_navigation import TOOL_KEYS, short_title, shown_tools
from kvlab.lab.game.text_layout import Line, beside, blank, broken, flowed, padded, write

LEAVE = "leave the game"
"""What a click on the last key of the footer chooses."""
CODE = "show the code"
"""What switches between the game and all of a design's code."""
WIDTH_MAX = 150
BOARD_MIN = 44
"""Columns that the game needs next to the code. Without them, a few lines of the code stand below it."""
CODE_ROWS = (12, 9, 6, 4, 2)
"""The heights of that strip, with its title."""
BOARD_ROWS, VERDICT_ROWS = 16, 18
"""Rows that the strip leaves to the game at least: while you play, and with a verdict."""
NEWS_ROWS = 3
LABEL_COLUMNS = (40, 26, 22, 19)
"""The widths to try for what a key of the debugger does."""


class Focus(NamedTuple):
    """The UI state that isn't part of the view."""

    chosen: str = ""  # the id that Enter would choose
    notice: str = ""  # it stands in the header until the next key
    leave: tuple[str, str] = ("q", "Quit")
    only_code: bool = False
    code_top: int | None = None  # the lines that you have scrolled past. None: follow the line that runs
    is_paused: bool = False
    news: News | None = None  # in the debugger, about the last save


class Drawn(NamedTuple):
    canvas: Canvas
    places: list[tuple[int, int, int, str]]
    """Where you can click: a row, the first column, the column after the last, and an id."""
    code_top: int = 0

    def offer_at(self, x: int, y: int) -> str:
        """Return the id that a click here chooses, or ""."""
        return next((offer for row, start, end, offer in self.places if row == y and start <= x < end), "")


def compose(view: View, size: Size, theme: Theme, focus: Focus) -> Drawn:
    """Draw the header, the body and the footer."""
    drawn = Drawn(Canvas(size, theme), [])
    columns, height = size
    width = max(20, min(columns, WIDTH_MAX) - 2)
    left = max(0, (columns - width) // 2)
    footer = _footer(view, focus, width, theme)
    room = width, height - 1 - len(footer)
    if view.debugging is not None:
        news = _news(focus.news, width) if focus.news else []
        rest = Room(width, room[1] - len(news), theme, {}, focus.chosen)
        body, top = debugger.body(view, view.debugging, rest, focus.code_top)
        body, drawn = [*news, *body], drawn._replace(code_top=top)
    elif view.defense is not None:
        body = desk(view, view.defense, Room(*room, theme, keys_of(view), focus.chosen))
    elif view.code is None:
        body = Body(view, focus.chosen, room, theme).lines()
    else:
        body, top = _with_code(view, view.code, focus, room, theme)
        drawn = drawn._replace(code_top=top)
    for y, line in enumerate(body, start=1):
        if line and line[0].bg == BAR and length(line) == width and line[-1].bg == BAR:
            drawn.canvas.fill(y, BAR)  # a band also takes the margins
        _write(drawn, left, y, line)
    for y, line in [(0, _header(view, focus, width)), *enumerate(footer, start=height - len(footer))]:
        drawn.canvas.fill(y, BAR)
        _write(drawn, left, y, [part._replace(bg=BAR) for part in line])
    return drawn


def _news(news: News, width: int) -> list[Line]:
    sign, color = text_panel.OUTCOMES[news.outcome]
    texts = shortened(broken(sign + news.sentence, width - 2), NEWS_ROWS, width - 2, "…")
    return [padded([Span(f" {text}", BACKGROUND, color, True)], width, color) for text in texts]


def _with_code(view: View, code: Code, focus: Focus, room: Size, theme: Theme) -> tuple[list[Line], int]:
    """Put the code next to the game, or else below it. Also return where its window begins."""
    (width, height), ran = room, view.picture.ran
    if focus.only_code:
        return listing(code, ran, room, focus.code_top)
    if (left := width - columns_for(code) - 1) >= BOARD_MIN:
        game = Body(view, focus.chosen, (left, height), theme)
        if game.fits():
            window = listing(code, ran, (width - left - 1, height), focus.code_top)
            return beside(game.lines(), window.lines, left + 1), window.top
    least = VERDICT_ROWS if view.banner else BOARD_ROWS
    for rows in (rows for rows in CODE_ROWS if height - rows >= least):
        game = Body(view, focus.chosen, (width, height - rows), theme)
        if game.fits(with_rule=rows > min(CODE_ROWS)):
            lines, window = game.lines(), listing(code, ran, (width, rows), focus.code_top)
            return [*lines, *blank(height - rows - len(lines)), *window.lines], window.top
    return Body(view, focus.chosen, room, theme).lines(), 0


def _write(drawn: Drawn, x: int, y: int, line: Line) -> None:
    places = write(drawn.canvas, x, y, line)
    drawn.places.extend((y, x + start, x + end, offer) for start, end, offer in places)


def _header(view: View, focus: Focus, width: int) -> Line:
    if focus.notice:
        return [Span(fit(focus.notice, width), BAD, bold=True)]
    count = [
        Span("moves ", DIM),
        Span(str(view.moves), TEXT, bold=True),
        Span("  par ", DIM),
        Span(str(view.par), TEXT),
    ]
    if not text_panel.counts_moves(view):
        count = []
    if view.debugging is not None:
        count = [Span(fit(view.debugging.place, width // 2), ACCENT, bold=True)]
    elif view.whose:
        count = [Span(fit(f" Code: {view.whose} ", width // 2), ACCENT, bold=True), Span(" "), *count]
    room = width - length(count)
    title = short_title(view.title) if len(view.title) > room - 2 else view.title
    return beside([[Span(fit(title, room - 2), bold=True)]], [count], room)[0]


def _footer(view: View, focus: Focus, width: int, theme: Theme) -> list[Line]:
    """Return the keys. Those for the offers go first if there is no room, because they have their numbers."""
    if view.debugging is not None:
        return _debugger_footer(view, view.debugging, focus, width, theme)
    keys = [_key(TOOL_KEYS[tool.id], tool.label, tool.id, usable=tool.enabled) for tool in shown_tools(view)]
    if has_next_step(view):
        keys.insert(0, _key("Space", "Play " if focus.is_paused else "Pause", PAUSE))
    if focus.only_code:
        scroll = _key("up down" if theme.ascii else "↑↓", "Scroll", "")
        return flowed([scroll, _key("c", "Back to the game", CODE)], width)
    if view.code is not None:
        keys.append(_key("c", "All code", CODE))
    if view.phase == "searching":
        keys.append(_key("Esc", "Stop", STOP))
    if view.phase != "searching" or focus.leave[0] != "Esc":
        keys.append(_key(*focus.leave, LEAVE))
    with_arrows = flowed([*_arrows(view, focus, theme), *keys], width)
    return with_arrows if len(with_arrows) == 1 else flowed(keys, width)


def _debugger_footer(view: View, debugging: Debugging, focus: Focus, width: int, theme: Theme) -> list[Line]:
    """Keep the rows as they are, so the code stays put. Long names of methods get cut."""
    rows = debugger.keys(view, debugging, focus.chosen, theme)
    leave = focus.leave if len(rows) > 1 else ("q", "Quit")  # in a list, Esc leads back to the code
    rows[-1].append(debugger.Key(leave[0], Offer(LEAVE if len(rows) > 1 else "", leave[1])))
    lines = []
    for row in rows:
        for room in LABEL_COLUMNS:
            keys = [_key(name, fit(offer.label, room), offer.id, usable=offer.enabled) for name, offer in row]
            if len(flowed(keys, width)) == 1:
                break
        lines += flowed(keys, width)
    return lines


def _arrows(view: View, focus: Focus, theme: Theme) -> list[Line]:
    if view.phase == "searching":
        return []
    if has_next_step(view):
        return [_key("left right" if theme.ascii else "←→", "Step", "")]
    if view.defense is not None:
        return [_key("arrows Enter" if theme.ascii else "←↑↓→ Enter", "Choose", focus.chosen)]
    if not focus.chosen and view.offers:
        return [_key(f"1-{OFFER_KEYS[: len(view.offers)][-1]}", "Choose", "")]
    return [_key("Enter" if theme.ascii else "↑↓ Enter", "Choose", focus.chosen)]


def _key(key: str, label: str, offer: str, *, usable: bool = True) -> Line:
    return [
        Span(f"{key} ", ACCENT if usable else DEAD, bold=usable, offer=offer),
        Span(label, TEXT if usable else DEAD, offer=offer),
    ]
