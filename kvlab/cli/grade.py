"""`kvlab grade FILES...`: grade the submissions of a class, for instructors."""

from __future__ import annotations

import contextlib
import glob
import io
import json
import signal
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from pathlib import Path

import click
from msgspec.structs import replace
from rich.cells import cell_len, set_cell_size
from rich.console import Console
from rich.progress import BarColumn, Progress, TextColumn, TimeRemainingColumn

from kvlab.cli.options import FOLDER
from kvlab.cli.terminal.output import say
from kvlab.course.chapters import chapters
from kvlab.course.exercise_interface import Exercise, label, short_label
from kvlab.course.projects.project import MYDB
from kvlab.course.verdict import Check, Key
from kvlab.course.verdict_json import problem
from kvlab.course.workspace import free_name
from kvlab.errors import KvlabError, UserError, listed
from kvlab.grade import corrections
from kvlab.grade.autograder import write_autograder
from kvlab.grade.batch import Graded, Limits, grade_all, in_points
from kvlab.grade.class_statistics import Understood, first_wrong, understood
from kvlab.grade.load_class import LoadedClass, chosen, gather
from kvlab.grade.output import gradebook, similarity_report, table, wins_table
from kvlab.grade.output.class_page import asks_from_the_exam, write_class_page
from kvlab.grade.output.feedback import KINDS, file_names, pack, write_feedback
from kvlab.grade.output.question_pages import write_question_pages
from kvlab.grade.plagiarism.matches import Comparison, compare
from kvlab.grade.question_sheets import sheets_of, with_questions
from kvlab.grade.results_writer import Results
from kvlab.grade.saved_games import Win, replay_all, wins_in
from kvlab.grade.spreadsheet import Rows, as_table, read_rows
from kvlab.grade.submissions import Submission
from kvlab.grade.tracks import ALL_OF_MYDB, OTHER_WAY, required
from kvlab.grade.uploads.archives import VERDICTS
from kvlab.text.wrapping import wrapped
from kvlab.world.print_capture import Prints

NAME_MAX = 28
"""The most letters of a name in the table."""
MISSED_MAX = 3
"""The most checks to name for each chapter."""


def _score(one: Graded, chapter: Exercise) -> str:
    """Format the points of one chapter. A * marks those from a person."""
    if chapter.key in one.submission.corrected:
        return f"{one.scores[chapter.key]:g}/{chapter.points}*"
    if (verdict := one.verdicts.get(chapter.key)) is None:
        return "?" if chapter.key in one.ungraded else "-"
    return "error" if verdict.problem is not None else f"{verdict.score}/{len(verdict.checks)}"


