"""The download has all that a reader wrote, and the site says when the browser may delete it."""

import zipfile

import pytest
from playwright.sync_api import expect

from tests.site.exercise_page import PATIENCE_MS, button, downloaded, open_exercise, open_page, write, written


def test_download_has_designs_and_earlier_versions_and_another_browser_loads_it(page, tmp_path):
    open_page(page, "workbench/?from=abd")
    write(page, "monday = 1")
    button(page, "Reset my code").click()
    write(page, "tuesday = 1")
    downloaded(page).save_as(path := tmp_path / "work.zip")
    with zipfile.ZipFile(path) as packed:
        files = {name: packed.read(name) for name in packed.namelist() if name.startswith("workbench/")}
    assert files == {"workbench/abd.py": b"tuesday = 1", "workbench/abd.1.bak": b"monday = 1"}
    page.evaluate("localStorage.clear()")
    open_exercise(page, 1)
    page.locator("kv-workspace input").set_input_files(path)
    expect(page.locator(".kv-moved")).to_have_text("work.zip is loaded: design abd.", timeout=PATIENCE_MS)
    open_page(page, "workbench/")
    assert written(page) == "tuesday = 1"
    button(page, "Bring my code back").click()
    assert written(page) == "monday = 1"


@pytest.mark.usefixtures("without_python")
@pytest.mark.parametrize(("vendor", "grants"), [("Google Inc.", True), ("Apple Computer, Inc.", False)])
def test_first_work_asks_for_persistent_storage_and_the_warning_follows_the_answer(page, vendor, grants):
    page.add_init_script(
        f"""Object.defineProperty(navigator, "vendor", {{ value: "{vendor}" }});
        window.asked = 0;
        navigator.storage.persist = async () => (asked++, {str(grants).lower()});"""
    )
    open_page(page, "exercises/?chapter=3")
    warning = page.locator("kv-workspace .kv-storage")
    assert (page.evaluate("asked"), "disk gets full" in warning.text_content()) == (0, True)
    write(page, "one = 1")
    write(page, "two = 2")
    said = warning.text_content()
    assert page.evaluate("asked") == 1
    assert ("disk gets full" in said, "seven days" in said) == (not grants, "Apple" in vendor)


@pytest.mark.usefixtures("without_python")
def test_end_of_a_finished_chapter_offers_the_download(page):
    page.goto("chapters/03_ring/lesson/")
    expect(page.locator(".kv-way-out .kv-main").first).to_be_attached()
    expect(offer := button(page, "Download a copy of my work")).to_have_count(0)
    page.evaluate("async () => (await import('/live/work.js')).note(3, 'build')")
    with page.expect_download() as download:
        offer.click()
    assert download.value.suggested_filename == "kvlab-work.zip"
