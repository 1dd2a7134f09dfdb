"""A page says why its Python didn't load, and ends a Python that it no longer needs."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path
from typing import BinaryIO

import pytest
from playwright.sync_api import Browser, BrowserContext, Error, Page, expect

from kvlab.web.publish.serve import Files
from tests.site.visit import NO_SEARCH, ask

SEND = "(type) => dispatchEvent(new PageTransitionEvent(type, { persisted: true }))"
IS_KEPT = "async (url) => Boolean(await caches.match(url))"
KEEP = """async ([url, size]) => {
    const cache = await caches.open("kvlab-engine /");
    await cache.put(url, new Response(new Uint8Array(size)));
}"""


@pytest.fixture
def context(browser: Browser, address: str) -> Iterator[BrowserContext]:
    """A visit in which the browser may log errors: it does so for each broken download."""
    with browser.new_context(base_url=address, service_workers="block") as context:
        context.add_init_script(NO_SEARCH)
        yield context


def send_half_of_the_program(handler: Files, source: BinaryIO, to: BinaryIO) -> None:
    data = source.read()
    handler.close_connection = ".wasm" in handler.path
    to.write(data[: len(data) // 2] if handler.close_connection else data)


def test_a_broken_or_wrong_download_is_reported_and_never_used_again(
    page: Page, site: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    store = json.loads((site / "live" / "engine.json").read_text(encoding="utf-8"))["files"]["store.zip"]
    url = f"/live/{store['name']}"
    page.goto("glossary/")
    for part in (url, "/live/engine.json"):
        page.context.route(f"**{part}", lambda route: route.fulfill(body="<p>Sign in first.</p>"))
        with pytest.raises(Error, match="a wrong file arrived"):
            ask(page, "home", "begin")
        page.context.unroute_all()
    assert not page.evaluate(IS_KEPT, url)

    page.evaluate("caches.delete('kvlab-engine /')")
    with monkeypatch.context() as patch:
        patch.setattr(Files, "copyfile", send_half_of_the_program)
        page.context.route("**/*.bin", lambda route: route.continue_())  # turns off the browser's own cache
        with pytest.raises(Error, match="the connection broke"):
            ask(page, "home", "begin")

    page.evaluate(KEEP, [url, store["size"]])  # as an earlier version of the site did with a wrong answer
    assert ask(page, "home", "begin")
    assert page.evaluate(IS_KEPT, url)


def test_a_download_that_stalls_is_reported(page: Page) -> None:
    page.clock.install()
    page.context.route("**/*.bin", lambda _: None)  # it never arrives
    with page.expect_worker(lambda worker: "lab-worker" in worker.url):
        page.goto("try/")
    page.clock.run_for(30_000)
    expect(page.locator("kv-lab .kv-said")).to_contain_text("nothing arrived for 30 seconds")


def test_a_page_that_waits_for_the_back_button_ends_its_python_and_begins_again(page: Page) -> None:
    page.context.route("**/*.bin", lambda _: None)  # the worker needn't get far
    with page.expect_worker(lambda worker: "engine/worker" in worker.url) as started:
        page.goto("game/")
    # Playwright turns off the browser's back/forward cache, so we send its events.
    with started.value.expect_event("close", timeout=20_000):  # a stalled download would end it later
        page.evaluate(SEND, "pagehide")
    with page.expect_event("load"):
        page.evaluate(SEND, "pageshow")


def test_the_exercises_come_back_with_a_new_python_and_the_same_editor(page: Page) -> None:
    page.context.route("**/*.bin", lambda _: None)
    with page.expect_worker(lambda worker: "exercise-worker" in worker.url):
        page.goto("exercises/?chapter=1")
    page.evaluate("self.isSamePage = true")
    page.evaluate(SEND, "pagehide")
    with page.expect_worker(lambda worker: "exercise-worker" in worker.url):
        page.evaluate(SEND, "pageshow")
    assert page.evaluate("self.isSamePage")
