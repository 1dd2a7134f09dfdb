"""The defense on the site: the dials, kvlab's search, and the table."""

from playwright.sync_api import expect

from tests.site.exercise_page import PATIENCE_MS
from tests.site.game_page import PHONE, choose, offer
from tests.site.pages import CHECK
from tests.web.playing import way_to_win

SEARCH_AND_ESCAPE = """async () => {
    const game = document.querySelector("kv-game");
    await game.press(game.querySelector('[data-offer="defend"]'));
    const { phase } = game.view;
    game.dispatchEvent(new KeyboardEvent("keydown", { key: "Escape", bubbles: true }));
    return phase;
}"""
"""The key comes before the search's first answer, however fast the machine is."""


def test_a_phone_stops_a_search_loses_with_one_setting_and_wins_with_another(page, axe):
    page.emulate_media(reduced_motion="reduce")
    page.set_viewport_size(PHONE)
    page.goto("game/?level=5")
    outcome, rows = page.locator(".kv-outcome"), page.locator(".kv-tried tbody tr:has(th)")
    choose(page, *way_to_win(5), "cure", "attack")
    assert page.evaluate(SEARCH_AND_ESCAPE) == "searching"
    expect(outcome).to_contain_text("You have stopped the search", timeout=PATIENCE_MS)
    expect(rows).to_have_count(0)

    choose(page, "attack", "defend")
    expect(outcome).to_contain_text("kvlab's attack", timeout=PATIENCE_MS)
    choose(page, "defend")
    expect(page.locator(".kv-way-on")).to_be_hidden()
    page.keyboard.press("2")
    expect(offer(page, "set W = 2")).to_have_attribute("aria-pressed", "true")
    expect(page.locator(".kv-news")).to_contain_text("W: 2.")
    choose(page, "set R = 2", "attack", "defend")
    expect(outcome).to_contain_text("found no attack", timeout=PATIENCE_MS)
    expect(page.locator(".kv-way-on")).to_be_visible()
    expect(page.locator(".kv-dial-name").first).to_have_attribute("data-key", "2")
    marks = rows.locator(".kv-wish").evaluate_all("all => all.map((mark) => mark.dataset.state)")
    assert marks == ["broken", "held", "held", "held"]
    assert page.locator(".kv-game-table").evaluate("table => table.scrollWidth <= table.clientWidth")

    page.add_script_tag(path=axe)
    page.evaluate("scrollTo(0, 0)")
    for scheme in "slate", "default":
        page.evaluate("scheme => document.body.dataset.mdColorScheme = scheme", scheme)
        found = page.evaluate(CHECK.replace("run(", "run('kv-game', "))["violations"]
        assert not [(problem["id"], problem["nodes"][0]["html"]) for problem in found], scheme
