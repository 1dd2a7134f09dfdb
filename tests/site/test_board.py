"""The game's board on the site. The views come from the real game, but no page here starts Python."""

from __future__ import annotations

import json
from collections.abc import Iterator
from copy import deepcopy
from functools import cache
from pathlib import Path
from typing import Any

import msgspec
import pytest
from playwright.sync_api import Browser, Page, expect

from kvlab.copies import Actor, Context, Dot
from kvlab.course.catalog import find_exercise
from kvlab.course.verdict import Key
from kvlab.facts.version_clocks import Clocked, count_text, gap_legend
from kvlab.game.controller import GameController
from kvlab.game.level import level_of
from tests.game.levels_with_other_faults import CUT, SKEW, faulty_view
from tests.site.game_page import PHONE
from tests.site.text_size import too_small
from tests.site.visit import visit

SKETCHED = {3: "ring", 4: "ring", 5: "overlap", 6: "clocks", 7: "heartbeats", 8: "hints", 9: "trees"}
SAVE_DATA = "Object.defineProperty(navigator, 'connection', { value: { saveData: true } })"
FONT_SIZE = "part => parseFloat(getComputedStyle(part).fontSize)"
AXE = """async () => {
    const rules = { "label-content-name-mismatch": { enabled: true }, "target-size": { enabled: true } };
    const { violations } = await axe.run(".kv-game-picture", { resultTypes: ["violations"], rules });
    return violations.map(({ id, nodes }) => [id, nodes[0].html]);
}"""
OUT_OF_REACH = """() => [...document.querySelectorAll(".kv-game-picture button")].filter((button) => {
    const { x, y, width, height } = button.getBoundingClientRect();
    const hit = document.elementFromPoint(x + width / 2, y + height / 2);
    return Math.min(width, height) < 43.5 || !button.contains(hit);
}).map((button) => button.dataset.offer)"""


@cache
def views(key: Key) -> list[Any]:
    """Return the first view of a level, and the one after each move of its solution."""
    level = level_of(find_exercise(key))
    play = GameController(level)
    found = [play.view()]
    for line in level.solution:
        move = play.game.find(line)
        assert move is not None
        play.choose(f"menu {move.kind}")  # this does nothing if the move has no menu
        play.choose(move.line)
        found.append(play.view())
    play.close()
    assert found[-1].phase == "won"
    return list(json.loads(msgspec.json.encode(found, order="deterministic")))


@pytest.fixture(scope="module")
def phone(browser: Browser, address: str) -> Iterator[Page]:
    with visit(browser, address) as context:
        context.add_init_script(SAVE_DATA)
        page = context.new_page()
        page.emulate_media(reduced_motion="reduce")
        page.set_viewport_size({"width": PHONE["width"], "height": PHONE["height"]})
        page.goto("game/?level=1")
        page.wait_for_selector(".kv-offer")
        yield page


def show(page: Page, view: Any) -> None:
    page.evaluate("view => document.querySelector('kv-game').show(view)", view)


@pytest.mark.corpus
@pytest.mark.parametrize(("number", "kind"), SKETCHED.items())
def test_sketch_fits_a_phone_and_shuts_no_reader_out(number: int, kind: str, phone: Page, axe: Path) -> None:
    *playing, won = views(number)
    for view in playing:
        show(phone, view)
        expect(phone.locator(f"[data-sketch={kind}]")).to_be_in_viewport(ratio=0.99)
        assert view["picture"]["sketch"]["in_words"][0] in phone.locator(".kv-board").aria_snapshot()
        assert not phone.evaluate(OUT_OF_REACH)
        assert not too_small(phone, "kv-game")
    if not phone.evaluate("'axe' in window"):
        phone.add_script_tag(path=axe)
    for view, scheme in (playing[-2], "default"), (won, "slate"):
        show(phone, view)
        phone.evaluate("scheme => document.body.dataset.mdColorScheme = scheme", scheme)
        assert not phone.evaluate(AXE)


@pytest.mark.parametrize(("number", "step"), [(7, 0), (9, 1)])
def test_cables_and_hashes_are_buttons_in_the_picture_only(number: int, step: int, phone: Page) -> None:
    view = views(number)[step]
    show(phone, view)
    expect(phone.locator(".kv-offer")).to_have_text(["Let a second pass"])
    for offer in view["offers"]:
        button = phone.get_by_role("button", name=offer["label"], exact=True)
        assert button.get_attribute("data-offer") == offer["id"]


def test_hashes_that_differ_look_like_the_others_until_they_are_opened(phone: Page) -> None:
    for step in range(5):
        show(phone, views(9)[step])
        expect(phone.locator(".kv-board .kv-differs")).to_have_count(step)


def test_ring_shows_the_walk_and_the_carts_only_in_the_end(phone: Page) -> None:
    *_, before, won = views(3)
    show(phone, before)
    expect(phone.locator(".kv-board :is(.kv-walk, .kv-values, .kv-inbox)")).to_have_count(0)
    show(phone, won)
    expect(phone.locator(".kv-board .kv-walk")).to_have_count(2)
    expect(phone.locator("[data-server=n8]")).to_contain_text("Ben's cart")


def test_wrong_read_says_so_and_the_broken_promise_stands_below_it(phone: Page) -> None:
    show(phone, views(1)[-1])
    expect(phone.locator(".kv-errand")).to_contain_text(["✓heard ok for milk", "✗ wrong:read nothing"])
    expect(phone.locator(".kv-people + p")).to_contain_text("Ann heard ok for milk, but then read nothing.")


