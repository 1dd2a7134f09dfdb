"""The messages tab: messages in flight, the last ones that arrived, and the last ones that were lost.

In the simulator, you choose a message in flight, and deliver, lose or repeat it. The oldest comes first, so a
new one moves no row. Heartbeats are hidden at first, because they would fill the whole screen.
"""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.lab.captions.tabs import REASONS, none_in_flight
from kvlab.lab.captions.words import safe
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import counted, fit, printable, wrapped
from kvlab.lab.drawing.theme import BAD, DIM, TEXT, node_color
from kvlab.lab.tabs.event_rows import window
from kvlab.lab.tabs.message_rows import MessageRow, arrived, lost
from kvlab.lab.tabs.view_model import View
from kvlab.text.cells import padded

SAYS_COLUMNS_MAX = 50
ABOUT_COLUMNS = 24
"""The room for a message's key and its operation."""


def draw(canvas: Canvas, view: View) -> None:
    height, model = canvas.height, view.model
    left = height - max(3, height // 5)
    below = left - max(7, left // 3)
    if view.simulated:  # here, you look at messages in flight for longer
        below = left // 2 if left >= 16 else 0
    _table(canvas.part(0, 0, height=left - below), _in_flight(view), view.wire_shown, view, _how_to(view))
    # Without delays, the messages that arrived last are the only ones to see.
    last = canvas.part(0, left - below, height=below - 1)
    which = "without heartbeats" if model.heartbeats else "the last request's first"
    _table(last, f"LAST ARRIVED, {which}", arrived(model), view)
    what, dropped = "messages", model.dropped
    if view.heartbeats and model.heartbeats:
        what, dropped = "heartbeats", model.dropped_heartbeats
    _table(canvas.part(0, left), f"LOST: {what} that never arrive", lost(model, dropped), view)


def _in_flight(view: View) -> str:
    """Return the title of the messages in flight, with their number."""
    rows, beats = view.wire_shown, _hidden(view)
    order = ", oldest first" if len(rows) > 1 else ""
    hidden = f"   {counted(beats, 'heartbeat')} hidden" if beats else ""
    samples = view.model.load_samples
    omits_queues = view.moment.kind == "sim" and not view.moment.in_past and samples and samples[-1].servers
    queued = "   without those in queues" if omits_queues else ""
    return f"IN FLIGHT {sum(row.copies for row in rows)}{order}{hidden}{queued}"


def _hidden(view: View) -> int:
    return sum(row.copies for row in view.wire) - sum(row.copies for row in view.wire_shown)


def _table(
    canvas: Canvas, title: str, rows: Sequence[MessageRow], view: View, none: str = "none yet"
) -> None:
    """List messages. The one that a key would decide about is marked."""
    canvas.put(1, 0, title, TEXT if rows else DIM, bold=True)
    if not rows:
        canvas.write(1, 1, wrapped(none, canvas.width - 2), DIM)
    chosen = view.message if view.moment.kind == "sim" else ""
    at = next((i for i, row in enumerate(rows) if row.name == chosen), 0)
    first, last = window(len(rows), at, canvas.height - 1)
    for y, row in enumerate(rows[first:last], start=1):
        _row(canvas, y, row, view, canvas.mark(y, row.name == chosen))


def _row(canvas: Canvas, y: int, row: MessageRow, view: View, ground: str) -> None:
    x = canvas.put(1, y, f"{_when(row, view):>11} ", DIM, ground)
    x = canvas.put(x, y, f"{row.sender:<3}", node_color(row.sender), ground, bold=True)
    sign, color = ("✗", BAD) if row.lost else ("→", DIM)
    x = canvas.put(x, y, f" {sign} ", color, ground, bold=bool(row.lost))
    x = canvas.put(x, y, f"{row.to:<3} ", node_color(row.to), ground, bold=True)
    key, says = printable(row.key, 16), safe(row.says)
    about = f"for {row.why}" if row.why else "background"
    if row.lost:
        x = canvas.put(x, y, f"{REASONS.get(row.lost, row.lost)}: ", BAD, ground)
        words = "  ".join(filter(None, (says, key, about)))
    else:  # in columns
        room = min(SAYS_COLUMNS_MAX, canvas.width - x - 1 - ABOUT_COLUMNS)
        copies = f" x{row.copies}" if row.copies > 1 else ""
        says = padded(fit(says, room - len(copies)) + copies, room)
        words = f"{says} {key:<9} {about}"
    canvas.put(x, y, fit(words, canvas.width - x - 1), TEXT, ground)


def _when(row: MessageRow, view: View) -> str:
    """Say when a message in flight will arrive, or else its age. Of any other, say when it ended."""
    if row.due_ms is not None:
        return f"in {_time(row.due_ms - view.now_ms)}" if row.due_ms > view.now_ms else "waits"
    if row.at_ms is None:
        return ""
    return f"{_time(view.now_ms - row.at_ms)} ago" if row in view.wire else f"{row.at_ms / 1000:.2f} s"


def _time(ms: float) -> str:
    """Format a duration in at most seven characters."""
    if ms >= 10_000:
        return f"{ms / 1000:.0f} s"
    return f"{max(0.0, ms):.{0 if ms >= 100 else 1}f} ms"


def _how_to(view: View) -> str:
    """Say why the list is empty, and how to fill it."""
    if view.moment.in_past or view.moment.kind == "replay":
        none = "Only heartbeats are" if _hidden(view) else "No message is"
        return f"{none} in flight at this moment. n goes one step on, > jumps to the next event."
    if len(view.nodes) == 1:
        return "A single node sends no messages."
    why = none_in_flight(_hidden(view), simulated=view.simulated)
    if view.simulated:
        return (
            f"{why} To catch some, press space to stop time, then w to write, and n for one step at a "
            "time. Choose a message, and deliver it (Enter), lose it (d) or repeat it (t)."
        )
    return (
        f"{why} To see some, press s and a number to slow a node, then press w. You can't stop real "
        "messages. With kvlab lab N --world sim, you can."
    )
