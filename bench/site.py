"""What a reader of the course site waits for: the home page, the database, the game, the exercises, the lab.

Needs the built site (`make site`), Chromium, and Playwright (`make test-site` installs it). Says so if one is
missing.
"""

from __future__ import annotations

import gzip
import json
import shutil
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from statistics import median
from typing import TYPE_CHECKING

import click

from bench import site_failures
from bench.figure import Figure, Invariant, Ratio, divided
from bench.page_timing import TIMED
from bench.ports import missing_tools
from bench.slow_line import Line, serving_over
from kvlab.course.pieces import loader
from kvlab.game.defense.attack_replay import DEFEND
from kvlab.game.defense.configuration import Configuration
from kvlab.game.defense.grid import offer_of
from kvlab.game.level import level_of
from kvlab.web.publish.bundle.pack import FOR_FIGURES
from kvlab.web.publish.serve import serving
from tests.web.playing import way_to_win

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page, Worker

SITE = Path(__file__).parents[1] / "site"
ROUNDS = 3

SECONDS_TO_ANSWER = """async () => {
    const engine = await import("/live/engine/engine.js");
    const began = performance.now();
    await engine.shared.ask("home", "begin");
    return (performance.now() - began) / 1000;
}"""

LEVEL = 5

LESSONS = {5: "chapters/05_quorum/lesson/", 8: "chapters/08_sloppy/lesson/"}
"""Their first figures get a click. The goal is about lesson 8. Lesson 5 has less to simulate."""

FIRST_PAGES = {"the home page": "", "lesson 5": LESSONS[5], "the game": f"game/?level={LEVEL}"}

SLOW_LINE_BITS_PER_S = 5e6

MOMENTS = 8
"""A click waits for the next frame. So we click at this many moments, spread over the time between two."""

MS_TO_SHOW_A_CLICK = f"""async ([state, moment]) => {{
    const figure = document.querySelector("kv-cluster"), server = figure.querySelector("[data-node=n1]");
    figure.scrollIntoView();
    const touch = (type) => server.dispatchEvent(new PointerEvent(type, {{ bubbles: true }}));
    const click = () => ["pointerdown", "pointerup"].forEach(touch);
    let isDelayed = false;
    figure.play = () => {{ // it's called with Python's answer
        delete figure.play;
        figure.play();
        isDelayed = !server.matches(".kv-down");
    }};
    const ms = await ({TIMED})(click, figure, () => server.matches(state), moment);
    await figure.turn;
    if (isDelayed) throw new Error("the server dies later in the film, so this would time an animation");
    await figure.restart();
    return ms;
}}"""
"""Kill a server, and return how long it takes until the first frame that shows it in this state."""

MARKED, DEAD = ".kv-pending", ".kv-down"

MS_TO_SHOW_A_CHOICE = f"""([offer, moment]) => {{
    const game = document.querySelector("kv-game"), before = game.view;
    const press = () => game.querySelector(`[data-offer="${{offer}}"]`).click();
    return ({TIMED})(press, game, () => game.view !== before, moment);
}}"""

MS_TO_ANSWER = f"""(offer) => {{
    const game = document.querySelector("kv-game"), before = game.view;
    const press = () => game.querySelector(`[data-offer="${{offer}}"]`).click();
    return ({TIMED})(press, game, () => game.view !== before && game.view.phase !== "searching", 0);
}}"""
"""Let kvlab search, and return how long it takes until its attack shows, or that it has found none."""

PLAY_AT_ONCE = """(offers) => {
    const seen = async (find) => {
        while (!find()) await new Promise(requestAnimationFrame);
        await new Promise((resolve) => setTimeout(resolve)); // the frame is painted
        return performance.now() / 1000;
    };
    const part = (selector) => document.querySelector(`kv-game ${selector}`);
    self.secondsToShow = (async () => {
        const board = await seen(() => part(".kv-offer"));
        for (const offer of offers) {
            const button = () => part(`[data-offer="${offer}"]`);
            await seen(button);
            button().dispatchEvent(new MouseEvent("click", { bubbles: true }));
        }
        return [board, await seen(() => Number.parseInt(part(".kv-score").textContent) > 0)];
    })();
}"""
"""Choose these offers as soon as they show. Note the seconds until the board, and until the move's result."""

SECONDS_TO_CHECK = """async (text) => {
    const { checker } = document.querySelector("kv-exercise"), began = performance.now();
    const { passed } = await checker.ask("check", { chapter: 3, text });
    if (!passed) throw new Error("the solution should pass");
    return (performance.now() - began) / 1000;
}"""


def is_move(offer: str) -> bool:
    return not offer.startswith("menu ")


def seconds_to_first_move(browser: Browser) -> tuple[float, float]:
    """Return when a new reader on a slow line sees the board, and when the result of a move."""
    way = way_to_win(LEVEL)
    offers = way[: list(map(is_move, way)).index(True) + 1]
    with serving_over(Line(SLOW_LINE_BITS_PER_S), SITE) as address, browser.new_context() as reader:
        reader.add_init_script(f"({PLAY_AT_ONCE})({json.dumps(offers)})")
        page = reader.new_page()
        page.goto(f"{address}game/?level={LEVEL}")
        board, result = page.evaluate("secondsToShow")
    return board, result


