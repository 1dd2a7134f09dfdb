"""The defender's desk, on a screen and as sentences."""

import io
import signal
from functools import reduce

import pytest
from msgspec.structs import replace

from kvlab.game.view_model import Cell, Defending, FaultModel, GridRow, Mark, Offer, Picture, View
from kvlab.lab.drawing.theme import GOOD, Theme
from kvlab.lab.game import cursor
from kvlab.lab.game.level_navigation import GO_ON, SECOND_LEVEL, shown_tools
from kvlab.lab.game.plain_text import chosen, described, play_plain
from tests.lab.game.layout import SMALLEST, check_whole, clickable, draw
from tests.lab.game.playing import after, opened, win

MARKS = (Mark("broken", "old cart"), Mark("held", "no attack"), Mark("open", "none yet"), None)
FAULTS = "one write, then one read; messages in any order; " * 4 + "no other fault"


def a_view(rows=3, columns=3):
    def cell(w, r):
        mark = MARKS[(w + r) % 4]
        price = ("4 copies", f"write {w}.{r} ms") if mark else ()
        return Cell(Offer(f"{w} {r}", f"W = {w}, R = {r}"), mark, price, (w, r) == (1, 0))

    grid = Defending(
        columns=tuple(f"R = {r}" for r in range(columns)) if columns > 1 else ("",),
        rows=tuple(GridRow(f"W = {w}", tuple(cell(w, r) for r in range(columns))) for w in range(rows)),
        legend="W: replicas that confirm.",
    )
    return View(
        title="Chapter 5",
        goal="Your boss wants both.",
        rule="A write waits for W replicas, and a read for R. " * 2,
        phase="defending",
        picture=Picture((), (), "An old sentence."),
        moves=4,
        par=5,
        defense=grid,
        fault_models=(FaultModel("No old cart", FAULTS, MARKS[1]), FaultModel("Open", FAULTS)),
        banner="The result.",
        text="Choose a setting.",
        offers=(Offer("watch", "Watch that attack"), Offer("fill", "Fill the grid")),
    )


def text(*arguments, **options):
    return " ".join(" ".join(draw(*arguments, **options).canvas.text()).split())


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("size", [SMALLEST, (120, 40)])
@pytest.mark.parametrize("shape", [(3, 3), (3, 1), (6, 6), (12, 3), (36, 1)])
def test_each_cell_shows_its_mark_and_its_price_with_the_fault_models(shape, size):
    view = a_view(*shape)
    for cell in cursor.cells_of(view)[::5]:
        screen = text(view, size, chosen=cell.offer.id)
        assert "▶" in clickable(draw(view, size, chosen=cell.offer.id), cell.offer.id)
        assert all(part in screen for part in (*cell.price, cell.mark.words if cell.mark else "try"))
        assert f"How kvlab tested it: ✓ No old cart: {FAULTS}. · Open: {FAULTS}." in screen
        assert view.goal in screen


def test_a_large_window_has_all_prices_and_the_legend():
    view = a_view()
    drawn = draw(view, (120, 40))
    assert all(", ".join(cell.price) in clickable(drawn, cell.offer.id) for cell in cursor.cells_of(view))
    assert view.defense.legend in text(view, (120, 40))


def test_only_a_cell_that_holds_is_green_and_each_stands_below_its_head():
    canvas = draw(a_view()).canvas
    green = {part.text.strip() for row in canvas.rows() for part in row if part.style.bgcolor.name == GOOD}
    assert green == {"✓ no attack"}
    head, _, row, _, details = canvas.text()[4:9]
    assert head.index("R = 2") + 1 == row.index("try")
    assert details.strip() == "W = 1, R = 0: 4 copies, write 1.0 ms"


def test_a_long_grid_counts_the_rows_that_it_leaves_out():
    screen = text(a_view(36, 1), chosen="20 0")
    shown = [w for w in range(36) if f"W = {w} " in screen]
    assert f"{shown[0]} more above, {35 - shown[-1]} more below" in screen


@pytest.mark.parametrize(("outcome", "sign"), [("win", "+"), ("loss", "X")])
def test_marks_and_outcomes_need_neither_color_nor_unicode(outcome, sign):
    screen = text(replace(a_view(), outcome=outcome), theme=Theme(color=False, ascii=True))
    assert "W = 0 X old cart + no attack ? none yet W = 1 > + no attack < ? none yet try" in screen
    assert f"{sign} The result." in screen


@pytest.mark.parametrize("size", [(60, 20), (40, 24), (30, 12), (20, 8)])
def test_a_small_window_keeps_the_offers_and_has_no_result_without_its_fault_models(size):
    assert clickable(draw(a_view(), size), "watch")
    assert "no attack" not in text(a_view(), size) or text(a_view(), size).count(FAULTS) == 2


@pytest.mark.parametrize(
    ("arrows", "end"),
    [
        ("up up left", "0 0"),
        ("right right right down", "2 2"),
        ("right down down down", "watch"),
        ("down down right", "fill"),
        ("down down up", "2 0"),
    ],
)
def test_the_arrows_stop_at_the_edges_and_reach_the_offers(arrows, end):
    view = a_view()
    assert reduce(lambda at, arrow: cursor.moved(view, at, arrow), arrows.split(), cursor.start(view)) == end


def test_the_list_numbers_the_cells_and_repeats_the_fault_models():
    view = a_view()
    assert {
        "  1. W = 0, R = 0: broken (old cart). The price: 4 copies, write 0.0 ms.",
        "  6. W = 1, R = 2: not tried yet.",
        "  10. Watch that attack",
        f'How kvlab tested "No old cart": {FAULTS}. Result: no attack.',
    } < set(described(view, view))
    assert [chosen(view, line) for line in ("6", "10")] == ["1 2", "watch"]


@pytest.mark.long
def test_a_win_has_one_main_action_and_says_nothing_twice():
    with opened(5) as levels:
        view = win(levels)
    assert (view.main, [offer.id for offer in view.offers]) == ("cure", ["cure", SECOND_LEVEL])
    assert [tool.label for tool in shown_tools(view)] == ["Undo", "Start again", "Skip to Build"]


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("number", [2, 4, 5, 7, 8])
def test_nothing_is_cut_on_the_way_through_a_defense(number):
    with opened(number) as levels:
        view = win(levels)
        while not view.is_finished:
            assert GO_ON not in [offer.id for offer in view.offers]
            untried = [cell.offer.id for cell in cursor.cells_of(view) if cell.mark is None]
            view = after(levels, view.main or untried[len(untried) // 2 - 1])
            check_whole(view, SMALLEST)
            assert view.leads_to != "5b" or view.offers[-1].id == SECOND_LEVEL
        assert view.main == view.offers[0].id == GO_ON
        for size in (SMALLEST, (120, 40)):
            check_whole(after(levels, "defend"), size)


def test_ctrl_c_stops_a_plain_search_and_the_game_goes_on(monkeypatch):
    out, handler = io.StringIO(), signal.getsignal(signal.SIGINT)
    with opened(5) as levels:
        win(levels)
        monkeypatch.setattr(levels, "work", lambda: signal.raise_signal(signal.SIGINT))
        play_plain(levels, io.StringIO("1\nq\n"), out)
    said = " ".join(out.getvalue().split())
    assert "Ctrl-C stops the search. " in said
    assert "You have stopped the search" in said
    assert said.endswith("Your choice: q")
    assert signal.getsignal(signal.SIGINT) is handler
