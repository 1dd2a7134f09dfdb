"""What each one asked last, what it heard, and the answers that its server has counted."""

from __future__ import annotations

from kvlab.facts.large_cluster import DRAWN_MAX
from kvlab.facts.server_phrases import names
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable
from kvlab.lab.drawing.read_marks import read_mark
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, FAINT, GOOD, TEXT
from kvlab.lab.drivers.customers import ANN, BEN
from kvlab.lab.picture.layout import Layout
from kvlab.lab.picture.scene import Scene, ShownPhone
from kvlab.lab.picture.shapes import (
    HEAVY,
    PHONE,
    ROUND,
    Box,
    Labels,
    Point,
    briefly,
    duration,
    first_that_fits,
    frame,
    in_a_row,
    write,
)
from kvlab.messages import NodeId, OpId
from kvlab.monitor.sentences import is_undecided
from kvlab.trace.operation import TracedOperation

VERBS = {"put": ("writes ", "wrote "), "get": ("reads ", "got "), "delete": ("deletes ", "deleted ")}
"""While it runs or if it went wrong, and after an ok."""
DONE = {"put": "✓ saved", "delete": "✓ deleted"}
NOT_DONE = {"unknown": ("? not sure", ACCENT), "failed": ("✗ failed", BAD)}


def draw(canvas: Canvas, scene: Scene, layout: Layout) -> dict[OpId, list[Point]]:
    """Draw the clients and their lines. Return the cells of the line that each operation uses."""
    ways = {}
    for phone, box in sorted(zip(scene.phones, layout.phones, strict=True), key=lambda one: one[0].active):
        op, crowd = phone.op, scene.crowded and phone.active
        waits = op is not None and not op.outcome
        color = PHONE if waits or (phone.active and not (op and phone.earlier)) else FAINT
        click = f"customer {phone.name}" if phone.name in (ANN, BEN) and not crowd else ""
        frame(canvas, box, PHONE if phone.is_chosen else color, HEAVY if phone.is_chosen else ROUND, click)
        name = f"▶ {phone.name}" if phone.is_chosen else phone.name
        name = "Many clients" if crowd else name
        x = canvas.put(box.x + 2, box.y, fit(f" {name} ", box.width - 4), PHONE, bold=True, click=click)
        key = "" if crowd else f"{printable(scene.key if op is None else op.key)} "
        canvas.put(x, box.y, fit(key, box.right - x - 2), DIM)
        inside = canvas.part(box.x + 2, box.y + (2 if layout.roomy else 1), box.width - 3, box.height - 2)
        if crowd:
            inside.put(0, 0, "read and write", TEXT)
        elif op is not None:
            earlier = phone.earlier and scene.op is not op and not waits
            write(inside, 0, 0, request(op, inside.width, DIM if earlier else TEXT), click)
            write(inside, 0, 2 if layout.roomy else 1, result(op, inside.width, earlier=earlier), click)
        is_talking = op is not None and (waits or phone.server is None or (phone.active and scene.busy))
        if op is not None and is_talking and not crowd:
            ways[op.op] = _line(canvas, box, layout, op.via, phone, color)
        elif phone.server is not None and not crowd:
            _line(canvas, box, layout, phone.server, phone, PHONE if phone.is_chosen else DIM)
        if phone.server is not None and not crowd:
            at = f" at {op.via if op is not None and is_talking else phone.server} "
            canvas.put(box.right - len(at) - 5, box.below - 1, at, TEXT, click=f"connect {phone.name}")
    return ways


def request(op: TracedOperation, width: int, color: str) -> Line:
    """Return what the client writes or reads. If it's tight, the verb goes."""
    doing, done = VERBS.get(op.kind, ("", ""))
    verb = done if op.outcome == "ok" else doing
    if op.kind == "get" and op.outcome == "ok" and not op.values:
        return [Span(verb, color), Span("nothing", BAD, bold=True)]
    values = op.values if op.value is None else (op.value,)
    only_if = f" if {briefly(op.write.only_if[0], 8)}" if op.write and op.write.only_if else ""
    room = width - len(only_if) - 1
    if len(values) > 1 or (values and len(verb) + len(values[0]) > room):
        verb = ""
    return [Span(verb, color), *in_a_row(values, room - len(verb)), Span(only_if, TEXT)]