def megabytes_to_answer(browser: Browser, first_page: str) -> float:
    """Return all that a new reader on a slow line downloads until the database has answered."""
    line = Line(SLOW_LINE_BITS_PER_S)
    with serving_over(line, SITE) as address, browser.new_context() as reader:
        page = reader.new_page()
        page.goto(f"{address}{first_page}")
        page.evaluate(SECONDS_TO_ANSWER)
        return line.carried / 1e6


def starts_of_python(browser: Browser, address: str) -> int:
    """Return how often Python starts while a reader opens the first three levels, one after the other."""
    workers: list[Worker] = []
    with browser.new_context(base_url=address) as reader:
        page = reader.new_page()
        page.on("worker", workers.append)
        page.goto("game/")
        for at in range(3):
            page.locator(".kv-levels a").nth(at).click()
            page.wait_for_function("document.querySelector('kv-game')?.ready")
    return sum("/live/" in worker.url for worker in workers)  # the theme has one for its search


def first_visit(browser: Browser, address: str) -> Iterator[Figure]:
    """Measure the site for a reader with an empty cache."""
    boards, results = zip(*(seconds_to_first_move(browser) for _ in range(ROUNDS)), strict=True)
    starts = starts_of_python(browser, address)
    yield Figure("slow line: the first picture of the board", boards, "s")
    yield Figure("slow line: the first move shows its result", results, "s")
    yield Ratio(
        "slow line: the first move's result / the first picture", divided(results, boards), at_most=1.5
    )
    for name, first_page in FIRST_PAGES.items():
        megabytes = [megabytes_to_answer(browser, first_page) for _ in range(ROUNDS)]
        yield Invariant(f"download until the database answers, from {name}", megabytes, "MB", at_most=6.7)
    yield Invariant("starts of Python for three levels in a row", [starts], "starts", at_most=1)


def ms_to_answer(page: Page, number: int) -> list[float]:
    """Win this level, and return how long kvlab's answer takes for each choice of its defense."""

    def choose(*offers: str) -> None:
        for offer in offers:
            page.locator(f'kv-game [data-offer="{offer}"]').first.dispatch_event("click")
            page.wait_for_function("!document.querySelector('kv-game').busy")

    page.locator(f".kv-levels a[href$='={number}']").click()
    page.wait_for_function("document.querySelector('kv-game').ready")
    choose(*way_to_win(number))
    level = level_of(loader.chapter(number))
    others = [
        offer_of(choice).id for choice in Configuration.each(level) if choice != Configuration.first(level)
    ]
    took_ms = []
    for offer in "cure", *others:  # a defense begins with the search for its first choice
        took_ms.append(float(page.evaluate(MS_TO_ANSWER, offer)))
        if page.locator(f'[data-offer="{DEFEND}"]').count():  # it has found an attack
            choose(DEFEND)
    return took_ms


def ms_to_all_answers(browser: Browser, address: str) -> list[float]:
    with browser.new_context(base_url=address) as reader:
        page = reader.new_page()
        page.goto("game/", wait_until="networkidle")
        defended = [number for number, chapter in loader.chapters().items() if level_of(chapter).defense]
        return [ms for number in defended for ms in ms_to_answer(page, number)]


def ms_to_show_a_click(browser: Browser, address: str, lesson: int, state: str) -> float:
    """Return how long a click on a server takes until the picture shows it in this state."""
    with browser.new_context(base_url=address) as reader:
        page = reader.new_page()
        page.goto(LESSONS[lesson], wait_until="networkidle")
        page.evaluate(SECONDS_TO_ANSWER)
        return median(
            float(page.evaluate(MS_TO_SHOW_A_CLICK, [state, at / MOMENTS])) for at in range(MOMENTS)
        )


def ms_to_show_the_game(browser: Browser, address: str) -> tuple[float, float]:
    """Return how long a choice on the way to a win takes until its picture, and how long an undo."""
    way = way_to_win(LEVEL)
    with browser.new_context(base_url=address) as reader:
        page = reader.new_page()
        page.goto(f"game/?level={LEVEL}", wait_until="networkidle")
        page.wait_for_function("document.querySelector('kv-game').ready")

        def choose(offers: Sequence[str]) -> float:
            moments = [[offer, at / len(offers)] for at, offer in enumerate(offers)]
            return median(float(page.evaluate(MS_TO_SHOW_A_CHOICE, moment)) for moment in moments)

        return choose(way), choose(["undo"] * sum(map(is_move, way)))


