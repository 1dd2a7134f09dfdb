"""The chapter's usual questions, for a file that yields too few of its own."""

from __future__ import annotations

from kvlab.course.chapters import chapter
from kvlab.course.mydb.mutation.question import ChoiceQuestion
from kvlab.course.predict import ask_all, parts
from kvlab.script.commands import Say
from kvlab.script.validate import read_scenario


def usual_questions(number: int, count: int) -> list[ChoiceQuestion]:
    """Return the first ones of predict.scenario. Each builds on those before it."""
    if not count:
        return []
    scenario = read_scenario(chapter(number).file("predict.scenario"))
    _, *after_each = (lines for _, lines in parts(scenario))
    return [
        ChoiceQuestion(
            question=found.question.text,
            choices=found.question.choices,
            answer=found.answer,
            account=tuple(line.command.text for line in lines if isinstance(line.command, Say)),
        )
        for found, lines in zip(ask_all(scenario, lambda _: None), after_each, strict=True)
    ][:count]
