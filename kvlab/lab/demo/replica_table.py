"""The board of a demo: what each replica has, and how the last request of this step ended.

The class must be able to read it from the last row. So it has few things, in large letters.
"""

from __future__ import annotations

from typing import NamedTuple

from kvlab.facts.large_cluster import is_large
from kvlab.facts.server_status import Server
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import counted, fit, printable, short_ms, shortened, wrapped
from kvlab.lab.drawing.read_marks import read_mark
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, GOOD, TEXT, Theme, node_color
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import write
from kvlab.lab.tabs.event_rows import title
from kvlab.lab.tabs.servers_panels import network
from kvlab.lab.tabs.styled_lines import STATES, marks, value_color
from kvlab.lab.tabs.view_model import ShownOperation, View
from kvlab.script.load_generator import KEY
from kvlab.trace.cluster_state import TracedNode

ROWS = 11
"""Rows that the board needs to show everything."""
GAP = 3
"""Columns between two siblings in large letters."""


class ServerColumn(NamedTuple):
    """What the board says about one server."""

    node: TracedNode
    about: str  # its state, or what is unusual about it
    texts: tuple[str, ...]  # its values, or how many keys it has
    color: str
    counts_keys: bool = False


def draw(canvas: Canvas, view: View) -> None:
    """Draw the board. A low window leaves out the least important rows."""
    y = values(canvas, view)
    if canvas.height - y > large_font.ROWS:
        _others(canvas, y, view)
        y += 1
    if (op := request(view)) is not None:
        _request(canvas.part(0, min(y + 1, max(y, canvas.height - large_font.ROWS))), op)


def values(canvas: Canvas, view: View | Scene) -> int:
    """Draw each replica's name, and its value below it. Returns the row after them."""
    shown = columns(view)
    width = canvas.width // max(1, len(shown))
    drawn = [_large(column.texts, width - 2, canvas.height - 1, canvas.theme) for column in shown]
    for i, (column, rows) in enumerate(zip(shown, drawn, strict=True)):
        x, color = i * width + 1, node_color(column.node.node, column.node.state)
        glyph, _ = STATES[column.node.state]
        about = f"{column.about} keys".lstrip() if column.counts_keys else column.about
        head = fit(f" {column.node.node} {glyph} {about}", width - 2)
        canvas.put(x, 0, head.ljust(width - 2), BACKGROUND, color, bold=True)
        canvas.write(x, 1, rows, column.color, bold=True)
    return 1 + max(map(len, drawn), default=0)


def columns(view: View | Scene) -> list[ServerColumn]:
    """Return a column for each replica of the key, or for each server if the news is how many keys it has."""
    counts_keys = (view.stage.ring and not view.stage.replicated) or view.key.startswith(KEY)
    if counts_keys and not is_large(view.servers):
        return [_keys(server, view) for server in view.servers]
    return [_values(server, view) for server in view.servers if server.replica]


def request(view: View) -> ShownOperation | None:
    """Return the last request. None if it's from an earlier step, or from a `load` command."""
    before = view.narration.before if view.narration is not None else None
    if view.op is None or view.op.op == before or view.op.key.startswith(KEY):
        return None
    return view.op


def others(view: View) -> list[tuple[TracedNode, str]]:
    """Return the nodes without a column, and what is unusual about each."""
    shown = [column.node for column in columns(view)]
    return [(one.node, _unusual(one, view)) for one in view.servers if one.node not in shown]


def _unusual(server: Server, view: View | Scene) -> str:
    """Return its marks, and what the values of a log don't show: who leads, and what isn't committed."""
    node, found = server.node, marks(server, view.op)
    if node.role == "leader":
        found.append("leader")
    if node.role and node.log.end > node.log.committed:
        found.append(f"{node.log.end - node.log.committed} in pencil")
    return ", ".join(found)


def _state(node: TracedNode) -> str:
    """Return the picture's word for a node's state."""
    return "dead" if node.state == "down" else node.state


