"""Track the open level, and advance to the next one."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import TypeAlias

from msgspec.structs import replace

from kvlab.course.chapters import Chapter, chapters
from kvlab.course.curriculum import Noted, Stop, Way, stop_of, way
from kvlab.course.exercise_interface import Exercise
from kvlab.course.verdict import Key
from kvlab.errors import KvlabError
from kvlab.game.level import level_of
from kvlab.game.own_code.case_controller import MINE, RepairController, which_of_ours
from kvlab.game.own_code.level_controller import OwnCodeController
from kvlab.game.view_model import Offer, View
from kvlab.lab.game.autoplay import BACK, has_next_step, is_watched
from kvlab.lab.game.checkpoints import Checkpoints
from kvlab.lab.game.own_code import Begin, OwnFiles

Save: TypeAlias = Callable[[Exercise, str], str]
"""Takes the scenario of a win, and says what became of it."""

NEXT_LEVEL, FIRST_LEVEL, SECOND_LEVEL = "next level", "first level", "second level"
GO_ON, SKIP = "go on", "skip"
REPAIR = "repair"
"""The id of the offer that leads to your file. The screen that shows the board knows the way."""
EXITS = REPAIR, GO_ON, SKIP
"""The ids of the offers that the game itself doesn't have. The last three end it."""
TOOL_KEYS = {"undo": "u", "again": "r", "hint": "h", MINE: "m", SKIP: "s", NEXT_LEVEL: "n"}
SAME_AS = {"again": "retry", "undo": "back"}
"""The offer that does what a tool does."""
RESUMED = "This is your game as you left it. To start again, choose r."
RESUMED_DEFENSE = "This is your defense as you left it. To start it again, choose r."


def shown_tools(view: View) -> list[Offer]:
    """Return the tools that a screen names. The keys of the others work too."""
    if view.phase == "searching":
        return []
    if view.phase == "playing":
        return list(view.tools)
    offered = {offer.id for offer in view.offers}
    hidden = {tool for tool, offer in SAME_AS.items() if offer in offered}
    if not view.is_finished:
        hidden.add(NEXT_LEVEL)
    if is_watched(view):
        hidden.add("again")
    if has_next_step(view):
        hidden |= {SKIP, MINE}
    tools = [tool for tool in view.tools if tool.enabled and tool.id not in hidden]
    return [Offer(BACK, "Step back") if tool.id == BACK and is_watched(view) else tool for tool in tools]


