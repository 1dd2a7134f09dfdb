"""Print sentences and errors in the width of the terminal (text/wrapping.py has the rule)."""

from __future__ import annotations

import errno
import os
import sys
from collections.abc import Iterable
from typing import Any

import click

from kvlab.errors import KvlabError, UserError
from kvlab.text.paths import held_file
from kvlab.text.textfile import Unreadable
from kvlab.text.wrapping import sentences, width

_EMPHASIS: dict[str, dict[str, Any]] = {"bold": {"bold": True}, "dim": {"dim": True}}
"""What a line can have in place of a color. Bright black isn't safe: it's the background of some themes."""


def styled(text: str, fg: str | None = None, **style: Any) -> str:
    """Do what `click.style` does, but without the color if NO_COLOR is set: see no-color.org."""
    return click.style(text, fg=None if os.environ.get("NO_COLOR") else fg, **style)


def say(text: str = "", *, err: bool = False, **style: Any) -> None:
    """Print sentences, wrapped for the terminal. `style` is click's."""
    lines = sentences(text, width(sys.stderr if err else sys.stdout))
    click.echo(styled(lines, **style) if style else lines, err=err)


def show_lines(lines: Iterable[tuple[str, str]]) -> None:
    """Print lines in their colors. They have the right width already."""
    for line, color in lines:
        click.echo(styled(line, **_EMPHASIS.get(color, {"fg": color or None})))


def not_written(error: OSError) -> str:
    """Say which file can't be written, why, and what to do."""
    if held := held_file(error):
        return (
            f"can't change {held}: another program, such as Excel, probably has it open. The file stays as "
            "it was. Close it there, and try again"
        )
    is_full = error.errno in (errno.ENOSPC, errno.EDQUOT)
    advice = "Free some space, or choose another place," if is_full else "Choose another place,"
    return f"can't write to {error.filename or 'the output'}: {error.strerror}. {advice} and try again"


def no_piece(context: click.Context, argument: click.Parameter, typed: str | None) -> str | None:
    """Refuse the file of a piece where its chapter belongs, before anything else can go wrong."""
    if typed is not None and typed.lower().endswith(".py"):
        raise click.BadParameter(typed)
    return typed


def wrapped_error(error: click.ClickException | KvlabError | OSError) -> click.ClickException:
    """Return an error that click prints, with its text wrapped for the terminal."""
    before, said = "Error: ", str(error)
    if isinstance(error, Unreadable):
        said = f"can't read {error.filename}: {error.strerror}. {error.advice}, and try again"
    elif isinstance(error, OSError):
        said = not_written(error)
    if isinstance(error, click.ClickException):
        said = error.format_message()
    if isinstance(error, click.BadParameter) and error.ctx and isinstance(error.param, click.Argument):
        what = error.param.human_readable_name.strip("[]").lower()
        if what in ("stage", "chapter"):
            said = f"which {what}? Type its number, such as `kvlab {error.ctx.info_name} 4`"
            if any("--piece" in option.opts for option in error.ctx.command.params):
                said += ". To name a file, add --piece FILE"
    text = sentences(before + said, width(sys.stderr)).removeprefix(before)
    if isinstance(error, click.UsageError):
        return click.UsageError(text, error.ctx)
    return click.UsageError(text) if isinstance(error, UserError) else click.ClickException(text)
