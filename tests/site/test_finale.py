"""The finale in a browser: the attack, the shop and the card."""

from playwright.sync_api import Page, expect

from kvlab.design.examples import example
from tests.site.exercise_page import PATIENCE_MS, button

OURS = example("dynamo").read_text(encoding="utf-8")
FORGETFUL = f"{OURS}\n    async def put(self, key, value, context): ...\n"

KEEP = "async (text) => (await import('../live/work.js')).keep('mydb-9', { text })"
IS_DONE = "async () => (await import('../live/work.js')).isDone(9, 'finale')"
ONE_SEED = """async () => {
  const { prototype } = (await import('../live/engine/engine.js')).Engine, { ask } = prototype;
  prototype.ask = async function (...request) {
    const answer = await ask.apply(this, request);
    return answer.seeds ? { seeds: [1] } : answer;
  };
}"""


def test_only_a_file_that_survives_gets_a_card_and_the_shop_runs_on_it(quiet_page: Page) -> None:
    page = quiet_page
    attack, shop, card = (page.locator(f"[data-finale={name}]") for name in ("attack", "shop", "card"))
    page.emulate_media(reduced_motion="reduce")
    page.goto("your-database/")
    expect(attack).to_contain_text("no file of yours")
    page.evaluate(KEEP, FORGETFUL)
    page.reload()
    page.evaluate(ONE_SEED)
    button(page, "Attack my database").click()
    expect(attack).to_contain_text("Fix it in your file", timeout=PATIENCE_MS)
    attack.locator(".kv-why button").first.click()
    expect(card.locator("img")).to_have_count(0)
    assert not page.evaluate(IS_DONE)

    page.evaluate(KEEP, OURS)
    button(page, "Attack my database").click()
    expect(card.get_by_role("img", name="My database survived")).to_be_visible(timeout=3 * PATIENCE_MS)
    assert page.evaluate(IS_DONE)

    button(page, "Open the shop").click()
    expect(shop.locator("[data-node]")).to_have_count(5, timeout=PATIENCE_MS)
    shop.locator("[data-node=n2]").press("Enter")
    expect(shop).to_contain_text("n2 is dead", timeout=PATIENCE_MS)
