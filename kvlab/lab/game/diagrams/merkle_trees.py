"""Draw the Merkle trees, as far as they are expanded. Only an expanded pair is marked if it differs."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kvlab.facts.merkle_exchange import FANOUT
from kvlab.game.diagrams import Branch, Trees
from kvlab.game.view_model import Card
from kvlab.lab.diagrams import merkle_rows
from kvlab.lab.diagrams.merkle_panels import TREE_COLUMNS_MAX, whole_tree
from kvlab.lab.diagrams.merkle_rows import Grid, bracket, placed
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.format_values import amount
from kvlab.lab.drawing.spans import Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, GOOD, MARK, TEXT, node_color
from kvlab.lab.game import server_layout
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.text_layout import Line, beside, blank, flowed, in_columns

DIGITS = 3
NO_HASH = " - "
"""What a tree has where it has no keys."""
COLUMNS_MIN = 78
"""Columns in which a row of hashes keeps all its digits."""
TREE_COLUMNS_MIN = 22


def offers_in(sketch: Trees, width: int) -> list[str]:
    """Return the ids of the offers that have their keys in the tree."""
    if width < COLUMNS_MIN or len(sketch.rows) == 1:
        return []
    return [branch.offer for branch in sketch.rows[-1] if branch.offer]


def board(sketch: Trees, cards: Sequence[Card], room: Room) -> list[Line]:
    """Put the cards below the trees, if there are any. They'd rather have frames than large trees."""
    drawings = _opened(sketch, room) if len(sketch.rows) > 1 else _closed(sketch, room)
    if not cards:
        return room.first_fit(drawings)
    fitting = [lines for lines in drawings if room.lower(server_layout.SMALL_ROWS + 1).first_fit([lines])]
    for draw in (server_layout.in_frames, server_layout.servers):
        for lines in fitting:
            if drawn := draw(cards, room.lower(len(lines))):
                return [*lines, *drawn]
    return []


def _name(node: str) -> Span:
    return Span(node, node_color(node), bold=True)


def _differs(branch: Branch) -> bool:
    return len(set(branch.hashes)) > 1


def _hash(branch: Branch, side: int, room: Room) -> Span:
    digits = branch.hashes[side]
    span = merkle_rows.hash_mark(
        digits or NO_HASH, differs=branch.opened and _differs(branch), has_keys=bool(digits)
    )
    if branch.opened and not _differs(branch):
        span = span._replace(fg=GOOD, bold=True)
    if branch.offer and branch.offer == room.chosen:
        span = span._replace(fg=ACCENT, bg=MARK, bold=True)
    return span._replace(offer=branch.offer)


def _in_a_line(sketch: Trees, branch: Branch, room: Room) -> Line:
    """Return each node's name with its hash, and if it's open, whether they differ."""
    line = []
    for side, node in enumerate(sketch.nodes):
        line += [Span("  "), _name(node), Span(" "), _hash(branch, side, room)]
    if branch.opened:
        line.append(
            Span(" ✗ differ", BAD, bold=True) if _differs(branch) else Span(" ✓ equal", GOOD, bold=True)
        )
    return line[1:]


# -- before the first look -----------------------------------------------------------------------


