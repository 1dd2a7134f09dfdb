"""`kvlab predict N`, `kvlab break N FILE` and `kvlab measure N`: all of a chapter that needs no code."""

from __future__ import annotations

import json
import sys
from collections.abc import Sequence
from functools import partial
from pathlib import Path

import click

from kvlab.cli.options import FILE, current_path, keep_old
from kvlab.cli.progress.find_workspace import reader_in, your_workspace
from kvlab.cli.progress.next_step import way_after
from kvlab.cli.terminal.output import no_piece, say, show_lines, styled
from kvlab.course.breaking import Became, Broken, report_lines
from kvlab.course.catalog import find_chapter, find_exercise
from kvlab.course.chapters import Chapter
from kvlab.course.curriculum import Step, Stop, Track
from kvlab.course.exercise_interface import Exercise
from kvlab.course.measuring import as_csv, as_lines, explained, measured
from kvlab.course.mydb.mutation.question import COUNT as FILE_QUESTIONS
from kvlab.course.mydb.registry import MYDB
from kvlab.course.predict import Answered, Question, ask_all, questions, recalled, with_answers
from kvlab.course.progress import current_exercise, user_state
from kvlab.course.workspace import Workspace
from kvlab.errors import KvlabError, UserError
from kvlab.script.parse import ScriptError, parse
from kvlab.script.validate import read_scenario, read_source
from kvlab.system import shell
from kvlab.text.wrapping import short_path, width, with_command, wrapped


def _mine() -> Workspace | None:
    """Return the workspace, to save progress. None if you have none: these commands work without it."""
    return your_workspace() if user_state.reader_workspace() else None


def _is_yours(file: Path) -> bool:
    """Return whether a scenario counts for your progress. `kvlab grade` has those of a whole class judged."""
    mine = user_state.reader_workspace()
    return mine is not None and any(path.is_relative_to(mine.folder) for path in (Path.cwd(), file.resolve()))


# -- predict -------------------------------------------------------------------------------------


@click.command("predict")
@click.argument("chapter", callback=no_piece)
@click.option("--answers", metavar="1,3,...", help="Use these answers instead of asking for them.")
@click.option(
    "--mine", "about_mine", is_flag=True, help="Ask three questions about your own file of mydb-1 to mydb-9."
)
@click.option("--seed", type=click.IntRange(min=1), help="With --mine: get other questions.  [default: 1]")
@click.option(
    "--milestone", type=int, metavar="NUMBER", help="With --mine: ask one question about this milestone."
)
def predict_command(
    chapter: str, answers: str | None, about_mine: bool, seed: int | None, milestone: int | None
) -> None:
    """Answer five questions about what the cluster of CHAPTER will do, then see what it does.

    kvlab gets the correct answers by running the cluster.

    With --mine, each question changes one line in a copy of your file, and asks what happens then. Your file
    stays as it is.

    Exit code: 0 if all your answers are correct.
    """
    if about_mine:
        sys.exit(0 if _predict_mine(chapter, answers, seed or 1, milestone) else 1)
    if seed is not None or milestone is not None:
        flag = "--milestone" if seed is None else "--seed"
        raise click.UsageError(f"{flag} is for the questions about your own file. Add --mine")
    if (named := find_exercise(current_exercise.resolved(chapter))).has_file_questions:
        raise UserError(
            f"for questions about your file, add --mine. For those of the chapter, type "
            f"`kvlab predict {named.build_chapter}`"
        )
    of = find_chapter(current_exercise.resolved(chapter), "questions")
    file = of.file("predict.scenario")
    scenario = read_scenario(file)
    given = _choices(answers, questions(scenario))
    if (mine := _mine()) is not None:
        answered = mine.existing_folder(of) / file.name  # before the first question

    # The lesson has asked one of them. Only if you repeat all five, it comes again.
    you = reader_in(mine)
    is_repeat = (of.key, "predict") in (mine.noted() if mine else you.noted)
    of_lesson = questions(scenario)[of.guess - 1]
    earlier = None if is_repeat else recalled(of_lesson, user_state.bookmark().guesses.get(of.number))

    def ask(question: Question) -> int | None:
        click.echo("\n" + click.style(wrapped(question.text, f"{question.number}. "), bold=True))
        for number, choice in enumerate(question.choices, start=1):
            click.echo(wrapped(choice, f"   {number}  "))
        if given is not None:
            click.echo(f"   : {given[question.number - 1] + 1}")
            return given[question.number - 1]
        if earlier is not None and question == of_lesson:
            click.echo(f"   In the lesson, you said: {earlier.in_words[0]}")
            return earlier.said
        return _prompt(question.choices)

    def tell(answered: Answered) -> None:
        click.echo(styled(f"   {answered.sentence}", fg="green" if answered.correct else "red"))

    found = ask_all(scenario, ask, tell, lambda text: click.echo(wrapped(text, "   ")))
    correct = sum(answered.correct for answered in found)
    score = f"{correct} of {len(found)} right."
    you.note(of.key, "predict", f"{correct}/{len(found)}")
    if earlier is None and not is_repeat:
        user_state.save(user_state.Bookmark(guesses={of.number: found[of.guess - 1].in_words}))
    if mine is None:
        click.echo(f"\n{score}")
    else:
        given_text = file.read_text(encoding="utf-8")
        answered_text = with_answers(given_text, scenario, found)
        keep_old(answered, given_text, answered_text)
        answered.write_text(answered_text, encoding="utf-8")
        run = f"kvlab run {shell.quote(short_path(answered))} --world sim"
        click.echo("\n" + with_command(f"{score} To see it again:", run))
        show_lines(way_after(mine, of.key, "predict"))
    sys.exit(0 if correct == len(found) else 1)


