"""Show on a terminal how far the checks of a design are. The verdict then takes that place."""

from __future__ import annotations

import contextlib
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from typing import TYPE_CHECKING

from kvlab.course.engine import status_text
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.milestone_text import task_lines
from kvlab.course.runner.child_process import Report, ignore
from kvlab.course.verdict import CheckStatus, Verdict
from kvlab.course.verdict_text import Line, colored
from kvlab.text.wrapping import width, wrapped

if TYPE_CHECKING:
    from rich.live import Live

DRAW_S = 0.1
"""The shortest time between two drawings, unless there is a verdict."""
TASK_S = 1.5
"""The time after which a running milestone shows its whole task. Before that, it would only flicker by."""

EarlyLines = Callable[[Verdict], list[Line]]


def is_shown(of: Exercise) -> bool:
    return of.is_design and sys.stderr.isatty()


@contextlib.contextmanager
def showing_progress(of: Exercise, early: EarlyLines | None = None, footer: str = "") -> Iterator[Report]:
    """`early` lays out a verdict whose failure has no trace yet."""
    if not is_shown(of):
        yield ignore
        return
    with contextlib.closing(_Display(of, early, footer)) as display:
        yield display.report


def status_lines(
    of: Exercise, status: CheckStatus, seconds: float, columns: int, *, with_task: bool = False
) -> Iterator[Line]:
    label = status_text.now_checking(status)
    yield f"Checking {of.piece} ...{status_text.elapsed(seconds)}", "bold"
    if not status.total:
        return
    so_far = status_text.progress_sentence(
        status, has_milestones=bool(of.milestones), is_chapter=not of.optional
    )
    yield from colored(wrapped(so_far, f"{status_text.progress_bar(status)} ", columns=columns))
    if with_task and status.milestone:
        yield from task_lines(of.milestone(status.milestone), label, columns)
    elif status.rule:
        yield from colored(wrapped(f"{label}: {status.rule}", columns=columns), "bold")
    if status.hotspot is not None:
        yield "", ""
        yield from colored(wrapped(status_text.about_hotspot(status.hotspot), columns=columns), "yellow")


class _Display:
    def __init__(self, of: Exercise, early: EarlyLines | None, footer: str) -> None:
        self._of, self._early, self._footer = of, early, footer
        self._began = self._milestone_began = time.monotonic()
        self._next_drawing, self._milestone, self._has_verdict = self._began, "", False
        self._lines: Sequence[Line] = ()
        self._live: Live | None = None

    def report(self, status: CheckStatus) -> None:
        now = time.monotonic()
        if status.milestone != self._milestone:
            self._milestone, self._milestone_began = status.milestone, now
        if self._has_verdict:
            return
        if status.verdict is not None and self._early is not None:
            self._has_verdict = True
            self._draw(self._early(status.verdict))
        elif now >= self._next_drawing:
            self._next_drawing, is_slow = now + DRAW_S, now - self._milestone_began > TASK_S
            lines = status_lines(self._of, status, now - self._began, width(), with_task=is_slow)
            self._draw([*lines, ("", ""), *colored(self._footer, "dim")])

    def _draw(self, lines: Sequence[Line]) -> None:
        from rich.console import Console  # a stored verdict doesn't wait for these imports
        from rich.live import Live
        from rich.text import Text

        if self._live is None:
            console = Console(file=sys.stderr)
            self._live = Live(console=console, auto_refresh=False, transient=True, redirect_stdout=False)
            self._live.start()
        if lines != self._lines:
            self._lines, rows = lines, self._live.console.height - 1
            self._live.update(Text("\n").join(Text(*line) for line in lines[-rows:]), refresh=True)

    def close(self) -> None:
        if self._live is not None:
            self._live.stop()
