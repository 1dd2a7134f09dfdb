"""Run an exercise's checks for the debugger, and say what has become of a save."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import Path

from kvlab.course.exercise_interface import ProjectExercise
from kvlab.course.mydb.starting_file import earlier_text
from kvlab.course.runner.child_process import GraderProcess, check_piece
from kvlab.course.verdict import Check, PieceVerdict
from kvlab.course.workspace import Workspace
from kvlab.errors import KvlabError, UserError
from kvlab.game.own_code.recorded_run import check_to_play
from kvlab.lab.game.debugger.recheck import News, Recheck


class PieceChecker:
    """Checks the file of a verdict again, with the same seed. `verdict` is always the latest one."""

    def __init__(
        self, of: ProjectExercise, mine: Workspace | None, verdict: PieceVerdict, only: Sequence[str]
    ) -> None:
        self._of, self._mine, self._only, self.verdict = of, mine, only, verdict
        self._process: GraderProcess | None = None

    def recheck(self, load: Callable[[Check], None]) -> Recheck[tuple[PieceVerdict, str]]:
        """`load` makes the debugger show a check's run. It may raise KvlabError."""
        piece = Path(self.verdict.piece)
        return Recheck(piece, self._check, lambda checked: self._show(*checked, load), self._cancel)

    def _check(self) -> tuple[PieceVerdict, str]:
        """Also return the version that the workspace has."""
        of, mine, piece = self._of, self._mine, Path(self.verdict.piece)
        try:
            version, earlier = mine.version(of) if mine else "", earlier_text(mine, of)
            process = self._process = GraderProcess()
        except OSError as error:
            raise UserError(f"kvlab can't check {piece.name}: {error.strerror}") from None
        seed, only = self.verdict.seed, self._only
        verdict = check_piece(of, piece, seed=seed, only=only, whole=False, process=process, earlier=earlier)
        self._process = None
        return verdict, version

    def _cancel(self) -> None:
        if (process := self._process) is not None:
            process.kill()

    def _show(self, verdict: PieceVerdict, version: str, load: Callable[[Check], None]) -> News:
        before, self.verdict = self.verdict, verdict
        text = _result(verdict, before, is_all=not self._only)
        if self._mine is not None and not self._only and verdict.is_grade:
            try:
                self._mine.note_checked(self._of, version, verdict.passed, f"seed={verdict.seed}")
            except (KvlabError, OSError):
                text += " kvlab can't save your progress."
        news = News(text, "win" if verdict.passed else "loss")
        if (check := check_to_play(verdict)) is None:
            return news
        try:
            load(check)
        except KvlabError as error:
            return news._replace(text=f"{text} {str(error).rstrip('.')}.")
        return news._replace(is_shown=True)


def _result(verdict: PieceVerdict, before: PieceVerdict, *, is_all: bool) -> str:
    """If the debugger can show a failure, it says what went wrong. Otherwise this has to."""
    if verdict.passed:
        return (
            f"All {len(verdict.checks)} checks pass now." if is_all else "What you have checked passes now."
        )
    if verdict.problem is not None:
        return _sentence(f"{verdict.problem.place}: {verdict.problem.got}")
    if (check := verdict.first) is None or check.failure is None:
        return _sentence(verdict.accident or verdict.broken)
    is_the_same = before.first is not None and before.first.name == check.name
    text = f"After your save, the check {check.name} {'still fails' if is_the_same else 'fails'}."
    if check.has_a_run:
        return text
    found = check.failure.counterexample
    return f"{text} {found.headline if found else _sentence(check.failure.got)}"


def _sentence(text: str) -> str:
    return text.partition("\n")[0].rstrip(".") + "."
