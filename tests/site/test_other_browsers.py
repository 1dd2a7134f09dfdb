"""The site also runs in Firefox and in WebKit, Safari's engine."""

from __future__ import annotations

import shutil
from collections.abc import Iterator

import pytest

from kvlab.course.finale.result_image import Card, drawn
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.pieces import loader
from tests.site.browsers import FIREFOX, Browser, firefox, webkit
from tests.site.exercise_page import CAN_INTERRUPT
from tests.web.forgetful import FORGETFUL
from tests.web.playing import way_to_win

BROWSERS = {firefox: [FIREFOX], webkit: ["WebKitWebDriver", "Xvfb"]}
"""Each browser, and the programs that it needs."""

WRITE = "document.querySelector('kv-exercise').editor.setValue(args[0])"
STORED = "return JSON.parse(localStorage.getItem('kvlab-exercise-1 /')).text"

HIDDEN = "return document.querySelector('.kv-terminal').getBoundingClientRect().bottom - innerHeight"
"""How much of the lab is below the window, in pixels."""

INK_OF_NUMBER = """document.querySelector("article").dataset.finale = "card";
const { drawCard } = await import("../live/exercises/card.js");
const parts = await drawCard({ svg: args[0], days: 88, passed_groups: {} });
document.querySelector("[data-finale=card]").replaceChildren(...parts);
const card = document.querySelector("[data-finale=card] img");
await card.decode();
const pen = Object.assign(document.createElement("canvas"), { width: 400, height: 200 }).getContext("2d");
pen.drawImage(card, -100, -230);
return pen.getImageData(0, 0, 400, 200).data.filter((value) => value < 100).length;"""
"""How much of the PNG is dark where its large number stands. Text is missing if its font came too late."""


@pytest.fixture(scope="module", params=BROWSERS)
def browser(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Browser]:
    """One browser for all tests: it takes seconds to start."""
    if missing := [name for name in BROWSERS[request.param] if not shutil.which(name)]:
        pytest.skip(f"{', '.join(missing)} isn't installed")
    with request.param(tmp_path_factory.mktemp("profile")) as browser:
        yield browser


@pytest.mark.corpus
def test_a_click_on_the_home_page_kills_a_server(browser: Browser, address: str) -> None:
    browser.open(address)
    browser.says("kv-cluster", "Start over")
    browser.click("[data-node=n1]")
    browser.says(".kv-said", "n1 is dead")


def test_code_passes_and_the_back_button_never_brings_back_old_code(browser: Browser, address: str) -> None:
    solution = loader.chapter(1).file("solution.py").read_text(encoding="utf-8")
    browser.open(f"{address}exercises/?chapter=1")
    browser.says(".kv-said", "Ready")
    browser.run(WRITE, solution)
    browser.click(".kv-main")
    browser.says(".kv-said", "All")

    browser.open(f"{address}glossary/")
    browser.open(f"{address}exercises/?chapter=1")
    browser.says(".ace_content", "The solution of chapter 1")
    browser.run(WRITE, "newer = 1\n")
    browser.back()
    browser.back()
    browser.says(".ace_content", "")  # if the page loads anew, its editor comes last
    browser.click(".ace_content")
    browser.type("#")
    assert "newer = 1" in browser.run(STORED)


@pytest.mark.corpus
def test_a_failure_is_drawn_into_the_editor_and_its_slider_moves(browser: Browser, address: str) -> None:
    browser.open(f"{address}exercises/?chapter=mydb-1")
    browser.says(".kv-said", "Ready")
    browser.run(WRITE, FORGETFUL)
    browser.click(".kv-toolbar .kv-main")
    browser.says(".kv-said", "is next")
    browser.click(".kv-milestone button")
    browser.says(".kv-sequence", "carts: gone")
    browser.says(".kv-editor .kv-inline-value", "{}")
    browser.click(".kv-is-request .kv-sequence-event")
    browser.says(".kv-editor", "value = 'milk'")
    assert browser.run(f"return ({CAN_INTERRUPT})(args[0])", solution_text(9))


@pytest.mark.corpus
def test_the_lab_can_be_seen_as_a_whole_and_takes_keys(browser: Browser, address: str) -> None:
    browser.open(f"{address}try/?stage=5")
    browser.says(".xterm-rows", "5/5 up")
    assert browser.run(HIDDEN) < 1
    browser.type("k2")
    browser.says(".xterm-rows", "4/5 up")


@pytest.mark.corpus
def test_a_level_can_be_won(browser: Browser, address: str) -> None:
    browser.open(f"{address}game/?level=5")
    browser.says(".kv-score", "0 moves")
    for moves, offer in enumerate(way_to_win(5), start=1):
        browser.click(f'[data-offer="{offer}"]')
        browser.says(".kv-score", f"{moves} move")
    browser.says(".kv-tally", "won 1 of")


def test_the_card_becomes_a_png_with_its_text(browser: Browser, address: str) -> None:
    browser.open(f"{address}glossary/")  # the finale's page has a sample card, which loads the same font
    assert browser.run(INK_OF_NUMBER, drawn(Card(88, {}, {"ring": "mine"}, "kvlab fuzz"))) > 10_000
