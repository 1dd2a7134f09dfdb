"""Lay out the calls of a report, with as many of their lines as fit."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.explain.counterexample import ShownCall, ShownLine
from kvlab.explain.text.rows import COLUMNS, CUT, Role, Row, fitted, time_text
from kvlab.text.cells import columns_of, filled, padded

TURN_MS = 20
CODE_ROWS = 4
"""The most rows for one statement."""
BRIEF_FROM = 4
"""From this rank on, an outcome such as False may stand without its operands, if that saves a row."""
ARROW, _INDENT = "-> ", " " * 7


def call_rows(calls: Sequence[ShownCall], columns: int, rows: int | None) -> list[Row]:
    """Take each line that still fits, by its rank. `rows` is None if there is no limit."""
    taken: set[ShownLine] = set()
    for line in sorted((line for call in calls for line in call.lines), key=lambda line: line.rank):
        if rows is None or len(_laid_out(calls, {*taken, line}, columns)) <= rows:
            taken.add(line)
    return _laid_out(calls, taken, columns)


def _laid_out(calls: Sequence[ShownCall], taken: set[ShownLine], columns: int) -> list[Row]:
    rows: list[Row] = []
    above, function = None, ""
    for call in (call for call in calls if not taken.isdisjoint(call.lines)):
        goes_on, above = above is not None and _is_the_same_call(above, call), call
        if call.text and not goes_on:
            rows += (
                Row(text, Role.CALL) for text in fitted(f"{time_text(call.at_ms)}  ", call.text, columns)
            )
        function = function if goes_on else call.method
        for line in (line for line in call.lines if line in taken):
            rows += _line_rows(line, f"(in {line.function})" if line.function != function else "", columns)
            function = line.function
    return rows


def _is_the_same_call(one: ShownCall, other: ShownCall) -> bool:
    """The tasks that one turn of a background loop starts count as a part of it."""
    is_the_same_turn = one.is_background and one.text == other.text and other.at_ms - one.at_ms < TURN_MS
    return is_the_same_turn or one.first_step == other.first_step


def _line_rows(line: ShownLine, label: str, columns: int) -> list[Row]:
    """The values stand next to the code if those that it needs fit there. Otherwise they stand below it.

    The label stands at the right edge, where there is room for it.
    """
    code = _code_rows(line, columns)
    rows = [Row(text, Role.CODE) for text in code]
    beside, below = f"{code[-1]}  {ARROW}", f"{_INDENT}  {ARROW}"
    needs = 0 if line.outcome and line.rank >= BRIEF_FROM else line.needs
    needed = _annotation(line, 0, needs)
    label_room = columns_of(label) + len("  ") if label else 0
    if needed and columns_of(beside + needed) <= columns - label_room:
        rows[-1] = Row(
            beside + _annotation(line, columns - label_room - columns_of(beside), needs), Role.CODE
        )
    elif needed:
        has_a_place = any(columns_of(text) + label_room <= columns for text in code)
        room = columns - columns_of(below)
        values = _annotation(line, room if has_a_place else room - label_room, line.needs)
        rows += (Row(text, Role.VALUES) for text in fitted(below, values, columns))
    for at, (text, role) in enumerate(rows):
        if label and columns_of(text) + label_room <= columns:
            rows[at] = Row(padded(text, min(columns, COLUMNS) - columns_of(label) - 2) + f"  {label}", role)
            break
    return rows


def _code_rows(line: ShownLine, columns: int) -> list[str]:
    rows: list[str] = []
    for number, text in enumerate(line.code, line.number):
        start = f"{number:>{len(_INDENT) - 2}}  "
        fits = columns_of(start + text) <= columns
        rows += [start + text] if fits else filled(text.split(" "), columns, start, _INDENT + "    ")
    return rows if len(rows) <= CODE_ROWS else [*rows[: CODE_ROWS - 1], _INDENT + CUT]


def _annotation(line: ShownLine, room: int, at_least: int) -> str:
    """Return the outcome and the first values, and each further value that fits into the room."""
    text, has_an_operand = line.outcome, False
    for count, value in enumerate(line.values):
        part = f"{value.name} = {value.text}" if value.name else value.text
        if value.is_operand and not has_an_operand:
            part = f"with {part}" if text else f"uses {part}"
        longer = f"{text}{', ' if value.name else ': '}{part}" if text else part
        if count < at_least or columns_of(longer) <= room:
            text, has_an_operand = longer, has_an_operand or value.is_operand
    return text
