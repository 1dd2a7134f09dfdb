"""One player's move history, with the position after each move, and the verdict.

A simulated cluster can't restore a state. So undo shows a cached position, and the next move first replays
the earlier moves on a new cluster.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import msgspec

from kvlab.config import OwnCode
from kvlab.course.breaking import Became, Broken
from kvlab.errors import NotInThisStage, UserError
from kvlab.game.build_picture import picture_of
from kvlab.game.level import Level
from kvlab.game.moves import Move, moves_on
from kvlab.game.narration.moves import told, told_at_rest, told_of_leftovers
from kvlab.game.simulated_cluster import Board, Role
from kvlab.game.source_view import code_of
from kvlab.game.view_model import Picture
from kvlab.game.violation import with_the_broken_promise
from kvlab.script.commands import Deliver, StartCluster
from kvlab.script.parse import parse_line
from kvlab.trace.events import AnyEvent, Sent
from kvlab.trace.operation import TracedOperation

MOVES_MAX = 60
"""A game ends after this many. No level's par is near it."""

FIRST_WORDS = "Time stands still. You are the network: choose what happens next."


class Position(msgspec.Struct, frozen=True, kw_only=True):
    picture: Picture
    moves: tuple[Move, ...] = ()
    """Those that the player can make next."""
    lines: tuple[str, ...]
    """The scenario that leads here."""
    verdict: Broken | None = None
    """None: the game goes on."""
    seen: bool = False
    """The picture itself shows the broken promise."""
    stopped: str = ""
    """Why the game has ended before its customers were done."""
    handled: tuple[Role, ...] = ()
    """The message of the last move, if it had one, and the harmless ones that arrived after it."""
    roles: frozenset[Role] = frozenset()
    """Of all messages that have come to an inbox so far."""
    error: str = ""
    """The first one that the code of a server has raised so far."""

    @property
    def won(self) -> bool:
        return self.verdict is not None and self.verdict.became is Became.BROKEN


