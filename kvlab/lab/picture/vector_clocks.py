"""The inset of stage 6: the vector clocks of the key's versions, side by side and count by count."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise

from kvlab.copies import Actor
from kvlab.core.clocks import node_of
from kvlab.facts.version_clocks import (
    SHOWN,
    Clocked,
    Versions,
    actors_of,
    count_text,
    gap_legend,
    leads,
    side_by_side,
    sign,
    verdict_on,
)
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.format_values import counted, fit, printable, wrapped
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, BAR, DIM, GOOD, TEXT
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box, Ranked, center_lines, duration, items_of, tint
from kvlab.trace.operation import TracedOperation

NO_NAME = Span("")
VERSION_COLUMNS = 10
"""Columns of a version in the small table, if it has the room."""


def columns_beside(size: Size, servers: int) -> int:
    """Return the columns that it takes on the right, or 0 if the servers and two clients need them."""
    spare = size[0] - max(50, 5 * servers + 25)
    if spare >= 60:
        return 38
    return 28 if spare >= 28 else 0


def draw(canvas: Canvas, box: Box, scene: Scene) -> None:
    """Draw the clocks. After a request that got no ok, the news is how long it took."""
    on_top = box.height < canvas.height  # then a client's line runs through its last rows
    if on_top:
        box = box._replace(height=min(11, box.height - 2))
    if scene.op is not None and scene.op.outcome not in ("", "ok"):
        center_lines(canvas, box, _waited(scene.client, scene.op, box, large=canvas.theme.blocks))
    else:
        center_lines(canvas, box, small(scene.versions, box.width, box.height, explained=not on_top))


def _waited(client: str, op: TracedOperation, box: Box, *, large: bool) -> Iterator[Ranked]:
    time = duration(op.took_ms)
    rows = large_font.large(time, box.width) if large and box.height > large_font.ROWS + 1 else ()
    yield 0, [Span(f"{client} waited", TEXT, bold=True)]
    yield from ((0, [Span(row, BAD, bold=True)]) for row in rows or (time,))
    yield 0, [Span("and got no ok." if op.kind != "get" else "and got an error.", TEXT, bold=True)]


def small(found: Versions, width: int, rows: int, *, explained: bool) -> list[Ranked]:
    """Return the table in small letters, with its verdict."""
    most = max(SHOWN, (width - 2) // (VERSION_COLUMNS + 1))
    versions = side_by_side(found, most)
    verdict, color, why = colored_verdict(found, most)
    below = [[Span(text, DIM)] for text in wrapped(gap_legend(versions), width) if text]
    if verdict:
        below.append([Span(f" {verdict} ", BACKGROUND, color, True)])
    lines: list[Ranked] = [(3, [Span("vector clocks", TEXT, bold=True)]), (5, [])]
    lines += [*_table(versions, found.stay, width, rows - len(below)), (5, [])]
    lines += [(0, line) for line in below]
    if explained:
        lines += [(4, [Span(text)]) for text in wrapped(why, min(25, width))]
    return lines


def colored_verdict(found: Versions, most: int = SHOWN) -> tuple[str, str, str]:
    """Return the verdict, its color, and the reason."""
    verdict, why = verdict_on(found, most)
    if not verdict:
        return verdict, DIM, why
    return verdict, ACCENT if len(found.stay) > 1 else GOOD, why


def fate(version: Clocked, stay: Sequence[Clocked]) -> Span:
    return Span("✓ stays", GOOD) if version in stay else Span("✗ goes")


def _table(versions: Sequence[Clocked], stay: Sequence[Clocked], width: int, rows: int) -> Iterator[Ranked]:
    """Yield a column for each version: its items, its counts, and what becomes of it.

    The lines of rank 0 fit into `rows`. They say how many items or counts they leave out.
    """
    wide = min(VERSION_COLUMNS, (width - 2) // max(1, len(versions)) - 1)

    def row(cells: Sequence[Span], name: Span = NO_NAME, signs: Sequence[str] = ()) -> Line:
        line = [name._replace(text=name.text.ljust(3))]
        for cell, after in zip(cells, [*signs, *" " * len(cells)], strict=False):
            left = (wide - length([cell])) // 2
            line += [Span(" " * left), cell, Span(" " * (wide - left - length([cell]))), Span(after, TEXT)]
        return line[:-1]

    def chip(item: bytes) -> Span:
        return Span(printable(item, wide).center(min(7, wide)), BACKGROUND, tint(item), True)

    def cart(version: Clocked, most: int) -> list[Span]:
        items = [b"deleted"] if version.value is None else items_of(version.value)
        if len(items) <= most:
            return [chip(item) for item in items]
        if most == 1:
            return [Span(fit(f"{len(items)} items", wide), TEXT)]
        return [Span(fit(f"{len(items) - most + 1} more", wide), TEXT), *map(chip, items[1 - most :])]

    counts, left_out = _rows_of_counts(versions, rows - 1)
    carts = [cart(one, max(1, rows - len(counts) - bool(left_out))) for one in versions]
    for height in range(max(map(len, carts), default=0), 0, -1):
        yield 0, row([cells[-height] if height <= len(cells) else Span("") for cells in carts])
    yield 4, []
    for actor in counts:
        signs = [sign(a, b, actor) for a, b in pairwise(versions)]
        name = server_span(node_of(actor))
        cells = [_count(one, actor, versions if one in stay else ()) for one in versions]
        yield 0, row(cells, name, signs)
    if left_out:
        yield 0, [Span(f"{counted(left_out, 'row')} not shown", DIM)]
    if len(versions) > 1:
        yield 2, row([fate(version, stay) for version in versions])


def _rows_of_counts(versions: Sequence[Clocked], rows: int) -> tuple[list[Actor], int]:
    """Return the actors that get a row, and how many don't. Those whose counts are equal go first."""
    actors = actors_of(versions)
    if len(actors) <= rows:
        return actors, 0
    by_interest = sorted(actors, key=lambda actor: len({one.counts(actor) for one in versions}) == 1)
    kept = sorted(by_interest[: max(0, rows - 1)])
    return kept, len(actors) - len(kept)


def _count(version: Clocked, actor: Actor, rivals: Sequence[Clocked]) -> Span:
    """Return a count, lit if it's ahead of a rival's."""
    text = fit(count_text(version, actor), 7).center(5)
    if leads(version, actor, rivals):
        return Span(text, BACKGROUND, GOOD, True)
    return Span(text, TEXT, BAR)
