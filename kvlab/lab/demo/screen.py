"""The screen of a demo: its text on top, the picture, the values in large letters, and the next key."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.lab import diagrams
from kvlab.lab.demo import replica_table
from kvlab.lab.demo.narration import TEXT_ROWS, list_of_steps, narration, rows_of, status
from kvlab.lab.demo.voting_view import draw_vote
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.format_values import shortened, wrapped
from kvlab.lab.drawing.theme import ACCENT, TEXT, Theme
from kvlab.lab.experiment.facts import facts_of
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import write
from kvlab.lab.screen import compose as lab_screen
from kvlab.lab.screen.caption import click_hint
from kvlab.lab.screen.last_load import last_load_sentence
from kvlab.lab.screen.tally_row import tally_line
from kvlab.lab.tabs import load
from kvlab.lab.tabs.view_model import Narration, View

PICTURE_ROWS = 16
"""Rows that the picture needs, and so does any other tab."""
PICTURE_ROWS_MIN = 9
"""Rows that even a long text leaves for the picture."""
STATUS_COLUMNS = 24
"""Columns of the last row for the number of the step and for the next key."""
SENTENCE_ROWS = 2
"""Below the charts of a load."""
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
    rows = canvas.height - 1
    _last_row(canvas, rows, view, step)
    if step.has_left and step.failed is None:
        step = _off_the_script(view, step)
    if step.titles:
        list_of_steps(canvas.part(0, 0, height=rows), step)
        return
    text = _text_rows(step, canvas.width, rows)
    narration(canvas.part(0, 0, height=text), step)
    below = canvas.part(0, text, height=rows - text)
    if step.load is not None and view.tab == "cluster":
        _load(below, step.load)
    elif step.voting and scene is not None and view.tab == "cluster":
        draw_vote(below, view, scene, step.key or scene.key)
    elif view.tab == "servers" or (tab is None and scene is None):
        replica_table.draw(below, view)
    elif tab is not None:
        tab(below, view)
    elif scene is not None:
        is_tall = rows >= TEXT_ROWS[1] + PICTURE_ROWS + VALUES_ROWS
        values = VALUES_ROWS if is_tall and scene.shown.what == "servers" else 0
        diagrams.draw(below.part(0, 0, height=below.height - values), scene, view.pointed, large=True)
        if values:  # of the film, or they would give its end away
            replica_table.values(below.part(0, below.height - values), scene)


def _load(canvas: Canvas, then: View) -> None:
    """Draw the charts and the bars of the load tab, with its sentence."""
    lines = shortened(
        wrapped(last_load_sentence(then), canvas.width - 2), SENTENCE_ROWS, canvas.width - 2, "…"
    )
    rows = canvas.height - SENTENCE_ROWS
    load.draw_facts(canvas.part(0, 0, height=rows), facts_of(then.model, then.now_ms))
    canvas.write(1, rows, lines, TEXT, bold=True)


def _off_the_script(view: View, step: Narration) -> Narration:
    """Let the lab speak. Only a question that the class hasn't seen answered stays."""
    is_open = bool(step.question) and not step.answer and not step.busy
    below = view.notice or view.caption.advice or (step.question if is_open else "")
    return replace(step, texts=(view.caption.sentence,), question=below, answer="")


def _last_row(canvas: Canvas, y: int, view: View, step: Narration) -> None:
    if view.asks_for_text:
        canvas.put(1, y, view.prompt, ACCENT)
        return
    notice = view.prompt or click_hint(view.pointed)
    if not step.has_left:
        notice = notice or view.notice or _said(view, step, canvas.width)
    room = status(canvas, y, step, notice, _keys(view))
    if view.tally is not None and not (notice or step.again or step.voting):
        write(canvas.part(room.x, y, room.width), 0, 0, tally_line(view, room.width))


def _text_rows(step: Narration, width: int, rows: int) -> int:
    """Return the rows of the text. They're the same for all but very long steps, so the picture stays put."""
    least, most = TEXT_ROWS
    usual = max(least, min(most, rows - PICTURE_ROWS))
    return max(usual, min(rows_of(step, width), rows - PICTURE_ROWS_MIN))


def _keys(view: View) -> str | None:
    """Return the keys for the last row, if they aren't those of the step. A prompt names its own."""
    if view.prompt:
        return ""
    return "Esc: end replay" if view.replaying else None


def _said(view: View, step: Narration, width: int) -> str:
    """Return the lab's sentence while something travels, if it fits. Afterward, the teacher speaks."""
    said = view.caption.sentence
    is_moving = view.slow_motion or view.replaying
    return said if is_moving and not step.again and len(said) <= width - STATUS_COLUMNS else ""
