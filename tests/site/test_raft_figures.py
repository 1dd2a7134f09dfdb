"""Stage 10 on the site: its figures, its guess, a scenario and the lab, with the real database."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.site.lessons import PATIENCE_MS, Book, open_cluster, says
from tests.site.visit import visit

LESSON = "chapters/10_leader/lesson/"


@pytest.fixture(scope="module")
def book(browser: Browser, address: str) -> Iterator[Book]:
    with visit(browser, address) as context:
        yield Book(context)


def to_the_end(figure) -> None:
    figure.locator("kv-cluster").evaluate("async figure => { await figure.turn; figure.skip() }")


def test_only_if_stamps_the_second_payment(book: Book) -> None:
    figure = open_cluster(book, LESSON, "one_row")
    figure.get_by_role("button", name="Both pay").press("Enter")
    to_the_end(figure)
    expect(figure.locator(".kv-total")).to_contain_text("$130")
    figure.get_by_role("switch").press("Space")
    to_the_end(figure)
    expect(figure.locator(".kv-total")).to_contain_text("$60")
    expect(figure.locator(".kv-stamp")).to_have_count(3)


def test_timers_run_down_until_there_is_a_second_crown(book: Book) -> None:
    figure = open_cluster(book, LESSON, "three_votes")
    figure.get_by_role("button", name="Cut off n1").press("Enter")
    to_the_end(figure)
    expect(figure.locator(".kv-term")).to_have_text(["1", "2"])
    early, late = figure.locator("kv-cluster").evaluate(
        """figure => [0.1, 0.9].map((part) => {
            const [cut, runsOut] = figure.film.scenes[1].said;
            figure.seek(cut.from + part * (runsOut.from - cut.from));
            return parseFloat(getComputedStyle(figure.$("[data-node=n2] .kv-left")).strokeDasharray);
        })"""
    )
    assert early > 0.3 > late


def test_the_storm_erases_a_payment_and_can_be_seen_again(book: Book) -> None:
    figure = open_cluster(book, LESSON, "pencil_and_ink")
    button, anns = figure.locator(".kv-main"), figure.locator(".kv-body .kv-pencil[data-whose=Ann]")
    for _ in range(3):
        button.press("Enter")  # without waiting for the film
    to_the_end(figure)
    expect(anns).to_have_count(2)
    button.press("Enter")
    to_the_end(figure)
    says(figure, "n2 erases Ann's payment")
    expect(anns).to_have_count(1)
    expect(figure.locator("[data-node=n2] .kv-erased")).to_contain_text("Ann $60")
    figure.get_by_role("slider").press("Home")
    expect(button).to_have_accessible_name("Ann pays")
    button.press("Enter")
    to_the_end(figure)
    expect(figure.locator(".kv-marks i")).to_have_count(4)


@pytest.mark.parametrize(
    ("width", "shown"), [(326, "Ann term 1"), (358, "Ann term 1"), (700, "Ann $60 term 1")]
)
def test_the_storm_shows_the_term_on_a_phone_too(browser: Browser, width: int, shown: str) -> None:
    live = Path(__file__).parents[2] / "docs" / "live"
    with browser.new_context(service_workers="block") as context:
        context.route("**/*.js", lambda route: route.fulfill(path=live / route.request.url.split("/", 3)[3]))
        page = context.new_page()
        page.goto("http://localhost/figures/logs-drawing.js")
        drawn = page.evaluate(
            """async (width) => {
                const { layout, server } = await import("./logs-drawing.js"), storm = { storm: true },
                    plan = layout(width, { servers: { n1: 0, n2: 0, n3: 0 }, phones: {} }, storm),
                    lines = [{ index: 3, term: 1, text: "Ann $60", owner: "Ann" }],
                    log = { role: "follower", term: 3, votes: [], lines },
                    svg = document.createElementNS("http://www.w3.org/2000/svg", "svg");
                svg.innerHTML = server("n1", { up: true, log }, storm, plan);
                return svg.querySelector(".kv-entry").textContent;
            }""",
            width,
        )
    assert drawn == shown


def test_the_guess_and_a_scenario_show_the_logs(book: Book) -> None:
    page = book.page(LESSON)
    guess = page.locator("kv-guess")
    guess.get_by_role("button", name="unknown").click()
    expect(guess).to_contain_text("You knew it", timeout=PATIENCE_MS)
    expect(guess.locator("[data-node=n1] .kv-pencil")).to_contain_text("40")
    page.get_by_role("button", name="Watch this run").first.click()
    expect(page.locator("kv-run > .kv-said")).to_have_text("Everything is as expected.", timeout=PATIENCE_MS)
    expect(page.locator("kv-run .kv-role")).to_have_count(3)


def test_the_lab_elects_a_leader(page: Page) -> None:
    page.goto("try/?stage=10", wait_until="domcontentloaded")
    expect(page.locator(".xterm-rows")).to_contain_text("term 1", timeout=PATIENCE_MS)
