"""Replay the player's attack on a cluster with the level's fix (`cure`): another setting or stage.

That cluster sends different messages. A message that also occurred in the attack is delivered, lost or
duplicated at the same move. All other messages arrive at once.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from itertools import chain

import msgspec

from kvlab.course.breaking import Broken
from kvlab.errors import UserError, listed
from kvlab.game.build_picture import picture_of
from kvlab.game.level import Cure
from kvlab.game.level.move_kinds import KINDS
from kvlab.game.move_history import Game, Position, ended_since, running_errands, sent_names
from kvlab.game.moves import Move, errands_on, message_line, moves_on
from kvlab.game.narration.moves import ending, told, told_at_rest
from kvlab.game.simulated_cluster import Board, Role
from kvlab.game.source_view import code_of
from kvlab.game.view_model import Code, Picture
from kvlab.game.violation import with_the_broken_promise
from kvlab.script.commands import Deliver
from kvlab.trace.events import AnyEvent, NodeFault, Sent

DELIVERIES_MAX = 100
"""For one move. Nodes that never stop talking must not stop the game."""


class Replay(msgspec.Struct, frozen=True):
    pictures: tuple[Picture, ...]
    """The start, one for each move, and what follows them."""
    verdict: Broken
    code: Code | None
    """What the cure's servers run. None: a stage."""
    skipped: int = 0
    """How many moves of the attack weren't possible."""


def with_cure(game: Game, cure: Cure | None = None) -> Replay:
    """Play the game's moves on the cluster of this cure, or of its level's. Raises UserError."""
    level = game.level if cure is None else msgspec.structs.replace(game.level, cure=cure)
    board = Board(level, level.cure.cluster)
    wishes = [template for errands in board.errands.values() for template in chain(*errands)]
    needed = {str(template.command.via) for template in wishes if template.command.via}
    if missing := sorted(needed - {*board.model.nodes, *level.may.add.nodes}):
        board.close()
        raise UserError(f"the customers use {listed(missing)}, which the cure's cluster doesn't have")
    pictures = [picture_of(board, f"From the start, now with {level.cure.name}.", None)]
    skipped = 0
    for move, position in zip(game.made, game.positions[1:], strict=True):
        board.begin_move(move.message)
        said, happened = _again(board, move, position, game.position.roles)
        if board.error:  # before an endless loop takes its seconds again
            board.close()
            raise UserError(board.error)
        if not happened:
            skipped += 1
        pictures.append(picture_of(board, said, pictures[-1], sent_names(happened)))
    if running := running_errands(board):
        board.attempt.world.network.end_inboxes()
        _until_all_have_an_answer(board)
        said = " ".join(["The attack is over, and all waiting messages arrive.", *map(ending, running)])
        pictures.append(picture_of(board, said, pictures[-1]))
    pictures += _late_errands(board, game.made, pictures[-1])
    verdict = board.finish()
    if level.is_judged_at_rest:
        said = told_at_rest(board, board.look())
        pictures.append(picture_of(board, said, pictures[-1]))
    pictures[-1] = with_the_broken_promise(pictures[-1], board, verdict)
    board.close()
    for event in board.attempt.events:
        if isinstance(event, NodeFault):  # a crash would stop each attack
            raise UserError(event.error)
    design = level.cure_file
    code = code_of(design, design.name) if design and board.design else None
    return Replay(tuple(pictures), verdict, code, skipped)


def _late_errands(board: Board, made: Sequence[Move], before: Picture) -> list[Picture]:
    """Let the customers do those errands of the attack that they were too busy for."""
    pictures, count = [before], Counter[str]()
    for move in (move for move in made if move.kind == "errand"):
        count[move.about] += 1
        same = next((one for one in errands_on(board) if one.label == move.label), None)
        if same is None or len(board.begun[move.about]) >= count[move.about]:
            continue
        board.attempt.world.network.end_inboxes()
        board.begin_move(None)
        happened = board.run(same.lines) + _until_all_have_an_answer(board)
        said = told(board, same, happened, ended_since(board, [], same))
        pictures.append(picture_of(board, said, pictures[-1]))
    return pictures[1:]


def _until_all_have_an_answer(board: Board) -> list[AnyEvent]:
    happened: list[AnyEvent] = []
    while board.attempt.session.is_waiting:  # each client gives up in the end
        happened += board.run(["wait 50ms"])
    return happened


def _again(
    board: Board, move: Move, position: Position, known: Collection[Role]
) -> tuple[str, list[AnyEvent]]:
    """Make a move of the attack, if it can be made here. Return what to say, and what happened."""
    running, leftovers = running_errands(board), position.handled
    declared = KINDS[move.kind]
    if move.message is not None:
        role, leftovers = position.handled[0], position.handled[1:]
        if (sent := _waiting_as(board, role)) is None:
            return f"{move.label}? This time, there is no such message.", []
        move = msgspec.structs.replace(move, message=sent, lines=(message_line(board, move.kind, sent),))
    elif move.kind == "errand":  # what a customer adds to can differ, so its line can
        if (same := next((one for one in errands_on(board) if one.label == move.label), None)) is None:
            return f"{move.label}? This time, {move.about.capitalize()} is still waiting.", []
        move = same
    elif declared.about == "hashes":  # another timestamp is enough to change them
        move = next((one for one in moves_on(board, []) if one.line == move.line), move)
    elif declared.needs == "stopped" and board.is_up(move.about):  # in the attack, it had stopped by itself
        return f"{move.label}? This time, it's still running.", []
    elif declared.needs == "running" and not declared.harms_cables and not board.is_up(move.about):
        return f"{move.label}? This time, it has stopped by itself.", []
    happened = board.run(move.lines) + board.wait_for_answers() + _deliver_all_but(board, known)
    for role in leftovers:
        if (sent := _waiting_as(board, role)) is not None:
            happened += board.run([board.line_for(Deliver, sent)]) + _deliver_all_but(board, known)
    return told(board, move, happened, ended_since(board, running, move)), happened


def _waiting_as(board: Board, role: Role) -> Sent | None:
    return next((sent for sent in board.waiting() if board.roles[sent.msg] == role), None)


def _deliver_all_but(board: Board, known: Collection[Role]) -> list[AnyEvent]:
    happened: list[AnyEvent] = []
    for _ in range(DELIVERIES_MAX):
        others = [sent for sent in board.waiting() if board.roles[sent.msg] not in known]
        if not others:
            break
        happened += board.run([board.line_for(Deliver, others[0])])
    return happened
