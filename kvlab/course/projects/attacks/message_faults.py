"""The faults to inject. Each targets a message of an earlier run, and becomes lines of a scenario.

Up to its first fault, a new game is the same as the one before it. So the message comes again.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Sequence
from enum import Enum, auto
from itertools import count, filterfalse, pairwise
from math import ceil
from typing import NamedTuple

from kvlab.check.stage_guarantees import IN_FLIGHT_MS_MAX
from kvlab.promises import Fault
from kvlab.script.commands import Command, Hold, Kill, Release, Restart, Wait
from kvlab.script.noderef import NodeName


class Message(NamedTuple):
    kind: str
    sender: str
    receiver: str

    def __str__(self) -> str:
        return f"`{self.kind}` from {self.sender} to {self.receiver}"


class Arrival(NamedTuple):
    """A message came during this line of the scenario, so many whole ms after the line had begun."""

    line: int
    after_ms: int
    message: Message


class Reach(Enum):
    """Which messages of a line a fault hits."""

    ONE = auto()
    CABLE = auto()  # all of this type between these two servers
    SENDER = auto()  # all of this type that this server sends
    RECEIVER = auto()  # all of this type that this server gets


class Move(NamedTuple):
    """A fault hits the messages like this one that arrive between `from_ms` and `to_ms` of its line."""

    arrival: Arrival
    fault: Fault
    from_ms: int
    to_ms: int
    until: int = 0
    """The line before which a late message arrives, or a copy."""
    reach: Reach = Reach.ONE

    def __str__(self) -> str:
        message = self.arrival.message
        if self.fault is Fault.RESTART:
            return f"{message.receiver} restarts after {message}"
        if self.reach is Reach.SENDER:
            return f"each `{message.kind}` from {message.sender} gets lost for a while"
        if self.reach is Reach.RECEIVER:
            return f"each `{message.kind}` to {message.receiver} gets lost for a while"
        if self.reach is Reach.CABLE:
            return f"each {message} gets lost for a while"
        what = {Fault.DELAY: "comes late", Fault.LOSS: "gets lost", Fault.DUPLICATION: "comes again later"}
        return f"{message} {what[self.fault]}"


class Seen(NamedTuple):
    """What the opponent has seen of a game."""

    arrivals: list[Arrival]
    began_ms: list[float]
    """When each line of the scenario began. One more says when the last one ended."""


def moves_in(scenario: Sequence[Command], seen: Seen, faults: Collection[Fault]) -> Iterator[Move]:
    """Yield all moves with these faults. Of equal messages in a line, they hit the first, second or all."""
    for first, *later in _alike(seen.arrivals, lambda message: message):
        yield from _moves_on(first, 0, seen, faults)
        if not later:
            continue
        second = later[0]
        if (
            isinstance(scenario[first.line], Wait) and second.after_ms > first.after_ms
        ):  # a hold can begin in it
            yield from _moves_on(second, second.after_ms, seen, faults)
        if Fault.LOSS in faults:
            yield _losing_all(second, seen, Reach.CABLE)
    for sent in _alike(seen.arrivals, lambda message: (message.kind, message.sender)):
        if Fault.LOSS in faults and len({arrival.message.receiver for arrival in sent}) > 1:
            yield _losing_all(sent[0], seen, Reach.SENDER)
    for got in _alike(seen.arrivals, lambda message: (message.kind, message.receiver)):
        if Fault.LOSS in faults and len({arrival.message.sender for arrival in got}) > 1:
            yield _losing_all(got[0], seen, Reach.RECEIVER)


def _alike(arrivals: Sequence[Arrival], key: Callable[[Message], Hashable]) -> Iterable[list[Arrival]]:
    """Group the messages of each line."""
    groups: dict[Hashable, list[Arrival]] = defaultdict(list)
    for arrival in arrivals:
        groups[arrival.line, key(arrival.message)].append(arrival)
    return groups.values()


def _losing_all(arrival: Arrival, seen: Seen, reach: Reach) -> Move:
    line_ms = seen.began_ms[arrival.line + 1] - seen.began_ms[arrival.line]
    return Move(arrival, Fault.LOSS, 0, max(1, ceil(line_ms)), reach=reach)


def _moves_on(arrival: Arrival, from_ms: int, seen: Seen, faults: Collection[Fault]) -> Iterator[Move]:
    for fault in faults:
        move = Move(arrival, fault, from_ms, arrival.after_ms + 1)
        if fault in (Fault.DELAY, Fault.DUPLICATION):
            yield from (move._replace(until=line) for line in _later_lines(arrival, seen.began_ms))
        else:
            yield move


def _later_lines(arrival: Arrival, began_ms: Sequence[float]) -> Iterator[int]:
    """Yield the lines before which a held message may arrive: one for each later moment."""
    limit_ms = began_ms[arrival.line] + arrival.after_ms + IN_FLIGHT_MS_MAX
    for line, (before_ms, at_ms) in enumerate(pairwise(began_ms), 1):
        if line > arrival.line and before_ms < at_ms <= limit_ms:
            yield line


def with_moves(scenario: Sequence[Command], moves: Sequence[Move]) -> list[list[Command]]:
    """Return what each line of the scenario becomes. One more list has what follows the last line."""
    taken = {command.name for command in scenario if isinstance(command, Hold)}
    names = filterfalse(taken.__contains__, (f"late{number}" for number in count(1)))
    added: dict[int, list[tuple[int, Command]]] = defaultdict(list)  # by line, each with its ms in that line
    for move in moves:
        line, _after_ms, (kind, sender, receiver) = move.arrival
        to = NodeName(receiver)
        if move.fault is Fault.RESTART:
            line, at_ms = (line, move.to_ms) if isinstance(scenario[line], Wait) else (line + 1, 0)
            added[line] += [(at_ms, Kill(to)), (at_ms, Restart(to))]
            continue
        is_lost, copies = move.fault is Fault.LOSS, move.fault is Fault.DUPLICATION
        name = None if is_lost else next(names)
        for_ms = move.to_ms - move.from_ms
        only_to = None if move.reach is Reach.SENDER else to
        only_from = None if move.reach is Reach.RECEIVER else NodeName(sender)
        hold = Hold(kind, only_from, only_to, ms=for_ms, lost=is_lost, copies=copies, name=name)
        added[line].append((move.from_ms, hold))
        if name is not None:
            added[move.until].append((0, Release(name)))
    lines = [_around(command, added[line]) for line, command in enumerate(scenario)]
    return [*lines, [command for _ms, command in added[len(scenario)]]]


def _around(command: Command, added: Sequence[tuple[int, Command]]) -> list[Command]:
    """Put the added lines before the command, or into it if it's a `wait`."""
    if not isinstance(command, Wait):
        return [*(line for _ms, line in added), command]
    lines: list[Command] = []
    waited_ms = 0
    for at_ms, line in sorted(added, key=lambda pair: pair[0]):
        if at_ms > waited_ms:
            lines.append(Wait(at_ms - waited_ms))
            waited_ms = at_ms
        lines.append(line)
    return [*lines, Wait(command.ms - waited_ms)] if command.ms > waited_ms else lines
