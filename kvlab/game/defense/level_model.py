"""A level as a model for the model checker: the rules of the game, without pictures or narration."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Sequence
from itertools import chain
from random import Random

from kvlab.course.breaking import Became
from kvlab.game.level import Level
from kvlab.game.level.move_kinds import Kind
from kvlab.game.move_history import MOVES_MAX
from kvlab.game.moves import Move, moves_on
from kvlab.game.simulated_cluster import Board
from kvlab.modelcheck.fingerprint import fingerprint_of
from kvlab.modelcheck.search import ModelChecker
from kvlab.script.commands import Deliver, Get

LOSS_COUNTS_AS = 4
"""More moves, in the order of the search."""


class LevelModel:
    """The transitions are the level's moves, and a win violates the invariant. Close it when you're done."""

    def __init__(self, level: Level) -> None:
        self._level = level
        self.servers: Sequence[str] = ()
        """Those that each game begins with."""
        self.most: Counter[Kind] = Counter()
        """Of each kind, the most moves in one game."""
        self.error = ""
        """The first one that the code of a server has raised, in any game."""
        self._board: Board | None = None
        self._made: list[Move] = []
        self._setup = 0  # events
        self._is_proven = False
        self._random, self._games = Random(1), 0

    @property
    def board(self) -> Board:
        assert self._board is not None
        return self._board

    def close(self) -> None:
        if self._board is not None:
            self._board.close()
            self._board = None

    def reset(self) -> None:
        self.close()
        self._board, self._made, self._is_proven = Board(self._level), [], False
        self._games += 1
        self.servers = list(self._board.model.nodes)
        self._setup = len(self._board.attempt.events)

    def apply(self, move: Move) -> None:
        board = self.board
        board.run(move.lines)
        board.wait_for_answers()
        self.error = self.error or board.error
        self._made.append(move)
        self.most |= Counter(made.kind for made in self._made)
        self._is_proven = board.proof_so_far() is not None
        while not self._is_proven and (leftovers := board.leftovers()):
            board.run([board.line_for(Deliver, leftovers[0])])

    def violates_invariant(self) -> bool:
        if self._is_proven:
            return True
        if self.transitions():
            return False
        is_broken = self.board.finish().became is Became.BROKEN
        self.close()
        return is_broken

    def transitions(self) -> Sequence[Move]:
        if self._board is None or self._board.is_decided() or len(self._made) == MOVES_MAX:
            return []
        if self._lacks_its_ok():
            return []
        moves = moves_on(self._board, self._made)
        if self._games > 1:  # the first takes the level's own order. If all did, they would end alike
            self._random.shuffle(moves)
        return sorted(moves, key=self._is_unlikely)

    def _lacks_its_ok(self) -> bool:
        """Return whether a win needs a customer's ok, and each of their writes has ended without one."""
        wins = self._level.wins
        if wins is None or not (wins.reads or wins.errors):
            return False
        for name in wins.after_ok:
            begun = self.board.begun[name]
            later = chain(*self.board.errands[name][len(begun) :])
            may_be_ok = any(one.kind != "get" and one.outcome in ("", "ok") for one in begun)
            if not may_be_ok and all(isinstance(way.command, Get) for way in later):
                return True
        return False

    def _is_unlikely(self, move: Move) -> bool:
        """Return whether it loses a message, or takes one of the hundreds of ways below two equal hashes."""
        if move.kind != "look":
            return move.kind == "lose"
        branches = self.board.forest().rows(may_look=True)[-1]
        return any(branch.offer == move.line and len(set(branch.hashes)) == 1 for branch in branches)

    def fingerprint(self) -> Hashable:
        """Add what no node notices: a look, whether its disk was wiped, and which moves are left."""
        used = Counter(move.kind for move in self._made)
        without_messages = [move for move in self._made if move.message is None]
        lines = [move.line for move in sorted(without_messages, key=lambda move: move.about)]
        cluster = fingerprint_of(self.board.attempt.world, self.board.attempt.events[self._setup :])
        return cluster, frozenset(used.items()), tuple(lines)


def checker_for(model: LevelModel) -> ModelChecker[Move]:
    return ModelChecker(model, MOVES_MAX, rank=_rank)


def _rank(game: Sequence[Move]) -> int:
    """Explore traces with a lost message later. Not delivering it often does the same, and takes no move."""
    return len(game) + LOSS_COUNTS_AS * sum(move.kind == "lose" for move in game)
