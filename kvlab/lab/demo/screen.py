"""The screen of a demo: its text on top, the picture, the values in large letters, and the next key."""

from __future__ import annotations

from kvlab.lab import diagrams
from kvlab.lab.demo import replica_table
from kvlab.lab.demo.narration import TEXT_ROWS, narration, rows_to_ask, status
from kvlab.lab.demo.voting_view import VOTE_ROWS, draw_vote
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.picture.scene import Scene
from kvlab.lab.screen import compose as lab_screen
from kvlab.lab.screen.caption import click_hint
from kvlab.lab.tabs.view_model import Narration, View

PICTURE_ROWS = 16
"""Rows that the picture needs, and so does any other tab."""
MECHANISM_ROWS = 28
"""Rows that the picture of a mechanism can use. It comes before large letters for the text."""
LOW_PICTURES = ("servers", "quorum", "clocks")
"""The pictures that have large letters in PICTURE_ROWS already."""
STATUS_COLUMNS = 24
"""Columns of the last row for the number of the step and for the next key."""
VALUES_ROWS = 1 + large_font.ROWS


def compose(view: View, size: Size, theme: Theme, scene: Scene | None = None) -> Canvas:
    """Draw the lab's screen, with the step of the demo in place of the caption."""
    return lab_screen.compose(view, size, theme, scene, _with_step)


def _with_step(canvas: Canvas, view: View, scene: Scene | None) -> None:
    """Draw the step above the picture, or above another tab. In place of the servers tab, it's the board."""
    step, tab = view.narration, lab_screen.DRAWN.get(view.tab)
    if step is None:
        lab_screen.with_caption(canvas, view, scene)
        return
    rows, (least, most) = canvas.height - 1, TEXT_ROWS
    notice = view.prompt or click_hint(view.pointed) or view.notice
    status(canvas, rows, step, notice or _said(view, step, canvas.width))
    if step.voting and scene is not None and view.tab in ("cluster", "servers"):
        _question(canvas.part(0, 0, height=rows), view, step, scene)
        return
    wanted = replica_table.ROWS if view.tab == "servers" else PICTURE_ROWS
    if tab is None and scene is not None and scene.shown.what not in LOW_PICTURES:
        wanted = MECHANISM_ROWS
    tall = rows >= PICTURE_ROWS + VALUES_ROWS + 2 * large_font.ROWS
    of_servers = scene is not None and scene.shown.what == "servers"
    values = VALUES_ROWS if tall and tab is None and of_servers else 0
    text = max(least, min(most, rows - wanted - values))
    narration(canvas.part(0, 0, height=text), step)
    below = canvas.part(0, text, height=rows - text)
    if view.tab == "servers" or (tab is None and scene is None):
        replica_table.draw(below, view)
    elif tab is not None:
        tab(below, view)
    elif scene is not None:
        diagrams.draw(below.part(0, 0, height=below.height - values), scene, view.pointed, large=True)
        if values:  # of the film, or they would give its end away
            replica_table.values(below.part(0, below.height - values), scene)


def _question(canvas: Canvas, view: View, step: Narration, scene: Scene) -> None:
    """Draw an open question. Its large letters come first, and the servers get the other rows."""
    (least, most), asking = VOTE_ROWS, rows_to_ask(step, canvas.width)
    text = max(TEXT_ROWS[0], min(TEXT_ROWS[1], canvas.height - most))
    if text < asking <= canvas.height - least and not canvas.theme.ascii:
        text = asking
    narration(canvas.part(0, 0, height=text), step)
    if view.tab == "servers":
        replica_table.draw(canvas.part(0, text), view)
    else:
        draw_vote(canvas.part(0, text), view, scene, step.key or scene.key)


def _said(view: View, step: Narration, width: int) -> str:
    """Return the lab's sentence while something travels, if it fits. Afterward, the teacher speaks."""
    said = view.caption.sentence
    return said if view.slow_motion and not step.again and len(said) <= width - STATUS_COLUMNS else ""
