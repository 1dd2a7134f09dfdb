"""Chapters: what each folder in chapters/ says about its exercises, in chapter.toml."""

from __future__ import annotations

from functools import cache, lru_cache
from pathlib import Path
from typing import Any

import msgspec

from kvlab.course.pieces.piece import Piece
from kvlab.errors import KvlabError, UserError
from kvlab.script.find_demos import chapters_folder


class Estimate(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """What the reader guesses before they see a chapter's experiment."""

    question: str
    """Each number in it is in the experiment."""
    row: float | str
    """The row of the table that has the answer, by its first column."""
    top: float
    """The end of the slider. It begins at 0."""
    unit: str = ""
    """`%`: the table has shares, and the reader sees percent."""


class HardCase(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A chapter's case that needs a later chapter. The path offers it a second time."""

    again_after: int
    first: str
    """What the reader is told at the first offer."""
    second: str


class Chapter(Piece, frozen=True, kw_only=True):
    """A whole chapter.toml: the chapter's piece, and what its lesson needs besides."""

    guess: int
    """Which question of predict.scenario the lesson asks, from 1. It has three choices."""
    estimate: Estimate
    bad_day: str = ""
    """What goes wrong at the shop, as the list of chapters says it."""
    case_system: str = ""
    """The real system that its case is about."""
    hard_case: HardCase | None = None
    topic: str = ""
    """The usual name of its idea, for the site. Without one, the site uses the title."""


@cache
def chapters() -> dict[int, Chapter]:
    """Load each chapter that has a chapter.toml, and return them by number, in order."""
    found = {}
    for path in sorted(chapters_folder().glob("[0-9][0-9]_*/chapter.toml")):
        number = int(path.parent.name[:2])
        found[number] = msgspec.structs.replace(read_toml(path, Chapter), number=number, folder=path.parent)
    return found


@lru_cache(maxsize=64)
def read_toml(path: Path, kind: Any) -> Any:
    """Decode one of kvlab's own TOML files as the type `kind`, and cache the result.

    Raises KvlabError if it's invalid: that is kvlab's bug, and not the user's mistake.
    """
    try:
        return msgspec.toml.decode(path.read_bytes(), type=kind)
    except msgspec.MsgspecError as error:
        raise KvlabError(f"{path} has a mistake: {error}") from error


def chapter(number: int) -> Chapter:
    """Return the chapter with this number. If there is none, raise UserError with the valid numbers."""
    known = chapters()
    if number not in known:
        raise UserError(
            f"chapter {number} isn't in the book. Choose one of {', '.join(map(str, known)) or 'none'}"
        )
    return known[number]
