"""Lay out the story of a report. If the room is short, it gets denser before it loses anything."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

from msgspec.structs import replace

from kvlab.explain.counterexample import RunStep, SceneEvent
from kvlab.explain.text.rows import Row, time_text, wrapped_to

NEAR_MS = 10
"""Within a paragraph, an event shows its time if that is so much later than the last one shown."""
LEFT_OUT = "The story has more events. To see them, add --all."


def event_rows(events: Sequence[SceneEvent | RunStep], columns: int) -> list[Row]:
    """Begin a row for each event."""
    margin = max((len(time_text(event.at_ms)) for event in events), default=0)
    return [
        Row(text)
        for event in events
        for text in wrapped_to(event.text, columns, None, f"{time_text(event.at_ms):>{margin}}  ")
    ]


def story_rows(events: Sequence[SceneEvent], columns: int, rows: int, for_code: int) -> list[Row]:
    """Return at most so many `rows`, and leave some of them `for_code` if the whole story allows that."""
    if len(story := _packed(events, columns, rows - for_code)) <= rows:
        return story
    needed = _packed([event for event in events if event.rank == 0], columns, rows - 1)
    return [Row(LEFT_OUT[:columns]), *needed[max(0, len(needed) - rows + 1) :]][: max(0, rows)]


def _packed(events: Sequence[SceneEvent], columns: int, rows: int) -> list[Row]:
    """Join neighbors until the story has only so many rows. Begin with those that make the shortest text."""
    paragraphs, best = [[event] for event in events], event_rows(events, columns)
    while len(best) > rows and len(paragraphs) > 1:
        pairs = [one + other for one, other in pairwise(paragraphs)]
        at = min(range(len(pairs)), key=lambda at: len(_joined(pairs[at]).text))
        paragraphs[at : at + 2] = [pairs[at]]
        best = min(best, event_rows([*map(_joined, paragraphs)], columns), key=len)
    return best


def _joined(events: Sequence[SceneEvent]) -> SceneEvent:
    texts, shown_ms = [], events[0].at_ms
    for event in events:
        if event.at_ms - shown_ms >= NEAR_MS:
            shown_ms = event.at_ms
            texts.append(f"[{time_text(shown_ms)}]")
        texts.append(event.text)
    return replace(events[0], text=" ".join(texts))
