"""The finale in a browser: the attack, the shop and the card."""

import re
from unittest.mock import patch
from urllib.parse import unquote

import pytest
from playwright.sync_api import expect

from kvlab.course.finale.result_image import WIDTH
from kvlab.design.examples import example
from kvlab.web import finale
from tests.site.exercise_page import PATIENCE_MS, button, headline, marked_lines, write

OURS = example("dynamo").read_text(encoding="utf-8")
FORGETFUL = f"{OURS}\n    async def put(self, key, value, context): ...\n"

KEEP = "async (text) => (await import('../live/work.js')).keep('mydb-9', { text })"
KEEP_A_SHORTER_ATTACK = """async (text) => (await import('../live/exercises/stored-card.js'))
    .keepCard({ text, key: 'mydb-9' }, { svg: 'other', days: 0, passed_groups: {} })"""
IS_DONE = "async () => (await import('../live/work.js')).isDone(9, 'finale')"

SHORTEN = """
from itertools import islice
from kvlab.fuzz.search import search
from kvlab.web import finale
finale.SEEDS = [1]
finale.search = lambda *arguments, **options: (run for run in islice(search(*arguments, **options), 3))
"""
"""Leaves three runs of the attack. The third one depends on the numbers in the file."""

NOTE_DRAWING = """const { drawImage, fillText } = CanvasRenderingContext2D.prototype;
window.drawn = { lines: [], right: 0 };
Object.assign(CanvasRenderingContext2D.prototype, {
    drawImage(picture, ...box) {
        drawn.picture = picture.src;
        drawImage.call(this, picture, ...box);
    },
    fillText(text, x, y) {
        drawn.lines.push(text);
        drawn.right = Math.max(drawn.right, x + this.measureText(text).width);
        fillText.call(this, text, x, y);
    },
});"""
"""Notes what goes into the PNG: the picture, the lines of text, and how far they reach."""

RENAME = """(name) => { document.querySelector("meta[property='og:site_name']").content = name }"""
NAME = f"""<b>Базы & "données"</b> {"for Ann's class " * 8}{"数据库" * 30}"""


def shorten(route):
    script, last_line = route.fetch().text(), "return python;"
    assert script.count(last_line) == 1
    body = script.replace(last_line, f"if (runsReadersCode) python.runPython(`{SHORTEN}`); {last_line}")
    route.fulfill(body=body, content_type="text/javascript")


@pytest.fixture
def native_card(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with patch.dict(vars(finale)):
        exec(SHORTEN, {})
        native = finale.Finale()
        native.start(OURS)
        while "is_over" not in (answer := native.attack()):
            pass
        for group in answer["groups"]:
            native.try_group(group)
        return native.card()["svg"]


@pytest.mark.corpus
def test_stop_gives_the_card_so_far_which_stays_until_the_code_changes(quiet_page):
    page = quiet_page
    attack, card = (page.locator(f"[data-finale={name}]") for name in ("attack", "card"))
    page.goto("your-database/")
    page.evaluate(KEEP, OURS)
    page.evaluate("localStorage.setItem('kvlab-card /', '{damaged')")
    page.reload()
    button(page, "Attack my database").click()
    button(page, "Stop").click()
    expect(attack).to_contain_text("You stopped it. There is no card")
    button(page, "Attack my database").click()
    expect(attack).to_contain_text(re.compile("survived: [1-9]"), timeout=PATIENCE_MS)
    button(page, "Stop").click()
    assert 0 < attack.locator("progress").evaluate("(bar) => bar.value") < 1
    days = attack.locator(".kv-days-survived").inner_text().split()[-1]
    picture = card.get_by_role("img", name=f"My database survived {days} bad day")
    expect(picture).to_be_visible()
    assert not page.evaluate(IS_DONE)

    page.evaluate(KEEP_A_SHORTER_ATTACK, OURS)
    page.reload()
    expect(picture).to_be_visible()
    with page.context.new_page() as other_tab:
        other_tab.goto(page.url)
        other_tab.evaluate(KEEP, FORGETFUL)
    expect(card).to_have_text(re.compile("^Your code has changed"))


@pytest.mark.corpus
def test_only_a_file_that_survives_gets_a_card_and_the_shop_runs_on_it(quiet_page, native_card, address):
    page = quiet_page
    attack, shop, card = (page.locator(f"[data-finale={name}]") for name in ("attack", "shop", "card"))
    page.context.route("**/engine/python.js", shorten)
    page.add_init_script(NOTE_DRAWING)
    page.emulate_media(reduced_motion="reduce")
    page.goto("your-database/")
    expect(attack).to_contain_text("no file of yours")
    page.evaluate(KEEP, FORGETFUL)
    page.reload()
    button(page, "Attack my database").click()
    expect(attack).to_contain_text("Fix it in your file", timeout=PATIENCE_MS)
    expect(attack.locator(".kv-excerpt .kv-is-marked").first).to_be_visible()
    expect(card.locator("img")).to_have_count(0)
    assert not page.evaluate(IS_DONE)
    failure = headline(page).inner_text()
    attack.get_by_role("link", name="Fix it in your file").click()
    expect(headline(page)).to_have_text(failure, timeout=PATIENCE_MS)
    assert marked_lines(page)
    write(page, OURS)
    button(page, "The finale's day").click()
    expect(headline(page)).to_contain_text("This run breaks no promise.", timeout=PATIENCE_MS)
    page.goto("your-database/")

    page.evaluate(RENAME, NAME)
    button(page, "Attack my database").click()
    expect(card.get_by_role("img", name="My database survived")).to_be_visible(timeout=PATIENCE_MS)
    assert page.evaluate(IS_DONE)
    expect(card.get_by_role("img", name="new disk: survived. sixth server: survived.")).to_be_visible()
    expect(attack.locator("kv-film [data-node]")).to_have_count(5)
    assert not attack.locator("kv-film").evaluate("(film) => film.playing")  # with reduced motion
    drawn = page.evaluate("drawn")
    assert unquote(drawn["picture"].partition(",")[2]) == native_card
    assert "".join(drawn["lines"]) == NAME + address
    assert drawn["right"] < WIDTH
    with page.expect_download() as download:
        card.get_by_role("link", name="Download your card").click()
    assert download.value.suggested_filename == "my-store.png"
    assert download.value.path().read_bytes().startswith(b"\x89PNG")

    button(page, "Open the shop").click()
    expect(shop.locator("[data-node]")).to_have_count(5, timeout=PATIENCE_MS)
    expect(shop.locator(".kv-figure")).to_have_css("padding-left", "16px")
    shop.locator("[data-node=n2]").press("Enter")
    expect(shop).to_contain_text("n2 is dead", timeout=PATIENCE_MS)
