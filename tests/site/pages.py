"""The addresses of all pages, and how to check a page."""

import re
from pathlib import Path

from kvlab.course.projects.project import CASES

ROOT = Path(__file__).parents[2]
NAV = re.findall(r"^ +- .*?([\w/-]+)\.md$", (ROOT / "mkdocs.yml").read_text(encoding="utf-8"), re.MULTILINE)
NOT_IN_NAV = ["chapters", "licenses", *(f"chapters/cases/{name}/story" for name in CASES)]
IN_NAV = [f"{name}/".removesuffix("index/") for name in NAV]
PAGES = [*IN_NAV, *(f"{name}/" for name in NOT_IN_NAV)]

CHECK = """axe.run({
    resultTypes: ["violations"],
    // It wants all text in a server's picture as its name. The name is n1, without the cart that it shows.
    rules: { "label-content-name-mismatch": { enabled: false }, "target-size": { enabled: true } },
})"""
"""Asks axe-core what is wrong with a page."""
