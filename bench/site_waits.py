"""How long a reader waits after Check on the site, compared with the last release, and a page's memory.

It goes by the clock, and needs quiet cores. Like bench/site.py, it says so if a tool is missing.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from importlib.util import find_spec
from pathlib import Path
from statistics import median
from typing import TYPE_CHECKING, NamedTuple

import click
import psutil

from bench.figure import Figure
from bench.ports import missing_tools
from bench.release import RELEASE, ROOT, no_slower, unpack_release
from bench.site import SITE
from bench.site_failures import PATIENCE_MS
from bench.waits import SLOW_FILE, milestone_files
from kvlab.course.mydb.solutions import solution_text
from kvlab.web.publish.serve import serving

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

CHAPTERS = (5, 6, 7, 8, 9)
WITH_MILESTONES = (6, 7, 8, 9)
LAST = 9
BUILD = ("mkdocs build --quiet", "hatchling build -t wheel -d site", "kvlab.web.publish.postprocess site")

IS_IDLE = """() => {
    const { checker, secondChecker } = document.querySelector("kv-exercise") ?? {};
    return checker?.engine.isIdle() && (!secondChecker || secondChecker.engine.isIdle());
}"""

CHECK = """(text) => new Promise((resolve) => {
    const page = document.querySelector("kv-exercise"), bar = page.querySelector(".kv-verdict-bar");
    page.editor.setValue(text, -1);
    const began = performance.now(), seconds = () => (performance.now() - began) / 1000;
    let own;
    page.checkButton.click();
    const watcher = new MutationObserver(() => {
        if (bar.textContent.includes("This chapter's own")) own ??= seconds();
        if (page.checking) return;
        watcher.disconnect();
        resolve([seconds(), own ?? seconds(), bar.dataset.outcome]);
    });
    watcher.observe(bar, { subtree: true, childList: true });
})"""


class Wait(NamedTuple):
    verdict_s: float
    own_s: float
    """Until the page says that the chapter's own milestones pass."""
    outcome: str


class Sites(NamedTuple):
    browser: Browser
    ours: str
    released: str

    def waits(self, chapter: int, texts: Sequence[str]) -> tuple[list[Wait], list[Wait]]:
        """Check these texts in their order, in one page of each site."""
        with _opened(self.browser, self.ours, chapter) as page:
            ours = [_check(page, text) for text in texts]
        with _opened(self.browser, self.released, chapter) as page:
            return ours, [_check(page, text) for text in texts]


def measure() -> Iterator[Figure]:
    if not (SITE / "live" / "engine.json").exists() or not find_spec("playwright"):
        click.echo("  left out: it needs the site and Playwright (`make test-site` brings both)", err=True)
        return
    chromium = "chromium-headless-shell" if shutil.which("chromium-headless-shell") else "chromium"
    if missing_tools(chromium) or (release := site_of_the_release()) is None:
        return
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright, serving(SITE) as ours, serving(release) as released:
        browser = playwright.chromium.launch(executable_path=shutil.which(chromium))
        sites = Sites(browser, ours, released)
        yield from _memory(sites)
        yield from _against_release(sites)
        browser.close()


def site_of_the_release() -> Path | None:
    """Build it once, which takes minutes."""
    folder = ROOT / "build" / f"release-{RELEASE}"
    if not (folder / "built").exists():
        if folder.exists():  # from a build that didn't end
            shutil.rmtree(folder)
        folder.mkdir(parents=True)
        if not unpack_release(folder):
            return None
        link = folder / "docs" / "chapters"  # a zip has no links
        link.unlink()
        link.symlink_to(Path("..", "chapters"))
        env = os.environ | {"PYTHONPATH": str(folder)}  # an earlier benchmark may have put our code there
        for command in BUILD:
            words = [sys.executable, "-m", *command.split()]
            subprocess.run(words, cwd=folder, env=env, stdout=subprocess.DEVNULL, check=True)
        (folder / "built").touch()
    return folder / "site"


def _against_release(sites: Sites) -> Iterator[Figure]:
    yield from no_slower("site: verdict after a milestone, median", partial(_median_verdict_s, sites))
    for chapter in CHAPTERS:
        what = f"site: own milestones of mydb-{chapter} pass"
        yield from no_slower(what, partial(_own_milestones_s, sites, chapter))
    yield from no_slower(f"site: a whole pass of mydb-{LAST}", partial(_whole_pass_s, sites))
    yield from no_slower(f"site: verdict on a slow file of mydb-{LAST}", partial(_slow_file_s, sites))


def _median_verdict_s(sites: Sites) -> tuple[float, float]:
    ours, theirs = [], []
    for chapter in WITH_MILESTONES:
        new, old = sites.waits(chapter, milestone_files(chapter))
        ours += [wait.verdict_s for wait in new]
        theirs += [wait.verdict_s for wait in old]
    return median(ours), median(theirs)


def _own_milestones_s(sites: Sites, chapter: int) -> tuple[float, float]:
    new, old = _passes(sites, chapter)
    return new.own_s, old.own_s


def _whole_pass_s(sites: Sites) -> tuple[float, float]:
    new, old = _passes(sites, LAST)
    return new.verdict_s, old.verdict_s


def _passes(sites: Sites, chapter: int) -> tuple[Wait, Wait]:
    """Check our finished file on each site. Raises ClickException unless it passes on both."""
    [new], [old] = sites.waits(chapter, [solution_text(chapter)])
    if not new.outcome == old.outcome == "passed":
        raise click.ClickException(f"mydb-{chapter}: {new.outcome} here, and {old.outcome} in the release")
    return new, old


def _slow_file_s(sites: Sites) -> tuple[float, float]:
    [new], [old] = sites.waits(LAST, [SLOW_FILE.read_text(encoding="utf-8")])
    return new.verdict_s, old.verdict_s


def _memory(sites: Sites) -> Iterator[Figure]:
    """Measure the page's process after a check and its trace. Its workers are threads of that process."""
    for cores, workers in (1, "one worker"), (2, "two workers"):
        with _opened(sites.browser, sites.ours, LAST, cores) as page:
            _check(page, solution_text(LAST, 2))
            page.wait_for_function(IS_IDLE, polling=100)
            processes = sites.browser.new_browser_cdp_session().send("SystemInfo.getProcessInfo")
            pages = [one["id"] for one in processes["processInfo"] if one["type"] == "renderer"]
            size = max(psutil.Process(pid).memory_info().rss for pid in pages)
        yield Figure(f"site: memory of mydb-{LAST}'s page with {workers}", [size / 1e6], "MB")


@contextmanager
def _opened(browser: Browser, address: str, chapter: int, cores: int = 2) -> Iterator[Page]:
    with browser.new_context(base_url=address, service_workers="block") as reader:
        reader.add_init_script(f"Object.defineProperty(navigator, 'hardwareConcurrency', {{value: {cores}}})")
        reader.set_default_timeout(PATIENCE_MS)
        page = reader.new_page()
        page.goto(f"exercises/?chapter=mydb-{chapter}")
        yield page


def _check(page: Page, text: str) -> Wait:
    """A reader writes for a while first. So Python has started, and the last trace is done."""
    page.wait_for_function(IS_IDLE, polling=100)
    wait = Wait(*page.evaluate(CHECK, text))
    assert wait.outcome, page.inner_text(".kv-verdict")
    return wait
