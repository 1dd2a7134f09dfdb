"""Lay out a counterexample as text, with its story and as many of its lines as fit. It needs only ASCII."""

from __future__ import annotations

import shutil
from collections.abc import Sequence

from kvlab.explain.counterexample import Counterexample
from kvlab.explain.text.call_rows import call_rows
from kvlab.explain.text.event_rows import event_rows, story_rows
from kvlab.explain.text.load_rows import load_rows
from kvlab.explain.text.rows import BLANK, COLUMNS, Role, Row, wrapped_to
from kvlab.text.cells import columns_of
from kvlab.text.wrapping import WIDTH_MAX, with_command
from kvlab.world.print_capture import Prints

ROWS = 40
"""The most rows of a report that goes to no terminal."""
COLUMNS_MIN, ROWS_MIN = 30, 12
"""A smaller terminal has to scroll."""
PRINTS_SHOWN = 20
CODE_ROWS_WANTED = 10
"""A story gets denser to leave so many rows for the code, or half of them."""
HEADLINE_ROWS, SENTENCE_ROWS = 4, 2
"""The most rows for the headline, and for any other sentence."""
TO_PLAY, TO_SEE_MORE = "Step through this run:", "To see more, add --all."


def report_size() -> tuple[int, int]:
    """Return the columns and rows that COLUMNS and LINES give, or the terminal. Its prompt takes a row."""
    columns, lines = shutil.get_terminal_size((COLUMNS, ROWS + 1))
    return max(columns, COLUMNS_MIN), max(lines - 1, ROWS_MIN)


def report_text(found: Counterexample, columns: int, rows: int | None, command: str, title: str = "") -> str:
    """Return the prints, and then a report of at most so many rows that ends with this command."""
    prints = print_rows(found.printed, columns, None if rows is None else PRINTS_SHOWN, TO_SEE_MORE)
    end = with_command(TO_PLAY, command, columns).splitlines() if command else []
    wraps = sum((columns_of(line) - 1) // columns for line in end if line)  # the terminal breaks a long path
    top = [Row(line) for line in title.splitlines()]
    report = top + report_rows(found, columns, None if rows is None else rows - len(top) - len(end) - wraps)
    return "\n".join([*(row.text for row in (*prints, *([BLANK] if prints else []), *report)), *end])


def report_rows(
    found: Counterexample,
    columns: int = COLUMNS,
    rows: int | None = ROWS,
    *,
    figure: Sequence[Row] = (),
) -> list[Row]:
    """Return what went wrong, the rule, and how it came about.

    `rows` is None if there is no limit. Then all events follow.
    """
    top = opening_rows(found, columns, is_whole=rows is None)
    top += [BLANK, *figure] if figure else []
    timeline = timeline_rows(found, columns, None if rows is None else rows - len(top))
    has_a_gap = timeline and (rows is None or len(top) + len(timeline) < rows)
    report = [*top, *([BLANK] if has_a_gap else []), *timeline][:rows]
    if rows is None and found.steps:
        report += [BLANK, Row("Step by step:", Role.CALL), *event_rows(found.steps, columns)]
    return report


def opening_rows(found: Counterexample, columns: int, *, is_whole: bool = False) -> list[Row]:
    def sentence(text: str, rows: int, role: Role = Role.PLAIN) -> list[Row]:
        most = None if is_whole else max(rows, rows * COLUMNS // columns)
        return [Row(line, role) for line in wrapped_to(text, min(columns, WIDTH_MAX), most)]

    rule = f"Rule: {found.rule}" if found.rule else found.check and f"Check: {found.check}"
    top = sentence(found.headline, HEADLINE_ROWS, Role.HEADLINE) + sentence(rule, SENTENCE_ROWS)
    for note in found.notes:
        top += sentence(note.text, SENTENCE_ROWS, Role.NOTE)
    return top + sentence(str(found.no_steps or ""), SENTENCE_ROWS)


def timeline_rows(found: Counterexample, columns: int, rows: int | None) -> list[Row]:
    """Return the story, and then the calls that still fit, or else the chart of its load."""
    story = [
        *map(Row, wrapped_to(found.story, min(columns, WIDTH_MAX), None if rows is None else SENTENCE_ROWS))
    ]
    if found.load is not None:
        chart = load_rows(found.load, columns, None if rows is None else rows - len(story) - 1)
        return [*story, *([BLANK] if chart else []), *chart][:rows]
    if rows is None:
        story += event_rows(found.events, columns)
    else:
        for_code = min(len(call_rows(found.calls, columns, rows)), max(CODE_ROWS_WANTED, rows // 2))
        story += story_rows(found.events, columns, rows - len(story), for_code + 1 if for_code else 0)
    code = call_rows(found.calls, columns, None if rows is None else rows - len(story) - 1)
    return [*story, *([BLANK] if story and code else []), *code][:rows]


def print_rows(prints: Prints, columns: int, most: int | None, to_see_all: str) -> list[Row]:
    """Return the last prints, whole. `to_see_all` ends the sentence about the others."""
    shown = prints.lines if most is None else prints.lines[-most:]
    if not shown:
        return []
    count = len(prints.lines) + prints.dropped
    title = "Your code printed:"
    if len(shown) < count or prints.uncounted:
        more = f" {to_see_all}" if len(shown) < len(prints.lines) and to_see_all else ""
        number = f"{'more than ' if prints.uncounted else ''}{count:,}"
        title = f"Your code printed {number} lines. These are the last {len(shown):,}.{more}"
    rows = [Row(line, Role.CALL) for line in wrapped_to(title, columns, None)]
    for one in shown:
        place = f"{one.node}, line {one.line}" if one.line else one.node
        rows.append(Row(f"{one.at_ms:6.0f} ms  {place}: {one.text}"))
    return rows
