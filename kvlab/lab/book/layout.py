"""Layout: turn blocks into rows of a given width. Nothing is ever cut off: what is too long goes on below.

Textual's Markdown makes a widget of each paragraph and cell, which takes too long for a lesson.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from functools import cache
from typing import NamedTuple

from rich import box
from rich.cells import chop_cells
from rich.console import Console
from rich.style import Style
from rich.table import Table
from rich.text import Text
from rich.theme import Theme as Styles

from kvlab.lab.book import blocks as kinds
from kvlab.lab.book.blocks import Block, Button, Code, Fold, Group, Prose, barred, linked, said
from kvlab.lab.book.links import BookLink
from kvlab.lab.book.wide_output import fitted
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, BAR, DIM, FAINT, GOOD, PALETTE, TEXT, Theme

GOES_ON = "  → "
"""What stands before the rest of a line of code."""


class Target(NamedTuple):
    """A button, a fold or a link, with the rows that it's in."""

    first: int
    last: int
    link: BookLink
    on_the_way: bool = False  # a button that you press if you only press Enter


class PageRows(NamedTuple):
    """A whole page."""

    rows: Sequence[Text] = ()
    starts: Sequence[int] = ()  # the first row of each block
    targets: Sequence[Target] = ()
    links: Sequence[Sequence[tuple[int, int, BookLink]]] = ()  # of each row, with their columns


@cache
def console(theme: Theme) -> Console:
    """Return what knows the styles by name. The names of colors are those that a verdict uses."""
    colors = {"accent": ACCENT, "dim": DIM, "faint": FAINT, "green": GOOD, "red": BAD, "yellow": ACCENT}
    colors |= {"cyan": PALETTE[0], "code": PALETTE[0]}
    styles = {
        name: Style(color=color) if theme.color else Style(dim=color in (DIM, FAINT) or None)
        for name, color in colors.items()
    }
    styles |= {
        "link": Style(underline=True),
        "heading": styles["accent"] + Style(bold=True),
        "block": Style(bgcolor=BAR) if theme.color else Style(),
        "button": theme.style(ACCENT, BAR),
        "chosen": theme.style(BACKGROUND, ACCENT, bold=True) + Style(dim=False, underline=False),
        "found": theme.style(BACKGROUND, TEXT),
    }
    return Console(theme=Styles(styles), legacy_windows=False, width=1000)


def lay_out(blocks: Sequence[Block], width: int, theme: Theme, opened: Container[BookLink] = ()) -> PageRows:
    """Return the page. `opened` has the links of the folds and terms that are open."""
    layout, rows, starts = _Layout(theme, opened), [Text()], []
    for block in blocks or [said("")]:
        starts.append(len(rows) - 1)
        rows += [*layout.rows(block, width), Text()]
    links = [list(layout.links_in(row)) for row in rows]
    targets: list[Target] = []
    for y, in_row in enumerate(links):
        for start, _, link in in_row:
            goes_on = targets and targets[-1].link == link and targets[-1].last >= y - 1
            first = targets.pop().first if goes_on else y
            targets.append(Target(first, y, link, layout.on_the_way(rows[y], start)))
    return PageRows(rows, starts, targets, links)


