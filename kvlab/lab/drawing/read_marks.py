"""The mark of a read that has got an ok. Only an answer that was checked, and is right, gets a check mark."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.lab.drawing.theme import ACCENT, BAD, GOOD, TEXT
from kvlab.monitor import sentences
from kvlab.trace.operation import TracedOperation


class ReadMark(NamedTuple):
    sign: str
    words: str
    color: str


def read_mark(op: TracedOperation) -> ReadMark | None:
    """Return None for a write, and for a read without an ok."""
    if (op.kind, op.outcome) != ("get", "ok"):
        return None
    if (anomaly := op.anomaly) is not None:
        color = BAD if sentences.is_wrong(anomaly) else ACCENT
        return ReadMark(sentences.sign_of(anomaly), sentences.mark_of(anomaly), color)
    return ReadMark("✓", "read", GOOD) if op.is_right else ReadMark("?", sentences.UNCHECKED, TEXT)