def _predict_mine(typed: str, answers: str | None, seed: int, milestone: int | None) -> bool:
    from kvlab.cli.predict_mine import (  # other commands don't wait for its imports
        predict_milestone,
        predict_mine,
    )

    of = find_exercise(current_exercise.resolved(typed))
    if of.build_chapter is not None:
        of = find_exercise(Stop(of.build_chapter, Step.BUILD).key_on(Track.MYDB))
    if not of.has_file_questions:
        raise UserError(f"--mine asks about your file of {MYDB[0]} to {MYDB[-1]}, and not of {of.label}")
    words = None if answers is None else _words(answers, FILE_QUESTIONS if milestone is None else 1)

    def choose(number: int, choices: Sequence[str]) -> int:
        if words is None:
            return _prompt(choices)
        click.echo(f"   : {words[number - 1]}")
        return _choice(choices, words[number - 1])

    if milestone is not None:
        return predict_milestone(of, your_workspace(), milestone, seed, choose)
    return predict_mine(of, your_workspace(), seed, choose)


def _prompt(choices: Sequence[str]) -> int:
    return int(click.prompt(f"   1 to {len(choices)}, or q to quit", value_proc=partial(_choice, choices)))


def _choice(choices: Sequence[str], typed: str) -> int:
    """Read the number of a choice. Returns the choice, counted from 0."""
    count = len(choices)
    if typed.strip() == "q":
        raise click.Abort
    if not typed.strip().isdecimal() or not 1 <= int(typed) <= count:
        raise click.UsageError(f"type the number of a choice, 1 to {count}, or q to quit, not {typed!r}")
    return int(typed) - 1


def _choices(answers: str | None, asked: Sequence[Question]) -> list[int] | None:
    """Read --answers. Returns the choices, counted from 0."""
    if answers is None:
        return None
    return list(map(_choice, (one.choices for one in asked), _words(answers, len(asked))))


def _words(answers: str, count: int) -> list[str]:
    words = answers.split(",")
    if len(words) != count:
        wanted = "one number" if count == 1 else f"{count} numbers with commas between them"
        raise UserError(f"expected {wanted}, not {answers!r}")
    return words


# -- break ---------------------------------------------------------------------------------------


@click.command("break")
@click.argument("chapter", callback=no_piece)
@click.argument("file", type=click.Path(path_type=Path), required=False)
@click.option("--play", is_flag=True, help="Attack in a game, in which you control the network.")
@click.option("--second", is_flag=True, help="With --play: open the chapter's second level, which is harder.")
@click.option(
    "--mine", "with_mine", is_flag=True, help="With --play: attack your pieces, or your fix for a case."
)
@click.option("--piece", type=FILE, callback=current_path, help="With --play: attack the code in this file.")
@click.option("--plain", is_flag=True, help="With --play: print text, and read choices from stdin.")
@click.option("--ascii", "ascii_only", is_flag=True, help="With --play: draw with ASCII characters only.")
@click.option("--json", "as_json", is_flag=True, help="Print the result as a JSON object.")
def break_command(
    chapter: str,
    file: Path | None,
    play: bool,
    second: bool,
    with_mine: bool,
    piece: Path | None,
    plain: bool,
    ascii_only: bool,
    as_json: bool,
) -> None:
    """Make the database of CHAPTER violate a guarantee.

    With --play, you attack the database in a game. If you win, kvlab saves your moves in the scenario
    break.scenario. Without --play, kvlab runs the attack in the scenario FILE (default: your break.scenario).

    CHAPTER can also be a case, such as stale-cache. The nodes then run the case's buggy starter code, and
    FILE may contain only the moves that are allowed in that case's game. In the game, press m to attack your
    fixed code instead. Wins against your own code aren't saved.

    Exit code: 0 if the guarantee is violated, 1 if it holds, 2 if FILE is invalid.
    """
    if play and file is not None:
        raise click.UsageError(f"--play takes no FILE. Leave out {file} to play, or --play to try that file")
    if play and as_json:
        raise click.UsageError("--json is for a scenario. To play with a program, use --plain")
    flags = {
        "--second": second,
        "--mine": with_mine,
        "--piece": piece,
        "--plain": plain,
        "--ascii": ascii_only,
    }
    for flag, is_given in flags.items():
        if is_given and not play:
            raise click.UsageError(f"{flag} is for the game. Add --play")
    mine = _mine() if file is None or not file.exists() or _is_yours(file) else None
    if play:
        from kvlab.cli.play_level import play_level, play_with_yours  # other commands don't wait for these

        of = _to_break(chapter)
        if with_mine or piece is not None:
            has_won = play_with_yours(of, mine, piece, second=second, plain=plain, ascii_only=ascii_only)
        else:
            has_won = play_level(of, mine, second=second, plain=plain, ascii_only=ascii_only)
        sys.exit(0 if has_won else 1)
    try:
        of = _to_break(chapter)
        file = _scenario_of(of, file, mine)
        tried = _judged(of, file)
    except KvlabError as error:
        if as_json and isinstance(error, UserError):
            click.echo(json.dumps({"result": "refused", "why": str(error).splitlines()[0]}))
        say(str(error) if isinstance(error, ScriptError) else f"kvlab break: {error}", err=True)
        sys.exit(2)
    has_won = tried.became is Became.BROKEN
    if as_json:
        click.echo(json.dumps({"result": "won" if has_won else "not won", "why": tried.sentence}))
    else:
        _report(of, tried, file)
    if has_won and mine is not None:
        mine.note(of.key, "break", file.name)
        if not as_json and of.breaks:
            show_lines(way_after(mine, of.key, "break"))
    sys.exit(0 if has_won else 1)