def _closed(sketch: Trees, room: Room) -> Iterator[list[Line]]:
    """Yield the whole trees next to each other, and at last only their top hashes."""
    [[top]] = sketch.rows
    width = min(room.width // max(1, len(sketch.nodes)), TREE_COLUMNS_MAX)
    if sketch.nodes and width >= TREE_COLUMNS_MIN:
        total = width * len(sketch.nodes)
        below = [[Span(bracket(total, amount(sketch.keys, "key")), TEXT)]] if sketch.can_open else []
        sizes = [(2, room.theme.blocks), (1, room.theme.blocks)] if sketch.can_open else []
        for level_rows, large in [*sizes, (1, False)]:
            tops = [Span(digits or "no keys", TEXT, bold=True) for digits in top.hashes]
            trees = (
                [list(line) for line in whole_tree(_name(node), digits, width, level_rows, large=large)]
                for node, digits in zip(sketch.nodes, tops, strict=True)
            )
            margin = Span(" " * ((room.width - total) // 2))
            lines = [*in_columns(trees, width), *below]
            yield [[margin, *(span._replace(offer=top.offer) for span in line)] for line in lines]
    yield [[Span("top hashes  ", TEXT, bold=True), *_in_a_line(sketch, top, room)]]


# -- on the way down -----------------------------------------------------------------------------


def _opened(sketch: Trees, room: Room) -> Iterator[list[Line]]:
    """Yield the way down in fewer and fewer rows. The levels fold up from the top."""
    if room.width >= COLUMNS_MIN:
        whole = _levels(sketch, room, folded=0)
        if large := _chosen_in_large(sketch, room):
            yield [*whole, *blank(1), *large]
            yield [*whole, *large]
        yield whole
        yield from (_levels(sketch, room, folded) for folded in range(1, len(sketch.rows) - 1))
    way = [_in_a_line(sketch, branch, room) for row in sketch.rows for branch in row if branch.opened]
    if room.width < COLUMNS_MIN or not offers_in(sketch, room.width):
        yield [*way, *_keys(sketch, room)]


def _levels(sketch: Trees, room: Room, folded: int) -> list[Line]:
    """Return the top and each level below it. The first `folded` ones show only the pair that is open."""
    grid = Grid.of(room.width)._replace(digits=DIGITS)
    [above], *levels = sketch.rows
    top = _in_a_line(sketch, above, room)
    lines, stem = [_at(grid, grid.top, top, [Span("top hash", TEXT, bold=True)])], grid.top
    for number, row in enumerate(levels, start=1):
        if len(row) != FANOUT or row[0].key:
            return [
                *lines,
                *(_at(grid, stem, line, [Span("its keys", TEXT, bold=True)]) for line in _keys(sketch, room)),
            ]
        title = grid.left, Span(f"level {number}", TEXT, bold=True)
        color = BAD if _differs(above) else GOOD
        lines.append(list(placed([title, *merkle_rows.branches(grid, stem, color=color)])))
        opened = next((place for place, branch in enumerate(row) if branch.opened), None)
        if opened is not None:
            above, stem = row[opened], grid.middle(opened)
        if number <= folded:
            lines.append(_at(grid, stem, _in_a_line(sketch, above, room), []))
        else:
            lines += _hash_rows(sketch, row, grid, room)
    return lines


def _at(grid: Grid, column: int, line: Line, title: Line) -> Line:
    """Return a title, and a line whose first hash stands near this column, as far as it has room there."""
    last = grid.start(FANOUT - 1) + DIGITS - length(line)
    before = max(grid.start(0) - 3, min(column - len("n1 abc "), last)) - grid.left - length(title)
    return [Span(" " * grid.left), *title, Span(" " * before), *line]


def _hash_rows(sketch: Trees, row: Sequence[Branch], grid: Grid, room: Room) -> list[Line]:
    """Return a row of hashes for each node. Below each pair that you may open, there is its key."""
    lines = []
    for side, node in enumerate(sketch.nodes):
        hashes = ((grid.start(place), _hash(branch, side, room)) for place, branch in enumerate(row))
        lines.append(list(placed([(grid.start(0) - len(node) - 1, _name(node)), *hashes])))
    keys = [(grid.start(place), _key(branch, room)) for place, branch in enumerate(row) if branch.offer]
    if keys:
        lines.append(list(placed([(grid.left, Span("look below")), *keys])))
    return lines


def _key(branch: Branch, room: Room) -> Span:
    mark = "▶" if branch.offer == room.chosen else " "
    return Span(f"{mark}{room.keys.get(branch.offer, ' ')} ", BACKGROUND, ACCENT, True, branch.offer)


def _keys(sketch: Trees, room: Room) -> list[Line]:
    """Return the keys at the end of the way, each with its hashes."""
    found = [branch for branch in sketch.rows[-1] if branch.key]
    items = [[Span(f"{one.key}  ", TEXT, bold=True), *_in_a_line(sketch, one, room)] for one in found]
    return flowed(items, room.width - merkle_rows.MARGIN, gap=4)


def _chosen_in_large(sketch: Trees, room: Room) -> list[Line]:
    """Return the pair that Enter would open, for the back row. [] if there is none, or we can't draw it."""
    chosen = [branch for branch in sketch.rows[-1] if branch.offer and branch.offer == room.chosen]
    if not (chosen and room.theme.blocks):
        return []
    width = min(room.width // len(sketch.nodes), TREE_COLUMNS_MIN + 4)
    blocks = []
    for node, digits in zip(sketch.nodes, chosen[0].hashes, strict=True):
        letters = [[Span(text, TEXT)] for text in large_font.large(digits or "-", width)]
        blocks.append(beside([[], [_name(node)]], letters, len(node) + 2))
    margin = Span(" " * ((room.width - width * len(blocks)) // 2 + 4))
    return [[margin, *line] for line in in_columns(blocks, width)]
