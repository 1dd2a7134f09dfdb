"""What a step down two Merkle trees has shown, in large letters if there is room: the two top hashes, the
keys that are left to search, and what was sent."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import zip_longest

from kvlab.facts.merkle_exchange import DEPTH, FANOUT, Bucket, Level, TreeComparison
from kvlab.lab.diagrams.merkle_rows import bracket, placed
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.format_values import amount, printable
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, GOOD, TEXT
from kvlab.trace.events import HASH_SHOWN

TREE_COLUMNS_MAX = 52
BAR_COLUMNS_MAX = 60
KEY_COLUMNS = 20


def centered(width: int, *line: Span) -> Line:
    return [Span(" " * ((width - length(line)) // 2)), *line]


def _large(text: str, width: int, color: str) -> list[Line]:
    """Return the text in large letters, in the middle of this width."""
    return [centered(width, Span(row, color, bold=True)) for row in large_font.large(text, width)]


def _side_by_side(width: int, left: Sequence[Line], right: Sequence[Line]) -> list[Line]:
    pairs = zip_longest(left, right, fillvalue=())
    return [[*first, Span(" " * (width // 2 - length(first))), *second] for first, second in pairs]


# -- the top ---------------------------------------------------------------------------------------


def two_trees(comparison: TreeComparison | None, width: int, level_rows: int, *, large: bool) -> list[Line]:
    """Draw each node's whole tree, with its top hash. Without a comparison, both are unknown."""
    top = Bucket() if comparison is None else comparison.levels[0].buckets[0]
    half = min(width // 2, TREE_COLUMNS_MAX)
    color = {None: DIM, True: BAD, False: GOOD}[top.differs]
    trees = []
    for side, digits in enumerate(top.hashes):
        text = digits or "?" * HASH_SHOWN
        owner = Span("a replica", TEXT)
        if comparison is not None:
            owner = server_span(comparison.nodes[side])
        trees.append(whole_tree(owner, Span(text, color, bold=True), half, level_rows, large=large))
    lines = [*_side_by_side(2 * half, *trees), [Span(_verdict(top, 2 * half), color, bold=True)]]
    return [[Span(" " * (width // 2 - half)), *line] for line in lines]


def whole_tree(owner: Span, top: Span, width: int, level_rows: int, *, large: bool) -> list[Line]:
    """Draw one node's top hash, and the shape of the tree below it."""
    title = centered(width, Span("top hash of ", TEXT), owner)
    shown = _large(top.text, width, top.fg) if large else [centered(width, top)]
    return [title, *shown, *_outline(width, owner.fg, level_rows)]


def _outline(width: int, color: str, level_rows: int) -> list[Line]:
    """Draw the shape of a tree, with the number of hashes on each level."""
    texts = [f"{FANOUT**level:,} hashes" for level in range(1, DEPTH + 1)] + ["all its keys"]
    rows = [row for text in texts for row in (*[""] * (level_rows - 1), text)]
    narrowest, widest = len(texts[0]) + 2, width - 4
    lines = []
    for i, text in enumerate(rows):
        inner = narrowest + 2 * ((widest - narrowest) // (2 * len(rows) - 2)) * i
        lines.append(centered(width, Span("/", color), Span(text.center(inner), TEXT), Span("\\", color)))
    return lines


def _verdict(top: Bucket, width: int) -> str:
    keys = "the keys" if top.keys is None else amount(top.keys, "key")
    if top.differs is None:
        return bracket(width, "? not compared yet")
    return bracket(
        width, f"✗ differed: somewhere in {keys}" if top.differs else f"✓ were equal: {keys} not sent"
    )


# -- on the way down -------------------------------------------------------------------------------


def keys_left(levels: Sequence[Level], width: int, *, large: bool) -> list[Line]:
    """Draw how each level has narrowed the search."""
    counts = " → ".join("?" if level.keys_left is None else f"{level.keys_left:,}" for level in levels)
    if not large:
        return [centered(width, Span("Keys left to search: ", TEXT), Span(counts, ACCENT, bold=True))]
    return [centered(width, Span("Keys left to search", TEXT, bold=True)), *_large(counts, width, ACCENT)]


# -- the end ---------------------------------------------------------------------------------------


def found(comparison: TreeComparison, width: int) -> Line:
    """Draw the keys that differed: as many names as fit, and the number of the others."""
    if not comparison.differing:
        return centered(width, Span("No key differed.", GOOD))
    title = Span(f"✗ Found {amount(comparison.differing, 'key')}", BAD, bold=True)
    names = [printable(name, KEY_COLUMNS) for name in comparison.names]
    for count in range(len(names), 0, -1):
        more = comparison.differing - count
        line = (
            title,
            Span(": " + " ".join(names[:count]) + (f" and {more:,} more" if more else ""), TEXT, bold=True),
        )
        if length(line) <= width:
            return centered(width, *line)
    return centered(width, title)


def sent(comparison: TreeComparison, width: int) -> list[Line]:
    """Draw in large letters what was sent, and what wasn't."""
    half, kept = width // 2, comparison.not_sent
    sides = (
        ("sent", amount(comparison.hashes, "hash"), ACCENT),
        ("not sent", "?" if kept is None else amount(kept, "key"), GOOD),
    )
    drawn = [
        [centered(half, Span(title, color, bold=True)), *_large(text, half - 1, color)]
        for title, text, color in sides
    ]
    return _side_by_side(width, *drawn)


def bars(comparison: TreeComparison, width: int) -> list[Line]:
    """Draw the bytes that were sent, and those of a list of all keys, to scale."""
    entries = f" + {amount(comparison.entries, 'key')}" if comparison.entries else ""
    rows = [(f"sent {amount(comparison.hashes, 'hash')}{entries}", comparison.size, ACCENT)]
    if comparison.covered is not None and comparison.covered_size is not None:
        rows.append((f"instead of all {amount(comparison.covered, 'key')}", comparison.covered_size, GOOD))
    if len(rows) == 1:  # there is nothing to compare it with
        return [centered(width, Span(f"{rows[0][0]}: {amount(comparison.size, 'byte')}", TEXT))]
    most = max(size for _, size, _ in rows)
    before, after = max(len(text) for text, _, _ in rows) + 1, len(amount(most, "byte")) + 1
    columns = min(width - before - after, BAR_COLUMNS_MAX)
    left = (width - before - columns - after) // 2
    lines = []
    for text, size, color in rows:
        bar = "█" * round(columns * size / most) or "▏"
        drawn = Span(f"{bar} {amount(size, 'byte')}", color, bold=True)
        lines.append(placed([(left + before - len(text) - 1, Span(text, TEXT)), (left + before, drawn)]))
    return lines
