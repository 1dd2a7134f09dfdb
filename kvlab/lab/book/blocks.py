"""Blocks: what a page of the book is made of, before it has a width.

Styles are names from `layout.styles`.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TypeAlias

from msgspec import Struct
from rich.style import Style
from rich.text import Text

from kvlab.course.curriculum import Step
from kvlab.lab.book.links import BookLink

BAR = "│ "
"""It stands before each row of an open fold."""


class Heading(Struct, frozen=True):
    text: str
    level: int = 1


class Prose(Struct, frozen=True):
    """A paragraph. Each note appears below it while its link is open."""

    text: Text
    notes: Mapping[BookLink, Text] = {}


class Code(Struct, frozen=True):
    text: str
    language: str = ""
    title: str = ""


class Verbatim(Struct, frozen=True):
    """Lines that keep their spaces, such as the output of a command."""

    lines: Sequence[Text]


class Cells(Struct, frozen=True):
    rows: Sequence[Sequence[Text]]  # the first one is the head


class Button(Struct, frozen=True):
    label: str
    link: BookLink
    aside: str = ""
    optional: bool = False  # if you only press Enter, you read past it


class Fold(Struct, frozen=True):
    title: str
    link: BookLink  # it opens and closes the fold
    blocks: Sequence[Block]


class Group(Struct, frozen=True):
    """Blocks that belong together. `first` stands before their first row, and `others` before the rest."""

    blocks: Sequence[Block]
    first: str = ""
    others: str = ""
    tight: bool = False  # no empty rows between them


class GuessHere(Struct, frozen=True):
    """The place of a question of predict.scenario."""

    question: str


class StepHere(Struct, frozen=True):
    """The place of the button that begins a step of the chapter. None: of the way to the next chapter."""

    step: Step | None
    of_piece: bool = False
    """It's the button of the chapter's piece, which is Build only on that track."""


Block: TypeAlias = Heading | Prose | Code | Verbatim | Cells | Button | Fold | Group | GuessHere | StepHere


def said(text: str, style: str = "") -> Prose:
    """Return a paragraph of plain text."""
    return Prose(Text.assemble((text, style)))


def barred(*blocks: Block) -> Group:
    """Return these blocks with a line at their left."""
    return Group(blocks, BAR, BAR)


def linked(link: BookLink | int) -> Style:
    """Return the style of text that you can choose. Rich pickles it, so a button only gives its number."""
    return Style(meta={"link": link})


def words_in(block: Block) -> Iterator[str]:
    """Yield all text of a block, even if it's folded."""
    match block:
        case Heading(text=text) | Code(text=text) | Button(label=text):
            yield text
        case Prose():
            yield block.text.plain
        case Verbatim():
            yield from (line.plain for line in block.lines)
        case Cells():
            yield from (cell.plain for row in block.rows for cell in row)
        case Fold() | Group():
            for inner in block.blocks:
                yield from words_in(inner)


def folds_with(words: str, blocks: Sequence[Block]) -> Iterator[BookLink]:
    """Yield the links of the folds that hide these words, in upper or lower case."""
    for block in blocks:
        if isinstance(block, Fold) and any(words.lower() in text.lower() for text in words_in(block)):
            yield block.link
        if isinstance(block, Fold | Group):
            yield from folds_with(words, block.blocks)
