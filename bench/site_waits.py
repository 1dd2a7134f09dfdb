"""How long a reader waits after Check on the site, compared with 0.9.0, and a page's memory.

It has one round, by the clock, and needs quiet cores. Like bench/site.py, it says so if a tool is missing.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from importlib.util import find_spec
from pathlib import Path
from statistics import median
from typing import TYPE_CHECKING, NamedTuple

import click
import psutil

from bench.figure import Figure, Invariant, Ratio, divided
from bench.ports import missing_tools
from bench.simulator import BEFORE_MILESTONES, ROOT, unpack_release
from bench.site import SITE
from bench.site_failures import PATIENCE_MS
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.task import task
from kvlab.web.publish.serve import serving

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

CHAPTERS = (5, 6, 7, 8, 9)
WITH_MILESTONES = (6, 7, 8, 9)
LAST = 9
SLOW_FILE = Path(__file__).with_name("slow_first_step.txt")
SLOW_GOAL = 0.05
BUILD = ("mkdocs build --quiet", "hatchling build -t wheel -d site", "kvlab.web.publish.postprocess site")

IS_IDLE = """() => {
    const { checker, secondChecker } = document.querySelector("kv-exercise") ?? {};
    return checker?.engine.isIdle() && (!secondChecker || secondChecker.engine.isIdle());
}"""

CHECK = """([text, limitSeconds]) => new Promise((resolve) => {
    const page = document.querySelector("kv-exercise"), bar = page.querySelector(".kv-verdict-bar");
    page.editor.setValue(text, -1);
    const began = performance.now(), seconds = () => (performance.now() - began) / 1000;
    let own;
    if (limitSeconds) setTimeout(() => resolve([seconds(), seconds(), "stopped"]), 1000 * limitSeconds);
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
        yield from _chapters(sites)
        yield from _slow_file(sites)
        browser.close()


def site_of_the_release() -> Path | None:
    """Build it once, which takes minutes."""
    folder = ROOT / "build" / f"release-{BEFORE_MILESTONES}"
    if not (folder / "built").exists():
        if folder.exists():  # from a build that didn't end
            shutil.rmtree(folder)
        folder.mkdir(parents=True)
        if problem := unpack_release(folder, parts=(), commit=BEFORE_MILESTONES):
            click.echo(f"Not measured: the waits on the site, compared with 0.9.0. {problem}", err=True)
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


def _chapters(sites: Sites) -> Iterator[Figure]:
    ours, theirs, wrong = [], [], 0
    for chapter in CHAPTERS:
        texts = _milestone_files(chapter) if chapter in WITH_MILESTONES else [solution_text(chapter)]
        new, old = sites.waits(chapter, texts)
        wrong += len([wait for wait in (new[-1], old[-1]) if wait.outcome != "passed"])
        whole = [old[-1].verdict_s]
        yield from _compared(f"site: own milestones of mydb-{chapter} pass", [new[-1].own_s], whole, 0.25)
        if chapter == LAST:
            yield from _compared(f"site: a whole pass of mydb-{chapter}", [new[-1].verdict_s], whole, 0.7)
        if chapter in WITH_MILESTONES:
            ours += [wait.verdict_s for wait in new]
            theirs += [wait.verdict_s for wait in old]
    yield from _compared(f"site: verdict, median of {len(ours)} files", ours, theirs, 0.25)
    yield Invariant("site: finished files that don't pass", [wrong], "files", at_most=0)


def _slow_file(sites: Sites) -> Iterator[Figure]:
    """The release takes many minutes. We stop it once the goal is certain, so the true ratio may be lower."""
    text = SLOW_FILE.read_text(encoding="utf-8")
    with _opened(sites.browser, sites.ours, LAST) as page:
        new = _check(page, text)
    with _opened(sites.browser, sites.released, LAST) as page:
        old = _check(page, text, limit_s=new.verdict_s / SLOW_GOAL + 1)
    what = "site: slow first step" + (" (release stopped early)" if old.outcome == "stopped" else "")
    yield from _compared(what, [new.verdict_s], [old.verdict_s], SLOW_GOAL)


def _milestone_files(chapter: int) -> list[str]:
    """Return our file after each milestone that changes it. The last one is the finished file."""
    numbers = range(1, len(task(chapter).milestones) + 1)
    return [*dict.fromkeys(solution_text(chapter, number) for number in numbers)]


def _compared(what: str, ours: Sequence[float], theirs: Sequence[float], goal: float) -> Iterator[Figure]:
    """The ratio is the median of each file's own ratio."""
    yield Figure(what, ours, "s")
    yield Figure(f"{what}, 0.9.0", theirs, "s")
    yield Ratio(f"{what} / 0.9.0", [median(divided(ours, theirs))], at_most=goal)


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


def _check(page: Page, text: str, limit_s: float | None = None) -> Wait:
    """A reader writes for a while first. So Python has started, and the last trace is done."""
    page.wait_for_function(IS_IDLE, polling=100)
    wait = Wait(*page.evaluate(CHECK, [text, limit_s]))
    assert wait.outcome, page.inner_text(".kv-verdict")
    return wait
