"""Show a long text one screen at a time, so its beginning doesn't scroll away."""

from __future__ import annotations

import sys

import click
from rich.console import Console
from rich.markdown import Markdown

from kvlab.text.wrapping import WIDTH_MAX, width

PROMPT_ROWS = 3


def show_markdown(markdown: str) -> None:
    console = Console(width=min(width(), WIDTH_MAX), no_color=True)
    with console.capture() as rendered:
        console.print(Markdown(markdown))
    lines, rows = rendered.get().splitlines(), max(1, console.height - PROMPT_ROWS)
    click.clear()
    for start in range(0, len(lines), rows):
        if start and not _reads_on():
            return
        click.echo("\n".join(lines[start : start + rows]))


def _reads_on() -> bool:
    """Wait for a key, except with a pipe. `click.pause` would swallow Ctrl-C."""
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        return True
    click.echo("\nspace: read on   q: stop reading")
    try:
        return click.getchar().lower() != "q"
    except EOFError:  # Ctrl-D
        return False
