"""The game answers before Python is there, and its address has its moves."""

from __future__ import annotations

import json
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

import pytest
from playwright.sync_api import Browser, BrowserContext, Page, expect

from kvlab.course.pieces import loader
from kvlab.game.level import level_of
from kvlab.web.publish.bundle.game_openings import BUDGET
from tests.site.exercise_page import FILL, PATIENCE_MS, button
from tests.site.game_page import PHONE, choose, offer, wait
from tests.site.pages import CHECK
from tests.web.playing import way_to_win
from tests.web.recorded import turn_after

LEVEL = 2
SOLUTION = list(level_of(loader.chapter(LEVEL)).solution)

DOUBLE_TAP = """async (first) => {
    const game = document.querySelector("kv-game"), how = { bubbles: true, detail: 1, pointerType: "touch" };
    const taps = [0, 1].map(() => [new PointerEvent("pointerdown", how), new PointerEvent("click", how)]);
    const other = `.kv-offers [data-offer]:not([data-offer="${first}"])`;
    for (const [at, target] of [`[data-offer="${first}"]`, other].entries()) {
        for (const event of taps[at]) game.querySelector(target).dispatchEvent(event);
        for (let frames = 600; game.busy && frames; frames--) await new Promise(requestAnimationFrame);
    }
}"""
"""An event has the time at which it was made. So these two taps are close, however busy the machine is."""


def has_moves(page: Page, moves: list[str]) -> None:
    expect(page.locator(".kv-score")).to_contain_text(f"{len(moves)} move")
    assert parse_qs(urlsplit(page.evaluate("location.href")).query).get("move", []) == moves


def pythons(page: Page) -> list[str]:
    """Return a list that grows with each start of Python."""
    started: list[str] = []
    page.on("worker", lambda worker: started.append(worker.url) if "/engine/" in worker.url else None)
    return started


def test_each_opening_is_small_and_has_all_first_moves_with_their_undo(site: Path) -> None:
    listed = [json.loads((site / "live" / f"{name}.json").read_bytes()) for name in ("levels", "cases")]
    for level in listed[0] + listed[1]:
        data = (site / "live" / "openings" / f"{level['name']}.json").read_bytes()
        assert len(data) < 1.25 * BUDGET
        opening = json.loads(data)
        starts = [((), level["first"])]
        for way, view in starts:  # it grows by the menus
            for chosen in (one["id"] for one in view["offers"] if one["id"] != "close"):
                after = turn_after(opening, *way, chosen)
                assert turn_after(opening, *way, chosen, "undo")["moves"] == []
                if not after["moves"]:
                    starts.append(((*way, chosen), after["view"]))
        assert turn_after(opening, "hint")["view"]["hint"]


def test_keys_play_without_a_click_and_without_python(quiet_page: Page) -> None:
    page, started = quiet_page, pythons(quiet_page)
    page.goto(f"game/?level={LEVEL}")
    first = page.locator(".kv-offers [data-offer]").first.get_attribute("data-offer") or ""
    for keys, moves in ("1", [first]), ("u", []), ("n1", [first]), ("pr", []):
        page.keyboard.type(keys)
        has_moves(page, moves)
    page.keyboard.press("h")
    expect(page.locator(".kv-game-hint")).to_contain_text("Tip 1 of 3")
    assert page.url.endswith(f"game/?level={LEVEL}")
    assert not started


def test_keyboard_reaches_all_that_scrolls_on_a_touch_screen(
    browser: Browser, address: str, axe: Path
) -> None:
    with browser.new_context(
        viewport=PHONE, is_mobile=True, has_touch=True, service_workers="block"
    ) as phone:
        phone.add_init_script("window.Worker = class extends EventTarget { postMessage() {} terminate() {} }")
        page = phone.new_page()
        page.goto(f"{address}game/?level={LEVEL}")
        choose(page, SOLUTION[0])
        page.add_script_tag(path=axe)
        assert not [problem["id"] for problem in page.evaluate(CHECK)["violations"]]


@pytest.mark.usefixtures("without_python")
def test_double_tap_makes_one_move(page: Page) -> None:
    page.goto(f"game/?level={LEVEL}")
    expect(offer(page, SOLUTION[0])).to_be_visible()
    page.evaluate(DOUBLE_TAP, SOLUTION[0])
    has_moves(page, SOLUTION[:1])


