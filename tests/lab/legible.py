"""A reader who paints the frames that it watches: no label may cover another, and no word be cut short."""

import re

from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.picture import paint
from kvlab.lab.picture.scene import scene_of
from tests.lab.filming import SMALL
from tests.lab.headless_lab import DEMO, Reader

CUT_SHORT = re.compile(r"[a-z,]…|\b(mil|mi|brea|bre|br|egg|eg|butte|butt|bu)\b")


class Strict(Canvas):
    """A canvas that refuses to draw over a letter or a digit."""

    def put(self, x, y, text, *colors, **how):
        before = "".join(self.chars[y]) if 0 <= y < self.height else ""
        end = super().put(x, y, text, *colors, **how)
        if before and not hasattr(self, "inside"):
            covered = before[max(0, x) : max(0, end)]
            assert not re.search("[A-Za-z0-9]", covered), f"{text!r} covers {covered!r} in {before!r}"
        return end

    def part(self, *where):
        part = super().part(*where)
        part.inside = True  # of a client's frame, where x and y begin again
        return part


class Proofreader(Reader):
    """Look at every other frame, and at the last one of each step, in a terminal of 80x24."""

    size, frames = SMALL, 0

    def look(self, text):
        super().look(text)
        self.frames += 1
        if self.frames % 2 == 0 or not self.film.busy:
            canvas = Strict(self.size, Theme())
            paint.draw(canvas, scene_of(self.film), large=self.size == DEMO)
            assert not CUT_SHORT.search(shown := "\n".join(canvas.text())), shown


class DemoProofreader(Proofreader):
    size = DEMO
