"""`kvlab predict mydb-N --mine`: three questions about your own file."""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import click
from msgspec.structs import replace

from kvlab.cli.terminal.output import say, styled
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.mutation.fallback import usual_questions
from kvlab.course.mydb.mutation.question import (
    COUNT,
    INTRO,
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
from kvlab.errors import UserError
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
            _show(number, question)
            guess = question.choices[choose(number, question.choices)]
            correct += guess == question.answer
            color = "green" if guess == question.answer else "red"
            click.echo(styled(wrapped(question.verdict(guess), "   "), fg=color))
            _show_the_reason(question)
    say(f"\n{correct} of {COUNT} right. For other questions, add `--seed {seed + 1}`.")
    return correct == COUNT


def _failed_milestones(of: Exercise, piece: Path, earlier: str) -> tuple[str, ...]:
    say(f"Checking {piece.name} ...", err=True)
    options = CheckOptions(run_all=False, previous_text=earlier, cores=usable_cores(), caching=Caching.REUSE)
    verdict = check_piece(of, piece, options)
    if not verdict.progress.milestones:
        raise UserError(f"no check can run on {piece.name}. `kvlab check {of.key}` says why")
    return tuple(one.name for one in verdict.progress.milestones if not one.passed)


def _questions(of: Exercise, text: str, wanted: Wanted) -> Generator[ChoiceQuestion, None, None]:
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


def _show(number: int, question: ChoiceQuestion) -> None:
    click.echo("\n" + click.style(f"Question {number} of {COUNT}", bold=True))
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
