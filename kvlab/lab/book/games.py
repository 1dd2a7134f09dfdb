"""Games: a chapter's level on top of the book. Esc comes back to the same place, and the game waits."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from kvlab.course.exercises import Exercise
from kvlab.lab.book.context import Desk
from kvlab.lab.book.links import BookLink, GoOn, OpenPage

if TYPE_CHECKING:
    from kvlab.lab.game.levels import Levels
    from kvlab.lab.game.own_code import Begin


class Games:
    """Opens the game, and follows the way by which you leave it."""

    def __init__(self, desk: Desk, follow: Callable[[BookLink], None]) -> None:
        self._desk, self._follow = desk, follow
        self._levels: Levels | None = None  # what you played last

    def open(self, of: Exercise, begin: Begin | None = None) -> None:
        """Show this level, as you left it."""
        from kvlab.game.own_code.repair_play import RepairPlay  # a lesson doesn't wait for the game's imports
        from kvlab.lab.game.checkpoints import Checkpoints
        from kvlab.lab.game.levels import Levels
        from kvlab.lab.game.own_code import Yours
        from kvlab.lab.game.screen import GameScreen

        desk = self._desk
        if isinstance(desk.app.screen, GameScreen):  # a second Enter was on its way
            return
        yours = Yours.of_case(of, desk.workspace)
        if self._levels is None or (self._levels.chapter, self._levels.yours) != (of, yours):
            self.close()
            checkpoints = Checkpoints(lambda: desk.reader.mine)
            self._levels = Levels(
                of, desk.reader.save_win, lambda: desk.reader.noted, yours=yours, checkpoints=checkpoints
            )
        self._levels.begin(begin or RepairPlay.end_film)
        screen = GameScreen(self._levels, desk.look, in_book=True, animate=desk.app.slow_motion)
        desk.app.push_screen(screen, self._come_back)

    def _come_back(self, offer: str | None) -> None:
        from kvlab.lab.game.levels import REPAIR  # as above

        self._desk.redraw()
        way = self._levels.way() if self._levels is not None else None
        if offer == REPAIR:
            self._follow(OpenPage("exercise"))
        elif offer and way is not None and self._levels is not None:
            self._follow(GoOn(way.here, self._levels.stop_after(offer)))

    def close(self) -> None:
        if self._levels is not None:
            self._levels.close()
            self._levels = None
