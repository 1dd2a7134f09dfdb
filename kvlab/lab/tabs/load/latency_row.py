"""The row of the servers tab that shows how long the last operations took."""

from __future__ import annotations

import math

from kvlab.lab.captions.tabs import latency_summary
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, GOOD
from kvlab.lab.tabs.load.plots import spark
from kvlab.lab.tabs.view_model import View
from kvlab.trace.request_counts import Latencies

DIGITS = 6
"""The digits of a latency to keep. With few operations, a percentile is the time of one of them."""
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
    counted = Latencies()
    for op in ended:
        counted.add(op.took_ms, is_served=op.outcome == "ok", digits=DIGITS)
    x = canvas.put(x, 0, f"{latency_summary(counted)} ", DIM)
    drawn = ended[-max(1, canvas.width - x - 1) :]
    low = min(times[-len(drawn) :])
    top = math.log(max(SPAN_MIN, max(times[-len(drawn) :]) / low))
    for i, (op, took_ms) in enumerate(zip(drawn, times[-len(drawn) :], strict=True)):
        column = spark([math.log(took_ms / low) + top / 8], top)
        ok = op.outcome == "ok"  # color is never the only sign
        canvas.put(x + i, 0, column if ok else "✗", GOOD if ok else BAD)