def _to_break(chapter: str) -> Exercise:
    of = find_exercise(typed := current_exercise.resolved(chapter))
    return of if of.has_level else find_chapter(typed, "promise to break")


def _scenario_of(of: Exercise, file: Path | None, mine: Workspace | None) -> Path:
    """Return the file that you have named, or else your break.scenario. Raises UserError."""
    play = f"`kvlab break {of.key} --play`"
    if file is not None:
        if mine is not None and not file.exists() and len(file.parts) == 1:
            return short_path(mine.existing_folder(of) / file)
        return file
    if mine is None:
        how = f"Type `kvlab break {of.key} FILE`. In your workspace, you can leave out FILE"
        game = f". Or play it as a game: {play}" if of.has_level else ""
        raise UserError(f"which scenario? {how}{game}")
    saved = mine.existing_folder(of) / "break.scenario"
    if not of.breaks and not saved.exists():
        raise UserError(f"you have no saved win of {of.label} yet. Type {play}")
    return short_path(saved)


def _judged(of: Exercise, file: Path) -> Broken:
    from kvlab.game.level import level_of  # as above
    from kvlab.game.saved.verify import judge_scenario, replayed

    if isinstance(of, Chapter):
        return judge_scenario(of, read_scenario(file))
    return replayed(level_of(of), parse(read_source(file), str(file)))


def _report(of: Exercise, tried: Broken, file: Path) -> None:
    show_lines(report_lines(of, tried, width()))
    run = f"kvlab run {shell.quote(file)} --world sim"
    if of.breaks:
        click.echo("\n" + with_command("To watch it:", run))
        if tried.became is not Became.BROKEN:
            click.echo("All commands: kvlab run --help")
    elif file.with_name(of.piece).is_file():
        click.echo("\n" + with_command(f"To try it on the {of.piece} next to it:", run))


# -- measure -------------------------------------------------------------------------------------


@click.command("measure")
@click.argument("chapter", callback=no_piece)
@click.option("--csv", "csv_file", type=FILE, help="Write the CSV to this file.")
@click.option("--quick", is_flag=True, help="Finish in about a second, with less precise results.")
def measure_command(chapter: str, csv_file: Path | None, quick: bool) -> None:
    """Run the experiment of CHAPTER, and compare the results with the theory.

    You get a table, a plot and a CSV file.
    """
    of = find_chapter(current_exercise.resolved(chapter), "experiment")
    if (mine := _mine()) is not None:
        csv_file = csv_file or mine.existing_folder(of) / "measure.csv"
    for line in explained(of, width()):
        click.echo(line)
    table = measured(of, quick=quick, tell=lambda text: say(text, err=True))
    for line in as_lines(table, width()):
        click.echo(line)
    if mine is not None:
        mine.note(of.key, "measure")
    if csv_file is not None:
        keep_old(csv_file, as_csv(table))
        csv_file.write_text(as_csv(table), encoding="utf-8")
        say(f"\nThe numbers are in {short_path(csv_file)}.")
        if table.second is not None:
            second_file = csv_file.with_name(f"{csv_file.stem}_beside{csv_file.suffix}")
            keep_old(second_file, as_csv(table.second))
            second_file.write_text(as_csv(table.second), encoding="utf-8")
            say(f"The second table is in {short_path(second_file)}.")
