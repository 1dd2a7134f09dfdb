"""Draw a measurement next to its goal, for a terminal. It's all ASCII, and needs no color."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from itertools import product, zip_longest

from kvlab.course.verdict import Measurement, RingKey
from kvlab.explain.text.violations import amount
from kvlab.text.wrapping import wrapped

INDENT = " " * 6
BAR_MAX = 40
RING_RADIUS = 4
"""In rows. A row is as high as two columns are wide."""
RING_COLUMNS = 4 * RING_RADIUS + 3
LEGEND_MIN = 24
"""With fewer columns next to the ring, its legend stands below it."""
MOVES = "*"


def measurement_lines(measurement: Measurement, columns: int) -> list[tuple[str, str]]:
    """Return (text, color) lines for a measurement: its value in words, a bar chart, and any hash ring."""
    words = wrapped(in_words(measurement), INDENT, columns=columns).splitlines()
    ring = ["", *ring_lines(measurement, columns)] if measurement.ring else []
    return [*((line, "") for line in words), *bar_lines(measurement, columns), *((line, "") for line in ring)]


def bar_lines(measurement: Measurement, columns: int) -> list[tuple[str, str]]:
    """Draw a measurement as an indented bar chart, and return its (text, color) lines."""
    return [(f"{INDENT}{line}".rstrip(), color) for line, color in _bars(measurement, columns - len(INDENT))]


def ring_lines(measurement: Measurement, columns: int) -> list[str]:
    """Draw the hash ring of a measurement with its legend, indented."""
    return [f"{INDENT}{line}".rstrip() for line in _ring_with_legend(measurement.ring, columns - len(INDENT))]


def in_words(measurement: Measurement) -> str:
    """Return two sentences that state a measurement and its goal."""
    what, unit = measurement.what, measurement.unit
    goal = f"The goal is at most {amount(measurement.goal, unit)}."
    return f"{what[:1].upper()}{what[1:]}: {amount(measurement.value, unit)}. {goal}"


def _bars(measurement: Measurement, columns: int) -> Iterator[tuple[str, str]]:
    """Yield a bar chart's (text, color) rows, with a | at the goal. A bar crosses it if its value does."""
    goal, unit = measurement.goal, measurement.unit
    bars = measurement.bars or (("yours", measurement.value),)
    ours = [measurement.ours] if measurement.ours else []
    rows = [*bars, ("goal", goal), *ours]
    labels = max(len(label) for label, _ in rows)
    amounts = max(len(amount(number, unit)) for _, number in rows)
    cells = max(1, min(BAR_MAX, columns - labels - amounts - len("    |#")))
    scale = cells / (max(number for _, number in rows) or 1)
    at_goal = math.ceil(round(goal * scale, 6))

    def bar_row(label: str, number: float, mark: str) -> str:
        """Return one row: the label, the number, and a bar drawn with the character `mark`."""
        length = math.ceil(round(number * scale, 6))
        beyond = max(1, length - at_goal) if number > goal else 0
        bar = f"{mark * min(length, at_goal):<{at_goal}}|{mark * beyond}"
        return f"{label:<{labels}}  {amount(number, unit):>{amounts}}  {bar}"

    for label, number in bars:
        yield bar_row(label, number, "#"), "red" if number > goal else "green"
    yield bar_row("goal", goal, "-"), ""
    for label, number in ours:
        yield bar_row(label, number, "="), ""


def _ring_with_legend(keys: Sequence[RingKey], columns: int) -> list[str]:
    """Return the lines of an ASCII hash ring that marks which keys move to another node, with a legend."""
    moved = sum(key.owner != key.new_owner for key in keys)
    sentences = (
        f"{moved} of {len(keys)} carts move.",
        "Here is a sample, in the order of their hashes.",
        f"{MOVES} is a cart that moves.",
        "2 is a cart that stays on n2.",
    )
    ring, room = _draw_ring(keys), columns - RING_COLUMNS - 3
    is_beside = room >= LEGEND_MIN
    legend = [
        line
        for text in sentences
        for line in wrapped(text, columns=room if is_beside else columns).splitlines()
    ]
    if not is_beside:
        return ring + legend
    return [
        f"{left:<{RING_COLUMNS}}   {right}"
        for left, right in zip_longest(ring, ["", "", *legend], fillvalue="")
    ]


def _draw_ring(keys: Sequence[RingKey]) -> list[str]:
    """Draw a sample of the keys as an ASCII circle, clockwise: * if a key moves, or else its node's digit."""
    rows, columns = range(-RING_RADIUS, RING_RADIUS + 1), range(-2 * RING_RADIUS - 1, 2 * RING_RADIUS + 2)
    cells = [(x, y) for x, y in product(columns, rows) if abs(math.hypot(x / 2, y) - RING_RADIUS) < 0.7]
    cells.sort(key=lambda cell: math.atan2(cell[0] / 2, -cell[1]) % math.tau)
    in_order = sorted(keys, key=lambda key: key.position)
    marks = {}
    for at, cell in enumerate(cells):
        key = in_order[at * len(keys) // len(cells)]
        marks[cell] = key.owner[-1] if key.owner == key.new_owner else MOVES
    return ["".join(marks.get((x, y), " ") for x in columns) for y in rows]
