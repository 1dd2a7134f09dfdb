"""The defense on the site: the grid, kvlab's search, its fault models and its extra powers."""

import pytest
from playwright.sync_api import expect

from tests.site.exercise_page import PATIENCE_MS
from tests.site.game_page import PHONE, choose, offer, skip_to_the_end, wait
from tests.site.pages import CHECK
from tests.site.text_size import too_small
from tests.web.playing import way_to_win

LOSES, HOLDS = "try W = 1, R = 1", "try W = 2, R = 2"

SEARCH_AND_ESCAPE = """async (cell) => {
    const game = document.querySelector("kv-game");
    await game.press(cell);
    const { phase } = game.view;
    game.dispatchEvent(new KeyboardEvent("keydown", { key: "Escape", bubbles: true }));
    return phase;
}"""
"""The key comes before the search's first answer, however fast the machine is."""


def shows_result(page, outcome):
    """A result has its fault models and one main action in view."""
    expect(page.locator(".kv-game")).to_have_attribute("data-outcome", outcome, timeout=PATIENCE_MS)
    models = page.evaluate("document.querySelector('kv-game').view.fault_models")
    assert models
    assert not too_small(page, "kv-game")
    for model in models:
        expect(page.locator(".kv-fault-models")).to_contain_text(model["words"])
        expect(page.locator(".kv-news")).to_contain_text(model["words"])
    for part in ".kv-banner", ".kv-fault-models", ".kv-main-action":
        expect(page.locator(part)).to_be_in_viewport(ratio=0.99)


@pytest.mark.corpus
def test_a_phone_loses_wins_comes_back_to_its_grid_and_gives_kvlab_each_extra_power(page, axe):
    page.emulate_media(reduced_motion="reduce")
    page.set_viewport_size(PHONE)
    page.clock.install()
    page.goto("game/?level=5")
    choose(page, *way_to_win(5), "cure")
    wait(page)
    assert offer(page, LOSES).evaluate(SEARCH_AND_ESCAPE) == "searching"
    wait(page)
    assert offer(page, LOSES).get_attribute("data-state") is None

    choose(page, LOSES)
    skip_to_the_end(page)
    shows_result(page, "loss")
    choose(page, "defend")
    expect(offer(page, LOSES)).to_be_focused()
    choose(page, HOLDS)
    shows_result(page, "win")

    page.goto("game/?level=5")  # as in a new tab, neither the address nor the history has the game
    shows_result(page, "win")
    expect(offer(page, LOSES)).to_have_attribute("data-state", "broken")
    expect(offer(page, HOLDS)).to_have_attribute("data-state", "held")
    expect(page.locator(".kv-settings")).to_be_in_viewport(ratio=0.99)
    page.add_script_tag(path=axe)
    for scheme in "slate", "default":
        page.evaluate("scheme => document.body.dataset.mdColorScheme = scheme", scheme)
        found = page.evaluate(CHECK.replace("run(", "run('kv-game', "))["violations"]
        assert not [(problem["id"], problem["nodes"][0]["html"]) for problem in found], scheme

    for level in "5b", "6":
        choose(page, "extra")
        skip_to_the_end(page)
        shows_result(page, "")
        expect(page.locator(f".kv-tools a[href$='level={level}']")).to_be_visible()
    page.keyboard.press("1")
    page.wait_for_url("**/05_quorum/lesson/#build-it")
    assert not page.evaluate("localStorage['kvlab-game-5 /']")
