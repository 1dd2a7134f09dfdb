"""Large letters for short values, four rows high: the class can read them from the last row.

They are drawn with half-blocks, or at half the width with quarter-blocks if the room is tight. Don't use them
for a sentence: that is easier to read in ordinary letters.
"""

from __future__ import annotations

import re
from functools import lru_cache

ROWS = 4
"""Rows of a line of large letters."""

VALUE_MAX = 12
"""Characters of the longest value in large letters."""
SIMPLE_VALUE = re.compile(r"[-$]?\w+([ ,.+]\$?\w+)?|\?")
"""One or two words or numbers, such as `milk,bread` or `$40`. `?` is a value that we don't know."""

DRAWN = """
a    b    c    d    e    f   g    h    i  j   k    l  m      n    o
...  #..  ...  ..#  ...  ##  ...  #..  .  ..  #..  #  .....  ...  ...
...  #..  ...  ..#  ...  #.  ...  #..  #  .#  #..  #  .....  ...  ...
###  ###  ###  ###  ###  ##  ###  ###  .  ..  #.#  #  #####  ###  ###
..#  #.#  #..  #.#  #.#  #.  #.#  #.#  #  .#  #.#  #  #.#.#  #.#  #.#
###  #.#  #..  #.#  ###  #.  #.#  #.#  #  .#  ##.  #  #.#.#  #.#  #.#
#.#  #.#  #..  #.#  #..  #.  ###  #.#  #  .#  #.#  #  #.#.#  #.#  #.#
###  ###  ###  ###  ###  #.  ..#  #.#  #  .#  #.#  #  #.#.#  #.#  ###
...  ...  ...  ...  ...  ..  ###  ...  .  ##  ...  .  .....  ...  ...

p    q    r   s    t   u    v      w      x    y    z    +    -    .  :
...  ...  ..  ...  #.  ...  .....  .....  ...  ...  ...  ...  ...  .  .
...  ...  ..  ...  #.  ...  .....  .....  ...  ...  ...  ...  ...  .  .
###  ###  ##  ###  ##  #.#  #...#  #.#.#  #.#  #.#  ###  .#.  ...  .  #
#.#  #.#  #.  #..  #.  #.#  #...#  #.#.#  #.#  #.#  ..#  .#.  ...  .  .
#.#  #.#  #.  ###  #.  #.#  .#.#.  #.#.#  .#.  #.#  ###  ###  ###  .  .
###  ###  #.  ..#  #.  #.#  .#.#.  #.#.#  #.#  .#.  #..  .#.  ...  .  #
#..  ..#  #.  ###  ##  ###  ..#..  #####  #.#  .#.  ###  .#.  ...  #  .
#..  ..#  ..  ...  ..  ...  .....  .....  ...  #..  ...  ...  ...  .  .

0    1    2    3    4    5    6    7    8    9    $    '  _    ,   /
###  ##.  ###  ###  #.#  ###  ###  ###  ###  ###  .#.  #  ...  ..  ..#
#.#  .#.  ..#  ..#  #.#  #..  #..  ..#  #.#  #.#  ###  #  ...  ..  ..#
#.#  .#.  ..#  ..#  #.#  #..  #..  ..#  #.#  #.#  #..  .  ...  ..  .#.
#.#  .#.  ###  ###  ###  ###  ###  ..#  ###  ###  ###  .  ...  ..  .#.
#.#  .#.  #..  ..#  ..#  ..#  #.#  ..#  #.#  ..#  ..#  .  ...  ..  .#.
#.#  .#.  #..  ..#  ..#  ..#  #.#  ..#  #.#  ..#  ###  .  ...  ..  #..
###  ###  ###  ###  ..#  ###  ###  ..#  ###  ###  .#.  .  ###  .#  #..
...  ...  ...  ...  ...  ...  ...  ...  ...  ...  ...  .  ...  #.  ...

A    B    C    D    E    F    G    H    I    J    K    L    M
.#.  ###  ###  ##.  ###  ###  ###  #.#  ###  ..#  #.#  #..  #...#
#.#  #.#  #..  #.#  #..  #..  #..  #.#  .#.  ..#  #.#  #..  ##.##
#.#  #.#  #..  #.#  #..  #..  #..  #.#  .#.  ..#  #.#  #..  #.#.#
###  ##.  #..  #.#  ###  ###  #.#  ###  .#.  ..#  ##.  #..  #.#.#
#.#  #.#  #..  #.#  #..  #..  #.#  #.#  .#.  ..#  #.#  #..  #...#
#.#  #.#  #..  #.#  #..  #..  #.#  #.#  .#.  #.#  #.#  #..  #...#
#.#  ###  ###  ##.  ###  #..  ###  #.#  ###  ###  #.#  ###  #...#
...  ...  ...  ...  ...  ...  ...  ...  ...  ...  ...  ...  .....

N     O    P    Q    R    S    T    U    V      W      X    Y    Z
#..#  ###  ###  ###  ###  ###  ###  #.#  #...#  #...#  #.#  #.#  ###
##.#  #.#  #.#  #.#  #.#  #..  .#.  #.#  #...#  #...#  #.#  #.#  ..#
##.#  #.#  #.#  #.#  #.#  #..  .#.  #.#  #...#  #...#  #.#  #.#  ..#
#.##  #.#  ###  #.#  ##.  ###  .#.  #.#  .#.#.  #.#.#  .#.  ###  .#.
#.##  #.#  #..  #.#  #.#  ..#  .#.  #.#  .#.#.  #.#.#  #.#  .#.  #..
#..#  #.#  #..  ###  #.#  ..#  .#.  #.#  .#.#.  ##.##  #.#  .#.  #..
#..#  ###  #..  ..#  #.#  ###  .#.  ###  ..#..  #...#  #.#  .#.  ###
....  ...  ...  ...  ...  ...  ...  ...  .....  .....  ...  ...  ...

?    !  %    =    (   )   "    →
###  #  #.#  ...  .#  #.  #.#  .....
..#  #  ..#  ...  #.  .#  #.#  .....
..#  #  .#.  ###  #.  .#  ...  ..#..
.##  #  .#.  ...  #.  .#  ...  ...#.
.#.  #  .#.  ###  #.  .#  ...  #####
...  .  #..  ...  #.  .#  ...  ...#.
.#.  #  #.#  ...  .#  #.  ...  ..#..
...  .  ...  ...  ..  ..  ...  .....

<    >    ≠
...  ...  ...#.
..#  #..  ...#.
.#.  .#.  #####
#..  ..#  ..#..
.#.  .#.  #####
..#  #..  .#...
...  ...  .#...
...  ...  .....
"""
"""Each letter as its pixels."""


