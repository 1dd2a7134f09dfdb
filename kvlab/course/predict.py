"""Predict: ask questions about a run, and let the run answer them.

A question is a `predict` line of chapters/NN_name/predict.scenario. In place of the answer, it has the left
side of a condition and the choices:

    predict "One of three is dead, and w=2. What does the write say?" = "{result}: ok | failed | unknown"

The commands up to the next question run first. Then we try the condition with each choice.
"""

from __future__ import annotations

import re
from collections.abc import AsyncIterator, Callable, Iterator, Sequence

import msgspec

from kvlab.errors import KvlabError
from kvlab.script.commands import Expect, Predict, StartCluster
from kvlab.script.conditions import Condition
from kvlab.script.evaluate_conditions import find
from kvlab.script.parse import Line, Scenario, ScriptError, parse_line
from kvlab.script.run import config_of, play, together
from kvlab.script.session import ScriptSession
from kvlab.world.sim import SimWorld

COUNT = 5
"""Questions per chapter."""


class Question(msgspec.Struct, frozen=True):
    """One question. Each choice has the conditions that make it right."""

    number: int
    text: str
    choices: tuple[str, ...]
    conditions: tuple[tuple[Condition, ...], ...]


class Answered(msgspec.Struct, frozen=True):
    """The reader's choice, and the right ones. A good question has exactly one right choice."""

    question: Question
    said: int | None
    right: tuple[int, ...]

    @property
    def correct(self) -> bool:
        return self.said in self.right

    @property
    def sentence(self) -> str:
        """Say whether the choice is right, and if not, what is."""
        return f"yes: {self.answer}" if self.correct else f"no, it's: {self.answer}"

    @property
    def answer(self) -> str:
        """Return what the run answered."""
        return " or ".join(self.question.choices[i] for i in self.right)

    @property
    def in_words(self) -> tuple[str, str]:
        """Return what you said, and what happened, to keep them for another day."""
        return self.question.choices[self.said or 0], self.answer


def recalled(question: Question, words: tuple[str, str] | None) -> Answered | None:
    """Return an answer that you gave on another day, unless the question has changed since."""
    if words is None or not set(words) <= set(question.choices):
        return None
    said, right = map(question.choices.index, words)
    return Answered(question, said, (right,))


Ask = Callable[[Question], int | None]
"""Ask a question, and return the choice, counted from 0. None: only look, don't guess."""


def question(number: int, predict: Predict) -> Question:
    """Read a `predict` line. Raises KvlabError, because a mistake here is ours."""
    found = re.fullmatch(r"\{(.+)\}: (.+)", predict.answer)
    if found is None:
        raise KvlabError(f'expected "{{condition}}: choice | choice", not {predict.answer!r}')
    choices = tuple(choice.strip() for choice in found[2].split("|"))
    return Question(number, predict.question, choices, tuple(_conditions(found[1], one) for one in choices))


def _conditions(left: str, choice: str) -> tuple[Condition, ...]:
    """Read a choice such as `milk`, `> 40` or `10 to 40`."""
    if between := re.fullmatch(r"(\d+) to (\d+)", choice):
        return _condition(left, f">= {between[1]}"), _condition(left, f"<= {between[2]}")
    return (_condition(left, choice),)


def _condition(left: str, choice: str) -> Condition:
    compared = choice if choice[:1] in "<>=!" else f"= {choice}"
    try:
        command = parse_line(f"expect {left} {compared}")
    except ScriptError as error:
        raise KvlabError(f"`{left} {compared}` isn't a condition: {error}") from error
    assert isinstance(command, Expect)
    return command.condition


def questions(scenario: Scenario) -> list[Question]:
    return [asked for asked, _ in parts(scenario) if asked is not None]


def parts(scenario: Scenario) -> Iterator[tuple[Question | None, list[Line]]]:
    """Split the scenario before each question. Yields the question (None before the first) and its lines."""
    asked: Question | None = None
    lines: list[Line] = []
    for line in scenario.lines:
        if isinstance(line.command, Predict):
            yield asked, lines
            asked, lines = question(asked.number + 1 if asked else 1, line.command), []
        elif not isinstance(line.command, StartCluster):
            lines.append(line)
    yield asked, lines


def with_answers(source: str, scenario: Scenario, found: Sequence[Answered]) -> str:
    """Return the text of a scenario with the run's answers in place of the choices."""
    rows = source.splitlines(keepends=True)
    asked = [(line.number, line.command) for line in scenario.lines if isinstance(line.command, Predict)]
    for (number, predict), answered in zip(asked, found, strict=True):
        rows[number - 1] = rows[number - 1].replace(predict.answer, answered.answer)
    return "".join(rows)


def ask_all(
    scenario: Scenario,
    ask: Ask,
    tell: Callable[[Answered], None] = lambda answered: None,
    say: Callable[[str], None] = lambda text: None,
    world: SimWorld | None = None,
) -> list[Answered]:
    """Ask each question, run the lines after it in the simulator, and report the right answer."""
    world = world or SimWorld(config_of(scenario))
    heard: list[str] = []

    async def main() -> list[Answered]:
        session = ScriptSession(world, heard.append)
        answers = []
        async with world:
            for asked, lines in parts(scenario):
                said = ask(asked) if asked is not None else None
                async for played in play(together(lines), lambda line: session.do(line.command, line.number)):
                    if (failure := played.failure) is not None:  # a mistake here is ours
                        raise KvlabError(f"line {failure.line}: {failure.found}") from played.error
                if asked is not None:
                    answered = Answered(asked, said, tuple([i async for i in right_choices(session, asked)]))
                    tell(answered)
                    answers.append(answered)
                while heard:  # explanations come after the answer
                    say(heard.pop(0))
        return answers

    return world.run(main())


async def right_choices(session: ScriptSession, asked: Question) -> AsyncIterator[int]:
    """Yield the choices that are true of the cluster now, counted from 0."""
    last = session.last
    for i, conditions in enumerate(asked.conditions):
        holds = True
        for condition in conditions:
            session.last = last  # a condition may read, but `result` means the operation before it
            holds = holds and (await find(session, condition)).holds
        if holds:
            yield i
