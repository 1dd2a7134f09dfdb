"""Show a long text one screen at a time, so its beginning doesn't scroll away."""

from __future__ import annotations

import click
from rich.console import Console
from rich.markdown import Markdown

from kvlab.text.wrapping import WIDTH_MAX, width

PROMPT_ROWS = 3


def show_markdown(markdown: str) -> None:
    """With a pipe, it doesn't wait for a key."""
    console = Console(width=min(width(), WIDTH_MAX), no_color=True)
    with console.capture() as rendered:
        console.print(Markdown(markdown))
    lines, rows = rendered.get().splitlines(), max(1, console.height - PROMPT_ROWS)
    click.clear()
    for start in range(0, len(lines), rows):
        if start:
            click.pause("\nPress any key to read on.")
        click.echo("\n".join(lines[start : start + rows]))