def short_title(title: str) -> str:
    """Leave the step out of a title that `Levels` has made. The chapter stays."""
    place, dash, name = title.partition(" - ")
    return f"{place.partition(',')[0]}: {name}" if dash else title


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
        yours: OwnFiles | None = None,
        checkpoints: Checkpoints | None = None,
    ) -> None:
        """`noted` returns the reader's progress. Without `checkpoints`, each level begins at its start."""
        self._save, self._noted, self.yours = save, noted, yours or OwnFiles()
        self._checkpoints = checkpoints if self.yours.pieces is None else None
        self.won: dict[Key, str] = {}  # by exercise: what became of the last win
        self._open(first, second=second)

    def _open(self, of: Exercise, *, second: bool = False) -> None:
        self.chapter, self._is_second = of, second
        self._play = self.yours.play(level_of(of, second=second), self._note_win)
        self._ours = self._play.starter if isinstance(self._play, RepairController) else self._play
        self._notice = ""  # about the checkpoint, until the next choice
        try:
            self._resume()
        except (KvlabError, OSError) as error:
            self._notice = f"This is a new game. Your last one can't go on: {error}."
        self._kept = self._ours.checkpoint()
        self._has_warned = False

    def _name(self, *, second: bool) -> str:
        return f"{self.chapter.key}{'b' if second else ''}"

    def _resume(self) -> None:
        """Go on from the level's checkpoint, if it has one. Raises KvlabError or OSError."""
        if self._checkpoints is None or not (
            text := self._checkpoints.read(self._name(second=self._is_second))
        ):
            return
        self._ours.restore(text)
        self._notice = RESUMED if self._ours.view().defense is None else RESUMED_DEFENSE
        if not self._ours.has_won:
            return
        if (self.chapter.key, "break") in self._noted():  # you may have edited its file since
            self.won.setdefault(self.chapter.key, "That win was saved before.")
            return
        try:
            self._note_win(self._ours.game.scenario())
        except (KvlabError, OSError) as error:
            self._notice += f" Your win isn't saved: {error}"

    def keep(self) -> None:
        """Store the game if it has changed. A kill gives no warning, so this follows each choice."""
        if self._checkpoints is None:
            return
        text = "" if self._ours.is_finished() else self._ours.checkpoint()
        if text == self._kept:
            return
        try:
            self._checkpoints.write(self._name(second=self._is_second), text)
            self._kept = text
        except OSError as error:
            if not self._has_warned:
                self._notice = f"If you quit, this game is lost. kvlab can't store it: {error.strerror}."
            self._has_warned = True

    def _other_level_waits(self) -> bool:
        """Return whether the chapter's other level is half played."""
        return self._checkpoints is not None and self._checkpoints.has(self._name(second=not self._is_second))

    def begin(self, begin: Begin) -> None:
        """Let a case's game show something of your file first. Without one, this does nothing."""
        if isinstance(self._play, RepairController):
            begin(self._play)

    def _has_repair(self) -> bool:
        return isinstance(self._play, RepairController) and self._play.has_repair()

    def has_beaten_yours(self) -> bool:
        """Return whether you have won against your own code. Such a win isn't among `won`."""
        return isinstance(self._play, OwnCodeController | RepairController) and self._play.has_beaten_yours

    def _has_harder_level(self) -> bool:
        return self.chapter.has_second_level and not self._is_second

    def _note_win(self, scenario: str) -> str:
        key = self.chapter.key
        self.won[key] = "It couldn't be saved."  # this stays if saving raises
        self.won[key] = self._save(self.chapter, scenario)
        return self.won[key]

    def _following(self) -> Chapter | None:
        """Return the chapter of the next level, once you have won this one."""
        key = self.chapter.build_chapter
        if key is None or key not in self.won:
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
        return not self.chapter.needs_repair and self.chapter.key in self.won and view.is_finished

    def view(self) -> View:
        """Return what to show now."""
        view, found = self._play.view(), self.way()
        view = replace(view, title=f"{found.here.title} - {view.title}" if found else f"Case: {view.title}")
        if view.par:  # a film is neither your game, nor a step of the path
            view = replace(view, notice=f"{self._notice} {view.notice}".strip())
            if found is not None:
                view = replace(view, tools=(*view.tools, Offer(SKIP, self._skip_label(view, found))))
        if view.phase == "won":
            view = replace(view, offers=tuple(one for one in view.offers if one.id != SAME_AS["again"]))
        if self.chapter.needs_repair:
            return self._of_a_case(view)
        view = replace(view, offers=(*view.offers, *self._other_levels(view)))
        if (view.phase == "won" or view.is_finished) and self._following() is not None:
            view = replace(view, tools=(*view.tools, Offer(NEXT_LEVEL, "Next level")))
        if not view.is_finished:
            return view
        label = "Leave the game"
        if found is not None and (on := found.on) is not None and self._can_go_on(view):
            label = f"Next: {on.step if on.chapter == found.here.chapter else on.name}"
        return replace(view, offers=(Offer(GO_ON, label), *view.offers), main=GO_ON)

    def _skip_label(self, view: View, found: Way) -> str:
        stop = found.beyond if self._can_go_on(view) else found.following
        return f"Skip to {stop.step}" if stop is not None and not self.chapter.needs_repair else "Skip"

    def _other_levels(self, view: View) -> Iterator[Offer]:
        is_won = view.phase == "won" or view.is_finished
        if self._has_harder_level():
            if is_won or view.leads_to == self._name(second=True):
                yield Offer(SECOND_LEVEL, "A harder level")
            elif view.phase == "playing" and not view.moves and self._other_level_waits():
                yield Offer(SECOND_LEVEL, "Back to the harder level")
        elif is_won and self._is_second and self._other_level_waits():
            yield Offer(FIRST_LEVEL, "Back to the first level")

    def _of_a_case(self, view: View) -> View:
        """Add the way to your file, once a game is won or a film has ended."""
        if self.yours.repair is None:
            view = replace(view, whose=which_of_ours(view))
        repair = Offer(REPAIR, "Back to your code" if self._has_repair() else "Now repair it")
        if view.is_finished or view.phase == "failed":
            return replace(view, offers=(repair, *view.offers), main=REPAIR)
        return replace(view, offers=(*view.offers, repair)) if view.phase == "won" else view

    def choose(self, offer: str, *, keeps: bool = True) -> None:
        """Do what the offer with this id says. One that isn't offered does nothing.

        Without `keeps`, the picture doesn't wait for the disk. Then call `keep` or `prepare` soon.
        """
        if (offer == SECOND_LEVEL and self._has_harder_level()) or (offer == FIRST_LEVEL and self._is_second):
            self.keep()
            self._play.close()
            self._open(self.chapter, second=offer == SECOND_LEVEL)
        elif offer != NEXT_LEVEL:
            if self._notice and self._play.view().par:  # a film hasn't shown it
                self._notice = ""
            self._play.choose(offer)
            if keeps:
                self.keep()
        elif following := self._following():
            self.keep()
            self._play.close()
            self._open(following)

    def result(self) -> str:
        """Say what you have won, for the time after the game."""
        wins = [f"You won {level_name(key)}. {saved}" for key, saved in self.won.items()]
        if self.has_beaten_yours():
            wins.append(f"You won {level_name(self.chapter.key)} against your own code. That isn't saved.")
        if wins and self.chapter.needs_repair:
            verb = "check" if self._has_repair() else "repair"
            wins.append(f"To {verb} {self.chapter.piece}, type `kvlab watch {self.chapter.key}`.")
        return "\n".join(wins) or f"You haven't won {level_name(self.chapter.key)} this time."

    def work(self) -> None:
        """Let kvlab search for a moment."""
        self._play.work()
        self.keep()

    def prepare(self) -> None:
        """Use a moment in which the player only looks."""
        self.keep()
        self._play.prepare()

    def close(self) -> None:
        self._play.close()
