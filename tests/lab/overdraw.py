"""Notice when anything is drawn over text, on any canvas.

Text is what one call of `put` writes, if that has a letter, a digit or large letters. It includes the signs
and the spaces between its words, but not the lines of a frame. Text may cover cables, frames and arcs.
"""

import re
from contextlib import contextmanager
from functools import cache
from unittest.mock import patch

from kvlab.lab.drawing.canvas import Canvas

LETTER = re.compile(r"[^\W_]|[▘▝▖▞▛▗▚▜▙▟]|█[▀▄]|[▀▄]█")
BETWEEN_LINES = re.compile(r"[^─-╿ ](?: ?[^─-╿ ])*")


@cache
def _text_cells(text):
    """Return the offsets of the cells that nothing may cover."""
    if not LETTER.search(text):
        return ()
    return tuple(at for found in BETWEEN_LINES.finditer(text) for at in range(*found.span()))


def fail(canvas, what):
    raise AssertionError("\n".join([what, *canvas.text()]))


@contextmanager
def no_overdraw(report=fail):
    """Report each drawing that changes a cell of an earlier text."""
    init, put, paste = Canvas.__init__, Canvas.put, Canvas.paste

    def with_texts(canvas, size, theme):
        init(canvas, size, theme)
        canvas.texts = [{} for _ in canvas.chars]  # for each row, by column. All parts share them

    def compare(canvas, row, columns, drawn):
        texts = canvas.texts[row]
        for column in texts.keys() & columns:
            char, text = texts[column]
            if canvas.chars[row][column] != char:
                report(canvas, f"{drawn!r} covers {text!r} in row {row}")
                return

    def checked_put(canvas, x, y, text, *colors, **how):
        end = put(canvas, x, y, text, *colors, **how)
        if 0 <= y < canvas.height:
            left, top = canvas.origin
            if texts := canvas.texts[top + y]:
                compare(canvas, top + y, range(left + max(0, x), left + min(end, canvas.width)), text)
            for at in _text_cells(text):
                if 0 <= x + at < canvas.width:
                    texts[left + x + at] = canvas.chars[top + y][left + x + at], text
        return end

    def checked_paste(canvas, other):
        paste(canvas, other)
        for row, chars in enumerate(canvas.chars):
            compare(canvas, row, range(len(chars)), "a pasted picture")

    with patch.multiple(Canvas, __init__=with_texts, put=checked_put, paste=checked_paste):
        yield
