"""One screen of the game. It tries layouts from roomy to tight, and takes the first that fits."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from typing import NamedTuple

from kvlab.game.view import Code, View
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.text import fit
from kvlab.lab.drawing.theme import ACCENT, BAD, BAR, DEAD, DIM, TEXT, Theme
from kvlab.lab.game import board, panel
from kvlab.lab.game.levels import NEXT_LEVEL, TOOL_KEYS
from kvlab.lab.game.lines import Line, beside, blank, flowed
from kvlab.lab.game.listing import columns_for, listing

LEAVE = "leave the game"
"""What a click on the last key of the footer chooses."""
CODE = "show the code"
"""What switches between the game and all of a design's code."""
WIDTH_MAX = 150
BOARD_MIN = 44
"""Columns that the game needs next to the code. Without them, a few lines of the code stand below it."""
CODE_ROWS = (12, 9, 6, 4, 2)
"""The heights of that strip, with its title."""
BOARD_ROWS = 16
"""Rows that the strip leaves to the game at least."""
WIDE = 100
"""Columns from which on the offers stand next to the servers."""
GAPS = ((0, 0, 0), (0, 1, 0), (1, 1, 0), (1, 1, 1))
"""By their number: the empty rows above the customers, between them and the servers, and below these."""
SAID_ROWS, OFFER_ROWS = 2, 4
"""Rows that we keep free for the sentence and the offers, so the cards keep their size from move to move."""
TOO_SMALL = "A part is hidden. 80x24 shows it all."


class Focus(NamedTuple):
    """What the screen knows besides the view."""

    chosen: str = ""  # the id that Enter would choose
    notice: str = ""  # it stands in the header until the next key
    leave: tuple[str, str] = ("q", "Quit")
    only_code: bool = False
    code_top: int | None = None  # the lines that you have scrolled past. None: follow the line that runs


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
    if view.code is None:
        body = _Body(view, focus.chosen, room, theme).lines()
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


def _with_code(view: View, code: Code, focus: Focus, room: Size, theme: Theme) -> tuple[list[Line], int]:
    """Put the code next to the game, or else below it. Also return where its window begins."""
    (width, height), ran = room, view.picture.ran
    if focus.only_code:
        return listing(code, ran, room, focus.code_top)
    if (left := width - columns_for(code) - 1) >= BOARD_MIN:
        game = _Body(view, focus.chosen, (left, height), theme)
        if game.fits():
            window = listing(code, ran, (width - left - 1, height), focus.code_top)
            return beside(game.lines(), window.lines, left + 1), window.top
    for rows in CODE_ROWS:
        game = _Body(view, focus.chosen, (width, height - rows), theme)
        if height - rows >= BOARD_ROWS and game.fits(with_rule=rows > min(CODE_ROWS)):
            lines, window = game.lines(), listing(code, ran, (width, rows), focus.code_top)
            return [*lines, *blank(height - rows - len(lines)), *window.lines], window.top
    return _Body(view, focus.chosen, room, theme).lines(), 0


def _write(drawn: Drawn, x: int, y: int, line: Line) -> None:
    for text, fg, bg, bold, offer in line:
        start, x = x, drawn.canvas.put(x, y, text, fg, bg, bold=bold)
        if offer:
            drawn.places.append((y, start, x, offer))


def _header(view: View, focus: Focus, width: int) -> Line:
    if focus.notice:
        return [Span(fit(focus.notice, width), BAD, bold=True)]
    count = [
        Span("moves ", DIM),
        Span(str(view.moves), TEXT, bold=True),
        Span("  par ", DIM),
        Span(str(view.par), TEXT),
    ]
    room = width - length(count)
    return beside([[Span(fit(view.title, room - 2), bold=True)]], [count], room)[0]


def _footer(view: View, focus: Focus, width: int, theme: Theme) -> list[Line]:
    """Return the keys. Those for the offers go first if there is no room, because they have their numbers."""
    keys = [_key(TOOL_KEYS[tool.id], tool.label, tool.id, usable=tool.enabled) for tool in view.tools]
    if any(offer.id == NEXT_LEVEL for offer in view.offers):
        keys.append(_key("n", "Next level", NEXT_LEVEL))
    if focus.only_code:
        scroll = _key("up down" if theme.ascii else "↑↓", "Scroll", "")
        return flowed([scroll, _key("c", "Back to the game", CODE)], width)
    if view.code is not None:
        keys.append(_key("c", "All code", CODE))
    keys.append(_key(*focus.leave, LEAVE))
    arrows = _key("Enter" if theme.ascii else "↑↓ Enter", "Choose", focus.chosen)
    if not focus.chosen and view.offers:
        arrows = _key(f"1-{len(view.offers)}", "Choose", "")
    with_arrows = flowed([arrows, *keys], width)
    return with_arrows if len(with_arrows) == 1 else flowed(keys, width)


