"""Turn values, sizes and times into text that fits."""

from __future__ import annotations

import re

from rich.cells import cell_len, set_cell_size

CUT = "… (v: all)"
"""The end of a text that v shows in full."""


def fit(text: str, width: int, more: str = "…") -> str:
    """Cut a text to this width. If it was too long, end it with `more`."""
    if cell_len(text) <= width:
        return text
    return (set_cell_size(text, max(0, width - len(more))).rstrip() + more)[: max(0, width)]


def short_ms(ms: float) -> str:
    """Format a time with few digits: 12 ms, 1.8 ms, 0.04 ms."""
    return f"{ms:.{0 if ms >= 10 else 1 if ms >= 0.1 else 2}f} ms"


def wrapped(text: str, width: int) -> list[str]:
    """Split a text into lines of this width, between words. Two spaces stay two, as in a value."""
    lines = [""]
    for space, word in re.findall(r"(\s*)(\S+)", text):
        gap = " " if space.strip(" ") else space  # a line break or a tab is one space
        if lines[-1] and cell_len(lines[-1] + gap + word) > width:
            lines.append(word)
        else:
            lines[-1] += gap + word if lines[-1] else word
    return lines


def shortened(lines: list[str], rows: int, width: int, sign: str = CUT) -> list[str]:
    """Return the wrapped lines that fit into these rows. If the text is longer, it ends with `sign`."""
    if len(lines) <= rows:
        return lines
    return [*lines[: rows - 1], fit(" ".join(lines[rows - 1 :]), width, sign)] if rows > 0 else []


def printable(data: bytes | None, limit: int = 40) -> str:
    """Return a key or a value as safe text. Nothing in it can move the cursor."""
    if not data:
        return "" if data is None else '""'
    text = data.decode("utf-8", "backslashreplace")
    text = "".join(c if c.isprintable() else repr(c)[1:-1] for c in text[: limit * 2])
    return fit(text, limit)


def size_of(count: int) -> str:
    """Format a number of bytes in at most six characters: 812 B, 3.4 KB, 120 KB."""
    for unit, length in (("GB", 10**9), ("MB", 10**6), ("KB", 10**3)):
        if count >= length:
            return f"{count / length:.{1 if count < 10 * length else 0}f} {unit}"
    return f"{count} B"


def counted(number: int, what: str) -> str:
    """Return "1 node" or "2 nodes"."""
    return f"1 {what}" if number == 1 else f"{number} {what}s"


def amount(number: int, what: str) -> str:
    """Like `counted`, for numbers that can be large: "1 key", "1,000 keys" or "49 hashes"."""
    plural = f"{what}es" if what.endswith("sh") else f"{what}s"
    return f"{number:,} {what if number == 1 else plural}"
