"""The card of a server that is alone: all its keys, what expired or was evicted, and its memory."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.facts.server_status import Server
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.format_values import counted, fit, printable, size_of
from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, FAINT, TEXT
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Ranked, briefly, chips, duration, items_of, ranked_text, tint

SUMMARY_ROWS = 3
"""Rows below the keys: how many are hidden, an empty one, and the memory."""
COLUMNS_MIN = 38


def headline(server: Server, scene: Scene, width: int) -> Iterator[Ranked]:
    """Yield the key of the last request, and in large letters its value, or what has become of it."""
    if server.values:
        text, color = printable(server.values[0]), tint(items_of(server.values[0])[-1])
    else:
        whys = [gone.why for gone in scene.gone_from(server) if gone.key == scene.key]
        text, color = whys[-1] if whys else "nothing", BAD
    if (server.values or server.known) and any(phone.op for phone in scene.phones):
        yield 0, [Span(printable(scene.key, width), TEXT, bold=True)]
        yield from (
            (0, [Span(row, color)]) for row in large_font.large_value(text, width) or (fit(text, width),)
        )


def rows_for(server: Server, scene: Scene) -> int:
    """Return how many rows would show everything."""
    return len(server.items) + len(scene.gone_from(server)) + SUMMARY_ROWS


def lines_of(server: Server, scene: Scene, width: int, rows: int) -> Iterator[Ranked]:
    """Yield the newest keys that fit into these rows, and the summary."""
    budget, gone_here = scene.config.memory_bytes, scene.gone_from(server)
    items = server.items[-max(1, rows - len(gone_here) - SUMMARY_ROWS) :]
    key_width, value_width = min(10, width // 3), min(14, width // 2 - 4)
    rest = width - key_width - value_width - 4

    def row(key: bytes, value: Line, remark: Span) -> Line:
        name = Span(f" {printable(key, key_width):<{key_width}} ", TEXT if key == scene.key else DIM)
        gap = Span(" " * (value_width - length(value) + 1))
        return [name, *value, gap, remark._replace(text=f"{remark.text[:rest]:<{rest}} ")]

    for key, value in items:
        lives = f"lives {duration(scene.lives_ms[key])}" if key in scene.lives_ms else ""
        yield 0, row(key, chips(value, value_width)[0], Span(lives, ACCENT))
    for gone in gone_here:
        was = Span(f" {briefly(gone.value, value_width - 1)}", FAINT)
        why = "evicted: no room" if gone.why == "evicted" and rest > 15 else gone.why
        yield 1, row(gone.key, [was], Span(why, BAD, bold=True))
    hidden = server.node.keys - len(items)
    if hidden > 0:
        yield from ranked_text(2, width, DIM, f"and {counted(hidden, 'more key')}")
    elif not items and server.state != "starting":
        yield from ranked_text(0, width, DIM, "empty")
    if budget:
        yield 3, []
        yield 1, _memory(server.node.bytes, budget)


def _memory(used: int, budget: int) -> Line:
    full = round(10 * min(1.0, used / budget))
    bar = Span("█" * full, ACCENT), Span("░" * (10 - full), FAINT)
    return [Span("memory "), *bar, Span(f" {size_of(used)} of {size_of(budget)}")]
