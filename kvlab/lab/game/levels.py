"""Levels: the level that you play now, and the way to the next one."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeAlias

from msgspec.structs import replace

from kvlab.course.chapters import Chapter, chapters
from kvlab.course.exercises import Exercise
from kvlab.course.verdict import Key
from kvlab.game.level import level_of
from kvlab.game.play import Play
from kvlab.game.view import Offer, View

Save: TypeAlias = Callable[[Exercise, str], str]
"""Takes the scenario of a win, and says what became of it."""

NEXT_LEVEL = "next level"
REPAIR = "repair"
"""The ids of the offers that the game itself doesn't have. The second one ends the level of a case."""
ONWARD = ("cure", "next")
"""The offers that come before them. So after a win, Enter leads through the cure to the next level."""
TOOL_KEYS = {"undo": "u", "again": "r", "hint": "h"}


def level_name(key: Key) -> str:
    return f"level {key}" if isinstance(key, int) else f"the level of {key}"


class Levels:
    """Plays the level of a chapter, and after a win those that follow. Or plays that of a case."""

    def __init__(self, first: Exercise, save: Save) -> None:
        self._save = save
        self.won: dict[Key, str] = {}  # by exercise: what became of the last win
        self._open(first)

    def _open(self, of: Exercise) -> None:
        self.chapter = of
        self._play = Play(level_of(of), on_win=self._note_win)

    def _note_win(self, scenario: str) -> str:
        key = self.chapter.key
        self.won[key] = "It couldn't be saved."  # this stays if saving raises
        self.won[key] = self._save(self.chapter, scenario)
        return self.won[key]

    def _following(self) -> Chapter | None:
        """Return the chapter of the next level, once you have won this one."""
        key = self.chapter.key
        if not isinstance(key, int) or key not in self.won:
            return None
        return next((of for of in chapters().values() if of.number > key and of.has_level), None)

    def view(self) -> View:
        """Return what to show now."""
        view, following = self._play.view(), self._following()
        if not isinstance(self.chapter, Chapter):
            repair = [Offer(REPAIR, "Now repair it")] if view.phase == "won" else []
            return replace(view, title=f"Case: {view.title}", offers=(*repair, *view.offers))
        view = replace(view, title=f"Level {self.chapter.number}: {view.title}")
        if following is None or view.phase not in ("won", "cure"):
            return view
        onward = [offer for offer in view.offers if offer.id in ONWARD]
        back = [offer for offer in view.offers if offer.id not in ONWARD]
        return replace(view, offers=(*onward, Offer(NEXT_LEVEL, "Next level"), *back))

    def choose(self, offer: str) -> None:
        """Do what the offer with this id says. One that isn't offered does nothing."""
        if offer != NEXT_LEVEL:
            self._play.choose(offer)
        elif following := self._following():
            self._play.close()
            self._open(following)

    def result(self) -> str:
        """Say what you have won, for the time after the game."""
        wins = [f"You won {level_name(key)}. {saved}" for key, saved in self.won.items()]
        if wins and not isinstance(self.chapter, Chapter):
            wins.append(f"To repair {self.chapter.piece}, type `kvlab watch {self.chapter.key}`.")
        return "\n".join(wins) or f"You haven't won {level_name(self.chapter.key)} this time."

    def prepare(self) -> None:
        """Use a moment in which the player only looks."""
        self._play.prepare()

    def close(self) -> None:
        self._play.close()
