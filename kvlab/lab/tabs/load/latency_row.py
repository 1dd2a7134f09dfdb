"""The row of the servers tab that shows how long the last operations took."""

from __future__ import annotations

import math
from collections import Counter

from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import short_ms
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, GOOD
from kvlab.lab.tabs.load.plots import spark
from kvlab.lab.tabs.view_model import View
from kvlab.trace.time_series import percentile

SPAN_MIN = 10.0
"""The longest column stands for at least this many times the shortest. So small differences look small."""


def latency(canvas: Canvas, view: View) -> None:
    """Draw how long the last operations took in one row, with a column for each. The scale is logarithmic."""
    x = canvas.put(1, 0, "LATENCY ", ACCENT, bold=True)
    ended = [op for op in view.model.operations.values() if op.outcome]
    if not ended:
        canvas.put(x, 0, "no operation has ended yet", DIM)
        return
    times = [max(0.01, op.took_ms) for op in ended]
    half, most = (short_ms(percentile(Counter(times), share)) for share in (0.5, 0.99))
    x = canvas.put(x, 0, f"p50 {half}  p99 {most} ", DIM)
    drawn = ended[-max(1, canvas.width - x - 1) :]
    low = min(times[-len(drawn) :])
    top = math.log(max(SPAN_MIN, max(times[-len(drawn) :]) / low))
    for i, (op, took_ms) in enumerate(zip(drawn, times[-len(drawn) :], strict=True)):
        column = spark([math.log(took_ms / low) + top / 8], top)
        ok = op.outcome == "ok"  # color is never the only sign
        canvas.put(x + i, 0, column if ok else "✗", GOOD if ok else BAD)
