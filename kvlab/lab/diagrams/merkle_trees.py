"""The picture of two Merkle trees: the way down to the keys that differ, and what it has cost.

The lab, its data tab and the demo all draw this one. It has several forms, and takes the best that fits.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import pairwise

from kvlab.facts.merkle_exchange import Level, TreeComparison, levels_shown
from kvlab.lab.cable_faults import cut_between
from kvlab.lab.diagrams import merkle_panels as panels
from kvlab.lab.diagrams.merkle_rows import Detail, Grid, level_rows, top_rows
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import amount
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import BAD, GOOD, TEXT
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import write

PROJECTOR_COLUMNS = 96
"""From this width on, a step's large letters matter more than the hashes of the levels that it has passed."""
OUTLINE_ROWS = (4, 2, 1)
"""Rows for each level in the outline of a whole tree, the best first."""
ROOMY_ROWS = 29
"""Rows from which all levels fit with longer branches, so none moves when the next one appears."""
STATES = {"down": "dead", "left": "gone", "paused": "paused", "starting": "starting"}


def draw(canvas: Canvas, scene: Scene) -> None:
    comparison, width = scene.trees, canvas.width - 2
    title = heading(comparison, width) if comparison else _waiting(scene)
    now = _now(scene, comparison) if comparison else []
    if length([*title, *now]) > width and comparison:
        title = heading(comparison, width - length(now))
    write(canvas, 1, 0, panels.centered(width, *title, *now))
    rows = canvas.height - 1
    lines = drawing(comparison, scene.shown.part, width, rows, large=not canvas.theme.ascii)
    stepping = comparison is not None and len(levels_shown(comparison, scene.shown.part)) > 1
    spare = rows - len(lines)
    for y, line in enumerate(lines, start=1 + (min(1, spare) if stepping else spare // 2)):
        write(canvas, 1, y, line)


def heading(comparison: TreeComparison, width: int) -> Line:
    """Say whose trees these are, and which keys they have."""
    first, second = (server_span(node) for node in comparison.nodes)
    pair = [first, Span(" and ", TEXT), second]
    keys = "" if comparison.covered is None else f" of {amount(comparison.covered, 'key')}"
    stored = f", those on {' '.join(comparison.replicas)}" if comparison.replicas else ""
    texts = (
        f" compared their trees{keys}{stored}",
        f" compared their trees{keys}",
        f" compared trees{keys}",
        " compared",
    )
    return next((line for text in texts if length(line := [*pair, Span(text, TEXT)]) <= width), pair)


def _waiting(scene: Scene) -> Line:
    if not scene.config.antientropy:
        return [Span("The replicas compare no trees: antientropy is off", TEXT)]
    return [Span("Waiting for two replicas to compare their trees", TEXT)]


def _now(scene: Scene, comparison: TreeComparison) -> Line:
    """Say what has become of the two since, because the comparison is in the past."""
    pair = [server for server in scene.servers if server.name in comparison.nodes]
    if away := [f"{server.name} is {STATES[server.state]}" for server in pair if server.state in STATES]:
        return [Span(f"   Now {' and '.join(away)}", BAD, bold=True)]
    cut = cut_between(scene.links, frozenset(comparison.nodes))
    if len({server.side for server in pair}) > 1 or (cut and cut.both_ways):
        return [Span("   Now they are cut apart", BAD, bold=True)]
    if cut:
        return [Span(f"   Now {cut.arrow} is cut", BAD, bold=True)]
    if comparison.equal_since and scene.shown.part in ("", "count"):
        return [Span("   Repaired later", GOOD)]
    return []


def drawing(
    comparison: TreeComparison | None, part: str, width: int, rows: int, *, large: bool
) -> list[Line]:
    """Return the best form that fits into these rows, or else the smallest. `large` allows large letters."""
    forms = _forms(comparison, part, width, large=large, roomy=rows >= ROOMY_ROWS)
    for lines in forms:
        if len(lines) <= rows:
            break
    return lines


def _forms(
    comparison: TreeComparison | None, part: str, width: int, *, large: bool, roomy: bool
) -> Iterator[list[Line]]:
    """Yield the forms of the drawing, the best one first."""
    levels = () if comparison is None else levels_shown(comparison, part)
    if comparison is None or len(levels) < 2:
        yield from (panels.two_trees(comparison, width, rows, large=large) for rows in OUTLINE_ROWS)
        yield panels.two_trees(comparison, width, 1, large=False)
        if comparison is not None:
            yield _tree(comparison, levels, width, Detail.MARKS, Detail.MARKS)
        return
    if part in ("", "count"):
        found, bars = panels.found(comparison, width), panels.bars(comparison, width)
        small, last = [found, *bars], Detail.BRANCHES
        big = [found, *panels.sent(comparison, width), *bars]
    else:
        small, last = panels.keys_left(levels, width, large=False), Detail.HASHES
        big = panels.keys_left(levels, width, large=True)
    for detail in (Detail.ROOMY, Detail.HASHES) if roomy else (Detail.HASHES,):
        yield [*_tree(comparison, levels, width, detail, detail), (), *(big if large else small)]
    if large and (part == "count" or (part and width >= PROJECTOR_COLUMNS)):
        yield [*_tree(comparison, levels, width, Detail.BRANCHES, last), (), *big]
        yield [*_tree(comparison, levels, width, Detail.BRANCHES, last), *big]
    yield [*_tree(comparison, levels, width, Detail.HASHES, Detail.HASHES), (), *small]
    yield [*_tree(comparison, levels, width, Detail.HASHES, Detail.HASHES), *small]
    yield [*_tree(comparison, levels, width, Detail.BRANCHES, Detail.HASHES), *small]
    for detail in (Detail.BRANCHES, Detail.MARKS):
        yield [*_tree(comparison, levels, width, detail, detail), *small]


def _tree(
    comparison: TreeComparison, levels: Sequence[Level], width: int, passed: Detail, last: Detail
) -> list[Line]:
    """Draw these levels: the `last` one with its own detail, and those above it as `passed`."""
    grid, nodes = Grid.of(width), comparison.nodes
    lines = top_rows(grid, nodes, levels[0].buckets[0], stacked=passed in (Detail.HASHES, Detail.ROOMY))
    for above, level in pairwise(levels):
        lines += level_rows(grid, nodes, above, level, last if level is levels[-1] else passed)
    return lines
