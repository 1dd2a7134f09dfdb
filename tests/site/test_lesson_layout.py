"""A lesson is one column under its bad day, on a screen and on paper."""

import re

import pytest
from playwright.sync_api import expect

from kvlab.course.chapters import chapter, chapters
from tests.site.pages import FURTHER_PAGES, LESSONS, STORIES
from tests.site.text_size import text_sizes

pytestmark = pytest.mark.usefixtures("without_python")

A4_TEXT_PX = 650
WIDEST_LINE = 160
"""Characters that fit a window of 1280 px. Only a message in whole sentences is longer."""

WRAPPED = """() => {
    for (const fold of document.querySelectorAll("details")) fold.open = true;
    const isWrapped = (line) => line.offsetHeight > 1.5 * parseFloat(getComputedStyle(line).lineHeight);
    const lines = [...document.querySelectorAll("pre > code > span")];
    return lines.filter(isWrapped).map((line) => line.textContent);
}"""
NAVIGATION = """() => [...document.querySelectorAll("a, label[title], input[type=text]")].filter((one) => {
    const { top, width } = one.getBoundingClientRect();
    return !one.closest("article, .md-skip") && width > 0 && top < innerHeight;
}).length"""


@pytest.mark.corpus
@pytest.mark.parametrize("number", chapters())
def test_lesson_has_its_bad_day_on_top_few_links_and_whole_lines_of_output(number, quiet_page):
    page, of = quiet_page, chapter(number)
    page.goto(f"{of.place}/lesson/")
    expect(page.locator("h1")).to_have_text(of.bad_day, use_inner_text=True)
    expect(page.locator(".kv-step").first).to_contain_text(of.topic)
    expect(page.locator(".kv-path [aria-current]")).to_have_text("Learn")
    assert page.evaluate(NAVIGATION) <= 12
    assert [line for line in page.evaluate(WRAPPED) if len(line) <= WIDEST_LINE] == []
    assert page.evaluate("document.documentElement.scrollWidth") <= 1280
    page.locator("#go-further ~ p a").click()
    expect(page.locator("h1")).to_have_text("Go further", use_inner_text=True)
    expect(page.locator(".kv-path a").first).to_have_attribute("href", re.compile(f"{of.place}/lesson/$"))
    assert [line for line in page.evaluate(WRAPPED) if len(line) <= WIDEST_LINE] == []


@pytest.mark.parametrize("width", [390, 1280])
def test_code_is_about_as_large_as_the_prose(width, quiet_page):
    quiet_page.set_viewport_size({"width": width, "height": 800})
    quiet_page.goto("chapters/05_quorum/lesson/")
    code, prose = (text_sizes(quiet_page, f"article > {part}") for part in (".highlight code", "blockquote"))
    assert code[0][0] >= 0.8 * prose[-1][0]


def test_phone_shows_whole_lines_of_python_below_the_copy_button(quiet_page):
    quiet_page.set_viewport_size({"width": 390, "height": 800})
    quiet_page.goto("chapters/05_quorum/lesson/")
    block = quiet_page.locator(".language-python").first
    code, copy = block.locator("code"), block.locator(".md-code__nav").bounding_box()
    assert code.evaluate("(code) => code.scrollWidth <= code.clientWidth")
    assert code.locator("> span").first.bounding_box()["y"] >= copy["y"] + copy["height"]


def test_only_the_manual_has_a_side_bar_and_a_next_in_its_footer(site):
    book = "", "chapters/", "game/", "exercises/", "your-database/", *LESSONS, *FURTHER_PAGES, *STORIES
    for path in "start/", *book:
        page = (site / path / "index.html").read_text(encoding="utf-8")
        for part in "md-sidebar", "md-footer__link--next":
            assert (part in page) == (path == "start/"), path


def test_home_page_names_each_idea(site):
    page = (site / "index.html").read_text(encoding="utf-8")
    for idea in "CAP", "Consistent hashing", "Quorum", "Vector clocks", "Gossip", "Merkle", "Raft":
        assert idea in page


def test_printed_lesson_is_dark_on_white_with_whole_tables_and_no_answers_or_buttons(quiet_page):
    page = quiet_page
    page.emulate_media(color_scheme="dark")
    page.set_viewport_size({"width": A4_TEXT_PX, "height": 960})
    page.goto("chapters/05_quorum/lesson/")
    expect(page.locator(".kv-game")).to_be_attached()
    page.emulate_media(media="print")
    expect(page.locator("h1")).to_have_css("color", "rgb(29, 39, 51)")
    controls = page.locator(":is(header.md-header, .kv-answer, .kv-main, .kv-quiet):visible")
    expect(controls).to_have_count(0)
    page.goto("chapters/05_quorum/further/")
    assert [line for line in page.evaluate(WRAPPED) if "yes   yes" in line] == []
    expect(page.get_by_text("Where to read on")).to_be_visible()
    expect(controls).to_have_count(0)
