"""Run an exercise's checks again for the debugger, after each save."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

from kvlab.course.exercise_interface import ProjectExercise
from kvlab.course.mydb import checkpoints
from kvlab.course.mydb.starting_file import earlier_text
from kvlab.course.runner.child_process import GraderProcess, check_piece, usable_cores
from kvlab.course.runner.result_cache import Caching
from kvlab.course.verdict import PieceVerdict
from kvlab.course.workspace import Workspace
from kvlab.errors import KvlabError, UserError
from kvlab.lab.game.debugger.recheck import News, Recheck
from kvlab.lab.game.debugger.recheck_result import Load, show_verdict


class PieceChecker:
    """Checks the file of a verdict again, with the same seed. `verdict` is always the latest one."""

    def __init__(
        self, of: ProjectExercise, mine: Workspace | None, verdict: PieceVerdict, only: Sequence[str]
    ) -> None:
        self._of, self._mine, self._only, self.verdict = of, mine, only, verdict
        self._process: GraderProcess | None = None

    def recheck(self, load: Load) -> Recheck[tuple[PieceVerdict, str]]:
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
        seed, only, kept = self.verdict.seed, self._only, checkpoints.load(mine, of)
        with closing(process):  # a stored verdict leaves it without a job
            verdict = check_piece(
                of, piece, seed=seed, only=only, whole=False, process=process, earlier=earlier,
                checkpoint=kept, cores=usable_cores(), caching=Caching.REUSE,
            )  # fmt: skip
        self._process = None
        return verdict, version

    def _cancel(self) -> None:
        if (process := self._process) is not None:
            process.kill()

    def _show(self, verdict: PieceVerdict, version: str, load: Load) -> News:
        before, self.verdict = self.verdict, verdict
        news = show_verdict(verdict, before.first, load, is_all=not self._only)
        if self._mine is not None and not self._only and verdict.is_grade:
            try:
                self._mine.note_checked(self._of, version, verdict.passed, f"seed={verdict.seed}")
                checkpoints.save(self._mine, self._of, verdict)
            except (KvlabError, OSError):
                return news._replace(text=f"{news.text} kvlab can't save your progress.")
        return news
