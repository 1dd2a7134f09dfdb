"""The button that keeps the book, in a book of a few files. test_publish.py keeps the real one."""

from __future__ import annotations

import hashlib
import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, BrowserContext, Page, expect

from kvlab.web.publish.offline import PACKED, digests, list_files
from tests.site.exercise_page import PATIENCE_MS, button
from tests.site.hosting import KEEP, Fault, Host, box, box_says, hosting, keep

DOCS = Path(__file__).parents[2] / "docs"
RELEASED_WORKER = Path(__file__).parents[1] / "released" / "service-worker-41dd21f1.js"
HOME = '<div data-offline></div><script type="module" src="live/offline/button.js"></script>'

SAVES_DATA = "Object.defineProperty(navigator, 'connection', { value: { saveData: true } });"
UPDATE = "async () => { await (await navigator.serviceWorker.ready).update() }"
IS_STORED = "async (url) => Boolean(await caches.match(url))"
CLEAN_UP_ENGINE = "async (name) => (await import('./live/engine/download.js')).keepOnly([{ name }])"
"""What a page does when it has loaded Python."""

STORE_AS_RELEASED = """async () => {
    await caches.open("kvlab-engine /course/");
    await navigator.serviceWorker.register("service-worker.js");
    await navigator.serviceWorker.ready;
}"""


def build(site: Path, edition: str = "first") -> str:
    """Write a book with one lesson and an engine of 2 MB. Return the engine's path in `live/`."""
    shutil.rmtree(site, ignore_errors=True)
    shutil.copytree(DOCS / "live" / "offline", site / "live" / "offline")
    packed = edition.ljust(2_000_000)
    engine = f"engine/store.zip-{hashlib.sha256(packed.encode()).hexdigest()[:12]}{PACKED}"
    files = {
        "index.html": HOME,
        "lesson/index.html": f"<!-- {' ' * 4000} --><h1>{edition}</h1>",
        "figure/index.html": '<script src="title.js"></script>',
        "figure/title.js": f"document.title = '{edition}'",
        "live/engine.json": json.dumps({"files": {"store.zip": {"name": engine}}}),
        f"live/{engine}": packed,
    }
    for name in ("service-worker.js", "live/text.js", "live/engine/download.js"):
        files[name] = (DOCS / name).read_text(encoding="utf-8")
    for name, text in files.items():
        (site / name).parent.mkdir(exist_ok=True)
        (site / name).write_text(text, encoding="utf-8")
    list_files(site)
    return engine


def change_worker(site: Path, old: str, new: str) -> None:
    worker = site / "service-worker.js"
    worker.write_text(worker.read_text(encoding="utf-8").replace(old, new, 1), encoding="utf-8")


def lesson(page: Page, path: str = "course/lesson/") -> str:
    """Return the edition of the lesson that opens in another tab."""
    with page.context.new_page() as tab:
        tab.goto(path)
        return tab.inner_text("h1")


@pytest.fixture
def course(tmp_path: Path) -> Path:
    build(tmp_path / "course")
    return tmp_path / "course"


@pytest.fixture
def host(course: Path) -> Iterator[Host]:
    with hosting(course.parent) as host:
        yield host


@pytest.fixture
def context(browser: Browser, host: Host) -> Iterator[BrowserContext]:
    with browser.new_context(base_url=host.address) as context:
        yield context


@pytest.fixture
def page(context: BrowserContext) -> Page:
    page = context.new_page()
    page.goto("course/")
    return page


def test_two_presses_in_each_of_two_tabs_make_one_download(page: Page, host: Host) -> None:
    box_says(page, "takes 2.0 MB")
    assert "/course/service-worker.js" not in host.asked
    other = page.context.new_page()
    other.goto("course/")
    host.faults = {"*.bin": "hangs halfway"}
    for tab in (page, other):
        tab.locator("[data-keep]").evaluate("(button) => { button.click(); button.click() }")
    for tab in (page, other):
        expect(box(tab)).to_contain_text("1.0 of 2.0 MB", timeout=PATIENCE_MS)
        box_says(tab, "Downloading")
    host.goes_on.set()
    for tab in (page, other):
        box_says(tab, "Ready")
    assert len([path for path in host.asked if path.endswith(PACKED)]) == 1


def test_a_download_says_why_it_ended_and_goes_on_from_there(page: Page, host: Host) -> None:
    failures: list[tuple[str, Fault, str]] = [
        ("*", "login", "probably a login page"),
        ("*", 404, "answered 404 for service-worker.js"),
        ("*/lesson/", "login", "A wrong lesson/index.html arrived"),
        ("*.bin", 403, "answered 403 for live/engine/store.zip"),
        ("*.bin", "gone", "The connection broke"),
    ]
    for pattern, fault, why in failures:
        page.evaluate("caches.delete('kvlab-engine /course/')")
        host.faults = {pattern: fault}
        keep(page, until=why)
    host.faults = {"*.bin": "hangs halfway"}
    keep(page, until="Downloading")
    expect(box(page)).to_contain_text("1.0 of 2.0 MB", timeout=PATIENCE_MS)
    button(page, "Stop").click()
    box_says(page, "You stopped")
    page.reload()
    box_says(page, "Some of the book is missing")
    host.faults = {"*/text.js": 500}  # it's stored already
    keep(page)


