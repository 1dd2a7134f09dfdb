"""Say in a sentence which messages a scenario loses, delays or repeats, and until when."""

from __future__ import annotations

import math
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from itertools import groupby
from typing import Any, NamedTuple

from kvlab.errors import listed
from kvlab.explain.recording.steps import Transit
from kvlab.explain.text import times
from kvlab.script import commands as c
from kvlab.script.step_result import Step

IN_FLIGHT_MS = 3
"""The longest that a message takes without a fault."""


class Harm(StrEnum):
    ALL_LOST = "are lost"
    SOME_LOST = "can get lost"
    HELD = "are held back"
    LATE = "can be late"
    REPEATED = "can arrive twice"


class LinkFault(NamedTuple):
    """One fault, or several of one kind that begin and end together."""

    text: str
    first_hit: Transit
    line: int | None = None
    """The index of the line with which it begins. None: it begins with that message."""


def link_faults(lines: Sequence[Step], transits: Sequence[Transit], end_ms: float) -> Iterator[LinkFault]:
    """Yield the faults up to this time. Leave out those that have hit no message."""
    for transit in transits:
        if transit.lost and transit.lost.why == "by hand" and transit.lost.at_ms <= end_ms:
            yield _one_is_lost(transit)
    network, ends_ms = _Traffic(transits), _ends_ms(lines)

    def what_they_share(index: int) -> tuple[float, float, Harm | None]:
        return lines[index].at_ms, ends_ms[index], _harm_of(lines[index].command)

    for (ms, until_ms, harm), faults in groupby(range(len(lines)), what_they_share):
        if harm is None:
            continue
        indexes = [*faults]
        commands = [lines[index].command for index in indexes]
        span_ms = ms, min(until_ms, end_ms)
        hit = network.hit_by(commands, harm, *span_ms)
        if len(hit) == 1 and harm in (Harm.ALL_LOST, Harm.SOME_LOST):
            yield _one_is_lost(hit[0])
        elif hit:
            spares_some = harm is Harm.ALL_LOST and network.gets_past(commands, *span_ms)
            until = times.until(until_ms, ms) if until_ms <= end_ms else ""
            line = None if isinstance(commands[0], c.LoseMessage) else indexes[0]
            yield LinkFault(f"{_subject(commands, spares_some)} {harm}{until}", hit[0], line)


# -- what a line does, and for how long ------------------------------------------------------------


def _harm_of(command: c.Command) -> Harm | None:
    match command:
        case c.Hold(copies=True) | c.Duplicate():
            return Harm.REPEATED
        case c.Hold(lost=True, percent=None) | c.Cut() | c.Lose(percent=100) | c.LoseMessage():
            return Harm.ALL_LOST
        case c.Hold(lost=True) | c.Lose():
            return Harm.SOME_LOST
        case c.Hold(late=None, percent=None) | c.Inbox():
            return Harm.HELD
        case c.Hold() | c.Slow():
            return Harm.LATE
    return None


def _links(command: Any) -> tuple[tuple[str, str], ...]:
    """Return each sender and receiver that a fault of the network is for. "" is any node."""
    if hasattr(command, "sender"):
        return ((str(command.sender or ""), str(command.receiver or "")),)
    node, other = str(getattr(command, "node", "")), str(getattr(command, "other", None) or "")
    return (node, other), (other, node)


def _ends_ms(lines: Sequence[Step]) -> list[float]:
    """Return when the fault of each line ends. For a `hold`, that's when its messages can arrive."""
    ends_ms = []
    next_ms: dict[object, float] = defaultdict(lambda: math.inf)  # when each ending comes next
    for line in reversed(lines):
        command = line.command
        end_ms = min((next_ms[ending] for ending in _is_ended_by(command)), default=math.inf)
        if isinstance(command, c.Hold) and command.ms and (command.lost or command.late):
            end_ms = min(end_ms, line.at_ms + command.ms)
        ends_ms.append(end_ms)
        next_ms.update(dict.fromkeys(_endings(command), line.at_ms))
    return ends_ms[::-1]


def _is_ended_by(fault: c.Command) -> list[object]:
    """Return the endings that this fault waits for. `_endings` says which ones a line brings."""
    match fault:
        case c.Hold(name=name):
            return [("release", name)]
        case c.LoseMessage() | c.Inbox():  # what waits in an inbox stays there, also after `inbox none`
            return []
    return ["heal", (type(fault), _links(fault))]


def _endings(command: c.Command) -> list[object]:
    match command:
        case c.Release(name=name):
            return [("release", name)]
        case c.Heal():
            return ["heal"]
    return [(type(command), _links(command))]  # it replaces a fault of the same kind on the same links


# -- which messages it hits ------------------------------------------------------------------------


