"""Customers who share one cart, and a model of its siblings that says what each read must find."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

from kvlab.course.mydb.harness import EMPTY, Run

NAMES = ("ann", "ben", "cleo", "dan", "eva", "finn")
VALUES = ("milk", "bread", "eggs", EMPTY)
"""So few that two siblings are often equal."""
READS_FIRST = 0.3
"""The chance that a customer reads before a write. That write replaces all siblings, so it's low."""


class Customers:
    """Each write is done before the next request begins. So a read has only one right answer."""

    def __init__(self, run: Run) -> None:
        self._run = run
        self._siblings: list[tuple[str, set[str]]] = []
        """Each value, with the customers who have read or written it."""

    def put(self, name: str, value: str, via: str) -> None:
        self._run.put(value, via, by=name)
        self._siblings = [(old, seen_by) for old, seen_by in self._siblings if name not in seen_by]
        self._siblings.append((value, {name}))

    def get(self, name: str | None, via: str) -> None:
        self._run.expect_read(via, *(value for value, _ in self._siblings), by=name)
        for _, seen_by in self._siblings:
            seen_by.add(name or "")

    def shop(self, chance: Random, names: Sequence[str], via: str) -> None:
        """One of these customers writes, and may have opened the cart first."""
        name = chance.choice(names)
        if chance.random() < READS_FIRST:
            self.get(name, via)
        self.put(name, chance.choice(VALUES), via)
