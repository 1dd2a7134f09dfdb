"""Lay out text by the columns that it takes in a terminal: 副 takes two, and an accent none."""

from __future__ import annotations

import re
import unicodedata

_CONTROLS = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


def columns_of(text: str) -> int:
    return len(text) if text.isascii() else sum(map(_columns_of_character, text))


def beginning(text: str, columns: int) -> str:
    """Return as much of the text as fits."""
    for at, character in enumerate(text):
        columns -= _columns_of_character(character)
        if columns < 0:
            return text[:at]
    return text


def padded(text: str, columns: int) -> str:
    return text + " " * (columns - columns_of(text))


def filled(words: list[str], columns: int, first: str = "", others: str = "") -> list[str]:
    """Wrap these words. `first` begins the first line, and `others` each other one."""
    lines: list[str] = []
    for word in words:
        if lines and columns_of(f"{lines[-1]} {word}") <= columns:
            lines[-1] += f" {word}"
            continue
        while word:  # it may be longer than a line
            indent = others if lines else first
            part = beginning(word, columns - len(indent)) or word[0]
            lines.append(indent + part)
            word = word[len(part) :]
    return lines


def writable(text: str, encoding: str) -> str:
    """Escape each character that a stream with this encoding can't take."""
    return text.encode(encoding, "backslashreplace").decode(encoding)


def without_controls(text: str) -> str:
    """Escape each character that would give an order to a terminal. Line breaks and tabs stay."""
    return _CONTROLS.sub(lambda found: f"\\x{ord(found[0]):02x}", text)


def _columns_of_character(character: str) -> int:
    if unicodedata.category(character) in ("Mn", "Me", "Cf"):
        return 0
    return 2 if unicodedata.east_asian_width(character) in "WF" else 1
