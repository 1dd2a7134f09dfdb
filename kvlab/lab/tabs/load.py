"""The load tab: throughput, latency, and the CPU and memory of each node.

The plots show the last seconds, a quarter of a second per column. They count all operations, not only those
of the load. A mark on top of a column means that an operation failed, or that its outcome is unknown.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Sequence
from typing import TypeAlias

from kvlab.lab.captions.tabs import latencies
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, short_ms, size_of
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, FAINT, GOOD, TEXT, node_color
from kvlab.lab.tabs.view_model import View
from kvlab.trace.cluster_state import USED_MAX, TracedNode
from kvlab.trace.time_series import QUARTER_MS, Quarter, percentile

WIDE = 100
PROCESSES = 40
"""Columns for the list of processes."""
AXIS = 8
"""Columns for the numbers on the left of a plot."""
LEAST_MS = 0.1
"""The start of the latency scale. It's logarithmic, or one slow operation would flatten the rest."""
A_SECOND = 1000 // QUARTER_MS
SPAN_MIN = 10.0
"""The longest column stands for at least this many times the shortest. So small differences look small."""
EIGHTHS = " ▁▂▃▄▅▆▇█"
Column: TypeAlias = tuple[float, float]
"""The height of the lower part, and of the whole column."""


def draw(canvas: Canvas, view: View) -> None:
    width, height = canvas.size
    _load(canvas, view)
    if width >= WIDE:
        _plots(canvas.part(0, 0, width - PROCESSES - 2), view)
        _processes(canvas.part(width - PROCESSES, 2), view)
        return
    rows = min(1 + len(view.nodes), height - 8) if not view.simulated else 2
    _plots(canvas.part(0, 0, height=height - rows), view)
    _processes(canvas.part(0, height - rows), view)


def _load(canvas: Canvas, view: View) -> None:
    """Draw the running load, and the results of the last second."""
    x = canvas.put(1, 0, "LOAD  ", TEXT, bold=True)
    if view.loading:
        x = canvas.put(x, 0, view.loading, ACCENT, bold=True)
        left = f"   {max(0.0, view.load_left_ms / 1000):.0f} s left. l stops it, up and down change its rate"
        canvas.put(x, 0, fit(left, canvas.width - x - 1), DIM)
    elif view.moment.in_past or view.moment.kind == "replay":  # no event says whether a load was running
        canvas.put(x, 0, "all operations up to this moment", DIM)
    else:
        begin = f"none. l starts {view.load_rate} operations per second, up and down change the rate"
        canvas.put(x, 0, fit(begin, canvas.width - x - 1))
    last = last_quarters(view, A_SECOND)
    x = canvas.put(1, 1, "last second: ", DIM)
    for name, color in (("ok", GOOD), ("failed", BAD), ("unknown", BAD)):
        count = sum(getattr(quarter, name) for quarter in last)
        x = canvas.put(x, 1, f"{count} {name}  ", color if count else DIM, bold=count > 0)
    if view.loading and not view.in_state("up"):
        canvas.put(x, 1, "no node is up to take a request", BAD, bold=True)
    else:
        canvas.put(x, 1, fit(latencies(last), canvas.width - x - 1))


def last_quarters(view: View, count: int) -> list[Quarter]:
    """Return the load's newest `count` time slots of 250 ms, oldest first. The running one is left out."""
    end = int(view.now_ms // QUARTER_MS)
    known = {quarter.number: quarter for quarter in view.model.ended.quarters()}
    return [known.get(number, Quarter(number)) for number in range(end - count, end)]


def _plots(canvas: Canvas, view: View) -> None:
    """Draw throughput, and latency below it."""
    width, height = canvas.size
    rows = max(1, (height - 2 - 3) // 2)
    quarters = last_quarters(view, width - AXIS - 1)
    ended: list[Column] = [(quarter.ok * A_SECOND, quarter.ended * A_SECOND) for quarter in quarters]
    top = scale(max(whole for _, whole in ended))
    canvas.put(AXIS, 2, "operations per second", DIM)
    _plot(canvas.part(0, 3, height=rows), ended, (0, top), (GOOD, BAD))
    for i, quarter in enumerate(quarters):
        if quarter.failed or quarter.unknown:
            reached = round(quarter.ended * A_SECOND / top * rows)
            y = 2 + rows - min(rows - 1, reached)
            canvas.put(AXIS + i, y, "✗", BAD, bold=True)
    took: list[Column] = [(_decades(quarter.p50_ms), _decades(quarter.p99_ms)) for quarter in quarters]
    most = max(1, math.ceil(max(whole for _, whole in took)))
    title = "latency in ms, log scale: █ half are faster (p50), ░ 99% are (p99)"
    if len(title) >= width - AXIS:
        title = "latency in ms, log scale: █ p50 (half), ░ p99"
    canvas.put(AXIS, 3 + rows, fit(title, width - AXIS - 1), DIM)
    labels = (LEAST_MS, LEAST_MS * 10**most)
    _plot(canvas.part(0, 4 + rows, height=rows), took, labels, (ACCENT, FAINT), most)
    y = 4 + 2 * rows
    canvas.put(AXIS, y, f"{len(quarters) / A_SECOND:.0f} s ago", DIM)
    canvas.put(width - 4, y, "now", DIM)


def _decades(ms: float) -> float:
    """Return the height of a time on the logarithmic scale. Even the shortest is a little above 0."""
    return max(0.01, math.log10(ms / LEAST_MS)) if ms > 0 else 0.0


def _plot(
    canvas: Canvas, values: list[Column], labels: tuple[float, float], colors: tuple[str, str], top: float = 0
) -> None:
    """Draw a plot, with the lowest and the highest number of its axis."""
    least, most = labels
    if canvas.height > 1:
        canvas.put(0, canvas.height - 1, f"{least:>{AXIS - 2}g}", DIM)
    canvas.put(0, 0, f"{most:>{AXIS - 2}g}", DIM)
    canvas.rule(AXIS - 1)
    columns(canvas.part(AXIS, 0), values, top or most, colors)


# -- CPU and memory ------------------------------------------------------------------------------


def _processes(canvas: Canvas, view: View) -> None:
    """Draw a row for each process, with its CPU and memory."""
    if view.simulated or any(node.state == "up" and not node.pid for node in view.nodes):  # or its recording
        canvas.write(1, 0, ("CPU and memory aren't measured:", "simulated nodes share one process"), DIM)
        return
    seconds = min(canvas.width - 21, USED_MAX)
    canvas.put(1, 0, f"NODE   CPU MEMORY  CPU, LAST {seconds} s", DIM)
    for y, node in enumerate(view.nodes[: canvas.height - 1], start=1):
        _process(canvas, y, node, view, seconds)


def _process(canvas: Canvas, y: int, node: TracedNode, view: View, seconds: int) -> None:
    color = node_color(node.node, node.state)
    canvas.put(1, y, f"{node.node:>3} ", BACKGROUND, color, bold=True)
    used = view.model.used.get(node.node, ())
    if not used:
        text = node.state if node.state != "up" else "no numbers yet"
        canvas.put(6, y, text, DIM)
        return
    last = used[-1]
    canvas.put(6, y, f"{last.cpu:>4.0f}% {size_of(last.rss):>6}")
    shares = [each.cpu for each in used]
    canvas.put(20, y, spark(shares[-seconds:], scale(max(100.0, *shares))), color)


# -- in the servers tab --------------------------------------------------------------------------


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


# -- plots: columns of blocks, exact to an eighth of a row ------------------------------------------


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
