"""The operation tab: a single operation, with its requests, its result and its events.

At the top is the waterfall, with a sentence about the result. Below it are the events in causal order, with a
lane for each node if there's room. Heartbeats belong to no operation, so you don't see them here. Wide
windows list the last operations on the right.
"""

from __future__ import annotations

from kvlab.facts.quorum_counts import answers_needed
from kvlab.lab.captions.tabs import result
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import counted, fit, printable, shortened, wrapped
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, FAINT, TEXT, node_color
from kvlab.lab.tabs.event_rows import TIME, event_row, sign_of, title, window
from kvlab.lab.tabs.view_model import ShownOperation, View
from kvlab.lab.tabs.waterfall import rows_needed, waterfall
from kvlab.messages import NodeId
from kvlab.monitor.sentences import mark_of
from kvlab.trace.events import AnyEvent, Delivered, MessageDropped, OpEnded, OpStarted, Removed, Sent, Stored
from kvlab.trace.operation import TracedOperation

LIST_WIDTH = 38
LANE = 6
WORDS_MIN = 24
EVENTS_MIN = 5


def draw(canvas: Canvas, view: View) -> None:
    if view.op is not None and canvas.width >= 118:
        main = canvas.width - LIST_WIDTH - 1
        canvas.rule(main)
        operations(canvas.part(main + 1, 0), view)
        canvas = canvas.part(0, 0, main)
    draw_one(canvas, view)


def draw_one(canvas: Canvas, view: View) -> None:
    """Draw the operation, with its waterfall if there's room."""
    width, height = canvas.size
    op = view.op
    if op is None:
        canvas.write(
            1, 0, ("OPERATION", "none yet" if view.why_not_do else "none yet: press w to write"), DIM
        )
        return
    _title(canvas, view, op)
    fall = min(rows_needed(view), max(0, height - 3 - EVENTS_MIN))
    y = 1
    if fall >= 3:
        waterfall(canvas.part(0, y, height=fall), view)
        y += fall
    room = height - y - 1 - len(op.events)  # rows that the events leave free
    sign, color = sign_of(op)
    text = f"{sign} {result(view.model, op, view.now_ms)}"
    rows = max(room, 3 if height >= 22 else 2)
    lines = shortened(wrapped(text, width - 2), rows, width - 2)
    y = canvas.write(1, y, lines, color, bold=True)
    events(canvas.part(0, y + 1 if height - y > 14 else y), view, op)


def _title(canvas: Canvas, view: View, op: ShownOperation) -> None:
    needs = f"{'R' if op.kind == 'get' else 'W'}={answers_needed(view.model, op)}"
    numbers = f"N={view.model.config.n} {needs}  " if view.stage.quorum and canvas.width >= 70 else ""
    about = f"{numbers}via {op.via}  {op.place}/{op.of}"
    if op.of > 1:
        about += "  [ ]"
    name = fit(title(op), canvas.width - len(about) - 4)
    canvas.put(1, 0, name, TEXT, bold=True)
    canvas.put(canvas.width - len(about) - 1, 0, about, DIM)


# -- its events ----------------------------------------------------------------------------------


def events(canvas: Canvas, view: View, op: ShownOperation) -> None:
    """Draw the events around the chosen one, a row for each, with lanes if there's room."""
    lanes = _lanes(view, op, canvas.width) if canvas.height >= EVENTS_MIN else {}
    if lanes:
        _head(canvas, lanes)
        canvas = canvas.part(0, 1)
    chosen = view.chosen_event()
    at = next((i for i, event in enumerate(op.events) if event is chosen), len(op.events) - 1)
    first, last = window(len(op.events), at, canvas.height)
    left_out = {}
    if canvas.height > 1 and (first or op.cut):
        left_out[0] = f"… {counted(first + 1 + op.cut, 'event')} before"
    if last < len(op.events):
        left_out[last - first - 1] = f"… {counted(len(op.events) - last + 1, 'event')} after"
    for y, event in enumerate(op.events[first:last]):
        if y in left_out:
            canvas.put(1, y, left_out[y], DIM)
            continue
        marked = event is chosen and view.tab in ("operation", "code")
        ground = event_row(canvas, y, event, op, view.model, x=_end_of(lanes), chosen=marked)
        for x in lanes.values():
            canvas.put(x, y, "╎", FAINT, ground)
        if lanes:
            _on_lanes(canvas, y, event, op, lanes, ground)


