"""`kvlab exam CHAPTER...`: write an exam and its key, for instructors."""

from __future__ import annotations

import random
from pathlib import Path

import click

from kvlab.cli.options import FOLDER
from kvlab.cli.terminal.output import say
from kvlab.course.pieces import loader
from kvlab.grade.exams.generate import write_exam


@click.command("exam")
@click.argument("numbers", metavar="CHAPTER...", nargs=-1, type=int, required=True)
@click.option(
    "--seed", type=click.IntRange(min=1), help="Seed the numbers in the questions.  [default: random]"
)
@click.option(
    "--group",
    default="",
    help="Label the exam and its key with this group name.  [default: a four-letter code]",
)
@click.option(
    "--out", type=FOLDER, default=Path("exam"), show_default=True,
    help="Write the pages to this folder.",
)  # fmt: skip
def exam_command(numbers: tuple[int, ...], seed: int | None, group: str, out: Path) -> None:
    """Generate an exam and its answer key, with five to seven questions for each CHAPTER.

    You get two pages to print from your browser. A different seed gives different numbers and answers, so
    each group can have its own exam. kvlab computes the answers with its simulator, its vector clocks and its
    history checker.
    """
    chapters = [loader.chapter(number) for number in dict.fromkeys(numbers)]
    seed = seed or random.randrange(1000, 10_000)
    exam, key = write_exam(out, chapters, seed, group)
    say(f"{exam} is for your students, and {key} for you. You get both again with --seed {seed}.")
