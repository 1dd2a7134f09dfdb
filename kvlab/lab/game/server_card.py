"""Draw one server as a card. The value that decides the game gets the largest font."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto

from kvlab.game.view_model import Card
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.format_values import wrapped
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, DIM, node_color
from kvlab.lab.game.text_layout import (
    Line,
    blank,
    broken,
    centered,
    clickable,
    flowed,
    padded,
    paragraph,
    with_foods,
)
from kvlab.lab.picture.shapes import (
    DASHED,
    FOODS,
    GOLD,
    HEAVY,
    NOTE,
    ROUND,
    first_that_fits,
    in_a_row,
    items_of,
    tint,
)

FRAME_COLUMNS = 4
"""Columns that a frame and its margins take."""
HIDDEN = Span("?", DIM, bold=True)


class Letters(Enum):
    """The font size of a card's headline."""

    SMALL = auto()
    NARROW = auto()
    WIDE = auto()


def title(card: Card) -> Line:
    labels = (span for label in _labels(card) for span in (Span(" "), label))
    return clickable([_name(card), *labels], _offer_id(card))


def _offer_id(card: Card) -> str:
    return "" if card.offer is None else card.offer.id


def _name(card: Card) -> Span:
    """Brackets mark a server that you can click, here and in the sketches."""
    text = card.name if card.offer is None else f"[{card.name}]"
    return Span(text, node_color(card.name, "up" if card.up else "down"), bold=True)


def _labels(card: Card) -> list[Span]:
    """Return the role, the trouble and the wrong clock, as far as the card has them."""
    labels = []
    if not card.up:
        labels.append(Span(f"✗ {card.role or 'dead'}", BAD, bold=True))
    elif card.role:
        labels.append(Span(card.role, GOLD if card.role == "leader" else DIM))
    if card.trouble:
        labels.append(Span(f" {card.trouble} ", BACKGROUND, BAD, True, card.uplink.offer))
    if card.clock:
        labels.append(Span(f" {card.clock} ", BACKGROUND, BAD, True))
    return labels


def _split_title(card: Card, width: int) -> tuple[Line, list[Line]]:
    """Return what fits into the top of a frame of this width, and the labels that have to go inside."""
    top, inside = [_name(card)], list[Line]()
    for label in _labels(card):
        if length([*top, Span(" "), label]) <= width - 2:
            top += [Span(" "), label]
        else:
            inside += [[label._replace(text=text)] for text in wrapped(label.text, width - FRAME_COLUMNS)]
    return top, inside


# -- what is inside ------------------------------------------------------------------------------


def contents(card: Card, width: int) -> list[Line]:
    """Return what decides, the values and the notes in small letters, as items at most this wide."""
    return [*_decisive(card, width), *_values(card, width), *_notes(card, width)]


def _decisive(card: Card, width: int) -> list[Line]:
    if card.decides is None:
        return []
    if not card.decides.words:
        return paragraph(f"{card.decides.label}: empty", width, DEAD)
    label, words = f"{card.decides.label}:", card.decides.words
    texts = [f"{label} {words}"]
    if len(texts[0]) > width:
        texts = [*broken(label, width), *broken(words, width)]
    return [[Span(text, BACKGROUND, NOTE, True)] for text in texts]


def _values(card: Card, width: int) -> list[Line]:
    if card.hidden:
        return [[HIDDEN]]
    if not card.up and card.notes and not card.values:  # those say what it had
        return []
    values: list[Line] = []
    for value in card.values:
        chips = in_a_row([value.encode()], len(value) + 2 * len(items_of(value.encode())))
        if length(chips) <= width:
            values.append(chips)
        else:
            values += [with_foods(text, bold=True) for text in _cart_lines(value, width)]
    return values or [[Span(card.empty, DEAD)]]


def _cart_lines(value: str, width: int) -> list[str]:
    """Wrap a value. A cart that is too long breaks between its items."""
    return [value] if len(value) <= width else broken(value.replace(",", ", "), width)


def _notes(card: Card, width: int) -> list[Line]:
    return [with_foods(line) for note in card.notes for line in broken(note, width)]


def headline(card: Card) -> Span | None:
    """Return what deserves large letters. Siblings, a hidden card and an empty one have nothing like that."""
    if not card.up:
        return Span("dead", BAD)
    if card.decides is not None and card.decides.words:
        return Span(card.decides.words, FOODS.get(card.decides.words.encode(), NOTE))
    if len(card.values) == 1:
        return Span(card.values[0], tint(items_of(card.values[0].encode())[-1]))
    return None


def largest_letters(group: Sequence[Card], width: int) -> Letters:
    """Return the size that suits all these cards. With two sizes, one value would seem to matter more."""
    texts = [words.text for card in group if (words := headline(card))]
    if not all(map(large_font.is_short, texts)):
        return Letters.SMALL
    for letters, most in ((Letters.WIDE, width - 2), (Letters.NARROW, width - FRAME_COLUMNS)):
        drawn = [_large(text, letters) for text in texts]
        if all(rows and len(rows[0]) <= most for rows in drawn):
            return letters
    return Letters.SMALL


def _large(text: str, letters: Letters) -> tuple[str, ...]:
    """Return one line of large letters, or () if we can't draw them."""
    return large_font.at_size(text, wide=letters is Letters.WIDE)


def inside(card: Card, width: int, letters: Letters) -> list[Line]:
    """Return the lines below the title of a card of this width."""
    inner, (_, labels) = width - FRAME_COLUMNS, _split_title(card, width)
    words = headline(card)
    if letters is Letters.SMALL or words is None:
        return flowed([*labels, *contents(card, inner)], inner)
    small = _decisive(card, inner)
    if card.decides is not None and card.decides.words:
        small = [[Span(f"▲ {card.decides.label}", NOTE, bold=True)], *_values(card, inner)]
    large = [[Span(row, words.fg)] for row in _large(words.text, letters)]
    return [*large, *flowed([*small, *labels, *_notes(card, inner)], inner)]


# -- the frame -----------------------------------------------------------------------------------


def framed(card: Card, lines: list[Line], width: int, rows: int) -> list[Line]:
    """Put a card's frame around these lines. If rows are scarce, the last one stands in its bottom."""
    if not card.up:
        color, glyphs = BAD, DASHED
    elif card.changed:
        color, glyphs = ACCENT, HEAVY
    else:
        color, glyphs = DIM, ROUND
    across, down, corners, inner = glyphs[0], glyphs[1], glyphs[2:], width - FRAME_COLUMNS

    def border(left: str, line: Line, right: str, indent: int = 0) -> Line:
        if line and length(line) <= inner:
            line = [Span(" "), *line, Span(" ")]
        rest = across * (width - 2 - indent - length(line))
        return [Span(left + across * indent, color), *line, Span(rest + right, color)]

    last: Line = []
    if len(lines) > rows - 2:
        *lines, last = lines
    elif card.action:
        last = [Span(first_that_fits(inner, f"click: {card.action}", card.action, "click"), ACCENT)]
    above = (rows - 2 - len(lines)) // 2
    middle = [*blank(above), *lines, *blank(rows - 2 - len(lines) - above)]
    side = Span(down, color)
    frame = [
        border(corners[0], _split_title(card, width)[0], corners[1]),
        *([side, *padded(centered(line, width - 2), width - 2), side] for line in middle),
        border(corners[2], last, corners[3], indent=max(0, inner - length(last)) // 2),
    ]
    return [clickable(line, _offer_id(card)) for line in frame]
