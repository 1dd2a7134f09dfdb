"""Opponent: kvlab plays a level, by the rules of game.py, but without a picture and without a word."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Sequence
from contextlib import closing

from kvlab.course.breaking import Became
from kvlab.game.board import Board
from kvlab.game.game import MOVES_MAX
from kvlab.game.level import Level
from kvlab.game.moves import Move, moves_on
from kvlab.opponent.sameness import key_of
from kvlab.opponent.search import Search
from kvlab.script.commands import Deliver


class LevelTable:
    """The `Table` of a level. Close it when you're done."""

    def __init__(self, level: Level) -> None:
        self._level = level
        self._board: Board | None = None
        self._made: list[Move] = []
        self._setup = 0  # events
        self._is_proven = False

    @property
    def board(self) -> Board:
        assert self._board is not None
        return self._board

    def close(self) -> None:
        if self._board is not None:
            self._board.close()
            self._board = None

    def start(self) -> None:
        self.close()
        self._board, self._made, self._is_proven = Board(self._level), [], False
        self._setup = len(self._board.attempt.events)

    def make(self, move: Move) -> None:
        board = self.board
        board.run(move.lines)
        board.wait_for_answers()
        self._made.append(move)
        self._is_proven = board.proof_so_far() is not None
        while not self._is_proven and (leftovers := board.leftovers()):
            board.run([board.line_for(Deliver, leftovers[0])])

    def is_won(self) -> bool:
        if self._is_proven:
            return True
        if self.moves():
            return False
        is_broken = self.board.finish().became is Became.BROKEN
        self.close()
        return is_broken

    def moves(self) -> Sequence[Move]:
        if self._board is None or self._board.is_decided() or len(self._made) == MOVES_MAX:
            return []
        return sorted(moves_on(self._board, self._made), key=self._is_hopeless)

    def _is_hopeless(self, move: Move) -> bool:
        """Return whether it looks below two equal hashes. A tree has hundreds of such ways down."""
        if move.kind != "look":
            return False
        branches = self.board.forest().rows(may_look=True)[-1]
        return any(branch.offer == move.line and len(set(branch.hashes)) == 1 for branch in branches)

    def key(self) -> Hashable:
        """Add what no node notices: a look, whether its disk was wiped, and which moves are left."""
        used = Counter(move.kind for move in self._made)
        without_messages = [move for move in self._made if move.message is None]
        lines = [move.line for move in sorted(without_messages, key=lambda move: move.about)]
        cluster = key_of(self.board.attempt.world, self.board.attempt.events[self._setup :])
        return cluster, frozenset(used.items()), tuple(lines)


def attack(level: Level, positions_max: int, *, merges: bool = True) -> Search[Move]:
    """Search until it's done, or has tried so many positions. Raises UserError."""
    with closing(LevelTable(level)) as table:
        search = Search(table, MOVES_MAX, merges=merges)
        while not search.is_done and search.tried < positions_max:
            search.try_one()
    return search
