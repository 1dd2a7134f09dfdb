"""A design of your own in a browser: the last lesson, and the workbench."""

from __future__ import annotations

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from kvlab.design.examples import example
from tests.site import lessons
from tests.site.exercise_page import PATIENCE_MS, button, write


def says(page: Page, text: str) -> None:
    expect(page.locator(".kv-result-side")).to_contain_text(text, timeout=PATIENCE_MS, use_inner_text=True)


def test_lesson_shows_two_primaries(context: BrowserContext) -> None:
    figure = lessons.open_cluster(lessons.Book(context), "your-own-design/", "two_primaries")
    figure.get_by_role("button", name="Cut off n1").click()
    lessons.says(figure, "n2 now says “primary”")
    expect(figure.locator("[data-node]", has_text="primary")).to_have_count(2)


def open_workbench(page: Page) -> None:
    page.emulate_media(reduced_motion="reduce")
    page.goto("workbench/")
    says(page, "n1 stores it")


def run(page: Page, old: str, new: str) -> None:
    write(page, example("one_server").read_text(encoding="utf-8").replace(old, new))
    button(page, "Run").click()


def test_reader_edits_a_node_watches_it_and_lets_the_fuzzer_break_it(page: Page) -> None:
    open_workbench(page)
    run(page, '"n1"', '"n2"')
    says(page, "n2 stores it")
    page.locator("[data-node=n2]").press("Enter")
    says(page, "n2 is dead")
    button(page, "Fuzz").click()
    says(page, "Code: your mine.py")

    page.goto("workbench/?from=one_server")
    says(page, "Press Run")  # a link runs only the book's own code
    expect(page.locator("[data-node]")).to_have_count(0)


def fuzz(page: Page, old: str, new: str) -> None:
    open_workbench(page)
    write(page, example("one_server").read_text(encoding="utf-8").replace(old, new))
    button(page, "Fuzz").click()


def marked_lines(page: Page) -> list[int]:
    notes = page.evaluate("document.querySelector('kv-workbench').editor.session.getAnnotations()")
    return [note["row"] + 1 for note in notes]


def test_board_marks_the_line_of_its_step(page: Page) -> None:
    fuzz(page, 'self.call("n1", self.read, key)', "self.read(key)")
    says(page, "Code: your mine.py")
    expect(page.locator(".kv-verdict")).to_contain_text("linearizable")
    expect(page.locator(".kv-diagram pre")).to_be_hidden()
    button(page, "End").click()
    expect(page.locator(".kv-game")).to_have_attribute("data-outcome", "loss")
    assert marked_lines(page) == [17]

    write(page, "# no line is where it was")
    assert marked_lines(page) == []
    page.wait_for_function("!document.querySelector('kv-game').autoplay.hasJustEnded")  # it drops a press
    button(page, "Back to your code").click()
    expect(button(page, "Watch it go wrong")).to_be_focused()
    button(page, "Watch it go wrong").click()
    button(page, "End").click()
    expect(page.locator(".kv-game-code")).to_contain_text("self.store.get(key)", use_inner_text=True)

    run(page, '"n1"', '"n2"')
    says(page, "n2 stores it")
    expect(page.locator(".kv-game")).to_be_hidden()


def test_crash_marks_its_line_and_its_words_stay_text(page: Page) -> None:
    fuzz(page, "return self.store.get(key)", "raise ValueError('<u>b</u>')")
    says(page, "Watch it go wrong")
    assert marked_lines(page) == [17]
    expect(page.locator(".kv-verdict")).to_contain_text("<u>b</u>")
    button(page, "Watch it go wrong").click()
    button(page, "End").click()
    expect(page.locator(".kv-scene")).to_contain_text("<u>b</u>")
    expect(page.locator("kv-workbench u")).to_have_count(0)


def test_run_shows_what_a_node_prints_as_text(page: Page) -> None:
    open_workbench(page)
    run(page, "[key] = value", "[key] = value; print('<b>' + value.upper())")
    says(page, "n1  <b>MILK")
    page.get_by_role("button", name="Add bread, on Ann's phone").press("Enter")
    says(page, "n1  <b>MILK BREAD")


def test_endless_loop_does_not_hang_the_page(page: Page) -> None:
    open_workbench(page)
    run(page, "self.store[key] = value", "while True: pass")
    says(page, "line 14: this never returns")
    expect(page.locator(".kv-wrong-line")).to_have_count(1)
    page.evaluate("""() => {
        const { engine } = document.querySelector("kv-workbench").runner, ask = engine.ask.bind(engine);
        engine.ask = (name, method, details) => ask(name, (window.asked = method), details);
    }""")
    run(page, "self.store[key] = value", "sum(iter(int, 1))")  # it has no line to stop at
    page.wait_for_function("window.asked === 'begin'")
    button(page, "Stop").click()
    run(page, '"n1"', '"n3"')
    says(page, "n3 stores it")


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
    run(page, head, f"{head}        {line}\n")
    button(page, "Fuzz").click()
    expect(page.locator(".kv-verdict")).to_contain_text(said, timeout=PATIENCE_MS)
    expect(page.locator(".kv-verdict")).not_to_contain_text("OSError")


def test_reader_grows_the_dictionary_until_its_first_day_passes(page: Page) -> None:
    page.emulate_media(reduced_motion="reduce")
    page.goto("workbench/?from=dynamo_0&day=1")
    says(page, "n1 stores it")
    says(page, "Give each key one owner")
    button(page, "Try this day").click()
    says(page, "Day 1 fails. A customer read nothing")
    says(page, "Code: your mine.py")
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
