"""Faults: say each one in a sentence, with its end, and with the messages that it has hit."""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from typing import Any, NamedTuple

from kvlab.errors import listed
from kvlab.script import commands as c
from kvlab.script.noderef import Others
from kvlab.script.step import Step as Done
from kvlab.why.record import Flight
from kvlab.why.values import contains, short
from kvlab.why.words import LATE_MS

LOST = "are lost"
AT_ONCE_MS = 5
"""A restart within this time needs no sentence for its kill."""
TIMES_MAX = 6
"""With more times than this, a list of faults only counts them."""
KINDS = {
    "is dead": "kills",
    "has no power": "power failures",
    "is paused": "pauses",
    "gets a backup": "backups",
    "can arrive twice": "repeated messages",
    "can get lost": "lost messages",
    LOST: "lost messages",
    "are held back": "late messages",
    "can be late": "late messages",
}
"""The name of a fault in a list, by how its sentence begins. The others are partitions."""


class Told(NamedTuple):
    """One fault, or several of one kind at one moment."""

    ms: float
    node: str
    text: str
    hit: Sequence[Flight] = ()
    line: str = ""  # of the scenario, if the fault begins with it
    kind: str = "lost messages"


def told(done: Sequence[Done], flights: Sequence[Flight], end_ms: float, value: str | None) -> Iterator[Told]:
    """Yield the faults up to this time. Leave out those of the network that have hit no message."""
    lines = sorted(
        (one for one in done if not one.skipped and one.at_ms <= end_ms), key=lambda one: one.at_ms
    )
    faults = [(one, _end_of(one, lines[at + 1 :])) for at, one in enumerate(lines)]
    for (ms, until_ms, how), some in groupby(faults, lambda f: (f[0].at_ms, f[1], _how(f[0].command))):
        commands: list[Any] = [one.command for one, _ in some]
        kind = next((name for words, name in KINDS.items() if how.startswith(words)), "partitions")
        until = f", until {until_ms:.0f} ms" if until_ms <= end_ms else ""
        if isinstance(commands[0], c.Kill | c.Blackout | c.Pause | c.Backup):
            for one in commands if until_ms > ms + AT_ONCE_MS else ():  # otherwise, the restart tells it
                text = f"{one.node or 'Each node'} {how}{until}."
                yield Told(ms, str(one.node or ""), text, (), str(one), kind)
        elif how:
            hit = [f for f in flights if any(_hits(one, f, ms, min(until_ms, end_ms)) for one in commands)]
            if len(hit) == 1 and hit[0].lost and not isinstance(commands[0], c.Partition):
                yield Told(hit[0].sent.at_ms, "", f"The message {_named(hit[0], value)} is lost.", hit)
            elif hit:
                ms = hit[0].sent.at_ms if isinstance(commands[0], c.LoseMessage) else ms
                spared = how == LOST and any(
                    _passes(one, f, ms, min(until_ms, end_ms)) for one in commands for f in flights
                )
                text = f"{_subject(commands, some=spared)} {how}{until}.{_effect(hit, value)}"
                yield Told(ms, "", text, hit, str(commands[0]), kind)


def in_brief(faults: Iterable[Told]) -> str:
    """List faults that have no room for a sentence: "Other faults: kills (n1 n2 at 490 ms, n3 at 900 ms)"."""
    kinds: dict[str, dict[int, list[str]]] = defaultdict(dict)
    for fault in sorted(faults, key=lambda one: one.ms):
        kinds[fault.kind].setdefault(round(fault.ms), []).append(fault.node)
    said = []
    for kind, nodes_at in kinds.items():
        times = [f"{' '.join(nodes)} at {ms}".strip() for ms, nodes in nodes_at.items()]
        if len(times) > TIMES_MAX:
            times = [f"{len(times)} times from {min(nodes_at)} to {max(nodes_at)}"]
        said.append(f"{kind} ({', '.join(times)} ms)")
    return f"Other faults: {listed(said)}." if said else ""


def _how(command: c.Command) -> str:
    """Say what becomes of the node or of its messages. "" if this is no fault, or a step tells it."""
    match command:
        case c.Kill():
            return "is dead"
        case c.Blackout():
            return "has no power"
        case c.Pause():
            return "is paused"
        case c.Backup():
            return "gets a backup of its disk"
        case c.Partition(groups) if len(groups) == 2:
            smaller = min(groups, key=_size)
            return f"cuts {listed(map(str, smaller))} off"
        case c.Partition():
            return "splits the nodes"
        case c.Hold(copies=True) | c.Duplicate():
            return "can arrive twice"
        case c.Hold(lost=True, percent=None) | c.Cut() | c.Lose(percent=100) | c.LoseMessage():
            return LOST
        case c.Hold(lost=True) | c.Lose():
            return "can get lost"
        case c.Hold(late=None, percent=None):
            return "are held back"
        case c.Hold() | c.Slow():
            return "can be late"
    return ""


