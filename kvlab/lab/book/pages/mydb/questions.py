"""Questions about your own file. You guess, and then watch the changed file in the debugger."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterator

from msgspec.structs import replace

from kvlab.course.design_exercise import DesignExercise
from kvlab.course.mydb.mutation.fallback import usual_questions
from kvlab.course.mydb.mutation.listing import numbered
from kvlab.course.mydb.mutation.question import (
    COUNT,
    INTRO,
    ONE_INTRO,
    SEARCHING,
    ChoiceQuestion,
    FileQuestions,
    MutantQuestion,
    Wanted,
)
from kvlab.course.runner.child_process import GraderProcess
from kvlab.course.runner.question_process import search_in_a_process
from kvlab.lab.book.base_page import BookPage
from kvlab.lab.book.blocks import Block, Button, Code, Fold, Group, Heading, said
from kvlab.lab.book.links import Answer, CallPage, Unfold
from kvlab.lab.book.shared_state import BookContext
from kvlab.text.cells import without_controls

SETTING_FOLD, CODE_FOLD = 0, 1


class QuestionsPage(BookPage):
    """It shows one question at a time. The later ones are searched while you think about the first."""

    def __init__(
        self,
        context: BookContext,
        of: DesignExercise,
        text: str,
        wanted: Wanted,
        watch: Callable[[str, MutantQuestion], None],
    ) -> None:
        super().__init__("questions")
        self._context, self._of, self._text, self._watch = context, of, text, watch
        self._found = FileQuestions()
        self._questions: list[ChoiceQuestion] = []
        self._guesses: list[str] = []
        self._shown, self._count, self._has_ended = 0, wanted.count, False
        self._search = context.app.begin(self._find(wanted))

    async def _find(self, wanted: Wanted) -> None:
        for count in sorted({1, wanted.count}):
            process = GraderProcess()
            try:
                found = await asyncio.to_thread(
                    search_in_a_process, self._of, self._text, replace(wanted, count=count), process=process
                )
            except asyncio.CancelledError:
                process.kill()
                raise
            self._found = self._found.followed_by(found)
            self._questions = [*self._found.questions]
            if count == COUNT:
                self._questions += usual_questions(self._context.chapter.number, self._found.missing)
            self._has_ended = count == wanted.count
            if self._context.page is self:
                self._context.redraw()

    def close(self) -> None:
        self._search.cancel()

    def blocks(self) -> Iterator[Block]:
        is_single = self._count == 1
        which = "a question" if is_single else f"question {self._shown + 1} of {self._count}"
        yield Heading(f"Your own file: {which}")
        if self._has_ended and not self._questions:
            yield said(self._found.none_about_milestone)
            yield Button("Back to my code", CallPage(self._context.pop))
            return
        if self._shown >= len(self._questions):
            wait = CallPage(self._context.changed, label="wait")  # or a second Enter would close the page
            yield from (said(ONE_INTRO if is_single else INTRO), Button(SEARCHING, wait))
            return
        question = self._questions[self._shown]
        if isinstance(question, MutantQuestion):
            yield Group([*_change(question)], tight=True)
            yield said(f"{self._found.servers} {' '.join(question.story)}")
        else:
            yield said(self._found.shortage, "dim")
        asked = said(question.question.replace("`", ""), "bold")
        if self._shown < len(self._guesses):
            yield from self._verdict(asked, question)
        else:
            yield Group([asked, *self._choices(question)], tight=True)
        if isinstance(question, MutantQuestion):
            code = "\n".join(without_controls(row) for _, row in numbered(self._text, self._found.listing))
            yield Fold("The fine print", Unfold(SETTING_FOLD), [said(self._found.setting.replace("`", ""))])
            yield Fold("Your code", Unfold(CODE_FOLD), [Code(code, "python")])

    def _choices(self, question: ChoiceQuestion) -> Iterator[Block]:
        for place, text in enumerate(question.choices):
            yield Button(f"{place + 1}  {text}", Answer(self._answer, self._shown, place), optional=True)
        yield said("Press the number of your guess.", "dim")

    def _verdict(self, asked: Block, question: ChoiceQuestion) -> Iterator[Block]:
        guess = self._guesses[self._shown]
        steps = [without_controls(step).replace("`", "") for step in question.account]
        verdict = said(question.verdict(guess), "green" if guess == question.answer else "red")
        yield Group([asked, verdict, *(Group([said(step)], "* ", "  ") for step in steps)], tight=True)
        buttons: list[Block] = []
        if isinstance(question, MutantQuestion):
            buttons.append(
                Button("Watch the run", self._watch_link, "In the debugger, with the changed line.")
            )
        if self._shown + 1 < self._count:
            buttons.append(Button("Next question", CallPage(self._next)))
        else:
            right = sum(
                one == asked.answer for one, asked in zip(self._guesses, self._questions, strict=True)
            )
            buttons.append(
                Button("Back to my code", CallPage(self._context.pop), f"{right} of {self._count} right.")
            )
        yield Group(buttons, tight=True)

    @property
    def _watch_link(self) -> CallPage:
        return CallPage(self._watch_run, (self._shown,), "watch")

    def _answer(self, number: int, choice: int) -> None:
        if number == len(self._guesses):  # a second key may have been on its way
            self._guesses.append(self._questions[number].choices[choice])
            self._context.redraw(self._watch_link)

    def _watch_run(self, number: int) -> None:
        self.viewport.go_past(self._watch_link)  # so Enter leads on afterward
        self._watch(self._text, self._found.questions[number])

    def _next(self) -> None:
        self._shown = len(self._guesses)
        self.viewport.scroll(0)
        self._context.redraw()


def _change(question: MutantQuestion) -> Iterator[Block]:
    for words, code in question.change:
        yield from (said(words), said(f"  {without_controls(code)}", "cyan"))
