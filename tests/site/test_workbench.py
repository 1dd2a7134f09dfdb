"""A design of your own in a browser: the last lesson, and the workbench."""

from __future__ import annotations

import re

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from kvlab.design.examples import example
from tests.site import lessons
from tests.site.exercise_page import PATIENCE_MS, button, headline, marked_lines, server, write


def says(page: Page, text: str) -> None:
    expect(page.locator(".kv-result-side")).to_contain_text(text, timeout=PATIENCE_MS, use_inner_text=True)


@pytest.mark.corpus
def test_lesson_shows_two_primaries(context: BrowserContext) -> None:
    figure = lessons.open_cluster(lessons.Book(context), "your-own-design/", "two_primaries")
    figure.get_by_role("button", name="Cut off n1").click()
    lessons.says(figure, "n2 now says “primary”")
    expect(figure.locator("[data-node]", has_text="primary")).to_have_count(2)


def test_click_hits_the_cable_of_a_picture_that_has_shrunk(context: BrowserContext) -> None:
    figure = lessons.open_cluster(lessons.Book(context), "your-own-design/", "two_primaries")
    page, cable = figure.page, figure.locator("[data-cable='n1,n2']")
    page.add_style_tag(content="svg.kv-stage { max-height: 260px !important }")  # as next to an editor
    cable.scroll_into_view_if_needed()
    box = cable.bounding_box()
    assert box is not None
    x, y = box["x"] + box["width"] / 2, box["y"] + box["height"] / 2
    page.mouse.move(x - 12, y + 4)
    page.mouse.down()
    page.mouse.move(x + 12, y - 4)
    page.mouse.up()
    expect(cable.locator(".kv-cut")).to_have_count(1, timeout=PATIENCE_MS)


def open_workbench(page: Page) -> None:
    page.goto("workbench/")
    says(page, "Ann wrote 'milk' to cart:42 at n1, and heard ok.")


def run(page: Page, old: str, new: str, action: str = "Run") -> None:
    write(page, example("one_server").read_text(encoding="utf-8").replace(old, new))
    button(page, action).click()


def stores_milk(page: Page, node: str) -> None:
    expect(button(page, f"{node} now has: milk")).to_be_visible(timeout=PATIENCE_MS)


@pytest.mark.corpus
def test_reader_edits_a_node_watches_it_and_lets_the_fuzzer_break_it(page: Page) -> None:
    open_workbench(page)
    run(page, '"n1"', '"n2"')
    stores_milk(page, "n2")
    server(page, "n2").click()
    says(page, "n2 is dead")
    run(page, 'self.call("n1", self.read, key)', "self.read(key)", "Fuzz")
    expect(headline(page)).to_contain_text("linearizable", timeout=PATIENCE_MS)
    assert 17 in marked_lines(page)
    expect(server(page, "n2")).to_be_hidden()

    run(page, "return self.store.get(key)", "raise ValueError('<u>b</u>')", "Fuzz")
    expect(headline(page)).to_contain_text("<u>b</u>", timeout=PATIENCE_MS)
    expect(page.locator(".kv-wrong-line")).to_have_count(1)
    expect(page.locator("kv-workbench u")).to_have_count(0)

    page.goto("workbench/?from=one_server")
    says(page, "Press Run")  # a link runs only the book's own code
    expect(headline(page)).to_have_count(0)


@pytest.mark.corpus
def test_endless_loop_does_not_hang_the_page(page: Page) -> None:
    open_workbench(page)
    run(page, "self.store[key] = value", "while True: pass")
    says(page, "stuck in line 14: this never returns")
    expect(page.locator(".kv-wrong-line")).to_have_count(1)
    run(page, "self.store[key] = value", "sum(iter(int, 1))")  # it has no line to stop at
    expect(page.locator(".kv-waiting")).to_contain_text(re.compile(r"still running.* \d+ s"))
    button(page, "Stop the servers").press("Enter")
    says(page, "You stopped it")
    expect(button(page, "Run")).to_be_focused()
    run(page, '"n1"', '"n3"')
    stores_milk(page, "n3")


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("breakpoint()", "breakpoint() can't stop in a browser"),
        ("import pdb; pdb.set_trace()", "has no keyboard"),
        ("input()", "has no keyboard"),
    ],
)
def test_code_that_wants_a_keyboard_hears_why_it_has_none(line: str, said: str, page: Page) -> None:
    open_workbench(page)
    head = "    async def put(self, key, value):\n"
    run(page, head, f"{head}        {line}\n", "Fuzz")
    expect(headline(page)).to_contain_text(said, timeout=PATIENCE_MS)
    expect(headline(page)).not_to_contain_text("OSError")


def test_reader_grows_the_dictionary_until_its_first_day_passes(page: Page) -> None:
    page.emulate_media(reduced_motion="reduce")
    page.goto("workbench/?from=dynamo_0&day=1")
    stores_milk(page, "n1")
    says(page, "Give each key one owner")
    button(page, "Try this day").click()
    says(page, "Day 1 fails.")
    expect(headline(page)).to_contain_text("A customer read nothing")
    write(page, example("dynamo_1").read_text(encoding="utf-8"))
    button(page, "Try this day").click()
    says(page, "Day 1 passes. Go on with day 2.")
    page.get_by_label("The bad day").select_option("7")
    says(page, "Day 7: Merkle trees")
    assert "09_merkle" in page.locator(".kv-brief a").evaluate("link => link.href")

    page.goto("workbench/?from=dynamo_0&day=2")
    says(page, "This is your code from last time")
    button(page, "Try this day").click()
    says(page, "Day 2 fails.")
    page.locator(".kv-example select").select_option("abd")
    expect(button(page, "Try this day")).to_be_hidden()


def test_slow_start_of_an_example_leaves_its_task_open(page: Page) -> None:
    page.goto("workbench/?from=dynamo_0&day=1")
    stores_milk(page, "n1")
    page.locator("kv-workbench").evaluate("({ runner: { live } }) => [live.close(), live.showWaiting()]")
    says(page, "Your code is still running")
    expect(page.locator(".kv-brief")).to_have_attribute("open", "")


def test_board_offers_stop_if_a_run_is_slow_to_open(page: Page, without_python: None) -> None:
    page.goto("workbench/")
    line = page.evaluate("""async () => {
        const { showProgress, showWaiting } = await import(new URL("../live/game/game-loading.js", location));
        const line = document.createElement("div");
        showProgress(line, { loading: { state: "ready", loaded: 0, total: 0 } }, "Your game");
        showWaiting(line, () => {});
        return line.lastChild.textContent;
    }""")
    assert line == "Stop"
