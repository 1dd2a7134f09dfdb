"""The row that keeps count: how many requests were answered or refused, and what was old or lost."""

from __future__ import annotations

from kvlab.lab.drawing.spans import Line, Span, length
from kvlab.lab.drawing.theme import BAD, DIM
from kvlab.lab.tabs.view_model import View
from kvlab.monitor.sentences import INCOMPLETE, count_texts, counts

BETWEEN = Span(" · ", DIM)
BAD_NEWS = ("old", "lost", "wrong")


def tally_line(view: View, width: int) -> Line:
    """Return the row. After a switch between CP and AP, it compares the two, if there is room."""
    tally = view.tally or view.model.tally
    now = counts(tally)
    choices = [count_texts(tally), {word: f"{count} {word}" for word, count in now.items()}]
    if view.other_choice is not None:
        name, earlier = view.other_choice.config.choice.upper(), counts(view.other_choice.tally)
        both = {word: (now.get(word, 0), earlier.get(word, 0)) for word in (*now, *earlier)}
        choices[:0] = [
            {word: f"{mine} {word} ({name}: {theirs})" for word, (mine, theirs) in both.items()},
            {
                word: f"{mine} {word}" + (f" ({name} {theirs})" if mine != theirs else "")
                for word, (mine, theirs) in both.items()
            },
        ]
    for texts in choices:
        parts = [
            Span(text, BAD if word in BAD_NEWS and now.get(word) else DIM) for word, text in texts.items()
        ]
        parts += [] if tally.is_complete else [Span(INCOMPLETE, DIM)]
        line = [span for part in parts for span in (BETWEEN, part)][1:]
        if length(line) <= width:
            break
    return line
