"""The search answers a student's questions, and never prints a solution."""

from __future__ import annotations

import html
import json
import re
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from tests.cases.repairs import RIGHT
from tests.site.pages import ROOT
from tests.site.visit import visit

QUESTIONS = {
    "how do I hand in": "hand-in/",
    "self.each": "node/",
    "where is my code": "workspace/",
    "how do I debug": "debugger/",
    "what can self do": "node/",
    "how to install": "start/",
    "self.store vs self.disk": "node/",
    "how do I get a hint": "checks/",
    "start over": "workspace/",
    "print doesn't show": "reports/",
    "can I use asyncio": "node/",
    "what is a milestone": "checks/",
    "how many points do I get": "hand-in/",
    "I lost my work": "workspace/",
    "send a message to another node": "node/",
    "what does async mean": "glossary/",
    "hot key": "black-friday/",
    "p99": "black-friday/",
    "how many servers do I need": "black-friday/",
}
"""Each with the page that has its answer."""
IDEAS = {
    "sloppy quorum": "08_sloppy/lesson/",
    "consistent hashing": "03_ring/lesson/",
    "raft": "10_leader/lesson/",
    "tombstone": "glossary/#term-tombstone",
    "read repair": "05_quorum/lesson/#term-read-repair",
}
DISTINCTIVE_LENGTH = 30
"""Characters from which a line of code is more than an idiom, such as `return self.store.get(key)`."""


def expect_among_first(count: int, page: Page, words: str, address: str) -> None:
    box, results = page.get_by_role("textbox", name="Search"), page.locator(".md-search-result__item")
    box.fill("")
    page.keyboard.press("End")  # the theme waits for a key
    expect(results).to_have_count(0)
    box.fill(words)
    page.keyboard.press("End")
    found = page.locator(f'.md-search-result__item:nth-child(-n + {count}) > a[href$="{address}"]')
    expect(found, words).to_be_visible(timeout=30_000)


@pytest.mark.corpus
def test_search_finds_the_answers_to_questions_and_the_usual_names_of_ideas(browser, address: str) -> None:
    with visit(browser, address, search=True) as context:
        page = context.new_page()
        page.goto("manual/")
        expect(page.locator("body")).to_have_attribute("data-md-color-scheme", "default")
        for question, answer in QUESTIONS.items():
            expect_among_first(3, page, question, f"/{answer}")
        for name, place in IDEAS.items():
            expect_among_first(2, page, name, place)
        page.locator('a[href$="05_quorum/lesson/#term-read-repair"]').click()
        expect(page.locator("#term-read-repair")).to_be_in_viewport()


def plain(markup: str) -> str:
    return " ".join(html.unescape(re.sub(r"<[^>]+>", "", markup)).split())


@pytest.fixture(scope="module")
def indexed(site: Path) -> str:
    index = json.loads((site / "search" / "search_index.json").read_bytes())
    return "\n".join(plain(entry["text"]) for entry in index["docs"])


def test_index_has_no_line_of_our_solutions(indexed: str) -> None:
    files = [*ROOT.glob("docs/designs/*.py"), *ROOT.glob("chapters/*/solution.py")]
    code = [file.read_text(encoding="utf-8") for file in files]
    code += [new for repairs in RIGHT.values() for edits in repairs.values() for _, new in edits]
    lines = {line.partition("#")[0].strip() for text in code for line in text.splitlines()}
    statements = {line for line in lines if len(line) >= DISTINCTIVE_LENGTH and re.search(r"[(=\[]", line)}
    assert sorted(line for line in statements if line in indexed) == []


def test_index_has_no_folded_answer(indexed: str, site: Path) -> None:
    pages = [page.read_text(encoding="utf-8") for page in site.rglob("index.html")]
    answer = re.compile(r"<summary>(?:Answer|The answer|The line)</summary>.*?<p>(.*?)</p>", re.DOTALL)
    answers = [plain(paragraph) for page in pages for paragraph in answer.findall(page)]
    assert answers
    assert [text for text in answers if text in indexed] == []