def test_cache_is_the_largest_thing_on_its_card_and_empty_the_smallest(phone: Page) -> None:
    show(phone, views("stale-cache")[-1] | {"code": None})
    cached = phone.locator("[data-server=n2]").get_by_text("milk")
    stored = phone.locator("[data-server=n1]").get_by_text("bread")
    empty = phone.locator("[data-server=n3]").get_by_text("empty").first
    assert cached.evaluate(FONT_SIZE) > stored.evaluate(FONT_SIZE) > empty.evaluate(FONT_SIZE)


def test_whatever_python_says_in_a_sketch_stays_text(phone: Page) -> None:
    def marked(value: Any) -> Any:
        if isinstance(value, list):
            return [marked(one) for one in value]
        if not isinstance(value, dict):
            return f'{value}"><a class="markup">' if isinstance(value, str) and value else value
        made = {name: one if name in ("kind", "state") else marked(one) for name, one in value.items()}
        if "zones" in value:  # its keys are servers
            made["zones"] = {marked(node): marked(zone) for node, zone in value["zones"].items()}
        return made

    for number in SKETCHED:
        for view in views(number)[1], views(number)[-1]:
            show(phone, view | {"picture": marked(view["picture"])})
            expect(phone.locator(".markup")).to_have_count(0)


@pytest.mark.corpus
@pytest.mark.parametrize(
    ("key", "part", "offer"),
    [
        (3, ".kv-token-label text:text-is('n8')", "add n8"),
        (4, "[data-server=n2] .kv-machine-name b", "kill n2"),
        (10, "[data-server=n2] .kv-values", "menu n2"),
        ("two-disks", "[data-server=n1] .kv-move", "restart n1 empty"),
    ],
)
def test_double_click_on_a_server_or_token_chooses_its_move_once(
    key: Key, part: str, offer: str, phone: Page
) -> None:
    show(phone, views(key)[0] | {"code": None})
    game = phone.locator("kv-game")
    game.evaluate("game => { game.pressed = []; game.press = (one) => game.pressed.push(one.dataset.offer) }")
    phone.locator(part).dblclick(force=True)
    assert game.evaluate("game => { delete game.press; return game.pressed }") == [offer]


@pytest.mark.corpus
@pytest.mark.parametrize("name", ["2", "4", "5", "8"])
def test_cut_cable_and_wrong_clock_are_drawn_at_their_servers(name: str, phone: Page) -> None:
    show(phone, json.loads(msgspec.json.encode(faulty_view(name, CUT, SKEW))))
    expect(phone.locator(".kv-is-cut")).to_have_attribute("data-offer", "heal")
    expect(phone.locator("[data-server=n3] .kv-is-cut")).to_be_in_viewport()
    expect(phone.locator("[data-server=n2] .kv-wrong-clock")).to_have_text("clock -1 s")
    assert not phone.evaluate(OUT_OF_REACH)


@pytest.mark.corpus
@pytest.mark.parametrize("number", [3, 4, 7, 9])
def test_sketch_that_gives_way_to_a_long_text_stays_readable(number: int, phone: Page) -> None:
    show(phone, views(number)[-1] | {"text": "A long ending. " * 60})
    assert not too_small(phone, "kv-game")


@pytest.mark.corpus
@pytest.mark.parametrize("number", [3, 4, 7])
def test_last_tip_leaves_room_for_the_rule(number: int, phone: Page) -> None:
    first = views(number)[0]
    show(phone, views(number)[-1])  # forgets the room for another level's moves
    show(phone, first | {"hint": f"Tip 3 of 3: {level_of(find_exercise(number)).hints[-1]}"})
    expect(phone.locator(".kv-game-hint")).to_be_visible()
    assert phone.locator(".kv-scene").evaluate("scene => scene.scrollHeight - scene.clientHeight") <= 1


def test_count_with_a_gap_has_the_legend_of_the_terminal(phone: Page) -> None:
    view = deepcopy(views(6)[-2])
    show(phone, view)
    expect(phone.locator(".kv-clocks")).not_to_contain_text("saw write")
    version = Clocked(b"milk", Context(((Actor("n1"), 1),), (Dot(Actor("n1"), 3),)))
    view["picture"]["sketch"]["versions"][0]["counts"][0] = count_text(version, Actor("n1"))
    show(phone, view)
    expect(phone.locator(".kv-clocks").get_by_text(gap_legend([version]))).to_be_in_viewport()
    assert gap_legend([version]) in phone.locator(".kv-board").aria_snapshot()
    assert not phone.evaluate(OUT_OF_REACH)


def test_move_keeps_the_cards_and_changes_their_marks(phone: Page) -> None:
    show(phone, views(5)[1])
    card = phone.locator("[data-server=n1] .kv-machine").element_handle()
    show(phone, views(5)[2])
    assert card.evaluate("card => card.isConnected && card.matches('.kv-is-changed')")
    assert "bread" in card.inner_text()


def test_printed_game_is_only_its_goal(phone: Page, request: pytest.FixtureRequest) -> None:
    show(phone, views(5)[1])
    phone.emulate_media(media="print")
    request.addfinalizer(lambda: phone.emulate_media(media="screen"))
    assert phone.inner_text("kv-game").strip() == views(5)[1]["goal"]
