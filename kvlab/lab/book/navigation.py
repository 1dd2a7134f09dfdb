"""Navigation: track the step of the course that is on the screen, and open the others."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Protocol

from kvlab.course.catalog import find_exercise, our_cases
from kvlab.course.curriculum import (
    FINALE,
    FINALE_PAGE,
    OWN_DESIGN,
    PIECE_SECTION,
    SECTIONS,
    Lesson,
    Step,
    Stop,
    ending_of,
)
from kvlab.course.design_exercise import DesignExercise
from kvlab.errors import UserError, listed
from kvlab.lab.book import links
from kvlab.lab.book.open_game import Games
from kvlab.lab.book.pages.lesson import FurtherPage, LessonPage
from kvlab.lab.book.shared_state import BookContext
from kvlab.lab.progress.after_tour import leaves_chapter


class Pages(Protocol):
    """What the walk needs of the book."""

    context: BookContext

    @property
    def lesson(self) -> LessonPage | FurtherPage | None: ...
    @property
    def text_side(self) -> links.Side: ...
    def open_lesson(self, number: int) -> None: ...
    def open_further(self, number: int, heading: str) -> None: ...
    def open_project(self, of: DesignExercise) -> None: ...
    def read_lesson(self, lesson: Lesson) -> None: ...
    def turn(self, side: links.Side) -> None: ...


class Navigation:
    """The lesson leads from step to step: each one begins at its heading, and has a button there."""

    def __init__(self, book: Pages, games: Games) -> None:
        self._book, self._context, self._games = book, book.context, games
        self._reminded: set[links.Answer] = set()

    def here(self) -> Stop | None:
        """Return the step on the screen. A project and a lesson on top belong to none."""
        context, lesson = self._context, self._book.lesson
        number, runner = context.chapter.number, context.runs.runner
        if context.lesson:
            return None
        if context.project is not None:
            return context.here_in_code()
        if context.side == "cluster" and not runner.visiting:
            config = runner.driver.config
            is_yours = config.own_code or not config.number  # a design has no number
            return Stop(number, Step.BUILD if is_yours else Step.LEARN)
        if self._book.text_side == "exercise":
            return Stop(number, Step.BUILD)
        return Stop(number, lesson.step() if lesson else Step.LEARN)

    # -- from step to step -------------------------------------------------------------------------

    def begin(self, stop: Stop) -> None:
        """Open what you do in this step of the open chapter."""
        match stop.step:
            case Step.LEARN:
                self._book.turn("cluster")
            case Step.BREAK:
                self._games.open(find_exercise(stop.key))
            case Step.BUILD:
                self._book.turn("exercise")
            case Step.REPAIR:
                self._book.open_project(our_cases()[str(stop.key)])
        if stop.step is Step.BUILD or stop.again:
            self._context.reader.go_to(stop)
        else:
            self._context.reader.visit(stop)

    def go_after_asking(self, start: Stop | None, to: Stop | None) -> None:
        """Like `go`, but ask before another chapter's cluster ends one that you have played with."""
        ends_first = start is not None and leaves_chapter(start, to)
        if to is None or to == FINALE or to.again or ends_first or to.chapter == self._context.chapter.number:
            self.go(start, to)
        else:
            self._context.after_asking(
                f"Chapter {to.chapter} has its own cluster.", partial(self.go, start, to)
            )

    def go(self, start: Stop | None, to: Stop | None) -> None:
        """Go from one step to another. On the way out of a chapter, stop at the end of its lesson."""
        if start is not None and to != start and leaves_chapter(start, to):
            self._read(start.chapter, ending_of(start.chapter))
        elif to is None:
            self._book.read_lesson(OWN_DESIGN)
        elif to == FINALE:
            self._book.turn("lesson")
            self._book.read_lesson(FINALE_PAGE)
            self._context.reader.go_to(to)
        elif to.again:
            self.begin(to)
        else:
            self._read(to.chapter, to.section_on(self._context.reader.track))
            self._context.reader.go_to(to)

    def go_on_in(self, number: int) -> None:
        """You have chosen this chapter from the list. Its lesson is open, where you left it."""
        on, here = self._context.reader.way().on, self.here()
        with self._context.explained():
            if on is not None and on.chapter == number and on not in (here, FINALE):
                self.go(None, on)
            elif here is not None:
                self._context.reader.visit(here)

    def show(self, name: str) -> None:
        """Open the step of this name, after a click on the header."""
        if (here := self.here()) is not None:
            stop = Stop(here.chapter, Step(name))

            def look() -> None:
                self._read(stop.chapter, stop.section_on(self._context.reader.track))
                self._context.reader.visit(stop)

            self.in_chapter(stop.chapter, look)

    def in_chapter(self, number: int, do: Callable[[], None]) -> None:
        """Do what opens this chapter. If that ends a cluster that you have played with, ask first."""
        if number == self._context.chapter.number:
            do()
        else:
            self._context.after_asking(f"Chapter {number} has its own cluster.", do)

    def skip(self) -> None:
        """Do what the button to skip does. If there is none in sight, skip the step on the screen."""
        context, here, lesson = self._context, self.here(), self._book.lesson
        in_sight = (target.link for target in context.page.viewport.in_sight())
        if link := next((link for link in in_sight if isinstance(link, links.Skip)), None):
            self.go_after_asking(link.start, link.to)
        elif context.lesson == FINALE_PAGE.title:
            self.go_after_asking(None, context.reader.way(FINALE).following)
        elif here is None:
            raise UserError("This page is no step of a chapter, so there is nothing to skip")
        elif context.page is lesson and lesson.is_at_its_end():
            self.go_after_asking(None, context.reader.way(here).following)
        else:
            self.go_after_asking(here, context.reader.way(here).following)

    def _read(self, number: int, heading: str) -> None:
        self._book.open_lesson(number)
        assert self._book.lesson is not None
        if heading == PIECE_SECTION:
            self._book.lesson.show(SECTIONS[Step.BUILD])  # Esc leads there
            self._book.open_further(number, heading)
        else:
            self._book.lesson.show(heading)
        self._context.changed()

    # -- a guess -----------------------------------------------------------------------------------

    def _answers(self) -> list[links.Answer]:
        """Return the choices of an open question, if one of them is in sight."""
        viewport = self._context.page.viewport
        if not any(isinstance(target.link, links.Answer) for target in viewport.in_sight()):
            return []
        return [target.link for target in viewport.page.targets if isinstance(target.link, links.Answer)]

    def answer(self, number: int) -> links.Answer | None:
        """Return the choice with this number, counted from 1."""
        return next((answer for answer in self._answers() if answer.choice == number - 1), None)

    def asks_for_a_guess(self) -> bool:
        """Stop Enter at an open question, once. It never answers for you. Returns whether it has stopped."""
        viewport, answers = self._context.page.viewport, self._answers()
        is_chosen = viewport.chosen is not None and viewport.chosen.link in answers
        if not answers or answers[0] in self._reminded or is_chosen:
            return False
        self._reminded.add(answers[0])
        viewport.bring_into_sight(answers[-1])
        keys = listed([str(answer.choice + 1) for answer in answers], "or")
        self._context.say(f"What's your guess? Press {keys}. Enter goes on without one.")
        return True
