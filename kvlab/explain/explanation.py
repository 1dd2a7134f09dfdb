"""Why one run has failed, for a terminal, the lab, the site and programs."""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import pairwise

import msgspec

from kvlab.explain.text.times import in_a_column
from kvlab.text.cells import beginning, columns_of, filled, padded, writable

COLUMNS, ROWS = 80, 34
"""The size of an explanation. With the lines around it, a failure fits into 40 rows."""

_TIME, _GAP, _CUT = 8, "  ", "..."
"""The fewest columns in front of a sentence, what separates two cells of a table, and what ends a cut one."""
_SPACE = re.compile(r"(?<![Ll]ine) | (?!\d)|[\n\r\t]")
"""Where a line may break: anywhere but inside "line 12"."""


class KeyMoment(msgspec.Struct, frozen=True):
    """One step of an explanation."""

    at_ms: float
    text: str
    node: str = ""
    """The node that acts. "" for a fault of the network."""
    lines: tuple[int, ...] = ()
    """The lines of the reader's file that the text cites, the main one first."""
    changed: tuple[str, ...] = ()
    """All variables of `node` that this step has changed. Those in the text come first."""
    rank: int = 0
    """Where there is too little room, the moments with the highest numbers go first."""
    others_without: str = ""
    """If it tells of restarts: what the explanation's `others` becomes when it has to go."""


class Explanation(msgspec.Struct, frozen=True):
    """The moments are in the order of time. The last one is the wrong answer, if there is one."""

    headline: str
    file: str
    moments: tuple[KeyMoment, ...]
    ending: tuple[tuple[str, ...], ...] = ()
    """A table of what the nodes have at the end, with its heading."""
    clients: dict[str, str] = {}
    """The name of each node's client, for all nodes."""
    legend: str = ""
    others: str = ""
    """The faults that no moment tells, in one sentence."""

    def lines(self, columns: int = COLUMNS, rows: int = ROWS, encoding: str = "utf-8") -> list[str]:
        """Lay it out. Leave out the least important moments until it fits."""
        page, moments = self, list(self.moments)
        while len(lines := page.laid_out(moments, columns, encoding)) > rows and len(moments) > 1:
            moments.remove(least := max(moments, key=lambda moment: moment.rank))
            page = msgspec.structs.replace(page, others=least.others_without or page.others)
        return lines

    def laid_out(self, moments: Sequence[KeyMoment], columns: int, encoding: str = "utf-8") -> list[str]:
        """Lay it out with these moments, however long that gets."""

        def wrapped(text: str, first: str, others: str) -> list[str]:
            return filled(_SPACE.split(writable(text, encoding)), columns, first, others)

        moments_ms = [0.0, *(moment.at_ms for moment in moments)]
        times = [f"{in_a_column(ms, above_ms)}{_GAP}" for above_ms, ms in pairwise(moments_ms)]
        margin = " " * max([_TIME, *map(len, times)])
        lines = [*wrapped(self.headline, "", ""), ""] if self.headline else []
        lines += wrapped(self.legend, f"ms{_GAP}".rjust(len(margin)), margin)
        for moment, time in zip(moments, times, strict=True):
            lines += wrapped(moment.text, time.rjust(len(margin)), margin + _GAP)
        lines += wrapped(self.others, margin, margin + _GAP)
        if self.ending:
            lines += [
                "",
                *_table([[writable(cell, encoding) for cell in row] for row in self.ending], columns),
            ]
        return lines

    def steps(self) -> list[dict[str, object]]:
        """Return the moments for `--json`."""
        fields = ("at_ms", "text", "node", "lines", "changed")
        return [{field: getattr(moment, field) for field in fields} for moment in self.moments]


def fits_whole(rows: Sequence[Sequence[str]]) -> bool:
    """Return whether a page has room for this table, without a cut cell."""
    return sum(_widths(rows)) + len(_GAP) * (len(rows[0]) - 1) <= COLUMNS


def _widths(rows: Sequence[Sequence[str]]) -> list[int]:
    return [max(map(columns_of, column)) for column in zip(*rows, strict=True)]


def _table(rows: Sequence[Sequence[str]], columns: int) -> list[str]:
    """Narrow the widest column until the table fits."""
    widths = _widths(rows)
    while sum(widths) + len(_GAP) * (len(widths) - 1) > columns and max(widths) > len(_CUT) + 1:
        widths[widths.index(max(widths))] -= 1

    def cell(text: str, width: int) -> str:
        return padded(text if columns_of(text) <= width else beginning(text, width - len(_CUT)) + _CUT, width)

    return [_GAP.join(map(cell, row, widths)).rstrip() for row in rows]