def _size(group: Sequence[object]) -> float:
    return math.inf if Others() in group else len(group)


def _ends(command: Any) -> list[tuple[str, str]]:
    """Return the senders and receivers of a fault of the network. "" is any node."""
    if hasattr(command, "sender"):
        return [(str(command.sender or ""), str(command.receiver or ""))]
    one, other = str(getattr(command, "node", "")), str(getattr(command, "other", None) or "")
    return [(one, other), (other, one)]


def _subject(commands: Sequence[Any], *, some: bool) -> str:
    if isinstance(commands[0], c.Partition):
        return "A partition"
    ends = list(dict.fromkeys(pair for one in commands for pair in _ends(one)))
    kinds = dict.fromkeys(getattr(one, "message", "all") for one in commands)
    some = some or isinstance(commands[0], c.LoseMessage) or bool(getattr(commands[0], "ms", None))
    kind = ("Some messages" if some else "Messages") + ("" if "all" in kinds else f" ({', '.join(kinds)})")
    both = all((to, sender) in ends for sender, to in ends)
    receivers: dict[str, list[str]] = defaultdict(list)
    for sender, to in ends:
        if not (both and sender in receivers.get(to, ())):
            receivers[sender].append(to)
    ways = []
    for sender, tos in receivers.items():
        if both and sender:
            ways.append(f"between {sender} and {listed(tos, 'or')}" if all(tos) else f"to and from {sender}")
        else:
            ways.append((f"from {sender} " if sender else "") + (f"to {listed(tos)}" if all(tos) else ""))
    return f"{kind} {' and '.join(map(str.strip, ways))}".strip()


def _end_of(fault: Done, later: Sequence[Done]) -> float:
    """Return when the fault ends. For a `hold`, that's when its messages can arrive."""
    one = fault.command
    end_ms = next((line.at_ms for line in later if _is_ended(one, line.command)), math.inf)
    if isinstance(one, c.Hold) and one.ms and (one.lost or one.late):
        return min(end_ms, fault.at_ms + one.ms)
    return end_ms


def _is_ended(fault: c.Command, by: c.Command) -> bool:
    match fault:
        case c.Kill(node) | c.Blackout(node) | c.Pause(node):
            return isinstance(by, c.Restart | c.Resume | c.Kill) and node in (by.node, None)
        case c.Hold(name=name):
            return isinstance(by, c.Release) and by.name == name
        case c.Backup() | c.LoseMessage():
            return False
    return isinstance(by, c.Heal) or (type(by) is type(fault) and _ends(by) == _ends(fault))


def _is_for(command: Any, flight: Flight) -> bool:
    sent = flight.sent
    on_its_way = any(sender in ("", sent.node) and to in ("", sent.to) for sender, to in _ends(command))
    return on_its_way and getattr(command, "message", "all") in ("all", sent.kind)


def _passes(command: Any, flight: Flight, begin_ms: float, end_ms: float) -> bool:
    """A newer `hold` can take a message first, and later lets it go past all others."""
    return _is_for(command, flight) and any(
        begin_ms <= flight.sent.at_ms <= ms <= end_ms for ms in flight.arrivals
    )


def _hits(command: Any, flight: Flight, begin_ms: float, end_ms: float) -> bool:
    sent, lost = flight.sent, flight.lost
    if isinstance(command, c.Partition):
        return lost is not None and lost.why == "partition" and begin_ms <= lost.at_ms <= end_ms
    if not _is_for(command, flight):
        return False
    if getattr(command, "ms", None):
        end_ms = min(end_ms, begin_ms + command.ms)
    if isinstance(command, c.Cut | c.Lose | c.LoseMessage) or getattr(command, "lost", False):
        return lost is not None and lost.why == "loss" and begin_ms <= lost.at_ms <= end_ms
    if not begin_ms - 3 <= sent.at_ms <= end_ms:  # a message that is in flight takes up to 3 ms
        return False
    if isinstance(command, c.Duplicate) or getattr(command, "copies", False):
        return len(flight.arrivals) > 1
    return (flight.arrivals or [lost.at_ms if lost else math.inf])[0] > max(begin_ms, sent.at_ms + 3)


def _effect(hit: Sequence[Flight], value: str | None) -> str:
    """Name a message with the value that we follow."""
    for flight in hit:
        late = not flight.arrivals or flight.arrivals[-1] - flight.sent.at_ms >= LATE_MS
        if late and contains(flight.message.data, value):
            return f" At {flight.sent.at_ms:.0f} ms, that hits {_named(flight, value)}."
    return ""


def _named(flight: Flight, value: str | None) -> str:
    carries = f" with {short(value)}" if contains(flight.message.data, value) else ""
    return f"{flight.sent.kind}{carries} from {flight.sent.node} to {flight.sent.to}"
