"""The table of move kinds.

A new fault of one server needs its name in `Kind`, a row in `KINDS`, and a field of `May` (schema.py).
"""

from __future__ import annotations

from typing import Literal, NamedTuple, TypeAlias

from kvlab.script.commands import Deliver, LoseOne, Repeat

Kind: TypeAlias = Literal[
    "errand", "deliver", "lose", "repeat", "wait", "look",
    "kill", "wipe", "elect", "add", "snip", "cut", "slow", "skew", "restart", "heal",
]  # fmt: skip

SLOW_S = 5
"""How long the messages of a slow server take. That's longer than gossip waits."""


class MoveKind(NamedTuple):
    """In each text, {} stands for the move's target."""

    about: Literal["customer", "message", "server", "cable", "hashes", "cluster"]
    label: str = ""
    lines: tuple[str, ...] = ()
    """Its scenario commands. Without them, moves.py makes the label and the lines from the position."""
    told: str = ""
    """The first sentence after the move. "": it depends on what has happened."""
    menu: str = ""
    """Several moves of this kind are one offer with this label, which leads to them."""
    counted_as: tuple[str, str] | None = None
    """What a fault model calls one such move, and several. None: `May` has no number for it."""
    needs: Literal["", "running", "stopped", "absent"] = ""
    """The state that its server must be in."""
    affects: Literal["", "uptime", "clock", "latency", "role"] = ""
    """Of its server. With "uptime", it stays down. The fault model and the narration depend on this."""
    harms_cables: bool = False
    """It's only possible while the network works."""
    starts_server: bool = False
    only_in_stages: bool = False
    command: type[Deliver | LoseOne | Repeat] | None = None
    """What it does to its message."""


KINDS: dict[Kind, MoveKind] = {
    "errand": MoveKind("customer"),
    "deliver": MoveKind("message", command=Deliver),
    "lose": MoveKind(
        "message",
        told='{} will never get "{message}".',
        menu="Lose a message",
        counted_as=("lost message", "lost messages"),
        command=LoseOne,
    ),
    "repeat": MoveKind(
        "message",
        told='Now {} has "{message}" twice in its inbox.',
        menu="Repeat a message",
        counted_as=("repeated message", "repeated messages"),
        command=Repeat,
    ),
    "wait": MoveKind(
        "cluster",
        "Let a second pass",
        ("wait 1s",),
        told="A second passes.",
        counted_as=("second of waiting", "seconds of waiting"),
    ),
    "look": MoveKind("hashes", told="You ask the trees what is below {}.", only_in_stages=True),
    "kill": MoveKind(
        "server",
        "Kill {}",
        ("kill {}",),
        told="{} is dead, and its memory is gone.",
        menu="Kill a server",
        counted_as=("death", "deaths"),
        needs="running",
        affects="uptime",
    ),
    "wipe": MoveKind(
        "server",
        "Wipe the disk of {}",
        ("kill {}", "restart {} empty"),
        told="{} starts again, with an empty disk.",
        menu="Wipe a disk",
        counted_as=("wiped disk", "wiped disks"),
        needs="running",
        starts_server=True,
    ),
    "elect": MoveKind(
        "server",
        "Let {} ask for votes",
        ("elect {}",),
        told="{} begins a new term, and asks for votes.",
        menu="Start an election",
        counted_as=("election", "elections"),
        needs="running",
        affects="role",
        only_in_stages=True,
    ),
    "add": MoveKind(
        "server",
        "Add the server {}",
        ("add {}",),
        told="{} joins the ring, and takes over some keys.",
        counted_as=("new server", "new servers"),
        needs="absent",
        only_in_stages=True,
    ),
    "snip": MoveKind("cable", told="The cable between {} is cut.", counted_as=("cut cable", "cut cables")),
    "cut": MoveKind(
        "server",
        "Cut {} off",
        ("partition {} | others",),
        told="No message gets to {} now, or from it.",
        menu="Cut a server off",
        counted_as=("server cut off", "servers cut off in turn"),
        needs="running",
        harms_cables=True,
    ),
    "slow": MoveKind(
        "server",
        "Make {} slow",
        (f"slow {{}} {SLOW_S}s",),
        told=f"Each message from or to {{}} now takes {SLOW_S} seconds.",
        menu="Make a server slow",
        counted_as=("slow server", "slow servers in turn"),
        needs="running",
        affects="latency",
        harms_cables=True,
    ),
    "skew": MoveKind(
        "server",
        "Set the clock of {} back",
        ("skew {} -1s",),
        told="The clock of {} is now one second behind.",
        menu="Set a clock back",
        counted_as=("wrong clock", "wrong clocks"),
        needs="running",
        affects="clock",
    ),
    "restart": MoveKind(
        "server", "Restart {}", ("restart {}",), told="{} runs again.", needs="stopped", starts_server=True
    ),
    "heal": MoveKind("cluster", "Heal the network", ("heal",), told="The network works again."),
}
"""A screen offers the faults in this order."""
