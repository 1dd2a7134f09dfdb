"""Labels: what they say if there is little room, and where they stand. See also tests/lab/test_tours.py."""

import pytest

from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.picture.shapes import Box, Labels, in_a_row


@pytest.mark.parametrize(
    ("values", "width", "shown"),
    [
        ([b"milk,bread", b"milk,eggs"], 28, " milk  bread  |  milk  eggs "),
        ([b"milk,bread", b"milk,eggs"], 22, "milk,bread | milk,eggs"),
        ([b"milk,bread", b"milk,eggs"], 20, "milk,bread|milk,eggs"),
        ([b"milk,bread", b"milk,eggs"], 19, " 2 values "),
        ([b"milk,bread,eggs"], 14, "3 items"),
        ([b"a long sentence"], 7, "a long…"),
    ],
)
def test_a_cart_without_room_is_counted_and_not_cut(values, width, shown):
    assert "".join(span.text for span in in_a_row(values, width)) == shown


def test_a_label_takes_the_first_place_that_is_free():
    canvas = Canvas((10, 2), Theme())
    labels = Labels(canvas, [Box(3, 0, 2, 1)])
    labels.write([(2, 0, [Span("aa")]), (4, 0, [Span("aa")]), (1, 0, [Span("aa")]), (5, 0, [Span("aa")])])
    labels.write([(0, 0, [Span("bb")]), (5, 0, [Span("bb")])])
    labels.write([(6, 0, [Span("no room")])])
    labels.write([(9, 1, [Span("cc")])])
    labels.write([(-1, 1, [Span("ddddd")])])
    assert canvas.text() == [" aa  bb", "ddddd   cc"]
