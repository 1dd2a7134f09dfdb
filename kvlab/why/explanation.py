"""Explanation: why one run has failed, for a terminal, the lab, the site and programs."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Sequence

import msgspec

COLUMNS, ROWS = 80, 34
"""The size of an explanation. With the lines around it, a failure fits into 40 rows."""

Held = dict[str, dict[str, str]]
"""By node, the value of each variable: {"n2": {"disk['vote']": "'n1'", "self.role": "'follower'"}}."""


class Moment(msgspec.Struct, frozen=True):
    """One step of an explanation."""

    at_ms: float
    text: str
    node: str = ""
    """The node that acts. "" for a fault of the network."""
    lines: tuple[int, ...] = ()
    """The lines of the reader's file that the text cites, the main one first."""
    changed: tuple[str, ...] = ()
    """The variables of `node` that this step has changed."""
    held: Held = {}
    """What all nodes have right after it. A dead node has only its `store` and `disk`."""
    rank: int = 0
    """Where there is too little room, the moments with the highest numbers go first."""


class Explanation(msgspec.Struct, frozen=True):
    """The moments are in the order of time. The last one is the wrong answer, if there is one."""

    headline: str
    file: str
    moments: tuple[Moment, ...]
    ending: tuple[tuple[str, ...], ...] = ()
    """A table of what the nodes have at the end, with its heading."""
    clients: dict[str, str] = {}
    """The name of each node's client, for all nodes."""
    legend: str = ""
    others: str = ""
    """The faults that no moment tells, in one sentence."""

    def lines(self, columns: int = COLUMNS, rows: int = ROWS) -> list[str]:
        """Lay it out. Leave out the least important moments until it fits."""
        moments = list(self.moments)
        while len(lines := self._page(moments, columns)) > rows and len(moments) > 1:
            moments.remove(max(moments, key=lambda moment: moment.rank))
        return lines

    def steps(self) -> list[dict[str, object]]:
        """Return the moments for `--json`."""
        fields = ("at_ms", "text", "node", "lines", "changed")
        return [{field: getattr(moment, field) for field in fields} for moment in self.moments]

    def _page(self, moments: Sequence[Moment], columns: int) -> list[str]:
        lines = [*_wrapped(self.headline, "", "", columns), ""]
        lines += _wrapped(self.legend, "    ms  ", " " * 8, columns)
        for moment in moments:
            lines += _wrapped(moment.text, f"{moment.at_ms:6.0f}  ", " " * 10, columns)
        lines += _wrapped(self.others, " " * 8, " " * 10, columns)
        return [*lines, "", *_table(self.ending, columns)] if self.ending else lines


def _wrapped(text: str, first: str, others: str, columns: int) -> list[str]:
    joined = re.sub(r"([Ll]ine) (\d)", "\\1\0\\2", text)  # never break these apart
    lines = textwrap.wrap(
        joined, columns, initial_indent=first, subsequent_indent=others, break_on_hyphens=False
    )
    return [line.replace("\0", " ") for line in lines]


def _table(rows: Sequence[Sequence[str]], columns: int) -> list[str]:
    """Narrow the widest column until the table fits."""
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    while sum(widths) + 2 * (len(widths) - 1) > columns and max(widths) > 4:
        widths[widths.index(max(widths))] -= 1

    def cell(text: str, width: int) -> str:
        return text.ljust(width) if len(text) <= width else f"{text[: width - 3]}..."

    return ["  ".join(map(cell, row, widths)).rstrip() for row in rows]
