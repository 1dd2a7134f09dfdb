"""The lessons, for the tests that read them."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
LESSONS = sorted(ROOT.glob("chapters/*/lesson.md"))
FURTHER_PAGES = [lesson.with_name("further.md") for lesson in LESSONS]
FENCE = re.compile(r"^( *)```(?P<info>.+)\n(?P<text>(?:.*\n)*?)\1```$", re.MULTILINE)
each_lesson = pytest.mark.parametrize("lesson", LESSONS, ids=lambda path: path.parent.name)
each_page = pytest.mark.parametrize(
    "page", [*LESSONS, *FURTHER_PAGES], ids=lambda path: f"{path.parent.name}/{path.stem}"
)


def both_pages(lesson: Path) -> str:
    """Return the text of a lesson, and then that of its further.md."""
    return "\n".join(page.read_text(encoding="utf-8") for page in (lesson, lesson.with_name("further.md")))
