"""The site's scripts follow the table of optional steps in chapters.js, also if it has one more row."""

import json
import re
import zipfile

import pytest
from playwright.sync_api import expect

from kvlab.course.mydb.registry import OPTIONAL_STEPS, STEPS
from tests.site.exercise_page import button, downloaded, open_page, write, written

pytestmark = pytest.mark.usefixtures("without_python")

NEW, BEFORE = "mydb-one-more", OPTIONAL_STEPS[-1]
ROW = {"finaleButton": "Go on", "progressFormat": 99}

PASS = """async ([key, text]) => {
    const { keep, note } = await import("/live/work.js");
    keep(key, { text });
    note(key, "build");
}"""
NEWEST = "async () => (await import('/live/mydb.js')).newestFile().text"


@pytest.fixture
def page(quiet_page, site):
    """A page of a site with one more step, which has the task of the step before."""
    script, line = (site / "live/chapters.js").read_text(encoding="utf-8"), "export const OPTIONAL_STEPS"
    script = script.replace(line, f"ABOUT_OPTIONAL[{NEW!r}] = {json.dumps(ROW)};\n{line}")
    task = site / f"live/exercises/{BEFORE}.json"
    quiet_page.route(
        "**/chapters.js", lambda route: route.fulfill(body=script, content_type="text/javascript")
    )
    quiet_page.route(f"**/{NEW}.json", lambda route: route.fulfill(path=task))
    finale = (site / "your-database/index.html").read_text(encoding="utf-8")
    slot = f'<div data-finale="{BEFORE}"></div>'
    finale = finale.replace(slot, slot + slot.replace(BEFORE, NEW))
    quiet_page.route("**/your-database/", lambda route: route.fulfill(body=finale, content_type="text/html"))
    return quiet_page


def test_finale_offers_each_step_and_takes_the_newest_file_that_has_passed(page):
    page.goto("your-database/")
    offers = page.locator("[data-finale^=mydb-]")
    labels = [step.finale_button for step in STEPS if step.is_optional]
    expect(offers.get_by_role("link")).to_have_text([*labels, "Go on"])
    expect(offers.locator(".kv-main")).to_have_text(labels[0])
    for key in ("mydb-9", *OPTIONAL_STEPS):
        page.evaluate(PASS, [key, f"# {key}"])
    page.reload()
    expect(offers.locator(".kv-main")).to_have_attribute("href", re.compile(rf"\?chapter={NEW}$"))
    assert page.evaluate(NEWEST) == f"# {BEFORE}"
    page.evaluate(PASS, [NEW, "# new"])
    assert page.evaluate(NEWEST) == "# new"


def test_step_begins_as_a_copy_of_the_one_before_and_its_download_names_its_format(page):
    page.goto("your-database/")
    page.evaluate(PASS, [BEFORE, "before = 1"])
    open_page(page, f"exercises/?chapter={NEW}")
    assert written(page) == "before = 1"
    expect(page.locator(".kv-origin")).to_contain_text(f"a copy of your file of {BEFORE}")
    expect(button(page, f"Begin with kvlab's file of {BEFORE}")).to_be_visible()
    write(page, "new = 1")
    page.evaluate(PASS, [NEW, "new = 1"])
    with zipfile.ZipFile(downloaded(page).path()) as packed:
        assert packed.read(f"mydb/{NEW}/mydb_one_more.py") == b"new = 1"
        assert packed.read("kvlab.txt").splitlines()[1] == b"format 99"


@pytest.mark.corpus
def test_steps_can_be_done_in_any_order_and_the_download_says_where_a_copy_came_from(page):
    first, second = reversed(OPTIONAL_STEPS[:2])
    page.goto("your-database/")
    page.evaluate(PASS, ["mydb-9", "nine = 1"])
    open_page(page, f"exercises/?chapter={first}")
    expect(page.locator(".kv-origin")).to_contain_text("You begin with a copy of your file of chapter 9.")
    write(page, "first = 1")
    page.evaluate(PASS, [first, "first = 1"])
    open_page(page, f"exercises/?chapter={second}")
    assert written(page) == "first = 1"
    write(page, "second = 1")
    expect(page.locator(".kv-origin")).to_contain_text(f"You began with a copy of your file of {first}.")
    assert page.evaluate(NEWEST) == "first = 1"
    page.evaluate(PASS, [second, "second = 1"])
    assert page.evaluate(NEWEST) == "second = 1"
    with zipfile.ZipFile(downloaded(page).path()) as packed:
        assert f"{second} from yours of={first}" in packed.read("kvlab.txt").decode().splitlines()
    open_page(page, f"exercises/?chapter={first}")
    expect(page.locator(".kv-origin")).to_contain_text("You began with a copy of your file of chapter 9.")
    expect(page.locator(".kv-next")).to_contain_text(f"The finale runs your file of {second}.")
    expect(button(page, f"Begin with my file of {second}")).to_have_count(0)  # it has this step's work
