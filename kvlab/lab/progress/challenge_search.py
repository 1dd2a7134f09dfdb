"""Run the open challenge for a terminal or the book, and put its progress and its result into words."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

from kvlab.course.digests import digest
from kvlab.course.exercise_interface import Exercise
from kvlab.course.finale.fewest_servers import DAY_SERVED_PERCENT, OURS, SERVERS_MIN
from kvlab.course.runner.child_process import SEARCH_STOPPED, GraderProcess, challenge_in_a_process
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Challenge, CheckStatus, DayAttempt, Verdict
from kvlab.course.verdict_text import Line, colored
from kvlab.text.textfile import read_text
from kvlab.text.wrapping import wrapped

TITLE = "How few servers can you do it with?"
BAR = 12
ROW = "{:<15}{:>7}{:>9}{:>22}"


class ChallengeSearch:
    """The search on a file that has passed, in a process of its own. Any thread may `stop` it."""

    def __init__(self, of: Exercise, passed: Verdict) -> None:
        self._of, self._passed, self._process = of, passed, GraderProcess()
        self.attempt: DayAttempt | None = None  # the latest one
        self.result: Challenge | None = None  # once it has ended

    def run(self, on_progress: Callable[[], None] = lambda: None) -> None:
        """Wait for the result. Another thread calls `on_progress` very often. Ctrl-C ends the process too."""

        def report(status: CheckStatus) -> None:
            self.attempt = status.attempt
            on_progress()

        try:
            self.result = challenge_in_a_process(
                self._of, self._passed, CheckOptions(), self._process, report
            )
        except KeyboardInterrupt:
            self.result = Challenge(problem=SEARCH_STOPPED)
            raise

    def stop(self) -> None:
        if self.result is None:  # afterward, its process ID may be that of another program
            self._process.kill()

    def lines(self, columns: int) -> Iterator[Line]:
        """Yield how far the search is, or its result next to ours."""
        if self.result is None:
            yield from progress_lines(self.attempt, columns)
            return
        yield from result_lines(self.result, self.attempt, columns)
        if self.result.through and self._has_changed():
            yield from _paragraph(
                "You have changed your file since. This is about the old one.", columns, "yellow"
            )

    def _has_changed(self) -> bool:
        try:
            return digest(read_text(Path(self._passed.piece))) != self._passed.checks[0].digest
        except OSError:
            return True


def progress_lines(attempt: DayAttempt | None, columns: int) -> list[Line]:
    if attempt is None:
        return [("The search begins ...", "bold")]
    bar = "#" * int(BAR * attempt.share_done)
    trying = f"[{bar:.<{BAR}}] Trying {attempt.servers} servers: {attempt.period}"
    return _paragraph(trying, columns, "bold") + _paragraph(_too_few(attempt), columns)


def result_lines(result: Challenge, latest: DayAttempt | None, columns: int) -> Iterator[Line]:
    """Yield the table, and where one server less has failed. `latest` is how far a stopped search got."""
    yield ROW.format("", "servers", "p99", "messages per request"), "dim"
    yield _row("your file", result.through), "bold"
    yield from ((_row(name, ours), "") for name, ours in OURS.items())
    yield "", ""
    if result.through is None:
        how_far = (
            f" It was trying {latest.servers} servers. {_too_few(latest)}"
            if latest and result.problem
            else ""
        )
        words = f"Your file has no result: {result.why_no_number.rstrip('.')}.{how_far}"
        yield from _paragraph(words.strip(), columns, "yellow")
    elif (failed := result.last_failed) is None:
        yield from _paragraph(f"kvlab tries no fewer than {SERVERS_MIN} servers.", columns)
    else:
        why = f"over {100 - DAY_SERVED_PERCENT}% of the day's customers got no ok. {failed.losses}"
        if failed.problem:
            why = f'the day ended during "{failed.period}". {failed.problem}'
        yield from _paragraph(f"With {failed.servers} servers, {why}", columns)


def _row(name: str, through: DayAttempt | None) -> str:
    if through is None:
        return ROW.format(name, "-", "-", "-")
    return ROW.format(
        name, through.servers, f"{through.p99_ms:.0f} ms", f"{through.messages_per_request:.1f}"
    )


def _too_few(attempt: DayAttempt | None) -> str:
    """The search begins with the smallest cluster, so all before this one have failed."""
    if attempt is None or attempt.servers == SERVERS_MIN:
        return ""
    sizes = f"{SERVERS_MIN} to {attempt.servers - 1}" if attempt.servers > SERVERS_MIN + 1 else SERVERS_MIN
    return f"{sizes} servers are too few."


def _paragraph(text: str, columns: int, color: str = "") -> list[Line]:
    return colored(wrapped(text, columns=columns), color)
