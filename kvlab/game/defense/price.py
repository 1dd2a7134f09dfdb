"""Price: what a choice costs on a good day, measured in a run without any fault."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing
from itertools import chain
from statistics import mean

from msgspec.structs import replace

from kvlab.course.chapters import Break
from kvlab.game.board import Board
from kvlab.game.defense.choice import Choice, defense_of
from kvlab.game.level import Price
from kvlab.script.commands import Get, Put
from kvlab.text.quoting import quoted
from kvlab.trace import events as e

VISITS = 10
"""How often Ann writes and reads. A message takes 0.5 to 3 ms, so one visit says little."""

WARMING_S = 3
"""By then, the servers have heard of each other, and have a leader if they need one."""

NOTICING_S_MAX = 15

KEY = "cart:42"
"""For a level whose customers name no key."""


class GoodDay:
    """A run in which Ann writes a key and reads it, again and again. Then the cluster is idle."""

    def __init__(self, board: Board) -> None:
        self.board = board
        key = quoted(board.key if board.has_cards else KEY)
        writes_at, reads_at = _first_server(board, Put), _first_server(board, Get)
        visit = [f"put {key} bread via {writes_at} as ann", f"get {key} via {reads_at} as ann", "wait 10ms"]
        self.visits = board.run(visit * VISITS)

    def copies(self) -> str:
        return str(len({event.node for event in self.visits if isinstance(event, e.Stored)}))

    def messages(self) -> str:
        """Count those of one write and one read."""
        sent = [event for event in self.visits if isinstance(event, e.Sent) and event.op]
        return f"{len(sent) / VISITS:g}"

    def waiting(self) -> str:
        ended = [event for event in self.visits if isinstance(event, e.OpEnded)]
        write, read = (mean(one.took_ms for one in ended if one.kind == kind) for kind in ("put", "get"))
        return f"{write:.1f} + {read:.1f} ms"

    def background(self) -> str:
        """Count the messages of an idle second."""
        return str(sum(isinstance(event, e.Sent) for event in self.board.run(["wait 1s"])))

    def noticing(self) -> str:
        """Kill a server, and return how long it takes until all others have marked it as failed."""
        model = self.board.model
        *others, victim = model.nodes
        killed_ms = model.at_ms
        self.board.run([f"kill {victim}"])
        for _ in range(NOTICING_S_MAX):
            self.board.run(["wait 1s"])
            nodes = [model.nodes[name] for name in others]
            if nodes and all(node.beliefs.get(victim) == "failed" for node in nodes):
                return f"{(max(node.believed_ms[victim] for node in nodes) - killed_ms) / 1000:.1f} s"
        return f"over {NOTICING_S_MAX} s"


def _first_server(board: Board, request: type[Put | Get]) -> str:
    """Return the first one that the level's customers ask for this, or else for anything."""
    commands = [wish.command for errand in chain(*board.errands.values()) for wish in errand]
    fitting = [command for command in commands if isinstance(command, request)]
    return next((str(command.via) for command in (*fitting, *commands) if command.via), "n1")


PRICES: dict[Price, tuple[str, Callable[[GoodDay], str]]] = {
    "copies": ("copies", GoodDay.copies),
    "messages": ("messages", GoodDay.messages),
    "waiting": ("write + read", GoodDay.waiting),
    "background": ("messages/s", GoodDay.background),
    "noticing": ("death noticed", GoodDay.noticing),
}
"""The head of each column, and what measures it. The last one kills a server, so it must stay the last."""


def price_of(choice: Choice) -> tuple[str, ...]:
    """Return the columns that the defense names. Raises UserError."""
    defense = defense_of(choice.level)
    level = replace(choice.level, cluster=choice.cluster, setup=(f"wait {WARMING_S}s",), inbox=())
    level = replace(level, breaks=Break(level.breaks.guarantee))  # without its rules
    with closing(Board(level)) as board:
        day = GoodDay(board)
        found = {price: measure(day) for price, (_, measure) in PRICES.items() if price in defense.prices}
    return tuple(found[price] for price in defense.prices)