class Game:
    """Raises UserError if the level is invalid. `pieces` are the student's, and run in each server.

    If the game `is_watched`, it shows the values that the level hides from a player.
    """

    def __init__(self, level: Level, pieces: OwnCode | None = None, *, is_watched: bool = False) -> None:
        self.level, self._pieces, self._is_watched = level, pieces, is_watched
        self.made: list[Move] = []
        self._board: Board | None = self._new_board()  # None: it has to be played again
        picture, moves = picture_of(self._board, FIRST_WORDS, None), tuple(moves_on(self._board, []))
        lines, error = tuple(self._board.lines), self._board.error
        self.positions = [Position(picture=picture, moves=moves, lines=lines, error=error)]
        design = Path(self._board.design)
        self.code = code_of(design, level.piece or design.name) if self._board.design else None

    @property
    def position(self) -> Position:
        return self.positions[-1]

    def scenario(self) -> str:
        """Return the text of a file that `kvlab break` and `kvlab run` take."""
        start = len(self.positions[0].lines)
        (cluster, *setup), moves = self.position.lines[:start], self.position.lines[start:]
        if self.level.piece and isinstance(starter := parse_line(cluster), StartCluster):
            cluster = str(StartCluster(self.level.piece, starter.given))
        return "\n".join([f"# {' '.join(self.level.goal.split())}", cluster, *setup, "", *moves, ""])

    def find(self, line: str) -> Move | None:
        return next((move for move in self.position.moves if move.line == line), None)

    def make(self, move: Move) -> None:
        """Make one of the position's moves, and let the checker judge. If that raises, it isn't made."""
        board = self.board()
        self._board = None  # until the move has worked
        try:
            self._make(move, board)
        finally:
            if self._board is None:
                board.close()

    def _make(self, move: Move, board: Board) -> None:
        before, running = self.position.picture, running_errands(board)
        board.begin_move(move.message)
        happened = board.run(move.lines) + board.wait_for_answers()
        ended = ended_since(board, running, move)
        for operation in ended:
            if operation.error == NotInThisStage.__name__:  # no order of moves can make it work
                raise UserError(operation.text)
        said = told(board, move, happened, ended)
        handled = [] if move.message is None else [move.message]
        proof = board.proof_so_far()
        seen = proof is not None
        later: list[AnyEvent] = []
        while not seen and (leftovers := board.leftovers()):
            handled.append(leftovers[0])
            later += board.run([board.line_for(Deliver, leftovers[0])])
        said, happened = f"{said} {told_of_leftovers(board, later)}".strip(), happened + later

        made = [*self.made, move]
        picture, moves = picture_of(board, said, before, sent_names(happened)), moves_on(board, made)
        roles, verdict = frozenset(board.roles.values()), None
        decided = seen or board.is_decided()
        stopped = "" if decided else _why_it_stops(made, moves)
        if decided or stopped:
            moves, verdict = [], proof or board.finish()
            picture = with_the_broken_promise(_last_picture(board, picture, before), board, verdict)
            seen = seen or self.level.is_judged_at_rest or _is_what_a_customer_read(board, verdict)
        else:
            self._board = board
        self.made = made
        self.positions.append(
            Position(
                picture=picture, moves=tuple(moves), lines=tuple(board.lines), verdict=verdict, seen=seen,
                handled=tuple(board.roles[sent.msg] for sent in handled), roles=roles, stopped=stopped,
                error=board.error,
            )
        )  # fmt: skip

    def go_back_to(self, moves: int) -> None:
        """Take back all moves but this many."""
        has_only_looked = all(move.kind == "look" for move in self.made[moves:])
        del self.made[moves:], self.positions[moves + 1 :]
        if not has_only_looked:
            self.close()
        elif self._board is not None:  # the cluster hasn't noticed, and its thousand keys are slow to load
            self._board.lines = list(self.position.lines)

    def board(self) -> Board:
        """Return the cluster in the present position."""
        if self._board is None:
            board = self._new_board()
            board.run(self.position.lines[len(board.lines) :])
            if self.level.may.look:  # let the trees hash their keys now, and not in the next move
                board.forest().rows(may_look=False)
            self._board = board
        return self._board

    def _new_board(self) -> Board:
        board = Board(self.level, pieces=self._pieces)
        if self._is_watched:
            board.is_hidden = False
        return board

    def close(self) -> None:
        if self._board is not None:
            self._board.close()
            self._board = None


def _last_picture(board: Board, picture: Picture, before: Picture) -> Picture:
    """Return what the checker has seen at rest, or what the cards have hidden."""
    if board.level.is_judged_at_rest:
        return picture_of(board, f"{picture.said} {told_at_rest(board, board.look())}", before)
    if board.is_hidden:
        board.is_hidden = False
        return picture_of(board, picture.said, None)
    return picture


def _why_it_stops(made: Sequence[Move], possible: Sequence[Move]) -> str:
    if len(made) == MOVES_MAX:
        return f"A game ends after {MOVES_MAX} moves."
    return "" if possible else "You have no move left."


def _is_what_a_customer_read(board: Board, verdict: Broken) -> bool:
    """Return whether the checker's own last read has only confirmed that of a customer."""
    ended = [begun[-1] for begun in board.begun.values() if begun]
    read = [operation.values for operation in ended if (operation.kind, operation.outcome) == ("get", "ok")]
    proof = verdict.proof if verdict.became is Became.BROKEN else ()
    return any(operation.kind == "get" and operation.found in read for operation in proof)


def running_errands(board: Board) -> list[TracedOperation]:
    return [operation for begun in board.begun.values() for operation in begun if not operation.outcome]


def ended_since(board: Board, running: Sequence[TracedOperation], move: Move) -> list[TracedOperation]:
    """Return the errands that have ended, of those that were running and the one that the move began."""
    begun = board.begun[move.about][-1:] if move.kind == "errand" else []
    return [operation for operation in (*running, *begun) if operation.outcome]


def sent_names(happened: Sequence[AnyEvent]) -> set[str]:
    return {event.msg for event in happened if isinstance(event, Sent)}
