"""What a reader waits for when a check fails on the site: its picture, and each step of the slider."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

import click

from bench.figure import Figure, Ratio, divided
from bench.page_timing import TIMED
from bench.simulator import RELEASE, ROOT, unpack_release
from kvlab.web.publish.serve import serving
from tests.mydb.edits import WRONG, edited

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

ROUNDS, STEPS = 5, 16
AT_MOST = 1.3
PATIENCE_MS = 600_000
MISTAKES = {
    1: "evicts_the_least_recently_used",
    3: "shares_fairly",
    5: "reads_the_newest",
    6: "keeps_concurrent_writes",
    9: "repairs_after_a_restart",
}
"""By chapter: the first wrong file of the tests for this check."""
STEPPED = 6
"""The chapter in whose failure the slider moves."""
BUILD = ("mkdocs build --quiet", "hatchling build -t wheel -d site", "kvlab.web.publish.postprocess site")

SECONDS_TO_FAIL = """async (text) => {
    const page = document.querySelector("kv-exercise"), frame = () => new Promise(requestAnimationFrame);
    while (!page.checker.engine.isIdle()) await frame(); // so the bad day has ended
    page.editor.setValue(text, -1);
    page.keep({ checkpoint: undefined }); // or a new milestone would show its task
    const began = performance.now();
    page.checkButton.click();
    while (!page.querySelector(".kv-verdict-bar[data-outcome=failed]")) await frame();
    while (page.querySelector(".kv-pane[aria-busy]")) await frame(); // the trace comes after the verdict
    await frame();
    await new Promise((resolve) => setTimeout(resolve)); // the frame is painted
    return (performance.now() - began) / 1000;
}"""

MS_TO_SHOW_A_STEP = f"""(moment) => {{
    const view = document.querySelector("kv-exercise").debugger, before = view.frame;
    const press = () => view.element.querySelector(".kv-step-back").click();
    return ({TIMED})(press, view.element, () => view.frame !== before, moment);
}}"""


def _seconds_to_fail(page: Page, chapter: int) -> float:
    with TemporaryDirectory() as folder:
        text = edited(chapter, WRONG[chapter, MISTAKES[chapter]][0], Path(folder)).read_text(encoding="utf-8")
    page.goto(f"exercises/?chapter=mydb-{chapter}")
    page.locator(".kv-said", has_text="Ready").wait_for(timeout=PATIENCE_MS)
    return float(page.evaluate(SECONDS_TO_FAIL, text))


def ms_to_show_a_step(browser: Browser, address: str) -> float:
    with browser.new_context(base_url=address) as reader:
        page = reader.new_page()
        _seconds_to_fail(page, STEPPED)
        return median(float(page.evaluate(MS_TO_SHOW_A_STEP, at / STEPS)) for at in range(STEPS))


def site_of_the_release() -> Path | None:
    """Build it once, which takes minutes."""
    folder = ROOT / "build" / f"release-{RELEASE}"
    if not (folder / "built").exists():
        folder.mkdir(parents=True, exist_ok=True)
        if problem := unpack_release(folder, parts=()):
            click.echo(f"Not measured: a failure on the site, compared with {RELEASE}. {problem}", err=True)
            return None
        link = folder / "docs" / "chapters"  # a zip has no links
        link.unlink()
        link.symlink_to(Path("..", "chapters"))
        for command in BUILD:
            words = [sys.executable, "-m", *command.split()]
            subprocess.run(words, cwd=folder, stdout=subprocess.DEVNULL, check=True)
        (folder / "built").touch()
    return folder / "site"


def compared_with_the_release(browser: Browser, address: str) -> Iterator[Figure]:
    """Each round is the first check of a new page."""

    def seconds(site: str, chapter: int) -> float:
        with browser.new_context(base_url=site, service_workers="block") as reader:
            return _seconds_to_fail(reader.new_page(), chapter)

    if (site := site_of_the_release()) is None:
        return
    with serving(site) as released:
        for chapter in MISTAKES:
            rounds = [(seconds(address, chapter), seconds(released, chapter)) for _ in range(ROUNDS)]
            ours, theirs = zip(*rounds, strict=True)
            what = f"from Check to a drawn failure of mydb-{chapter}"
            yield Figure(what, ours, "s")
            yield Ratio(f"{what} / last release", divided(ours, theirs), at_most=AT_MOST)
