"""Describe the fault model of a level: what the model checker may do there.

The text and the legal moves come from the same settings and the same table, so an author can't overstate it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence

from kvlab.errors import listed
from kvlab.game.client_requests import RequestTemplate, errands_of
from kvlab.game.level import Level
from kvlab.game.level.move_kinds import KINDS, Kind, MoveKind
from kvlab.script import commands as c
from kvlab.script.parse import parse_line

NUMBERS = {1: "one", 2: "two", 3: "three", 4: "four", 5: "five", 6: "six", 7: "seven", 8: "eight"}
REQUESTS = {c.Put: "write", c.Get: "read", c.Delete: "delete"}

TO_REPLICAS = {"Keep", "Fetch"}
"""The messages that carry a stage's writes and reads."""

HARMLESS = (c.Put, c.Get, c.Delete, c.Wait, c.WaitUntil, c.WaitFor, c.Expect, c.Say)
"""Lines of a setup that leave no fault behind."""


def fault_model_of(level: Level, servers: Collection[str], made: Counter[Kind] | None = None) -> str:
    """`servers` are all that the cluster has. A move that may only use some of them names those.

    `made` has the most moves of each kind in one game. That can be fewer than the level allows: without an
    inbox, there is no message to lose.
    """
    most = Counter({kind: level.may.times(kind) for kind in KINDS}) if made is None else made
    parts = [*_requests(level, servers), *_faults(level, servers, most), *_repairs(level), _messages(level)]
    if prepared := [line for line in level.setup if not isinstance(parse_line(line), HARMLESS)]:
        return "; ".join([f"after `{', '.join(prepared)}`", *parts, "no other fault"])
    if not any(times and KINDS[kind].affects == "clock" for kind, times in most.items()):
        parts.append("clocks are right")
    return "; ".join([*parts, "no other fault"])


def _requests(level: Level, servers: Collection[str]) -> Iterator[str]:
    for name, lines in level.customers.items():
        requests = ", then ".join(_request(ways, servers) for ways in errands_of(name, lines))
        yield requests if len(level.customers) == 1 else f"{name.capitalize()}: {requests}"


def _request(ways: Sequence[RequestTemplate], servers: Collection[str]) -> str:
    what = dict.fromkeys(REQUESTS[type(way.command)] for way in ways)
    where = dict.fromkeys(str(way.command.via or "the first living server") for way in ways)
    request = f"one {listed(what, 'or')}"
    return request if set(where) >= set(servers) else f"{request} at {listed(where, 'or')}"


def _faults(level: Level, servers: Collection[str], most: Counter[Kind]) -> Iterator[str]:
    for kind, declared in KINDS.items():
        times, named = most[kind], level.may.servers(kind)
        if declared.counted_as is not None and times:
            one, several = declared.counted_as
            where = f" ({listed(named, 'or')})" if named and not set(named) >= set(servers) else ""
            when = _when(level) if declared.about in ("server", "cable") else ""
            yield f"{NUMBERS.get(times, times)} {one if times == 1 else several}{where}{when}"


def _when(level: Level) -> str:
    """Without an inbox, a request runs within one move. So no fault can catch it halfway."""
    if not level.customers:
        return ""
    if not level.may.later:
        return " before that"
    return "" if level.inbox else " before a request"


def _allowed(level: Level) -> list[MoveKind]:
    return [declared for kind, declared in KINDS.items() if level.may.times(kind)]


def _repairs(level: Level) -> Iterator[str]:
    if not level.may.repair:
        return
    allowed = _allowed(level)
    if any(declared.affects == "uptime" for declared in allowed):
        yield "restarts"
    if any(declared.harms_cables or declared.about == "cable" for declared in allowed):
        yield "the network may heal"


def _messages(level: Level) -> str:
    if not level.inbox:
        may_delay = any(declared.affects == "latency" for declared in _allowed(level))
        return "no other late message" if may_delay else "no late message"
    which = "messages" if set(level.inbox) >= TO_REPLICAS else f"{listed(level.inbox)} messages"
    return f"{which} in any order" if level.may.wait else f"{which} in any order, but no timeout"
