"""The board: a row for each server, with its card and its inbox, and a line for each customer."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import cycle
from typing import NamedTuple

from kvlab.game.view import Card, Customer, Message
from kvlab.lab.drawing import font
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, DIM, FAINT, GOOD, MARK, TEXT, node_color
from kvlab.lab.game.lines import Line, beside, blank, broken, flowed, padded, paragraph, widest, with_foods
from kvlab.lab.picture.shapes import DASHED, GOLD, PHONE, ROUND, in_a_row, items_of, tint

HEAVY = "━┃┏┓┗┛"
"""The frame of a card that has just changed."""
FRAME_COLUMNS = 4
"""Columns that a frame and its margins take."""
CARD_WIDTHS = (26, 34, 42, 50)
"""A card grows in steps, so it doesn't change with every move."""
LARGE_ROWS = 1 + font.ROWS
"""Rows from which on a card has its value in large letters."""
CUSTOMER_COLORS = ("#ffc2d4", "#d5e8a0")
SIGNS = {
    "later": ("○", DIM),
    "waiting": ("●", ACCENT),
    "ok": ("✓", GOOD),
    "no ok": ("✗", BAD),
    "wrong": ("✗", BAD),
}


class Choices(NamedTuple):
    """What a message shows of the offers."""

    numbers: Mapping[str, int]  # by id
    chosen: str  # the id that Enter would choose


def servers(cards: Sequence[Card], choices: Choices, width: int, rows: int) -> list[Line]:
    """Return the servers below each other. Each takes so many rows, or more if it needs them."""
    if rows == 1:
        column = widest(map(_title, cards)) + 2
        return [line for card in cards for line in _in_one_row(card, choices, width, column)]
    card_width = _card_width(cards, width, rows)
    lines = []
    for card in cards:
        inbox = _inbox(card.inbox, choices, width - card_width - 1, rows)
        lines += beside(_card(card, card_width, rows), inbox, card_width + 1)
    return lines


# -- cards ---------------------------------------------------------------------------------------


def _card_width(cards: Sequence[Card], width: int, rows: int) -> int:
    """Return the least width that suits all cards. If there are messages, they keep half of the room."""
    most = width // 2 if any(card.inbox for card in cards) else width
    least = widest(map(_title, cards)) + FRAME_COLUMNS
    for card_width in CARD_WIDTHS:
        if least <= card_width <= most and all(_suits(card, card_width, rows) for card in cards):
            return card_width
    return max(least, most)


def _suits(card: Card, width: int, rows: int) -> bool:
    """Return whether the card needs no more rows, breaks no note, and loses no large letters to its notes."""
    inner = width - FRAME_COLUMNS
    if rows >= LARGE_ROWS and _large(card, inner) and not _large_with_notes(card, inner, rows):
        return False
    return len(_inside(card, width, rows)) < rows and all(len(note) <= inner for note in card.notes)


def _title(card: Card) -> Line:
    name = Span(card.name, node_color(card.name, "up" if card.up else "down"), bold=True)
    if card.up:
        role = Span(f" {card.role}".rstrip(), GOLD if card.role == "leader" else DIM)
    else:
        role = Span(f" ✗ {card.role or 'dead'}", BAD, bold=True)
    trouble = [Span(" "), Span(f" {card.trouble} ", BACKGROUND, BAD, True)] if card.trouble else []
    return [name, role, *trouble]


def _contents(card: Card, width: int) -> list[Line]:
    """Return the values and the notes, as items that are at most this wide."""
    values: list[Line] = []
    for value in card.values:
        spans = in_a_row([value.encode()], len(value) + 2 * len(items_of(value.encode())))
        chips = list(spans)
        values += [chips] if length(chips) <= width else paragraph(value, width, bold=True)
    return [*(values or [[Span(card.empty, DEAD)]]), *_notes(card, width)]


def _notes(card: Card, width: int) -> list[Line]:
    return [with_foods(line) for note in card.notes for line in broken(note, width)]


def _inside(card: Card, width: int, rows: int) -> list[Line]:
    """Return the lines of a card below its title."""
    inner = width - FRAME_COLUMNS
    if rows >= LARGE_ROWS and (large := _large_with_notes(card, inner, rows)):
        return large
    contents = _contents(card, inner)
    return contents if len(contents) < rows - 1 else flowed(contents, inner)


def _large_with_notes(card: Card, width: int, rows: int) -> list[Line]:
    """Return large letters with the notes below them, or else next to them. []: there is no room."""
    if not (large := _large(card, width)):
        return []
    below = [*large, *flowed(_notes(card, width), width)]
    if len(below) < rows:
        return below
    next_to = beside(large, _notes(card, width), widest(large) + 2)
    return next_to if widest(next_to) <= width else []


def _large(card: Card, width: int) -> list[Line]:
    """Return what the card has in large letters, or [] for siblings, and for what doesn't fit."""
    if len(card.values) > 1:
        return []
    if card.values:
        word, color = card.values[0], tint(items_of(card.values[0].encode())[-1])
    else:
        word, color = ("empty", FAINT) if card.up else ("dead", BAD)
    return [[Span(row, color)] for row in font.large(word, width)]


