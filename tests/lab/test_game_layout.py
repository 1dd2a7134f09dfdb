"""The game's screen shows all of a view, in each phase of each level."""

import re

import pytest
from msgspec.structs import replace

from kvlab.course.chapters import chapters
from kvlab.game.view import Card, Message, Offer
from kvlab.lab.drawing import font
from kvlab.lab.drawing.theme import MARK, Theme
from kvlab.lab.game.compose import TOO_SMALL, Focus, compose
from tests.helpers.sweeping import each_seed
from tests.lab.game_layout import SMALLEST, busiest, check_whole, clickable, draw, guided
from tests.lab.playing import random_views


@pytest.mark.long
@pytest.mark.parametrize("number", chapters())
def test_nothing_is_cut_in_the_solution_the_hints_and_the_cure(number):
    views = guided(number)
    assert {view.phase for view in views} >= {"playing", "won", "solution"}
    assert len({view.hint for view in views} - {""}) == 3
    for view in views:
        check_whole(view, SMALLEST)


@pytest.mark.long
@pytest.mark.parametrize("number", chapters())
@each_seed(8)
def test_nothing_is_cut_in_random_games(number, seed):
    views = {}
    for count in range(30):  # until one is lost
        views |= dict.fromkeys(random_views(number, f"{seed} {count}"))
        if "lost" in {view.phase for view in views}:
            break
    assert "lost" in {view.phase for view in views}
    hint = max((view.hint for view in guided(number)), key=len)
    for view in views:
        check_whole(replace(view, hint=hint) if view.hint else view, SMALLEST)


@pytest.mark.long
@pytest.mark.parametrize("size", [(99, 30), (100, 24), (100, 28), (120, 40), (220, 60)])
def test_nothing_is_cut_in_a_larger_window(size):
    for number in chapters():
        for view in guided(number)[::3]:
            check_whole(view, size)


@pytest.mark.long
@pytest.mark.parametrize("size", [SMALLEST, (120, 40)])
def test_it_needs_neither_color_nor_unicode(size):
    for number in (5, 6, 10):
        check_whole(view := busiest(number), size, Theme(color=False, ascii=True))
        canvas = draw(view, size, Theme(color=False, ascii=True)).canvas
        screen = "".join(canvas.text())
        assert screen.isascii()
        assert screen.count("?") == f"{view}".count("?"), "a character has no lookalike"
        assert not any(style.color or style.bgcolor for row in canvas.styles for style in row)


def test_a_projector_gets_large_letters():
    view = guided(5)[0]
    for size, texts in [((100, 28), ["milk"]), ((120, 40), ["milk", "Make Ben read bread"])]:
        screen = "\n".join(map("".join, draw(view, size).canvas.chars))
        assert all(row in screen for text in texts for row in font.large(text, 200))


@pytest.mark.long
@pytest.mark.parametrize("number", [2, 3, 5])
def test_the_servers_stay_in_their_rows_from_move_to_move(number):
    def rows_of_cards(view):
        return tuple(y for y, row in enumerate(draw(view).canvas.text()) if re.match(r" [╭┏┌] n\d", row))

    playing = [view for view in guided(number) if view.phase == "playing" and not view.hint]
    [rows] = set(map(rows_of_cards, playing))
    assert len(rows) == len(playing[0].picture.servers)


def test_a_letter_stands_next_to_its_server_with_the_number_of_its_offer():
    view = busiest(5)
    drawn, ids = draw(view), [offer.id for offer in view.offers]
    rows = drawn.canvas.text()
    for card in view.picture.servers:
        [y] = [y for y, row in enumerate(rows) if row[3:].startswith(f"{card.name} {card.role}")]
        for letter in card.inbox:
            x = rows[y].index(f" {ids.index(letter.offer) + 1}  from {letter.sender}")
            assert rows[y + 1][x:].lstrip().startswith(letter.text)
            assert drawn.offer_at(x, y) == drawn.offer_at(x + len(letter.text), y + 1) == letter.offer
    assert drawn.offer_at(0, 0) == ""


def test_only_the_letter_that_enter_would_choose_is_marked():
    view = busiest(5)
    letter = next(letter for card in view.picture.servers for letter in card.inbox)
    canvas = compose(view, SMALLEST, Theme(), Focus(letter.offer)).canvas
    marked = [part.text for row in canvas.rows() for part in row if part.style.bgcolor.name == MARK]
    [label] = [offer.label for offer in view.offers if offer.id == letter.offer]
    assert marked == [f" from {letter.sender} ", f" {label} "]


def test_large_letters_have_their_notes_below_them():
    view = guided(10)[0]
    card = view.picture.servers[0]
    rows = draw(view, (100, 28)).canvas.text()
    top = next(y for y, row in enumerate(rows) if f"{card.name} {card.role}" in row)
    assert font.large(card.values[0], 22)[0] in rows[top + 1]
    assert all(note in rows[top + 1 + font.ROWS] for note in card.notes)


def test_without_color_you_see_what_has_changed_what_is_dead_and_what_is_chosen():
    cards = (
        Card("n1", True, "", ("a",), changed=True, inbox=(Message("n2", "store b", count=2),)),
        Card("n2", False, "", ()),
        Card("n3", True, "", ("a",)),
    )
    view = guided(2)[0]
    view = replace(view, picture=replace(view.picture, servers=cards))
    screen = "\n".join(draw(view, theme=Theme(color=False)).canvas.text())
    assert all(text in screen for text in ("┏ n1", "┌ n2 ✗ dead", "╭ n3", "2x store b", "▶ 1 ", "○ "))
    assert screen.count("▶") == 1


def test_a_design_with_seven_busy_servers_fits_a_large_window():
    view = busiest(5)
    inbox = tuple(Message("n1", f"accept ballot {ballot} for bread") for ballot in range(4))
    cards = [
        Card(f"n{n}", True, "acceptor", ("bread", "milk,eggs"), ("promised 4",), "slow", inbox)
        for n in range(1, 8)
    ]
    offers = tuple(Offer(str(n), f"Deliver the letter with the number {n}") for n in range(9))
    check_whole(replace(view, picture=replace(view.picture, servers=tuple(cards)), offers=offers), (120, 40))


@pytest.mark.long
@pytest.mark.parametrize("size", [(79, 23), (60, 20), (40, 14), (20, 6), (5, 2), (1, 1), (0, 0), (200, 3)])
def test_a_small_window_keeps_the_offers_and_says_what_it_lacks(size):
    for view in (busiest(8), next(view for view in guided(6) if view.phase == "won")):
        drawn = draw(view, size)
        assert len(drawn.canvas.rows()) == size[1]
        screen = "\n".join(drawn.canvas.text())
        if size[0] >= 40 and size[1] >= 14:
            assert all(offer.label[:20] in clickable(drawn, offer.id) for offer in view.offers), screen
            assert TOO_SMALL in screen or all(card.name in screen for card in view.picture.servers), screen
