"""CaseGame: a case's game on a page, where your repair is the text of an editor."""

from __future__ import annotations

from pathlib import Path
from tempfile import TemporaryDirectory

from kvlab.game.controller import GameController
from kvlab.game.own_code.case_controller import RepairController
from kvlab.game.own_code.repair_snapshot import starter_of
from kvlab.text.textfile import read_text


class CaseGame(RepairController):
    """Keeps the text in a file until `close`. It begins as the starter's."""

    def __init__(self, starter: GameController, saved_win: str = "") -> None:
        self._folder = TemporaryDirectory(prefix="kvlab-page-")
        self._file = Path(self._folder.name, starter.level.piece)
        super().__init__(starter, self._file, lambda: saved_win)
        self.edit(read_text(starter_of(starter.level)))

    @property
    def is_on_repair(self) -> bool:
        """Return whether the player's moves go to servers with their own code."""
        return self._play is not self.starter

    def edit(self, text: str) -> None:
        """Take this text as your file. That doesn't run it."""
        self._file.write_text(text, encoding="utf-8", errors="replace")

    def close(self) -> None:
        super().close()
        self._folder.cleanup()
