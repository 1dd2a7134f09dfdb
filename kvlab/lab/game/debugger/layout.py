"""Draw the debugger between the header and the footer, and list its keys.

From the top: the verdict, the servers or the diagram, the code, and the event. A list replaces the last two.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from typing import NamedTuple

from kvlab.debugger.server_state import ENDED
from kvlab.debugger.view_model import Frame, Menu, Server, ServerVariables
from kvlab.explain.events.event import NO_COPY
from kvlab.game.own_code.debugger_controller import Command
from kvlab.game.own_code.playback import RESUME
from kvlab.game.view_model import Debugging, Offer, View
from kvlab.lab.drawing.format_values import fit, shortened
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, DIM, MARK, TEXT, Theme, node_color
from kvlab.lab.game.body_layout import TOO_SMALL
from kvlab.lab.game.code_listing import Listing
from kvlab.lab.game.debugger.annotated_code import SUSPECT, AnnotatedCode, folded
from kvlab.lab.game.debugger.diagram import SequenceDiagram
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line, band, beside, blank, broken, padded, with_foods
from kvlab.lab.game.text_panel import OUTCOMES

VERDICT_ROWS, EVENT_ROWS = 3, 3
ROWS_MIN = 12
CODE_COLUMNS, VARIABLES_MIN = 80, 34
"""If both fit, the variables of the current server stand next to the code."""
KEY_COLUMNS = 16
CODE_ROWS, DIAGRAM_ROWS = 16, 12
"""If both fit, the diagram stands above the code."""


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
    elif debugging.shows_variables:
        above.append(_servers(debugging, width))
        below = _variables(debugging.frame.variables, room.lower(len(above)), top or 0)
    else:
        below = _run(view, debugging, room.lower(len(above)), top)
    return Listing([*above, *below.lines][: max(0, room.height)], below.top)


def _run(view: View, debugging: Debugging, room: Room, top: int | None) -> Listing:
    """Return the diagram, the code or both, and below them the sentence of the event."""
    frame, width = debugging.frame, room.width
    said = shortened(broken(frame.said, width), EVENT_ROWS, width, "…")
    event = band((with_foods(text, bold=True) for text in said), width)
    diagram, rest = SequenceDiagram(debugging.diagram, frame, width), room.lower(len(event))
    if debugging.shows_diagram:
        lines, top = diagram.window(rest.height, top)
    else:
        above = [_servers(debugging, width)]
        if (spare := room.height - CODE_ROWS - DIAGRAM_ROWS) >= 0:
            above = diagram.window(DIAGRAM_ROWS + spare // 2, None).lines
        code, top = _code(view, frame, rest.lower(len(above)), top)
        lines = [*above, *code]
    return Listing([*lines, *blank(rest.height - len(lines)), *event], top)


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
    if debugging.shows_diagram:
        moves[:2] = [moves[1]._replace(name=f"{up_down} Enter")]
    others = [
        Key("d", offers[Command.DIAGRAM]),
        Key("m", offers[Command.METHODS]),
        Key("v", offers[Command.VARIABLES]),
    ]
    if Command.SUSPECT in offers:
        others.insert(0, Key("n", Offer(Command.SUSPECT, f"{offers[Command.SUSPECT].label} {SUSPECT}")))
    if RESUME in offers:
        others.append(Key("g", offers[RESUME]))
    return [moves, others]


def _title(text: str, width: int) -> list[Line]:
    return band([[Span(fit(text, width), TEXT, bold=True)]], width)


def _servers(debugging: Debugging, width: int) -> Line:
    """Return each server with what it stores for the key. Leave out what has no room."""
    frame, key = debugging.frame, debugging.diagram.key
    label = [Span(f"{fit(key, KEY_COLUMNS)} ", DIM)] if key else []
    for room in (24, 12, 8, 5):
        line = [*label, *(span for one in frame.servers for span in _server(one, frame.variables.node, room))]
        if length(line) <= width:
            return line
    return [
        Span(f" {one.node}", DEAD if one.trouble in ENDED else node_color(one.node)) for one in frame.servers
    ]


def _server(server: Server, chosen: str, room: int) -> Line:
    is_up, is_chosen = server.trouble not in ENDED, server.node == chosen
    color = node_color(server.node) if is_up else DEAD
    line = [Span(f" {server.node} ", *((BACKGROUND, color) if is_chosen else (color, BACKGROUND)), True)]
    line += [Span(" ")] if is_chosen else []
    if is_up and server.copy:
        line += with_foods(fit("-" if server.copy == NO_COPY else server.copy.replace("\n", "+"), room) + " ")
    return [*line, Span(server.trouble and f"{server.trouble} ", BAD)]


def _code(view: View, frame: Frame, room: Room, top: int | None) -> Listing:
    assert view.code is not None
    is_wide = room.width >= CODE_COLUMNS + VARIABLES_MIN
    width = max(CODE_COLUMNS, room.width * 2 // 3) if is_wide else room.width
    window = AnnotatedCode(view.code, frame, width).window(max(0, room.height - 1), top)
    lines = [*_title(fit(frame.call, width - 2 if is_wide else width), width), *window.lines]
    if is_wide:
        right = _variables(frame.variables, room.sized(room.width - width - 1, room.height), 0, "v")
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
