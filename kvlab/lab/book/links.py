"""Links: what a button, a fold or a link in a page does. `Book.follow` carries them out."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import ClassVar, Literal, TypeAlias

from msgspec import Struct

from kvlab.course.curriculum import Lesson, Stop, Track

Side: TypeAlias = Literal["lesson", "exercise", "cluster"]
SIDES: tuple[Side, ...] = ("lesson", "exercise", "cluster")
"""What Tab goes through."""


class BookLink(Struct, frozen=True):
    verb: ClassVar[str] = "go"  # what the footer calls Enter
    once: ClassVar[bool] = True  # afterward, Enter goes on to something else
    by_itself: ClassVar[bool] = True  # False: Enter only follows it after you have chosen it


class Unfold(BookLink, frozen=True):
    verb = "unfold"
    number: int


class Explain(BookLink, frozen=True):
    verb = "explain"
    term: str


class WatchRun(BookLink, frozen=True):
    verb = "watch"
    scenario: Path  # one of the reader's, or relative to chapters/


class PlayFigure(BookLink, frozen=True):
    verb = "play"
    scenario: Path


class PlayLevel(BookLink, frozen=True):
    verb = "play"
    key: int | str  # of the chapter, or the case


class OpenCase(BookLink, frozen=True):
    once = False
    name: str


class ReadFile(BookLink, frozen=True):
    path: Path


class OpenLesson(BookLink, frozen=True):
    lesson: Lesson


class OpenChapter(BookLink, frozen=True):
    once = False  # it may ask first
    number: int


class OpenFurther(BookLink, frozen=True):
    """Open a chapter's further.md."""

    once = False
    by_itself = False  # it's no step, so Enter reads past it
    number: int
    anchor: str = ""


class OpenPage(BookLink, frozen=True):
    name: str  # a side, or one of the other pages


class BeginStep(BookLink, frozen=True):
    """Open the tour, the game, your code or the case."""

    once = False  # until it's done, or you skip it
    stop: Stop


class GoOn(BookLink, frozen=True):
    once = False
    start: Stop | None  # None: the end of a lesson
    to: Stop | None  # None: the end of the book


class Skip(GoOn, frozen=True):
    verb = "skip"
    by_itself = False


class Answer(BookLink, frozen=True):
    verb = "answer"
    once = False
    by_itself = False
    method: Callable[[int, int], None]
    question: int
    choice: int


class ChooseTrack(BookLink, frozen=True):
    verb = "choose"
    once = False
    by_itself = False
    track: Track


class UseFolder(BookLink, frozen=True):
    once = False
    path: str  # "": ask for one


class CallPage(BookLink, frozen=True):
    """A page's own button. Unlike a closure, it equals the same button in the page's next layout."""

    once = False
    method: Callable[..., object]
    arguments: tuple[int, ...] = ()
    label: str = "go"  # in place of the verb