@click.command("grade")
@click.argument("files", nargs=-1, type=click.Path(path_type=Path, exists=True))
@click.option(
    "--chapter", "--project", "--case", "typed", multiple=True, metavar="WHICH",
    help="Grade only this exercise: a chapter of the student's database (mydb-3), all nine (mydb), a piece "
    "(3), a project (gift-card), a case (zombie) or a project file. Can be repeated.  [default: the "
    "required chapters that each student has started]",
)  # fmt: skip
@click.option(
    "--seed",
    type=click.IntRange(min=1),
    default=1,
    show_default=True,
    help="Seed the random test cases. Keep the seed secret from students.",
)
@click.option(
    "--out",
    type=FOLDER,
    help="Write the results to this folder, and reuse the results that are already there.  [default: "
    "reports, or reports/chapter-3 with --chapter 3]",
)
@click.option(
    "--column", "columns", multiple=True, metavar="NAME",
    help="Write the grades into this column of your gradebook. Give one for each --chapter. `new` adds a "
    "column.  [default: the column whose name matches the chapter]",
)  # fmt: skip
@click.option(
    "--no-cap", is_flag=True,
    help="Give a point for each check that passes, even if a main check fails.  [default: such a file gets "
    "less than half of the points]",
)  # fmt: skip
@click.option(
    "--limit",
    "limit_s",
    type=click.IntRange(min=1),
    metavar="SECONDS",
    help="Limit the run time of each submitted file.  [default: 300, or 60 for a piece]",
)
@click.option(
    "--memory", "memory_mb", type=click.IntRange(min=256), default=1024, show_default=True, metavar="MB",
    help="Limit the memory of each submitted file.",
)  # fmt: skip
@click.option(
    "--jobs", type=click.IntRange(min=1), help="Grade this many files in parallel.  [default: one per core]"
)
@click.option(
    "--questions", is_flag=True,
    help="Also write a sheet to print for each student, with three questions about their own file of mydb, "
    "and a key. Without --chapter, it's about the last chapter that they have handed in.",
)  # fmt: skip
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object per student.")
@click.option(
    "--autograder",
    type=click.Choice(["gradescope", "github"]),
    help="Generate an autograder for Gradescope or GitHub instead of grading.",
)
def grade_command(
    files: tuple[Path, ...],
    typed: tuple[str, ...],
    seed: int,
    out: Path | None,
    columns: tuple[str, ...],
    no_cap: bool,
    limit_s: int | None,
    memory_mb: int,
    jobs: int | None,
    questions: bool,
    as_json: bool,
    autograder: str | None,
) -> None:
    """Grade the submissions in FILES: downloads from Canvas, Moodle or Gradescope, or ordinary folders.

    You don't need to unpack zip files. If kvlab can't tell which student a file belongs to, it lists the file
    in answers.csv, where you fill in the student. kvlab also verifies the games that students have won, and
    lists them in wins.csv.

    FILES can include your class list as a CSV, text or Excel file. Use the Canvas gradebook, the Moodle
    grading worksheet, or any table with names and IDs. kvlab then reports missing submissions, and writes a
    file that you can import into the gradebook.

    Each submitted file runs in its own process, with limited time and memory. If you interrupt grading, run
    the same command again to resume.

    Exit code: 0 if every submission got a grade, even a low one, and 1 if a submission needs your review.
    """
    named = chosen(typed)
    numbers = [one.key for one in named]
    if autograder is not None:
        if questions:
            raise UserError("--autograder doesn't grade submissions, so leave out --questions")
        _autograder(autograder, files, named, seed, out or Path(), has_cap=not no_cap)
        return
    if out is None:  # each assignment has a folder of its own, so it keeps its table
        out = Path("reports", _name_of_assignment(named))
    if out.resolve() in [path.resolve() for path in files]:
        raise UserError(f"{out} has the submissions, so the results can't go there. Choose another --out")
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="replace")  # a terminal may lack the letters of a name
    try:
        _protect(files, out)
        gathered = gather(files, typed, out)
        asked = with_questions(gathered.chapters) if questions else []
        heads = gradebook.chosen_columns(gathered.listed, gathered.chapters, columns)
        before, results = read_rows(out / "table.csv"), Results(out)
        if gathered.listed is not None:
            say(f"{gathered.listed.understood}\n", err=as_json)
        wins = [win for one in gathered.submissions for win in wins_in(one, named)]
        limits = Limits(seed, limit_s, memory_mb)
        tell = partial(_json, gathered, wins) if as_json else _table(gathered, are_named=bool(numbers))
        with results:
            _replay(wins, results, limits, jobs)
            done, texts = _grade(gathered, results, limits, jobs, tell, has_cap=not no_cap)
            similar = [compare([one.submission for one in done], of) for of in gathered.chapters]
            fallen = _fallen(before, done, numbers, out / "table.csv")
            gathered.answers.ask(gathered.questions | gathered.team_questions)
            written = _write_tables(results, gathered, done, similar)
            imports, unsure = gradebook.write_grades(results, gathered, done, heads, are_named=bool(numbers))
            written = [*_tidy(results), *written, *imports, *pack(out, texts)]
        found = [understood(chapter, done) for chapter in gathered.chapters]
        write_class_page(out / "class.html", found)
        about_sheets = _write_sheets(done, asked, out, limits, jobs, only_the_last=not named) if asked else []
    except KvlabError as error:
        say(f"kvlab grade: {error}", err=True)
        sys.exit(2)
    except KeyboardInterrupt:
        say(
            "kvlab grade: interrupted. It still finishes the files that are running. To end it now, press "
            f"Ctrl-C again. To continue, type the same command ({out} has the results so far)",
            err=True,
        )
        signal.signal(signal.SIGINT, signal.SIG_DFL)  # the next Ctrl-C ends it without a traceback
        sys.exit(130)
    if not as_json:
        _summary(done, similar, wins, gathered)
        title = f"Students that handed in a game (no points, see {out / wins_table.FILE}):"
        _section(title, list(wins_table.counts(wins)))
        _difficult(found, out / "class.html")
        if len(gathered.chapters) > 1 and not numbers:
            say(
                "\nEach student has points for the chapters that they have begun. To grade only one, add "
                f"`--chapter {gathered.chapters[0].key}`, for example."
            )
        for line in written:
            say(f"\n{line}")
    _section("Questions about their own files:", about_sheets, err=as_json)
    _section("These grades are lower than in the last run:", fallen, err=as_json)
    unsure += _meant_for_the_other_way(gathered, done)
    sys.exit(1 if _needs_a_person(gathered, done, unsure, as_json=as_json) else 0)


