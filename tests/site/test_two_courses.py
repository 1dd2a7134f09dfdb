"""Courses on one host keep their work apart, and each opens what an earlier release has stored there."""

import hashlib
import json
import zipfile
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from kvlab.web.publish.serve import serving
from tests.site.exercise_page import FILL, button, downloaded, open_page, write, written
from tests.site.visit import visit

RELEASED = Path(__file__).parents[1] / "released"
ENTRIES = json.loads((RELEASED / "browser-f7638ab5.json").read_bytes())
EXPECTED = json.loads((RELEASED / "expected-f7638ab5.json").read_bytes())
BEFORE = EXPECTED["site"]["code"]["mydb-1"]
EDITOR = "exercises/?chapter=mydb-1"
STORE = "entries => Object.assign(localStorage, entries) && null"
SHARED = "names => Object.fromEntries(names.map((name) => [name, localStorage[name]]))"
HANDOVER = "async (method) => (await import('../live/exercises/debugger/handover.js'))[method]('mydb-9', 'x')"

pytestmark = pytest.mark.usefixtures("without_python")


@pytest.fixture
def context(browser, site, tmp_path):
    """A host with the course at /, /cs4/ and /cs5/, and a browser in which 0.11.0 has stored work."""
    host = tmp_path / "host"
    host.mkdir()
    for name, target in ({path.name: path for path in site.iterdir()} | {"cs4": site, "cs5": site}).items():
        (host / name).symlink_to(target)
    with serving(host) as address, visit(browser, address) as context:
        yield context


@pytest.fixture
def old_tab(context):
    """A page that reads and writes the entries as 0.11.0 does."""
    tab = context.new_page()
    tab.goto("sitemap.xml")
    tab.evaluate(STORE, ENTRIES)
    return tab


def code_in(page, course):
    open_page(page, course + EDITOR)
    return written(page)


def test_each_course_begins_with_the_released_work_and_keeps_new_work_to_itself(page, old_tab):
    assert code_in(page, "cs4/") == BEFORE
    write(page, "cs4 = 1")
    page.evaluate("async () => (await import('../live/work.js')).note(2, 'break')")
    page.evaluate(HANDOVER, "handOver")
    assert code_in(page, "") == BEFORE
    assert page.evaluate(HANDOVER, "handedOver") is None
    write(page, "root = 1")
    assert code_in(page, "cs5/") == BEFORE
    with zipfile.ZipFile(downloaded(page).path()) as packed:
        for name, digest in EXPECTED["download"]["files"].items():
            assert hashlib.sha256(packed.read(name)).hexdigest() == digest
        lines = packed.read("kvlab.txt").decode().splitlines()
    assert lines[2:] == ENTRIES["kvlab-progress"].splitlines()
    expect(page.locator(".kv-squares .kv-check-earlier")).to_have_count(len(EXPECTED["site"]["milestones"]))
    assert [code_in(page, course) for course in ("", "cs4/")] == ["root = 1", "cs4 = 1"]
    assert old_tab.evaluate(SHARED, list(ENTRIES)) == ENTRIES

    page.goto("cs4/" + EXPECTED["site"]["guess"]["page"])
    expect(page.locator("kv-guess [aria-pressed=true]")).to_have_text(EXPECTED["site"]["guess"]["choice"])
    link = urlsplit((RELEASED / "link-f7638ab5.txt").read_text(encoding="utf-8").strip())
    page.goto(f"{link.path}#{link.fragment}")
    expect(page.locator("kv-run textarea")).to_have_value(EXPECTED["link"]["text"])


def test_work_that_an_old_tab_saves_later_goes_to_the_course_that_the_reader_names(page, old_tab):
    for course in ("cs4/", "cs5/"):
        code_in(page, course)
        write(page, f"# {course}")
    late = {"kvlab-exercise-mydb-1": json.dumps({"text": "late = 1"}), "kvlab-progress": "mydb-1 build"}
    old_tab.evaluate(STORE, late)

    assert code_in(page, "cs5/") == "# cs5/"
    button(page, "No, it's for another course").click()
    assert code_in(page, "cs5/") == "# cs5/"
    assert page.evaluate("async () => (await import('../live/storage.js')).changedShared()") == []
    expect(page.locator(".kv-path .kv-finished")).to_have_count(0)

    code_in(page, "cs4/")
    with page.expect_navigation():
        button(page, "Yes, load it").click()
    assert written(page) == "late = 1"
    expect(page.locator(".kv-path .kv-finished")).to_have_count(1)
    expect(page.locator(".kv-shared-work")).to_have_count(0)
    button(page, "Bring my code back").click()
    assert written(page) == "# cs4/"


def test_storage_without_room_for_a_copy_loses_nothing_and_saves_what_fits(page, old_tab):
    large = {"kvlab-exercise-5": json.dumps({"text": "#" * 100_000})}
    old_tab.evaluate(STORE, large | {"room": "x" * 20_000})
    old_tab.evaluate(FILL)
    assert code_in(page, "cs4/") == BEFORE
    write(page, "cs4 = 1")
    expect(page.locator(".kv-kept")).to_contain_text("Not saved")

    old_tab.evaluate("localStorage.removeItem('room')")
    page = page.context.new_page()
    code_in(page, "cs4/")
    write(page, "cs4 = 2")
    too_much = {"chapters": [{"number": 5, "text": "!" * 100_000}], "progress": [], "entries": {}}
    assert not page.evaluate("async (work) => (await import('../live/work.js')).add(work, '')", too_much)
    assert [code_in(page, course) for course in ("cs5/", "cs4/")] == [BEFORE, "cs4 = 2"]
    with zipfile.ZipFile(downloaded(page).path()) as packed:
        assert packed.read("chapters/5/code.py") == b"#" * 100_000
    assert old_tab.evaluate(SHARED, [*ENTRIES, *large]) == ENTRIES | large
