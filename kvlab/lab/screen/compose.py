"""The whole screen: the header, the open tab, its caption, and the footer with the keys.

The first tab is the picture. Each of the others has its own file, with a function `draw`.
"""

from __future__ import annotations

from collections.abc import Callable

from rich.cells import cell_len

from kvlab.lab import diagrams
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.format_values import fit, wrapped
from kvlab.lab.drawing.spans import Line, Span
from kvlab.lab.drawing.theme import ACCENT, DIM, TEXT, Theme
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box, center
from kvlab.lab.screen import bars, caption, help_pages, panels
from kvlab.lab.screen.tally_row import tally_line
from kvlab.lab.tabs import code, data, load, messages, operation, servers
from kvlab.lab.tabs.styled_lines import column
from kvlab.lab.tabs.view_model import Tab, View
from kvlab.script.help import Page

WIDTH_MIN, HEIGHT_MIN = 60, 20
TABS_HEIGHT = 30
"""Rows from which the picture can spare one for the tabs."""

DRAWN: dict[Tab, Callable[[Canvas, View], None]] = {
    "operation": operation.draw,
    "data": data.draw,
    "messages": messages.draw,
    "load": load.draw,
    "code": code.draw,
    "servers": servers.draw,
}


def compose(
    view: View,
    size: Size,
    theme: Theme,
    scene: Scene | None = None,
    draw_tab: Callable[[Canvas, View, Scene | None], None] | None = None,
) -> Canvas:
    """Draw the view. The first tab needs the scene. A demo passes its own way to draw the open tab."""
    canvas = Canvas(size, theme)
    if too_small(canvas):
        return canvas
    height, pictured = canvas.height, view.tab == "cluster" and scene is not None
    reading = view.page is not None or bool(view.help)
    with_tabs = not reading and (not pictured or (height >= TABS_HEIGHT and view.narration is None))
    up = scene.in_state("up") if scene is not None else view.in_state("up")
    servers = scene.servers if scene is not None and scene.servers else view.nodes
    bars.header(canvas, view, len(up), len(servers), with_tabs=with_tabs)
    if with_tabs:
        bars.tabs(canvas, 1, view)
    bars.footer(canvas, height - 1, view)
    top = 2 if with_tabs else 1
    body = canvas.part(0, top, height=height - 1 - top)
    if view.page is not None:
        _page(body, view.page)
    elif view.help:
        help_pages.draw(body, view)
    else:
        (draw_tab or with_caption)(body, view, scene)
    return canvas


def page_size(size: Size) -> Size:
    """Return the room that a page has in a window of this size."""
    return size[0], size[1] - 2


def with_caption(canvas: Canvas, view: View, scene: Scene | None, four: panels.Panels | None = None) -> None:
    """Draw the open tab with its caption. In place of the first one, draw these `four` panels."""
    rows = canvas.height - caption.ROWS
    caption.draw(canvas.part(0, rows), view)
    if view.moment.in_past:
        rows -= 1
        caption.time_line(canvas, rows, view.moment)
    elif view.tally is not None and view.tab == "cluster":
        rows -= 1
        center(canvas, Box(0, 0, canvas.width, 1), rows, tally_line(view, canvas.width))
    if four is not None:
        panels.draw(canvas.part(0, 0, height=rows), four, view.pointed)
    elif view.tab in DRAWN:
        DRAWN[view.tab](canvas.part(0, 0, height=rows), view)
    elif scene is not None:
        diagrams.draw(canvas.part(0, 0, height=rows), scene, view.pointed)


def too_small(canvas: Canvas) -> bool:
    """Return whether the window is too small for the lab. If it is, say so."""
    width, height = canvas.size
    if width >= WIDTH_MIN and height >= HEIGHT_MIN:
        return False
    text = (
        f"The lab needs {WIDTH_MIN} columns and {HEIGHT_MIN} rows. This window has {width} and {height}. "
        "Make it larger, or use a smaller font. q quits."
    )
    canvas.write(0, 0, wrapped(text, width))
    return True


def _page(canvas: Canvas, page: Page) -> None:
    """Draw a page of text. Two short paragraphs share a row if they fit."""
    width = canvas.width
    half, close = width // 2, "Esc: back"
    lines: list[Line] = []
    half_full = False
    for paragraph in page.paragraphs:
        narrow = page.short and len(paragraph) < half - 1
        if page.verbatim and cell_len(paragraph) <= width - 2:
            lines.append((Span(paragraph, TEXT),))
        elif narrow and half_full:
            lines[-1] = (Span(lines[-1][0].text.ljust(half - 1), TEXT), Span(paragraph, TEXT))
        else:
            lines += [(Span(line, TEXT),) for line in wrapped(paragraph, width - 2)]
            lines += [] if page.short or page.verbatim else [()]
        half_full = narrow and not half_full
    column(canvas.part(0, 1), lines)
    canvas.put(1, 0, fit(page.title, width - len(close) - 3), ACCENT, bold=True)
    canvas.put(width - len(close) - 1, 0, close, DIM)