def _card(card: Card, width: int, rows: int) -> list[Line]:
    if not card.up:
        edge, glyphs = Span("", BAD), DASHED
    elif card.changed:
        edge, glyphs = Span("", ACCENT), HEAVY
    else:
        edge, glyphs = Span("", DIM), ROUND
    return _framed(_title(card), _inside(card, width, rows), (width, rows), edge, glyphs)


def _framed(title: Line, inside: list[Line], size: tuple[int, int], edge: Span, glyphs: str) -> list[Line]:
    """Put a frame around lines. The title stands in its top, and if rows are scarce, a line in its bottom."""
    (width, rows), across, down, corners = size, glyphs[0], glyphs[1], glyphs[2:]
    inner = width - FRAME_COLUMNS

    def border(left: str, line: Line, right: str) -> Line:
        if not line:
            return [edge._replace(text=left + across * (width - 2) + right)]
        rest = across * (inner - length(line))
        return [edge._replace(text=f"{left} "), *line, edge._replace(text=f" {rest}{right}")]

    last: Line = []
    if len(inside) > rows - 2:
        *inside, last = inside
    above = (rows - 2 - len(inside)) // 2
    middle = [*blank(above), *inside, *blank(rows - 2 - len(inside) - above)]
    left, right = edge._replace(text=f"{down} "), edge._replace(text=f" {down}")
    return [
        border(corners[0], title, corners[1]),
        *([left, *padded(line, inner, offer=edge.offer), right] for line in middle),
        border(corners[2], last, corners[3]),
    ]


def _in_one_row(card: Card, choices: Choices, width: int, column: int) -> list[Line]:
    """Return a server without frames."""
    mark = Span("┃", ACCENT) if card.changed else Span("│", FAINT)
    room = width - column - 2
    inbox = [line for message in card.inbox for line in _slip(message, choices, room)]
    return beside(
        [[mark, Span(" "), *_title(card)]], flowed([*_contents(card, room), *inbox], room), column + 2
    )


# -- messages -------------------------------------------------------------------------------------


def _inbox(inbox: Sequence[Message], choices: Choices, width: int, rows: int) -> list[Line]:
    """Return the messages in the largest shape in which all of them fit."""
    for shape in (_envelope, _postcard):
        lines = _shelved([shape(message, choices) for message in inbox], width)
        if len(lines) <= rows and widest(lines) <= width:
            break
    else:
        lines = flowed((line for message in inbox for line in _slip(message, choices, width)), width, gap=1)
    return [*blank((rows - len(lines)) // 2), *lines]


def _shelved(blocks: list[list[Line]], width: int) -> list[Line]:
    """Put blocks next to each other, and go on below them where one doesn't fit."""
    above: list[Line] = []
    shelf: list[Line] = []
    for block in blocks:
        if shelf and widest(shelf) + 1 + widest(block) <= width:
            shelf = beside(shelf, block, widest(shelf) + 1)
        else:
            above, shelf = [*above, *shelf], block
    return [*above, *shelf]


def _text(message: Message) -> str:
    return message.text if message.count == 1 else f"{message.count}x {message.text}"


def _number(message: Message, choices: Choices) -> Line:
    number = choices.numbers.get(message.offer)
    return [Span(f" {number} ", BACKGROUND, ACCENT, True, message.offer)] if number else []


def _postcard(message: Message, choices: Choices) -> list[Line]:
    """Return a message in two rows. The sender of one that has just come is bright."""
    number = _number(message, choices)
    sender = Span(
        f" from {message.sender} ", TEXT if message.new else DIM, bold=message.new, offer=message.offer
    )
    if message.offer and message.offer == choices.chosen:
        sender = sender._replace(fg=ACCENT, bg=MARK)
    text = f" {_text(message)} ".center(length([*number, sender]))
    return [[*number, sender], [Span(text, BACKGROUND, PHONE, True, message.offer)]]


def _envelope(message: Message, choices: Choices) -> list[Line]:
    """Return a message in a frame, three rows high."""
    title, text = _postcard(message, choices)
    edge = Span("", PHONE, offer=message.offer)
    return _framed(title, [text], (length(text) + FRAME_COLUMNS, 3), edge, ROUND)


def _slip(message: Message, choices: Choices, width: int) -> list[Line]:
    """Return a message in one line, or in more if it's longer than this."""
    number = _number(message, choices)
    texts = broken(f"{_text(message)} ◀ {message.sender}", width - length(number) - 2)
    lines = [[Span(f" {text} ", BACKGROUND, PHONE, message.new, message.offer)] for text in texts]
    return beside([number], lines, length(number))


# -- customers -----------------------------------------------------------------------------------


def customers(people: Sequence[Customer], width: int) -> list[Line]:
    """Return each customer's errands, in the order in which they happen."""
    column = max((len(customer.name) for customer in people), default=0) + 3
    lines = []
    for customer, tinted in zip(people, cycle(CUSTOMER_COLORS)):
        errands = []
        for errand in customer.errands:
            sign, color = SIGNS[errand.state]
            texts = broken(errand.text, width - column - 2)
            if errand.state == "later":
                said = [[Span(text, DIM)] for text in texts]
            else:
                said = [with_foods(text, TEXT, bold=errand.state == "waiting") for text in texts]
            errands += beside([[Span(sign, color, bold=True)]], said, 2)
        name = Span(f" {customer.name}".ljust(column - 1), BACKGROUND, tinted, True)
        lines += beside([[name]], flowed(errands, width - column), column)
    return lines
