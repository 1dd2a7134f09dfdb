"""Make wide output fit a narrow page, and keep its columns below each other."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

GAP = re.compile(r"(?<=\S)  +(?=\S)")
GAPS_MIN = 4
"""A line with so many gaps is a row of a table or a diagram."""
HEAD_INDENT = 12
"""So is a line with so many spaces before it."""


def fitted(lines: Sequence[str], width: int) -> Iterator[str]:
    """Yield the lines with narrower gaps, and each table in parts. A sentence may still be too long."""
    for is_table, run in groupby(lines, _is_row):
        rows = _squeezed(list(run), width, together=is_table)
        yield from _in_parts(rows, width) if is_table and len(rows) > 2 else rows


def _is_row(line: str) -> bool:
    return len(GAP.findall(line)) >= GAPS_MIN or line.count("|") > 2 or line.startswith(" " * HEAD_INDENT)


def _squeezed(lines: list[str], width: int, *, together: bool) -> list[str]:
    """Take spaces out of the gaps. `together`: only columns that all lines can spare."""
    while long := [line for line in lines if len(line) > width]:
        gaps = [
            {at for gap in GAP.finditer(line) for at in range(gap.start(), gap.end() - 2)} for line in long
        ]
        columns = set().union(*gaps)
        if together:
            columns = {at for at in range(width) if not any(line[at : at + 2].strip() for line in lines)}
        if not columns:
            break
        at = max(columns, key=lambda column: (sum(column in its for its in gaps), column))
        spare = 2 if together else 3
        lines = [line if line[at : at + spare].strip() else line[:at] + line[at + 1 :] for line in lines]
    return lines


def _in_parts(rows: list[str], width: int) -> Iterator[str]:
    """Cut a table between its columns, and put the parts below each other. Each has the first column."""
    free = [at for at in range(max(map(len, rows))) if not any(row[at : at + 1].strip() for row in rows)]
    names = next((at for at in free if at < width // 2 and any(row[:at].strip() for row in rows)), 0)
    if any(len(row) > width for row in rows):
        cut = max((at for at in free if names + width // 4 < at <= width), default=width)
        yield from (row[:cut].rstrip() for row in rows)
        yield ""
        yield from _in_parts([(row[:names].ljust(names) + row[cut:]).rstrip() for row in rows], width)
    else:
        yield from rows
