"""The game's screen shows all of a view, in each phase of each level."""

import re

import pytest
from msgspec.structs import replace

from kvlab.game.view_model import Card, Message, Offer, Variable
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.theme import BAD, MARK, Theme
from kvlab.lab.game.body_layout import TOO_SMALL
from kvlab.lab.game.compose import Focus, compose
from kvlab.lab.game.draw_context import keys_of
from tests.helpers.seeds import each_seed
from tests.lab.game.layout import (
    LEVELS,
    SMALLEST,
    busiest,
    check_whole,
    clickable,
    distinct,
    draw,
    guided,
    is_large,
)
from tests.lab.game.playing import random_views, solved_views

SLOW = (9, False)
"""The level that loads 1,000 carts at each start and each undo."""


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize(("number", "second"), LEVELS)
def test_nothing_is_cut_in_the_solution_the_hints_and_the_cure(number, second):
    views = guided(number, second)
    assert {view.phase for view in views} >= {"playing", "won", "solution"}
    assert len({view.hint for view in views} - {""}) == 3
    for view in views:
        check_whole(view, SMALLEST)


@pytest.mark.long
@pytest.mark.corpus(chapter="number")
@pytest.mark.parametrize(("number", "second"), LEVELS)
@each_seed(8)
def test_nothing_is_cut_in_random_games(number, second, seed):
    views = []
    for count in range(30):  # until one is lost
        views += random_views(number, f"{seed} {count}", 15 if (number, second) == SLOW else 40, second)
        if "lost" in {view.phase for view in views}:
            break
    assert "lost" in {view.phase for view in views}
    hint = max((view.hint for view in guided(number, second)), key=len)
    for view in distinct(views):
        check_whole(replace(view, hint=hint) if view.hint else view, SMALLEST)


@pytest.mark.long
@pytest.mark.parametrize("size", [(99, 30), (100, 24), (100, 28), (120, 40), (220, 60)])
def test_nothing_is_cut_in_a_larger_window(size):
    for level in LEVELS:
        for view in guided(*level)[::3]:
            check_whole(view, size)


@pytest.mark.long
@pytest.mark.parametrize("size", [SMALLEST, (120, 40)])
def test_it_needs_neither_color_nor_unicode(size):
    for level in LEVELS:
        for view in (busiest(*level), solved_views(*level)[-1]):
            check_whole(view, size, Theme(color=False, ascii=True))
            canvas = draw(view, size, Theme(color=False, ascii=True)).canvas
            assert "".join(canvas.text()).isascii()
            in_unicode = draw(view, size, Theme(color=False)).canvas
            marks = ["".join(one.text()).count("?") for one in (canvas, in_unicode)]
            assert marks[0] == marks[1], "a character has no lookalike"
            assert not any(style.color or style.bgcolor for row in canvas.styles for style in row)


@pytest.mark.long
def test_a_projector_gets_large_letters():
    view = solved_views(5, True)[0]
    assert is_large("milk", draw(view, (100, 28)))
    assert is_large("milk", draw(view, (120, 40)))
    assert not is_large("Make Ben read bread", draw(view, (120, 40)))


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("level", [*LEVELS, ("stale-cache", False), ("two-disks", False)])
def test_the_board_uses_the_whole_width(level):
    view = solved_views(*level)[0]
    rows = draw(view).canvas.text()[1:-1]
    words_only = (view.rule, view.goal, view.picture.said)
    drawn = [row for row in rows if not any(row.strip()[-12:] in text for text in words_only)]
    assert max(map(len, drawn)) >= 64


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("level", [(2, False), (5, False), (5, True), (10, False)])
def test_the_servers_stay_in_their_places_from_move_to_move(level):
    def places_of_cards(view):
        rows = enumerate(draw(view).canvas.text())
        return tuple((y, found.start()) for y, row in rows for found in re.finditer(r"[╭┏┌] ?\[?n\d", row))

    playing = solved_views(*level)[:-1]
    [places] = set(map(places_of_cards, playing))
    assert len(places) == len(playing[0].picture.servers)


@pytest.mark.long
def test_a_letter_stands_below_its_server_with_the_key_of_its_offer():
    view = solved_views(5)[3]
    drawn, keys = draw(view), keys_of(view)
    rows = drawn.canvas.text()
    for card in view.picture.servers:
        for letter in card.inbox:
            [left] = [row.index(f"{card.name} replica") - 2 for row in rows if f"{card.name} replica" in row]
            title = f" {keys[letter.offer]}  from {letter.sender}"
            [y] = [y for y, row in enumerate(rows) if row[left:].startswith(title)]
            assert rows[y + 1][left:].lstrip().startswith(letter.text)
            assert drawn.offer_at(left, y) == drawn.offer_at(left + len(letter.text), y + 1) == letter.offer
    assert drawn.offer_at(0, 0) == ""


