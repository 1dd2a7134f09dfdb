"""Reader: how far you are on the path. That's in your folder, and until you have one, in the bookmark."""

from __future__ import annotations

import contextlib

from kvlab.course import path
from kvlab.course.chapters import chapters
from kvlab.course.exercises import Exercise, exercise
from kvlab.course.path import AT, Noted, Stop
from kvlab.course.progress import state
from kvlab.course.projects.project import CASES, OURS
from kvlab.course.verdict import Key
from kvlab.course.workspace import Workspace, done_in
from kvlab.errors import UserError

KEPT = "Your win is kept. It goes into your folder, which you make in the step Build."


def _waiting_in(mark: state.Bookmark) -> Noted:
    """Return the notes of a bookmark. Nobody edits that file, so a damaged line is left out, not reported."""
    found: dict[tuple[Key, str], str] = {}
    for line in mark.notes:
        with contextlib.suppress(UserError):
            found |= done_in(line)
    known = (*chapters(), *OURS, *CASES)
    return {(key, word): text for (key, word), text in found.items() if key in known}


class Reader:
    """The progress of the person at the keyboard. Other windows may change it, so ask to `look` again."""

    def __init__(self, mine: Workspace | None) -> None:
        self.mine = mine
        self.noted: Noted = {}
        self.trouble = ""  # why we can't say how far you are, if we can't
        self._unsaved = state.Bookmark()  # with a read-only home, the path still goes on until you quit
        self.look()

    def _bookmark(self) -> state.Bookmark:
        mark = state.bookmark()
        mark.add(self._unsaved)
        return mark

    def _wait(self, news: state.Bookmark) -> None:
        if not state.save(news):
            self._unsaved.add(news)

    def look(self) -> None:
        """Read the progress again."""
        self.trouble = ""
        try:
            waiting = _waiting_in(self._bookmark())
            if self.mine is None:
                self.noted = waiting
            else:  # a win or a place counts only once it's in the folder
                self.noted = {line: "" for line in waiting if line[1] == "learn"} | self.mine.progress()
        except (UserError, OSError, UnicodeDecodeError) as error:
            self.noted, self.trouble = {}, f"Can't read how far you are: {error}"

    def way(self, here: Stop | None = None) -> path.Way:
        return path.way(self.noted, here)

    def is_at(self, stop: Stop) -> bool:
        """Return whether you have gone to this step, and have done nothing in another one since."""
        return bool(self.noted) and path.place(self.noted) == stop

    def go_to(self, stop: Stop) -> None:
        """Note that this is your step now. Raises UserError or OSError."""
        self.look()
        if not (self.trouble or self.is_at(stop)):
            self.note(stop.chapter, AT, stop.at)

    def note(self, key: Key, word: str, text: str = "") -> None:
        """Add a line to the progress. Raises UserError or OSError."""
        if self.mine is None:
            self._wait(state.Bookmark(notes=[f"{key} {word} {text}".rstrip()]))
        else:
            self.mine.note(key, word, text)
        self.look()

    def save_win(self, of: Exercise, scenario: str) -> str:
        """Keep a win of the game, and say where. Raises UserError or OSError."""
        from kvlab.game.saving import FILE, save_win  # a lesson doesn't wait for the game's imports

        if self.mine is None:
            self._wait(state.Bookmark(wins={str(of.key): scenario}))
            self.note(of.key, "break", FILE)
            return KEPT
        said = save_win(self.mine, of, scenario)
        self.look()
        return said

    def move_into(self, mine: Workspace) -> str:
        """Put what you did without a folder into this one. Returns a sentence, or "" if there was nothing.

        Raises UserError or OSError. Then the bookmark still has it all.
        """
        self.mine, mark = mine, self._bookmark()
        notes = _waiting_in(mark)
        for (key, word), text in notes.items():
            if word == "break" and str(key) in mark.wins:
                self.save_win(exercise(key), mark.wins[str(key)])
            else:
                mine.note(key, word, text)
        state.forget_waiting(mark)
        self._unsaved = state.Bookmark()
        self.look()
        has_done = any(word != AT for _, word in notes)
        return "What you have done in the book so far is now in this folder." if has_done else ""