def _key(key: str, label: str, offer: str, *, usable: bool = True) -> Line:
    return [
        Span(f"{key} ", ACCENT if usable else DEAD, bold=usable, offer=offer),
        Span(label, TEXT if usable else DEAD, offer=offer),
    ]


class _Body:
    """All between the header and the footer."""

    def __init__(self, view: View, chosen: str, size: Size, theme: Theme) -> None:
        self._view, self._chosen, self._blocks = view, chosen, theme.blocks
        self._width, self._height = size
        self._choices = board.Choices({offer.id: n for n, offer in enumerate(view.offers, start=1)}, chosen)
        self._servers = cache(self._draw_servers)

    def _draw_servers(self, width: int, rows: int) -> list[Line]:
        return board.servers(self._view.picture.servers, self._choices, width, rows)

    def fits(self, *, with_rule: bool = False) -> bool:
        """Return whether a layout fits. `with_rule`: only a hint or a verdict may take the rule's place."""
        lines = next((lines for lines in self._layouts() if len(lines) <= self._height), None)
        if lines is None:
            return False
        may_lack_rule = not with_rule or bool(panel.verdict(self._view, self._width))
        return may_lack_rule or all(line in lines for line in panel.rule(self._view, self._width))

    def lines(self) -> list[Line]:
        """Return the first layout that fits. If none does, keep the end of the last: it has the offers."""
        for lines in self._layouts():
            if len(lines) <= self._height:
                return lines
        top = [[Span(TOO_SMALL, BAD)], *panel.goal(self._view, self._width)]
        top = top[: max(0, self._height - len(self._offers(self._width, packed=True)))]
        return [*top, *lines[len(lines) - self._height + len(top) :]]

    def _layouts(self) -> Iterator[list[Line]]:
        if self._width + 2 >= WIDE:
            yield from self._side_by_side()
        yield from self._stacked()

    def _offers(self, width: int, *, packed: bool = False) -> list[Line]:
        return panel.offers(self._view.offers, self._chosen, width, packed=packed)

    def _side_by_side(self) -> Iterator[list[Line]]:
        """Yield layouts with the servers and the sentence at the left, and the other words at the right."""
        view, width = self._view, self._width
        column = width * 3 // 5
        right_width = width - column - 2
        people = board.customers(view.picture.customers, right_width)
        verdict, offers = panel.verdict(view, right_width), self._offers(right_width)
        goal, rule, said = panel.goal(view, width), panel.rule(view, width), panel.said(view, column)
        large_goal = panel.large_goal(view, width) if self._blocks else []
        said += blank(SAID_ROWS - len(said))
        large = (board.LARGE_ROWS + 1, board.LARGE_ROWS) if self._blocks else ()
        for rows in (*large, 4, 3):
            for shown_goal, gap in ((large_goal or goal, 1), (goal, 1), (goal, 0)):
                top = [*shown_goal, *rule, *blank(gap)]
                left = [*self._servers(column, rows), *blank(gap), *said]
                right = _spaced([people, verdict, offers], self._height - len(top))
                yield [*top, *beside(left, right, column + 2)]

    def _stacked(self) -> Iterator[list[Line]]:
        """Yield layouts with everything below each other.

        The cards begin with a size that suits most moves. A hint or a verdict takes the room of the rule
        before they shrink.
        """
        view, width = self._view, self._width
        goal, rule = panel.goal(view, width), panel.rule(view, width)
        people, said = board.customers(view.picture.customers, width), panel.said(view, width)
        verdict = panel.verdict(view, width)
        listed, packed = self._offers(width), self._offers(width, packed=True)
        count, names = len(view.picture.servers), len(view.picture.customers)
        room = self._height - len(goal) - len(rule) - names - SAID_ROWS - OFFER_ROWS
        large = (board.LARGE_ROWS + 1,) if self._blocks else ()
        sizes = [rows for rows in (*large, 3) if rows * count <= room] + [2, 1]
        usual_gaps = max(0, min(len(GAPS) - 1, room - sizes[0] * count))
        for rows in sizes:
            servers = self._servers(width, rows)
            tops = [([*goal, *rule], gaps) for gaps in range(usual_gaps, -1, -1)]
            if verdict or rows == 1:
                tops.append((goal, 0))
            for top, gaps in tops:
                above, between, below = GAPS[gaps]
                # A customer's second line takes the gap below it, so the servers stay where they are.
                filled = [*people, *blank(names + between - len(people))]
                picture = [*top, *blank(above), *filled, *servers, *blank(below), *said]
                for offers in (listed, packed):
                    words = _spaced([verdict, offers], self._height - len(picture) - 1)
                    yield [*picture, *blank(SAID_ROWS - len(said)), *words]
                yield [*picture, *verdict, *packed]


def _spaced(blocks: list[list[Line]], height: int) -> list[Line]:
    """Put blocks below each other, with an empty row between them if this height has room for that."""
    blocks = [block for block in blocks if block]
    gap = 1 if sum(map(len, blocks)) + len(blocks) - 1 <= height else 0
    return [line for block in blocks for line in (*blank(gap), *block)][gap:]
