"""In Run, readers click the shop's cluster."""

import re

import pytest
from playwright.sync_api import Page, expect

from kvlab.course.mydb.solutions import solution_text
from kvlab.design.examples import example
from tests.site.exercise_page import PATIENCE_MS, button, open_page, server, write

END_OF_LINE = """({ editor }, line) =>
    editor.renderer.textToScreenCoordinates(line - 1, editor.session.getLine(line - 1).length).pageX"""


def run(page: Page, path: str, text: str) -> None:
    open_page(page, path)
    write(page, text)
    button(page, "Run").click()
    tells(page, "Ann wrote 'milk'")


def tells(page: Page, text: str) -> None:
    expect(page.locator(".kv-live-said")).to_contain_text(text, timeout=PATIENCE_MS)


@pytest.mark.corpus
def test_keyboard_cuts_and_kills_and_a_phone_marks_an_old_value(page: Page) -> None:
    text = example("one_server").read_text(encoding="utf-8")
    run(page, "workbench/", text.replace('self.call("n1", self.read, key)', "self.read(key)"))
    page.locator("[data-cable='n1,n2']").press("ArrowRight")
    page.keyboard.press("Enter")
    tells(page, "cut the cable between n1 and n3")
    page.keyboard.press("Enter")
    tells(page, "fixed the cable between n1 and n3")
    server(page, "n2").press("Space")
    expect(server(page, "n2")).to_have_accessible_name(re.compile("n2, dead"))
    expect(server(page, "n2")).to_be_focused()

    page.get_by_role("group", name="Ben's phone").get_by_role("button", name="Read").click()
    tells(page, "Ben read nothing from cart:42 at n3. That misses Ann's 'milk'")
    expect(page.locator(".kv-status").last).to_have_text("✗ old value")
    button(page, "Add bread").click()
    expect(server(page, "n1")).to_have_accessible_name(re.compile("stores milk, bread"))
    button(page, "More actions").click()
    expect(page.locator(".kv-live-more button:visible")).to_have_text(
        ["Write", "Read", "Cut it off", "Empty its disk"]
    )


@pytest.mark.corpus
def test_values_do_not_cover_the_code_after_a_narrow_window_grows(page: Page) -> None:
    page.set_viewport_size({"width": 390, "height": 844})
    text = example("one_server").read_text(encoding="utf-8")
    run(page, "workbench/", text.replace("value):", "value):  # wraps", 1))
    page.set_viewport_size({"width": 1280, "height": 800})
    page.wait_for_function("document.querySelector('kv-workbench').editor.session.getWrapLimit() > 60")
    values = page.locator(".kv-value-layer > .kv-is-beside", has_text="value = 'milk'").first
    assert values.bounding_box()["x"] > page.locator("kv-workbench").evaluate(END_OF_LINE, 7)


@pytest.mark.corpus
@pytest.mark.parametrize("width", [390, 1280])
def test_caption_and_stop_stay_in_view_below_more_actions(page: Page, width: int) -> None:
    page.set_viewport_size({"width": width, "height": 720})
    text = solution_text(5).replace("def get(self, key):", "def get(self, key):\n        sum(iter(int, 1))")
    run(page, "exercises/?chapter=mydb-5", text)
    button(page, "More actions").click()
    for name in "n2", "n4":
        server(page, name).dispatch_event("click")  # without scrolling to it
    button(page, "Add bread").click()
    tells(page, "keep needs 2 of 3 nodes")
    expect(page.locator(".kv-live-said")).to_be_in_viewport(ratio=0.99)
    button(page, "Read").first.click()
    expect(button(page, "Stop the servers")).to_be_in_viewport(ratio=0.99, timeout=PATIENCE_MS)


@pytest.mark.corpus
def test_finale_has_its_three_days(page: Page) -> None:
    run(page, "exercises/?chapter=mydb-grows", example("dynamo").read_text(encoding="utf-8"))
    button(page, "More actions").click()
    button(page, "Empty its disk").click()
    tells(page, "n1 has restarted with an empty disk")
    button(page, "Add a server").dblclick()
    button(page, "Delete").click()
    tells(page, "Ann asked to delete cart:42 at n1, and heard ok")
    expect(page.locator(".kv-live .kv-server")).to_have_count(6)
    page.get_by_label("Ben's server").select_option("n6")
    button(page, "Undo").dblclick()
    expect(page.get_by_label("Ben's server")).to_have_value("n5", timeout=PATIENCE_MS)
    button(page, "Retire it").click()
    tells(page, "without n1")
    expect(page.get_by_label("Ann's server")).to_have_value("n2")