class _Layout:
    def __init__(self, theme: Theme, opened: Container[BookLink]) -> None:
        self._theme, self._opened, self._console = theme, opened, console(theme)
        self._buttons: list[Button] = []

    def links_in(self, row: Text) -> Iterator[tuple[int, int, BookLink]]:
        for start, end, style in sorted(row.spans, key=lambda span: span.start):
            if isinstance(style, Style) and (link := style.meta.get("link")) is not None:
                yield start, end, self._buttons[link].link if isinstance(link, int) else link

    def on_the_way(self, row: Text, column: int) -> bool:
        """Return whether a button begins here that isn't optional."""
        styles = (style for start, _, style in row.spans if start == column and isinstance(style, Style))
        marks = (style.meta.get("link") for style in styles)
        return any(isinstance(mark, int) and not self._buttons[mark].optional for mark in marks)

    def rows(self, block: Block, width: int) -> Iterator[Text]:
        match block:
            case kinds.Heading():
                yield from self._wrapped(Text(block.text, "heading" if block.level < 3 else "bold"), width)
                if block.level < 3:
                    yield Text("━" * width, "accent") if block.level == 1 else Text("─" * width, "faint")
            case Prose():
                yield from self._wrapped(block.text, width)
                for link, note in block.notes.items():
                    if link in self._opened:
                        yield from self.rows(Group([Prose(note)], "  ┃ ", "  ┃ "), width)
            case Code():
                yield from self._code(block, width)
            case kinds.Verbatim():
                for line in block.lines:
                    yield from self._continued(line, width)
            case kinds.Cells():
                yield from self._table(block, width)
            case Button():
                yield from self._button(block, width)
            case Fold():
                yield from self._fold(block, width)
            case Group():
                yield from self._group(block, width)

    def _wrapped(self, text: Text, width: int) -> Iterator[Text]:
        for row in text.wrap(self._console, width, overflow="fold"):
            row.rstrip()
            yield row

    def _group(self, group: Group, width: int) -> Iterator[Text]:
        before = group.first
        for number, block in enumerate(group.blocks):
            gap = [Text()] if number and not group.tight else []
            for row in (*gap, *self.rows(block, width - len(group.first))):
                yield Text.assemble((before, "faint" if "│" in before else "accent"), row)
                before = group.others

    def _button(self, button: Button, width: int) -> Iterator[Text]:
        rows = list(Text(button.label).wrap(self._console, width - 4, overflow="fold"))
        for number, row in enumerate(rows):
            rows[number] = Text.assemble((f" {' ' if number else '▶'} {row.plain} ", "button"))
            rows[number].stylize(linked(len(self._buttons)))
        self._buttons.append(button)
        if rows[-1].cell_len + 2 + len(button.aside) <= width:
            rows[-1].append(f"  {button.aside}", "dim")
        elif button.aside:
            rows += self.rows(Group([said(button.aside, "dim")], "   ", "   "), width)
        yield from rows

    def _fold(self, fold: Fold, width: int) -> Iterator[Text]:
        is_open = fold.link in self._opened
        title = Group([said(fold.title, "accent")], "[-] " if is_open else "[+] ", "    ")
        for row in self._group(title, width):
            row.stylize(linked(fold.link))
            yield row
        if is_open:
            yield Text.assemble(("│", "faint"))
            yield from self._group(barred(*fold.blocks), width)

    def _code(self, code: Code, width: int) -> Iterator[Text]:
        if code.title:
            yield from self.rows(said(code.title, "dim"), width)
        if code.language == "diff":
            colors = {"+": "green", "-": "red"}
            lines = [Text.assemble((line, colors.get(line[:1], ""))) for line in code.text.splitlines()]
        elif code.language != "python":
            lines = [Text(line) for line in fitted(code.text.splitlines(), width - 2)]
        elif self._theme.color:
            lines = list(_highlighted(code.text).split("\n"))
        else:
            lines = [Text(line) for line in code.text.splitlines()]
        for line in lines:
            for row in self._continued(line, width - 2):
                whole = Text.assemble(" ", row, " " * (width - 1 - row.cell_len))
                whole.stylize("block")
                yield whole

    def _continued(self, line: Text, width: int) -> Iterator[Text]:
        """Yield a line that keeps its spaces, and then the rest that doesn't fit."""
        indent = " " * min(len(line) - len(line.plain.lstrip()), width // 3)
        while line.cell_len > width:
            fits = len(chop_cells(line.plain[: width + 1], width)[0])
            end = line.plain.rfind(" ", max(fits // 2, len(indent + GOES_ON) + 1), fits + 1)
            end = fits if end < 0 else end
            yield line[:end]
            rest = len(line) - len(line.plain[end:].lstrip())
            line = Text.assemble(indent, (GOES_ON, "dim"), line[rest:])
        yield line

    def _table(self, table: kinds.Cells, width: int) -> Iterator[Text]:
        head, *body = table.rows
        drawn = Table(box=box.SIMPLE_HEAD, show_edge=False, padding=0, border_style="faint")
        drawn.padding = (0, 1 if width > 70 else 0, 0, 0)
        for cell in head:
            drawn.add_column(cell, overflow="fold")
        for row in body:
            drawn.add_row(*row)
        options = self._console.options.update(width=width)
        options.encoding = "utf-8"  # the pane replaces what a terminal can't show
        for segments in self._console.render_lines(drawn, options, pad=False):
            yield Text.assemble(*((segment.text, segment.style or "") for segment in segments))


def _highlighted(python: str) -> Text:
    from rich.syntax import Syntax  # most lessons show no Python until you open a fold

    return Syntax(python, "python", theme="github-dark").highlight(python)
