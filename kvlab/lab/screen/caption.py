"""The caption below each tab: one sentence, and below it the next step, a question, or what a click does."""

from __future__ import annotations

from rich.cells import cell_len

from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, shortened, wrapped
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, DIM, FAINT, TEXT
from kvlab.lab.drivers.seek_targets import Moment, clock
from kvlab.lab.tabs.view_model import View

ROWS = 3
CLICKS = {
    "kill": "Click to kill {}.",
    "restart": "Click to restart {}.",
    "resume": "Click to wake {} up.",
    "partition": "Click to cut the network here.",
    "lose": "Click to cut the cable between {} and {}.",
    "heal": "Click to heal the network.",
    "customer": "Click to write and read as {}. A second click chooses the server.",
    "connect": "Click to choose the server of {}.",
    "cluster": "Click to start over with a fresh cluster: {}.",
}
"""What a click does, by the first word of its line."""


def draw(canvas: Canvas, view: View) -> None:
    """Draw a notice, or else the sentence. The last row is for what you can do."""
    width, last = canvas.width - 4, canvas.height - 1
    text = view.notice or view.caption.sentence
    lines = shortened([line for part in text.splitlines() for line in _balanced(part, width)], last, width)
    for y, line in enumerate(lines, start=last - len(lines)):
        canvas.put((canvas.width - cell_len(line)) // 2, y, line, ACCENT if view.notice else TEXT, bold=True)
    if view.asks_for_text:
        canvas.put(1, last, view.prompt, ACCENT)
    elif hint := view.prompt or click_hint(view.pointed) or view.caption.advice:
        _step(canvas, last, hint)
    else:
        _step(canvas, last, view.caption.step, view.caption.do, view.caption.aside)


def _balanced(text: str, width: int) -> list[str]:
    """Wrap the text. If it needs two lines, make them about equally long, so no word stands alone."""
    lines = wrapped(text, width)
    narrower = (wrapped(text, columns) for columns in range(cell_len(text) // 2, width))
    return next((two for two in narrower if len(two) == 2), lines) if len(lines) == 2 else lines


def click_hint(pointed: str) -> str:
    """Say what a click on this does, or return "" if the mouse is on nothing."""
    if not pointed:
        return ""
    first, *others = pointed.removeprefix("!").splitlines()
    verb, *words = first.split()
    if verb in CLICKS and (verb == "cluster" or not others):
        return CLICKS[verb].format(*([" ".join(words)] if verb == "cluster" else words))
    return f"Click to run: {', '.join((first, *others))}"


def _step(canvas: Canvas, y: int, text: str, do: str = "", aside: str = "") -> None:
    key = " Enter " if do and text else ""
    aside = f"  ({aside})" if aside and cell_len(key + text + aside) + 6 <= canvas.width else ""
    text = fit(text, canvas.width - len(key) - 2)
    x = (canvas.width - cell_len(key + text + aside) - 1) // 2
    click = "go_on" if key or (do and aside) else ""
    x = canvas.put(x, y, key, BACKGROUND, ACCENT, bold=True, click=click)
    x = canvas.put(x + 1, y, text, ACCENT, click=click)
    canvas.put(x, y, aside, DIM, click="" if key else click)


def time_line(canvas: Canvas, y: int, at: Moment) -> None:
    """Draw the whole log as a line, with a dot for the moment shown."""
    first, end = clock(at.first_ms), clock(at.end_ms)
    length = canvas.width - len(first) - len(end) - 4
    share = (at.at_ms - at.first_ms) / max(1.0, at.end_ms - at.first_ms)
    place = round(min(max(0.0, share), 1.0) * (length - 1))
    x = canvas.put(1, y, first, DIM) + 1
    canvas.put(x, y, "─" * length, FAINT)
    canvas.put(x, y, "─" * place, ACCENT)
    canvas.put(x + place, y, "●", ACCENT, bold=True)
    canvas.put(x + length + 1, y, end, DIM)
