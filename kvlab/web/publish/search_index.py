"""Give each defined term its own entry in the index of the site's search.

The search ranks by headings. Without this, "read repair" finds every section that is called "Repair it".
"""

from __future__ import annotations

import json
import re
from pathlib import Path

from kvlab.course.chapters import chapters

IN_GLOSSARY = re.compile(r"<dt><strong>(?P<term>.+?)</strong>.*?</dt>\s*<dd>(?P<text>(?s:.+?))</dd>")
IN_LESSON = re.compile(r'<a href="[^"]*glossary/[^"]*"><strong>(?P<term>.+?)</strong>')
TAG = re.compile(r"<[^>]+>")

BOOST = 4
"""How much more a definition counts than a section with the same words in its heading."""


def index_terms(site: Path) -> None:
    """Add the terms of the glossary and the lessons, and let a lesson be found by its topic."""
    file = site / "search" / "search_index.json"
    if not file.exists():  # Zensical has a search of its own
        return
    index = json.loads(file.read_text(encoding="utf-8"))
    entries = {entry["location"]: entry for entry in index["docs"]}
    index["docs"] += _anchor_terms(site, "glossary/", IN_GLOSSARY)
    for of in chapters().values():
        lesson = f"{of.place}/lesson/"
        entries[lesson] |= {"title": f"{of.number}. {of.topic or of.title}", "boost": BOOST}
        index["docs"] += _anchor_terms(site, lesson, IN_LESSON)
    file.write_text(json.dumps(index, separators=(",", ":")), encoding="utf-8")


def _anchor_terms(site: Path, page: str, definition: re.Pattern[str]) -> list[dict[str, object]]:
    """Give the first definition of each term on this page an anchor, and return their entries."""
    file = site / page / "index.html"
    entries: dict[str, dict[str, object]] = {}

    def add_anchor(found: re.Match[str]) -> str:
        term = TAG.sub("", found["term"])
        anchor = "term-" + re.sub(r"\W+", "-", term.lower())
        if anchor in entries:
            return found[0]
        text = TAG.sub("", found.groupdict().get("text") or _line_of(found)).strip()
        entries[anchor] = {
            "location": f"{page}#{anchor}",
            "title": term,
            "text": f"<p>{text}</p>",
            "boost": BOOST,
        }
        return found[0].replace("<strong>", f'<strong id="{anchor}">', 1)

    file.write_text(definition.sub(add_anchor, file.read_text(encoding="utf-8")), encoding="utf-8")
    return list(entries.values())


def _line_of(found: re.Match[str]) -> str:
    """Return the line around a match. In a lesson, that's its paragraph."""
    start = found.string.rfind("\n", 0, found.start()) + 1
    return found.string[start:].partition("\n")[0]
