"""Words that the lab's sentences are made of: values, keys and times, short enough for two lines."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.copies import Key
from kvlab.errors import listed
from kvlab.lab.drawing.format_values import printable, short_ms, shortened, wrapped
from kvlab.lab.sample_writes import CART, GROCERIES
from kvlab.trace.operation import TracedOperation

COLUMNS, ROWS = 76, 2
"""The room for a sentence."""
VALUE_COLUMNS = 22


def fitted(*choices: str) -> str:
    """Return the first of these sentences that fits. If none does, cut the last one."""
    for text in choices:
        if len(lines := wrapped(text, COLUMNS)) <= ROWS:
            return text
    return " ".join(shortened(lines, ROWS, COLUMNS, "…"))


def contents(values: Sequence[bytes]) -> str:
    """Return `nothing`, one value such as `milk and bread`, or siblings: `[milk, bread] and [milk, eggs]`."""
    if len(values) > 2:
        return f"{len(values)} values"
    if len(values) == 2:
        return " and ".join(bracketed(value) for value in values)
    return listed(_items(values[0])) if values else "nothing"


def bracketed(value: bytes) -> str:
    return f"[{', '.join(_items(value))}]"


def _items(value: bytes) -> list[str]:
    items = printable(value, VALUE_COLUMNS).split(",")
    return items if set(items) <= set(GROCERIES) else [",".join(items)]


def written(op: TracedOperation) -> str:
    """Return what a write stores."""
    if op.value is None:
        return "the delete" if op.kind == "delete" else "the write"
    return contents([op.value])


def thing(key: Key) -> str:
    return "Ann's cart" if key == CART else printable(key, 20)


def client(op: TracedOperation) -> str:
    return named(op.client)


def named(name: str) -> str:
    """Return the name after `as`, as a sentence has it."""
    return printable(name.capitalize().encode(), 12) if name else "Ann"


def took(ms: float) -> str:
    """Return `0.4 ms`, `1.5 s` or `60 minutes`."""
    if ms >= 120_000:
        return f"{ms / 60_000:.0f} minutes"
    return f"{ms / 1000:.1f} s" if ms >= 1000 else short_ms(ms)


def safe(text: str) -> str:
    """Return a text from outside as one line that can't move the cursor."""
    return printable(" ".join(text.split()).encode(errors="backslashreplace"), 4 * COLUMNS) if text else ""