def _name_of_assignment(named: Sequence[Exercise]) -> str:
    if not named:
        return ""
    name = "-".join([named[0].label.replace(" ", "-"), *(str(of.key) for of in named[1:])])
    return name.replace("-".join(MYDB), ALL_OF_MYDB)


def _autograder(
    service: str, files: Sequence[Path], named: Sequence[Exercise], seed: int, out: Path, *, has_cap: bool
) -> None:
    if files:
        raise UserError(f"--autograder doesn't grade submissions, so leave out {files[0]}")
    if not named:
        raise UserError("which chapter is the assignment about? Add `--chapter mydb-1`, for example")
    say(write_autograder(service, named, seed, out, has_cap=has_cap))


def _protect(files: Sequence[Path], out: Path) -> None:
    """Raise UserError if a result would replace one of your files."""
    names = ("table.csv", "files.csv", wins_table.FILE, *gradebook.FILES)
    taken = [one.resolve() for name in names for one in out.glob(name)]
    if mine := next((path for path in files if path.resolve() in taken), None):
        raise UserError(f"the results would replace {mine}. Rename it, or choose another --out")


def _fallen(before: Rows, done: Sequence[Graded], numbers: Sequence[Key], last: Path) -> list[str]:
    """Name the grades that fell, and keep the last table: the next run wouldn't know them any more."""
    if fallen := list(table.fallen(before, done, numbers or [*chapters(), *MYDB])):
        fallen.append(f"The last table is now {last.rename(free_name(last, '.csv'))}.")
    return fallen


def _needs_a_person(
    gathered: LoadedClass, done: Sequence[Graded], unsure: list[str], *, as_json: bool
) -> bool:
    """Print what is open, and return whether anything is. With --json, each student's line has their part."""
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
    _section("These need a person:", lines, err=as_json)
    if gathered.questions and not as_json:
        say(f"\n{advice.format(gathered.answers.path)} Then type the same command again.")
    return bool(faults or lines)


def _replay(wins: Sequence[Win], results: Results, limits: Limits, jobs: int | None) -> None:
    """Judge the games that were handed in, and write their table."""
    if not wins:
        return
    with _progress("games") as progress:
        replay_all(wins, results.out / VERDICTS, limits, jobs=jobs, progress=progress)
    results.write(wins_table.FILE, as_table(wins_table.rows(wins)))
    for win in wins:
        win.handed_in.result = f"a game: see {wins_table.FILE}"


