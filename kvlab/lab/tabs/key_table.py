"""The table of all keys. Each row shows which nodes have the current copy."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.facts.large_cluster import is_large
from kvlab.facts.stale_replicas import KEYS_MAX, KeyCopies, Standing
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import counted, fit, printable
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, TEXT, node_color
from kvlab.lab.tabs.event_rows import window
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId

ROWS_MIN = 4
KEY_WIDTH, VALUE_WIDTH = 16, 22
VALUE_WIDTH_MIN = 8
NAMED_WIDTH = len("■ n100 ")
SIGNS: dict[Standing, tuple[str, str, str]] = {
    "current": ("■", TEXT, "current copy"),
    "behind": ("□", ACCENT, "older copy"),
    "differs": ("!", ACCENT, "they differ"),
    "missing": ("✗", BAD, "no copy"),
    "hint": ("h", ACCENT, "hint"),
    "down": ("-", DIM, "dead"),
    "unknown": ("?", DIM, "unknown"),
    "extra": ("+", DIM, "extra copy"),
}
"""The glyph of each standing, its color and its meaning."""


class Columns(NamedTuple):
    """The widths of a key, of a value and of a node, and where each node's sign stands."""

    key: int
    value: int
    pitch: int
    nodes: dict[NodeId, int]


def _columns(view: View, width: int) -> Columns:
    """Make room for each node. First the value gets narrower, then the nodes, then the key."""
    if is_large(view.nodes):
        return Columns(KEY_WIDTH - 4, VALUE_WIDTH if width >= 100 else VALUE_WIDTH_MIN + 4, 0, {})
    room, count = width - 6, len(view.nodes)
    pitch = 4 if room - 4 * count >= KEY_WIDTH + VALUE_WIDTH_MIN else 3
    room -= pitch * count
    key = min(KEY_WIDTH, room - VALUE_WIDTH_MIN)
    value = min(VALUE_WIDTH, room - key)
    nodes = {node.node: 5 + key + value + pitch * i for i, node in enumerate(view.nodes)}
    return Columns(key, value, pitch, nodes)


def keys(canvas: Canvas, view: View) -> None:
    """Draw the table around the chosen key. It's empty if there are no keys, or no room."""
    width, height = canvas.size
    if height < ROWS_MIN or not view.keys:
        return
    conflicts = sum(row.has_siblings for row in view.keys)
    out_of_sync = sum(row.out_of_sync for row in view.keys)
    x = canvas.put(1, 0, "KEYS", ACCENT, bold=True)
    listed = counted(len(view.keys), "key")
    is_all = all(node.keys <= len(view.keys) for node in view.nodes) and len(view.keys) < KEYS_MAX
    x = canvas.put(x + 2, 0, listed if is_all else f"{listed} listed", DIM)
    for count, what in ((conflicts, "with siblings"), (out_of_sync, "out of sync")):
        if count:
            x = canvas.put(x, 0, f", {count} {what}", ACCENT)
    choose = "up down: choose the key for w and g"
    if len(view.keys) > 1 and x + len(choose) + 3 < width:
        canvas.put(width - len(choose) - 1, 0, choose, DIM)
    columns = _columns(view, width)
    canvas.put(3, 1, "KEY", DIM)
    canvas.put(4 + columns.key, 1, "VALUE", DIM)
    if not columns.nodes:
        canvas.put(5 + columns.key + columns.value, 1, "COPIES", DIM)
    for node in view.nodes:
        if node.node not in columns.nodes:
            continue
        color = node_color(node.node, node.state)
        name = node.node if len(node.node) < columns.pitch else node.node[1:]
        canvas.put(columns.nodes[node.node], 1, name.ljust(columns.pitch - 1), color, bold=True)
    legend = height > ROWS_MIN + 1
    room = height - (3 if legend else 2)
    at = next((i for i, row in enumerate(view.keys) if row.key == view.key), 0)
    first, last = window(len(view.keys), at, room)
    for y, row in enumerate(view.keys[first:last], start=2):
        _row(canvas, y, row, columns, view)
    if legend:
        _legend(canvas, 2 + min(room, len(view.keys)), view)


def _row(canvas: Canvas, y: int, row: KeyCopies, columns: Columns, view: View) -> None:
    ground = canvas.mark(y, row.key == view.key)
    color = ACCENT if row.notable else TEXT
    canvas.put(3, y, fit(printable(row.key), columns.key), color, ground, bold=True)
    hinted = [value for one in row.stored if one.owner for value in one.values]
    copies = (" and ".join(map(printable, values or hinted)) for values in row.candidates)
    value = " or ".join(copies) or "(deleted)"
    canvas.put(4 + columns.key, y, fit(value, columns.value), color, ground)
    standings = row.standings
    if not columns.nodes:
        _named_copies(canvas, 5 + columns.key + columns.value, y, standings, ground)
    for node, x in columns.nodes.items():
        if (standing := standings.get(node)) in SIGNS:
            glyph, color, _ = SIGNS[standing]
            if standing == "current":
                color = node_color(node)
            canvas.put(x, y, glyph, color, ground, bold=True)


def _named_copies(canvas: Canvas, x: int, y: int, standings: dict[NodeId, Standing], ground: str) -> None:
    """Draw each sign with the name of its node, because a large cluster has no column for each."""
    signed = [(node, standing) for node, standing in standings.items() if standing in SIGNS]
    room = (canvas.width - x) // NAMED_WIDTH
    listed = signed if len(signed) <= room else signed[: room - 1]
    for node, standing in listed:
        glyph, color, _ = SIGNS[standing]
        color = node_color(node) if standing == "current" else color
        canvas.put(x, y, f"{glyph} {node}", color, ground, bold=True)
        x += NAMED_WIDTH
    if more := len(signed) - len(listed):
        canvas.put(x, y, f"{more} more", DIM, ground)


def _legend(canvas: Canvas, y: int, view: View) -> None:
    """Explain the signs that are in the table."""
    x = 3
    there = {standing for row in view.keys for standing in row.standings.values()}
    for standing, (glyph, color, meaning) in SIGNS.items():
        if standing in there:
            if x + len(meaning) + 4 > canvas.width:
                return
            x = canvas.put(x, y, glyph, color, bold=True)
            x = canvas.put(x + 1, y, meaning, DIM) + 3
