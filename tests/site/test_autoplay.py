"""A replay plays by itself. The page's clock stands still here, and only the tests move it."""

import pytest
from playwright.sync_api import expect

from tests.site.game_page import PHONE, choose, offer, wait
from tests.site.visit import visit

HIDE = """(hidden) => {
    Object.defineProperty(document, "hidden", { value: hidden, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
}"""


@pytest.fixture(scope="module")
def running(browser, address):
    with visit(browser, address) as context:
        page = context.new_page()
        page.set_viewport_size(PHONE)
        page.clock.install(time=0)
        page.goto("game/?level=5")
        wait(page)
        page.clock.pause_at(3600)
        choose(page, "hint", "hint", "hint", "hint")
        yield page


@pytest.fixture
def replay(running):
    """The solution of a level, at its start."""
    return begin_again(running, "no-preference")


def begin_again(page, motion):
    page.emulate_media(reduced_motion=motion)
    step_after(page)
    choose(page, "resume", "hint", "hint")
    return page


def step_after(page, ms=60_000):
    """Let the clock jump, so each timer fires at most once. Return the step on the screen."""
    page.clock.fast_forward(ms)
    wait(page)
    return page.evaluate("document.querySelector('kv-game').view.moves")


@pytest.mark.corpus
def test_it_leaves_time_to_read_and_stops_at_the_last_step(replay):
    assert step_after(replay, 1000) == 0
    assert step_after(replay) == 1
    expect(replay.locator(".kv-news")).to_have_text(replay.inner_text(".kv-sentence"))
    expect(offer(replay, "pause")).to_be_focused()
    assert [step_after(replay) for _ in range(5)] == [2, 3, 4, 5, 5]


def test_space_pauses_and_plays_and_a_step_by_hand_pauses(replay):
    for key, step, label in [
        ("Space", 0, "Play"),
        ("Space", 1, "Pause"),
        ("ArrowRight", 2, "Play"),
        ("Space", 3, "Pause"),
        ("ArrowLeft", 2, "Play"),
    ]:
        replay.keyboard.press(key)
        wait(replay)
        assert (step_after(replay), offer(replay, "pause").inner_text()) == (step, label)


def test_it_waits_in_a_hidden_tab_and_out_of_view(replay):
    for hidden, step in (True, 0), (False, 1):
        replay.evaluate(HIDE, hidden)
        assert step_after(replay) == step
    for top, step in (2000, 1), (0, 2):
        replay.evaluate("top => scrollTo(0, top)", top)
        replay.wait_for_function(
            "top => document.querySelector('kv-game').autoplay.isInView === !top", arg=top
        )
        assert step_after(replay) == step


def test_with_reduced_motion_it_waits_for_play(running):
    assert step_after(begin_again(running, "reduce")) == 0
    choose(running, "pause")
    assert step_after(running) == 1


def test_a_late_press_misses_the_main_action_and_a_step_back_stays_paused(replay):
    choose(replay, "last")
    expect(replay.locator(".kv-outcome")).to_be_focused()
    replay.keyboard.press("1")
    choose(replay, "retry")
    assert step_after(replay) == 5
    choose(replay, "undo")
    assert step_after(replay) == 4
