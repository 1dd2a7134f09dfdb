"""The data tab: the copies of one key, and the verdict. Then hints, tombstones, and the last comparison of
trees, if the stage has them. At the bottom is the table of all keys, where you choose one.
"""

from __future__ import annotations

from datetime import UTC, datetime

from kvlab.copies import Siblings, Version
from kvlab.core import clocks
from kvlab.facts.large_cluster import is_large
from kvlab.facts.merkle_exchange import comparison_of
from kvlab.facts.stale_replicas import StoredCopy, kept_hints
from kvlab.lab.captions.replica_comparison import on_a_dead_node, verdict, write_of
from kvlab.lab.diagrams import merkle_trees
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import counted, printable, wrapped
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, GOOD, TEXT
from kvlab.lab.tabs.key_table import keys
from kvlab.lab.tabs.styled_lines import INDENT, badge, column, heading
from kvlab.lab.tabs.view_model import View

WIDE = 140
"""Width from which there are two columns."""

KEYS_ROWS = 5
"""Rows of the table of keys, without the keys."""

COPIES_MAX = 5
"""Servers to list if a large cluster may have the key on each."""

KEYS_MIN = 4
"""Keys that the table keeps if the trees want its rows."""
TREES_ROWS_MIN = 7
"""Rows for the top, one for each level, and the count."""

KEY_WIDTH, VALUE_WIDTH, ROLE_WIDTH = 24, 20, 14


def draw(canvas: Canvas, view: View) -> None:
    width, height = canvas.size
    left = width // 2 if width >= WIDE and view.stage.hints else width
    first = copies(view, left)
    if left == width:
        free = height - len(first) - KEYS_ROWS - min(len(view.keys), KEYS_MIN if view.stage.trees else height)
        first += _others(view, width, free)
    else:
        canvas.rule(left)
        column(canvas.part(left + 1, 0), _others(view, width - left, height)[1:])
    column(canvas.part(0, 0, left), first)
    keys(canvas.part(0, len(first) + 1, left), view)


