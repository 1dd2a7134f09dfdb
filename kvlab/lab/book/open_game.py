"""Games: a chapter's level on top of the book. Esc comes back to the same place, and the game waits."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from kvlab.course.exercise_interface import Exercise
from kvlab.lab.book.links import BookLink, GoOn, OpenPage
from kvlab.lab.book.shared_state import BookContext

if TYPE_CHECKING:
    from kvlab.course.verdict import Check
    from kvlab.lab.game.debugger.recheck_result import VerdictFollower
    from kvlab.lab.game.level_navigation import Levels
    from kvlab.lab.game.own_code import Begin


class Games:
    """Opens the game, and follows the way by which you leave it."""

    def __init__(self, context: BookContext, follow: Callable[[BookLink], None]) -> None:
        self._context, self._follow = context, follow
        self._levels: Levels | None = None  # what you played last

    def open(self, of: Exercise, begin: Begin | None = None, follower: VerdictFollower | None = None) -> None:
        """Show this level, as you left it. `follower` keeps a debugger up to date."""
        from kvlab.game.own_code.case_controller import (
            RepairController,  # a lesson doesn't wait for the game's imports
        )
        from kvlab.lab.game.checkpoints import Checkpoints
        from kvlab.lab.game.level_navigation import Levels
        from kvlab.lab.game.own_code import OwnFiles
        from kvlab.lab.game.screen import GameScreen

        context = self._context
        if isinstance(context.app.screen, GameScreen):  # a second Enter was on its way
            return
        yours = OwnFiles.of_case(of, context.workspace)
        if self._levels is None or (self._levels.chapter, self._levels.yours) != (of, yours):
            self.close()
            checkpoints = Checkpoints(lambda: context.reader.mine)
            self._levels = Levels(
                of,
                context.reader.save_win,
                lambda: context.reader.noted,
                yours=yours,
                checkpoints=checkpoints,
            )
        self._levels.begin(begin or RepairController.end_film)
        screen = GameScreen(
            self._levels, context.look, in_book=True, animate=context.app.slow_motion, recheck=follower
        )
        context.app.push_screen(screen, self._come_back)

    def load_failure(self, check: Check) -> None:
        """Show another run in the debugger of the open case. Raises KvlabError."""
        from kvlab.game.own_code.case_controller import RepairController  # as above

        assert self._levels is not None
        self._levels.begin(partial(RepairController.load_failure, check=check))

    def _come_back(self, offer: str | None) -> None:
        from kvlab.lab.game.level_navigation import REPAIR  # as above

        self._context.redraw()
        way = self._levels.way() if self._levels is not None else None
        if offer == REPAIR:
            self._follow(OpenPage("exercise"))
        elif offer and way is not None and self._levels is not None:
            self._follow(GoOn(way.here, self._levels.stop_after(offer)))

    def close(self) -> None:
        if self._levels is not None:
            self._levels.close()
            self._levels = None
