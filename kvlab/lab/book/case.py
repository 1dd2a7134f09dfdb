"""Your repair of a case. A failed check plays on the game's board, and so does your attack."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial

from kvlab.course.exercises import ProjectExercise
from kvlab.course.workspace import Workspace
from kvlab.game.yours.failure import can_be_played
from kvlab.game.yours.repair_play import TRY_ATTACK, RepairPlay
from kvlab.lab.book.blocks import Block, Button
from kvlab.lab.book.desk import Desk
from kvlab.lab.book.links import CallPage
from kvlab.lab.book.project import ProjectPage
from kvlab.lab.game.yours import Begin


class CasePage(ProjectPage):
    """`open_game` shows the case's game on top of the book."""

    def __init__(
        self, desk: Desk, mine: Workspace, of: ProjectExercise, open_game: Callable[[Begin], None]
    ) -> None:
        super().__init__(desk, mine, of)
        self._open_game = open_game

    def _first_when_passed(self) -> Iterator[Block]:
        yield Button(TRY_ATTACK, CallPage(self._try_attack, label="watch"), optional=self._has_run)

    def _try_attack(self) -> None:
        self._has_run, self.viewport.chosen = True, None  # so Enter leads on afterward
        self._open_game(RepairPlay.try_attack)

    def _watch_button(self) -> Iterator[Block]:
        if self._verdict is not None and can_be_played(self._verdict.first):
            watch = CallPage(self._watch_failure, label="watch")
            yield Button("Watch it on the board", watch, "Step by step, with your code.")

    def _watch_failure(self) -> None:
        check = self._check_to_watch(can_be_played)
        self._open_game(partial(RepairPlay.watch_failure, check=check))
