"""What the editor's page needs to ask the questions about a file of mydb."""

from __future__ import annotations

from typing import Any

from kvlab.course.mydb.mutation.fallback import usual_questions
from kvlab.course.mydb.mutation.question import (
    COUNT,
    INTRO,
    ONE_INTRO,
    ChoiceQuestion,
    MutantQuestion,
    Wanted,
)
from kvlab.course.mydb.mutation.search import questions_about
from kvlab.course.mydb.step import MydbStep


def questions_view(task: MydbStep, text: str, wanted: Wanted) -> dict[str, Any]:
    """If all are wanted, the chapter's usual ones fill up."""
    found = questions_about(task, text, wanted)
    usual = usual_questions(task.chapter, found.missing) if wanted.count == COUNT else []
    questions = [_view(one, text, found.servers) for one in (*found.questions, *usual)]
    words = {"intro": INTRO, "setting": found.setting, "shortage": found.shortage}
    if wanted.about:
        words |= {"intro": ONE_INTRO, "shortage": found.none_about_milestone}
    return {"questions": questions, "count": 1 if wanted.about else COUNT} | words


def _view(question: ChoiceQuestion, text: str, servers: str) -> dict[str, Any]:
    view = {
        "question": question.question,
        "choices": question.choices,
        "right": question.choices.index(question.answer),
        "verdicts": [question.verdict(choice) for choice in question.choices],
        "reason": question.account,
    }
    if not isinstance(question, MutantQuestion):
        return view | {"change": [], "story": ""}
    story = " ".join([servers, *question.story]).strip()
    run = {
        "text": question.mutant.applied_to(text),
        "scenario": question.scenario,
        "headline": question.headline,
    }
    return view | {"change": question.change, "line": question.mutant.line, "story": story} | run