def _lanes(view: View, op: ShownOperation, width: int) -> dict[NodeId, int]:
    """Return the column of each node's lane: first the coordinator, then the replicas, then the others.

    If they don't all fit, return none.
    """
    asked = [event.to for event in op.events if isinstance(event, Sent)]
    seen = dict.fromkeys([*(event.node for event in op.events), *asked])
    replicas = [node for node in view.copies.replicas if node in seen]
    order = list(dict.fromkeys([op.via, *replicas, *seen]))
    lane = min(10, (width - TIME - WORDS_MIN) // max(1, len(order)))
    if len(order) < 2 or lane < LANE:
        return {}
    return {node: TIME + i * lane for i, node in enumerate(order)}


def _end_of(lanes: dict[NodeId, int]) -> int:
    """Return the column after the lanes."""
    columns = list(lanes.values())
    return columns[-1] + 5 if columns else TIME


def _head(canvas: Canvas, lanes: dict[NodeId, int]) -> None:
    canvas.put(1, 0, "     ms", DIM)
    for node, x in lanes.items():
        canvas.put(x - 1, 0, f" {node} ", BACKGROUND, node_color(node), bold=True)
    keys = ", . choose   6 code"
    x = canvas.put(_end_of(lanes), 0, "WHAT HAPPENED", DIM)
    if x + 2 + len(keys) < canvas.width:
        canvas.put(canvas.width - len(keys) - 1, 0, keys, DIM)


def _on_lanes(
    canvas: Canvas, y: int, event: AnyEvent, op: ShownOperation, lanes: dict[NodeId, int], ground: str
) -> None:
    """Draw an event in the lane of its node. If it's a message that arrives, draw an arrow to it."""
    here = lanes[event.node]
    sign, color = "◉", node_color(event.node)
    match event:
        case Sent():
            _dash(canvas, y, here, lanes.get(event.to, here), 2, ground)
            sign = "●"
        case Delivered():
            there = lanes.get(event.sender, here)
            _dash(canvas, y, there, here, abs(there - here), ground)
            sign = "▶" if there < here else "◀"
        case MessageDropped():
            there = lanes.get(event.to, here)
            reach = abs(there - here) // 2
            _dash(canvas, y, here, there, reach, ground)
            canvas.put(here + (reach if there > here else -reach), y, "✗", BAD, ground)
            return
        case Stored():
            sign = "■"
        case Removed():
            sign = "✗"
        case OpStarted():
            sign, color = "○", ACCENT
        case OpEnded():
            sign, color = sign_of(op)
    canvas.put(here, y, sign, color, ground, bold=True)


def _dash(canvas: Canvas, y: int, start: int, end: int, length: int, ground: str) -> None:
    """Draw a line of this length from one lane toward another."""
    step = 1 if end > start else -1
    for i in range(1, min(length, abs(end - start)) + 1):
        canvas.put(start + step * i, y, "─", DIM, ground)


# -- the last operations -------------------------------------------------------------------------


def operations(canvas: Canvas, view: View) -> None:
    """Draw the last operations with their results, and mark the one on the screen."""
    width, height = canvas.size
    canvas.put(1, 0, "OPERATIONS", DIM)
    canvas.put(width - 5, 0, "[ ]", DIM)
    at = view.op.place - 1 if view.op is not None else 0
    first, last = window(len(view.model.operations), at, height - 1)
    for y, op in enumerate(list(view.model.operations.values())[first:last], start=1):
        _short(canvas, y, first + y, op, first + y - 1 == at)


def _short(canvas: Canvas, y: int, number: int, op: TracedOperation, chosen: bool) -> None:
    ground = canvas.mark(y, chosen)
    sign, color = sign_of(op)
    took = f"{op.took_ms:.0f} ms" if op.outcome == "ok" else op.outcome
    took = took if op.anomaly is None else mark_of(op.anomaly).removesuffix(" value").removesuffix(" write")
    end = f" {sign} {took:>7}"
    x = canvas.put(1, y, f"{number:>3} ", DIM, ground)
    value = f" = {printable(op.value, 12)}" if op.value is not None else ""
    what = f"{op.kind or '?'} {printable(op.key, 16)}{value}"
    canvas.put(x, y, fit(what, canvas.width - x - len(end) - 1), TEXT, ground)
    canvas.put(canvas.width - len(end) - 1, y, end, color, ground)
