"""The table of the load tab: a row for each setting that you have tried."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.facts.load import percent
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, FAINT, GOOD, TEXT
from kvlab.lab.experiment.setting_words import labels_of
from kvlab.lab.experiment.trials import SERVED_WELL, Figures, Trial
from kvlab.lab.picture.shapes import Box, frame
from kvlab.lab.tabs.load.titles import title, whole_ms

HEADS = {"served": 7, "read ms": 10, "write ms": 10, "stale": 6, "busiest": 8}
"""Each column of figures, and its width."""
LABEL_MAX = 64
BACKLOG = "* has the queues of the setting before"


def draw(canvas: Canvas, trials: Sequence[Trial]) -> None:
    """Draw the newest rows that fit. Their labels name what differs between them."""
    width, height = canvas.size
    frame(canvas, Box(0, 0, width, height), FAINT)
    shown = trials[-(height - 2) :]
    widths = [size + (3 if width >= 110 else 0) for size in HEADS.values()]
    room = min(LABEL_MAX, width - 5 - sum(widths))
    name, hidden = Span("settings tried", TEXT, bold=True), len(trials) - len(shown)
    title(canvas.part(0, 0, room + 4), 0, [name, Span(f"  and {hidden} earlier" if hidden else "")], [name])
    x = room + 3
    for head, size in zip(HEADS, widths, strict=True):
        x = canvas.put(x + size - len(head) - 1, 0, f" {head} ", DIM) - 1
    labels = labels_of([trial.setting for trial in shown])
    for y, (trial, label) in enumerate(zip(shown, labels, strict=True), start=1):
        star = "*" if trial.figures is not None and trial.figures.has_backlog else ""
        canvas.put(1, y, "▶" if trial.is_running else "", ACCENT, bold=True)
        x = canvas.put(3, y, fit(label, room - len(star)), TEXT, bold=trial.is_running)
        canvas.put(x, y, star, ACCENT, bold=True)
        if trial.figures is None:
            canvas.put(room + 4, y, "measuring…", DIM)
            continue
        x = room + 3
        for (text, color), size in zip(_cells(trial.figures), widths, strict=True):
            x = canvas.put(x, y, text.rjust(size), color, bold=trial.is_running)
    measured = [trial.figures for trial in shown if trial.figures is not None]
    notes = [Span(f"{BACKLOG}  ", ACCENT)] if any(figures.has_backlog for figures in measured) else []
    notes.append(Span("ms: p50/p99"))
    if any(None in (*(figures.reads or ()), *(figures.writes or ())) for figures in measured):
        notes.append(Span("  ✗ too few served"))
    notes.append(Span("  stale: missed an acknowledged write"))
    title(canvas, height - 1, *(notes[:count] for count in range(len(notes), 0, -1)))


def _cells(figures: Figures) -> list[tuple[str, str]]:
    stale, busiest = figures.stale, figures.busiest
    return [
        (percent(figures.served), GOOD if figures.served >= SERVED_WELL else BAD),
        _latencies(figures.reads),
        _latencies(figures.writes),
        ("-", DIM) if stale is None else (percent(stale), BAD if stale else TEXT),
        ("-", DIM) if busiest is None else (f"{busiest:.0%}", TEXT),
    ]


def _latencies(pair: tuple[float | None, float | None] | None) -> tuple[str, str]:
    if pair is None:
        return "-", DIM
    return "/".join("✗" if ms is None else whole_ms(ms) for ms in pair), BAD if None in pair else TEXT
