"""`kvlab check [N]`: say what works and what doesn't yet."""

from __future__ import annotations

import contextlib
import re
import sys
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

import click
from msgspec.structs import replace

from kvlab.cli.options import FILE, current_path, keep_old
from kvlab.cli.progress.find_workspace import your_workspace
from kvlab.cli.progress.next_step import after_pass
from kvlab.cli.progress.start_mydb import opened
from kvlab.cli.terminal.check_status import showing_progress
from kvlab.cli.terminal.output import no_piece, not_written, say, show_lines
from kvlab.course import verdict_json, workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.milestone_text import pitfall_sentence, shows_task, skipped_pitfall
from kvlab.course.mydb.registry import LOAD
from kvlab.course.pieces.piece import Piece
from kvlab.course.progress import checkpoints, current_exercise
from kvlab.course.progress.git_merge_rules import add_lines
from kvlab.course.released_files import checks_named
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.job import Caching, CheckOptions
from kvlab.course.runner.watcher import interactive_options
from kvlab.course.verdict import Verdict
from kvlab.course.verdict_text import ROWS, Layout, Line, colored, rows_of_prints, verdict_lines
from kvlab.errors import KvlabError, UserError
from kvlab.explain.text.report import TO_PLAY, report_size
from kvlab.script.debugger import KEYS, Quit
from kvlab.system import shell
from kvlab.text.paths import path_from
from kvlab.text.script_words import quoted
from kvlab.text.textfile import pinned, read_text
from kvlab.text.wrapping import short_path, width, with_command

NAME_MAX = 16
TO_WATCH_A_LOAD = "Watch this run:"
TO_THE_CHALLENGE = "How few servers do you need?"
EXIT_INTERRUPTED = 130


def _short(name: str) -> str:
    """Shorten a check's name at a word, so a command with it fits into a line."""
    words = name.removeprefix("check_")
    return words if len(words) <= NAME_MAX else words[: NAME_MAX + 1].rpartition("_")[0]


