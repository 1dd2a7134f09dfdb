"""Readers do the exercises in the page, with the real checks, and lose nothing."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, BrowserContext, Locator, Page, expect

from kvlab.course.pieces import loader
from kvlab.web.exercises import Exercises
from tests.helpers.wrong_answers import wrong_answer
from tests.site.exercise_page import PATIENCE_MS, button, open_exercise, open_page, says, write, written
from tests.site.visit import visit

RING = loader.chapter(3)
CHECK = "details => document.querySelector('kv-exercise').checker.ask('check', details)"
SOLUTION = RING.file("solution.py").read_text(encoding="utf-8")
WRONG = {
    1: "evicts_only_one",
    2: "last_copy_to_arrive_wins",
    3: "uses_bisect_right",
    4: "takes_the_next_n_tokens",
    5: "counts_errors",
    6: "merged_keeps_replaced_siblings",
    7: "newer_ignores_generations",
    8: "one_stand_in_for_all",
    9: "walk_asks_about_all_buckets",
}
"""A wrong answer of each chapter."""

STARTER = RING.file("ring.py").read_text(encoding="utf-8")


@pytest.fixture(scope="module")
def ring(browser: Browser, address: str) -> Iterator[Page]:
    """The page of chapter 3. All tests share it, because Python takes seconds to start."""
    with visit(browser, address) as context:
        page = context.new_page()
        open_exercise(page, 3)
        yield page


def why(page: Page) -> Locator:
    return page.locator(".kv-explained").first


@pytest.mark.corpus
def test_the_starter_says_where_to_start(ring: Page) -> None:
    write(ring, STARTER)
    button(ring, "Check").click()
    says(ring, "0 of 18 checks pass")
    expect(why(ring)).to_contain_text("tokens_of is not written yet")
    expect(ring.locator(".kv-wrong-line")).to_be_visible()


@pytest.mark.corpus
def test_a_wrong_answer_gets_the_message_of_the_terminal(ring: Page) -> None:
    write(ring, SOLUTION.replace("bisect_left", "bisect_right"))
    ring.keyboard.press("Control+Enter")
    says(ring, "16 of 18 checks pass")
    expect(why(ring)).to_contain_text("did you use `bisect_right` or `>`?")


def test_an_endless_loop_is_named_with_its_line(ring: Page) -> None:
    write(ring, SOLUTION.replace("return self.nodes[self.slot(key)]", "while True: pass"))
    button(ring, "Check").click()
    says(ring, "checks pass (")
    expect(why(ring)).to_contain_text("this never returns")
    expect(why(ring)).to_contain_text("while True: pass")


@pytest.mark.corpus
def test_a_page_whose_python_hangs_can_stop_it_and_check_again(ring: Page) -> None:
    write(ring, "x = 10 ** 10 ** 10\n" + SOLUTION.replace("from __future__ import annotations", ""))
    button(ring, "Check").click()
    button(ring, "Stop").click()
    says(ring, "You can try again")
    write(ring, SOLUTION)
    button(ring, "Check").click()
    says(ring, "All 18 checks pass")
    button(ring, "Our solution").click()
    expect(ring.locator(".kv-solution")).to_contain_text("The solution of chapter 3")


@pytest.mark.corpus
def test_python_that_takes_long_works_on_until_you_stop_it_and_your_code_stays(page: Page) -> None:
    page.clock.install()
    open_exercise(page, 1)
    write(page, "x = 10 ** 10 ** 10")
    button(page, "Check").click()
    page.clock.fast_forward(3_600_000)  # the laptop sleeps
    says(page, "Checking")
    page.clock.run_for(60_000)
    says(page, "Python is still working")
    page.clock.run_for(120_000)
    button(page, "Stop").click()
    says(page, "You can try again")
    assert written(page) == "x = 10 ** 10 ** 10"


@pytest.mark.corpus
@pytest.mark.parametrize("number", loader.chapters())
def test_each_solution_passes_on_the_page_and_each_starter_fails(number: int, ring: Page) -> None:
    chapter = loader.chapter(number)
    for name, passes in ((f"{chapter.module}.py", False), ("solution.py", True)):
        text = chapter.file(name).read_text(encoding="utf-8")
        result = ring.evaluate(CHECK, {"chapter": number, "text": text})
        assert result["passed"] == passes, result["lines"]


@pytest.mark.corpus
@pytest.mark.parametrize("number", WRONG)
def test_a_wrong_answer_gets_the_same_message_as_in_the_terminal(
    number: int, ring: Page, tmp_path: Path
) -> None:
    text = wrong_answer(loader.chapter(number), WRONG[number])
    result = ring.evaluate(CHECK, {"chapter": number, "text": text})
    assert not result["passed"]
    lines = [tuple(line) for line in result["lines"]]
    assert any(line.startswith("  likely ") for line, _ in lines)
    assert lines == Exercises(tmp_path).check(number, text)["lines"]


def test_starter_is_there_before_python(context: BrowserContext, page: Page) -> None:
    context.route("**/engine/*.bin", lambda _: None)  # it never arrives
    page.goto("exercises/?chapter=3")
    expect(page.locator(".ace_content")).to_contain_text("def tokens_of", timeout=PATIENCE_MS)
    expect(page.get_by_role("list", name="Checks").get_by_role("listitem")).to_have_count(18)
    assert written(page) == STARTER


def test_first_green_check_wakes_the_servers_with_your_code(page: Page) -> None:
    open_exercise(page, 5)
    picture = page.locator("kv-running")
    expect(picture).to_contain_text("Your code runs here as soon as a first check passes")
    solution = loader.chapter(5).file("solution.py").read_text(encoding="utf-8")
    unfinished = re.sub(r"return bool\(self.heard\) or .*", "raise NotImplementedError", solution)
    assert unfinished != solution
    write(page, unfinished)
    button(page, "Check").click()
    expect(picture).to_contain_text("This is your code", timeout=PATIENCE_MS)
    picture.locator("[data-button=add]").press("Enter")
    expect(picture.locator(".kv-said")).to_contain_text("Ann adds butter", timeout=PATIENCE_MS)


@pytest.mark.usefixtures("without_python")
def test_work_outlives_the_page_and_a_new_start(page: Page) -> None:
    open_page(page, "exercises/?chapter=1")
    write(page, "mine = 1")
    expect(page.get_by_text("Saved in this browser", exact=False).first).to_be_visible()
    open_page(page, "exercises/?chapter=1")
    assert written(page) == "mine = 1"

    button(page, "Reset my code").click()
    button(page, "No").click()
    assert written(page) == "mine = 1"
    button(page, "Reset my code").click()
    page.get_by_role("dialog").get_by_role("button", name="Start over").click()
    says(page, "This is the starter again")
    assert "NotImplementedError" in written(page)
    button(page, "Bring my code back").click()
    assert written(page) == "mine = 1"


def test_work_is_there_even_if_python_does_not_load(browser: Browser, address: str) -> None:
    with browser.new_context(base_url=address, service_workers="block") as context:
        page = context.new_page()
        open_exercise(page, 1)
        write(page, "mine = 1")
        page.evaluate("caches.delete('kvlab-engine /')")
        context.route("**/course.zip-*", lambda route: route.abort())
        page.reload()
        says(page, "Python didn't start: the connection broke")
        assert written(page) == "mine = 1"
        expect(button(page, "Download my work")).to_be_enabled()


@pytest.mark.corpus
def test_hints_come_one_at_a_time_and_the_solution_after_a_question(page: Page) -> None:
    open_exercise(page, 2)
    expect(page.get_by_role("heading", name="Tip")).to_have_count(0)
    button(page, "Tip").click()
    button(page, "Next tip").click()
    expect(page.get_by_role("heading", name="Tip")).to_have_count(2)
    button(page, "Give up").click()
    expect(page.locator(".kv-solution")).to_be_hidden()
    button(page, "Show it").click()
    expect(page.locator(".kv-solution")).to_contain_text("The solution of chapter 2")


@pytest.mark.usefixtures("without_python")
def test_keyboard_users_pass_the_editor_and_can_leave_it(page: Page) -> None:
    open_page(page, "exercises/?chapter=1")
    before = written(page)
    button(page, "Reset my code").focus()
    for key in ("Tab", "Tab", "Tab"):  # the line numbers, the code, and out
        page.keyboard.press(key)
    expect(button(page, "Check")).to_be_focused()
    assert written(page) == before
    for key in ("Shift+Tab", "Enter", "Tab", "Escape", "Tab"):
        page.keyboard.press(key)
    expect(button(page, "Check")).to_be_focused()
    assert written(page) == before.replace("raise", "    raise", 1), "the cursor is where you begin"


@pytest.mark.corpus
def test_hints_follow_the_part_that_fails(page: Page) -> None:
    open_exercise(page, 7)
    button(page, "Tip").click()
    solution = loader.chapter(7).file("solution.py").read_text(encoding="utf-8")
    write(page, solution.replace("self.env.later(self.exchange(peer))", "pass"))
    button(page, "Check").click()
    expect(page.get_by_role("heading", name="Tip 1")).to_contain_text("Part 3", timeout=PATIENCE_MS)
