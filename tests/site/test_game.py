"""The game on the site: with a thumb, a keyboard and a screen reader, and what becomes of a win."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner
from playwright.sync_api import Browser, Locator, Page, expect

from kvlab.cli import main
from kvlab.course.pieces import loader
from kvlab.course.workspace_zip import unpack
from kvlab.game.level import level_of
from tests.site.exercise_page import FILL, PATIENCE_MS, button, downloaded
from tests.site.game_page import PHONE, choose, offer, wait
from tests.site.pages import CHECK
from tests.site.visit import visit
from tests.web.playing import way_to_win

RELEASED = Path(__file__).parents[1] / "released" / "browser-0df62988.json"
BOXES = "all => all.map((part) => part.getBoundingClientRect().toJSON())"
STORE = "entries => Object.assign(localStorage, entries)"


@pytest.fixture(scope="module")
def running(browser: Browser, address: str) -> Iterator[Page]:
    """One page for most tests: Python takes seconds to start."""
    with visit(browser, address) as context:
        page = context.new_page()
        page.emulate_media(reduced_motion="reduce")
        page.set_viewport_size(PHONE)
        page.goto("game/")
        yield page


@pytest.fixture
def phone(running: Page) -> Page:
    running.evaluate("localStorage.clear()")
    return running


def open_level(page: Page, name: int | str) -> None:
    page.locator(f".kv-levels a[href$='={name}']").click()
    wait(page)
    page.keyboard.press("r")
    wait(page)


def stored(page: Page, name: str) -> str:
    return page.evaluate("async (name) => (await import('/live/storage.js')).stored(name)", name)


@pytest.mark.corpus
@pytest.mark.parametrize("number", loader.chapters())
def test_a_thumb_wins_a_level_without_scrolling_and_the_tools_stay_in_place(number: int, phone: Page) -> None:
    open_level(phone, number)
    expect(phone.locator(".kv-goal")).to_have_text(level_of(loader.chapter(number)).goal)
    tools = phone.locator(".kv-tools button").evaluate_all(BOXES)
    for name in way_to_win(number):
        for box in phone.locator(".kv-game :is(button, a):visible").evaluate_all(BOXES):
            assert min(box["width"], box["height"]) >= 44
            assert box["right"] <= PHONE["width"]
            assert box["bottom"] <= PHONE["height"]
        for shown in phone.locator(".kv-goal, .kv-server-row, .kv-sentence").all():
            expect(shown).to_be_in_viewport(ratio=0.95)
        assert phone.locator(".kv-tools button").evaluate_all(BOXES) == tools
        choose(phone, name)
    expect(phone.locator(".kv-banner")).to_contain_text("You broke it")
    expect(phone.locator(".kv-offers > *")).to_have_count(1)
    assert phone.locator(".kv-tools > :visible").count() <= 4
    for shown in phone.locator(".kv-main-action, .kv-tools, .kv-board, .kv-customers > :last-child").all():
        expect(shown).to_be_in_viewport(ratio=0.95)
    expect(phone.locator(".kv-levels .kv-is-won")).to_contain_text([f"{number}. "])
    assert phone.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]


def test_a_keyboard_wins_and_goes_on_and_each_move_is_read_aloud(phone: Page) -> None:
    open_level(phone, 5)
    phone.locator(".kv-goal").focus()

    def press(target: Locator) -> None:
        for key in ["Tab"] * 12 + ["Shift+Tab"] * 30:
            if target.evaluate("target => target === document.activeElement"):
                break
            phone.keyboard.press(key)
        expect(target).to_be_focused()
        phone.keyboard.press("Enter")
        wait(phone)
        expect(phone.locator("kv-game :focus")).to_be_visible()

    for name in way_to_win(5):
        press(offer(phone, name))
        expect(phone.locator("kv-game [aria-live]")).to_contain_text(phone.inner_text(".kv-sentence"))
    expect(phone.locator("kv-game [aria-live]")).to_contain_text("You broke it")
    press(phone.get_by_role("link", name="Harder level"))
    assert phone.url.endswith("game/?level=5b")
    expect(phone.locator(".kv-goal")).to_be_focused()
    phone.keyboard.press("1")
    expect(phone.locator(".kv-score")).to_contain_text("1 move ")
    phone.go_back()
    expect(phone.locator(".kv-level")).to_contain_text(f"Break · {level_of(loader.chapter(5)).title}")


def test_no_phase_shuts_anybody_out(phone: Page, axe: Path) -> None:
    phone.add_script_tag(path=axe)
    open_level(phone, "5b")
    way = way_to_win(5, second=True)
    for offers, phase in ([*way[:3], "hint"], "playing"), (way[3:], "won"), (["cure", "next"], "cure"):
        choose(phone, *offers)
        expect(phone.locator(".kv-game")).to_have_attribute("data-phase", phase)
        assert phone.evaluate("document.querySelector('kv-game').getAnimations({ subtree: true })") == []
        for scheme in ("slate", "default"):
            phone.evaluate("scheme => document.body.dataset.mdColorScheme = scheme", scheme)
            found = phone.evaluate(CHECK.replace("run(", "run('kv-game', "))["violations"]
            assert not [(problem["id"], problem["nodes"][0]["html"]) for problem in found], (phase, scheme)


def test_a_message_can_be_tapped_in_its_inbox_while_it_still_flies(
    phone: Page, request: pytest.FixtureRequest
) -> None:
    open_level(phone, "5b")
    phone.emulate_media(reduced_motion="no-preference")
    request.addfinalizer(lambda: phone.emulate_media(reduced_motion="reduce"))
    flights, rows = phone.evaluate("""async () => {
        const game = document.querySelector("kv-game");
        await game.press(game.querySelector(".kv-offer"));
        const rows = [...game.querySelectorAll(".kv-mail")].map((letter) => {
            const { x, y, width, height } = letter.closest(".kv-inbox").getBoundingClientRect();
            return document.elementFromPoint(x + width / 4, y + height / 2).closest("button")?.title;
        });
        return [game.getAnimations({ subtree: true }).length, rows];
    }""")
    assert flights
    assert [label.split()[-1] for label in rows] == ["n1", "n3", "n4"]


def test_whatever_python_says_stays_text(phone: Page) -> None:
    open_level(phone, "5b")
    choose(phone, *way_to_win(5, second=True)[:3], "hint")
    phone.evaluate("""() => {
        const game = document.querySelector("kv-game"), kept = ["phase", "state", "id", "offer"];
        const isWords = (field, value) => typeof value === "string" && !kept.includes(field);
        const marked = (field, value) => (isWords(field, value) ? `<u>${value}` : value);
        game.show(JSON.parse(JSON.stringify(game.view), marked));
    }""")
    expect(phone.locator(".kv-mail").first).to_contain_text("from <u>n2")
    expect(phone.locator("kv-game u")).to_have_count(0)


def test_a_win_keeps_all_released_work_and_counts_in_a_terminal(
    phone: Page, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    released = json.loads(RELEASED.read_text(encoding="utf-8"))
    ring = json.loads(released["kvlab-exercise-3"]) | {"scenario": "# an evening of typing"}
    phone.evaluate(STORE, released | {"kvlab-exercise-3": json.dumps(ring)})
    open_level(phone, 3)
    choose(phone, *way_to_win(3))
    expect(phone.locator(".kv-unsaved")).to_be_empty()
    for name in released.keys() - {"kvlab-exercise-3", "kvlab-earlier-3", "kvlab-progress"}:
        assert stored(phone, name) == released[name]
    assert set(released["kvlab-progress"].splitlines()) <= set(stored(phone, "kvlab-progress").splitlines())

    mine = unpack(downloaded(phone).path(), tmp_path / "kv")
    assert mine.piece(loader.chapter(3)).read_text(encoding="utf-8") == ring["text"]
    assert mine.done()[3, "break"] == "break.scenario"
    monkeypatch.chdir(mine.folder)
    for command in ["progress"], ["break", "3"]:
        result = CliRunner().invoke(main, command)
        assert result.exit_code == 0, result.output

    with phone.context.new_page() as exercise:
        exercise.add_init_script("window.Worker = class { postMessage() {} terminate() {} }")
        exercise.goto("exercises/?chapter=3#break")
        button(exercise, "Bring my scenario back").click()
        expect(exercise.get_by_label("Your scenario", exact=True)).to_have_value(ring["scenario"])


def test_a_first_level_leads_to_its_second_one_and_either_win_counts_for_the_chapter(
    phone: Page, tmp_path: Path
) -> None:
    open_level(phone, 5)
    choose(phone, *way_to_win(5))
    won = phone.locator(".kv-levels .kv-is-won b")
    expect(won).to_contain_text(["5. "])
    expect(phone.locator(".kv-tools a")).to_have_text(["Skip to Build", "Harder level"])
    phone.evaluate("localStorage.clear()")
    phone.get_by_role("link", name="Harder level").click()
    assert phone.url.endswith("game/?level=5b")
    choose(phone, *way_to_win(5, second=True))
    expect(won).to_contain_text(["5. ", "5b. "])
    expect(phone.locator(".kv-tally")).to_have_text("You have won 1 of 10.")
    assert stored(phone, "kvlab-progress") == "5 break break.scenario"
    mine = unpack(downloaded(phone).path(), tmp_path / "kv")
    saved = (mine.chapter_folder(loader.chapter(5)) / "break.scenario").read_text(encoding="utf-8")
    assert level_of(loader.chapter(5), second=True).goal in saved


def test_a_tab_that_has_not_seen_a_win_does_not_erase_it(phone: Page) -> None:
    with phone.context.new_page() as other:
        other.goto("glossary/")
        open_level(phone, 1)
        choose(phone, *way_to_win(1))
        other.evaluate(STORE, {"kvlab-progress /": "2 break break.scenario"})
        expect(phone.locator(".kv-tally")).to_have_text("You have won 2 of 10.")


def test_a_full_browser_keeps_the_typed_scenario_and_says_that_the_win_is_not_saved(phone: Page) -> None:
    typed = {"kvlab-exercise-1": json.dumps({"scenario": "# mine"})}
    phone.evaluate(STORE, typed)
    phone.evaluate(FILL)
    open_level(phone, 1)
    choose(phone, *way_to_win(1))
    expect(phone.locator(".kv-outcome")).to_contain_text("Not saved")
    assert stored(phone, "kvlab-exercise-1") == typed["kvlab-exercise-1"]
    expect(phone.locator(".kv-tally")).to_contain_text("won 0 of")


def test_a_lesson_has_its_level(phone: Page) -> None:
    open_level(phone, 2)
    with phone.context.new_page() as page:
        page.goto("chapters/01_hashmap/lesson/")
        choose(page, *way_to_win(1))
        page.get_by_role("link", name="This level on its own page").click()
        expect(page.locator(".kv-level")).to_contain_text("Chapter 1, step 2 of 4")
        expect(page.locator(".kv-tally")).to_contain_text("won 1 of")


def test_a_game_that_did_not_load_says_what_to_do_and_shows_its_progress(
    browser: Browser, address: str
) -> None:
    with browser.new_context(base_url=address, service_workers="block") as context:
        context.route("**/store.zip-*", lambda route: route.abort())
        page = context.new_page()
        page.goto("game/?level=1")
        line = page.locator(".kv-game-load")
        expect(line).to_contain_text("the connection broke. Check your connection", timeout=PATIENCE_MS)
        context.unroute_all()
        button(page, "Try again").click()
        expect(line.locator("progress")).to_be_visible()
        choose(page, way_to_win(1)[0])
        wait(page)
        expect(page.locator(".kv-score")).to_contain_text("1 move ")
        expect(line).to_be_empty()


def test_an_address_without_a_level_offers_those_that_exist(quiet_page: Page) -> None:
    quiet_page.goto("game/?level=<b>11")
    expect(quiet_page.locator(".kv-tally")).to_contain_text('There is no level "<b>11"')
    expect(quiet_page.locator("[aria-label=Levels] a")).to_have_count(len(loader.chapters()))


def test_each_lesson_has_its_level_and_names_the_command_for_readers_without_javascript(site: Path) -> None:
    for number, chapter in loader.chapters().items():
        lesson = (site / chapter.place / "lesson" / "index.html").read_text(encoding="utf-8")
        assert re.search(rf'<div data-game="{number}">.*kvlab break {number} --play', lesson)