def _grade(
    gathered: LoadedClass,
    results: Results,
    limits: Limits,
    jobs: int | None,
    tell: Callable[[Graded], None],
    *,
    has_cap: bool,
) -> tuple[list[Graded], list[tuple[Submission, Path]]]:
    """Grade each student, and write their reports. Returns the grades, and the texts that can be sent."""
    done, texts, every = [], [], gathered.submissions
    with _progress("files") as progress:
        saved = results.out / VERDICTS
        graded = grade_all(
            every, gathered.chapters, saved, limits, jobs=jobs, has_cap=has_cap, progress=progress
        )
        for one, name in zip(graded, file_names(every), strict=True):
            text = write_feedback(results, name, one, gathered.chapters)
            if text and not one.submission.doubts and not gathered.question:
                texts.append((one.submission, text))
            tell(one)
            done.append(_short(one))
    return done, texts


def _write_sheets(
    done: Sequence[Graded],
    asked: Sequence[Exercise],
    out: Path,
    limits: Limits,
    jobs: int | None,
    *,
    only_the_last: bool,
) -> list[str]:
    """Returns what to say about them."""
    with _progress("sheets") as progress:
        saved = out / VERDICTS
        sheets = sheets_of(
            done, asked, saved, limits, only_the_last=only_the_last, jobs=jobs, progress=progress
        )
    return list(write_question_pages(out, sheets))


def _short(one: Graded) -> Graded:
    """Return a grade without what only the student's report shows. A class has thousands of verdicts."""

    def short(check: Check, may_be_an_example: bool) -> Check:
        failure, measurement = check.failure, check.measurement if may_be_an_example else None
        if failure is not None:
            run = failure.counterexample if may_be_an_example else None
            run = run and replace(run, scenario="", printed=Prints(), steps=())
            failure = replace(failure, diagram=(), printed=(), scenario="", counterexample=run)
        name, rule = sys.intern(check.name), sys.intern(check.rule)
        return Check(
            name, rule, check.outcome, failure=failure, measurement=measurement, milestone=check.milestone
        )

    verdicts = {
        key: replace(whole, checks=tuple(short(check, check is first_wrong(whole)) for check in whole.checks))
        for key, whole in one.verdicts.items()
    }
    return replace(one, verdicts=verdicts)


def _write_tables(
    results: Results, gathered: LoadedClass, done: Sequence[Graded], similar: Sequence[Comparison]
) -> list[str]:
    """Write what the instructor reads. Returns what to say about it."""
    files = [row for one in done for row in table.file_rows(one)]
    files += [[one.path, "", "", one.result] for one in gathered.ownerless]
    fates = dict.fromkeys((row[0], row[-1]) for row in files)  # a team's file has a row for each member
    count = Counter(result.partition(":")[0] for _, result in fates)
    by_hand = results.out / corrections.FILE
    notes = similarity_report.notes_by_student(similar)
    points = results.write("table.csv", as_table(table.point_rows(done, gathered.chapters, notes)))
    if not by_hand.exists():
        by_hand.write_text(f"{','.join(corrections.HEADS)}\n", encoding="utf-8")
    written = [
        f"This table is in {points}, and the reports for students are in {results.out / 'feedback'}. To "
        f"change a grade, write a line into {by_hand}, and type the same command again.",
        f"{results.write('files.csv', as_table([table.FILE_HEADS, *files]))} says what became of each file "
        f"({', '.join(f'{result}: {number}' for result, number in count.most_common())}).",
    ]
    if notes:
        page = results.write(similarity_report.FILE, similarity_report.as_page(similar))
        written.append(f"{page} shows the similar files side by side. A match changes no grade.")
    return written