def test_a_download_that_gets_no_byte_ends(page: Page, host: Host, course: Path) -> None:
    change_worker(course, "STALLED_MS = 30_000", "STALLED_MS = 100")
    host.faults = {"*.bin": "hangs halfway"}
    keep(page, until="The connection broke")


def test_a_browser_that_cannot_keep_the_book_says_why(page: Page, host: Host) -> None:
    quota = {"origin": host.address.rstrip("/"), "quotaSize": 500_000}
    page.context.new_cdp_session(page).send("Storage.overrideQuotaForOrigin", quota)
    keep(page, until="no room for the book")
    for script, why in (
        ("delete Navigator.prototype.serviceWorker", "This browser can't keep the book"),
        ("Object.defineProperty(self, 'isSecureContext', { value: false })", "over HTTPS"),
    ):
        page.add_init_script(script)
        page.reload()
        box_says(page, why)
        expect(button(page, KEEP)).to_be_hidden()


def test_a_copy_that_lost_a_file_is_not_ready_until_the_next_press(page: Page) -> None:
    keep(page)
    page.reload()
    box_says(page, "Ready")
    page.evaluate("caches.delete('kvlab-engine /course/')")
    page.reload()
    box_says(page, "Some of the book is missing")
    keep(page)


def test_a_server_that_fails_does_not_hide_the_copy(page: Page, host: Host, course: Path) -> None:
    change_worker(course, "PATIENCE_MS = 5000", "PATIENCE_MS = 500")
    keep(page)
    faults: list[Fault] = [401, 403, 408, 410, 429, 500, "gone", "hangs halfway", "hangs"]
    for fault in faults:
        host.faults = {"*": fault}
        assert lesson(page) == "first", fault
    assert lesson(page, "course/lesson") == "first"


def test_removing_a_copy_leaves_the_work_and_the_other_course(page: Page, host: Host, course: Path) -> None:
    build(course / "autumn", "autumn")
    keep(page)
    page.goto("course/autumn/")
    box_says(page, "Then lessons")
    keep(page)
    page.evaluate("localStorage.work = 'mine'")
    button(page, "Remove the copy").click()
    box_says(page, "Then lessons")
    assert sorted(page.evaluate("caches.keys()")) == ["kvlab-book /course/", "kvlab-engine /course/"]
    assert page.evaluate("localStorage.work") == "mine"
    keep(page)
    host.faults = {"*": "gone"}
    assert (lesson(page), lesson(page, "course/autumn/lesson/")) == ("first", "autumn")


def test_a_course_leaves_the_old_copy_of_a_course_in_a_folder_below_it(page: Page) -> None:
    paths = ["lesson/index.html?old", "autumn/lesson/index.html?old"]
    for path in paths:
        page.evaluate("async (path) => (await caches.open('kvlab-book')).put(path, new Response())", path)
    keep(page)
    assert [page.evaluate(IS_STORED, path) for path in paths] == [False, True]


@pytest.mark.parametrize("released", [False, True])
def test_a_copy_works_until_its_update_is_whole(page: Page, host: Host, course: Path, released: bool) -> None:
    old_engine = build(course)
    if released:
        listed = {name: digest for name, digest in digests(course).items() if not name.endswith(PACKED)}
        shutil.copy(RELEASED_WORKER, course / "service-worker.js")
        change_worker(course, "FILES = {}", f"FILES = {json.dumps(listed)}")
        page.evaluate(STORE_AS_RELEASED)
    else:
        keep(page)

    host.faults = {"*.bin": "gone"}
    new_engine = build(course, "second")
    assert lesson(page) == "second"
    page.evaluate(CLEAN_UP_ENGINE, new_engine)
    page.evaluate(UPDATE)
    box_says(page, "The connection broke")
    host.faults = {"*": "gone"}
    assert lesson(page) == "first"
    assert page.evaluate(IS_STORED, f"live/{old_engine}")

    page.evaluate("navigator.serviceWorker.oncontrollerchange = () => (self.updated = true); null")
    host.faults = {}
    page.evaluate(UPDATE)
    page.wait_for_function("self.updated", timeout=PATIENCE_MS)
    host.faults = {"*": "gone"}
    assert lesson(page) == "second"
    box_says(page, "Ready")
    assert not page.evaluate(IS_STORED, f"live/{old_engine}")


def test_a_stored_page_gets_no_newer_script_from_the_tabs_memory(page, host, course):
    keep(page)
    host.faults, host.cache_control = {"*/service-worker.js": "gone"}, "max-age=600"
    build(course, "second")
    page.goto("course/figure/")
    assert page.title() == "second"
    host.faults = {"*": "gone"}
    page.goto("course/figure/?again")
    assert page.title() == "first"


def test_a_copy_stands_in_for_a_folder_that_is_gone(page, host):
    keep(page)
    host.faults = {"*": 404}
    assert lesson(page) == "first"


def test_a_reader_who_saves_data_gets_an_update_only_by_a_press(page: Page, host: Host, course: Path) -> None:
    keep(page)
    build(course, "second")
    change_worker(course, "const FILES", f"{SAVES_DATA} const FILES")
    page.evaluate(UPDATE)
    box_says(page, "set to save data")
    keep(page)
    expect(button(page, "Remove the copy")).to_be_visible(timeout=PATIENCE_MS)
    host.faults = {"*": "gone"}
    assert lesson(page) == "second"
