"""The text of a demo, at the top: what the teacher says and asks. At the bottom is the next key."""

from __future__ import annotations

from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import CUT, fit, shortened, wrapped
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, BAR, GOOD, TEXT, Theme
from kvlab.lab.picture.shapes import Box
from kvlab.lab.tabs.view_model import Narration

TEXT_ROWS = (5, 7)
"""Rows of the text in the smallest and in a large window."""


def narration(canvas: Canvas, step: Narration) -> None:
    width, height = canvas.size
    for y in range(height):
        canvas.fill(y, BAR)
    paragraphs = _paragraphs(step)
    gap = 1 if rows_of(step, width) + len(paragraphs) <= height else 0
    y = gap
    for text, color in paragraphs:
        lines = shortened(wrapped(text, width - 2), height - y, width - 2, "…")
        y = canvas.write(1, y, lines, color, BAR, bold=True) + gap


def rows_of(step: Narration, width: int) -> int:
    """Return the rows that the text needs, without gaps."""
    return sum(len(wrapped(text, width - 2)) for text, _ in _paragraphs(step))


def _paragraphs(step: Narration) -> list[tuple[str, str]]:
    """Return the paragraphs, each with its color."""
    if step.failed is not None:
        expected, found = step.failed
        return [
            ("This step failed: the cluster isn't what it expects.", BAD),
            (f"Expected: {expected}", TEXT),
            (f"Found: {found}", TEXT),
        ]
    paragraphs = [(text, TEXT) for text in step.texts]
    if step.question:
        paragraphs.append((step.question, ACCENT))
    if step.answer:
        paragraphs.append((f"→ {step.answer}", GOOD))
    return paragraphs


def status(canvas: Canvas, y: int, step: Narration, notice: str, keys: str | None = None) -> Box:
    """Draw a row: the number of the step, a notice if there is one, and these keys or the next one.

    Return the room of the notice.
    """
    canvas.fill(y)
    number, x = f" {step.place} of {step.of} ", 1
    if len(number + notice) + 5 <= canvas.width:  # a long notice needs its room, and that of the keys
        x = canvas.put(x, y, number, BACKGROUND, ACCENT, bold=True) + 1
    if keys is None:
        keys = _next_key(step, canvas.theme)
    said = notice or step.again
    if keys in notice or (step.failed is None and x + len(said) + len(keys) + 3 > canvas.width):
        keys = ""
    canvas.put(canvas.width - len(keys) - 1, y, keys, ACCENT, bold=True)
    room = Box(x, y, canvas.width - x - len(keys) - 3, 1)
    canvas.put(x, y, fit(said, room.width, CUT), ACCENT)
    return room


def list_of_steps(canvas: Canvas, step: Narration) -> None:
    """Draw each step's number and title, in as many columns as they need."""
    columns = -(-len(step.titles) // canvas.height)
    width = canvas.width // columns
    for at, title in enumerate(step.titles):
        x, y, click = at // canvas.height * width, at % canvas.height, f"jump {at + 1}"
        is_open = at + 1 == step.place
        x = canvas.put(x, y, f"{'▶' if is_open else ' '}{at + 1:>2} ", ACCENT, bold=True, click=click)
        canvas.put(x, y, fit(title, width - 5), TEXT, bold=is_open, click=click)


def _next_key(step: Narration, theme: Theme) -> str:
    if step.failed is not None:
        return "r: try again, c: skip"
    if step.past:
        return "End: back to the present"
    if step.busy:
        return "running …"
    if step.why_not_next:
        return step.why_not_next
    key = "right arrow" if theme.ascii else "→"
    if step.question and not step.answer:
        return f"{key}: see"
    return f"{key}: {'script' if step.has_left else 'next'}"