def _others(view: View, width: int, rows: int) -> list[Line]:
    """Return what stands below a key's copies: hints, tombstones, and in the rows left, the Merkle trees."""
    lines: list[Line] = []
    for part in (hints(view, max(4, rows // 2)), tombstones(view)):
        if part:
            lines += [(), *part]
    return [*lines, (), *_trees(view, width, rows - len(lines) - 1)] if view.stage.trees else lines


def _trees(view: View, width: int, rows: int) -> list[Line]:
    """Draw the last comparison of trees that found a difference. It has some rows, even if none are left."""
    comparison = comparison_of(view.model)
    if comparison is None:
        return [heading("TREES", "no replicas have compared their trees yet")]
    title, ago = heading("TREES "), Span(f", {max(0.0, view.now_ms - comparison.at_ms) / 1000:.1f} s ago")
    since = Span(". Repaired later" if comparison.equal_since else "", GOOD)
    pair = merkle_trees.heading(comparison, width - 1 - length([*title, ago, since]))
    drawn = merkle_trees.drawing(comparison, "", width - 2, max(TREES_ROWS_MIN, rows - 1), large=False)
    return [(*title, *pair, ago, since), *drawn]


# -- the copies of one key -----------------------------------------------------------------------


def copies(view: View, width: int) -> list[Line]:
    """Draw a row for each value on each node, and the verdict below."""
    where = "on its replicas, in order" if view.copies.replicas else "on every node"
    lines: list[Line] = [heading("DATA", f"{printable(view.key, 24)} {where}")]
    listed = view.copies.stored
    if is_large(listed):  # a design that names no replicas
        listed = tuple(sorted(listed, key=lambda copy: copy.nothing)[:COPIES_MAX])
    for copy in listed:
        lines += _rows(copy, view)
    if more := len(view.copies.stored) - len(listed):
        lines.append((Span(f"… and {more} more servers", DIM),))
    lines.append(())
    for sentence, warns in verdict(view.model, view.copies):
        lines += [(Span(line, ACCENT if warns else GOOD),) for line in wrapped(sentence, width - 2)]
    return lines


def _rows(copy: StoredCopy, view: View) -> list[Line]:
    """Draw the rows of one node: each value, with the name or the time of its write."""
    node = view.model.nodes[copy.node]
    role = f"replica {copy.place}" if copy.place else node.role or ""
    role = f"hint for {copy.owner}" if copy.owner else role
    start = (badge(copy.node, view), Span(f" {role:<{ROLE_WIDTH}}", DIM))
    if copy.standing == "down":
        return [(*start, Span(f"✗ {on_a_dead_node(view.model, copy)}", BAD))]
    if copy.owner is not None:
        hint = " and ".join(printable(value, VALUE_WIDTH) for value in copy.values) or "a copy"
        return [(*start, Span(hint, ACCENT, bold=True), Span("  kept apart from its own keys", DIM))]
    if not copy.known:
        return [(*start, Span("unknown until it reports this key", DIM))]
    rows: list[Line] = [(_value(value, TEXT),) for value in copy.values] or [(Span("no copy", DIM),)]
    if view.stage.journal:
        log = f" term {node.term}, {node.log.committed} of {node.log.end} entries committed"
        rows = [
            (_value(copy.values[0], TEXT) if copy.values else Span("no copy".ljust(VALUE_WIDTH)), Span(log))
        ]
    match copy.copy:
        case Siblings(siblings=siblings) as seen:
            color = ACCENT if len(siblings) > 1 else TEXT
            rows = [(_value(s.value, color), Span(f" {write_of(s.dot):<6}", DIM)) for s in siblings]
            rows[0] = (*rows[0], Span("  has seen ", DIM), Span(clocks.readable(seen.context), TEXT))
        case Version(value=value, timestamp_ms=timestamp_ms):
            at = datetime.fromtimestamp(timestamp_ms / 1000, UTC).strftime("%H:%M:%S.%f")[:-3]
            rows = [(_value(value, TEXT), Span(f" written {at} UTC", DIM))]
    return [(*start, *rows[0]), *((Span(INDENT + " " * ROLE_WIDTH, TEXT), *row) for row in rows[1:])]


def _value(value: bytes | None, color: str) -> Span:
    if value is None:
        return Span(f"{'(deleted)':<{VALUE_WIDTH}}", DIM)
    return Span(f"{printable(value, VALUE_WIDTH):<{VALUE_WIDTH}}", color, bold=True)


# -- hints and tombstones -------------------------------------------------------------------------


def hints(view: View, rows: int) -> list[Line]:
    """Draw the hints in this many rows, oldest first, or [] if the stage has none."""
    if not view.stage.hints:
        return []
    total = sum(sum(node.hints.values()) for node in view.nodes)
    lines: list[Line] = [heading("HINTS KEPT", counted(total, "hint") if total else "none")]
    room, kept = max(1, rows - 2), sorted(kept_hints(view.model), key=lambda hint: hint.since_ms)
    for hint in kept[:room]:
        age_s = max(0.0, view.now_ms - hint.since_ms) / 1000
        keeper, owner = badge(hint.keeper, view), badge(hint.owner, view)
        key = Span(f" {printable(hint.key, KEY_WIDTH)} ", ACCENT, bold=True)
        lines.append((keeper, Span(" → ", DIM), owner, key, Span(f"for {age_s:.1f} s", DIM)))
    if (more := total - min(room, len(kept))) > 0:
        lines.append((Span(f"… and {more} more", DIM),))
    return lines


def tombstones(view: View) -> list[Line]:
    """Draw how many tombstones each node has, or [] if there are none."""
    keepers = [node for node in view.nodes if node.tombstones]
    if not keepers:
        return []
    line: Line = (Span("TOMBSTONES", ACCENT, bold=True),)
    for node in keepers:
        line = (*line, Span("  ", TEXT), badge(node.node, view), Span(f" {node.tombstones}", TEXT))
    return [line]
