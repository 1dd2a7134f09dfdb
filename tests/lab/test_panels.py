"""A large window shows four panels of one request. Each picture's servers take a click."""

import pytest

from kvlab.lab.actions import pictures_of
from kvlab.lab.drawing.theme import FAINT
from kvlab.stages import STAGES, find
from tests.lab.keyboard import LARGE, open_demo, open_lab
from tests.lab.pilot import everything, lab, lines_done, shows, sim, text, until
from tests.monitor.files import saved

TITLES = ("╭─ servers", "o clocks", "2 operation ─", "6 code ─")


@pytest.mark.long
def test_a_large_window_has_four_panels_until_you_press_l():
    with open_lab(6, LARGE) as keys:
        assert [title for title in TITLES if title not in keys.screen] == []
        assert "s06_clocks.py line" in keys.screen
        assert [title for title in TITLES if title in keys.press("L") or not keys.press("L")] == []
        assert "L one picture" in keys.screen


@pytest.mark.long
def test_no_panel_draws_over_its_frame():
    with open_lab(6, LARGE) as keys:
        rows = keys.canvas.text()
    inside = [row for row in rows[2:-5] if not row.startswith(("╭", "╰"))]
    assert {row[0] + row[99:101] + row[199] for row in inside} == {"││││"}


@pytest.mark.long
def test_a_small_window_and_a_demo_keep_one_picture_and_say_so():
    with open_lab(6, (159, 50)) as keys:
        assert "four panels need 160 columns and 42 rows" in keys.press("L")
    with open_demo(6, LARGE) as keys:
        assert "a demo shows one picture" in keys.press("L")
        assert TITLES[0] not in keys.screen


@pytest.mark.long
def test_a_first_tour_keeps_one_picture_until_you_play_yourself():
    async def test(pilot, app):
        await shows(pilot, app, "(1 of")
        assert TITLES[0] not in text(app)
        await pilot.press("g")
        await shows(pilot, app, TITLES[0])

    lab(test, sim(6), size=LARGE, is_first_visit=True)


@pytest.mark.long
def test_all_panels_follow_the_chosen_request():
    with open_lab(6, LARGE) as keys:
        keys.press("w k 2 g")
        earlier = keys.press("left_square_bracket")
        assert ("put cart:42 = milk,bread" in earlier, "5/5 up" in earlier, "get cart:42" in earlier) == (
            True,
            True,
            False,
        )
        assert "put cart:42 = milk N=3" in keys.press("left_square_bracket")
        assert "you are looking at the past" in keys.press("o")
        assert "no earlier request" in keys.press("left_square_bracket")
        assert "put cart:42 = milk,bread" in keys.press("right_square_bracket")
        assert "get cart:42" in keys.press("right_square_bracket")
        assert not keys.controls.driver.paused
        assert "This is the last request." in keys.press("right_square_bracket")


@pytest.mark.long
def test_o_goes_through_the_pictures_next_to_the_servers():
    with open_lab(7, LARGE) as keys:
        assert "o gossip" in keys.screen
        assert "o ring" in keys.press("o")
        assert "o clocks" in keys.press("o")
        assert "o gossip" in keys.press("o w")  # it makes no way for the write


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("stage", [stage.number for stage in STAGES])
def test_each_stage_fits_the_smallest_window_with_panels(stage):
    with open_lab(stage, (160, 42)) as keys:
        assert "6 code ─" in keys.press("w g")


@pytest.mark.long
@pytest.mark.parametrize("stage", [5, 9, "file"])
def test_a_click_on_a_server_kills_it_in_each_picture(stage, tmp_path):
    stage = saved(tmp_path, 9) if stage == "file" else stage
    for picture in pictures_of(find(stage)):
        with open_lab(stage) as keys:
            keys.wait(3000)
            keys.type(f"show {picture}")
            action = next(action for _, action in keys.clicks() if action.startswith(("server ", "!kill ")))
            keys.do(lambda action=action: keys.controls.act(action))
            assert keys.lines[-1] == f"kill {action.split()[1]}", picture


@pytest.mark.long
def test_the_palette_finds_an_action_by_what_it_does_and_shows_its_key():
    async def test(pilot, app):
        await shows(pilot, app, "(1 of")
        await pilot.press("ctrl+p", *"write", "space", *"quo")
        await until(
            pilot, app, lambda: "quorum" in everything(app) and "(W)" in everything(app), "the action"
        )
        await pilot.press("enter")
        await until(pilot, app, lambda: "quorum w=3" in lines_done(app), "its line")

    lab(test, sim(5))


@pytest.mark.long
def test_the_palette_begins_with_actions_that_work_now():
    async def test(pilot, app):
        await shows(pilot, app, "(1 of")
        listed = {one.title: one.discover for one in app.get_system_commands(app.screen)}
        by_key = {title.rpartition(" ")[2]: is_listed for title, is_listed in listed.items()}
        assert (by_key["(W)"], by_key["(X)"], by_key["(h)"]) == (True, False, False)

    lab(test, sim(5))


@pytest.mark.long
def test_the_cursor_keys_work_in_a_prompt():
    async def test(pilot, app):
        await shows(pilot, app, "(1 of")
        await pilot.press("K", *"ky", "left", "e", "enter", *"ea", "home", "t", "enter")
        await until(pilot, app, lambda: "put key tea" in lines_done(app), "the write")

    lab(test, sim(5))


@pytest.mark.long
def test_a_ring_with_more_arcs_than_cells_is_gray():
    for vnodes, is_gray in ((16, False), (50, True)):
        with open_lab(3, nodes=5, vnodes=vnodes) as keys:
            assert ("too many to draw" in keys.type("show ring part=shares")) == is_gray
            arcs = {one.style.color.name for row in keys.canvas.rows() for one in row if "▀" in one.text}
        assert (FAINT in arcs) == is_gray
