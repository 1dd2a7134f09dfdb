"""A reader's visit to the site, in a browser that has stored nothing yet."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from playwright.sync_api import Browser, BrowserContext, ConsoleMessage, Page, Request

ASK = """async ([figure, method, details]) => {
    const engine = await import("/live/engine/engine.js");
    return JSON.stringify(await engine.shared.ask(figure, method, details));
}"""

SAVE_DATA = "Object.defineProperty(navigator, 'connection', { value: { saveData: true } })"

DEVICE = """Object.defineProperties(navigator, {
    hardwareConcurrency: { value: CORES }, deviceMemory: { value: 8 },
})"""

NO_SEARCH = """window.Worker = class extends Worker {
    constructor(script, options) {
        super(String(script).includes("workers/search") ? "data:text/javascript," : script, options);
    }
}"""


@contextmanager
def visit(
    browser: Browser, address: str, *, offline_copy: bool = False, search: bool = False, cores: int = 1
) -> Iterator[BrowserContext]:
    """Open a context. Fails in the end if a page had an error, or if anything asked another host.

    Only with `offline_copy` can the browser store the whole book. Only with `search` can a page build its
    index. Both take longer than most tests. So does the second Python of an exercise with two `cores`.
    """
    problems: list[str] = []

    def on_console(line: ConsoleMessage) -> None:
        if line.type == "error":
            problems.append(f"{line.text} in {line.page}")

    def on_request(request: Request) -> None:
        if not request.url.startswith((address, "data:", "blob:")):
            problems.append(f"asked another host: {request.url}")

    context = browser.new_context(base_url=address, service_workers="allow" if offline_copy else "block")
    context.add_init_script(DEVICE.replace("CORES", str(cores)))
    if not search:
        context.add_init_script(NO_SEARCH)
    context.on("console", on_console)
    context.on("request", on_request)
    context.on("weberror", lambda error: problems.append(f"{error.error} in {error.page}"))
    yield context
    context.close()
    assert not problems, "\n".join(problems)


def ask(page: Page, figure: str, method: str, **details: object) -> Any:
    """Ask the page's engine, as a figure does."""
    return json.loads(page.evaluate(ASK, [figure, method, details]))
