"""Plots: columns of blocks, exact to an eighth of a row."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TypeAlias

from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import BACKGROUND

EIGHTHS = " ▁▂▃▄▅▆▇█"
Column: TypeAlias = tuple[float, float]
"""The height of the lower part, and of the whole column."""


def scale(highest: float) -> float:
    """Return a round top for the scale: 1, 2 or 5 times a power of ten."""
    if highest <= 0:
        return 1.0
    power = 10.0 ** math.floor(math.log10(highest))
    return next(step * power for step in (1, 2, 5, 10) if step * power >= highest * 0.999)


def columns(canvas: Canvas, values: Sequence[Column], top: float, colors: tuple[str, str]) -> None:
    """Draw columns from left to right. Even the smallest value gets a visible block."""
    rows = canvas.height
    for x, (lower, whole) in enumerate(values):
        low, high = _eighths(lower, top, rows), _eighths(whole, top, rows)
        for row in range(rows):
            in_low, in_high = (min(max(0, part - 8 * row), 8) for part in (low, high))
            if in_high or in_low:
                _cell(canvas, x, rows - 1 - row, in_low, in_high, colors)


def _eighths(value: float, top: float, rows: int) -> int:
    return max(1, min(rows * 8, round(value / top * rows * 8))) if value > 0 else 0


def _cell(canvas: Canvas, x: int, y: int, low: int, high: int, colors: tuple[str, str]) -> None:
    """Draw one cell. `low` and `high` are the eighths of the lower part and of the whole column."""
    lower, upper = colors
    if not low:
        canvas.put(x, y, EIGHTHS[high] if canvas.theme.blocks else "░", upper)
    elif canvas.theme.blocks:
        canvas.put(x, y, EIGHTHS[low], lower, upper if high >= (low + 8) / 2 else BACKGROUND)
    else:
        canvas.put(x, y, "█" if canvas.theme.ascii else EIGHTHS[low], lower)


def spark(values: Sequence[float], top: float) -> str:
    """Return the values as one row of blocks."""
    return "".join(EIGHTHS[_eighths(value, top, 1)] for value in values)
