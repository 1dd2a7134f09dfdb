"""Each editor has the same layout, and keeps the code in view on a laptop and on a phone."""

from __future__ import annotations

import pytest
from playwright.sync_api import Locator, Page, expect

from kvlab.course.mydb.step import mydb
from tests.projects.alone import ALONE
from tests.site.exercise_page import PATIENCE_MS, button, open_page, traced, write, written
from tests.site.pages import CHECK
from tests.site.text_size import too_small

WRAPPED_AGAIN = """spans => spans
    .filter((span) => span.offsetHeight > 1.5 * parseFloat(getComputedStyle(span).lineHeight))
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


def fail(page: Page, action: str) -> None:
    button(page, action).click()
    expect(page.locator(".kv-verdict-bar")).to_have_attribute("data-outcome", "failed", timeout=PATIENCE_MS)
    traced(page)


def edge(part: Locator, side: str) -> float:
    return float(part.evaluate("(part, side) => part.getBoundingClientRect()[side]", side))


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("path", "headline", "action", "text"),
    [
        ("exercises/?chapter=mydb-5", "Build: Quorums", "Check", f"{mydb(5).starter_text}BEGUN = 1\n"),
        ("exercises/?chapter=3", "Build a piece: Ring", "Check", ""),
        ("exercises/?chapter=stale-cache", "Repair: The cache that stayed old", "Check", ""),
        ("exercises/?chapter=too-big", "Project: Too big for one", "Check", ALONE),
        ("workbench/?from=dynamo_0&day=1", "Workbench", "Try this day", ""),
    ],
    ids=["mydb", "piece", "case", "project", "workbench"],
)
def test_failed_check_leaves_the_code_in_view(path, headline, action, text, page, axe) -> None:
    on_a_laptop(page, path)
    code, task, verdict = map(page.locator, (".kv-editor", ".kv-brief", ".kv-verdict"))
    report = page.get_by_label("Why it fails").locator("span")
    expect(button(page, action)).to_be_enabled(timeout=PATIENCE_MS)
    write(page, text or written(page))
    expect(page.locator("h1")).to_have_text(headline)
    expect(page).to_have_title(f"{headline} - kvlab")
    expect(page.locator(".kv-toolbar .kv-main:visible")).to_have_text([action])
    expect_on_the_first_screen(page, code, task.locator("p").first)
    before = [edge(code, side) for side in ("left", "right", "bottom")]
    fail(page, action)
    expect_on_the_first_screen(page, code, verdict, button(page, action))
    expect(report.or_(page.locator(".kv-run-headline")).first).to_be_in_viewport()
    assert [edge(code, side) for side in ("left", "right", "bottom")] == before
    assert edge(code, "height") > 440
    assert edge(code, "right") < edge(task, "left") == edge(page.locator(".kv-verdict-bar"), "left")
    assert report.evaluate_all(WRAPPED_AGAIN) == []
    page.add_script_tag(path=axe)
    assert page.evaluate(CHECK)["violations"] == []

    expect_to_fit_a_phone(page)
    page.locator(".kv-split > .kv-brief > summary").click()
    fail(page, action)
    is_drawn = not report.count()  # then the run has its own lines
    for part in (
        (verdict, page.locator(".kv-line-number").first)
        if is_drawn
        else (code, verdict, button(page, action))
    ):
        expect(part).to_be_in_viewport(ratio=0.99)
    assert edge(task, "top") < edge(code, "top") < edge(verdict, "top")
    assert report.evaluate_all(WRAPPED_AGAIN) == []
    assert not too_small(page, "article")


@pytest.mark.corpus
def test_workbench_shows_code_controls_and_picture_together(page: Page) -> None:
    on_a_laptop(page, "workbench/")
    always = page.locator(".kv-editor"), button(page, "Run"), button(page, "Fuzz")
    expect_on_the_first_screen(page, *always, page.locator(".kv-live"))
    button(page, "Run").click()
    expect_on_the_first_screen(page, *always, page.locator(".kv-live"), page.get_by_role("slider"))
    slider = page.get_by_role("slider")
    top = edge(slider, "top")
    button(page, "Previous step").click()
    expect_on_the_first_screen(page, *always, page.locator(".kv-sequence"), slider)
    assert edge(page.locator(".kv-sequence"), "bottom") <= edge(slider, "top") == pytest.approx(top, abs=1)
    expect_to_fit_a_phone(page)


@pytest.mark.usefixtures("without_python")
def test_project_has_its_letter_without_the_link_to_the_editor(page: Page) -> None:
    page.goto("exercises/?chapter=too-big")
    expect(page.locator(".kv-brief")).to_contain_text("The fine print")
    expect(page.locator(".kv-brief")).not_to_contain_text("Write it in your browser")


@pytest.mark.usefixtures("without_python")
def test_code_with_long_lines_is_14px_high_on_the_smallest_desktop(page: Page) -> None:
    page.set_viewport_size({"width": 390, "height": 768})
    page.goto("exercises/?chapter=3")
    line = page.locator(".ace_line").first
    expect(line).to_have_css("font-size", "12px")
    page.set_viewport_size({"width": 1000, "height": 768})
    expect(line).to_have_css("font-size", "14px")


@pytest.mark.usefixtures("without_python")
def test_printed_build_has_each_line_of_a_long_file_and_no_help(page):
    lines = [f"line_{number} = '<b>'" for number in range(300)]
    open_page(page, "exercises/?chapter=mydb-3")
    write(page, "\n".join(lines))
    page.emulate_media(media="print")
    page.evaluate("dispatchEvent(new Event('beforeprint'))")
    assert page.locator(".kv-printed-code").inner_text().splitlines() == lines
    expect(page.locator(".kv-printed-code")).to_be_visible()
    expect(page.locator(":is(.kv-editor, .kv-exercise ~ details):visible")).to_have_count(0)
