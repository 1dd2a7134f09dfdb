"""Draw the undelivered messages of a server, each with the key that delivers it."""

from __future__ import annotations

from kvlab.game.view_model import Message
from kvlab.lab.drawing.format_values import wrapped
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, DIM, MARK, TEXT
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line, beside, broken
from kvlab.lab.picture.shapes import PHONE


def _text(message: Message) -> str:
    return message.text if message.count == 1 else f"{message.count}x {message.text}"


def _key(message: Message, room: Room) -> Line:
    key = room.keys.get(message.offer)
    return [Span(f" {key} ", BACKGROUND, ACCENT, True, message.offer)] if key else []


def postcard(message: Message, room: Room, width: int) -> list[Line]:
    """Return a message below its sender, which is bright if it has just come. A long word sticks out."""
    sender = Span(
        f" from {message.sender} ", TEXT if message.new else DIM, bold=message.new, offer=message.offer
    )
    if message.offer and message.offer == room.chosen:
        sender = sender._replace(fg=ACCENT, bg=MARK)
    title = [*_key(message, room), sender]
    texts = wrapped(_text(message), width - 1)
    wide = max(length(title), min(width, max(map(len, texts)) + 2))
    return [
        title,
        *([Span(f" {text}".ljust(wide), BACKGROUND, PHONE, True, message.offer)] for text in texts),
    ]


def slip(message: Message, room: Room, width: int) -> list[Line]:
    """Return a message in one line, or in more if it's longer than this."""
    key = _key(message, room)
    texts = broken(f"{_text(message)} ◀ {message.sender}", width - length(key) - 2)
    lines = [[Span(f" {text} ", BACKGROUND, PHONE, message.new, message.offer)] for text in texts]
    return beside([key], lines, length(key))
