"""Glossary: find the entry of docs/glossary.md for a term, in the form that a sentence gives it."""

from __future__ import annotations

import re
from functools import cache

from kvlab.script.find_demos import chapters_folder
from kvlab.text.prefix import common_prefix

PATH = chapters_folder().parent / "docs" / "glossary.md"
ENTRY = re.compile(r"^\*\*(.+)\*\*\n: +(.+(?:\n +\S.*)*)", re.MULTILINE)
ENDING_MAX = 2
"""Letters at the end of an entry that the term may lack: "suspects" finds "Suspected"."""


@cache
def entries() -> dict[str, str]:
    """Return each term with its explanation, in Markdown."""
    return dict(ENTRY.findall(PATH.read_text(encoding="utf-8")))


def look_up(term: str) -> tuple[str, str] | None:
    """Return the entry that begins most like this term, or None if there is none."""

    def shared(name: str) -> int:
        return len(common_prefix(name.lower(), term.lower()))

    fitting = [name for name in entries() if shared(name) >= max(len(name) - ENDING_MAX, min(len(name), 4))]
    name = max(fitting, key=shared, default=None)
    return None if name is None else (name, entries()[name])
