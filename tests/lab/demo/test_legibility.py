"""In a demo at 100x28, the class can read what a step is about from the last row."""

import re
from functools import cache
from itertools import zip_longest

import pytest

from kvlab.lab import diagrams
from kvlab.lab.demo.screen import compose
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import printable
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.picture.scene import scene_of
from tests.lab.demo.texts import is_written, narrations
from tests.lab.filming import filmed
from tests.lab.headless_lab import demo_steps
from tests.lab.sample_events import births, view

PICTURE = (100, 16)
"""The least room that a demo gives its picture in a window that is 100 columns wide."""


def drawn(scene, size=PICTURE, theme=None):
    canvas = Canvas(size, theme or Theme())
    diagrams.draw(canvas, scene, large=True)
    return [row.ljust(size[0]) for row in canvas.text()]


def places_of(text, rows):
    """Return the column and the row of each place that has this text in large letters, wide or narrow."""
    wide = large_font.large(text, 100)
    found = set()
    for shape in (wide, large_font.large(text, len(wide[0]) - 1)):
        padded = [f" {row} " for row in rows]
        for y in range(len(rows) - large_font.ROWS + 1):
            for x in range(len(rows[0])):
                here = (
                    [row[x + 1 : x + 1 + len(shape[0])] for row in padded[y : y + large_font.ROWS]]
                    if shape
                    else []
                )
                if shape and here == list(shape):
                    found.add((x, y))
    return sorted(found)


@cache
def ends_of(stage):
    return list(demo_steps(stage))


def end_of(stage, words):
    [scene] = [scene for said, scene in ends_of(stage) if words in said]
    return scene


@pytest.mark.parametrize("pair", ["yg", "vu", "VU"])
def test_letters_that_are_easily_confused_differ_in_many_pixels(pair):
    a, b = (large_font.LETTERS[letter] for letter in pair)
    rows = (zip_longest(one, other, fillvalue=".") for one, other in zip(a, b, strict=True))
    assert sum(one != other for row in rows for one, other in row) >= 6


@pytest.mark.long
@pytest.mark.parametrize("stage", [1, 2, 5, 8])
def test_each_copy_is_large_whatever_else_its_card_says(stage):
    for said, scene in ends_of(stage):
        values = [printable(value) for server in scene.servers for value in server.values]
        values += [printable(hint.values[0]) for server in scene.servers for hint in server.hints]
        for value in set(values):
            assert len(places_of(value, drawn(scene))) == values.count(value), (said, value)


@pytest.mark.long
@pytest.mark.parametrize(
    ("stage", "words", "large", "small"),
    [
        (1, "time to live", "expired", ["login:ann"]),
        (1, "restart the server", "nothing", ["cart:42"]),
        (2, "Before any server notices", "40", ["old copy", "takes no writes"]),
        (5, "You restart", "empty", []),
        (5, "last writer wins", "butter", ["ignored eggs", r"n2 +00:00:\d\d", "This write's time"]),
        (6, "How long does he wait this time", "500 ms", ["Ben waited", "an error"]),
        (8, "Two of the three die", "dead", ["on disk: milk"]),
        (8, "One replica dies again", "eggs", [r"on disk: .*\n.*╎ +butter"]),
        (8, "two servers stand in", "bread", ["hint for n2", "hint for n4"]),
        (8, "loses its disk", "butter", ["old copy"]),
    ],
)
def test_what_a_step_is_about_is_large_and_keeps_its_words(stage, words, large, small):
    rows = drawn(end_of(stage, words))
    assert places_of(large, rows), "\n".join(rows)
    assert [text for text in small if not re.search(text, "\n".join(rows))] == []


@pytest.mark.long
@pytest.mark.parametrize("stage", [5, 6])
def test_a_write_without_an_ok_is_told_so_and_is_no_winner(stage):
    ends = [(said, scene) for said, scene in ends_of(stage)[:-1] if scene.op and scene.op.kind == "put"]
    [(said, scene)] = [(said, scene) for said, scene in ends if scene.op.outcome != "ok"]
    assert "ok" in said.split("?")[0]
    assert not re.search("dominates|stays", "\n".join(drawn(scene)))


