"""Levels: the level that you play now, and the way to the next one."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import TypeAlias

from msgspec.structs import replace

from kvlab.course.chapters import Chapter, chapters
from kvlab.course.exercises import Exercise
from kvlab.course.path import Noted, Stop, Way, stop_of, way
from kvlab.course.verdict import Key
from kvlab.game.defense.desk import DEFEND
from kvlab.game.level import level_of
from kvlab.game.view import Offer, View
from kvlab.game.yours import check_play
from kvlab.game.yours.film import NEXT
from kvlab.game.yours.own_play import OwnPlay
from kvlab.game.yours.repair_play import ATTACK, MINE, RepairPlay, which_of_ours
from kvlab.lab.game.yours import Begin, Yours

Save: TypeAlias = Callable[[Exercise, str], str]
"""Takes the scenario of a win, and says what became of it."""

NEXT_LEVEL, SECOND_LEVEL = "next level", "second level"
GO_ON, SKIP = "go on", "skip"
REPAIR = check_play.REPAIR
EXITS = REPAIR, GO_ON, SKIP
"""The ids of the offers that the game itself doesn't have. The last three end it."""
ONWARD = ("cure", "next")
"""The offers that come before them. So after a win, Enter leads through the defense to the next step."""
TOOL_KEYS = {"undo": "u", "again": "r", "hint": "h", MINE: "m", SKIP: "s"}


def level_name(key: Key) -> str:
    return f"level {key}" if isinstance(key, int) else f"the level of {key}"


class Levels:
    """Plays the level of a chapter, and after a win those that follow. Or plays that of a case."""

    def __init__(
        self,
        first: Exercise,
        save: Save,
        noted: Callable[[], Noted] = dict,
        *,
        second: bool = False,
        yours: Yours | None = None,
    ) -> None:
        """`noted` returns the reader's progress."""
        self._save, self._noted, self.yours = save, noted, yours or Yours()
        self.won: dict[Key, str] = {}  # by exercise: what became of the last win
        self._open(first, second=second)

    def _open(self, of: Exercise, *, second: bool = False) -> None:
        self.chapter, self._is_second = of, second
        self._play = self.yours.play(level_of(of, second=second), self._note_win)

    def begin(self, begin: Begin) -> None:
        """Let a case's game show something of your file first. Without one, this does nothing."""
        if isinstance(self._play, RepairPlay):
            begin(self._play)

    def _has_repair(self) -> bool:
        return isinstance(self._play, RepairPlay) and self._play.has_repair()

    def has_beaten_yours(self) -> bool:
        """Return whether you have won against your own code. Such a win isn't among `won`."""
        return isinstance(self._play, OwnPlay | RepairPlay) and self._play.has_beaten_yours

    def _has_harder_level(self) -> bool:
        return isinstance(self.chapter, Chapter) and self.chapter.has_second_level and not self._is_second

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

    def way(self) -> Way | None:
        """Return the way on from this level. A teacher's case isn't on the path."""
        key = self.chapter.key
        noted = {**self._noted(), **{(won, "break"): "" for won in self.won}}
        here = stop_of(key, "break", noted)
        return None if here is None else way(noted, here)

    def stop_after(self, offer: str) -> Stop | None:
        """Return the step to which GO_ON or SKIP leads. If you can go on, SKIP leaves out the next step."""
        found = self.way()
        assert found is not None
        return found.beyond if offer == SKIP and self._can_go_on(self._play.view()) else found.following

    def _can_go_on(self, view: View) -> bool:
        if not isinstance(self.chapter, Chapter) or self.chapter.key not in self.won:
            return False
        if view.defense is not None:
            return view.defense.is_done
        return view.phase in ("won", "cure") and all(offer.id != DEFEND for offer in view.offers)

    def view(self) -> View:
        """Return what to show now."""
        view, found = self._play.view(), self.way()
        if found is None:
            view = replace(view, title=f"Case: {view.title}")
        else:
            skip = [Offer(SKIP, "Skip")] if view.par else []  # a film is no step of the path
            view = replace(view, title=f"{found.here.title} - {view.title}", tools=(*view.tools, *skip))
        if not isinstance(self.chapter, Chapter):
            return self._of_a_case(view)
        if found is None or not self._can_go_on(view):
            return view
        onward = [offer for offer in view.offers if offer.id in ONWARD]
        onward.append(Offer(GO_ON, f"Next: {found.on.name}" if found.on else "Leave the game"))
        if view.defense is not None:  # the dials keep their numbers
            return replace(view, offers=(*onward, *view.offers, *self._other_levels()))
        others = (offer for offer in view.offers if offer.id not in ONWARD)
        return replace(view, offers=(*onward, *self._other_levels(), *others))

    def _other_levels(self) -> Iterator[Offer]:
        if self._has_harder_level():
            yield Offer(SECOND_LEVEL, "A harder level")
        if self._following() is not None:
            yield Offer(NEXT_LEVEL, "Next level")

    def _of_a_case(self, view: View) -> View:
        """Add the way to your file, once a game is won or a film has ended."""
        if self.yours.repair is None:
            view = replace(view, whose=which_of_ours(view))
        if view.phase not in ("won", "replay", "failed") or any(offer.id == NEXT for offer in view.offers):
            return view
        repair = Offer(REPAIR, "Back to your code" if self._has_repair() else "Now repair it")
        attack = [offer for offer in view.offers if offer.id == ATTACK]
        return replace(
            view, offers=(*attack, repair, *(offer for offer in view.offers if offer.id != ATTACK))
        )

    def choose(self, offer: str) -> None:
        """Do what the offer with this id says. One that isn't offered does nothing."""
        if offer == SECOND_LEVEL and self._has_harder_level():
            self._play.close()
            self._open(self.chapter, second=True)
        elif offer != NEXT_LEVEL:
            self._play.choose(offer)
        elif following := self._following():
            self._play.close()
            self._open(following)

    def result(self) -> str:
        """Say what you have won, for the time after the game."""
        wins = [f"You won {level_name(key)}. {saved}" for key, saved in self.won.items()]
        if self.has_beaten_yours():
            wins.append(f"You won {level_name(self.chapter.key)} against your own code. That isn't saved.")
        if wins and not isinstance(self.chapter, Chapter):
            verb = "check" if self._has_repair() else "repair"
            wins.append(f"To {verb} {self.chapter.piece}, type `kvlab watch {self.chapter.key}`.")
        return "\n".join(wins) or f"You haven't won {level_name(self.chapter.key)} this time."

    def work(self) -> None:
        """Let kvlab search for a moment."""
        self._play.work()

    def prepare(self) -> None:
        """Use a moment in which the player only looks."""
        self._play.prepare()

    def close(self) -> None:
        self._play.close()
