"""The code, the picture and their buttons fit a laptop's screen, and a phone's width."""

from __future__ import annotations

import pytest
from playwright.sync_api import Locator, Page, expect

from kvlab.course.chapters import chapters
from kvlab.design.examples import example
from tests.projects.alone import ALONE
from tests.site.exercise_page import PATIENCE_MS, button, says, write

WRAPPED_AGAIN = """spans => spans
    .filter((span) => new Set([...span.getClientRects()].map(({ top }) => top)).size > 1)
    .map((span) => span.textContent)"""


def on_a_laptop(page: Page, path: str) -> None:
    page.set_viewport_size({"width": 1366, "height": 768})
    page.emulate_media(reduced_motion="reduce")
    page.goto(path)


def expect_on_the_first_screen(page: Page, *parts: Locator) -> None:
    for part in parts:
        expect(part).to_be_attached(timeout=PATIENCE_MS)
        expect(part).to_be_in_viewport(ratio=0.99)
    assert page.evaluate("scrollY") == 0


def expect_to_fit_a_phone(page: Page) -> None:
    page.set_viewport_size({"width": 390, "height": 844})
    page.wait_for_function("document.documentElement.scrollWidth <= 390", timeout=5000)


def test_workbench_shows_code_picture_and_steps_together(page: Page) -> None:
    on_a_laptop(page, "workbench/")
    always = page.locator(".kv-editor"), button(page, "Run"), button(page, "Fuzz"), page.locator(".kv-stage")
    expect_on_the_first_screen(page, *always, button(page, "Start over"))
    local = example("one_server").read_text(encoding="utf-8").replace('call("n1", self.read, ', "read(")
    write(page, local)
    button(page, "Fuzz").click()
    expect_on_the_first_screen(page, page.locator(".kv-why ol"), *always, button(page, "Play it again"))
    expect_to_fit_a_phone(page)


def test_click_hits_the_cable_of_a_picture_that_has_shrunk(page: Page) -> None:
    on_a_laptop(page, "workbench/")
    page.set_viewport_size({"width": 1366, "height": 560})
    cable = page.locator("[data-cable='n1,n2']")
    box = cable.bounding_box(timeout=PATIENCE_MS)
    assert box is not None
    x, y = box["x"] + box["width"] / 2, box["y"] + box["height"] / 2
    page.mouse.move(x - 12, y + 4)
    page.mouse.down()
    page.mouse.move(x + 12, y - 4)
    page.mouse.up()
    expect(cable.locator(".kv-cut")).to_have_count(1, timeout=PATIENCE_MS)


def test_project_has_its_letter_and_then_its_failure_next_to_the_code(page: Page) -> None:
    on_a_laptop(page, "exercises/?chapter=too-big")
    always = page.locator(".kv-editor"), button(page, "Check"), button(page, "Tip")
    letter, why = page.get_by_text("Dear engineer"), page.get_by_label("Why it fails")
    expect_on_the_first_screen(page, *always, letter)
    expect(page.locator(".kv-brief")).to_contain_text("The fine print")
    expect(page.locator(".kv-brief")).not_to_contain_text("Write it in your browser")
    write(page, ALONE)
    button(page, "Check").click()
    says(page, "Check 2 of 11 is the first that doesn't pass.")
    expect_on_the_first_screen(page, *always, page.locator(".kv-stage"), why)
    page.get_by_text("The letter", exact=True).click()
    expect_on_the_first_screen(page, *always, letter)

    expect_to_fit_a_phone(page)
    button(page, "Check").click()
    says(page, "Check 2 of")
    expect(why).to_contain_text("line 9")
    assert why.locator("span").evaluate_all(WRAPPED_AGAIN) == []


@pytest.mark.parametrize("width", [320, 390])
@pytest.mark.usefixtures("without_python")
def test_each_link_to_an_exercise_fits_a_phone_when_all_are_done(width: int, quiet_page: Page) -> None:
    page, done = quiet_page, "\n".join(f"{key} build" for key in (*chapters(), "always-open", "too-big"))
    page.set_viewport_size({"width": width, "height": 568})
    page.goto("start/")
    page.evaluate("done => localStorage.setItem('kvlab-progress', done)", done)
    page.goto("exercises/?chapter=10")
    expect(page.locator(".ace_editor")).to_be_visible()
    assert page.evaluate("document.documentElement.scrollWidth") <= width
    for link in page.locator(".kv-chapters a").all():
        expect(link).to_be_in_viewport(ratio=1)
        assert link.bounding_box()["width"] >= 24


@pytest.mark.usefixtures("without_python")
def test_editor_of_a_laptop_wraps_no_line_of_a_starter(page: Page) -> None:
    for number, chapter in chapters().items():
        page.goto(f"exercises/?chapter={number}")
        expect(page.locator(".ace_line").first).to_be_visible()
        longest = max(map(len, chapter.starter_text.splitlines()))
        fits = "longest => document.querySelector('kv-exercise').editor.session.getWrapLimit() >= longest"
        for width in (1920, 1366, 1280):
            page.set_viewport_size({"width": width, "height": 768})
            page.evaluate("document.querySelector('kv-exercise').editor.resize(true)")
            page.wait_for_function(fits, arg=longest, timeout=5000)
