"""Measure: show the numbers of an experiment as a table, a plot in the terminal, and a CSV.

A chapter's measure.py has a function

    def measure(quick: bool, tell: Callable[[str], None]) -> Table

It runs the experiment, usually in the simulator, and puts the numbers of the theory or the paper next to the
measured ones. `quick`: take a second, for the tests. `tell`: report progress.
"""

from __future__ import annotations

import ast
import csv
import io
import re
import textwrap
from collections.abc import Callable, Iterator, Sequence
from typing import cast

import msgspec

from kvlab.course.pieces.loader import Chapter
from kvlab.text.wrapping import WIDTH_MAX, item, wrapped
from kvlab.usercode.load_file import execute

Cell = float | int | str
BAR_MAX = 60
"""The longest bar of a plot, in characters."""


class Table(msgspec.Struct, frozen=True, kw_only=True):
    """The results. `measured` and `theory` are the names of the two columns to compare."""

    title: str
    columns: tuple[str, ...]
    rows: tuple[tuple[Cell, ...], ...]
    measured: str
    theory: str
    unit: str = ""
    note: str = ""
    """What follows from the numbers, in a sentence or two, and why theory and measurement differ."""
    second: Table | None = None
    """A second table to show after this one, without a plot. For example, the paper's own numbers."""
    # The names of `note` and `second` in the first released version.
    said: str = ""
    beside: Table | None = None

    def __post_init__(self) -> None:
        msgspec.structs.force_setattr(self, "note", self.note or self.said)
        msgspec.structs.force_setattr(self, "second", self.second or self.beside)

    def values(self, column: str) -> list[float]:
        at = self.columns.index(column)
        return [float(row[at]) for row in self.rows]


def measured(chapter: Chapter, *, quick: bool = False, tell: Callable[[str], None]) -> Table:
    module = execute(chapter.file("measure.py"), f"measure_{chapter.number}", guarded=False)
    return cast("Callable[[bool, Callable[[str], None]], Table]", module.measure)(quick, tell)


def rounded(cell: Cell) -> str:
    """Format a number with three significant digits."""
    if not isinstance(cell, float):
        return str(cell)
    return f"{cell:.3g}" if abs(cell) < 1000 else f"{cell:.0f}"


def as_lines(table: Table, columns: int = WIDTH_MAX, *, plotted: bool = True) -> Iterator[str]:
    """Format the table and the plot for a terminal."""
    yield from _table(table, columns)
    if plotted:
        yield ""
        yield from plot(table, columns)
    if table.note:
        yield ""
        yield from wrapped(table.note, columns=columns).splitlines()
    if table.second is not None:
        yield ""
        yield from as_lines(table.second, columns, plotted=False)


def explained(chapter: Chapter, columns: int = WIDTH_MAX) -> Iterator[str]:
    """Say what the experiment does, and what its columns mean: the docstring of measure.py, wrapped again.

    You can read it while the experiment runs. Each column has four spaces, its name, more spaces, and what it
    means.
    """
    about = ast.get_docstring(ast.parse(chapter.file("measure.py").read_text(encoding="utf-8")))
    assert about is not None
    for block in about.split("\n\n"):
        for column in re.split(r"\n(?=    \S)", block):
            yield from item(column, columns).splitlines()
        yield ""


def _table(table: Table, columns: int) -> Iterator[str]:
    rows = [[rounded(cell) for cell in row] for row in table.rows]
    names = table.columns
    # Split the names of the columns into lines: as few as possible, but the table must fit.
    for lines in range(1, 1 + max(len(name.split()) for name in names)):
        cells = [*zip(*(_in_lines(name, lines) for name in names), strict=True), *rows]
        widths = [max(map(len, column)) for column in zip(*cells, strict=True)]
        if sum(2 + width for width in widths) <= columns:
            break
    yield from wrapped(table.title, columns=columns).splitlines()
    yield ""
    for row in cells:
        yield "  " + "  ".join(f"{cell:>{width}}" for cell, width in zip(row, widths, strict=True)).rstrip()


def _in_lines(name: str, lines: int) -> list[str]:
    """Split a name into at most this many lines, as narrow as possible, with empty lines above it."""
    for width in range(max(map(len, name.split())), len(name) + 1):
        head = textwrap.wrap(name, width)
        if len(head) <= lines:
            break
    return [""] * (lines - len(head)) + head


def plot(table: Table, columns: int = WIDTH_MAX) -> Iterator[str]:
    """Draw a bar per row for the measured number, and a mark for the theory."""
    found, expected = table.values(table.measured), table.values(table.theory)
    top = max([*found, *expected, 1e-12])
    labels = [rounded(row[0]) for row in table.rows]
    width = max(len(label) for label in [*labels, table.columns[0]])
    values = [rounded(value) for value in found]
    longest = min(BAR_MAX, columns - width - max(map(len, values)) - 6)
    unit = f" ({table.unit})" if table.unit else ""
    yield f"  {table.columns[0]:>{width}}  # {table.measured}, | {table.theory}{unit}"
    for label, value, said, theory in zip(labels, found, values, expected, strict=True):
        bar = list(f"{'#' * round(value / top * longest):<{longest + 1}}")
        bar[round(theory / top * longest)] = "|"
        yield f"  {label:>{width}}  {''.join(bar).rstrip()} {said}"


def as_csv(table: Table) -> str:
    text = io.StringIO()
    writer = csv.writer(text, lineterminator="\n")
    writer.writerows([table.columns, *cast("Sequence[Sequence[object]]", table.rows)])
    return text.getvalue()