class _Traffic:
    """All messages of a run. A fault only looks at those of its own time."""

    def __init__(self, transits: Sequence[Transit]) -> None:
        self._sent = transits
        self._numbers = {transit: number for number, transit in enumerate(transits)}
        self._lost = sorted((transit for transit in transits if transit.lost), key=_lost_ms)
        self._lost_by_op: dict[str, list[Transit]] = defaultdict(list)
        for transit in self._lost:
            self._lost_by_op[transit.sent.op].append(transit)

    def hit_by(self, commands: Sequence[Any], harm: Harm, begin_ms: float, end_ms: float) -> list[Transit]:
        """Return the messages that these lines have harmed, in the order in which they were sent."""
        hit = {transit for command in commands for transit in self._hit(command, harm, begin_ms, end_ms)}
        return sorted(hit, key=self._numbers.__getitem__)

    def gets_past(self, commands: Sequence[Any], begin_ms: float, end_ms: float) -> bool:
        """A newer `hold` can take a message first, and later lets it go past all others."""
        return any(
            _is_for(command, transit) and any(ms <= end_ms for ms in transit.arrivals_ms)
            for command in commands
            if not isinstance(command, c.LoseMessage)
            for transit in self._sent_during(begin_ms, end_ms)
        )

    def _hit(self, command: Any, harm: Harm, begin_ms: float, end_ms: float) -> Iterable[Transit]:
        if getattr(command, "ms", None):
            end_ms = min(end_ms, begin_ms + command.ms)
        if isinstance(command, c.LoseMessage):
            harmed = _lost_during(self._lost_by_op[command.operation], begin_ms, end_ms)
        elif harm in (Harm.ALL_LOST, Harm.SOME_LOST):
            harmed = _lost_during(self._lost, begin_ms, end_ms)
        elif harm is Harm.REPEATED:
            in_flight = self._sent_during(begin_ms - IN_FLIGHT_MS, end_ms)
            harmed = [transit for transit in in_flight if len(transit.arrivals_ms) > 1]
        else:
            in_flight = self._sent_during(begin_ms - IN_FLIGHT_MS, end_ms)
            harmed = [transit for transit in in_flight if _is_delayed(transit, begin_ms)]
        return [transit for transit in harmed if _is_for(command, transit)]

    def _sent_during(self, begin_ms: float, end_ms: float) -> Sequence[Transit]:
        first = bisect_left(self._sent, begin_ms, key=_sent_ms)
        return self._sent[first : bisect_right(self._sent, end_ms, key=_sent_ms)]


def _sent_ms(transit: Transit) -> float:
    return transit.sent.at_ms


def _lost_ms(transit: Transit) -> float:
    return transit.lost.at_ms if transit.lost else math.inf


def _lost_during(lost: Sequence[Transit], begin_ms: float, end_ms: float) -> list[Transit]:
    during = lost[bisect_left(lost, begin_ms, key=_lost_ms) : bisect_right(lost, end_ms, key=_lost_ms)]
    return [transit for transit in during if transit.lost and transit.lost.why == "loss"]


def _is_delayed(transit: Transit, begin_ms: float) -> bool:
    ends_ms = transit.arrivals_ms[0] if transit.arrivals_ms else _lost_ms(transit)
    return ends_ms > max(begin_ms, transit.sent.at_ms + IN_FLIGHT_MS)


def _is_for(command: Any, transit: Transit) -> bool:
    sent = transit.sent
    is_on_its_link = any(sender in ("", sent.node) and to in ("", sent.to) for sender, to in _links(command))
    return is_on_its_link and not {"all", sent.kind}.isdisjoint(_kinds(command))


def _kinds(command: Any) -> tuple[str, ...]:
    """Return the types of the messages that a fault is for."""
    return command.messages if isinstance(command, c.Inbox) else (getattr(command, "message", "all"),)


# -- its words -------------------------------------------------------------------------------------


def _one_is_lost(transit: Transit) -> LinkFault:
    message, sent = transit.message, transit.sent
    what = f"The {'answer to' if message.question else 'message'} `{message.method}`"
    return LinkFault(f"{what} from {sent.node} to {sent.to} is lost", transit)


def _subject(commands: Sequence[Any], spares_some: bool) -> str:
    """Say which messages these lines are for: "Some messages (keep) from n1 to n2 and n3"."""
    first = commands[0]
    is_for_some = spares_some or isinstance(first, c.LoseMessage | c.Inbox) or getattr(first, "ms", None)
    kinds = dict.fromkeys(kind for command in commands for kind in _kinds(command))
    of_kinds = "" if "all" in kinds else f" ({', '.join(kinds)})"
    ways = _ways([*dict.fromkeys(link for command in commands for link in _links(command))])
    return f"{'Some messages' if is_for_some else 'Messages'}{of_kinds} {' and '.join(ways)}".strip()


def _ways(links: Sequence[tuple[str, str]]) -> Iterator[str]:
    """Yield "from n1 to n2 and n3" for each sender. If all links go both ways, yield "between n1 and n2"."""
    both_ways = all((to, sender) in links for sender, to in links)
    receivers_of: dict[str, list[str]] = defaultdict(list)
    for sender, to in links:
        if not (both_ways and sender in receivers_of.get(to, ())):
            receivers_of[sender].append(to)
    if both_ways and all(sender and "" in receivers for sender, receivers in receivers_of.items()):
        yield f"to and from {listed(receivers_of)}"
        return
    for sender, receivers in receivers_of.items():
        to_anyone = "" in receivers
        if both_ways and sender:
            yield f"to and from {sender}" if to_anyone else f"between {sender} and {listed(receivers, 'or')}"
        else:
            source = f"from {sender}" if sender else ""
            target = "" if to_anyone else f"to {listed(receivers)}"
            yield f"{source} {target}".strip()
