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
    # In too narrow a row, leave out the counts that say least. A cut would hide the bad news at its end.
    for dull in sorted((word for word in now if not _is_bad(word, now)), key=lambda word: now[word] > 0):
        choices.append({word: text for word, text in choices[-1].items() if word != dull})
    for texts in choices:
        parts = [Span(text, BAD if _is_bad(word, now) else DIM) for word, text in texts.items()]
        parts += [] if tally.is_complete else [Span(INCOMPLETE, DIM)]
        line = [span for part in parts for span in (BETWEEN, part)][1:]
        if length(line) <= width:
            break
    return line


def _is_bad(word: str, by_word: dict[str, int]) -> bool:
    return word in BAD_NEWS and by_word.get(word, 0) > 0
