"""What `kvlab grade` prints: its progress, a row for each student, and what the instructor should review."""

from __future__ import annotations

import contextlib
import json
import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path

import click
import msgspec
from rich.cells import cell_len, set_cell_size
from rich.console import Console
from rich.progress import BarColumn, Progress, TextColumn, TimeRemainingColumn

from kvlab.cli.terminal.output import say
from kvlab.course.catalog import label, short_label
from kvlab.course.exercise_interface import Exercise
from kvlab.course.verdict import Key
from kvlab.course.verdict_json import problem
from kvlab.grade import corrections
from kvlab.grade.batch import Graded, in_points
from kvlab.grade.class_statistics import Understood
from kvlab.grade.load_class import LoadedClass
from kvlab.grade.output import similarity_report, wins_table
from kvlab.grade.output.table import late_chapters
from kvlab.grade.plagiarism.matches import Comparison
from kvlab.grade.saved_games import Win
from kvlab.grade.submissions import LATE
from kvlab.grade.tracks import OTHER_WAY, required
from kvlab.text.wrapping import wrapped

NAME_MAX = 28
"""The most letters of a name in the table."""
MISSED_MAX = 3
"""The most checks to name for each chapter."""


@contextlib.contextmanager
def progress_bar(things: str) -> Iterator[Callable[[int, int], None]]:
    """Show how many of these things are done, and the time left. Only on a terminal."""
    console = Console(stderr=True)
    columns = (
        TextColumn("{task.completed:.0f} of {task.total:.0f} " + things),
        BarColumn(),
        TimeRemainingColumn(),
    )
    with Progress(
        *columns, TextColumn("left"), console=console, transient=True, disable=not console.is_terminal,
        redirect_stdout=sys.stdout.isatty(), speed_estimate_period=600,
    ) as shown:  # fmt: skip
        task = shown.add_task("", total=None, visible=False)
        yield lambda done, every: shown.update(task, completed=done, total=every, visible=True)


def print_json(gathered: LoadedClass, wins: Sequence[Win], one: Graded) -> None:
    """Print a student's grades as one line of JSON."""
    points = {chapter.key: chapter.points for chapter in gathered.chapters}
    scores: dict[Key, dict[str, object]] = {
        number: {"score": verdict.score, "of": len(verdict.checks), "passed": verdict.passed}
        for number, verdict in one.verdicts.items()
    }
    for number, verdict in one.verdicts.items():
        if verdict.challenge:
            scores[number]["challenge"] = msgspec.to_builtins(verdict.challenge)
    for number, by in one.submission.corrected.items():
        scores.setdefault(number, {"of": points[number], "passed": False})["score"] = by.points
    mine = one.submission
    said = {"student": mine.name, "ids": mine.student.ids, "chapters": scores, "total": one.total or 0}
    theirs = [wins_table.as_fields(win) for win in wins if win.submission.name == mine.name]
    about = {"notes": mine.notes, "late": mine.late, "unrecognized": one.faults, "wins": theirs}
    click.echo(json.dumps(said | about))


def start_table(gathered: LoadedClass, *, are_named: bool) -> Callable[[Graded], None]:
    """Print the table's header, and return a function that prints a student's row."""
    width = min(NAME_MAX, max([7, *(cell_len(one.name) for one in gathered.submissions)]))
    chapters, points = gathered.chapters, {chapter.key: chapter.points for chapter in gathered.chapters}
    widths = [max(6, len(short_label(key))) for key in points]

    def row(name: str, cells: Iterable[str], total: str) -> None:
        short = name if cell_len(name) <= width else f"{set_cell_size(name, width - 1)}…"
        # Not click.echo: it writes past rich's stdout, and the row would land behind the progress bar.
        line = [set_cell_size(short, width), *map(str.rjust, cells, widths), f"{total:>8}"]
        print("  ".join(line), flush=True)

    def tell(one: Graded) -> None:
        counted = [of.key for of in required(chapters, one.scores)] if are_named else one.scores
        whole = sum(points[number] for number in counted)
        total = "-" if one.total is None else f"{one.total:g}/{whole}"
        row(one.submission.name, [_score(one, chapter) for chapter in chapters], total)

    row("student", [short_label(chapter.key) for chapter in chapters], "total")
    return tell


def _score(one: Graded, chapter: Exercise) -> str:
    """Format the points of one chapter. A * marks those from a person."""
    if chapter.key in one.submission.corrected:
        return f"{one.scores[chapter.key]:g}/{chapter.points}*"
    if (verdict := one.verdicts.get(chapter.key)) is None:
        return "?" if chapter.key in one.ungraded else "-"
    return "error" if verdict.problem is not None else f"{verdict.score}/{len(verdict.checks)}"


def print_summary(
    gathered: LoadedClass,
    done: Sequence[Graded],
    similar: Sequence[Comparison],
    wins: Sequence[Win],
    found: Sequence[Understood],
    out: Path,
    *,
    are_named: bool,
) -> None:
    """Print the sections below the table. `are_named` means that --chapter chose the exercises."""
    _print_findings(done, similar, wins, gathered)
    title = f"Students that handed in a game (no points, see {out / wins_table.FILE}):"
    print_section(title, list(wins_table.counts(wins)))
    _print_common_mistakes(found, out / "class.html")
    if any(one.challenges for one in found):
        say(f"\n{out / 'class.html'} shows how few servers the files need. table.csv has each one's number.")
    if len(gathered.chapters) > 1 and not are_named:
        say(
            "\nEach student has points for the chapters that they have begun. To grade only one, add "
            f"`--chapter {gathered.chapters[0].key}`, for example."
        )


