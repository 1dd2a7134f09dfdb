"""The text of a demo, at the top: what the teacher says and asks. At the bottom is the key that comes next.

The class must be able to read it from the last row. We can't change the font. So the text is in large letters
if it fits. If not, at least the last part is: the question, and then its answer.
"""

from __future__ import annotations

from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import CUT, fit, wrapped
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, BAR, GOOD, TEXT, Theme
from kvlab.lab.tabs.view_model import Narration

TEXT_ROWS = (5, 20)
"""Rows of the text in the smallest and in a large window."""


def narration(canvas: Canvas, step: Narration) -> None:
    width, height = canvas.size
    for y in range(height):
        canvas.fill(y, BAR)
    paragraphs, large = _paragraphs(step), not canvas.theme.ascii
    drawn: list[list[str]] = []
    # How many paragraphs have small letters. With -1, all have wide ones.
    for small in range(-1, len(paragraphs) + 1):
        drawn = [
            list(large_font.large_lines(text, width - 2, wide=small < 0))
            if large and i >= small
            else wrapped(text, width - 2)
            for i, (text, _) in enumerate(paragraphs)
        ]
        if all(drawn) and sum(map(len, drawn)) <= height:
            break
    gap = 1 if sum(map(len, drawn)) + len(drawn) <= height else 0
    y = gap if height < TEXT_ROWS[1] else 0
    for lines, (_, color) in zip(drawn, paragraphs, strict=True):
        y = canvas.write(1, y, lines, color, BAR, bold=True) + gap


def rows_to_ask(step: Narration, width: int) -> int:
    """Return the fewest rows in which the question has large letters."""
    small = sum(len(wrapped(text, width - 2)) for text in step.texts)
    return small + len(large_font.large_lines(step.question, width - 2))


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


def status(canvas: Canvas, y: int, step: Narration, notice: str) -> None:
    """Draw a row: the number of the step, a notice if there is one, and the next key on the right."""
    canvas.fill(y)
    x = canvas.put(1, y, f" {step.place} of {step.of} ", BACKGROUND, ACCENT, bold=True) + 1
    keys = "r: try again, c: skip" if step.failed is not None else _next_key(step, canvas.theme)
    canvas.put(canvas.width - len(keys) - 1, y, keys, ACCENT, bold=True)
    canvas.put(x, y, fit(notice or step.again, canvas.width - x - len(keys) - 3, CUT), ACCENT)


def _next_key(step: Narration, theme: Theme) -> str:
    if step.past:
        return "End: back to the present"
    if step.busy:
        return "running …"
    if step.why_not_next:
        return step.why_not_next
    key = "right arrow" if theme.ascii else "→"
    return f"{key}: {'see' if step.question and not step.answer else 'next'}"