def _keys(server: Server, view: View | Scene) -> ServerColumn:
    node = server.node
    text, color = (f"{node.keys}", TEXT) if node.state == "up" else (_state(node), DIM)
    return ServerColumn(node, _unusual(server, view) or server.zone, (text,), color, counts_keys=True)


def _values(server: Server, view: View | Scene) -> ServerColumn:
    node = server.node
    usual = f"{counted(node.keys, 'key')}, {printable(view.key)}:" if view.stage.atomic else _state(node)
    about = _unusual(server, view) or server.zone or usual
    if server.values:
        return ServerColumn(node, about, tuple(map(printable, server.values)), value_color(view.servers))
    if node.state not in ("up", "paused"):
        return ServerColumn(node, about, (_state(node),), DIM)
    nothing = "deleted" if server.copy else "nothing"
    return ServerColumn(node, about, (nothing if server.known else "?",), DIM)


def _large(texts: tuple[str, ...], width: int, height: int, theme: Theme) -> list[str]:
    """Return the texts in the largest letters that fit: in one line, or below each other, or as they are."""
    if not theme.ascii:
        side_by_side = [large_font.large_value(text, (width + GAP) // len(texts) - GAP) for text in texts]
        if all(side_by_side) and height >= large_font.ROWS:
            between = "│".center(GAP)
            return [between.join(parts) for parts in zip(*side_by_side, strict=True)]
        stacked = [large_font.large_value(text, width) for text in texts]
        if all(stacked) and sum(map(len, stacked)) <= height:
            return [row for rows in stacked for row in rows]
    return shortened([row for text in texts for row in wrapped(text, width)], height, width)


def _others(canvas: Canvas, y: int, view: View) -> None:
    """Draw the nodes that have no column, and the network's faults. If it's tight, the healthy ones go."""
    nodes, faults = others(view), "  ".join(network(view))
    if sum(length(_status(*one)) for one in nodes) + len(faults) > canvas.width:
        nodes = [(node, unusual) for node, unusual in nodes if unusual or node.state != "up"]
    x = write(canvas, 1, y, [span for one in nodes for span in _status(*one)])
    canvas.put(x, y, fit(faults, canvas.width - x), ACCENT, bold=True)


def _status(node: TracedNode, unusual: str) -> Line:
    glyph, color = STATES[node.state]
    return [
        Span(f" {node.node} ", BACKGROUND, node_color(node.node, node.state)),
        Span(f" {glyph} {unusual or _state(node)}  ", ACCENT if unusual else color, bold=bool(unusual)),
    ]


def _request(canvas: Canvas, op: ShownOperation) -> None:
    """Draw how the request ended: in large letters, and next to them in a sentence."""
    width, height = canvas.size
    text, color = outcome(op)
    values = op.values if op.value is None else (op.value,)
    is_short = op.outcome != "ok" or all(large_font.is_short(printable(value)) for value in values)
    is_large = is_short and height >= large_font.ROWS and not canvas.theme.ascii
    x, drawn = 1, large_font.large(text, width // 2) if is_large else ()
    if drawn:
        canvas.write(1, 0, drawn, color, bold=True)
        x = len(drawn[0]) + 4
    took = "less than 0.1 ms" if op.took_ms < 0.1 else short_ms(op.took_ms)
    ended = f", {took}" if op.outcome else ""
    y = canvas.write(x, 0, wrapped(f"{title(op)} via {op.via}{ended}", width - x), TEXT, bold=True)
    why = op.text or op.error if op.outcome not in ("", "ok") else ""
    if (mark := read_mark(op)) and not op.is_right:
        why = mark.words
    sentence = why if drawn else f"{text}: {why}" if why else text
    lines = shortened(wrapped(sentence, width - x), height - y, width - x)
    canvas.write(x, y, lines, color)


def outcome(op: ShownOperation) -> tuple[str, str]:
    """Return what the client hears, in a word or two."""
    if op.outcome != "ok":
        return op.outcome or "waiting", BAD if op.outcome else ACCENT
    if mark := read_mark(op):
        found = " ".join(printable(value, 20) for value in op.values) or "nothing"
        return found, mark.color
    return f"{printable(op.value, 20)}: ok" if op.value is not None else "ok", GOOD
