"""Ask a question of predict.scenario, and let a film of the run answer it."""

from __future__ import annotations

import re
from collections.abc import Iterator

from rich.text import Text

from kvlab.course import predict
from kvlab.course.predict import Answered, Question
from kvlab.course.progress.user_state import Bookmark
from kvlab.lab.book.base_page import BookPage
from kvlab.lab.book.blocks import Block, Button, Group, Heading, Prose, barred, said
from kvlab.lab.book.links import Answer, CallPage, OpenPage
from kvlab.lab.book.scenario_runs import simulate
from kvlab.lab.book.shared_state import BookContext
from kvlab.script.commands import Say
from kvlab.script.validate import read_scenario

FILM_S_MAX = 20.0
BRIEF_MAX = 105
"""Characters that fit below the picture. The page has the whole explanation."""


class Quiz:
    """The questions of a chapter, and your answers. The bookmark keeps that of the lesson's question."""

    def __init__(self, context: BookContext) -> None:
        self._context, self._chapter = context, context.chapter
        self._scenario = read_scenario(context.chapter.file("predict.scenario"))
        self._lines = [lines for _, lines in predict.parts(self._scenario)]
        self.questions = predict.questions(self._scenario)
        self._of_lesson = self.questions[context.chapter.guess - 1]
        self._answers: dict[int, Answered] = {}
        self._waiting: dict[int, int] = {}  # your choice, until the film has ended

    @property
    def answers(self) -> dict[int, Answered]:
        """Your answers, by the number of their question."""
        earlier = predict.recalled(self._of_lesson, self._context.mark.guesses.get(self._chapter.number))
        return self._answers if earlier is None else {self._of_lesson.number: earlier} | self._answers

    def in_lesson(self) -> Block:
        """Return the lesson's question. Once you have answered it, offer the others."""
        block = self.block(self._of_lesson)
        if self._of_lesson.number not in self.answers or self._waiting:
            return block
        is_done = (self._chapter.number, "predict") in self._context.reader.noted
        label = f"Guess {len(self.questions) - 1} more"
        more = Button(label, OpenPage("predict"), "✓ done" if is_done else "if you like", optional=True)
        return Group([block, barred(more)], tight=True)

    def block(self, question: Question, before: str = "") -> Block:
        """Return the question with its choices, or with the verdict."""
        number, asked = question.number, said(before + question.text.replace("`", ""), "bold")
        if number in self._waiting:
            choice = question.choices[self._waiting[number]]
            return barred(asked, said(f"You say: {choice}. Now watch the servers.", "dim"))
        if (found := self.answers.get(number)) is None:
            choices = [
                Button(f"{i + 1}  {text}", Answer(self._answer, number, i), optional=True)
                for i, text in enumerate(question.choices)
            ]
            cue = said("Press the number of your guess.", "dim")
            return barred(asked, Group([*choices, cue], tight=True))
        verdict = Text.assemble(
            (_verdict(found), "green" if found.correct else "red"), " ", self._why(question)
        )
        again = Button("Watch it again", self._again(number, found.said or 0), optional=True)
        return barred(asked, Prose(verdict), again)

    def _why(self, question: Question) -> str:
        says = (line.command for line in self._lines[question.number])
        return " ".join(say.text for say in says if isinstance(say, Say)).replace("`", "")

    def _again(self, number: int, choice: int) -> CallPage:
        return CallPage(self._answer, (number, choice), "watch")

    def _answer(self, number: int, choice: int) -> None:
        self._context.run(self._act_out(self.questions[number - 1], choice))

    async def _act_out(self, question: Question, choice: int) -> None:
        context, number, new = self._context, question.number, question.number not in self.answers
        *earlier, shown = (
            [line for line in lines if not isinstance(line.command, Say)]
            for lines in self._lines[: number + 1]
        )
        self._waiting[number], viewport = choice, context.page.viewport
        context.redraw()
        try:
            before = [line for lines in earlier for line in lines]
            intro = f"You say: {question.choices[choice]}. Let's see."
            run = await simulate(self._scenario, before, shown, question, intro)
            found = self._answers[number] = Answered(question, choice, run.right)
            if new:
                self._note(found)
            brief = f"{_verdict(found)} {re.split(r'(?<=[.!?]) ', self._why(question))[0]}"
            await context.runs.show(
                run, "your guess", brief if len(brief) <= BRIEF_MAX else _verdict(found), FILM_S_MAX
            )
        finally:
            del self._waiting[number]
            context.redraw(self._again(number, choice))
            viewport.go_past(self._again(number, choice))
            context.changed()

    def _note(self, found: Answered) -> None:
        context, number, answers = self._context, self._chapter.number, self.answers.values()
        if found.question == self._of_lesson:
            context.note(Bookmark(guesses={number: found.in_words}))
        if len(answers) == len(self.questions):
            with context.explained():
                context.reader.note(
                    number, "predict", f"{sum(one.correct for one in answers)}/{len(answers)}"
                )


def _verdict(found: Answered) -> str:
    if found.correct:
        return f"Yes: {found.answer}."
    return f"You said: {found.question.choices[found.said or 0]}. But it's: {found.answer}."


class PredictPage(BookPage):
    """All questions of the chapter, one after the other. If you have answered the lesson's, that counts."""

    def __init__(self, context: BookContext) -> None:
        super().__init__("guess")
        self._context, self._quiz = context, Quiz(context)

    def blocks(self) -> Iterator[Block]:
        answers, count = self._quiz.answers, len(self._quiz.questions)
        yield Heading("Make a guess")
        yield said(
            f"These {count} questions are about one cluster. You guess first, and then the servers answer."
        )
        for question in self._quiz.questions:
            yield self._quiz.block(question, f"{question.number} of {count}: ")
            if question.number not in answers:
                return
        yield said(f"{sum(found.correct for found in answers.values())} of {count} right.", "bold")
        yield Button("Done", CallPage(self._context.pop))
