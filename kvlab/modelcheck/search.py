"""Search: try the moves of a game, the shortest games first.

A simulated cluster can't go back, so the way to an earlier position costs a new cluster and all its moves.
One more move costs little. So the search plays each game that it has begun to its end, and notes the moves
that it has passed by. Then it goes on with the one that is nearest to the start.

It never looks at a clock. The caller counts the work, so each machine gets the same answer.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Hashable, Sequence
from typing import Generic, Protocol, TypeVar

Move = TypeVar("Move")


class Table(Protocol[Move]):
    """One game at a time. The same moves must always lead to the same position."""

    def start(self) -> None:
        """Leave the present game, and begin a new one."""

    def make(self, move: Move) -> None:
        """Make a move that `moves` has offered in this position, maybe in an earlier game."""

    def is_won(self) -> bool:
        """Return whether the promise is broken. If the game is over, this may use up its cluster."""

    def moves(self) -> Sequence[Move]:
        """Return the moves that are possible now, the most promising first. A game that is over has none."""

    def key(self) -> Hashable:
        """Return what is equal for two positions only if each move has the same effect in both."""


class Search(Generic[Move]):
    """Call `try_one` until it `is_done`, or until you have no more work to give."""

    def __init__(
        self,
        table: Table[Move],
        moves_max: int,
        *,
        merges: bool = True,
        rank: Callable[[Sequence[Move]], int] = len,
    ) -> None:
        """No game has more than `moves_max` moves. Without `merges`, equal positions are tried again.

        Games of a low `rank` come first. That only changes how soon it finds the shortest win.
        """
        self.shortest: tuple[Move, ...] | None = None
        """The shortest win so far."""
        self.tried = 0
        """Positions."""
        self._table, self._moves_max, self._merges, self._rank = table, moves_max, merges, rank
        self._seen: set[Hashable] = set()
        self._next: tuple[Move, ...] | None = None  # the game on the table, with one more move
        self._passed_by: list[tuple[int, int, tuple[Move, ...]]] = [(0, 0, ())]  # rank, number, game
        self._noted = 0  # games

    @property
    def is_done(self) -> bool:
        """Return whether no game is left that could be a shorter win."""
        return self._next is None and not self._passed_by

    def try_one(self) -> None:
        """Go to one more position."""
        game = self._go_on()
        self.tried += 1
        if self._table.is_won():
            self.shortest = game
            self._passed_by = sorted(entry for entry in self._passed_by if len(entry[2]) < len(game))
        elif (
            self._is_worth_trying(len(game) + 1)
            and (moves := self._table.moves())
            and self._is_new(len(game))
        ):
            self._note(game, moves)

    def _go_on(self) -> tuple[Move, ...]:
        """Put the next game on the table, and return it."""
        game, self._next = self._next, None
        if game is not None:
            self._table.make(game[-1])
            return game
        _, _, game = heapq.heappop(self._passed_by)
        self._table.start()
        for move in game:
            self._table.make(move)
        return game

    def _is_worth_trying(self, length: int) -> bool:
        return length <= self._moves_max if self.shortest is None else length < len(self.shortest)

    def _is_new(self, length: int) -> bool:
        """A shorter way to a known position is new, because a win behind it is shorter too."""
        if not self._merges:
            return True
        key = length, self._table.key()
        is_new = key not in self._seen
        self._seen.add(key)
        return is_new

    def _note(self, game: tuple[Move, ...], moves: Sequence[Move]) -> None:
        self._next = (*game, moves[0])
        for move in moves[1:]:
            self._noted += 1
            longer = (*game, move)
            heapq.heappush(self._passed_by, (self._rank(longer), self._noted, longer))