def result(op: TracedOperation, width: int, *, earlier: bool = False) -> Line:
    """Return what the client heard, and the true time, not that of the slow motion."""
    if not op.outcome:
        return [Span("waiting")]
    took = duration(op.took_ms)
    if mark := read_mark(op):
        text, color, when = (
            f"{mark.sign} {mark.words}",
            mark.color,
            f" in {took}" if op.is_right else f", {took}",
        )
        if op.anomaly is not None and not earlier and not is_undecided(op.anomaly):
            notes = (", allowed",) if op.anomaly.excuse else (", promise broken", ", a bug")
            return [Span(text, color, bold=True), Span(first_that_fits(width - len(text), *notes), TEXT)]
    elif op.outcome == "ok":
        text, color, when = DONE.get(op.kind, "✓ ok"), GOOD, f" in {took}"
    else:  # a read changes nothing, so it's never "not sure"
        (text, color), when = ("✗ error", BAD) if op.kind == "get" else NOT_DONE[op.outcome], f" after {took}"
    if earlier:
        return [Span(text), Span(first_that_fits(width - len(text), " earlier"))]
    return [Span(text, color, bold=True), Span(first_that_fits(width - len(text), when, f", {took}"))]


def _line(
    canvas: Canvas, box: Box, layout: Layout, via: NodeId, phone: ShownPhone, color: str
) -> list[Point]:
    """Draw the line to the server that the client talks to. Return its cells."""
    card = layout.cards.get(via)
    if card is None:
        return []
    end = card.x + min(3, card.width // 2)
    begin = end
    if not box.x < end < box.right - 1:
        begin = box.x + 3 if end < box.middle else box.right - 4
    turn = card.y - 2
    if layout.roomy:  # two lines get a row each
        turn -= 2 if phone.active else 1
    way = [(begin, y) for y in range(box.below, turn)]
    way += [(x, turn) for x in range(begin, end, 1 if end > begin else -1)]
    way += [(end, y) for y in range(turn, card.y)]
    for x, y in way:
        canvas.put(x, y, "┄" if y == turn and begin != end else "┆", color)
    if begin != end:
        canvas.put(begin, turn, "╯" if end < begin else "╰", color)
        canvas.put(end, turn, "╭" if end < begin else "╮", color)
    canvas.put(begin, box.below - 1, "┬", color)
    canvas.put(end, card.y, "┴", color)
    return way


def draw_count(labels: Labels, scene: Scene, layout: Layout) -> None:
    """Draw the answers so far above the server that counts them."""
    count, op = scene.count, scene.op
    if count is None or count.at not in layout.cards:
        return
    box, got = layout.cards[count.at], len(count.got)
    too_few = BAD if op is not None and op.outcome else TEXT
    color = too_few if got < count.needs else GOOD if count.needs or got == count.of else TEXT
    marks = f" {' '.join('✓' * got + '○' * (count.of - got))} " if count.of <= DRAWN_MAX else ""
    line = [Span(f"{marks} {got} of {count.of} {count.what} ", BACKGROUND, color, True)]
    if op is not None and (op.kind, op.outcome) == ("get", "ok") and scene.stage.quorum and got > count.needs:
        line.append(Span(f" ({names(count.got[: count.needs])} counted)"))  # a later one may know more
    elif count.needs:
        line.append(Span(f" ({count.needs} needed)"))
    end = layout.inset.x if layout.inset.below > box.y else labels.canvas.width  # the ring may stand there
    x = max(0, min(box.x + min(3, box.width // 2) + 2, end - 1 - length(line)))
    labels.write([(x, box.y - (2 if layout.zones else 1), line)])
