"""What a reader waits for when a check fails on the site: each step of the slider."""

from __future__ import annotations

from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

from bench.page_timing import TIMED
from tests.mydb.edits import WRONG, edited

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

STEPS = 16
PATIENCE_MS = 600_000
CHAPTER, CHECK = 6, "keeps_concurrent_writes"
"""The slider moves in the failure of this check's first wrong file of the tests."""

FAIL = """async (text) => {
    const page = document.querySelector("kv-exercise"), frame = () => new Promise(requestAnimationFrame);
    while (!page.checker.engine.isIdle()) await frame(); // so the bad day has ended
    page.editor.setValue(text, -1);
    page.keep({ checkpoint: undefined }); // or a new milestone would show its task
    page.checkButton.click();
    while (!page.querySelector(".kv-verdict-bar[data-outcome=failed]")) await frame();
    while (page.querySelector(".kv-pane[aria-busy]")) await frame(); // the trace comes after the verdict
    await frame();
    await new Promise((resolve) => setTimeout(resolve)); // the frame is painted
}"""

MS_TO_SHOW_A_STEP = f"""(moment) => {{
    const view = document.querySelector("kv-exercise").debugger, before = view.frame;
    const press = () => view.element.querySelector(".kv-step-back").click();
    return ({TIMED})(press, view.element, () => view.frame !== before, moment);
}}"""


def _show_a_failure(page: Page) -> None:
    with TemporaryDirectory() as folder:
        text = edited(CHAPTER, WRONG[CHAPTER, CHECK][0], Path(folder)).read_text(encoding="utf-8")
    page.goto(f"exercises/?chapter=mydb-{CHAPTER}")
    page.locator(".kv-said", has_text="Ready").wait_for(timeout=PATIENCE_MS)
    page.evaluate(FAIL, text)


def ms_to_show_a_step(browser: Browser, address: str) -> float:
    with browser.new_context(base_url=address) as reader:
        page = reader.new_page()
        _show_a_failure(page)
        return median(float(page.evaluate(MS_TO_SHOW_A_STEP, at / STEPS)) for at in range(STEPS))
