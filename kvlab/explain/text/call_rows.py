"""Lay out the calls of a report, with as many of their lines as fit."""

from __future__ import annotations

import re
from collections.abc import Sequence
from enum import IntEnum

from msgspec.structs import replace

from kvlab.explain.counterexample import ShownCall, ShownLine
from kvlab.explain.text.rows import COLUMNS, CUT, Role, Row, fitted, time_text
from kvlab.text.cells import columns_of, filled, padded

CODE_ROWS, VALUE_ROWS = 4, 3
"""The most rows for one statement, and for its values."""
ARROW, _INDENT = "-> ", " " * 7
_BELOW = f"{_INDENT}  {ARROW}"
_WORD = re.compile(r"""(?:'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|: | = |\S)+""")
"""What stays in one row: Python allows no line break inside a string."""


class _Detail(IntEnum):
    """What a line can get rows for. The number says by how many ranks that comes after the line itself."""

    CODE = 0  # with its result
    STORED = 1
    OPERANDS = 3
    HELPER = 4
    UNCUT = 5


_Taken = set[tuple[ShownLine, _Detail]]


def call_rows(calls: Sequence[ShownCall], columns: int, rows: int | None) -> list[Row]:
    """Take each line and each detail that still fits, by its rank. `rows` is None if there is no limit."""
    calls = [call for call in calls if rows is None or not call.is_extra]
    parts = [(line, detail) for detail in _Detail for call in calls for line in call.lines]
    taken: _Taken = set()
    for part in sorted(parts, key=lambda part: part[0].rank + part[1]):
        if rows is None or len(_laid_out(calls, {*taken, part}, columns)) <= rows:
            taken.add(part)
    return _laid_out(calls, taken, columns)


def _laid_out(calls: Sequence[ShownCall], taken: _Taken, columns: int) -> list[Row]:
    rows: list[Row] = []
    block, function = None, ""
    helpers = {line.helper for line, detail in taken if detail is _Detail.HELPER and line.helper}
    for call in calls:
        lines = [line for line in call.lines if (line, _Detail.CODE) in taken]
        if lines and call.first_step != block:
            block, function = call.first_step, call.method
            if call.text:
                start = f"{time_text(call.at_ms)}  "
                is_uncut = all((line, _Detail.UNCUT) in taken for line in call.lines)
                rows += (Row(text, Role.CALL) for text in _text_rows(start, call.text, columns, is_uncut))
        for line in lines:
            if line.helper in helpers and (heading := _helper_rows(line.helper, columns)):
                helpers.remove(line.helper)
                rows, function = rows + heading, line.function
            label = f"(in {line.function})" if line.function != function else ""
            if (
                line.stored
                and (line, _Detail.STORED) in taken
                and (below := _helper_rows(line.stored, columns))
            ):
                helpers.discard(line.stored)
                rows += _line_rows(replace(line, values=()), label, columns, taken) + below
                function = line.stored[0].partition("(")[0]
            else:
                rows += _line_rows(line, label, columns, taken)
                function = line.function
    return rows


def _helper_rows(helper: tuple[str, ...], columns: int) -> list[Row]:
    """Return a helper's call and its result, whole or not at all."""
    called, result = map(_WORD.findall, helper)
    indent = " " * len(_BELOW)
    if any(columns_of(indent + word) > columns for word in called + result):
        return []
    texts = filled(called, columns, "in  ".rjust(len(_INDENT)), indent)
    if columns_of(beside := f"{texts[-1]}  {ARROW}{' '.join(result)}") <= columns:
        texts[-1] = beside
    else:
        texts += filled(result, columns, _BELOW, indent)
    return [Row(text, Role.CALL) for text in texts]


def _text_rows(start: str, text: str, columns: int, is_uncut: bool) -> list[str]:
    if is_uncut and columns_of(start + text) > columns:
        texts = filled(_WORD.findall(text), columns, start, " " * len(start))
        if len(texts) <= VALUE_ROWS:
            return texts
    return fitted(start, text, columns)


def _line_rows(line: ShownLine, label: str, columns: int, taken: _Taken) -> list[Row]:
    """The values stand next to the code if those that it needs fit there. Otherwise they stand below it.

    The label stands at the right edge if there is room for it, or else above the code.
    """
    code = _code_rows(line, columns)
    rows = [Row(text, Role.CODE) for text in code]
    beside, is_brief = f"{code[-1]}  {ARROW}", (line, _Detail.OPERANDS) not in taken
    needs = 0 if line.outcome and is_brief else line.needs
    needed = _annotation(line, 0, needs)
    label_room = columns_of(label) + len("  ") if label else 0
    if needed and columns_of(beside + needed) <= columns - label_room:
        rows[-1] = Row(
            beside + _annotation(line, columns - label_room - columns_of(beside), needs), Role.CODE
        )
    elif needed and (line.outcome or not is_brief or not line.values[0].is_operand):
        has_a_place = any(columns_of(text) + label_room <= columns for text in code)
        room = columns - columns_of(_BELOW)
        values = _annotation(line, room if has_a_place else room - label_room, line.needs)
        texts = _text_rows(_BELOW, values, columns, (line, _Detail.UNCUT) in taken)
        rows += (Row(text, Role.VALUES) for text in texts)
    for at, (text, role) in enumerate(rows):
        if label and columns_of(text) + label_room <= columns:
            rows[at] = Row(padded(text, min(columns, COLUMNS) - columns_of(label) - 2) + f"  {label}", role)
            return rows
    above = fitted(_INDENT, label, columns) if label else []
    return [*(Row(text, Role.CODE) for text in above), *rows]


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
