"""Draw the debugger between the header and the footer, and list its keys.

From the top: the verdict, one row of servers, and then the code with the event, the variables or a menu.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import NamedTuple

from kvlab.game.own_code.debugger.controller import Command
from kvlab.game.own_code.playback import RESUME
from kvlab.game.view_model import Card, Debugging, Menu, Offer, ServerVariables, View
from kvlab.lab.drawing.format_values import fit, shortened
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, DIM, MARK, TEXT, Theme, node_color
from kvlab.lab.game import board
from kvlab.lab.game.body_layout import TOO_SMALL
from kvlab.lab.game.code_listing import Listing
from kvlab.lab.game.debugger.annotated_code import SUSPECT, AnnotatedCode, folded
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line, band, beside, blank, broken, padded, with_foods
from kvlab.lab.game.text_panel import OUTCOMES

VERDICT_ROWS, EVENT_ROWS = 3, 3
ROWS_MIN = 12
CODE_COLUMNS, VARIABLES_MIN = 80, 34
"""If both fit, the variables of the current server stand next to the code."""
BOARD_ROWS, KEY_COLUMNS = 18, 16


class Key(NamedTuple):
    name: str
    offer: Offer


def body(view: View, debugging: Debugging, room: Room, top: int | None) -> Listing:
    """`top` is how far you have scrolled."""
    width, (sign, color) = room.width, OUTCOMES[view.outcome]
    verdict = shortened(broken(sign + debugging.verdict, width), VERDICT_ROWS, width, "…")
    above: list[Line] = [[Span(text, color, bold=True)] for text in verdict]
    if room.height < ROWS_MIN:
        above = [[Span(fit(TOO_SMALL, width), BAD)]]
    if debugging.menu is not None:
        below = _menu(debugging.menu, room.lower(len(above)))
    elif debugging.shows_variables and debugging.variables is not None:
        above.append(_servers(view, debugging, debugging.variables.node, width))
        below = _variables(debugging.variables, room.lower(len(above)), top or 0)
    elif view.picture.ran is None:
        rest = room.sized(width, min(BOARD_ROWS, room.height - len(above) - 1))
        below = Listing([[], *(board.board(view.picture, rest) or board.smallest(view.picture, rest))], 0)
    else:
        above.append(_servers(view, debugging, view.picture.ran.node, width))
        said = shortened(broken(view.picture.said, width), EVENT_ROWS, width, "…")
        event = band((with_foods(text, bold=True) for text in said), width)
        rest = room.lower(len(above) + len(event))
        code = _code(view, debugging, view.picture.ran.line, rest, top)
        below = Listing([*code.lines, *blank(rest.height - len(code.lines)), *event], code.top)
    return Listing([*above, *below.lines][: max(0, room.height)], below.top)


def keys(view: View, debugging: Debugging, chosen: str, theme: Theme) -> list[list[Key]]:
    """Return the rows of the footer."""
    offers = {offer.id: offer for offer in (*debugging.commands, *view.offers)}
    up_down, left_right = ("up down", "left right") if theme.ascii else ("↑↓", "←→")

    def pair(name: str, label: str, *commands: Command) -> Key:
        return Key(name, Offer(commands[-1], label, any(offers[one].enabled for one in commands)))

    if debugging.menu is not None:
        choose = Key(f"{up_down} Enter", Offer(chosen, "Choose"))
        return [[choose, Key("Esc", offers[Command.CLOSE])]]
    if debugging.shows_variables:
        server = pair(left_right, "Server", Command.NEXT_SERVER)
        return [[Key(up_down, Offer("", "Scroll")), server, Key("Esc", offers[Command.CLOSE])]]
    moves = [
        pair(up_down, "Line", Command.PREVIOUS_LINE, Command.NEXT_LINE),
        pair(f"{left_right} Enter", "Event", Command.PREVIOUS_EVENT, Command.NEXT_EVENT),
        Key("i", offers[Command.FOLLOW]),
        Key("b", offers[Command.TO_CALLER]),
    ]
    others = [Key("m", offers[Command.METHODS]), Key("v", offers[Command.VARIABLES])]
    if Command.SUSPECT in offers:
        others.insert(0, Key("n", Offer(Command.SUSPECT, f"{offers[Command.SUSPECT].label} {SUSPECT}")))
    if RESUME in offers:
        others.append(Key("g", offers[RESUME]))
    return [moves, others]


def _title(text: str, width: int) -> list[Line]:
    return band([[Span(fit(text, width), TEXT, bold=True)]], width)


def _servers(view: View, debugging: Debugging, node: str, width: int) -> Line:
    """Return each server with what it stores for the key. Leave out what has no room."""
    cards, label = (
        view.picture.servers,
        [Span(f"{fit(debugging.key, KEY_COLUMNS)} ", DIM)] if debugging.key else [],
    )
    for room in (24, 12, 8, 5):
        line = [*label, *(span for card in cards for span in _server(card, node, room))]
        if length(line) <= width:
            return line
    return [Span(f" {card.name}", node_color(card.name) if card.up else DEAD) for card in cards]


def _server(card: Card, node: str, room: int) -> Line:
    color = node_color(card.name) if card.up else DEAD
    name = Span(f" {card.name} ", *((BACKGROUND, color) if card.name == node else (color, BACKGROUND)), True)
    has = "" if card.hidden or not card.up else fit("+".join(card.values) or "-", room)
    trouble = card.trouble if card.up else card.role or "dead"
    gap = " " if card.name == node else ""
    return [name, *with_foods(gap + has), Span(f"{' ' if has else ''}{trouble} " if trouble else " ", BAD)]


def _code(view: View, debugging: Debugging, line: int, room: Room, top: int | None) -> Listing:
    assert view.code is not None
    is_wide = room.width >= CODE_COLUMNS + VARIABLES_MIN
    width = max(CODE_COLUMNS, room.width * 2 // 3) if is_wide else room.width
    window = AnnotatedCode(view.code, debugging, line, width).window(max(0, room.height - 1), top)
    lines = [*_title(fit(debugging.call, width - 2 if is_wide else width), width), *window.lines]
    if is_wide and debugging.variables is not None:
        right = _variables(debugging.variables, room.sized(room.width - width - 1, room.height), 0, "v")
        lines = beside(lines, right.lines, width + 1)
    return Listing(lines, window.top)


def _variables(variables: ServerVariables, room: Room, top: int, for_more: str = "Scroll down") -> Listing:
    height = max(1, room.height - 1)
    rows = [*islice(_variable_rows(variables, room.width), max(0, top) + height + 1)]
    top = max(0, min(top, len(rows) - height))
    lines: list[Line] = [[Span(text, color)] for text, color in rows[top : top + height]]
    if len(rows) > top + height:
        lines[-1] = [Span(f"… {for_more} for more", DIM)]
    return Listing([*_title(variables.title, room.width), *lines], top)


def _variable_rows(variables: ServerVariables, width: int) -> Iterator[tuple[str, str]]:
    for group in variables.groups:
        yield fit(f"{group.title} ".ljust(width, "─"), width), ACCENT if group.is_change else DIM
        for row in group.rows:
            yield from ((text, ACCENT if group.is_change else TEXT) for text in folded(row, width))


def _menu(menu: Menu, room: Room) -> Listing:
    height, ids = max(1, room.height - 1), [offer.id for offer in menu.offers]
    at = ids.index(room.chosen) if room.chosen in ids else 0
    top = max(0, min(at - height // 2, len(ids) - height))
    lines = _title(menu.title, room.width)
    for offer in menu.offers[top : top + height]:
        bg, mark = (MARK, "▶") if offer.id == room.chosen else (BACKGROUND, " ")
        label = Span(fit(offer.label, room.width - 2), TEXT if offer.enabled else DEAD, bg, offer=offer.id)
        lines.append(padded([Span(f"{mark} ", ACCENT, bg, True), label], room.width, bg))
    return Listing(lines, top)
