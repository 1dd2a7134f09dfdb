"""The servers in the load tab: how busy each is, its queue, and the CPU and memory of a real process."""

from __future__ import annotations

import math
from collections.abc import Sequence

from kvlab.facts.bottleneck import FULL
from kvlab.facts.load import percent
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable, size_of
from kvlab.lab.drawing.spans import Line, Span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DEAD, DIM, FAINT, GOOD, TEXT, faded, node_color
from kvlab.lab.experiment.facts import LoadFacts, ServerBar
from kvlab.lab.picture.shapes import Box, frame
from kvlab.lab.tabs.load.plots import scale, spark
from kvlab.lab.tabs.load.titles import title

LOW = 0.25
"""The utilization below which a cell of the grid is only a dot."""
WARM = 0.75
"""The utilization from which a bar is yellow. A full one is red."""
FIGURES = 11
"""Columns for a server's utilization and queue."""
PROCESS = 12
"""Columns for its CPU and memory."""
BAR_MIN = 6
CELL_WITH_BAR, CELL_WITH_NUMBER = 10, 6
FULLEST_MAX = 8
"""Servers that get a bar below the grid."""
STATES = {"down": "✗", "paused": "‖", "starting": "·"}


def draw(canvas: Canvas, facts: LoadFacts) -> None:
    """Draw a row for each server. If they don't fit, draw a grid, and rows for the busiest ones."""
    frame(canvas, Box(0, 0, *canvas.size), FAINT)
    inside = canvas.part(2, 1, canvas.width - 4, canvas.height - 2)
    servers = facts.servers
    if len(servers) <= inside.height:
        y = _rows(canvas, 0, "servers", servers, facts)
    else:
        title(canvas, 0, *_grid_titles(facts, _cell_width(inside, len(servers))))
        y = 1 + _grid(inside, servers)
        room = min(FULLEST_MAX, canvas.height - y - 2)
        if room > 0 and facts.has_bars:
            busiest = sorted(servers, key=lambda one: (-min(one.busy or 0, FULL), -one.queued))
            y = _rows(canvas, y, "busiest", busiest[:room], facts)
    if facts.work and canvas.height - y - 2 >= 2:
        _work(canvas, y, facts)
    if ms := facts.setting.service_ms:
        click = "service_time" if facts.takes_clicks else ""
        key = Span("F " if click else "", ACCENT, bold=True, offer=click)
        wordings = (f"a model: each message takes {ms} ms", f"model: {ms} ms a message", f"model: {ms} ms")
        title(canvas, canvas.height - 1, *([key, Span(text, offer=click)] for text in wordings))
    elif not facts.setting.has_processes:
        title(
            canvas,
            canvas.height - 1,
            [Span("simulated nodes share one process")],
            [Span("simulated: no CPU")],
        )


def _edge(canvas: Canvas, y: int, name: str, columns: str = "") -> None:
    """Begin a section of the frame, with its name on the left and its columns on the right."""
    if y:
        canvas.put(0, y, f"├{'─' * (canvas.width - 2)}┤", FAINT)
    title(canvas.part(0, 0, canvas.width - len(columns)), y, [Span(name, TEXT, bold=True)])
    if columns:
        canvas.put(canvas.width - 2 - len(columns), y, f"{columns} ", DIM)


def _color(busy: float) -> str:
    return BAD if busy >= FULL else ACCENT if busy >= WARM else GOOD


def _bar(canvas: Canvas, x: int, y: int, width: int, share: float, color: str, click: str = "") -> None:
    filled = min(width, round(share * width))
    canvas.put(x, y, "■" * filled, color, click=click)
    empty, gray = ("■", faded(FAINT)) if canvas.theme.blocks else ("·", FAINT)
    canvas.put(x + filled, y, empty * (width - filled), gray, click=click)


