"""The code tab: the source line where the chosen event happened.

The file is the one that runs, which may be your own. source_lines.py finds the line. The method around it
is bright, and the rest of the file is faint.
"""

from __future__ import annotations

from rich.cells import cell_len

from kvlab.lab.captions.words import safe
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, wrapped
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, FAINT, GOOD, PALETTE, TEXT, node_color
from kvlab.lab.tabs.event_rows import Piece, event_words, title, window
from kvlab.lab.tabs.operation import events
from kvlab.lab.tabs.source_lines import CodeLine, Role, Source, place
from kvlab.lab.tabs.view_model import ShownOperation, View
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import AnyEvent, NodeFault, Sent

LIST_WIDTH = 40
ROLES: dict[Role, str] = {
    "plain": TEXT, "keyword": PALETTE[0], "string": GOOD, "comment": DIM, "name": ACCENT,
}  # fmt: skip


def draw(canvas: Canvas, view: View, *, with_events: bool = True) -> None:
    width, height = canvas.size
    source, op, event = view.source, view.op, view.chosen_event()
    if source is None:
        waiting = "Reading the source file. If it doesn't appear, kvlab can't read it."
        canvas.write(1, 0, ("CODE", *wrapped(waiting, width - 2)))
        return
    if (crash := _crash(view)) is not None and crash.line <= len(source.lines):
        _header(canvas, source, CodeLine(source, crash.line, ""))
        canvas.put(1, 1, fit(f"{crash.node} failed here: {safe(crash.error)}", width - 2), BAD, bold=True)
        _lines_around(canvas, source, crash.line)
        return
    if op is None or event is None:  # draw the file from its first line
        canvas.put(1, 0, "CODE  ", DIM)
        canvas.put(7, 0, source.path, TEXT, bold=True)
        canvas.put(
            1, 1, "no operation yet" if view.why_not_do else "press w to write, and see which lines run", DIM
        )
        _to_the_end(canvas, 3, source, 1)
        return
    found = place(source, op.events, event)
    if not with_events:
        _code(canvas, view.model, source, op, event, found)
        return
    if width >= 118:
        left = width - LIST_WIDTH - 1
        canvas.rule(left)
        code, listed = canvas.part(0, 0, left), canvas.part(left + 1, 0)
    else:
        code, listed = canvas.part(0, 0, height=height - 5), canvas.part(0, height - 4)
    _code(code, view.model, source, op, event, found)
    listed.put(1, 0, fit(title(op), listed.width - 10), TEXT, bold=True)
    listed.put(listed.width - 4, 0, ", .", DIM)
    events(listed.part(0, 1), view, op)


def _crash(view: View) -> NodeFault | None:
    """Return the error in a design that the chosen event reports, or else one since the operation began."""
    faults = [node.fault for node in view.nodes if view.stage.calls and node.fault and node.fault.line]
    event = view.chosen_event()
    if isinstance(event, Sent) and event.answers and event.kind == "Refused":
        return next((one for one in faults if one.node == event.node), None)
    since_ms = view.op.started_ms if view.op is not None and view.op.outcome == "ok" else 0.0
    return next((one for one in faults if view.chosen < 0 and one.at_ms >= since_ms), None)


def _code(
    canvas: Canvas, model: Model, source: Source, op: ShownOperation, event: AnyEvent, found: CodeLine | None
) -> None:
    """Draw a header, the event, and the lines around the one where it happened."""
    source = source if found is None else found.source
    width = canvas.width
    _header(canvas, source, found)
    x = canvas.put(1, 1, f"{event.at_ms - op.started_ms:.1f} ms ", DIM)
    how = f" · {found.how}" if found is not None else ""
    words: list[Piece] = [(f"{event.node} ", node_color(event.node))]
    words += event_words(model, event, op.key, width - x - len(how) - 6)
    for text, color in [*words, (how, ACCENT)]:
        x = canvas.put(x, 1, fit(text, max(0, width - x - 1)), color, bold=True)
    if found is None:
        note = "This event has no line in this file. It comes from another part of kvlab."
        y = canvas.write(1, 2, wrapped(note, width - 2))
        # Code that only computes has no line for any event. Begin with its first method.
        _to_the_end(canvas, y + 1, source, min((method.first for method in source.methods), default=1))
        return
    _lines_around(canvas, source, found.line)


def _header(canvas: Canvas, source: Source, found: CodeLine | None) -> None:
    x = canvas.put(1, 0, "CODE  ", DIM)
    method = source.method_at(found.line) if found is not None else None
    where = f"line {found.line}" if found is not None else ""
    if method is not None:
        where += f", {method.title}"
    room = canvas.width - x - len(where) - 4
    x = canvas.put(x, 0, fit(source.path, room), TEXT, bold=True)
    canvas.put(x + 2, 0, where, ACCENT, bold=True)


def _to_the_end(canvas: Canvas, y: int, source: Source, first: int) -> None:
    """Draw the file from this line on, and wrap long lines."""
    for number in range(first, len(source.lines) + 1):
        if y < canvas.height:
            y = _line(canvas, y, source, number, marked=False, bright=True, whole=True)


def _lines_around(canvas: Canvas, source: Source, line: int) -> None:
    """Draw the lines around this one: the whole method if it fits, and its first line in any case."""
    top, room = 2, canvas.height - 2
    method = source.method_at(line)
    first, _ = window(len(source.lines), line - 1, room)
    if method is not None:
        first = max(min(first, method.last - room + 1), method.first - 2)
        first = max(0, min(first, len(source.lines) - room))
    y, number = top, first + 1
    if method is not None and method.first <= first:
        y, number = _line(canvas, top, source, method.first, marked=False, bright=True), number + 1
    while y < canvas.height and number <= len(source.lines):
        bright = method is None or method.first <= number <= method.last
        y = _line(canvas, y, source, number, marked=number == line, bright=bright)
        number += 1


def _line(
    canvas: Canvas, y: int, source: Source, number: int, *, marked: bool, bright: bool, whole: bool = False
) -> int:
    """Draw a line. Return the row after it. Only `marked` or `whole` lines are wrapped, others are cut."""
    ground = canvas.mark(y, marked)
    x = canvas.put(1, y, f"{number:>4}  ", ACCENT if marked else FAINT, ground, bold=marked)
    left, width = x, sum(cell_len(text) for text, _ in source.lines[number - 1])
    if not (marked or whole) and left + width >= canvas.width:
        canvas.put(canvas.width - 2, y, "…", DIM, ground)
        canvas = canvas.part(0, 0, canvas.width - 2)
    for text, role in source.lines[number - 1]:
        color = ROLES[role] if bright else FAINT
        while (marked or whole) and len(text) > (room := max(0, canvas.width - x - 1)):
            room = text.rfind(" ", 0, room) + 1 or room
            canvas.put(x, y, text[:room], color, ground, bold=marked)
            y += 1
            canvas.fill(y, ground)
            x, text = left + 8, text[room:]
        x = canvas.put(x, y, text, color, ground, bold=marked)
    return y + 1
