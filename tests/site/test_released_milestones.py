"""Work on chapter 6 that a browser stored with 6b2333b8, before three of its milestones were split."""

import json
import tarfile
from pathlib import Path

from playwright.sync_api import expect

from kvlab.course.mydb.step import mydb
from tests.site.exercise_page import button, open_page, says

ARCHIVE = Path(__file__).parents[1] / "released" / "chapter6-6b2333b8.txz"


def test_place_and_tips_stay_in_a_milestone_that_has_been_split(page):
    with tarfile.open(ARCHIVE) as archive:
        entries = json.load(archive.extractfile("browser.json"))
    milestone = mydb(6).milestone("replaces_a_value_after_a_read")
    page.goto("start/")
    page.evaluate("entries => Object.assign(localStorage, entries)", entries)
    open_page(page, "exercises/?chapter=mydb-6")
    expect(page.locator(".kv-current")).to_contain_text(milestone.rule)
    button(page, "Check").click()
    says(page, "Milestone 8 of 29 is next")
    expect(page.locator(".kv-hints")).to_contain_text("Make the context from the names")  # the second tip
    expect(page.locator(".kv-hints")).not_to_contain_text("Our lines")
