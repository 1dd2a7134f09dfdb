"""The defender's desk, on a screen and as sentences."""

import io
import signal
from itertools import product

import pytest
from msgspec.structs import replace

from kvlab.course.exercises import exercise
from kvlab.game.level import level_of
from kvlab.game.view import Defending, Dial, Mark, Offer, Picture, Tried, View
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.compose import Focus, compose
from kvlab.lab.game.levels import Levels
from kvlab.lab.game.plain import described, play_plain

MARKS = (Mark("broken", "old cart in 5 moves"), Mark("held", "no attack"), Mark("open", "none found yet"))
WISHES = ("No old cart", "The shop is open with one server dead")


def a_view(rows, chosen=0, dials=2):
    table = []
    for at in range(rows):
        w, r = str(at // 3 + 1), str(at % 3 + 1)
        marks, price = (MARKS[at % 3], MARKS[1]), ("3", "12", f"{at}.5 ms")
        table.append(Tried(f"W = {w}, R = {r}", marks, price, at == chosen, (w, r, "3")[:dials]))
    options = {name: tuple(Offer(f"set {name} = {one}", one) for one in "123") for name in "WRN"[:dials]}
    defense = Defending(
        wishes=WISHES,
        prices=("copies", "messages", "waiting"),
        dials=tuple(Dial(name, its, 1, "replicas take part") for name, its in options.items()),
        table=tuple(table),
    )
    return View(
        title="Chapter 5",
        goal="Your boss wants both.",
        rule="A write waits for W replicas, and a read for R. " * 2,
        phase="defending",
        picture=Picture((), (), "An old sentence."),
        moves=4,
        par=5,
        defense=defense,
        banner="Now you defend.",
        text="Choose your settings. Then your own attack runs again, and kvlab looks for another one.",
        offers=(Offer("attack", "Let kvlab attack"), *(Offer(name, f"Set {name} = 3") for name in options)),
    )


def drawn(view, size=(80, 24), *, ascii=False):
    return compose(view, size, Theme(color=False, ascii=ascii), Focus("attack"))


def text(view, size=(80, 24), *, ascii=False):
    return "\n".join(drawn(view, size, ascii=ascii).canvas.text())


@pytest.mark.parametrize(("size", "dials", "rows"), [*product([(80, 24), (120, 40)], (1, 3), (0, 9))])
def test_the_desk_shows_all_rows_and_no_moves(size, dials, rows):
    screen = text(a_view(rows, dials=dials), size)
    for part in (
        "Your boss wants both.",
        "replicas take part",
        "Now you defend.",
        "Let kvlab attack",
        "waiting",
    ):
        assert part in screen
    assert [f"{at}.5 ms" in screen for at in range(rows)] == [True] * rows
    assert "par 5" not in screen
    assert "An old sentence" not in screen
    assert ("Nothing tried yet" in screen) is (rows == 0)


def test_without_color_and_unicode_each_mark_and_each_choice_has_its_sign():
    lines = [" ".join(line.split()) for line in text(a_view(3, chosen=1), (120, 40), ascii=True).splitlines()]
    assert "W o 1 * 2 o 3 replicas take part" in lines
    assert "1 1 X old cart in 5 moves + no attack 3 12 0.5 ms" in lines
    assert "> 1 2 + no attack + no attack 3 12 1.5 ms" in lines
    assert "1 3 ? none found yet + no attack 3 12 2.5 ms" in lines


@pytest.mark.parametrize("chosen", [0, 13, 26])
def test_a_long_table_keeps_the_chosen_row_and_counts_the_others(chosen):
    lines = text(a_view(27, chosen)).splitlines()
    shown = [at for at in range(27) if any(f" {at}.5 ms" in line for line in lines)]
    (counts,) = [line for line in lines if " more " in line]
    assert any(line.startswith(" ▶ ") and f" {chosen}.5 ms" in line for line in lines)
    assert (f"{shown[0]} more above" in counts) is (shown[0] > 0)
    assert (f"{26 - shown[-1]} more below" in counts) is (shown[-1] < 26)


@pytest.mark.parametrize("size", [(60, 20), (40, 24), (30, 12), (20, 8)])
def test_a_small_window_keeps_the_offers(size):
    assert "attack" in {offer for *_, offer in drawn(a_view(9), size).places}


def test_a_click_on_an_option_chooses_it():
    screen = drawn(a_view(0))
    y, line = next((y, line) for y, line in enumerate(screen.canvas.text()) if line.startswith(" R "))
    assert [screen.offer_at(line.index(label), y) for label in "13"] == ["set R = 1", "set R = 3"]


def test_plain_words_have_the_table_but_not_after_each_turn_of_a_dial():
    view = a_view(1)
    row = (
        "  W = 1, R = 1. No old cart: old cart in 5 moves. The shop is open with one server dead: no attack. "
        "The price: copies: 3, messages: 12, waiting: 0.5 ms."
    )
    attack = replace(view, defense=None, phase="cure", goal="kvlab attacks.")
    lines = [*described(view, attack)]
    assert {"Goal: Your boss wants both.", row, "  W = 2 (replicas take part). It can be 1, 2 or 3."} < {
        *lines
    }
    assert not any("Moves" in line or "An old sentence" in line for line in lines)
    assert not any("Moves" in line for line in described(attack))
    assert row not in described(view, view)
    assert row in described(view, a_view(0))


def test_ctrl_c_stops_a_plain_search_and_the_game_goes_on(monkeypatch):
    levels, out = Levels(exercise(5), lambda *_: ""), io.StringIO()
    for line in level_of(exercise(5)).solution:
        levels.choose(line)
    for offer in ("cure", "attack"):
        levels.choose(offer)
    number = [offer.id for offer in levels.view().offers].index("defend") + 1
    handler = signal.getsignal(signal.SIGINT)
    monkeypatch.setattr(levels, "work", lambda: signal.raise_signal(signal.SIGINT))
    play_plain(levels, io.StringIO(f"{number}\n2\nq\n"), out)
    said = " ".join(out.getvalue().split())
    assert "Ctrl-C stops the search. " in said
    assert "You have stopped the search" in said
    assert said.endswith("Your choice: q")
    assert signal.getsignal(signal.SIGINT) is handler
    levels.close()