@click.command("check")
@click.argument("chapter", required=False, callback=no_piece)
@click.option("--piece", type=FILE, callback=current_path, help="Check this file.")
@click.option(
    "--seed", type=click.IntRange(min=1), default=1, show_default=True, help="Seed the random test cases."
)
@click.option("--only", multiple=True, metavar="CHECK", help="Run only this check.")
@click.option("--all", "whole", is_flag=True, help="Explain every failure, not only the first.")
@click.option(
    "--pdb",
    "debugged",
    is_flag=True,
    help="Show the report, then run the first failure again in pdb. Stop at the failure in your code, and "
    "at each breakpoint().",
)
@click.option(
    "--play",
    is_flag=True,
    help="For mydb, a project or a case: step through the first failure in the debugger, and check again "
    "after each save. A failure under load plays in charts. If all checks of mydb or a case pass, replay a "
    "successful run.",
)
@click.option("--plain", is_flag=True, help="With --play: print text, and read choices from stdin.")
@click.option("--ascii", "ascii_only", is_flag=True, help="With --play: draw with ASCII characters only.")
@click.option(
    "--challenge",
    is_flag=True,
    help="For mydb-load: if all checks pass, find the fewest servers with which your file gets through a "
    "busy day. That can take minutes, and gives no points.",
)
@click.option("--json", "as_json", is_flag=True, help="Print the result as a JSON object.")
@click.option("--junit", type=FILE, help="Write a JUnit XML file.")
@click.option("--gradescope", type=FILE, help="Write Gradescope's results.json.")
def check_command(
    chapter: str | None,
    piece: Path | None,
    seed: int,
    only: tuple[str, ...],
    whole: bool,
    debugged: bool,
    play: bool,
    plain: bool,
    ascii_only: bool,
    challenge: bool,
    as_json: bool,
    junit: Path | None,
    gradescope: Path | None,
) -> None:
    """Run the checks of an exercise on your code.

    CHAPTER names the exercise: a chapter of your database (mydb-5), a piece (5), a project (gift-card), a
    case (stale-cache) or a teacher's project file.

    Without CHAPTER, kvlab checks the exercise in the current folder, or else the exercise that you are
    working on. If that exercise has already passed, kvlab checks your next exercise instead.

    For projects and cases, kvlab stops at the first failed check, unless you add --all. The checks of mydb
    consist of small milestones, and kvlab stops at the first of those that fails.

    For teachers: to test your own project file, pass your solution with --piece. If the project has starter
    code, kvlab also verifies that the starter code fails the checks.

    Exit code: 0 if all checks pass, 1 if one fails, 2 if there is nothing to check or a file can't be
    written.
    """
    if (plain or ascii_only) and not play:
        raise click.UsageError(f"{'--plain' if plain else '--ascii'} is for the board. Add --play")
    if play and as_json:
        raise click.UsageError("--json is for a program. To watch with a program, use --plain")
    if challenge and any((only, debugged, play, junit, gradescope)):
        raise click.UsageError("--challenge doesn't go with --only, --pdb, --play, --junit or --gradescope")
    try:
        mine, of, path = _to_check(chapter, piece)
        if play and not of.has_board:
            raise UserError(
                f"only mydb, projects and cases play on a board, and this is {of.label}. Leave out --play"
            )
        if challenge and not of.has_challenge:
            raise UserError(f"only {LOAD} has a challenge, and this is {of.key}. Leave out --challenge")
        version = "" if mine is None else mine.version(of)
        reported = any((as_json, junit, gradescope))
        only = tuple(checks_named(of, only))
        again = _command(of, chapter, piece)
        columns, rows = report_size()  # the next command takes the last row
        layout = Layout(whole=whole, columns=width(), rows=rows - 1, report_columns=columns)
        lines_of = partial(verdict_lines, again=again, layout=layout, piece=str(piece or ""))
        if debugged and reported:
            raise UserError("a run with --pdb is never a grade. Leave out --json, --junit and --gradescope")
        if debugged and play:
            raise UserError("--pdb and --play are two debuggers. Leave out one of them")
        options = replace(interactive_options(mine, of), seed=seed, only=only, run_all=whole or reported)
        if debugged:
            sys.exit(0 if _debug(of, path, options, lines_of) else 1)
        options = replace(options, caching=_caching(is_reported=reported, play=play))
        if junit or gradescope:  # the optional milestone's time would count against the limit of a grade
            options = replace(options, run_optional=False, cores=1)
        checked_text = _text_of(path)
        with showing_progress(of, partial(_before_the_trace, lines_of)) as report:
            verdict = check_piece(of, path, options, report=report)
        of_the_starter, is_fit = _proofread(of, seed) if piece and not only else ([], True)
    except KvlabError as error:
        say(f"kvlab check: {error}", err=True)
        sys.exit(2)
    progress = None if only else mine  # a part of the checks is no progress
    # Save before printing: a closed pipe, as with `| head`, ends the command.
    unsaved: list[str] = []
    if progress and verdict.is_grade:
        with _saving(unsaved):
            progress.note_checked(of, version, verdict.passed, f"seed={seed}")
            checkpoints.save(progress, of, verdict)
    for file, formatted in ((junit, verdict_json.junit), (gradescope, verdict_json.gradescope)):
        if file is not None:
            with _saving(unsaved):
                _write_report(file, formatted([verdict]))
    if challenge and verdict.passed:
        for why in unsaved:
            say(f"kvlab check: {why}", err=True)
        sys.exit(_challenge(of, verdict, as_json=as_json) or (2 if unsaved else 0))
    if as_json:
        click.echo(verdict_json.as_json(verdict))
    elif _text_of(path) == checked_text:
        show_lines(_with_the_way_on(lines_of(verdict), of, verdict, progress))
    else:
        show_lines(lines_of(verdict))
        say(f"\n{path.name} has changed during this check, so this result is old. Check it again.")
    for sentence in of_the_starter:
        say(sentence, err=as_json)
    with _saving(unsaved):
        _offer_failure(mine, of, verdict, quiet=as_json, whole=whole)
    for why in unsaved:
        say(f"kvlab check: {why}", err=True)
    if play:
        from kvlab.cli.play_level import play_verdict  # a check doesn't wait for the game's imports

        last = play_verdict(of, mine, verdict, plain=plain, ascii_only=ascii_only, only=only)
        if last is not verdict:
            say("\nThe result of your last save:")
            show_lines(_with_the_way_on(lines_of(verdict := last), of, verdict, progress))
    elif shows_task(verdict) and verdict.first and verdict.first.has_a_run and not (as_json or whole):
        chosen = _options([verdict.first.name], seed)
        click.echo(with_command("To see why:", " ".join([again, *chosen])))
    elif not (as_json or (verdict.passed and progress)) and (way := way_to_the_board(of, verdict)):
        chosen = _options(only, seed)
        click.secho(with_command(way, " ".join([again, *chosen, "--play"])), bold=not verdict.passed)
    if challenge:
        say("kvlab check: the challenge is only for a file that passes all checks.", err=True)
    elif of.has_challenge and verdict.passed and not (as_json or only):
        click.echo(with_command(TO_THE_CHALLENGE, f"{again} --challenge"))
    if unsaved:
        sys.exit(2)
    sys.exit(0 if verdict.passed and is_fit else 1)