def responses(browser: Browser, address: str) -> Iterator[Figure]:
    """Measure a move against a click in a figure, and kvlab's search against a move."""
    rounds = [
        (
            ms_to_show_a_click(browser, address, 8, MARKED),
            ms_to_show_a_click(browser, address, 8, DEAD),
            ms_to_show_a_click(browser, address, 5, DEAD),
            *ms_to_show_the_game(browser, address),
            site_failures.ms_to_show_a_step(browser, address),
        )
        for _ in range(ROUNDS)
    ]
    marks, results, results_in_5, moves, undos, steps = zip(*rounds, strict=True)
    yield Figure("a click on a server shows its mark", marks, "ms")
    yield Figure("a click on a server shows its result", results, "ms")
    yield Figure("a click on a server shows its result, in lesson 5", results_in_5, "ms")
    for what, runs in ("a move in the game", moves), ("an undo in the game", undos):
        yield Figure(f"{what} shows", runs, "ms")
        yield Figure(f"{what} / a click's mark", divided(runs, marks), "times")
        yield Ratio(f"{what} / a click's result", divided(runs, results), at_most=2)
        yield Figure(f"{what} / a click's result, in lesson 5", divided(runs, results_in_5), "times")
    yield Figure("a step of the slider shows", steps, "ms")
    yield Ratio("a step of the slider / a move in the game", divided(steps, moves), at_most=1)
    answers = [ms_to_all_answers(browser, address) for _ in range(ROUNDS)]
    for name, of_all in ("median", median), ("slowest", max):
        answer_ms = [of_all(took_ms) for took_ms in answers]
        yield Figure(f"the answer to a choice shows, {name}", answer_ms, "ms")
        yield Ratio(f"the answer to a choice / a move, {name}", divided(answer_ms, moves), at_most=100)


def measure() -> Iterator[Figure]:
    engine = SITE / "live" / "engine.json"
    if not engine.exists():
        click.echo("  left out: there is no site (`make site` builds it)", err=True)
        return
    try:
        from playwright.sync_api import Response, sync_playwright
    except ImportError:
        click.echo("  left out: Playwright isn't installed (`make test-site` does that)", err=True)
        return
    if missing_tools("chromium"):
        return

    def home_page(browser: Browser, address: str) -> list[bytes]:
        """Return what the home page downloads, without the engine."""
        answers: list[Response] = []
        with browser.new_context(base_url=address, service_workers="block") as reader:
            page = reader.new_page()
            page.on("response", answers.append)
            page.goto("", wait_until="networkidle")
            engine = (".bin", "blob:")  # the worker unpacks modules into blobs
            return [answer.body() for answer in answers if not any(part in answer.url for part in engine)]

    def seconds_to_answer(browser: Browser, address: str) -> tuple[float, float]:
        """Return how long the database takes on a reader's first page, and on the next."""
        with browser.new_context(base_url=address) as reader:
            found = []
            for _ in range(2):
                page = reader.new_page()
                page.goto("glossary/", wait_until="networkidle")
                found.append(float(page.evaluate(SECONDS_TO_ANSWER)))
                page.close()
        return found[0], found[1]

    def seconds_to_practice(browser: Browser, address: str) -> tuple[float, float, float]:
        """Return how long the exercises, the checks of chapter 3 and the lab take on a second visit."""
        solution = loader.chapter(3).file("solution.py").read_text(encoding="utf-8")
        with browser.new_context(base_url=address) as reader:
            page = reader.new_page()

            def open_page(where: str, ready: str) -> float:
                began = time.perf_counter()
                page.goto(where)
                page.locator(".kv-said:visible", has_text=ready).wait_for()
                return time.perf_counter() - began

            for _ in range(2):
                exercises = open_page("exercises/?chapter=3", "Ready")
                checks = float(page.evaluate(SECONDS_TO_CHECK, solution))
                lab = open_page("try/?stage=3", "Click into the lab")
            return exercises, checks, lab

    files = json.loads(engine.read_text(encoding="utf-8"))["files"]
    size = sum(files[name]["size"] for name in FOR_FIGURES) / 1e6
    yield Figure("download of the engine", [size], "MB")
    with sync_playwright() as playwright, serving(SITE) as address:
        browser = playwright.chromium.launch(executable_path=shutil.which("chromium"))
        home = home_page(browser, address)
        first, later = zip(*(seconds_to_answer(browser, address) for _ in range(ROUNDS)), strict=True)
        shown = list(responses(browser, address))
        practice = [seconds_to_practice(browser, address) for _ in range(ROUNDS)]
        new_reader = list(first_visit(browser, address))
        browser.close()
    packed = sum(len(gzip.compress(body)) for body in home) / 1000
    yield Figure("home page without the engine, with gzip", [packed], "kB")
    yield Figure("home page without the engine, as it is", [sum(map(len, home)) / 1000], "kB")
    yield Figure("the database answers, on a reader's first page", first, "s")
    yield Figure("the database answers, on the next page", later, "s")
    yield from shown
    yield from new_reader
    exercises, checks, lab = zip(*practice, strict=True)
    yield Figure("the exercises are ready, on the next visit", exercises, "s")
    yield Figure("the checks of chapter 3 answer", checks, "s")
    yield Figure("the lab is ready, on the next visit", lab, "s")
