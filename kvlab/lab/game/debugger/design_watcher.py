"""Run an exercise's checks again for the debugger, after each save."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from kvlab.course.design_exercise import DesignExercise
from kvlab.course.runner.watcher import FileWatcher
from kvlab.course.verdict import Verdict
from kvlab.course.workspace import Workspace
from kvlab.errors import KvlabError, UserError
from kvlab.lab.game.debugger.recheck import News, Recheck
from kvlab.lab.game.debugger.recheck_result import Load, show_verdict


class DesignWatcher(FileWatcher):
    """Checks the file of a verdict again, with the same seed. `verdict` is always the latest one."""

    def __init__(
        self, of: DesignExercise, mine: Workspace | None, verdict: Verdict, only: Sequence[str]
    ) -> None:
        super().__init__(mine, of, Path(verdict.piece), verdict.seed, only)
        self.verdict, self._warning = verdict, ""

    def recheck(self, load: Load) -> Recheck[Verdict]:
        return Recheck(self.piece, self._check, lambda verdict: self._show(verdict, load), self.close)

    def _check(self) -> Verdict:
        try:
            verdict = self.check()
        except OSError as error:
            raise UserError(f"kvlab can't check {self.piece.name}: {error.strerror}") from None
        if verdict is None:
            raise UserError(f"{self.piece.name} has changed during its check")
        return verdict

    def _save_progress(self, verdict: Verdict, version: str) -> None:
        self._warning = ""
        try:
            super()._save_progress(verdict, version)
        except KvlabError, OSError:
            self._warning = " kvlab can't save your progress."

    def _show(self, verdict: Verdict, load: Load) -> News:
        before, self.verdict = self.verdict, verdict
        news = show_verdict(verdict, before.first, load, is_all=not self._only)
        return news._replace(text=news.text + self._warning)
