"""The board in a terminal: what you can click, a cut cable and a wrong clock."""

import pytest

from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.server_layout import in_lines
from tests.game.levels_with_other_faults import CUT, SKEW, faulty_view, view_after
from tests.lab.game.layout import clickable, draw


@pytest.mark.parametrize("theme", [Theme(), Theme(color=False, ascii=True)])
@pytest.mark.parametrize(
    ("name", "offer", "label", "times"),
    [("3", "add n8", "[+n8]", 1), ("3", "kill n2", "[n2]", 2), ("4", "kill n6", "[n6 z3]", 2),
     ("7b", "slow n3 5s", "[n3]", 2), ("10", "menu n2", "click: wipe or elect", 1)],
)  # fmt: skip
def test_cards_and_tokens_with_a_move_say_so_and_take_the_click(name, offer, label, times, theme):
    assert clickable(draw(view_after(name), theme=theme), offer).count(label) == times


@pytest.mark.parametrize("name", ["2", "4", "5", "8"])
def test_a_cut_cable_leads_to_its_server_and_a_wrong_clock_is_on_its_card(name):
    drawn = draw(faulty_view(name, CUT, SKEW))
    rows = drawn.canvas.text()
    [(y, x)] = [(y, row.index("✗ cut")) for y, row in enumerate(rows) if "✗ cut" in row]
    assert rows[y - 1][x] == "┬"
    assert "n3" in rows[y + 1][x - 13 : x]
    assert drawn.offer_at(x, y) == "heal"
    assert "\n".join(rows).count("clock -1 s") == 1


def test_a_list_of_servers_shows_the_cut_cable_too():
    lines = in_lines(faulty_view("2", CUT).picture.servers, Room(80, 3, Theme(), {}, ""))
    assert [line[0].text + line[1].text for line in lines] == ["├───n1", "├───[n2]", "├ ✗ n3"]
