"""What a click on a server, a token or a cable chooses."""

from contextlib import closing

import pytest

from kvlab.game.controller import GameController
from kvlab.game.level.move_kinds import KINDS
from kvlab.game.view_model import Uplink
from kvlab.web.game import on_a_page
from tests.game.builtin_levels import ALL, level
from tests.game.levels_with_other_faults import CUT, faulty_view, view_after


def clicks(view):
    cards = {card.name: card.offer.id for card in view.picture.servers if card.offer}
    return getattr(view.picture.sketch, "offers", {}) | cards


@pytest.mark.long
@pytest.mark.parametrize("name", ALL)
def test_clicks_make_each_move_of_a_solution_that_is_about_a_server(name):
    ours = GameController(level(name))
    with closing(on_a_page(ours)) as play:
        for line in level(name).solution:
            move, view = ours.game.find(line), play.view()
            is_drawn = move.kind != "add" or level(name).picture == "ring"
            is_click = KINDS[move.kind].about == "server" and is_drawn
            first = clicks(view)[move.about] if is_click else f"menu {move.kind}"
            for offer in dict.fromkeys([first, line]):
                play.choose(offer)
        assert ours.moves() == list(level(name).solution)
        assert not play.view().picture.clicks


def test_a_server_with_two_moves_asks_which():
    start, asked = view_after("10"), view_after("10", "menu n2")
    assert clicks(start) == clicks(asked) == {"n1": "restart n1 empty", "n2": "menu n2", "n3": "menu n3"}
    assert [card.action for card in start.picture.servers[:2]] == ["wipe", "wipe or elect"]
    assert [offer.id for offer in asked.offers] == ["restart n2 empty", "elect n2", "close"]
    assert asked.moves == 0


def test_in_the_menu_of_a_kind_a_server_makes_that_move():
    assert clicks(view_after("10", "menu elect")) == {"n2": "elect n2", "n3": "elect n3"}


def test_a_click_does_nothing_while_the_solution_plays():
    watch = ["hint"] * (len(level("1").hints) + 1)
    assert not clicks(view_after("1", *watch))
    assert view_after("1", *watch, "kill n1", "resume").moves == 0


@pytest.mark.parametrize(("repair", "offer"), [(True, "heal"), (False, "")])
def test_a_cut_cable_heals_if_the_level_allows_it(repair, offer):
    cards = faulty_view("2", CUT, repair=repair).picture.servers
    assert [card.uplink for card in cards] == [Uplink(), Uplink(), Uplink(cut=True, offer=offer)]
