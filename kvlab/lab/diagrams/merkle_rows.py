"""The levels of two Merkle trees, drawn as one tree: each bucket has one node's hash above the other's.

level 1        ┌───┬───┬───┴───┬───┬───┬───┐
16 hashes  n1 a3f 19c 0b2 77e d41 5c0 e88 24b
1 differs  n2 a3f 19c 0b2 77e d41 5c0 3fa 24b
              ╰ ✓ 372 keys not sent ╯  ✗   ✓
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from enum import Enum, auto
from itertools import groupby
from typing import NamedTuple, TypeAlias

from kvlab.facts.merkle_exchange import FANOUT, Bucket, Level
from kvlab.lab.drawing.format_values import amount
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import BACKGROUND, BAD, DIM, GOOD, TEXT
from kvlab.lab.picture.shapes import first_that_fits
from kvlab.messages import NodeId
from kvlab.trace.events import HASH_SHOWN

MARGIN = 15
"""Columns for the words in front of a level."""
STEM_ROWS = 2
"""Rows between two levels in a tall window."""
PITCHES = {3: 2, 4: 3, 5: 3, 6: 4, 7: 5, 8: 5}
"""The columns from one bucket to the next, and the digits of each hash then."""

Placed: TypeAlias = tuple[int, Span]
"""A text, and its first column."""


class Detail(Enum):
    """How much of a level is drawn."""

    MARKS = auto()
    BRANCHES = auto()  # and the marks
    HASHES = auto()  # and the branches and the marks
    ROOMY = auto()  # and longer branches


class Grid(NamedTuple):
    """The columns of the buckets."""

    left: int  # of the words
    margin: int
    pitch: int
    digits: int

    @classmethod
    def of(cls, width: int) -> Grid:
        width += 1  # the last bucket needs no gap
        pitch = min(max(min(PITCHES), (width - MARGIN) // FANOUT), max(PITCHES))
        margin = min(MARGIN, width - pitch * FANOUT)
        return cls((width - margin - pitch * FANOUT) // 2, margin, pitch, PITCHES[pitch])

    def start(self, place: int) -> int:
        return self.left + self.margin + place * self.pitch

    def middle(self, place: int) -> int:
        return self.start(place) + (self.digits - 1) // 2

    @property
    def top(self) -> int:
        """The column of the line from the top."""
        return (self.middle(0) + self.middle(FANOUT - 1)) // 2


def placed(pieces: Iterable[Placed]) -> Line:
    """Return a line with each text at its column. One that has no room there follows the one before."""
    line: list[Span] = []
    for x, span in pieces:
        line += [Span(" " * (x - length(line))), span]
    return line


def top_rows(grid: Grid, nodes: tuple[NodeId, NodeId], top: Bucket, *, stacked: bool) -> list[Line]:
    """Draw the two top hashes, one above the other or side by side."""
    title = grid.left, Span("top hash", TEXT, bold=True)
    verdict = Span("  ✗ differed", BAD, bold=True) if top.differs else Span("  ✓ were equal", GOOD, bold=True)
    first, second = (
        [(0, server_span(node, f"{node:>3} ")), (0, _hash(top, side, HASH_SHOWN))]
        for side, node in enumerate(nodes)
    )
    if not stacked:
        before = grid.top - length(placed(first)) - 1, Span("")
        return [placed([title, before, *first, (0, Span("  ")), *second, (0, verdict)])]
    before = grid.top - length(placed(first)) + HASH_SHOWN // 2, Span("")
    return [placed([title, before, *first]), placed([before, *second, (0, verdict)])]


def level_rows(
    grid: Grid, nodes: tuple[NodeId, NodeId], above: Level, level: Level, detail: Detail
) -> list[Line]:
    """Draw a level, which hangs from a bucket of the level above."""
    room = grid.margin - 1
    differed = f"{level.differed} differed", f"{level.differed} ✗"
    share = f"{level.differed} of {level.sent}"
    count = grid.left, Span(first_that_fits(room, f"{share} differed", f"{share} ✗", *differed), TEXT)
    if detail is Detail.MARKS and level.sent > FANOUT:  # without its branch, a row would look like the whole
        text = f"{level.differed:,} of {level.sent:,} hashes differed on level {level.number}"
        return [placed([(grid.start(0), Span(text, TEXT))])]
    if detail is Detail.MARKS:
        return [placed([count, *_marks(grid, level)])]
    stem = _stem(grid, above)
    title = grid.left, Span(f"level {level.number}", TEXT, bold=True)
    fork = placed([title, *branches(grid, stem, level.sent)])
    if detail is Detail.BRANCHES:
        return [fork, placed([count, *_marks(grid, level)])]
    words = (f"{level.sent} hashes", f"{level.sent} sent", str(level.sent)), differed
    hashes = [_hashes(grid, level, side, nodes[side], words[side]) for side in (0, 1)]
    longer = [placed([] if stem is None else [(stem, Span("│", BAD))])] * STEM_ROWS
    return [
        *(longer if detail is Detail.ROOMY else ()),
        fork,
        *hashes,
        placed([*_zeros(grid, level), *_marks(grid, level)]),
    ]


def _stem(grid: Grid, above: Level) -> int | None:
    """Return the column of the line that leads down from this level, or None if we don't know it."""
    if above.followed is None:
        return None
    return grid.top if above.number == 0 else grid.middle(above.followed)


