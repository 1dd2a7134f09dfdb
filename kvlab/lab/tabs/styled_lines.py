"""Lines of colored pieces, for panels that are lists, and what they say about a node."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from kvlab.facts.server_status import Server
from kvlab.facts.stale_replicas import OUT_OF_SYNC
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import counted, fit
from kvlab.lab.drawing.spans import Line, Span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, DIM, GOOD, TEXT, node_color
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import State
from kvlab.trace.operation import TracedOperation

INDENT = "     "
"""As wide as a badge and the space after it."""

STATES: dict[State, tuple[str, str]] = {
    "starting": ("○", DIM),
    "up": ("●", GOOD),
    "paused": ("‖", ACCENT),
    "down": ("✗", BAD),
    "left": ("✗", DEAD),
}
"""The glyph and the color of each state."""


def badge(node: NodeId, view: View) -> Span:
    """Return a node's name on a background in its color."""
    found = view.node(node)
    color = node_color(node, found.state if found is not None else "left")
    return Span(f"{node:>3} ", BACKGROUND, color, bold=True)


def marks(server: Server, op: TracedOperation | None) -> list[str]:
    """Return short marks for everything unusual about this server, also if this operation has repaired it."""
    node = server.node
    found = [f"weight {node.weight}"] if node.weight != 1 else []
    if node.skew_ms:
        unit, length = ("h", 3_600_000) if abs(node.skew_ms) >= 3_600_000 else ("s", 1000)
        found.append(f"clock {node.skew_ms / length:+.3g} {unit}")
    if node.missing:
        found.append("no writes")
    for owner, count in node.hints.items():
        found.append(f"{'hint' if count == 1 else counted(count, 'hint')} for {owner}")
    if len(server.values) > 1:
        found.append(f"{len(server.values)} values")
    if op is not None and server.name in op.repaired():
        found.append("repaired")
    return found


def value_color(servers: Sequence[Server]) -> str:
    """Return a color for the values of these servers, which stands out if one lacks the newest copy."""
    return ACCENT if any(one.standing in OUT_OF_SYNC for one in servers) else TEXT


def heading(title: str, about: str = "") -> Line:
    return (Span(title, ACCENT, bold=True), Span(f"  {about}" if about else "", DIM))


def column(canvas: Canvas, lines: Sequence[Line]) -> None:
    """Draw the lines. If they don't fit, leave out blank ones first, and then the last ones."""
    height = canvas.height
    if len(lines) > height:
        lines = [line for line in lines if line]
    if (left_out := len(lines) - height) > 0:
        more = f"… {left_out + 1} more rows: make the window taller"
        lines = [*lines[: height - 1], (Span(more, DIM),)]
    for y, line in enumerate(lines[:height]):
        put(canvas, 1, y, line)


def put(canvas: Canvas, x: int, y: int, line: Iterable[Span]) -> int:
    """Write a line, and cut what doesn't fit. Returns the column after it."""
    for span in line:
        x = canvas.put(x, y, fit(span.text, canvas.width - x), span.fg, span.bg, bold=span.bold)
    return x
