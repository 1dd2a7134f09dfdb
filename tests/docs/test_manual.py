"""Each reader has a part of the manual, and manual.md lists the same pages as the side bar."""

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
LINK = re.compile(r"\[([^]]+)\]\((.+?\.md)\)")
STUDENTS_PAGES_MAX = 12
TEACHERS_PATH = ["instructors.md", "syllabus.md", "grading.md", "autograders.md", "publish.md"]


def read(page: str) -> str:
    return (ROOT / "docs" / page).read_text(encoding="utf-8")


def side_bar() -> list[tuple[str, list[str]]]:
    config = (ROOT / "mkdocs.yml").read_text(encoding="utf-8")
    sections = re.findall(r"(?m)^  - (.+):\n((?: {6}- .+\n)+)", config)
    return [(title, re.findall(r"- (.+)", pages)) for title, pages in sections]


def test_index_has_the_parts_and_pages_of_the_side_bar():
    parts = re.findall(r"(?m)^###? (.+)\n((?:(?!#).*\n)*)", read("manual.md"))
    assert [(title, [page for _, page in LINK.findall(text)]) for title, text in parts] == side_bar()


def test_index_calls_each_page_what_its_heading_does():
    links = LINK.findall(read("manual.md").partition("\n## ")[2])
    assert [name for name, page in links if f"# {name}" not in read(page).splitlines()] == []


def test_students_part_is_short():
    assert len(dict(side_bar())["For students"]) <= STUDENTS_PAGES_MAX


@pytest.mark.parametrize("page", TEACHERS_PATH)
def test_teachers_path_leaves_the_pieces_to_their_own_page(page):
    """The option `--piece` names any file to check."""
    assert re.findall(r"(?i)(?<!--)\bpieces?\b|both ways|ring\.py|--chapter \d", read(page)) == []
