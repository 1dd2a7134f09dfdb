"""`kvlab grade FILES...`: grade the submissions of a class, for instructors."""

from __future__ import annotations

import contextlib
import glob
import io
import sys
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

import click
from msgspec.structs import replace

from kvlab.cli.grade_output import (
    print_json,
    print_open_questions,
    print_section,
    print_summary,
    progress_bar,
    start_table,
)
from kvlab.cli.options import FOLDER
from kvlab.cli.terminal.output import say
from kvlab.course.chapters import chapters
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.registry import LOAD, MYDB
from kvlab.course.verdict import Check, Key
from kvlab.errors import KvlabError, UserError, listed
from kvlab.grade import corrections
from kvlab.grade.autograder import write_autograder
from kvlab.grade.batch import Graded, Limits, grade_all
from kvlab.grade.class_statistics import first_wrong, understood
from kvlab.grade.load_class import LoadedClass, chosen, gather
from kvlab.grade.output import gradebook, similarity_report, table, wins_table
from kvlab.grade.output.class_page import class_page
from kvlab.grade.output.feedback import KINDS, file_names, pack, write_feedback
from kvlab.grade.output.question_pages import write_question_pages
from kvlab.grade.plagiarism.matches import Comparison, compare
from kvlab.grade.question_sheets import sheets_of, with_questions
from kvlab.grade.results_writer import Results
from kvlab.grade.saved_games import Win, replay_all, wins_in
from kvlab.grade.seed import FILE as SEED_FILE
from kvlab.grade.seed import HOME_SEED, save_seed, saved_seed, secret_seed
from kvlab.grade.spreadsheet import Rows, as_table, read_rows
from kvlab.grade.submissions import Submission
from kvlab.grade.tracks import ALL_OF_MYDB
from kvlab.grade.uploads.archives import VERDICTS
from kvlab.system.signals import let_ctrl_c_kill
from kvlab.text.backups import back_up, backup_note
from kvlab.text.paths import held_file
from kvlab.world.print_capture import Prints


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
    help="Seed the random test cases. kvlab keeps the seed with the results.  [default: the seed of the "
    "results that are already there, or else a new secret one]",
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
@click.option(
    "--challenge", is_flag=True,
    help="Also find the fewest servers for each file that passes mydb-load, for the class's page or "
    "Gradescope's leaderboard. That can take minutes for each file, and changes no points.",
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
    seed: int | None,
    out: Path | None,
    columns: tuple[str, ...],
    no_cap: bool,
    limit_s: int | None,
    memory_mb: int,
    jobs: int | None,
    questions: bool,
    challenge: bool,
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
    if challenge and not any(one.has_challenge for one in named):
        raise UserError(f"only {LOAD} has a challenge. Add `--chapter {LOAD}`, or leave out --challenge")
    if autograder is not None:
        if questions:
            raise UserError("--autograder doesn't grade submissions, so leave out --questions")
        _autograder(autograder, files, named, seed, out or Path(), has_cap=not no_cap, challenge=challenge)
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
        limits = Limits(seed or saved_seed(out) or secret_seed(), limit_s, memory_mb)
        tell = (
            partial(print_json, gathered, wins) if as_json else start_table(gathered, are_named=bool(numbers))
        )
        with results:
            about_the_seed = _keep_seed(out, limits.seed)
            _replay(wins, results, limits, jobs)
            done, texts = _grade(
                gathered, results, limits, jobs, tell, has_cap=not no_cap, challenge=challenge
            )
            similar = [compare([one.submission for one in done], of) for of in gathered.chapters]
            fallen = _fallen(before, done, numbers, out / "table.csv")
            gathered.answers.ask(gathered.questions | gathered.team_questions)
            written = _keep_other_exercises(before, gathered.chapters, out / "table.csv")
            written += _write_tables(results, gathered, done, similar)
            imports, unsure = gradebook.write_grades(results, gathered, done, heads, are_named=bool(numbers))
            found = [understood(chapter, done) for chapter in gathered.chapters]
            results.write("class.html", class_page(found).encode())
            written = [*_tidy(results), *written, *imports, *pack(out, texts)]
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
        let_ctrl_c_kill()
        sys.exit(130)
    if not as_json:
        print_summary(gathered, done, similar, wins, found, out, are_named=bool(numbers))
        for line in written:
            say(f"\n{line}")
    if not (as_json and seed):
        say(f"\n{about_the_seed}", err=as_json)
    print_section("Questions about their own files:", about_sheets, err=as_json)
    print_section("These grades are lower than in the last run:", fallen, err=as_json)
    sys.exit(1 if print_open_questions(gathered, done, unsure, as_json=as_json) else 0)


def _name_of_assignment(named: Sequence[Exercise]) -> str:
    if not named:
        return ""
    name = "-".join([named[0].label.replace(" ", "-"), *(str(of.key) for of in named[1:])])
    return name.replace("-".join(MYDB), ALL_OF_MYDB)


def _autograder(
    service: str,
    files: Sequence[Path],
    named: Sequence[Exercise],
    seed: int | None,
    out: Path,
    *,
    has_cap: bool,
    challenge: bool,
) -> None:
    if files:
        raise UserError(f"--autograder doesn't grade submissions, so leave out {files[0]}")
    if not named:
        raise UserError("which chapter is the assignment about? Add `--chapter mydb-1`, for example")
    say(write_autograder(service, named, seed, out, has_cap=has_cap, challenge=challenge))


def _keep_seed(out: Path, seed: int) -> str:
    """Save the seed with the results, and return what to say about it."""
    said = f"Graded with seed {seed}. The next run into {out} takes it from {SEED_FILE}."
    if seed == HOME_SEED:
        said += " Students have its inputs at home. For secret ones, grade into a new folder without --seed."
    return f"{said} {backup_note(save_seed(out, seed))}".rstrip()


def _protect(files: Sequence[Path], out: Path) -> None:
    """Raise UserError if a result would replace one of your files, and OSError if Excel has a table open."""
    names = ("table.csv", "files.csv", wins_table.FILE, *gradebook.FILES)
    taken = [one.resolve() for name in names for one in out.glob(name)]
    if mine := next((path for path in files if path.resolve() in taken), None):
        raise UserError(f"the results would replace {mine}. Rename it, or choose another --out")
    for table_file in taken:  # now, so the old tables stay together, and no grade falls unreported
        try:
            table_file.open("r+b").close()
        except OSError as error:
            if held_file(error):
                raise


def _fallen(before: Rows, done: Sequence[Graded], numbers: Sequence[Key], last: Path) -> list[str]:
    """Name the grades that fell, and keep the last table: the next run wouldn't know them any more."""
    if fallen := list(table.fallen(before, done, numbers or [*chapters(), *MYDB])):
        fallen.append(f"The last table is now {back_up([last])[0]}.")
    return fallen


def _keep_other_exercises(before: Rows, graded: Sequence[Exercise], last: Path) -> list[str]:
    """Keep the last table if it has points for an exercise that the new one lacks. Say where it is."""
    others = table.exercises_in(before) - {one.label for one in graded}
    if not others or not last.exists():
        return []
    (backup,) = back_up([last])
    return [f"The last table has the points for {listed(sorted(others))}, so it's still there, as {backup}."]


def _replay(wins: Sequence[Win], results: Results, limits: Limits, jobs: int | None) -> None:
    """Judge the games that were handed in, and write their table."""
    if not wins:
        return
    with progress_bar("games") as progress:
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
    challenge: bool,
) -> tuple[list[Graded], list[tuple[Submission, Path]]]:
    """Grade each student, and write their reports. Returns the grades, and the texts that can be sent."""
    done, texts, every = [], [], gathered.submissions
    with progress_bar("files") as progress:
        saved = results.out / VERDICTS
        graded = grade_all(
            every,
            gathered.chapters,
            saved,
            limits,
            jobs=jobs,
            has_cap=has_cap,
            challenge=challenge,
            progress=progress,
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
    """Write each student's question sheet, and the key. Return the lines to print about them."""
    with progress_bar("sheets") as progress:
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
    """Write the tables and the similarity report. Return the lines to print about them."""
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