@pytest.mark.corpus
@pytest.mark.usefixtures("without_python")
@pytest.mark.parametrize("where", [f"{loader.chapter(LEVEL).place}/lesson/", "chapters/cases/zombie/story/"])
def test_reload_and_back_keep_the_game_of_a_lesson_or_a_story(page: Page, where: str) -> None:
    page.goto(where)
    first = page.locator(".kv-offers [data-offer^=begin]").first.get_attribute("data-offer") or ""
    choose(page, first)
    page.locator("h2 .headerlink").last.dispatch_event("click")
    for come_back in page.reload, lambda: (page.goto("glossary/"), page.go_back()):
        come_back()
        has_moves(page, [first])
        expect(page.locator(".kv-game")).to_have_attribute("data-phase", "playing")


def test_reloaded_game_is_won_and_its_link_plays_for_a_friend_who_wins_nothing(quiet_page: Page) -> None:
    page, (first, *rest) = quiet_page, way_to_win(LEVEL)
    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    page.set_viewport_size(PHONE)
    page.goto(f"game/?level={LEVEL}")
    choose(page, first)
    page.reload()
    has_moves(page, [first])
    choose(page, *rest)
    expect(page.locator(".kv-tally")).to_contain_text("won 1 of")
    button(page, "Share your win").click()
    expect(page.locator(".kv-game-notice")).to_contain_text("Link copied")
    link = page.evaluate("navigator.clipboard.readText()")

    page.evaluate("localStorage.clear()")
    page.goto(f"game/?level={LEVEL}")
    choose(page, first)
    own = page.evaluate("({ ...localStorage })")
    page.emulate_media(reduced_motion="reduce")
    page.goto(link)
    expect(page.locator(".kv-banner")).to_contain_text("A shared game: step 0", timeout=PATIENCE_MS)
    expect(page.locator(".kv-about-link")).to_contain_text(level_of(loader.chapter(LEVEL)).title)
    choose(page, *["next"] * len(SOLUTION), "undo", "next")
    expect(page.locator(".kv-banner")).to_have_text("That breaks it.")
    assert page.evaluate("({ ...localStorage })") == own
    page.reload()
    expect(page.locator(".kv-game-load")).to_contain_text("This shared game")


def test_bad_link_says_so_and_python_starts_once_for_three_levels(page: Page) -> None:
    started = pythons(page)
    page.goto(f"game/?level={LEVEL}&move=<u>wipe+all")
    expect(page.locator(".kv-game-notice")).to_contain_text("doesn't offer its move 1", timeout=PATIENCE_MS)
    choose(page, SOLUTION[0])
    for number in 1, 8:
        page.locator(f".kv-levels a[href$='={number}']").click()
        wait(page)
    page.go_back()
    page.go_back()
    has_moves(page, SOLUTION[:1])
    assert len(started) == 1


def test_python_catches_up_with_moves_that_were_made_while_it_loaded(page: Page) -> None:
    held = []
    page.context.route("**/store.zip-*", lambda route: held.append(route))
    first, *rest = way_to_win(LEVEL)
    with page.context.expect_event("request", lambda request: "store.zip" in request.url):
        page.goto(f"game/?level={LEVEL}")
    choose(page, "hint", first, "undo", first)
    expect(page.locator(".kv-game-load")).to_contain_text("You can play while the database loads")
    held[0].continue_()
    wait(page)
    choose(page, *rest)
    expect(page.locator(".kv-banner")).to_contain_text("You broke it")


def new_tab(context: BrowserContext) -> Page:
    page = context.new_page()
    page.goto(f"game/?level={LEVEL}")
    return page


@pytest.mark.usefixtures("without_python")
def test_each_tab_reloads_its_own_game_and_a_new_tab_gets_the_last_one_played(
    context: BrowserContext,
) -> None:
    one = new_tab(context)
    choose(one, SOLUTION[0])
    other = new_tab(context)
    expect(other.locator(".kv-score")).to_contain_text("1 move ")
    choose(other, SOLUTION[1])
    other.close()
    one.reload()
    has_moves(one, SOLUTION[:1])
    expect(new_tab(context).locator(".kv-score")).to_contain_text("2 moves")


@pytest.mark.usefixtures("without_python")
def test_a_full_browser_says_that_the_game_is_not_saved_and_a_reload_keeps_it(
    context: BrowserContext,
) -> None:
    page = new_tab(context)
    page.evaluate(FILL)
    choose(page, SOLUTION[0])
    expect(page.locator(".kv-game-notice")).to_contain_text("Not saved")
    page.reload()
    has_moves(page, SOLUTION[:1])