def _challenge(of: Exercise, passed: Verdict, *, as_json: bool) -> int:
    """Search for the fewest servers, and print the result. Return the exit code."""
    from kvlab.cli.terminal.challenge import run_challenge  # a check doesn't wait for its imports

    if not as_json:
        say(f"All {len(passed.checks)} checks pass.\n")
    result, is_interrupted = run_challenge(of, passed, quiet=as_json)
    if as_json:
        click.echo(verdict_json.as_json(replace(passed, challenge=result)))
    return EXIT_INTERRUPTED if is_interrupted else 0


def _text_of(path: Path) -> str | None:
    """Return None if the file can't be read. The check says why."""
    with contextlib.suppress(OSError):
        return read_text(path)
    return None


def _options(only: Sequence[str], seed: int) -> list[str]:
    words = [word for name in only for word in ("--only", name)]
    return words if seed == 1 else [*words, "--seed", str(seed)]


def _with_the_way_on(
    lines: list[Line], of: Exercise, verdict: Verdict, progress: workspace.Workspace | None
) -> list[Line]:
    if progress is not None and (number := skipped_pitfall(verdict)):
        ask = f"kvlab predict {of.key} --mine --milestone {number}"
        lines = [*lines, *colored(with_command(f"{pitfall_sentence(number)} For a question about it:", ask))]
    if progress is None or not verdict.passed:
        return lines
    return [*lines, ("", ""), *after_pass(progress, of, width())]


def way_to_the_board(of: Exercise, verdict: Verdict) -> str:
    """Return the words before the command with --play. "": it would show nothing."""
    if not of.has_board:
        return ""
    if verdict.passed and of.milestones:
        return "To watch the bad day end well:" if any(check.scenario for check in verdict.checks) else ""
    if verdict.passed:
        return "Try your attack on your repair:" if of.has_level else ""
    if (first := verdict.first) is None or first.failure is None or not first.has_a_run:
        return ""
    found = first.failure.counterexample
    return TO_WATCH_A_LOAD if found is not None and found.load is not None else TO_PLAY


def _to_check(chapter: str | None, piece: Path | None) -> tuple[workspace.Workspace | None, Exercise, Path]:
    """Return your folder, unless you have named a file. Then the exercise, and the file. Raises UserError."""
    if piece is None:
        mine = your_workspace()
        of = opened(mine, chapter)
        return mine, of, mine.piece(of)
    if chapter is None:
        raise UserError(
            "which chapter is this piece from? Type `kvlab check 1 --piece store.py`, for example"
        )
    if not piece.is_file():
        raise UserError(f"there is no file {piece}")
    return None, find_exercise(current_exercise.resolved(chapter)), piece.resolve()


def _proofread(of: Exercise, seed: int) -> tuple[list[str], bool]:
    """For a teacher's case, say whether its starter fails and its level can be won. Also return that."""
    if not (of.is_teachers and of.needs_repair):
        return [], True
    from kvlab.game.validate_case import proofread  # a student's check doesn't wait for the game's imports

    return proofread(of, seed)


def _command(of: Exercise, chapter: str | None, piece: Path | None) -> str:
    """Return the command that checks the same file again."""
    name = chapter if chapter and of.is_teachers else str(of.key)
    return shell.join(["kvlab", "check", name, *(["--piece", str(piece)] if piece else [])])


def _write_report(file: Path, text: str) -> None:
    """Replace an earlier report. Keep any other file, such as the one in `--junit mydb_3.py`."""
    if file.is_file() and not re.search(rb'<testsuites\b|"stdout_visibility"', file.read_bytes()):
        keep_old(file)
    file.write_text(text, encoding="utf-8")