def _rows(canvas: Canvas, top: int, name: str, servers: Sequence[ServerBar], facts: LoadFacts) -> int:
    """Draw a section with a row for each of these servers. Returns the row after it."""
    has_zones = facts.setting.zones > 1
    left = 3 + max((len(one.node) for one in servers), default=0) + (3 if has_zones else 0)
    room = canvas.width - 2 - left
    needed = (FIGURES if facts.has_bars else 0) + (BAR_MIN if facts.has_bars and facts.setting.demand else 0)
    with_process = facts.setting.has_processes and room >= needed + PROCESS
    room -= PROCESS if with_process else 0
    heads = f"{'busy':>5}{'queue':>6}" if facts.has_bars else ""
    _edge(canvas, top, name, heads + (f"{'CPU':>5}{'memory':>7}" if with_process else ""))
    for y, one in enumerate(servers, start=top + 1):
        click = one.click
        canvas.put(2, y, one.node, node_color(one.node, one.state), bold=True, click=click)
        if has_zones:
            canvas.put(left - 3, y, one.zone, DIM, click=click)
        if one.state != "up":
            canvas.put(left, y, f"{STATES[one.state]} {one.state}".ljust(room), DEAD, click=click)
            continue
        if one.busy is not None:
            color = _color(one.busy)
            _bar(canvas, left, y, room - FIGURES, one.busy, color, click)
            figures = f"{one.busy:>5.0%}{one.queued:>6,}"
            is_full = one.busy >= FULL
            canvas.put(
                left + room - FIGURES, y, figures, color if is_full else TEXT, bold=is_full, click=click
            )
        elif one.cpu:
            history = spark(one.cpu[-room:], scale(max(100.0, *one.cpu)))
            canvas.put(left, y, history.rjust(room), node_color(one.node), click=click)
        else:
            canvas.put(left, y, fit("no numbers yet" if with_process else "up", room), DIM, click=click)
        if with_process and one.cpu:
            canvas.put(left + room, y, f"{one.cpu[-1]:>4.0f}%{size_of(one.memory):>7}", DIM)
    return top + 1 + len(servers)


def _grid_titles(facts: LoadFacts, cell: int) -> list[Line]:
    name = Span(f"{len(facts.servers)} servers", TEXT, bold=True)
    if not facts.has_bars:
        return [[name]]
    count = sum((one.busy or 0) >= FULL for one in facts.servers)
    full = [Span("  ! ", BAD, bold=True), Span(f"{count} full")] if count else []
    busy = [Span("  · ", GOOD), Span(f"below {LOW:.0%}"), Span("  ■ ", GOOD), Span("busier")]
    return [[name, *(busy if cell < CELL_WITH_BAR else []), *full], [name, *full], [name]]


def _grid_rows(canvas: Canvas) -> int:
    return max(1, canvas.height * 2 // 3)


def _cell_width(canvas: Canvas, count: int) -> int:
    """Return the width of the largest cell with which all servers fit."""
    widths = (CELL_WITH_BAR, CELL_WITH_NUMBER, 2)
    return next((cell for cell in widths if (canvas.width + 1) // cell * _grid_rows(canvas) >= count), 1)


def _grid(canvas: Canvas, servers: Sequence[ServerBar]) -> int:
    """Draw a cell for each server, in order. Returns how many rows that took."""
    rows, cell = _grid_rows(canvas), _cell_width(canvas, len(servers))
    per_row = max(1, (canvas.width + (cell > 1)) // cell)
    if per_row // 10 * 10 * rows >= len(servers):  # then you can count to a server
        per_row = per_row // 10 * 10
    for i, one in enumerate(servers):
        x, y = i % per_row * cell, i // per_row
        click, color = one.click, _color(one.busy or 0)
        if cell >= CELL_WITH_NUMBER:
            x = canvas.put(x, y, f"{one.node[1:]:>3} ", DIM if one.state == "up" else DEAD, click=click)
        if one.state != "up":
            canvas.put(x, y, STATES[one.state], DEAD, bold=True, click=click)
        elif one.busy is None:
            canvas.put(x, y, "○", DIM, click=click)
        elif cell == CELL_WITH_BAR:
            _bar(canvas, x, y, 5, one.busy, color, click)
            canvas.put(x + 5, y, "!" if one.busy >= FULL else "", BAD, bold=True, click=click)
        elif one.busy >= FULL:
            canvas.put(x, y, "!", BACKGROUND, BAD, bold=True, click=click)
        else:
            canvas.put(x, y, "·" if one.busy < LOW else "■", color, click=click)
    return math.ceil(len(servers) / per_row)


def _work(canvas: Canvas, top: int, facts: LoadFacts) -> None:
    """Draw what the busiest server spends its time on."""
    _edge(canvas, top, f"{facts.busiest}'s work goes to")
    shown = [(printable(name.encode()), share) for name, share in facts.work[: canvas.height - top - 2]]
    names = min(max(len(name) for name, _ in shown), canvas.width - 9)
    for y, (name, share) in enumerate(shown, start=top + 1):
        canvas.put(2, y, fit(name, names))
        if (room := canvas.width - names - 10) >= 3:
            _bar(canvas, names + 3, y, room, share, DIM)
        canvas.put(canvas.width - 6, y, f"{percent(share):>4}", TEXT)
