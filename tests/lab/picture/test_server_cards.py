"""What stands on a server's card can be read, and can't be taken for something else."""

import re

import pytest

from kvlab.lab.drawing import large_font
from kvlab.lab.picture.scene import scene_of
from tests.lab.filming import filmed, painted
from tests.lab.game.layout import draw, is_large
from tests.lab.game.playing import solved_views

pytestmark = pytest.mark.long


def signs_alone(scene, size):
    """Return the crosses and question marks that have a row of a living server's card to themselves."""
    return re.findall(r"│ *([✗?]) *(?=│)", "\n".join(painted(scene, size).text()))


def test_a_narrow_card_has_no_sign_for_what_its_server_believes_of_others():
    def look(scene):
        beliefs.update(how for server in scene.servers for _, how in server.doubts)
        assert signs_alone(scene, (80, 19)) == []

    beliefs = set()
    lines = "put cart:42 milk", "kill n11", "kill n12", "wait 4s"
    film, _ = filmed(7, *lines, each_frame=look, nodes=12, gossip_ms=400)
    assert beliefs == {"suspect", "failed"}
    assert "dead”" in "".join(painted(scene_of(film)).text())


def test_a_narrow_card_has_no_cross_for_an_erased_entry():
    def look(scene):
        erased.update(scene.erased)
        assert signs_alone(scene, (64, 30)) == []

    erased = set()
    lines = "elect n1", "partition n1 | others", "put cart:42 butter via n1", "wait 2s", "heal", "wait 1s"
    filmed(10, *lines, each_frame=look, nodes=7)
    assert "n1" in erased


@pytest.mark.parametrize("size", [(80, 24), (100, 28), (120, 40)])
def test_a_table_of_a_case_has_small_letters(size):
    drawn = draw(solved_views("moving-day")[0], size)
    assert not is_large("n1:mine", drawn)
    assert "arcs: n1:mine" in "".join(drawn.canvas.text())


@pytest.mark.parametrize(
    ("value", "large"),
    [
        ("milk", True),
        ("$100", True),
        ("1.20", True),
        ("bread,butter", True),
        ("a=1", False),
        ("i" * 13, False),
    ],
)
def test_only_a_short_value_has_large_letters(value, large):
    film, _ = filmed(1, f'put cart:42 "{value}"')
    screen = "\n".join(painted(scene_of(film), (120, 30), large=True).text())
    assert all(row in screen for row in large_font.large(value, 44)) == large


def test_the_narrowest_card_has_its_whole_number():
    film, _ = filmed(5, "put cart:42 milk", nodes=12)
    head = next(row for row in painted(scene_of(film), (64, 19)).text() if "● up" in row)
    assert re.findall(r"\d+", head) == [str(number) for number in range(1, 13)]
