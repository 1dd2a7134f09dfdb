"""Find the student's files that a game can run, and create the controller that runs them."""

from __future__ import annotations

import contextlib
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple, TypeAlias

from kvlab.config import OwnCode
from kvlab.course.exercise_interface import Exercise
from kvlab.course.workspace import Workspace
from kvlab.game.controller import GameController
from kvlab.game.level import Level
from kvlab.game.own_code.case_controller import RepairController
from kvlab.game.own_code.level_controller import OwnCodeController
from kvlab.game.saved.write import FILE
from kvlab.text.textfile import read_text

Begin: TypeAlias = Callable[[RepairController], None]
"""Chooses what a case's game shows first, such as a failed check."""


class OwnFiles(NamedTuple):
    pieces: OwnCode | None = None
    """In a chapter: they run in each server."""
    repair: Path | None = None
    """In a case: your file."""
    win: Path | None = None
    """In a case: where your win is saved, if you have one."""

    @classmethod
    def of_case(cls, of: Exercise, mine: Workspace | None, piece: Path | None = None) -> OwnFiles:
        """Return your files of a case. `piece` replaces the one in your folder."""
        if mine is None or not of.is_design:
            return cls(repair=piece)
        with contextlib.suppress(OSError):  # you can play without the file
            mine.add(of)
        folder = mine.chapter_folder(of)
        return cls(repair=piece or folder / of.piece, win=folder / FILE)

    def play(self, level: Level, on_win: Callable[[str], str]) -> GameController | RepairController:
        """Raises KvlabError if your pieces can't start."""
        if self.pieces is not None:
            return OwnCodeController(level, self.pieces)
        play = GameController(level, on_win)
        return play if self.repair is None else RepairController(play, self.repair, self._saved_win)

    def _saved_win(self) -> str:
        return read_text(self.win) if self.win is not None and self.win.exists() else ""
