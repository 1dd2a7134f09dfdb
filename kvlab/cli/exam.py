"""`kvlab exam CHAPTER...`: write an exam and its key, for instructors."""

from __future__ import annotations

from pathlib import Path

import click

from kvlab.cli.options import FOLDER
from kvlab.cli.terminal.output import say
from kvlab.course.catalog import find_exercise, our_keys
from kvlab.course.mydb.registry import MYDB
from kvlab.course.pieces import loader
from kvlab.errors import UserError
from kvlab.grade.exams.generate import KEY, PAPER, write_exam
from kvlab.grade.seed import secret_seed
from kvlab.text.backups import backup_note


@click.command("exam")
@click.argument("names", metavar="CHAPTER...", nargs=-1, required=True)
@click.option(
    "--seed",
    type=click.IntRange(min=1),
    help="Write the exam of this seed again. Its key names the seed.  [default: a new secret one]",
)
@click.option(
    "--group",
    default="",
    help="Label the exam and its key with this group name.  [default: a four-letter code]",
)
@click.option(
    "--out", type=FOLDER, default=Path("exam"), show_default=True,
    help="Write the pages to this folder. An earlier exam stays there, as exam.1.html and key.1.html.",
)  # fmt: skip
def exam_command(names: tuple[str, ...], seed: int | None, group: str, out: Path) -> None:
    """Generate an exam and its answer key, with five to seven questions for each CHAPTER.

    CHAPTER is a number, or a name such as mydb-5, which gives the same questions. mydb stands for 1 to 9.

    You get two pages to print from your browser. The seed chooses a variant of each question, so each group
    can have its own exam. Most questions have only two to five variants, so two groups share some answers.
    kvlab computes the answers with its simulator, its vector clocks and its history checker.
    """
    numbers = [number for name in names for number in _chapter_numbers(name)]
    chapters = [loader.chapter(number) for number in dict.fromkeys(numbers)]
    seed = seed or secret_seed()
    backups = write_exam(out, chapters, seed, group)
    say(f"{out / PAPER} is for your students, and {out / KEY} for you.")
    say(f"You get both again with --seed {seed}. {backup_note(backups)}".rstrip())


def _chapter_numbers(typed: str) -> list[int]:
    """Return the chapters that an argument stands for. Raises UserError for a case or a project."""
    name = typed.lower().replace("_", "-")
    if name.isdecimal():
        return [int(name)]
    if name == "mydb":
        return list(range(1, len(MYDB) + 1))
    if name in our_keys() and (number := find_exercise(name).build_chapter):
        return [number]
    raise UserError(
        f"there are no exam questions for {typed}. Give the number of a chapter, {MYDB[0]} to {MYDB[-1]}, "
        "or mydb for all of these"
    )
