"""The debugger as sentences and typed commands: for a screen reader, or a pipe."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.errors import UserError
from kvlab.game.own_code.debugger.controller import Command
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
    """Yield a menu, the variables, or the current line. In a call that is new, yield all of its lines."""
    if debugging.menu is not None:
        yield f"{debugging.menu.title}:"
        for number, offer in enumerate(debugging.menu.offers, start=1):
            yield f"  {number}. {offer.label}" if offer.enabled else f"  ({offer.label})"
    elif debugging.shows_variables and debugging.variables is not None:
        yield f"{debugging.variables.title}."
        for group in debugging.variables.groups:
            yield from (f"{group.title}:", *(f"  {row}" for row in group.rows))
    else:
        yield f"At {debugging.place}. {view.picture.said}".rstrip()
        if view.code is not None and (ran := view.picture.ran) is not None:
            is_new = before is None or (before.call, before.function) != (debugging.call, debugging.function)
            if is_new:
                yield debugging.call
            yield from _lines(view.code, debugging, ran.line, only_current=not is_new)


def _lines(code: Code, debugging: Debugging, current: int, *, only_current: bool) -> Iterator[str]:
    for values in sorted(debugging.values, key=lambda values: values.line):
        if only_current and values.line != current:
            continue
        lines = code.lines[values.line - 1 : values.last_line]
        text = " ".join("".join(word.text for word in line).strip() for line in lines)
        marks = {"now": values.line == current, "later": values.is_later, "marked": values.is_suspect}
        about = ", ".join(mark for mark, applies in marks.items() if applies)
        yield f"  Line {values.line}{f' ({about})' if about else ''}: {text}"
        if values.parts:
            yield f"    -> {', '.join(values.parts)}"


def _commands(view: View, debugging: Debugging) -> list[Offer]:
    return [offer for offer in (*debugging.commands, *view.offers) if offer.id in WORDS]
