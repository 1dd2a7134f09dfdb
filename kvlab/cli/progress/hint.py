"""`kvlab hint`: show the next tip."""

from __future__ import annotations

import click

from kvlab.cli.progress.find_workspace import your_workspace
from kvlab.cli.progress.start_mydb import opened
from kvlab.cli.terminal.check_status import showing_progress
from kvlab.cli.terminal.output import no_piece, say, show_lines
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.milestone_text import task_lines
from kvlab.course.mydb.tips import CHANGES_TITLE, Changes, Tips, tips_for, tips_label
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.watcher import interactive_options
from kvlab.course.workspace import Workspace
from kvlab.errors import UserError
from kvlab.text.textfile import read_text
from kvlab.text.wrapping import rewrapped, width

_DIFF_COLORS = {"+": "green", "-": "red"}


@click.command("hint")
@click.argument("chapter", required=False, callback=no_piece)
@click.option("--again", is_flag=True, help="Show only the tips that you have already seen.")
def hint_command(chapter: str | None, again: bool) -> None:
    """Show the next tip for CHAPTER or a project. The last tips reveal nearly the whole solution.

    For a chapter of your database, such as mydb-5, the tips are about your current milestone.
    """
    mine = your_workspace()
    show_fitting_hint(mine, opened(mine, chapter), again=again)


def show_fitting_hint(mine: Workspace, of: Exercise, *, again: bool = False, key: str = "") -> None:
    """Show a tip for the file as it is now. `key`: the one that has asked for it. Raises UserError."""
    if not of.hints:
        raise UserError(f"{of.label} has no tips. `kvlab check {of.key}` shows a run that goes wrong")
    show_hint(mine, of, _fitting_tips(mine, of), again=again, key=key)


def show_hint(mine: Workspace, of: Exercise, tips: Tips, *, again: bool = False, key: str = "") -> None:
    """Show one more of these tips, which may be a milestone's. `again`: show those that you've seen."""
    known, milestone, changes = tips
    if changes is not None:
        _show_changes(changes)
    if not known:
        return
    had = min(mine.hints_seen(of.key, milestone), len(known))
    if had and milestone is not None and milestone.name not in mine.tips_seen(of.key):
        mine.note_hints(of.key, had, milestone)
        again = True  # the count is that of its check, so you haven't read these yet
    upto = had if again else min(had + 1, len(known))
    if again and not had:
        if changes is not None:
            return
        about = "this milestone" if milestone else of.label
        raise UserError(f"you haven't seen a tip for {about} yet. Type `kvlab hint {of.key}`")
    if milestone is not None and (key or changes):  # `watch` has a key for the example
        say(f"\n{tips_label(of, milestone)}: {milestone.rule}\n")
    elif milestone is not None:
        show_lines([*task_lines(milestone, "Milestone", width()), ("", "")])
    for number, hint in enumerate(known[:upto], start=1):
        if again or number == upto:
            click.echo(click.style(f"Tip {number} of {len(known)}: {hint.title}", bold=True))
            click.echo(f"\n{rewrapped(hint.text)}\n")
    if upto > had:
        mine.note_hints(of.key, upto, milestone)
    if upto < len(known):
        say(f"Press {key} for the next one." if key else f"`kvlab hint {of.key}` shows the next one.")
    elif of.solution_file is None:
        say("That was the last tip.")
    else:
        give_up = "" if (of.key, "build") in mine.noted() else " --give-up"
        say(f"That was the last tip. `kvlab solution {of.key}{give_up}` shows our solution.")


def _fitting_tips(mine: Workspace, of: Exercise) -> Tips:
    """Check the file to find the part that you're stuck in, and return its tips."""
    from kvlab.course.runner import choose_hint  # slow to import

    if of.milestones:
        with showing_progress(of) as report:
            verdict = check_piece(of, mine.piece(of), interactive_options(mine, of), report=report)
        return tips_for(verdict, read_text(mine.piece(of)))
    if choose_hint.has_hints_by_part(of) and mine.has_begun(of):
        return Tips(choose_hint.hints_for(of, check_piece(of, mine.piece(of))))
    return Tips(of.hints)


def _show_changes(changes: Changes) -> None:
    say(f"\n{CHANGES_TITLE}\n", bold=True)
    say(f"{changes.words}\n")
    show_lines((row, _DIFF_COLORS.get(row[:1], "")) for row in changes.diff)
