"""The events of an operation, one per row. Three tabs use this."""

from __future__ import annotations

from typing import TypeAlias

from kvlab.copies import Key
from kvlab.facts.message_labels import asks_for, is_call
from kvlab.lab.captions.tabs import deed
from kvlab.lab.captions.words import safe
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable
from kvlab.lab.drawing.read_marks import read_mark
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, GOOD, TEXT, node_color
from kvlab.lab.tabs.view_model import ShownOperation
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation

Piece: TypeAlias = tuple[str, str]
"""Text and its color."""

TIME = 9
"""Columns for the pointer and the time."""


def result_sign(outcome: str) -> tuple[str, str]:
    """Return the glyph and the color of an operation that ended like this, or still runs ("")."""
    if not outcome:
        return "○", ACCENT
    return ("✓", GOOD) if outcome == "ok" else ("✗", BAD)


def sign_of(op: TracedOperation) -> tuple[str, str]:
    """Return the same for an operation. A read gets the sign of its answer."""
    mark = read_mark(op)
    return result_sign(op.outcome) if mark is None else (mark.sign, mark.color)


def sign_of_end(model: Model, event: e.OpEnded) -> tuple[str, str]:
    op = model.operations.get(event.op)
    return result_sign(event.outcome) if op is None or not op.outcome else sign_of(op)


def title(op: ShownOperation) -> str:
    value = f" = {printable(op.value, 24)}" if op.value is not None else ""
    return f"{op.kind} {printable(op.key, 24)}{value}"


def event_row(
    canvas: Canvas,
    y: int,
    event: e.AnyEvent,
    op: ShownOperation,
    model: Model,
    *,
    x: int = TIME,
    chosen: bool = False,
) -> str:
    """Write an event, from column `x` on. Returns the background."""
    ground = canvas.mark(y, chosen)
    canvas.put(1, y, f"{event.at_ms - op.started_ms:>7.1f}", DIM, ground)
    x = canvas.put(x, y, f"{event.node:<3} ", node_color(event.node), ground, bold=True)
    words = event_words(model, event, op.key, canvas.width - x)
    if isinstance(event, e.Delivered) and _first_arrival(op, event.msg) is not event:
        words.append((" again", ACCENT))
    for text, color in words:
        x = canvas.put(x, y, fit(text, canvas.width - x), color, ground)
    return ground


def _first_arrival(op: ShownOperation, msg: str) -> e.Delivered:
    return next(one for one in op.events if isinstance(one, e.Delivered) and one.msg == msg)


def event_words(model: Model, event: e.AnyEvent, key: Key, room: int) -> list[Piece]:
    """Describe an event. These words come after the name of its node."""
    match event:
        case e.Sent():
            means = f"  {safe(asks_for(event, model))}" if room >= 30 and not is_call(model) else ""
            if event.shown:
                means = f" {safe(event.shown)}" if event.answers else f"({safe(event.shown)})"
            peer = node_color(event.to)
            return [("→ ", DIM), (f"{event.to:<3} ", peer), (event.kind, TEXT), (means, DIM)]
        case e.Delivered():
            peer = node_color(event.sender)
            return [("← ", DIM), (f"{event.sender:<3} ", peer), (event.kind, DIM)]
        case e.MessageDropped():
            kind = f"{event.kind}: " if room >= 30 else ""
            return [(fit(f"✗ {event.to:<3} {kind}{event.why}", room), BAD)]
        case e.Stored():
            sign, color = "■", node_color(event.node)
        case e.Removed():
            sign, color = "✗", DIM
        case e.OpStarted():
            sign, color = "▶", ACCENT
        case e.OpEnded():
            sign, color = sign_of_end(model, event)
        case _:
            sign, color = "◉", ACCENT if isinstance(event, e.Repaired) else TEXT
    return [(fit(f"{sign} {deed(event, key)}", room), color)]


def window(count: int, at: int, room: int) -> tuple[int, int]:
    """Choose `room` of `count` rows, with row `at` in the middle if possible. Return (first, last + 1)."""
    first = min(max(0, at - room // 2), max(0, count - room))
    return first, min(count, first + room)