def branches(grid: Grid, stem: int | None, sent: int = FANOUT, color: str = BAD) -> Iterator[Placed]:
    """Yield the lines to the buckets. If the level has more of them, say so."""
    first, last = grid.middle(0), grid.middle(FANOUT - 1)
    bar = "┌" + "┬".join(["─" * (grid.pitch - 1)] * (FANOUT - 1)) + "┐"
    pieces: list[Placed] = []
    if stem is not None:
        joint = {"┌": "├", "┐": "┤", "┬": "┼", "─": "┴"}[bar[stem - first]]
        pieces.append((stem, Span(joint, color, bold=True)))
    if sent > FANOUT:
        text = f" drawn: {FANOUT} of {sent:,} "
        stem_is_left = stem is None or stem <= grid.top
        pieces.append(
            (last - grid.pitch - len(text) if stem_is_left else first + grid.pitch, Span(text, TEXT))
        )
    x = first
    for at, span in sorted(pieces):
        yield x, Span(bar[x - first : at - first], DIM)
        yield at, span
        x = at + len(span.text)
    yield x, Span(bar[x - first :], DIM)


def _hashes(grid: Grid, level: Level, side: int, node: NodeId, words: Iterable[str]) -> Line:
    name = grid.start(0) - len(node) - 1, server_span(node)
    count = grid.left, Span(first_that_fits(grid.margin - len(node) - 2, *words), TEXT)
    row = (
        (grid.start(place), _hash(bucket, side, grid.digits)) for place, bucket in enumerate(level.buckets)
    )
    return placed([count, name, *row])


def _hash(bucket: Bucket, side: int, digits: int) -> Span:
    text = bucket.hashes[side][:digits] or "?" * digits
    return hash_mark(text, differs=bool(bucket.differs), has_keys=bool(bucket.keys))


def hash_mark(text: str, *, differs: bool, has_keys: bool) -> Span:
    if differs:
        return Span(text, BACKGROUND, BAD, True)
    return Span(text, TEXT if has_keys else DIM)


def _zeros(grid: Grid, level: Level) -> Iterator[Placed]:
    """Explain the hash of a bucket without keys, if the level has one."""
    zeros = "0" * grid.digits
    if any("0" * HASH_SHOWN in bucket.hashes for bucket in level.buckets):
        yield grid.left, Span(first_that_fits(grid.margin - 1, f"{zeros}: no keys", f"{zeros}: empty"), DIM)


def _marks(grid: Grid, level: Level) -> Iterator[Placed]:
    """Yield a cross for each bucket that differed, and one bracket for neighbors that were equal."""
    for differs, neighbors in groupby(enumerate(level.buckets), key=lambda pair: pair[1].differs):
        places, buckets = zip(*neighbors, strict=True)
        if differs:
            yield from ((grid.middle(place), Span("✗", BAD, bold=True)) for place in places)
            continue
        keys = amount(sum(bucket.keys or 0 for bucket in buckets), "key")
        texts = (f"✓ equal: {keys} not sent", f"✓ {keys} not sent", f"✓ {keys}", "✓")
        if differs is None:
            texts = ("? unknown", "? unknown", "?", "?")
        elif not any(bucket.keys for bucket in buckets):
            texts = ("✓ equal: no keys", "✓ no keys", "✓", "✓")
        color = DIM if differs is None else GOOD
        if len(places) == 1:
            yield grid.middle(places[0]), Span(texts[-1], color)
        else:
            width = grid.start(places[-1]) + grid.digits - grid.start(places[0])
            yield grid.start(places[0]), Span(bracket(width, *texts), color)


def bracket(width: int, *texts: str) -> str:
    """Return a bracket for what stands above it, with the first of these wordings that fits."""
    text = first_that_fits(width - 2, *(f" {text} " for text in texts))
    return f"└{text.center(width - 2, '─')}┘"
