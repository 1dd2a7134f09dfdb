"""A reader runs load tests in a lesson: of our database, and of their own file."""

from __future__ import annotations

import json

import pytest
from playwright.sync_api import Browser, Locator, Page, expect

from tests.site.lessons import PATIENCE_MS, says
from tests.web.plain_store import STORE


def open_figure(page: Page) -> Locator:
    page.set_viewport_size({"width": 390, "height": 844})
    page.goto("chapters/01_hashmap/lesson/", wait_until="domcontentloaded")
    figure = page.locator('[data-figure="more_customers"]')
    says(figure, "n1 isn't full")
    return figure


def save_file(page: Page, text: str, step: str = "mydb-1") -> None:
    page.evaluate(f"work => localStorage.setItem('kvlab-exercise-{step}', work)", json.dumps({"text": text}))


def test_keyboard_turns_up_the_load_until_the_server_drowns(quiet_page: Page) -> None:
    figure = open_figure(quiet_page)
    expect(figure.locator(".kv-load")).to_contain_text("This was recorded")
    expect(figure.get_by_label("Run your file")).to_have_count(0)
    assert quiet_page.request.get(figure.get_by_role("link", name="a model").get_attribute("href") or "").ok
    figure.get_by_role("slider").press("End")
    says(figure, "100% of its work is for customers who have left")
    expect(figure.get_by_role("button", name="Run")).to_be_visible(timeout=PATIENCE_MS)
    picture = figure.locator(".kv-picture")
    for words in "100% busy", "0/s, 0%", "∞ and ∞", "46/s, 100%":
        expect(picture).to_contain_text(words)

    figure.get_by_role("slider").press("ArrowLeft")
    says(figure, "n1 is")
    figure.get_by_role("button", name="Stop").click()
    says(figure, "You stopped the test. ")
    expect(picture.get_by_text("?")).to_have_count(6)  # three rows have no whole test
    figure.get_by_role("button", name="Start over").click()
    expect(picture.get_by_text("?")).to_have_count(8)
    expect(figure.get_by_role("slider")).to_have_value("0")


def test_stop_at_the_start_says_so_and_keeps_the_row(quiet_page: Page, without_python: None) -> None:
    figure = open_figure(quiet_page)
    figure.get_by_role("button", name="Run").click()
    says(figure, "Python loads")
    figure.get_by_role("button", name="Stop").click()
    says(figure, "You stopped the test before it began.")
    for words in "46/s, 100%", "23% busy":
        expect(figure.locator(".kv-picture")).to_contain_text(words)


@pytest.mark.corpus
def test_blocked_download_says_so_keeps_the_row_and_can_be_repeated(browser: Browser, address: str) -> None:
    with browser.new_context(base_url=address, service_workers="block") as context:
        context.route("**/store.zip-*", lambda route: route.abort())
        figure = open_figure(context.new_page())
        picture, run = figure.locator(".kv-picture"), figure.get_by_role("button", name="Run")
        run.click()
        says(figure, "That didn't work")
        expect(picture).to_contain_text("23% busy")
        figure.get_by_role("slider").press("End")
        says(figure, "That didn't work")
        expect(figure.locator(".kv-load")).to_contain_text("Press Run to try again")
        expect(picture).to_contain_text("46/s, 100%")
        context.unroute("**/store.zip-*")
        run.click()
        says(figure, "customers who have left")


@pytest.mark.corpus
def test_rows_with_and_without_the_switch_stay_side_by_side(quiet_page: Page) -> None:
    quiet_page.set_viewport_size({"width": 390, "height": 844})
    quiet_page.goto("chapters/05_quorum/lesson/", wait_until="domcontentloaded")
    figure = quiet_page.locator('[data-figure="cost_of_waiting"]')
    figure.get_by_label("A slow n3").check()
    expect(figure.get_by_role("button", name="Run")).to_be_visible(timeout=PATIENCE_MS)
    expect(figure.locator(".kv-clock-line")).to_contain_text("Older requests also end in that time")
    without, slow = (
        figure.locator(".kv-picture").get_by_text(label, exact=True).locator("..")
        for label in ("1", "1, slow n3")
    )
    expect(without).to_contain_text("5 and 14")
    expect(slow).to_contain_text("100%")
    expect(slow).not_to_contain_text("5 and 14")
    expect(slow.locator(".kv-card")).to_have_count(1)
    expect(without.locator(".kv-card")).to_have_count(0)


@pytest.mark.corpus
def test_readers_file_gets_its_error_and_runs_after_the_repair(quiet_page: Page) -> None:
    quiet_page.goto("glossary/")
    save_file(quiet_page, STORE.replace("return self.store.get(key)", "while True: pass"))
    figure = open_figure(quiet_page)
    own = figure.get_by_label("Run your file")
    own.check()
    says(figure, "line 8")
    says(figure, "never returns")

    save_file(quiet_page, STORE.replace("self.store.get(key)", "None"))
    figure.get_by_role("button", name="Run").click()
    says(figure, "of reads missed a write")
    expect(figure.locator(".kv-load")).to_contain_text("your own file")
    own.uncheck()
    expect(figure.locator(".kv-said")).to_have_text("n1 isn't full: it's 23% busy.")


@pytest.mark.corpus
def test_black_friday_runs_the_file_of_chapter_9_until_the_exercise_has_one(quiet_page: Page) -> None:
    quiet_page.goto("glossary/")
    save_file(quiet_page, STORE, "mydb-9")
    quiet_page.goto("black-friday/", wait_until="domcontentloaded")
    figure = quiet_page.locator('[data-figure="twice_the_load"]')
    figure.get_by_role("slider").press("End")
    says(figure, "of requests got an error")  # our solution sheds load
    figure.get_by_label("Run your file").check()
    says(figure, "of reads missed a write")
    expect(figure.locator(".kv-how")).to_contain_text("your file of mydb-9")

    save_file(quiet_page, STORE.replace("self.store.get(key)", "1 / 0"), "mydb-load")
    figure.get_by_role("slider").press("End")
    says(figure, "ZeroDivisionError")
    expect(figure.locator(".kv-how")).to_contain_text("your file of mydb-load")