def _tidy(results: Results) -> Iterator[str]:
    """Remove the results of earlier runs, and say which files we have kept."""
    names = [path.name.removesuffix(KINDS[-1]) for path in results.out.glob(f"feedback/*.{KINDS[-1]}")]
    results.remove_stale(
        *gradebook.FILES, *(f"feedback/{glob.escape(name)}{kind}" for name in names for kind in KINDS)
    )
    for folder in results.out.glob("graded/*"):
        with contextlib.suppress(OSError):  # it still has a piece
            folder.rmdir()
    for name, backup in results.changed.items():
        yield f"You have changed {name}, so it's still there, as {backup}."
    if places := {str(results.out / "kept" if "/" in name else to) for name, to in results.unknown.items()}:
        yield f"You may have edited earlier results, so they are still there: {listed(sorted(places))}."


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


@contextlib.contextmanager
def _progress(things: str) -> Iterator[Callable[[int, int], None]]:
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


def _json(gathered: LoadedClass, wins: Sequence[Win], one: Graded) -> None:
    points = {chapter.key: chapter.points for chapter in gathered.chapters}
    scores: dict[Key, dict[str, object]] = {
        number: {"score": verdict.score, "of": len(verdict.checks), "passed": verdict.passed}
        for number, verdict in one.verdicts.items()
    }
    for number, by in one.submission.corrected.items():
        scores.setdefault(number, {"of": points[number], "passed": False})["score"] = by.points
    mine = one.submission
    said = {"student": mine.name, "ids": mine.student.ids, "chapters": scores, "total": one.total or 0}
    theirs = [wins_table.as_fields(win) for win in wins if win.submission.name == mine.name]
    click.echo(json.dumps({**said, "notes": mine.notes, "unrecognized": one.faults, "wins": theirs}))


def _table(gathered: LoadedClass, *, are_named: bool) -> Callable[[Graded], None]:
    """Print the head of the table, and return what prints a row."""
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


def _summary(
    done: Sequence[Graded], similar: Sequence[Comparison], wins: Sequence[Win], gathered: LoadedClass
) -> None:
    """Say what the instructor should look at."""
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
    late = [one.name for one in mine if "late" in one.notes]
    notes = [f"{one.name}: {note}" for one in mine for note in one.notes if note != "late"]
    problems = [f"{'; '.join(names)}, {why}" for why, names in stuck.items()]
    _section("These files can't run, so they have no points:", problems)
    copies = [line for one in similar for line in similarity_report.summary(one)]
    notes += [*_unused(gathered), *_below_the_checks(done)]
    _section("Look at these yourself (no student's report mentions a copy):", [*copies, *notes])
    short = [line for one in similar if (line := similarity_report.not_compared(one))]
    _section(
        "Not compared with other students' files. With so little own code, a match means nothing:", short
    )
    _section(f"Nothing from {len(missing)} of {len(students)}:", ["; ".join(missing)] if missing else [])
    if gathered.team_questions:
        say(
            "Did they work in a team? Canvas names only the member who has uploaded, so the others have no "
            f"grade yet. {gathered.answers.path} has a line for each of them. Write the name of that member "
            "in the column `student`, and type the same command again."
        )
    _section("Late:", ["; ".join(late)] if late else [])


def _difficult(found: Sequence[Understood], page: Path) -> None:
    """Say what most students got wrong, and where the whole page is."""
    lines = [
        f"{short_label(one.chapter.key)}, {missed.failed} of {missed.tried}: {missed.rule}"
        for one in found
        for missed in one.missed[:MISSED_MAX]
    ]
    designs = any(one.designs for one in found)
    if not lines and not designs:
        return
    _section("What was difficult:", lines)
    has = "the designs side by side" if designs else "the commonest failures, for your next lecture"
    say(("" if lines else "\n") + f"{page} has {has}. It has no names, so you can project it.")
    if any(map(asks_from_the_exam, found)):
        say("It answers a question that `kvlab exam` also asks, maybe word for word.")


def _section(title: str, lines: Sequence[str], *, err: bool = False) -> None:
    """Print indented lines below a title. Without lines, print nothing."""
    if lines:
        say(f"\n{title}", err=err)
    for line in lines:
        click.echo(wrapped(line, "  ", "      "), err=err)
