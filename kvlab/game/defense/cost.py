"""Measure what a configuration costs, in a run without faults."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from functools import cached_property
from itertools import chain
from math import ceil, inf
from statistics import fmean
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.course.exercise_interface import Break
from kvlab.game.defense.configuration import Configuration, Options, defense_of
from kvlab.game.level import Defense, Price
from kvlab.game.simulated_cluster import Board
from kvlab.text.script_words import quoted
from kvlab.trace import events as e

VISITS = 30
"""How often Ann writes and reads, at least. A message takes 0.5 to 3 ms, so one visit says little."""

WARMING_S = 3
"""By then, the servers have heard of each other, and have a leader if they need one."""

NOTICING_S_MAX = 15

KEY = "cart:42"
"""For a level whose customers name no key."""


Costs = tuple[float, ...]
"""One for each column. Infinite: what it waits for didn't happen."""


class FaultFreeRun:
    """A fault-free workload: one client writes and reads a key, equally often at each server, then idles."""

    def __init__(self, board: Board) -> None:
        self.board = board

    @cached_property
    def _visits(self) -> list[list[e.AnyEvent]]:
        """Return what has happened with each coordinator."""
        key, servers = quoted(self.board.key if self.board.has_cards else KEY), list(self.board.model.nodes)
        visits = []
        for server in servers:
            visit = [f"put {key} bread via {server} as ann", f"get {key} via {server} as ann", "wait 10ms"]
            visits.append(self.board.run(visit * ceil(VISITS / len(servers))))
        return visits

    def _answered(self, kind: str) -> list[e.OpEnded]:
        """Leave out errors. In a design, some servers may refuse all requests."""
        ended = (event for event in chain(*self._visits) if isinstance(event, e.OpEnded))
        return [one for one in ended if one.kind == kind and one.outcome == "ok"]

    def copies(self) -> float:
        holders = ({one.node for one in events if isinstance(one, e.Stored)} for events in self._visits)
        return _mean([len(nodes) for nodes in holders if nodes])

    def messages(self) -> float:
        """Count those of one write and one read."""
        sent = Counter(event.op for event in chain(*self._visits) if isinstance(event, e.Sent))
        return sum(_mean([sent[one.op] for one in self._answered(kind)]) for kind in ("put", "get"))

    def write_ms(self) -> float:
        return _mean([write.took_ms for write in self._answered("put")])

    def read_ms(self) -> float:
        return _mean([read.took_ms for read in self._answered("get")])

    def background(self) -> float:
        """Count the messages of an idle second."""
        return sum(isinstance(event, e.Sent) for event in self.board.run(["wait 1s"]))

    def noticing_s(self) -> float:
        """Kill a server, and return how long it takes until all others have marked it as failed."""
        model = self.board.model
        *others, victim = model.nodes
        killed_ms = model.at_ms
        self.board.run([f"kill {victim}"])
        for _ in range(NOTICING_S_MAX):
            self.board.run(["wait 1s"])
            nodes = [model.nodes[name] for name in others]
            if nodes and all(node.beliefs.get(victim) == "failed" for node in nodes):
                return (max(node.believed_ms[victim] for node in nodes) - killed_ms) / 1000
        return inf


def _mean(numbers: Sequence[float]) -> float:
    return fmean(numbers) if numbers else inf


class Column(NamedTuple):
    price: Price
    measure: Callable[[FaultFreeRun], float]
    words: str
    special: dict[float, str]
    """The words for some costs. The simulator doesn't time a server's own work, so 0 ms would be false."""
    noise: float = 0
    """A difference up to this comes from chance."""

    def shown(self, cost: float) -> str:
        return self.special.get(cost) or self.words.format(cost)


COLUMNS = (
    Column("copies", FaultFreeRun.copies, "{:g} copies", {1: "1 copy", inf: "no copy"}),
    Column("messages", FaultFreeRun.messages, "{:g} messages", {1: "1 message", inf: "no answer"}),
    Column(
        "waiting", FaultFreeRun.write_ms, "write {:.1f} ms", {0: "local write", inf: "no write"}, noise=0.45
    ),
    Column("waiting", FaultFreeRun.read_ms, "read {:.1f} ms", {0: "local read", inf: "no read"}, noise=0.45),
    Column("background", FaultFreeRun.background, "{:g} messages/s", {}),
    Column(
        "noticing",
        FaultFreeRun.noticing_s,
        "death seen in {:.1f} s",
        {inf: f"death unseen for {NOTICING_S_MAX} s"},
    ),
)
"""The last one kills a server, so it must stay the last."""


def _columns_of(defense: Defense) -> list[Column]:
    return [column for column in COLUMNS if column.price in defense.prices]


def method_of(defense: Defense) -> str:
    """Say how the prices of requests are measured, if the defense has any."""
    if not {"copies", "messages", "waiting"} & set(defense.prices):
        return ""
    times = " Times are only those between servers." if "waiting" in defense.prices else ""
    return f"Prices: one write and one read without faults, averaged over all coordinators.{times}"


def price_of(choice: Configuration) -> Costs:
    """Measure the columns that the defense names. Raises UserError."""
    level = replace(choice.level, cluster=choice.cluster, setup=(f"wait {WARMING_S}s",), inbox=())
    level = replace(level, breaks=Break(level.breaks.guarantee))  # without its rules
    with closing(Board(level)) as board:
        day = FaultFreeRun(board)
        return tuple(round(column.measure(day), 1) for column in _columns_of(defense_of(level)))


def differences(defense: Defense, prices: Mapping[Options, Costs]) -> dict[Options, tuple[str, ...]]:
    """Put each price into words, without the columns in which all are alike."""
    words: dict[Options, tuple[str, ...]] = dict.fromkeys(prices, ())
    for place, column in enumerate(_columns_of(defense)):
        costs = {options: price[place] for options, price in prices.items()}
        if costs and max(costs.values()) > min(costs.values()) + column.noise:
            for options, cost in costs.items():
                words[options] += (column.shown(cost),)
    return words
