"""After one visit, you can read the book without a network. With a network, you never get old pages."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Error, Page, expect

from kvlab.web.publish.offline import digests, list_files
from kvlab.web.publish.serve import Files, bind, serving
from tests.site.visit import ask, visit

ROOT = Path(__file__).parents[2]
STORED = "async () => { await navigator.serviceWorker.ready }"
FORGOTTEN = """async (digest) => {
    const cache = await caches.open("kvlab-book /");
    const stored = async () => (await cache.keys()).some(({ url }) => url.endsWith(digest));
    while (await stored()) await new Promise(requestAnimationFrame);
}"""
SAVES_DATA = "Object.defineProperty(navigator, 'connection', { value: { saveData: true } })"
INSTALL = """async () => {
    const registration = await navigator.serviceWorker.register("/service-worker.js");
    const worker = registration.installing;
    while (worker.state === "installing") await new Promise((changed) => (worker.onstatechange = changed));
    return worker.state !== "redundant";
}"""
"""Return whether the browser has stored the book."""

KEPT = """async () => {
    const cache = await caches.open("kvlab-book /");
    return Promise.all((await cache.matchAll()).map((response) => response.text()));
}"""


@pytest.fixture
def context(browser: Browser, address: str):
    with visit(browser, address, offline_copy=True, search=True) as context:
        yield context


def test_after_one_visit_the_book_works_without_a_network(page: Page) -> None:
    page.goto("")
    begun = ask(page, "home", "begin")
    page.evaluate(STORED)
    page.context.set_offline(True)
    page.goto("chapters/08_sloppy/lesson/")
    expect(page.locator("h1")).to_contain_text("Sloppy quorum")
    assert ask(page, "home", "begin") == begun
    page.goto("start")  # a server adds the slash
    expect(page.get_by_role("link", name="chapter 1").first).to_have_attribute("href", re.compile("^../chap"))


def test_books_on_one_host_keep_their_own_copies_which_open_if_the_server_hangs(
    browser: Browser, site: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Files, "protocol_version", "HTTP/1.0")  # no open connection goes on
    for book in ("spring", "autumn"):
        (tmp_path / book).symlink_to(site)
    with bind(tmp_path, 0) as server, ThreadPoolExecutor(1) as thread:
        thread.submit(server.serve_forever)
        with visit(browser, f"http://127.0.0.1:{server.server_port}/", offline_copy=True) as context:
            page = context.new_page()
            for book in ("spring", "autumn"):
                page.goto(f"{book}/lab/")
                page.evaluate(STORED)
            server.shutdown()  # from now on, it takes connections, and says nothing
            page.goto("spring/glossary/")
            expect(page.locator("h1")).to_be_visible()


def test_a_new_build_is_read_at_once_and_replaces_the_old_one(
    browser: Browser, site: Path, tmp_path: Path
) -> None:
    copy = tmp_path / "site"
    shutil.copytree(site, copy)
    glossary = copy / "glossary" / "index.html"
    with serving(copy) as address, visit(browser, address, offline_copy=True) as context:
        page = context.new_page()
        page.goto("lab/")
        page.evaluate(STORED)
        old = digests(copy)["glossary/index.html"]
        engine = copy / "live" / "engine.json"
        about = json.loads(engine.read_text(encoding="utf-8"))
        engine.write_text(json.dumps(about | {"version": "newer"}), encoding="utf-8")
        with pytest.raises(Error, match="this site has changed"):
            ask(page, "home", "begin")  # its worker would be newer than the page

        text = glossary.read_text(encoding="utf-8").replace("<h1", "<h1 title='new'")
        glossary.write_text(text, encoding="utf-8")
        shutil.copyfile(ROOT / "docs" / "service-worker.js", copy / "service-worker.js")
        list_files(copy)
        page.goto("glossary/")
        expect(page.locator("h1")).to_have_attribute("title", "new")

        page.evaluate(FORGOTTEN, old)
        context.set_offline(True)
        page.goto("glossary/")
        expect(page.locator("h1")).to_have_attribute("title", "new")


@pytest.fixture
def small_book(browser: Browser, tmp_path: Path) -> Iterator[Page]:
    """The open page of a book in `tmp_path` that has no other page, and isn't stored yet."""
    (tmp_path / "index.html").write_text("The book", encoding="utf-8")
    shutil.copy(ROOT / "docs" / "service-worker.js", tmp_path)
    list_files(tmp_path)
    with serving(tmp_path) as address, browser.new_context(base_url=address) as context:
        page = context.new_page()
        page.goto("?open")  # under another name, or the browser's own cache would have the page
        yield page


def test_a_sign_in_page_is_not_stored_as_a_page_of_the_book(small_book: Page, tmp_path: Path) -> None:
    (tmp_path / "index.html").write_text("Sign in first", encoding="utf-8")
    assert not small_book.evaluate(INSTALL)
    assert small_book.evaluate(KEPT) == []

    (tmp_path / "index.html").write_text("The book", encoding="utf-8")
    keep = "async (url) => (await caches.open('kvlab-book /')).put(url, new Response('Sign in first'))"
    small_book.evaluate(keep, f"/index.html?{digests(tmp_path)['index.html']}")  # as earlier versions did
    assert small_book.evaluate(INSTALL)
    assert small_book.evaluate(KEPT) == ["The book"]


def test_a_reader_who_saves_data_gets_no_new_copy(small_book: Page, tmp_path: Path) -> None:
    worker = tmp_path / "service-worker.js"
    worker.write_text(f"{SAVES_DATA};\n{worker.read_text(encoding='utf-8')}", encoding="utf-8")
    assert not small_book.evaluate(INSTALL)
    assert small_book.evaluate(KEPT) == []
