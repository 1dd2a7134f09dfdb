"""Show the verdict of a save in the debugger, and say what has become of that save."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import TypeAlias

from kvlab.course.mydb.milestone_text import regression, shows_task
from kvlab.course.verdict import Check, Verdict
from kvlab.debugger.recorded_run import check_to_play
from kvlab.errors import KvlabError
from kvlab.lab.game.debugger.recheck import News
from kvlab.usercode.load_file import Saves

Load: TypeAlias = Callable[[Check], None]
"""Makes the debugger show a check's run. It may raise KvlabError."""
VerdictOf: TypeAlias = Callable[[object], Verdict | None]
"""Returns the verdict on the file with this `file_state`, or None so far. It may raise KvlabError."""


class VerdictFollower:
    """For a debugger on top of a page that checks each save itself. It has `poll`, like `Recheck`."""

    def __init__(self, piece: Path, verdict_of: VerdictOf, load: Load, failed: Check | None) -> None:
        """Make it before you read the file. `failed` is the check that the debugger opens on."""
        self._name, self._verdict_of, self._load, self._failed = piece.name, verdict_of, load, failed
        self._saves = Saves(piece)
        self._saves.take()
        self._waits = False

    def poll(self) -> News | None:
        if self._saves.due():
            self._waits = self._saves.take() is not None
            return News.of_save(self._name) if self._waits else News.of_removal(self._name)
        if not self._waits or self._saves.new:
            return None
        try:
            verdict = self._verdict_of(self._saves.state)
        except KvlabError as error:
            self._waits = False
            return News.of_error(error)
        if verdict is None:
            return None
        failed_before, self._failed, self._waits = self._failed, verdict.first, False
        return show_verdict(verdict, failed_before, self._load, is_all=True)


def show_verdict(verdict: Verdict, failed_before: Check | None, load: Load, *, is_all: bool) -> News:
    """Load the verdict's run, if it has one. `is_all`: it's about all checks."""
    is_good = verdict.passed or (shows_task(verdict) and verdict.progress.reached > 0)
    news = News(_result(verdict, failed_before, is_all=is_all), "win" if is_good else "loss")
    if (check := check_to_play(verdict)) is None:
        return news
    try:
        load(check)
    except KvlabError as error:
        return news._replace(text=f"{news.text} {str(error).rstrip('.')}.")
    return news._replace(is_shown=True)


def _result(verdict: Verdict, failed_before: Check | None, *, is_all: bool) -> str:
    """If the debugger can show a failure, it says what went wrong. Otherwise this has to."""
    if verdict.passed:
        return (
            f"All {len(verdict.checks)} checks pass now." if is_all else "What you have checked passes now."
        )
    if verdict.problem is not None:
        return _sentence(f"{verdict.problem.place}: {verdict.problem.got}")
    if (check := verdict.first) is None or check.failure is None:
        return _sentence(verdict.accident or verdict.broken)
    text = _first_failure(verdict, check, failed_before)
    if check.has_a_run:
        return text
    found = check.failure.counterexample
    return f"{text} {found.headline if found else _sentence(check.failure.got)}"


def _first_failure(verdict: Verdict, check: Check, before: Check | None) -> str:
    is_the_same = before is not None and (before.name, before.milestone) == (check.name, check.milestone)
    verb = "still fails" if is_the_same else "fails"
    if verdict.progress.current is None:
        return f"After your save, the check {check.name} {verb}."
    if verdict.progress.has_regressed:
        return f"{regression(verdict)}: {verdict.progress.current.rule}"
    if shows_task(verdict) and verdict.progress.reached:
        return f"Milestone {verdict.progress.reached} passes. Next: {verdict.progress.current.rule}"
    return f"After your save, milestone {verdict.progress.reached + 1} {verb}."


def _sentence(text: str) -> str:
    return text.partition("\n")[0].rstrip(".") + "."
