"""The pictures of the reader's design in a browser: next to Run, and in the finale's shop."""

import pytest
from playwright.sync_api import Page, expect

from kvlab.course.mydb.registry import SOLUTION_NAMES
from kvlab.design.examples import example
from tests.site.exercise_page import PATIENCE_MS, button, open_page, write

RING = example(SOLUTION_NAMES[4]).read_text(encoding="utf-8")
MARKUP = "<img src=x>"
KEEP = "async (text) => (await import('../live/work.js')).keep('mydb-9', { text })"


@pytest.mark.corpus
def test_run_opens_on_the_chapters_picture_and_shows_keys_as_text(page: Page) -> None:
    open_page(page, "exercises/?chapter=mydb-4")
    write(page, RING)
    button(page, "Run").click()
    pictures = page.locator(".kv-design")
    expect(pictures).to_contain_text("puts cart:42 on n2, n4 and n5", timeout=PATIENCE_MS)
    expect(pictures.locator(".kv-arc").first).to_be_attached()

    button(page, "More actions").click()
    page.locator(".kv-live [name=key]").fill(MARKUP)
    page.locator(".kv-live [name=value]").fill(MARKUP)
    button(page, "Write").click()
    expect(pictures.locator("svg")).to_contain_text("◆ <img src=…", timeout=PATIENCE_MS)
    button(page, "Copies").click()
    expect(pictures.locator(".kv-design-value")).to_have_text([MARKUP] * 3)
    expect(page.locator(".kv-live img")).to_have_count(0)
    button(page, "Copies").click()
    expect(pictures.locator("table")).to_have_count(0)


@pytest.mark.corpus
def test_picture_opens_in_view(page: Page) -> None:
    page.set_viewport_size({"width": 1280, "height": 640})
    open_page(page, "exercises/?chapter=mydb-4")
    write(page, RING)
    button(page, "Run").click()
    button(page, "Copies").click(timeout=PATIENCE_MS)
    button(page, "Ring").click()
    expect(page.locator(".kv-live")).to_contain_text("heard ok", timeout=PATIENCE_MS)  # it may come later
    expect(page.locator(".kv-design-panel")).to_be_in_viewport(ratio=0.9)


@pytest.mark.corpus
def test_pictures_of_the_shop_follow_its_slider(quiet_page: Page) -> None:
    page = quiet_page
    page.emulate_media(reduced_motion="reduce")
    page.goto("your-database/")
    page.evaluate(KEEP, RING)
    page.reload()
    button(page, "Open the shop").click()
    shop = page.locator("[data-finale=shop]")
    shop.get_by_role("button", name="Copies").click(timeout=PATIENCE_MS)
    shop.locator("[data-node=n2]").click()
    expect(shop.locator(".kv-design th").first).to_have_text("n2 (dead)", timeout=PATIENCE_MS)
    shop.get_by_role("slider").fill("0")
    expect(shop.locator(".kv-design th").first).to_have_text("n2")