@pytest.mark.long
def test_the_cache_is_large_and_the_word_empty_never_is():
    view = solved_views("stale-cache")[-1]
    assert [card.values for card in view.picture.servers] == [("bread",), (), ()]
    for size in (SMALLEST, (100, 28), (120, 40)):
        drawn = draw(view, size)
        assert (is_large("milk", drawn), is_large("empty", drawn)) == (True, False)
        assert "▲ cache" in "".join(drawn.canvas.text())


@pytest.mark.long
def test_in_a_case_no_offer_has_the_key_of_the_code():
    offers = tuple(Offer(str(n), "Let a second pass") for n in range(13))
    keys = [keys_of(replace(solved_views(key)[0], offers=offers)) for key in (2, "stale-cache")]
    assert ["".join(one.values()) for one in keys] == ["123456789abcd", "123456789abde"]


def test_a_value_is_not_larger_than_what_decides():
    view = solved_views(2)[0]
    card = Card("n1", True, "", ("milk",), decides=Variable("clock", "n1:1 n2:2 n3:3 n4:4 n5:5"))
    drawn = draw(replace(view, picture=replace(view.picture, servers=(card,) * 3)))
    assert not is_large("milk", drawn)


def test_the_broken_promise_is_red_with_a_word_right_below_the_customers():
    view = solved_views(5)[-1]
    canvas = draw(view).canvas
    rows = canvas.text()
    [y] = [y for y, row in enumerate(rows) if "✓ heard ok for bread   ✗ wrong: read milk" in row]
    assert rows[y + 1].strip() == f"Broken promise: {view.picture.broken}"
    assert canvas.styles[y][rows[y].index("wrong")].bgcolor.name == BAD
    assert canvas.styles[y + 1][1].color.name == BAD


def test_only_the_letter_that_enter_would_choose_is_marked():
    view = solved_views(5)[3]
    letter = next(letter for card in view.picture.servers for letter in card.inbox)
    canvas = compose(view, SMALLEST, Theme(), Focus(letter.offer)).canvas
    marked = [part.text for row in canvas.rows() for part in row if part.style.bgcolor.name == MARK]
    [label] = [offer.label for offer in view.offers if offer.id == letter.offer]
    assert marked == [f" from {letter.sender} ", f" {label} "]


@pytest.mark.long
def test_large_letters_have_their_notes_below_them():
    view = solved_views(10)[0]
    card = view.picture.servers[0]
    rows = draw(view, (100, 28)).canvas.text()
    top = next(y for y, row in enumerate(rows) if f"{card.name} {card.role}" in row.replace("]", ""))
    assert large_font.large(card.values[0], 22)[0] in rows[top + 1]
    assert all(note in rows[top + 1 + large_font.ROWS] for note in card.notes)


def test_without_color_you_see_what_has_changed_what_is_dead_and_what_is_chosen():
    cards = (
        Card("n1", True, "", ("a",), changed=True, inbox=(Message("n2", "store b", count=2),)),
        Card("n2", False, "", ()),
        Card("n3", True, "", ("a",)),
    )
    view = solved_views(2)[0]
    view = replace(view, picture=replace(view.picture, servers=cards))
    screen = "\n".join(draw(view, theme=Theme(color=False)).canvas.text())
    assert all(text in screen for text in ("┏ n1", "┌ n2 ✗ dead", "╭ n3", "2x store b", "▶ 1 ", "○ "))
    assert screen.count("▶") == 1


@pytest.mark.long
def test_a_design_with_seven_busy_servers_fits_a_large_window():
    view = solved_views(2)[0]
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
    for view in (busiest(8), *(solved_views(*level)[-1] for level in LEVELS)):
        drawn = draw(view, size)
        assert len(drawn.canvas.rows()) == size[1]
        screen = "\n".join(drawn.canvas.text())
        if size[0] >= 40 and size[1] >= 14:
            assert all(offer.label[:20] in clickable(drawn, offer.id) for offer in view.offers), screen
            assert TOO_SMALL in screen or all(card.name in screen for card in view.picture.servers), screen
