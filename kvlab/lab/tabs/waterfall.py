"""The waterfall: a bar for each request of an operation, on one time axis.

A bar starts when the request is sent. It's thin while a message travels, and thick while the receiver works.
The vertical line is the moment when the client hears the result. The client didn't wait for anything to the
right of it.
"""

from __future__ import annotations

from kvlab.facts.operation_requests import FINDS, RoundTrip, decisive_request, requests_of
from kvlab.facts.quorum_counts import answers_needed
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import counted, fit, short_ms
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, FAINT, GOOD, TEXT, node_color
from kvlab.lab.tabs.event_rows import sign_of
from kvlab.lab.tabs.view_model import ShownOperation, View

LABEL = 21
"""Columns before the axis: enough for "Heartbeat by n1"."""
WORDS = 26
"""Columns after the axis."""
TICKS_MAX = 5


class Axis:
    """Maps times to columns."""

    def __init__(self, x: int, width: int, start_ms: float, end_ms: float) -> None:
        self.x, self.width, self.start_ms = x, max(1, width), start_ms
        self.span_ms = max(0.1, end_ms - start_ms)

    def column(self, at_ms: float) -> int:
        share = min(1.0, max(0.0, (at_ms - self.start_ms) / self.span_ms))
        return self.x + round(share * (self.width - 1))

    def ticks(self) -> list[float]:
        """Return a few round numbers of ms since the start."""
        steps = (unit * 10.0**power for power in range(-2, 9) for unit in (1, 2, 5))
        step = next(step for step in steps if self.span_ms / step <= TICKS_MAX)
        return [i * step for i in range(int(self.span_ms / step) + 1)]


def _requests(view: View) -> list[RoundTrip]:
    """Return the requests. What a design's node asks itself leaves no event, so we can't know those."""
    found = requests_of(view.op) if view.op is not None else []
    return [one for one in found if not (view.stage.calls and one.local)]


def rows_needed(view: View) -> int:
    """Return the rows for the axis, each request, and the result."""
    asked = len(_requests(view))
    return asked + 2 if asked else 0


def waterfall(canvas: Canvas, view: View) -> None:
    """Draw the waterfall. If some requests don't fit, say how many."""
    width, height = canvas.size
    op = view.op
    if op is None or not (requests := _requests(view)) or height < 3:
        return
    times = [request.last_ms() for request in requests] + [op.ended_ms if op.outcome else view.now_ms]
    axis = Axis(LABEL, width - LABEL - WORDS, op.started_ms, max(times))
    _scale(canvas, axis)
    room = height - 2
    listed = requests if len(requests) <= room else requests[: room - 1]
    decisive = None if view.stage.calls else decisive_request(op, requests, answers_needed(view.model, op))
    _, color = sign_of(op)
    for y, request in enumerate(listed, start=1):
        if op.outcome:
            canvas.put(axis.column(op.ended_ms), y, "│", color)
        _row(canvas, y, request, op, axis, decisive)
    y = 1 + len(listed)
    if left := len(requests) - len(listed):
        canvas.put(1, y, f"… {counted(left, 'request')} more", DIM)
        y += 1
    if op.outcome:
        _client_hears(canvas, y, op, axis.column(op.ended_ms), color)


def _scale(canvas: Canvas, axis: Axis) -> None:
    canvas.put(1, 0, "ASKED", DIM)
    x = 0
    for tick in axis.ticks():
        label = f"{tick:g}" if tick else "0 ms"
        at = axis.column(axis.start_ms + tick)
        if at > x and at + len(label) <= axis.x + axis.width + 1:
            x = canvas.put(at, 0, label, DIM)
    canvas.put(axis.x + axis.width + 1, 0, "ANSWERED", DIM)


def _row(
    canvas: Canvas, y: int, request: RoundTrip, op: ShownOperation, axis: Axis, decisive: RoundTrip | None
) -> None:
    x = canvas.put(1, y, f"{request.node:<3} ", node_color(request.node), bold=True)
    canvas.put(x, y, fit(_label(request, op), LABEL - x - 1), DIM)
    _bar(canvas, y, request, op, axis)
    text, color = _words(request, op, decisive)
    words = fit(text, WORDS - 2)
    canvas.put(axis.x + axis.width + 1, y, words, color, bold=decisive is request)


def _label(request: RoundTrip, op: ShownOperation) -> str:
    if request.local:
        return "itself"
    by = f" by {request.by}" if request.by != op.via else ""
    if request.owner is not None:
        return f"for {request.owner}{by}"
    return f"{request.kind}{by}"


def _bar(canvas: Canvas, y: int, request: RoundTrip, op: ShownOperation, axis: Axis) -> None:
    """Draw the bar. Without an answer, it is dotted to the end. A cross shows where a message was lost."""
    begins = axis.column(request.asked_ms)
    color = node_color(request.node)
    finished = request.answered_ms
    if finished is not None:
        canvas.put(begins, y, "─" * (axis.column(finished) + 1 - begins), color)
    else:
        canvas.put(begins, y, "┈" * (axis.x + axis.width - begins), FAINT if op.outcome else ACCENT)
        if request.lost_ms is not None:
            canvas.put(axis.column(request.lost_ms), y, "✗", BAD, bold=True)
        else:
            canvas.put(begins, y, "─", color)
    if request.arrived_ms is not None or request.local:
        works = axis.column(request.arrived_ms or request.asked_ms)
        until = request.replied_ms or finished or request.arrived_ms or request.asked_ms
        solid = BAD if request.refused else color
        canvas.put(works, y, "█" * (axis.column(until) + 1 - works), solid)


def _words(request: RoundTrip, op: ShownOperation, decisive: RoundTrip | None) -> tuple[str, str]:
    """Return the result of a request, and its color."""
    if request.answered_ms is None:
        if request.lost_ms is not None:
            return f"✗ {request.lost}", BAD
        if not op.outcome:
            return "no answer yet", ACCENT
        return "no answer so far", DIM if op.outcome == "ok" else BAD
    took = f"{request.answered_ms - op.started_ms:>6.1f}"
    if request.refused:
        return f"{took} ✗ {'refused' if request.reply == 'Refused' else 'old ring'}", BAD
    if request.reply == f"{request.kind}_no":
        return f"{took} ✗ raised", BAD
    if not request.counts:
        return f"{took} doesn't count", DIM
    if request.repair:
        return f"{took} repaired", ACCENT
    if request is decisive:
        return f"{took} ✓ enough", GOOD
    is_spare = decisive is not None and request.reply in FINDS and request.arrival() > decisive.arrival()
    if op.outcome and request.by == op.via and (is_spare or not request.in_time):
        return f"{took} late", DIM
    return f"{took} ✓", TEXT


def _client_hears(canvas: Canvas, y: int, op: ShownOperation, x: int, color: str) -> None:
    """Mark the moment when the client hears the result."""
    text = f"{short_ms(op.took_ms)}: the client hears {op.outcome}"
    if len(text) > max(x - 1, canvas.width - x - 3):
        text = f"{short_ms(op.took_ms)}: {op.outcome}"
    canvas.put(x, y, "▲", color, bold=True)
    right = x + 2 + len(text) < canvas.width
    canvas.put(x + 2 if right else x - 1 - len(text), y, text, color, bold=True)
