"""The debugger as sentences and typed commands: for a screen reader, or a pipe."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.debugger.view_model import Diagram, Frame
from kvlab.errors import UserError
from kvlab.game.own_code.debugger_controller import Command
from kvlab.game.own_code.playback import RESUME
from kvlab.game.view_model import Code, Debugging, Offer, View

WORDS: dict[str, str] = {
    Command.NEXT_LINE: "j",
    Command.PREVIOUS_LINE: "k",
    Command.NEXT_EVENT: "l",
    Command.PREVIOUS_EVENT: "h",
    Command.NEXT_SERVER: "l",
    Command.PREVIOUS_SERVER: "h",
    Command.FOLLOW: "i",
    Command.TO_CALLER: "b",
    Command.CLOSE: "b",
    Command.SUSPECT: "n",
    Command.DIAGRAM: "d",
    Command.METHODS: "m",
    Command.VARIABLES: "v",
    RESUME: "g",
}
"""What you type for each command."""


def chosen(view: View, debugging: Debugging, line: str) -> str:
    """Return the id of the offer that this line chooses. Raises UserError."""
    offers = {WORDS[offer.id]: offer for offer in _commands(view, debugging)}
    entries = debugging.menu.offers if debugging.menu else ()
    offers |= {str(number): offer for number, offer in enumerate(entries, start=1) if offer.enabled}
    if line.lower() not in offers:
        raise UserError(f"There is no choice {line!r}, so nothing has changed. {how(view, debugging)}")
    return offers[line.lower()].id


def how(view: View, debugging: Debugging) -> str:
    ways = [f"{WORDS[offer.id]}: {offer.label}" for offer in _commands(view, debugging) if offer.enabled]
    ways[:0] = ["a number"] if debugging.menu else []
    return f"Type {', '.join(ways)}, c: the code, Enter: repeat, q: quit."


def described(view: View, debugging: Debugging, before: Debugging | None) -> Iterator[str]:
    """Yield a menu, the variables, the diagram or the current line. Of a new call, yield all lines."""
    frame = debugging.frame
    if debugging.menu is not None:
        yield f"{debugging.menu.title}:"
        for number, offer in enumerate(debugging.menu.offers, start=1):
            yield f"  {number}. {offer.label}" if offer.enabled else f"  ({offer.label})"
    elif debugging.shows_variables:
        yield f"{frame.variables.title}."
        for group in frame.variables.groups:
            yield from (f"{group.title}:", *(f"  {row}" for row in group.rows))
    elif debugging.is_diagram_open and not (before and before.is_diagram_open):
        yield from _events(debugging.diagram, frame.row)
    else:
        yield f"At {debugging.place}. {frame.said}".rstrip()
        if view.code is not None and not debugging.shows_diagram:
            is_new = before is None or before.shows_diagram or before.frame.call != frame.call
            if is_new:
                yield frame.call
            yield from _lines(view.code, frame, only_current=not is_new)
        if before is None or before.frame.servers != frame.servers:
            yield from _servers(frame, debugging.diagram.key)


def _events(diagram: Diagram, current: int) -> Iterator[str]:
    for at, row in enumerate(diagram.rows):
        marks = [mark for mark, applies in (("now", at == current), ("wrong", row.is_wrong)) if applies]
        copies = (f" {one.node}{', changed' if one.is_change else ''}: {one.text}." for one in row.cells)
        text = row.sentence + "".join(copies).replace("\n", " and ")
        yield f"  Event {at + 1} ({', '.join([row.time, *marks])}): {text}"


def _servers(frame: Frame, key: str) -> Iterator[str]:
    is_known = any(server.copy for server in frame.servers)
    yield f"The servers, and what they store for {key}:" if is_known else "The servers:"
    for server in frame.servers:
        name = ", ".join(filter(None, (server.node, server.trouble, server.label)))
        yield f"  {name}: {server.copy}".replace("\n", " and ") if is_known else f"  {name}"


def _lines(code: Code, frame: Frame, *, only_current: bool) -> Iterator[str]:
    current = frame.line
    for values in sorted(frame.values, key=lambda values: values.line):
        if only_current and values.line != current:
            continue
        lines = code.lines[values.line - 1 : values.last_line]
        text = " ".join("".join(word.text for word in line).strip() for line in lines)
        marks = {"now": values.line == current, "ends later": values.is_later, "marked": values.is_suspect}
        about = ", ".join(mark for mark, applies in marks.items() if applies)
        yield f"  Line {values.line}{f' ({about})' if about else ''}: {text}"
        if values.parts:
            yield f"    -> {', '.join(values.parts)}"


def _commands(view: View, debugging: Debugging) -> list[Offer]:
    return [offer for offer in (*debugging.commands, *view.offers) if offer.id in WORDS]