def _letters() -> dict[str, tuple[str, ...]]:
    found = {" ": ("..",) * 2 * ROWS}
    for block in DRAWN.strip().split("\n\n"):
        names, *rows = (line.split() for line in block.splitlines())
        found |= dict(zip(names, zip(*rows, strict=True), strict=True))
    return found


LETTERS = _letters()
HALVES = " ▀▄█"
QUARTERS = " ▘▝▀▖▌▞▛▗▚▐▜▄▙▟█"


@lru_cache(maxsize=256)
def large(text: str, width: int) -> tuple[str, ...]:
    """Return the text as rows of large letters, or () if it's too long, or has a character we can't draw."""
    if not _fits(text, width):
        return ()
    pixels = _pixels(text)
    return _packed(pixels, 1, HALVES) if len(pixels[0]) <= width else _narrow(pixels)


def is_short(value: str) -> bool:
    """Return whether you can read this value at a glance. In large letters, `n1:mine` is only a pattern."""
    return len(value) <= VALUE_MAX and SIMPLE_VALUE.fullmatch(value) is not None


def large_value(value: str, width: int) -> tuple[str, ...]:
    """Like `large`, for what a server stores: () unless it's short."""
    return large(value, width) if is_short(value) else ()


def at_size(text: str, *, wide: bool) -> tuple[str, ...]:
    """Return the text in wide or in narrow letters, or () if we can't draw a character."""
    pixels = _pixels(text)
    if not pixels:
        return ()
    return _packed(pixels, 1, HALVES) if wide else _narrow(pixels)


def _fits(text: str, width: int) -> bool:
    """Return whether we can draw the text in this width, at least in narrow letters."""
    pixels = _pixels(text)
    return bool(pixels) and len(pixels[0]) <= 2 * width


def _pixels(text: str) -> list[str]:
    """Return the rows of pixels, or [] if there's nothing to draw, or a character that we can't draw."""
    if not text or not LETTERS.keys() >= set(text):
        return []
    return [".".join(LETTERS[char][y] for char in text) for y in range(2 * ROWS)]


def _narrow(pixels: list[str]) -> tuple[str, ...]:
    """Draw the pixels at half the width, with two columns in each character."""
    return _packed([f"{row}." for row in pixels], 2, QUARTERS)


def _packed(pixels: list[str], columns: int, blocks: str) -> tuple[str, ...]:
    """Join each two rows of pixels, and this many columns, into one character."""
    rows = []
    for upper, lower in zip(pixels[::2], pixels[1::2], strict=True):
        cells = zip(*(row[x::columns] for row in (upper, lower) for x in range(columns)), strict=False)
        rows.append(
            "".join(blocks[sum(1 << i for i, dot in enumerate(cell) if dot == "#")] for cell in cells)
        )
    return tuple(rows)