def counts_in(rows):
    """Read the large clocks: for each row of them, its name, its counts and its signs, from left to right."""
    names = [(y, name) for name in ("n2", "n3", "n4") for x, y in places_of(name, rows)]
    marks = sorted((x, y, mark) for mark in "0123456789<>=≠+" for x, y in places_of(mark, rows))
    wide = [
        (x, y, mark) for x, y, mark in marks if rows[y + 1][x : x + 3] == large_font.large(mark, 9)[1][:3]
    ]
    return [" ".join([name, *[mark for _, at, mark in wide if at == y][1:]]) for y, name in sorted(names)]


@pytest.mark.long
@pytest.mark.parametrize(
    ("words", "values", "counts", "verdict"),
    [
        ("neither dominates", ["milk", "bread"], ["n3 1 > 0", "n4 0 < 1"], "neither dominates"),
        ("dominates both", ["milk,bread"], ["n3 1 < 2 > 0", "n4 0 < 1 = 1"], "dominates both"),
        ("slow clock", ["eggs"], ["n3 2 = 2", "n4 1 < 2"], "n4's clock is wrong"),
        ("Which write is lost", ["milk", "bread"], ["n3 3 > 2", "n4 2 < 3"], "neither dominates"),
    ],
)
def test_demo_6_shows_its_clocks_large(words, values, counts, verdict):
    rows = drawn(end_of(6, words))
    assert counts_in(rows) == counts
    assert all(places_of(value, rows) for value in values)
    assert verdict in "\n".join(rows)


@pytest.mark.long
def test_a_card_never_shows_only_a_part_of_a_clock():
    turns = [f"{line} via n{n}" for n in (2, 3, 4) for line in ("get cart:42", "put cart:42 bread")]
    rows = drawn(scene_of(filmed(6, *turns, nodes=4)[0]))
    assert len(places_of("bread", rows)) == 3
    assert not re.search(r"n\d:\d", "\n".join(rows))


def test_the_text_stands_in_ordinary_letters_above_the_large_clocks():
    seen = view(births(), stage=6, tab="cluster", narration=narrations(6)[0])
    rows = compose(seen, (100, 28), Theme(), clocks_after("put cart:42 milk")).text()
    assert is_written(seen.narration.texts[0], rows)
    assert places_of("milk", [row.ljust(100) for row in rows[8:]])


def clocks_after(*lines, stage=6):
    return scene_of(filmed(stage, *lines, "show clocks")[0])


@pytest.mark.long
def test_the_large_clocks_show_a_gap_and_what_you_have_just_done():
    lines = "put cart:42 milk via n3", "get cart:42 as ben", "put cart:42 bread via n3"
    rows = drawn(clocks_after(*lines, "kill n1", "cut from n5 to n2", "put cart:42 eggs via n3 as ben"))
    assert counts_in(rows) == ["n3 2 ≠ 1 + 3"]
    assert re.search(r"Ben wrote +eggs +✓ saved .* n1 dead, n5→n2 cut one way", rows[0])


@pytest.mark.long
def test_with_three_rows_of_counts_the_values_are_small_and_in_less_room_everything_is():
    scene = clocks_after(
        *(f"put cart:42 {cart} via n{n} as c{n}" for n, cart in enumerate("xyz", 2)), stage=7
    )
    rows = drawn(scene)
    assert counts_in(rows) == ["n2 1 > 0 = 0", "n3 0 < 1 > 0", "n4 0 = 0 < 1"]
    assert re.search("x +y +z", "\n".join(rows))
    for small in (drawn(scene, (60, 15)), drawn(scene, theme=Theme(ascii=True))):
        assert re.search("n2 +1 +> +0 += +0", "\n".join(small))
        assert "none dominates" in "\n".join(small)


def test_the_clocks_say_when_there_are_none():
    assert "No server has a version of" in "\n".join(drawn(clocks_after()))


@pytest.mark.long
@pytest.mark.parametrize(
    ("words", "rule", "mark"),
    [("in both rows", "2 + 2 > 3", "✓ read"), ("can miss a write", "1 + 1 < 3", "✗ old value")],
)
def test_demo_5_shows_its_sum_large(words, rule, mark):
    rows = drawn(end_of(5, words))
    assert places_of(rule, rows)
    assert re.search(f"Write, W.*✓ saved.*Read, R.*{mark}", "".join(rows))
