"""The addresses of all pages, and how to check a page."""

import re
from pathlib import Path

from kvlab.course.chapters import chapters
from kvlab.course.projects.registry import CASES

ROOT = Path(__file__).parents[2]
NAV = re.findall(r"^ +- .*?([\w/-]+)\.md$", (ROOT / "mkdocs.yml").read_text(encoding="utf-8"), re.MULTILINE)
IN_NAV = [f"{name}/".removesuffix("index/") for name in NAV]
LESSONS = [f"{of.place}/lesson/" for of in chapters().values()]
FURTHER_PAGES = [f"{of.place}/further/" for of in chapters().values()]
STORIES = [f"chapters/cases/{name}/story/" for name in CASES]
PAGES = ["", "chapters/", "game/", *LESSONS, *FURTHER_PAGES, "your-database/", *STORIES, *IN_NAV, "licenses/"]

CHECK = """axe.run({
    resultTypes: ["violations"],
    // It wants all text in a server's picture as its name. The name is n1, without the cart that it shows.
    rules: { "label-content-name-mismatch": { enabled: false }, "target-size": { enabled: true } },
})"""
"""Asks axe-core what is wrong with a page."""
