"""A project in a browser: from its letter to a failure that is drawn, and to the zip."""

from __future__ import annotations

from pathlib import Path

import pytest
from playwright.sync_api import Page, expect

from kvlab.course import workspace_zip
from kvlab.course.catalog import find_exercise
from tests.projects.alone import ALONE
from tests.site.exercise_page import button, marked_lines, says, traced, write


@pytest.mark.corpus
def test_reader_goes_from_the_letter_to_a_failure_and_downloads_the_design(
    page: Page, tmp_path: Path
) -> None:
    page.goto("letters/too-big/")
    page.get_by_role("link", name="Write it in your browser").click()
    says(page, "Ready")
    expect(button(page, "Give up")).to_be_hidden()
    write(page, ALONE)
    button(page, "Check").click()
    says(page, "Check 2 of")
    traced(page)
    assert any("self.store.get(key)" in ALONE.splitlines()[line - 1] for line in marked_lines(page))
    button(page, "Tip").click()
    with page.expect_download() as download:
        button(page, "Download my work").click()
    mine = workspace_zip.unpack(download.value.path(), tmp_path / "kv")
    assert mine.piece(find_exercise("too-big")).read_text() == ALONE
    assert mine.hints_seen("too-big") == 1
