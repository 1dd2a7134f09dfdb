"""`kvlab predict mydb-N --mine`: questions about your own file."""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from pathlib import Path

import click
from msgspec.structs import replace

from kvlab.cli.terminal.output import say, styled
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.mutation.fallback import usual_questions
from kvlab.course.mydb.mutation.question import (
    COUNT,
    INTRO,
    ONE_INTRO,
    SEARCHING,
    ChoiceQuestion,
    MutantQuestion,
    Wanted,
)
from kvlab.course.mydb.step import mydb_step
from kvlab.course.progress.starting_file import earlier_text
from kvlab.course.runner.child_process import GraderProcess, check_piece, usable_cores
from kvlab.course.runner.job import Caching, CheckOptions
from kvlab.course.runner.question_process import search_in_a_process
from kvlab.course.workspace import Workspace
from kvlab.errors import UserError, listed
from kvlab.text.cells import without_controls
from kvlab.text.textfile import read_text
from kvlab.text.wrapping import wrapped

Choose = Callable[[int, Sequence[str]], int]
"""Gets the number of a question and its choices. Returns your choice, counted from 0."""


def predict_mine(of: Exercise, mine: Workspace, seed: int, choose: Choose) -> bool:
    """Ask the questions, and return whether all answers were right. Raises UserError."""
    piece = mine.piece(of)
    text, correct = read_text(piece), 0
    say(INTRO)
    wanted = Wanted(seed=str(seed), earlier=earlier_text(mine, of))
    wanted = replace(wanted, failed=_failed_milestones(of, piece, wanted.earlier))
    with closing(_questions(of, text, wanted)) as questions:
        for number, question in enumerate(questions, start=1):
            correct += _ask(f"Question {number} of {COUNT}", question, partial(choose, number))
    say(f"\n{correct} of {COUNT} right. For other questions, add `--seed {seed + 1}`.")
    return correct == COUNT


def predict_milestone(exercise: Exercise, mine: Workspace, number: int, seed: int, choose: Choose) -> bool:
    """Ask one question about the milestone with this number. Return whether the answer was right.

    Raises UserError if there is no question.
    """
    numbers = [at for at, one in enumerate(exercise.milestones, start=1) if one.pitfall]
    if number not in numbers:
        raise UserError(f"in {exercise.key}, --milestone can be {listed(map(str, numbers), 'or')}")
    piece, milestone = mine.piece(exercise), exercise.milestones[number - 1]
    wanted = Wanted(seed=str(seed), earlier=earlier_text(mine, exercise), about=(milestone.name,), count=1)
    wanted = replace(wanted, failed=_failed_milestones(exercise, piece, wanted.earlier))
    if milestone.name in wanted.failed:
        raise UserError(
            f"{piece.name} doesn't pass milestone {number}. `kvlab check {exercise.key}` says why"
        )
    say(f"{ONE_INTRO}\n{SEARCHING}", err=True)
    found = search_in_a_process(exercise, read_text(piece), wanted)
    if not found.questions:
        raise UserError(f"{found.none_about_milestone} {found.error}".rstrip(". "))
    say(f"\n{found.setting} {found.servers}")
    return _ask(f"A question about milestone {number}", found.questions[0], partial(choose, 1))


def _ask(title: str, question: ChoiceQuestion, choose: Callable[[Sequence[str]], int]) -> bool:
    """Show a question, and after the guess its answer and reason. Return whether the guess was right."""
    _show(title, question)
    guess = question.choices[choose(question.choices)]
    click.echo(
        styled(wrapped(question.verdict(guess), "   "), fg="green" if guess == question.answer else "red")
    )
    _show_the_reason(question)
    return guess == question.answer


def _failed_milestones(of: Exercise, piece: Path, earlier: str) -> tuple[str, ...]:
    say(f"Checking {piece.name} ...", err=True)
    options = CheckOptions(run_all=False, previous_text=earlier, cores=usable_cores(), caching=Caching.REUSE)
    verdict = check_piece(of, piece, options)
    if not verdict.progress.milestones:
        raise UserError(f"no check can run on {piece.name}. `kvlab check {of.key}` says why")
    return tuple(one.name for one in verdict.progress.milestones if not one.passed)


def _questions(of: Exercise, text: str, wanted: Wanted) -> Generator[ChoiceQuestion]:
    """The others are searched while you think about the first."""
    say(SEARCHING, err=True)
    first = search_in_a_process(of, text, replace(wanted, count=1))
    process = GraderProcess()
    with ThreadPoolExecutor(1) as pool:
        later = pool.submit(search_in_a_process, of, text, wanted, process=process)
        try:
            if first.questions:
                say(f"\n{first.setting} {first.servers}")
            yield from first.questions
            if not later.done():
                say(f"\n{SEARCHING}", err=True)
            found = first.followed_by(later.result())
        finally:
            process.kill()
    if found.questions and found.servers != first.servers:
        say(f"\n{found.servers}")
    yield from found.questions[len(first.questions) :]
    if found.missing:
        say(f"\n{found.shortage} {found.error}".rstrip())
        yield from usual_questions(mydb_step(str(of.key)).chapter, found.missing)


def _show(title: str, question: ChoiceQuestion) -> None:
    click.echo("\n" + click.style(title, bold=True))
    if isinstance(question, MutantQuestion):
        for words, code in question.change:
            click.echo(f"   {words}\n       {styled(without_controls(code), fg='cyan')}")
        click.echo(wrapped(" ".join(question.story), "   "))
    click.echo(click.style(wrapped(question.question, "   "), bold=True))
    for place, choice in enumerate(question.choices, start=1):
        click.echo(wrapped(choice, f"   {place}  "))


def _show_the_reason(question: ChoiceQuestion) -> None:
    click.echo("   Why:")
    for step in question.account:
        click.echo(wrapped(without_controls(step), "   * "))
