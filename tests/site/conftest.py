"""A browser and the built site. Only `make test-site` runs these tests: it builds the site first."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser, BrowserContext, Page, sync_playwright

from kvlab.web.publish.bundle.pack import cached, from_npm
from kvlab.web.publish.serve import serving
from tests.site.visit import SAVE_DATA, visit

SITE = Path(__file__).parents[2] / "site"
BROWSERS = (
    "chromium-headless-shell",
    "chromium",
    "chromium-browser",
    "google-chrome",
    "google-chrome-stable",
)
"""The first one is Chromium without its own windows and menus, so it opens a page in half the time."""

OPTIMIZE_LATE = "--js-flags=--wasm-tiering-budget=2000000000"
"""A page lives for seconds here. Optimizing its Python in the background would take a quarter of the time."""

AXE = "4.14.1"
"""The version of axe-core, which looks for what shuts readers out: faint text, buttons without names, ..."""


@pytest.fixture(scope="session")
def site() -> Path:
    assert (SITE / "live" / "engine.json").exists(), "there is no site to test: run `make site` first"
    return SITE


@pytest.fixture(scope="session")
def address(site: Path) -> Iterator[str]:
    with serving(site) as address:
        yield address


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    found = [path for path in map(shutil.which, BROWSERS) if path]
    assert found, f"these tests need one of {', '.join(BROWSERS)} on PATH"
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=found[0], args=[OPTIMIZE_LATE])
        yield browser
        browser.close()


@pytest.fixture(scope="session")
def axe(worker_id: str) -> Path:
    return cached(f"axe_{worker_id}", [AXE.encode()], lambda to: from_npm("axe-core", AXE, to)) / "axe.min.js"


@pytest.fixture
def context(browser: Browser, address: str) -> Iterator[BrowserContext]:
    with visit(browser, address) as context:
        yield context


@pytest.fixture
def page(context: BrowserContext) -> Page:
    return context.new_page()


@pytest.fixture
def quiet_page(context: BrowserContext) -> Page:
    """A page of a reader who saves data: figures show their recordings until they are touched."""
    context.add_init_script(SAVE_DATA)
    return context.new_page()


@pytest.fixture
def without_python(context: BrowserContext) -> None:
    """Python never arrives. It takes seconds to start, and a page keeps your work without it."""
    context.add_init_script("window.Worker = class extends EventTarget { postMessage() {} terminate() {} }")
