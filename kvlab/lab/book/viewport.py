"""Viewport: the rows of a page that you see, and the button that is chosen. It knows nothing of Textual."""

from __future__ import annotations

from bisect import bisect_right

from kvlab.lab.book.layout import PageRows, Target
from kvlab.lab.book.links import BookLink, Explain, OpenChapter, ReadFile

MARGIN = 2
"""Rows that stay in sight next to what you have chosen or found."""
ASIDES = (Explain, ReadFile)
"""Links that are only chosen by themselves if nothing else is in sight."""


class Viewport:
    """Your place in one page. Up and down go to the next button in sight, or else they scroll.

    Enter always leads onward: what it has passed isn't chosen again, until you move in another way.
    """

    def __init__(self, block: int = 0, ending: int = 0) -> None:
        """`block` is at the top once the page is laid out. `ending` can get there, however little follows."""
        self.page, self.top, self.height = PageRows(), 0, 1
        self.chosen: Target | None = None
        self.opened: set[BookLink] = set()  # folds and terms
        self.sought = ""
        self._passed: set[BookLink] = set()
        self._found = -1  # the row of the last match
        self._first_block, self._ending = block, ending

    @property
    def block(self) -> int:
        """The block at the top. Unlike a row, it doesn't depend on the width."""
        return bisect_right(self.page.starts, self.top) - 1 if self.page.starts else self._first_block

    @property
    def block_in_use(self) -> int:
        """The block of the chosen button, or else the one at the top."""
        if self.chosen is None or not self.chosen.on_the_way:
            return self.block
        return bisect_right(self.page.starts, self.chosen.first) - 1

    @property
    def top_max(self) -> int:
        ending = self.page.starts[self._ending] if self.page.starts else 0
        return max(ending, len(self.page.rows) - self.height)

    @property
    def _screen(self) -> int:
        """Rows to scroll for the next screen."""
        return max(1, self.height - MARGIN)

    def show(self, page: PageRows, height: int) -> None:
        """Take a new layout of the page, and stay at the same place."""
        block, old = max(0, min(self.block, len(page.starts) - 1)), self.chosen
        into = self.top - self.page.starts[self.block] if self.page.starts else 0
        self.page, self.height, self.chosen = page, max(1, height), None
        start, end = (*page.starts, len(page.rows))[block : block + 2]
        self.go_to(min(start + into, end - 1))
        if old is not None and (same := [target for target in self.in_sight() if target.link == old.link]):
            self.chosen = min(same, key=lambda target: abs(target.first - old.first))

    def in_sight(self) -> list[Target]:
        return [target for target in self.page.targets if self.top <= target.first < self.top + self.height]

    def go_to(self, row: int) -> None:
        """Scroll this row to the top. Keep the choice if it stays in sight."""
        self.top = max(0, min(row, self.top_max))
        if self.chosen not in (targets := self.in_sight()):
            offered = filter(self._offers, targets)
            self.chosen = min(offered, key=lambda target: isinstance(target.link, ASIDES), default=None)

    def _offers(self, target: Target) -> bool:
        """Return whether it may be chosen by itself. A sentence may name a chapter that leads back."""
        named_chapter = isinstance(target.link, OpenChapter) and not target.on_the_way
        return target.link.by_itself and target.link not in self._passed and not named_chapter

    def go_past(self, link: BookLink) -> None:
        """Note that you are done with this link, and choose the next button in sight, if there is one."""
        self._passed.add(link)
        self._choose_a_button()

    def read_on(self) -> bool:
        """Scroll by a screen, and choose its first new button. Returns False at the end of the page."""
        before = self.top
        self.go_to(self.top + self._screen)
        self._choose_a_button()
        return self.top > before

    def _choose_a_button(self) -> None:
        in_sight = self.in_sight()
        buttons = {target.link for target in in_sight if target.on_the_way}
        self._passed |= {target.link for target in in_sight} - buttons
        self.chosen = None
        self.go_to(self.top)

    def go_to_block(self, block: int) -> None:
        self.chosen = None
        self._passed.clear()
        self.go_to(self.page.starts[block])

    def begin_at(self, block: int) -> None:
        """Scroll this block to the top. Enter then presses the first button in sight, or reads on."""
        self.go_to_block(block)
        self._choose_a_button()

    def scroll(self, rows: int) -> None:
        self._passed.clear()
        self.go_to(self.top + rows)

    def turn(self, pages: int) -> None:
        """Scroll by screens. Where the page ends, choose its first or last target instead."""
        before = self.top
        self.scroll(pages * self._screen)
        if self.top == before and (targets := self.in_sight()):
            self.chosen = targets[-1 if pages > 0 else 0]

    def step(self, by: int) -> None:
        """Choose the next target in this direction if it's in sight, or else scroll by a row."""
        targets = self.in_sight()
        if self.chosen is None and targets:
            self.choose(targets[0 if by > 0 else -1])
        elif self.chosen is not None and 0 <= (at := targets.index(self.chosen) + by) < len(targets):
            self.choose(targets[at])
        else:
            self.scroll(by)

    def choose(self, target: Target, below: int = MARGIN) -> None:
        """Choose this target, and scroll until you see it with so many rows below."""
        self.chosen = target
        self.go_to(min(max(self.top, target.last + below + 1 - self.height), target.first - MARGIN))

    def bring_into_sight(self, link: BookLink) -> None:
        """Scroll down until you see this link, but don't choose it."""
        last = max(target.last for target in self.page.targets if target.link == link)
        self.go_to(max(self.top, last + MARGIN + 1 - self.height))
        self._choose_a_button()

    def choose_link(self, link: BookLink) -> None:
        if target := next((target for target in self.page.targets if target.link == link), None):
            self.choose(target, below=2 * MARGIN)

    def target_at(self, x: int, y: int) -> Target | None:
        """Return what a click at this place would choose."""
        row = self.top + y
        if not (0 <= y < self.height and row < len(self.page.rows)):
            return None
        there = [link for start, end, link in self.page.links[row] if start <= x < end]
        return next(
            (one for one in self.page.targets if one.first <= row <= one.last and one.link in there), None
        )

    def find(self, by: int = 1) -> str:
        """Go to the next match of `sought`, or with -1 to the one before. Returns which one it is."""
        rows, sought = [row.plain.lower().strip(" │┃") for row in self.page.rows], self.sought.lower()
        joined = map(" ".join, zip(rows, [*rows[1:], ""], strict=True))  # words may go on in the next row
        found = [y for y, text in enumerate(joined) if 0 <= text.find(sought) < len(rows[y])]
        if not found:
            return f"This page has no {self.sought!r}."
        in_sight = self._found in found and 0 <= self._found - self.top < self.height
        here = self._found if in_sight else self.top - by
        self._found = next((y for y in found[::by] if (y - here) * by > 0), found[::by][0])
        self.go_to(self._found - self.height // 3)
        self.chosen = next((target for target in self.in_sight() if target.last >= self._found), self.chosen)
        number = found.index(self._found) + 1
        return f"{self.sought}: {number} of {len(found)}. n: next, N: previous, Esc: done"
