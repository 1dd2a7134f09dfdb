"""A stranger sees what kvlab is, and finds each page under one name."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from tests.site.pages import IN_NAV

SCREENS = {"phone": {"width": 390, "height": 844}, "laptop": {"width": 1366, "height": 768}}
LINKS = ["Chapters", "Game", "Teach", "Manual"]
WHOLE = 0.99  # not 1: the browser rounds


@pytest.fixture(params=SCREENS)
def screen(request: pytest.FixtureRequest, quiet_page: Page) -> Page:
    quiet_page.set_viewport_size(SCREENS[request.param])
    return quiet_page


def test_first_screen_says_what_this_is_and_has_the_first_step_and_the_cluster(screen: Page) -> None:
    screen.emulate_media(reduced_motion="reduce")  # a server that dies would tilt
    screen.goto("")
    servers = screen.locator("kv-cluster .kv-server .kv-card")
    expect(servers).to_have_count(5)
    words = [
        screen.locator("article").get_by_text(one).first for one in ("Python", "textbook", "distributed")
    ]
    links = [screen.get_by_role("link", name=name) for name in ("Start chapter 1", "Play the game")]
    for shown in *words, *links, *servers.all():
        expect(shown).to_be_in_viewport(ratio=WHOLE)


@pytest.mark.corpus
@pytest.mark.parametrize("path", ["", "chapters/05_quorum/lesson/", "licenses/"])
def test_header_is_low_and_shows_the_same_links(path: str, screen: Page) -> None:
    screen.goto(path)
    links = screen.locator("header .kv-links a")
    expect(links).to_have_text(LINKS)
    for link in links.all():
        expect(link).to_be_in_viewport(ratio=WHOLE)
    screen.evaluate("scrollTo(0, 200)")
    assert screen.locator("header").evaluate("header => header.getBoundingClientRect().bottom") <= 50


def test_a_link_of_the_header_is_the_name_of_its_page(quiet_page: Page) -> None:
    quiet_page.goto("chapters/05_quorum/lesson/")
    links = quiet_page.locator("header .kv-links a").evaluate_all("links => links.map(link => link.href)")
    for name, address in zip(LINKS, links, strict=True):
        page = quiet_page.request.get(address).text()
        assert heading(page).lower().removeprefix("the ").split()[0] == name.lower()
        assert f'aria-current="page">{name}</a>' in page


def test_side_bar_fits_a_laptop_whichever_section_is_open(quiet_page: Page) -> None:
    quiet_page.set_viewport_size(SCREENS["laptop"])
    quiet_page.goto("manual/")
    quiet_page.add_style_tag(content="* { transition: none !important }")
    rows = quiet_page.locator(".md-nav--primary > ul > li")
    sections = rows.locator("> label[for^=__nav]").all()
    assert len(sections) > 3
    for section in sections:
        section.click()
        pages = section.locator("..").locator("a.md-nav__link")
        for shown in rows.first, pages.last, rows.last:
            expect(shown).to_be_in_viewport(ratio=WHOLE)
        section.click()


def heading(page: str) -> str:
    [inside] = re.findall(r"<h1[^>]*>(.*?)<a class=\"headerlink\"", page)
    return re.sub(r"<[^>]*>", "", inside)


def test_navigation_calls_each_page_what_its_heading_does(site: Path) -> None:
    manual = (site / "manual" / "index.html").read_text(encoding="utf-8")
    side_bar = manual.replace('href="./"', 'href="/manual/"').replace('href="../', 'href="/')
    for path in IN_NAV:
        page = (site / path / "index.html").read_text(encoding="utf-8")
        [name] = re.findall(
            rf'<a href="/{path}" class="md-nav__link[^>]*>\s*<span[^>]*>\s*(.*?)\s*<', side_bar
        )
        assert name == heading(page), path
