"""`kvlab stages` and `kvlab diff A B`: list the versions of our database, and compare their code."""

from __future__ import annotations

import difflib
import json
from itertools import zip_longest
from pathlib import Path

import click
import msgspec

from kvlab import stages
from kvlab.check.stage_guarantees import promises_of, table
from kvlab.cli.terminal.output import styled
from kvlab.errors import UserError
from kvlab.promises import LEGEND
from kvlab.text.wrapping import width, wrapped


@click.command("stages")
@click.argument("number", type=int, required=False, metavar="[STAGE]")
@click.option(
    "--claims",
    "with_claims",
    is_flag=True,
    help="Show each stage's guarantees, and the faults under which they hold.",
)
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object per line.")
def stages_command(number: int | None, with_claims: bool, as_json: bool) -> None:
    """Show what each stage adds, what it fixes, and what is still broken. With STAGE, show only that one."""
    wanted = stages.STAGES if number is None else [stages.find(number)]
    for stage in wanted:
        promises = promises_of(stage.number) if with_claims else []
        if as_json:
            fields = ("number", "name", "adds", "fixes", "broken")
            fields_of: dict[str, object] = {field: getattr(stage, field) for field in fields}
            if with_claims:
                # `mended` is what the first two releases called `fixed_in`.
                fields_of["claims"] = [
                    msgspec.to_builtins(one) | {"mended": one.fixed_in} for one in promises
                ]
            click.echo(json.dumps(fields_of))
        else:
            click.echo(click.style(f"{stage.number}  {stage.name}", bold=True))
            for what, said in (("adds", stage.adds), ("fixes", stage.fixes), ("broken", stage.broken)):
                click.echo(wrapped(said, f"   {what:<6}  "))
            rows = table(promises) if promises else []
            if max(map(len, rows), default=0) + 3 > width():  # the table is too wide
                rows = [f"{promise.guarantee}: {promise.sentence()}" for promise in promises]
            for line in rows:
                click.echo(wrapped(line, "   ", " " * 7))
    if with_claims and not as_json:
        click.echo()
        for line in LEGEND:
            click.echo(wrapped(line, "   ", " " * 29))


@click.command("diff")
@click.argument("older", type=int)
@click.argument("newer", type=int)
def diff_command(older: int, newer: int) -> None:
    """Show how the code changes from stage OLDER to stage NEWER.

    Each of stages 7 to 9 is a subclass of the previous stage, so the diff shows the subclass's whole file.
    Stage 10 builds on stage 2, not on stage 9.
    """
    before, after = (stages.source_files(stages.find(number).load()) for number in (older, newer))
    fork = stages.Stage.mirrored.stages[0]  # a leader is the other way to have all keys on all nodes
    if older == newer:
        shown = min(older + 1, max(stage.number for stage in stages.STAGES if not stage.elections))
        base, shown = (fork, older) if stages.find(older).elections else (shown - 1, shown)
        raise UserError(
            f"both are stage {older}. `kvlab diff {base} {shown}` shows what stage {shown} changes"
        )
    if stages.find(newer).elections and len(before) > 1:
        note = f"Stage {newer} doesn't build on stage {older}. It takes the other road from stage {fork}: "
        click.echo(wrapped(f"{note}see `kvlab diff {fork} {newer}`.", ""), err=True)
    for old, new in zip_longest(reversed(before), reversed(after)):
        if old != new:
            _print_diff(old, new)


def _print_diff(old: Path | None, new: Path | None) -> None:
    before, after = (
        ("(no file)", []) if path is None else (path.name, path.read_text(encoding="utf-8").splitlines())
        for path in (old, new)
    )
    for line in difflib.unified_diff(before[1], after[1], before[0], after[0], lineterm="", n=2):
        color = {"+": "green", "-": "red", "@": "cyan"}.get(line[:1])
        click.echo(styled(line, fg=color) if color else line)
