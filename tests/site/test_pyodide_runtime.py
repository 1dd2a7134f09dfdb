"""The database runs in the page, and does there what it does anywhere else."""

from __future__ import annotations

import json
import random
from collections.abc import Iterator
from typing import Any

import mmh3
import pytest
from playwright.sync_api import Browser, Page

from kvlab.course.pieces import loader
from kvlab.script.find_demos import demo
from kvlab.web import json_api
from kvlab.web.figures import FIGURES
from tests.site.visit import ask, visit

WATCH = """async () => {
    const engine = await import("/live/engine/engine.js");
    const seen = [];
    engine.shared.watch((loading) => seen.push({ ...loading }));
    await engine.shared.ask("home", "begin").catch(() => {});
    return seen;
}"""


REPLACE = """async () => {
    const { engineWith } = await import("/live/engine/engine.js");
    const answer = engineWith({ stage: 1, pieces: { 1: "old" } }).ask("home", "begin");
    engineWith({ stage: 1, pieces: { 1: "new" } });
    const waits = new Promise((resolve) => setTimeout(resolve, 0, "it still waits"));
    return Promise.race([answer.catch((error) => error.message), waits]);
}"""

IMPORTS = """import { loadPython } from "./python.js";
const python = await loadPython(["store"], () => {});
postMessage(python.runPython("import colorsys; 'é'.encode('cp850').hex()"));"""
"""A worker that imports what no figure does: a module, and a part of a package that it has."""

RUN_IMPORTS = """async () => {
    const { startWorker } = await import("/live/engine/start-worker.js");
    return new Promise((hear, fail) => startWorker("imports.js", hear, fail));
}"""


@pytest.fixture(scope="module")
def engine_page(browser: Browser, address: str) -> Iterator[Page]:
    """One page for all stages and figures: its engine takes seconds to start."""
    with visit(browser, address) as context:
        page = context.new_page()
        page.goto("glossary/")
        yield page


def natively(figure: str, method: str, **details: object) -> Any:
    return json.loads(json_api.ask(figure, method, json.dumps(details)))


@pytest.mark.corpus
@pytest.mark.parametrize("figure", FIGURES)
def test_a_figure_begins_in_the_page_as_it_does_natively(figure: str, engine_page: Page) -> None:
    assert ask(engine_page, figure, "begin") == natively(figure, "begin")


@pytest.mark.corpus
@pytest.mark.parametrize("stage", loader.chapters())
def test_a_stage_does_the_same_in_the_page_as_natively(stage: int, engine_page: Page) -> None:
    script = demo(stage).read_text(encoding="utf-8")
    there = ask(engine_page, "run", "run", text=script, name="demo")
    assert there["end"] == "Everything is as expected."
    assert there == natively("run", "run", text=script, name="demo")


def test_the_engine_says_how_far_it_has_loaded(page: Page) -> None:
    page.goto("glossary/")
    seen = page.evaluate(WATCH)
    states = [loading["state"] for loading in seen]
    assert list(dict.fromkeys(states)) == ["idle", "loading", "starting", "ready"]
    loaded = [loading["loaded"] for loading in seen]
    assert loaded == sorted(loaded)
    assert loaded[-1] == seen[-1]["total"] < 6_500_000


def test_an_engine_that_did_not_load_says_why_and_can_be_tried_again(browser: Browser, address: str) -> None:
    with browser.new_context(base_url=address, service_workers="block") as context:
        page = context.new_page()
        page.goto("glossary/")
        context.route("**/store.zip-*", lambda route: route.abort())
        failed = page.evaluate(WATCH)[-1]
        assert (failed["state"], failed["error"]) == ("failed", "the connection broke")
        page.evaluate("delete window.DecompressionStream")  # as in browsers from before 2023
        assert page.evaluate(WATCH)[-1]["error"] == "it needs a browser from 2023 or newer"
        context.unroute_all()
        assert page.evaluate(WATCH)[-1]["state"] == "ready"


def test_a_module_that_the_build_left_out_is_downloaded_and_logged(browser: Browser, address: str) -> None:
    with browser.new_context(base_url=address, service_workers="block") as context:
        context.route(
            "**/imports.js", lambda route: route.fulfill(body=IMPORTS, content_type="text/javascript")
        )
        page = context.new_page()
        page.goto("glossary/")
        with context.expect_console_message(lambda line: "lacks colorsys" in line.text) as logged:
            assert page.evaluate(RUN_IMPORTS) == "82"
        assert logged.value.type == "error"  # which fails any other test


def test_hash_in_javascript_matches_the_mmh3_package(page: Page) -> None:
    chance = random.Random(1)
    cases = [(chance.randbytes(size), chance.getrandbits(32)) for size in (*range(70), 5000)]
    code = f"import mmh3; del mmh3._unsigned_hash; str([mmh3.hash(*case) for case in {cases}])"
    worker = f"""import {{ loadPython }} from "./python.js";
    postMessage((await loadPython(["store"], () => {{}})).runPython({json.dumps(code)}));"""
    page.context.route(
        "**/imports.js", lambda route: route.fulfill(body=worker, content_type="text/javascript")
    )
    page.goto("glossary/")
    assert page.evaluate(RUN_IMPORTS) == str([mmh3.hash(*case) for case in cases])


def test_a_figure_that_waits_for_old_code_hears_that_the_code_has_changed(page: Page) -> None:
    page.goto("glossary/")
    assert page.evaluate(REPLACE).startswith("your code has changed")
