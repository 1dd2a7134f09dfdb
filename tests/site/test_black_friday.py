"""mydb-load in the editor: a run under load, the open challenge, and a zip with both optional steps."""

import json
import re
import zipfile

import pytest
from playwright.sync_api import expect

from kvlab.course.mydb.solutions import solution_text
from kvlab.design.examples import example
from tests.site.exercise_page import PATIENCE_MS, button, downloaded, headline, open_page, says, write

ADDRESS = "exercises/?chapter=mydb-load"
CHAPTER_9 = example("chapter_9").read_text(encoding="utf-8")
OURS = example("step_load").read_text(encoding="utf-8")

PASS = """async ([key, text]) => {
    const { keep, note } = await import("/live/work.js");
    keep(key, { text });
    note(key, "build");
}"""
NOTE_CHECK = "async (text) => (await import('/live/exercises/load/stored-challenge.js')).keepPassed(text)"
NEWEST = "async () => (await import('/live/mydb.js')).newestFile().key"


@pytest.mark.corpus
def test_failure_under_load_has_a_chart_and_one_button_plays_its_run(page):
    page.set_viewport_size({"width": 390, "height": 800})
    page.goto("exercises/?chapter=3")
    page.evaluate(PASS, ["mydb-9", CHAPTER_9])
    page.goto(ADDRESS)
    says(page, "Ready")
    button(page, "Check").click()
    button(page, "Why does my file do that?").click(timeout=PATIENCE_MS)
    run = page.locator(".kv-load-run")
    expect(run.get_by_role("img", name="Requests a second")).to_be_visible()
    expect(run.get_by_role("rowheader", name="offer:1")).to_be_visible()
    button(page, "Watch this run").press("Enter")
    expect(button(page, "Play it again")).to_be_focused(timeout=PATIENCE_MS)
    expect(run).not_to_contain_text("another way")
    run.get_by_role("slider").press("Home")
    expect(run.get_by_role("slider")).to_have_accessible_name("Time in the run")
    expect(run).to_contain_text("0.25 s")
    assert page.evaluate("document.documentElement.scrollWidth") == 390


@pytest.mark.corpus
def test_milestones_that_the_copy_passes_are_not_celebrated_after_the_first_edit(page):
    page.goto(ADDRESS)
    says(page, "Ready")
    button(page, "Check").click()
    expect(page.get_by_text("already passes these 2 milestones:")).to_be_visible(timeout=PATIENCE_MS)
    write(page, solution_text(11, 3))
    button(page, "Check").click()
    expect(page.get_by_text("already passes these 3 milestones too:")).to_be_visible(timeout=PATIENCE_MS)


@pytest.mark.corpus
def test_bad_day_plays_at_once(page):
    page.goto(ADDRESS)
    button(page, "Watch the bad day").click(timeout=PATIENCE_MS)
    expect(headline(page)).to_contain_text("after the rush")
    expect(page.locator(".kv-load-said")).to_contain_text("retries a second", timeout=PATIENCE_MS)


@pytest.mark.corpus
def test_challenge_can_be_stopped_and_its_result_belongs_to_its_code(page, site):
    about = json.loads((site / "live/exercises/mydb-load.json").read_text(encoding="utf-8"))
    enough = about["challenge"]["ours"]["our solution"]["servers"]
    about["challenge"]["sizes"] = [3, enough]
    page.route("**/mydb-load.json", lambda route: route.fulfill(json=about))
    page.goto("exercises/?chapter=3")
    page.evaluate(PASS, ["mydb-load", OURS])
    open_page(page, ADDRESS)
    start, challenge = button(page, "Find my fewest servers"), page.locator(".kv-challenge")
    expect(start).to_be_disabled()  # as after a zip: no check has seen this text
    page.evaluate(NOTE_CHECK, OURS)
    page.reload()
    button(page, "The open challenge").click()
    expect(start).to_be_focused()
    start.click()
    button(page, "Stop").click()
    expect(challenge).to_contain_text("You stopped it")
    start.click()
    expect(challenge).to_contain_text(f"gets through the day with {enough} servers", timeout=2 * PATIENCE_MS)
    expect(challenge).to_contain_text("With 3 servers")
    page.reload()
    yours, ours = (challenge.get_by_role("row", name=name) for name in ("your file", "our solution"))
    expect(ours).to_be_visible()
    expect(yours.get_by_role("cell")).to_have_text(
        [str(enough), *ours.get_by_role("cell").all_inner_texts()[1:]]
    )
    page.goto("your-database/")
    button(page, "Attack my database").click()
    expect(page.locator("[data-finale=attack]")).to_contain_text(
        re.compile("survived: [1-9]"), timeout=PATIENCE_MS
    )
    button(page, "Stop").click()
    expect(page.get_by_role("img", name=f"Black Friday takes {enough} servers")).to_be_visible()
    open_page(page, ADDRESS)
    write(page, f"{OURS}\nchanged = 1\n")
    expect(challenge).to_be_hidden()


def test_zip_keeps_which_optional_step_is_the_newest(page, tmp_path):
    lines = ["format 7", "mydb-load build", "mydb-grows build", "mydb-grows from yours of=mydb-load"]
    with zipfile.ZipFile(path := tmp_path / "work.zip", "w") as packed:
        packed.writestr("kvlab.txt", "\n".join(lines))
        packed.writestr("mydb/mydb-load/mydb_load.py", "first = 1")
        packed.writestr("mydb/mydb-grows/mydb_grows.py", "second = 1")
    page.goto("exercises/?chapter=3")
    says(page, "Ready")
    page.locator("kv-workspace input").set_input_files(path)
    page.wait_for_url("**/?chapter=mydb-*", timeout=PATIENCE_MS)
    expect(button(page, "Reset my code")).to_be_enabled()
    assert page.evaluate(NEWEST) == "mydb-grows"
    with zipfile.ZipFile(downloaded(page).path()) as packed:
        assert set(lines) <= set(packed.read("kvlab.txt").decode().splitlines())
