"""Off the tour or the demo, the screen blames no right store, and explains what it shows."""

import re
from random import Random

import pytest

from kvlab.lab.drawing.theme import ACCENT
from kvlab.lab.tabs.source_lines import source_of
from kvlab.stages import STAGES
from tests.helpers.seeds import each_seed
from tests.lab.keyboard import LARGE, open_demo, open_lab

pytestmark = pytest.mark.long


def spent_and_loaded(keys):
    card = keys.controls.runner.player.film.gift_card
    return card.spent, card.loaded


def test_the_loss_across_a_cut_shows_in_chapter_5():
    with open_lab(5) as keys:
        screen = keys.press("p O W W w c w h c g g")
    assert "! overwritten" in screen
    assert "1 lost (overwritten)" in screen
    assert "✓ read" not in screen


def test_w_pays_with_an_only_if_in_the_demo_of_raft():
    with open_demo(10) as keys:
        assert "$80 of $100 spent" in keys.press("right c w")
        assert keys.lines[-1] == "put card:7 20 via n3 as ben if 40"


def test_a_payment_with_k_has_an_only_if_too():
    with open_demo(10) as keys:
        keys.press("right c")
        view = keys.controls.view()
        assert view.customers.put_line(view.model, b"card:7", "5") == "put card:7 5 via n3 as ben if 40"


@each_seed(20)
@pytest.mark.parametrize("chapter", [2, 10])
def test_no_keys_overspend_the_card_of_a_consistent_store(chapter, seed):
    random = Random(seed)
    with open_demo(chapter) as keys:
        keys.press("c g c")
        for key in random.choices(["w", "c w", "g", "p", "h", "O"], [6, 6, 2, 1, 2, 1], k=25):
            keys.press(key)
            spent, loaded = spent_and_loaded(keys)
            assert spent <= loaded, keys.lines


def test_a_write_after_one_without_an_ok_keeps_its_item_and_explains_the_sibling():
    with open_lab(6) as keys:
        assert "Press W twice" in keys.press("p O w")
        screen = keys.press("W W w")
        assert "milk,bread,eggs" in keys.lines[-1]
    assert "Ann's [milk, bread] got no ok, but was stored. The new write hadn't seen it, so" in screen


@pytest.mark.parametrize("stage", STAGES, ids=lambda stage: stage.name)
def test_no_message_is_answered_by_a_constructor(stage):
    source = source_of(stage)
    for kind in stage.messages:
        if found := source.handler(kind):
            assert found[0].method_at(found[1].first).name.startswith("on_"), kind


def test_the_code_panel_of_raft_shows_the_follower_that_takes_the_entry():
    with open_lab(10, LARGE) as keys:
        assert re.search(r"raft_follower.py line \d+, Following.on_append", keys.press("p O c w"))


def test_during_a_hinted_write_the_panels_show_the_ring_and_the_handoff():
    with open_lab(8, LARGE) as keys:
        screen = keys.press("enter enter")
    assert "o ring" in screen
    assert "Handoff.on_keep_hint" in screen


def test_x_jumps_between_the_two_parts_of_demo_2():
    with open_demo(2) as keys:
        keys.press("X")
        assert keys.model.config.choice == "ap"
        keys.press("X")
        assert keys.model.config.choice == "cp"


def test_the_way_back_to_the_tour_is_quiet_and_still_works():
    with open_lab(5) as keys:
        keys.press("p")
        row = next(
            row for row in keys.canvas.rows() if "back to the tour" in "".join(one.text for one in row)
        )
        colors = {color.name for one in row for color in (one.style.color, one.style.bgcolor) if color}
        assert ACCENT not in colors
        assert "(y/n)" in keys.click("back to the tour")


def test_in_a_small_window_a_word_has_no_narrow_block_letters():
    with open_demo(5) as keys:
        screen = keys.press("right")
    assert screen.count("milk") > 3
    assert "▛" not in screen