def _offer_failure(
    mine: workspace.Workspace | None, of: Exercise, verdict: Verdict, quiet: bool, whole: bool
) -> None:
    """Save the run of the first failure, and say how to watch it."""
    if mine is not None or (of.is_design and not quiet):
        run = saved_failure(of, verdict, mine.folder if mine else Path())
        has_a_next_command = bool(way_to_the_board(of, verdict))
        if run and not quiet and (whole or not has_a_next_command):
            verb = "run" if has_a_next_command else "watch"
            click.echo(with_command(f"To {verb} the first failure:", run))


def saved_failure(of: Exercise, verdict: Verdict, folder: Path) -> str:
    """Save the run of the first failure, and return the command that plays it. "" if there is none."""
    first = verdict.first
    if first is None or first.failure is None or not (text := first.failure.scenario):
        return ""
    (folder := folder / "failures").mkdir(exist_ok=True)
    if verdict.seed != 1:  # the run names it, and it may be that of a class
        add_lines(folder / ".gitignore", [b"*"])
    if of.is_design:
        begin, text, mine = of.module, _with_relative_stage(folder, text, Path(verdict.piece)), ""
    else:
        begin, mine = f"{of.key:02}", " --mine"
    file = folder / f"{begin}_{_short(first.name)}.scenario"
    file.write_text(text, encoding="utf-8")
    return f"kvlab run {shell.quote(short_path(file))} --world sim{mine}"


def _with_relative_stage(folder: Path, scenario: str, piece: Path) -> str:
    """Return the run of a project's failed check as a file in this folder, from which it finds the piece."""
    stage = f"cluster stage={quoted(path_from(folder.resolve(), piece))}"
    return re.sub(r'(?m)^cluster stage=("(?:[^"\\]|\\.)*"|\S+)', lambda _: stage, scenario, count=1)


def _before_the_trace(lines_of: Callable[..., list[Line]], verdict: Verdict) -> list[Line]:
    """Make room for the whole report, so the terminal scrolls now, and not while you read."""
    lines = lines_of(verdict, tracing=True)
    columns, rows = report_size()
    rows = 0 if shows_task(verdict) else rows_of_prints(verdict, columns) + min(rows, ROWS + 1)
    return lines + [("", "")] * (rows - len(lines))


def _caching(*, is_reported: bool, play: bool) -> Caching:
    """An autograder may read only the exit code. So without a terminal, no stored result is trusted."""
    if is_reported:
        return Caching.OFF
    return Caching.REUSE if play or sys.stdout.isatty() else Caching.REFRESH


def _debug(
    of: Exercise, path: Path, options: CheckOptions, lines_of: Callable[[Verdict], list[Line]]
) -> bool:
    """Show the verdict, and let the reader step through their code. Return whether all checks passed."""
    from kvlab.course.runner.debug_process import debug_design  # both are slow to import
    from kvlab.course.runner.debugging import debug

    def show(verdict: Verdict) -> None:
        show_lines(lines_of(verdict))
        say(f"\nNow with the debugger. {KEYS}\n", bold=True)

    passed = False
    if isinstance(of, Piece):
        with contextlib.suppress(Quit):
            passed = debug(of, path, options.seed, options.only, show).passed
    else:
        with pinned(filter(Path.is_file, [path])):  # you may save the file while the debugger waits
            # Here a breakpoint does nothing, but in the other commands it fails a check.
            may_stop = any(word in read_text(path) for word in ("breakpoint", "pdb"))
            caching = Caching.OFF if may_stop else Caching.REUSE
            options = replace(options, checkpoint=None, skips_breakpoints=True, caching=caching)
            with showing_progress(of) as report:
                verdict = check_piece(of, path, options, report=report)
            show_lines(lines_of(verdict))
            debug_design(of, verdict)
        passed = verdict.passed
    say(f"\nA run with --pdb isn't noted in your progress. `kvlab check {of.key}` does that.")
    return passed


@contextlib.contextmanager
def _saving(unsaved: list[str]) -> Iterator[None]:
    """If something can't be saved, remember why, and go on."""
    try:
        yield
    except KvlabError as error:
        unsaved.append(str(error))
    except OSError as error:
        unsaved.append(not_written(error))
