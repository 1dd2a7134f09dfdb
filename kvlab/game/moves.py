"""List the legal moves of a position. Each move is one or two scenario commands."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import combinations

import msgspec

from kvlab.facts.message_labels import asks_for
from kvlab.facts.server_status import cut_cables
from kvlab.game.level import May
from kvlab.game.level.move_kinds import KINDS, Kind
from kvlab.game.node_variables import with_short_times
from kvlab.game.simulated_cluster import Board
from kvlab.messages import NodeId
from kvlab.script.commands import Begin
from kvlab.trace.events import Sent


class Move(msgspec.Struct, frozen=True):
    kind: Kind
    label: str
    lines: tuple[str, ...]
    about: str = ""
    """The customer, or the server."""
    message: Sent | None = None

    @property
    def line(self) -> str:
        """Return what tells it from all other moves of that moment."""
        return self.lines[-1]


def moves_on(board: Board, made: Sequence[Move]) -> list[Move]:
    """Return the moves that the level allows after those that were made."""
    used, may = Counter(move.kind for move in made), board.level.may
    moves = [*_looks(board), *errands_on(board), *_with_messages(board, "deliver")]
    if used["lose"] < may.lose:
        moves += _with_messages(board, "lose")
    if used["repeat"] < may.repeat:
        moves += _with_messages(board, "repeat")
    if used["wait"] < may.wait:
        moves.append(_move("wait"))
    if not may.later and not used["errand"]:  # what has to come first stands first
        moves = [*_faults(board, used), *moves]
    elif may.later:
        moves += _faults(board, used)
    if may.repair:
        moves += _repairs(board)
    return moves


def times_left(may: May, kind: Kind, made: Sequence[Move]) -> int:
    """Return how many more moves of this kind the level allows. It must be a kind that `may` has."""
    return may.times(kind) - sum(move.kind == kind for move in made)


def message_line(board: Board, kind: Kind, sent: Sent) -> str:
    """Return the line of a move with this message."""
    command = KINDS[kind].command
    assert command is not None
    return board.line_for(command, sent)


def snip_line(one: str, other: str) -> str:
    return f"lose {one} {other} 100%"


def words_on(sent: Sent, board: Board) -> str:
    """Return what a message asks for, or answers."""
    return with_short_times(asks_for(sent, board.model))


def messages_on(board: Board) -> list[tuple[Sent, str, int]]:
    """Return the messages that wait, by server, with their words. Of equal ones: the oldest, and how many."""
    alike: dict[tuple[str, str, str], list[Sent]] = {}
    for sent in sorted(board.waiting(), key=lambda sent: sent.to):
        alike.setdefault((sent.to, sent.node, words_on(sent, board)), []).append(sent)
    return [(messages[0], words, len(messages)) for (_, _, words), messages in alike.items()]


def errands_on(board: Board) -> Iterator[Move]:
    chooses_a_key = not board.has_cards or (len(board.keys) > 1 and not board.level.hidden)
    for customer in board.errands:
        for template in board.next_errands(customer):
            words = template.in_words(with_key=chooses_a_key)
            label = f"{customer.capitalize()} {words} at {template.command.via}"
            yield Move("errand", label, (str(Begin(template.command)),), customer)


def _looks(board: Board) -> Iterator[Move]:
    if not board.level.may.look:
        return
    for branch in board.forest().rows(may_look=True)[-1]:
        if branch.offer:
            hashes = " and ".join(one or "none" for one in branch.hashes)
            yield Move("look", f"Look below {hashes}", (branch.offer,), hashes)


def _with_messages(board: Board, kind: Kind) -> Iterator[Move]:
    messages = messages_on(board)
    alike = Counter((sent.to, words) for sent, words, _ in messages)
    for sent, words, _ in messages:
        whose = f" from {sent.node}" if alike[sent.to, words] > 1 else ""
        label = f'{kind.capitalize()} "{words}"{whose} {"to" if kind == "deliver" else "at"} {sent.to}'
        yield Move(kind, label, (message_line(board, kind, sent),), sent.to, sent)


def _move(kind: Kind, about: str = "") -> Move:
    declared = KINDS[kind]
    lines = tuple(line.format(about) for line in declared.lines)
    return Move(kind, declared.label.format(about), lines, about)


def _faults(board: Board, used: Counter[Kind]) -> Iterator[Move]:
    may = board.level.may
    for kind, declared in KINDS.items():
        if used[kind] >= may.times(kind):
            continue
        if declared.about == "cable":
            yield from _snips(board)
        for node in may.servers(kind):
            if _is_possible(board, kind, node):
                yield _move(kind, node)


def _is_possible(board: Board, kind: Kind, node: str) -> bool:
    declared, model = KINDS[kind], board.model
    if declared.needs == "absent":
        return node not in model.nodes and all(map(board.is_up, model.nodes))  # a join waits for all servers
    if not board.is_up(node):
        return False
    if declared.harms_cables:
        return not model.groups and not model.links
    return kind != "elect" or model.nodes[NodeId(node)].role != "leader"


def _snips(board: Board) -> Iterator[Move]:
    cut = cut_cables(board.model)
    for one, other in combinations(board.model.nodes, 2):
        if {one, other} not in cut:
            yield Move("snip", f"Cut {one}-{other}", (snip_line(one, other),), f"{one} and {other}")


def _repairs(board: Board) -> Iterator[Move]:
    for name, node in board.model.nodes.items():
        if node.state == "down":
            yield _move("restart", name)
    if board.model.groups or board.model.links:
        yield _move("heal")
