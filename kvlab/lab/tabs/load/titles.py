"""What the frames of the load tab share: a title in an edge, and short numbers."""

from __future__ import annotations

from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.picture.shapes import write


def title(canvas: Canvas, y: int, *wordings: Line) -> None:
    """Write the first of these wordings that fits into an edge of the frame around the canvas."""
    line = next((line for line in wordings if length(line) + 4 <= canvas.width), None)
    if line is not None:
        write(canvas, 1, y, [Span(" "), *line, Span(" ")])


def whole_ms(ms: float) -> str:
    """Format a latency without its unit: 1,200 or 12 or 3.6 or 0.04."""
    return f"{ms:,.{0 if ms >= 9.95 else 1 if ms >= 0.1 else 2}f}"