def _print_findings(
    done: Sequence[Graded], similar: Sequence[Comparison], wins: Sequence[Win], gathered: LoadedClass
) -> None:
    """Print the files that can't run, possible copies, and missing or late submissions."""
    mine = [one.submission for one in done]
    stuck: dict[str, list[str]] = {}  # 40 students can have the same problem, such as a module of their own
    for one in done:
        for number, verdict in one.verdicts.items():
            if verdict.problem is not None and number not in one.submission.corrected:
                why = f"{short_label(number)}: {problem(verdict).splitlines()[0]}"
                stuck.setdefault(why, []).append(one.submission.name)
    students = [one for one in done if not one.submission.is_unknown]
    missing = [
        one.submission.name for one in students if not (one.submission.pieces or one.scores or one.faults)
    ]
    players = {win.submission.name for win in wins}
    missing = [name for name in missing if name not in players]
    late = [one.name + late_chapters(one, gathered.chapters) for one in mine if LATE in one.notes]
    notes = [f"{one.name}: {note}" for one in mine for note in one.notes if note != LATE]
    problems = [f"{'; '.join(names)}, {why}" for why, names in stuck.items()]
    print_section("These files can't run, so they have no points:", problems)
    copies = [line for one in similar for line in similarity_report.summary(one)]
    notes += [*_unused(gathered), *_below_the_checks(done)]
    print_section("Look at these yourself (no student's report mentions a copy):", [*copies, *notes])
    short = [line for one in similar if (line := similarity_report.not_compared(one))]
    print_section(
        "Not compared with other students' files. With so little own code, a match means nothing:", short
    )
    print_section(f"Nothing from {len(missing)} of {len(students)}:", ["; ".join(missing)] if missing else [])
    if gathered.team_questions:
        say(
            "Did they work in a team? Canvas names only the member who has uploaded, so the others have no "
            f"grade yet. {gathered.answers.path} has a line for each of them. Write the name of that member "
            "in the column `student`, and type the same command again."
        )
    print_section("Late:", ["; ".join(late)] if late else [])


def _print_common_mistakes(found: Sequence[Understood], page: Path) -> None:
    """Say what most students got wrong, and where the whole page is."""
    lines = [
        f"{short_label(one.chapter.key)}, {missed.failed} of {missed.tried}: {missed.rule}"
        for one in found
        for missed in one.missed[:MISSED_MAX]
    ]
    designs = any(one.designs for one in found)
    if not lines and not designs:
        return
    print_section("What was difficult:", lines)
    has = "the designs side by side" if designs else "the commonest failures, for your next lecture"
    say(("" if lines else "\n") + f"{page} has {has}. It has no names, so you can project it.")


def print_open_questions(
    gathered: LoadedClass, done: Sequence[Graded], unsure: list[str], *, as_json: bool
) -> bool:
    """Print what needs a review, and return whether anything does. --json has each student's own part."""
    unsure = [*unsure, *_meant_for_the_other_way(gathered, done)]
    faults = [f"{one.submission.name}: {why}" for one in done for why in one.faults]
    if gathered.question:
        lines = [f"{text[0].upper()}{text[1:]}" for text in gathered.question.values()]
        advice = "There's no file to import yet. To answer, open {}, and fill in the column `student`."
    else:
        lines = unsure if as_json else [*faults, *unsure]
        advice = (
            "Until you answer, they aren't in a file to import. Open {}, and fill in the column `student`. "
            "Whose is it? Write a name or an ID, or `unlisted` if your list lacks them. Which exercise? "
            "Write its name. To leave something out, write `ignore`."
        )
    print_section("These need a person:", lines, err=as_json)
    if gathered.questions and not as_json:
        say(f"\n{advice.format(gathered.answers.path)} Then type the same command again.")
    return bool(faults or lines)


def _unused(gathered: LoadedClass) -> Iterator[str]:
    """Name the lines of the instructor's files that have no effect, or a surprising one."""
    most = {chapter.key: chapter.points for chapter in gathered.chapters}
    for student, corrected in gathered.corrections.items():
        for number, by in corrected.items():
            said = f"{student.name}: {corrections.FILE} gives {by.points:g}"
            if number not in most:
                yield f"{said} points for {label(number)}, which isn't graded here"
            elif by.points > most[number]:
                yield f"{said} of {most[number]} points. Is it a bonus?"
    for what in gathered.answers.unused.values():
        yield f"{gathered.answers.path.name} has an answer for {what}, which isn't here"


def _meant_for_the_other_way(gathered: LoadedClass, done: Sequence[Graded]) -> Iterator[str]:
    """Name the corrections for chapter 3, where only mydb-3 is graded, or the reverse. They don't count."""
    graded = {chapter.key for chapter in gathered.chapters}
    for one in done:
        for key in gathered.corrections.get(one.submission.student, {}):
            other = OTHER_WAY.get(key, "")
            if key not in graded and other in graded and other not in one.submission.corrected:
                said = f"{one.submission.name}: is the line in {corrections.FILE} for {label(other)}?"
                yield f"{said} Then write {other} in place of {key}. If not, remove it"


def _below_the_checks(done: Sequence[Graded]) -> Iterator[str]:
    """Name the corrections that take points away. The student may have handed in a better piece since."""
    for one in done:
        for number, by in one.submission.corrected.items():
            if number in one.verdicts and by.points < one.verdicts[number].score:
                said = f"{one.submission.name}: {corrections.FILE} gives {in_points(by.points)}"
                yield f"{said} for {label(number)}, but the checks give {one.verdicts[number].score}"


def print_section(title: str, lines: Sequence[str], *, err: bool = False) -> None:
    """Print indented lines below a title. Without lines, print nothing."""
    if lines:
        say(f"\n{title}", err=err)
    for line in lines:
        click.echo(wrapped(line, "  ", "      "), err=err)
