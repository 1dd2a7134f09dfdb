"""A design's siblings side by side, what each server has saved about the key, and the client's context."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.facts.design.versions import SavedCopy, SavedVersions
from kvlab.facts.large_cluster import is_large
from kvlab.lab.diagrams.fault_summary import faults_of
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable, shortened, wrapped
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, TEXT
from kvlab.lab.picture import clients
from kvlab.lab.picture.design_facts import DesignFacts
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import PHONE, Box, center, in_a_row, items_of, tint, write

WIDTH_MAX = 110
INDENT = 2
ROWS_OF_A_VALUE = (6, 4, 3, 2, 1)
"""How many rows a long Python value may take, the best first."""


def draw(canvas: Canvas, scene: Scene, facts: DesignFacts) -> None:
    """Draw the most detailed form that fits. If none does, say how many lines are left out."""
    if (versions := facts.versions) is None:
        return
    width, height = min(WIDTH_MAX, canvas.width - 2), canvas.height - 1
    center(canvas, Box(0, 0, *canvas.size), 0, [Span(fit(faults_of(scene), width), BAD, bold=True)])
    forms = [
        [*_request(versions, width, rows), *_copies(scene, versions, width, rows)] for rows in ROWS_OF_A_VALUE
    ]
    forms.append([line for line in forms[-1] if line])
    if canvas.theme.blocks and (large := _large_siblings(versions, width)):
        forms.insert(0, [*large, [], *forms[0]])
    lines = next((form for form in forms if len(form) <= height), forms[-1])
    if len(lines) > height:
        lines = [*lines[: height - 1], [Span(f"{len(lines) - height + 1} more lines need a larger window.")]]
    x = (canvas.width - max(map(length, lines), default=0)) // 2
    for y, line in enumerate(lines, start=1 + (height - len(lines)) // 2):
        write(canvas, x, y, line)


def _large_siblings(versions: SavedVersions, width: int) -> list[Line]:
    values = (versions.siblings and versions.siblings.values) or ()
    column = width // max(1, len(values))
    letters = [large_font.large_value(printable(value), column - 4) for value in values]
    if not values or not all(letters):
        return []
    colors = [tint(items_of(value)[-1]) for value in values]
    return [
        [Span(f"{rows[y]}    ", color) for rows, color in zip(letters, colors, strict=True)]
        for y in range(large_font.ROWS)
    ]


def _request(versions: SavedVersions, width: int, rows: int) -> Iterator[Line]:
    if (op := versions.op) is None:
        return
    who = Span(f"{printable(op.client.capitalize().encode(), 12) if op.client else 'Ann'} ", PHONE, bold=True)
    yield [who, *clients.request(op, width // 2, TEXT), Span(" "), *clients.result(op, width // 3)]
    if versions.sent is not None:
        yield from _python("sent the context", versions.sent, width, rows)
    if versions.returned is not None:
        yield from _python("got the context ", versions.returned, width, rows)
    yield []


def _copies(scene: Scene, versions: SavedVersions, width: int, rows: int) -> Iterator[Line]:
    for number, copy in enumerate(versions.copies):
        if number:
            yield []
        yield _head(scene, copy, width)
        for name, value in copy.rows:
            yield from _python(f"{name} =", value, width, rows)


def _head(scene: Scene, copy: SavedCopy, width: int) -> Line:
    dead = scene.in_state("down")
    line = [
        server_span(node, f"{node}✗ ", BAD) if node in dead else server_span(node, f"{node} ")
        for node in copy.nodes
    ]
    if is_large(copy.nodes):
        line = [Span(f"{len(copy.nodes)} servers ", TEXT, bold=True)]
    if copy.role == "no replica":
        line.append(Span("(no replica) ", DIM))
    if copy.values is None:
        return [*line, Span("store: ?", DIM)]
    siblings = Span(f" {len(copy.values)} siblings" if len(copy.values) > 1 else "", ACCENT, bold=True)
    line.append(Span("store: ", TEXT))
    values = in_a_row(copy.values, width - length([*line, siblings])) or [Span("nothing", TEXT)]
    return [*line, *values, siblings]


def _python(label: str, value: str, width: int, rows: int) -> Iterator[Line]:
    """Yield a value after its label, on at most this many rows."""
    label = fit(_safe(label), width // 2)
    start = INDENT + length([Span(label)]) + 1
    lines = shortened(wrapped(_safe(value), width - start), rows, width - start, "…")
    for number, text in enumerate(lines):
        before = " " * start if number else f"{' ' * INDENT}{label} "
        yield [Span(before, DIM), Span(fit(text, width - start), TEXT)]


def _safe(text: str) -> str:
    """A `__repr__` may return anything, and so may a recording."""
    return printable(text.encode(errors="backslashreplace"), len(text) * 4)
