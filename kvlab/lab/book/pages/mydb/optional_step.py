"""An optional step, such as mydb-grows. It lies on top of the finale or its lesson, and leads back there."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.course.curriculum import BLACK_FRIDAY
from kvlab.course.finale import newest_step, optional_steps_left
from kvlab.course.mydb.step import MydbStep
from kvlab.course.workspace import Workspace
from kvlab.errors import UserError
from kvlab.lab.book.blocks import Block, Button
from kvlab.lab.book.links import CallPage, OpenPage
from kvlab.lab.book.pages.mydb.challenge import ChallengePage
from kvlab.lab.book.pages.mydb.page import MydbPage
from kvlab.lab.book.shared_state import BookContext
from kvlab.lab.progress.challenge_search import TITLE


class OptionalStepPage(MydbPage):
    def __init__(self, context: BookContext, mine: Workspace, of: MydbStep) -> None:
        super().__init__(context, mine, of)
        self.keys |= {"s": ("skip", self._leave)}  # the book's own key would skip the whole finale

    @property
    def _is_on_its_lesson(self) -> bool:
        return self._context.lesson == BLACK_FRIDAY.title

    def _skip_button(self) -> Button:
        about = f"Go back to the {'lesson' if self._is_on_its_lesson else 'finale'}."
        return Button("Skip it", CallPage(self._leave), about, optional=True)

    def _done_sentence(self) -> str:
        newest = newest_step({**self._context.reader.noted, (self._task.key, "build"): ""})
        if newest != self._task.key:
            return f"The finale runs your file of {newest}."
        return "From now on, the finale runs this file."

    def _ways_on(self) -> list[Block]:
        noted = {**self._context.reader.noted, (self._task.key, "build"): ""}
        about = "It has another optional step." if optional_steps_left(noted) else "The fuzzer is next."
        back = Button("Back to the finale", CallPage(self._leave), about)
        if self._is_on_its_lesson:
            back = Button("Back to the lesson", CallPage(self._leave))
        if not self._of.has_challenge:
            return [back]
        return [Button(TITLE, CallPage(self._challenge), "A challenge, without points."), back]

    def _challenge(self) -> None:
        if self._awaits_a_verdict() or self._verdict is None or not self._verdict.passed:
            raise UserError("Your file is being checked. Try again in a moment")
        self.viewport.go_past(CallPage(self._challenge))  # so Enter leads on afterward
        self._context.push(ChallengePage(self._context, self._of, self._verdict))

    def _further(self) -> Iterator[Block]:
        return iter(())  # those pages belong to a chapter

    def _leave(self) -> None:
        self._context.pop()
        self._context.page.viewport.go_past(OpenPage(self._exercise.key))  # so Enter leads on
