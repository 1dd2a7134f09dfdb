"""Every page loads, has a working search, and is accessible."""

from __future__ import annotations

import re
from code import InteractiveConsole
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from kvlab import __version__
from tests.site.pages import CHECK, PAGES
from tests.site.visit import SAVE_DATA, visit

CHECK_COLORS = "axe.run({ resultTypes: ['violations'], runOnly: ['color-contrast', 'link-in-text-block'] })"
"""The rules that the other theme can break."""
DRAWN_AGAIN = "new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))"
NO_SCROLL_ANCHORING = """addEventListener("DOMContentLoaded", () => {
    document.body.style.overflowAnchor = "none";
})"""
"""Chromium sometimes makes up for what grows above the window, and would hide the mistake."""


def test_there_are_pages() -> None:
    assert len(PAGES) > 15


def load(page: Page, path: str) -> None:
    page.goto(path)
    expect(page.locator("h1")).to_be_visible()
    expect(page.locator("[data-figure]:not(:has(.kv-figure))")).to_have_count(0)


def assert_fits(page: Page, width: int) -> None:
    assert page.evaluate("document.documentElement.scrollWidth") <= width
    assert page.locator(".kv-header-start").evaluate("links => links.scrollWidth <= links.clientWidth")


def assert_accessible(page: Page, scheme: str, check: str) -> None:
    expect(page.locator("body")).to_have_attribute("data-md-color-scheme", scheme)
    problems = [
        f"{problem['id']}: {problem['help']}: {[node['target'] for node in problem['nodes'][:5]]}"
        for problem in page.evaluate(f"{check}.then((found) => found.violations)")
    ]
    assert not problems, "\n".join([scheme, *problems])


@pytest.fixture(scope="module")
def tab_with_axe(browser, address: str, axe: Path) -> Iterator[Page]:
    """One tab for all pages, so it compiles their scripts only once. Each page finds an empty storage."""
    with visit(browser, address) as context:
        page = context.new_page()
        page.add_init_script(SAVE_DATA)
        page.add_init_script("localStorage.clear()")
        page.add_init_script(path=axe)
        yield page


@pytest.mark.corpus
@pytest.mark.parametrize("path", PAGES)
def test_a_page_is_accessible_and_needs_no_scrolling_sideways(path: str, tab_with_axe: Page) -> None:
    page = tab_with_axe
    page.set_viewport_size({"width": 1280, "height": 720})
    page.emulate_media(color_scheme="dark", reduced_motion="reduce")
    load(page, path)
    expect(page.locator("nav.md-code__nav:not([role])")).to_have_count(0)  # theme.js has run
    if path == "try/":  # it scrolls to its terminal, and axe would find its first links under the header
        page.wait_for_function("scrollY > 0")
        page.evaluate("scrollTo(0, 0)")
    assert_accessible(page, "slate", CHECK)
    page.locator(".md-header__button[for^=__palette]:visible").click()
    assert_accessible(page, "default", CHECK_COLORS)
    for width in (640, 320):  # a large screen at 200 % and at 400 % zoom
        page.set_viewport_size({"width": width, "height": 512})
        page.evaluate(DRAWN_AGAIN)
        assert_fits(page, width)


@pytest.mark.corpus
@pytest.mark.parametrize(
    "path", ["", "chapters/09_merkle/lesson/", "exercises/", "game/", "workbench/", "try/"]
)
def test_page_that_opens_in_a_narrow_window_fits_too(path: str, quiet_page: Page) -> None:
    quiet_page.set_viewport_size({"width": 320, "height": 512})
    load(quiet_page, path)
    assert_fits(quiet_page, 320)


@pytest.mark.usefixtures("without_python")
@pytest.mark.parametrize(
    ("path", "late_part"),
    [("game/#defend-it", ".kv-levels a"), ("exercises/#your-file-grows", ".ace_line")],
)
def test_link_to_a_section_shows_it_after_the_page_has_grown(path: str, late_part: str, page: Page) -> None:
    page.add_init_script(NO_SCROLL_ANCHORING)
    page.goto(path)
    expect(page.locator(late_part).first).to_be_attached()
    expect(page.locator(":target")).to_be_in_viewport()


def test_licenses_of_what_the_site_ships_are_on_a_page_and_in_the_offline_copy(site: Path) -> None:
    page = (site / "licenses" / "index.html").read_text(encoding="utf-8")
    for name in ("Pyodide", "Python", "textual", "xterm", "ace-builds", "inter", "Material for MkDocs"):
        assert re.search(rf"<summary>{name}\b[^<]*</summary><pre>[^<]{{500}}", page), name
    assert '"licenses/index.html"' in (site / "service-worker.js").read_text(encoding="utf-8")


def test_licenses_are_dark_for_readers_who_want_that(quiet_page: Page) -> None:
    quiet_page.emulate_media(color_scheme="dark")
    quiet_page.goto("licenses/")
    expect(quiet_page.locator("body")).to_have_attribute("data-md-color-scheme", "slate")


@pytest.mark.parametrize("path", ["start/", "setup/server/", "setup/offline/"])
def test_install_command_has_the_address_of_the_package(
    path: str, quiet_page: Page, address: str, site: Path
) -> None:
    [package] = site.glob(f"kvlab-{__version__}-*.whl")  # the others keep old addresses alive
    quiet_page.goto(path)
    expect(quiet_page.locator("pre", has_text=f"{address}{package.name}").first).to_be_visible()
    expect(quiet_page.get_by_text(re.compile("ADDRESS")).locator("visible=true")).to_have_count(0)


def test_copy_button_takes_only_what_a_reader_types(quiet_page: Page) -> None:
    quiet_page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    quiet_page.goto("chapters/03_ring/lesson/")

    def copied(text: str) -> str:
        block = quiet_page.locator("div.highlight", has_text=text).locator("visible=true").first
        block.get_by_role("button").click()
        return str(quiet_page.evaluate("navigator.clipboard.readText()"))

    quiet_page.get_by_text("The run as text").first.click()
    assert copied("$ kvlab run") == "kvlab run chapters/03_ring/owner_leaves.scenario --world sim"
    quiet_page.goto("chapters/03_ring/further/")
    quiet_page.locator("details").evaluate_all("folds => folds.forEach((fold) => { fold.open = true })")
    python = InteractiveConsole()
    for line in copied("four = ring(4").splitlines():
        python.push(line)
    assert len(python.locals["moved"]) == 2019


def test_licenses_stay_dark_after_the_reader_has_chosen_that(quiet_page: Page) -> None:
    quiet_page.goto("start/")
    quiet_page.get_by_title("Dark", exact=True).click()
    quiet_page.get_by_role("link", name="Licenses").click()
    expect(quiet_page.get_by_role("heading", name="Licenses")).to_be_visible()
    expect(quiet_page.locator("body")).to_have_attribute("data-md-color-scheme", "slate")
