"""BookPage: something to read in the book. It says what it's made of, and what its own keys do."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from kvlab.lab.book.blocks import Block
from kvlab.lab.book.viewport import Viewport


class BookPage:
    """A page that never changes, or the base of one that does."""

    lesson = ""
    """Its name, if it's a lesson that belongs to no chapter."""

    def __init__(self, title: str = "", blocks: Sequence[Block] = ()) -> None:
        self.title, self.fixed = title, blocks
        self.viewport = Viewport()
        self.keys: dict[str, tuple[str, Callable[[], object]]] = {}  # each with its word in the footer

    def blocks(self) -> Iterable[Block]:
        """Return the page as it is now."""
        return self.fixed

    def where(self) -> str:
        """Say where you are, for the header."""
        return self.title

    def poll(self) -> None:
        """Look whether a file was saved. The book calls this often, from the first time you see the page."""

    def close(self) -> None:
        """End the processes of this page."""
