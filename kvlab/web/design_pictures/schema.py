"""What the page gets. Each string may come from the reader's code, so the page shows it only as text."""

from __future__ import annotations

from typing import Literal, TypeAlias

from msgspec import Struct

from kvlab.trace.events import Subject

Tone: TypeAlias = Literal["", "good", "bad", "marked", "faint", "code"]


class Answers(Struct, frozen=True):
    """A request has asked some servers, and `needs` some answers. These servers' answers have `counted`."""

    asked: int
    needs: int
    counted: tuple[str, ...]
    is_ok: bool


class Cell(Struct, frozen=True, omit_defaults=True):
    text: str = ""
    tone: Tone = ""
    values: tuple[str, ...] = ()  # of a key, side by side
    bar: float | None = None  # from 0 to 1
    node: str = ""  # whose color it has
    answers: Answers | None = None
    note: str = ""  # in small letters, below the text


class Table(Struct, frozen=True):
    """The first cell of a row is its heading."""

    caption: str
    head: list[Cell]
    rows: list[list[Cell]]


class Ring(Struct, frozen=True):
    """Places go from 0 at the top, clockwise, to 1."""

    arcs: list[tuple[float, str]]  # where each one ends, and its keys' first replica. "": the method fails
    key: str
    place: float
    stops: list[tuple[float, str]]  # the arcs of the key's replicas


class Picture(Struct, frozen=True):
    subject: Subject
    title: str
    sentences: list[str]
    tables: list[Table]
    ring: Ring | None = None


class Pictures(Struct, frozen=True):
    all: list[Picture]
    first: Subject | None  # the one to show before the reader has chosen
