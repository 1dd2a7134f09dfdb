"""The marks in the picture of the quorums: which replica counts for the write, and for the read."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kvlab.facts.large_cluster import is_large
from kvlab.facts.quorum_overlap import Overlap, Quorums
from kvlab.lab.drawing.format_values import printable
from kvlab.lab.drawing.spans import Line, Span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, GOOD
from kvlab.lab.picture.shapes import PHONE, first_that_fits

METHOD_COLUMNS = 10


class Side(NamedTuple):
    """The words and the color of the write, or of the read."""

    title: str
    did: str
    color: str

    @property
    def label(self) -> Line:
        return [Span(self.title, self.color, bold=True)]


def sides(quorums: Quorums) -> tuple[Side, Side]:
    """Return the write and the read."""
    return Side(f"Write, W = {quorums.w}", "confirmed", GOOD), Side(
        f"Read, R = {quorums.r}", "answered", PHONE
    )


def sides_of_a_design(overlap: Overlap) -> tuple[Side, Side]:
    """Return the write and the read, each with the method that it has called."""
    write, read = (
        f"{name}: {printable(group.method.encode(errors='replace'), METHOD_COLUMNS)}"
        if group and group.method
        else name
        for name, group in (("Write", overlap.write), ("Read", overlap.read))
    )
    return Side(write, "answered", GOOD), Side(read, "answered", PHONE)


def counted(side: Side, width: int) -> Line:
    return [Span(first_that_fits(width, f"✓ {side.did}", "✓").center(width), BACKGROUND, side.color, True)]


def names_or_count(nodes: Sequence[str]) -> str:
    """List these servers by name, or count them if they are too many for a line."""
    return f"{len(nodes)} servers" if is_large(nodes) else " ".join(nodes) or "none"


def all_in_both(both: Sequence[str]) -> Line:
    return [Span(f"in both: {names_or_count(both)}", ACCENT, bold=True)]
