"""Help: the text of `:help` in the lab, for all commands or for one of them."""

from __future__ import annotations

import msgspec

from kvlab.script.commands import COMMANDS, USAGE
from kvlab.script.conditions import CONDITION_USAGE
from kvlab.script.parse import parse_line

NODE = (
    "NODE is a name such as n1. `cart:42#1` means the first replica of cart:42, even if it's dead, and "
    "`cart:42#out` the first node that isn't a replica. Stage 10 also accepts `leader`, `follower` and "
    "`follower2`. These wait until a leader is elected. After `kill leader`, `restart leader` restarts the "
    "killed node."
)
NODE_BRIEFLY = "NODE is a name such as n1, or a place such as `cart:42#1`. See :help kill"
"""For a page that needs the room for the conditions."""

EXPLAINED = {name: kinds[0].explained() for name, kinds in COMMANDS.items()}
"""What each command does."""

_NOT_LISTED = ("cluster", "message")

OVERVIEW = {name: usage for name, usage in USAGE.items() if name not in _NOT_LISTED} | {
    "lose": "lose NODE [NODE] 10%, or as deliver",
    "deliver": "deliver MESSAGE from NODE to NODE",
    "repeat": "repeat MESSAGE from NODE to NODE",
    "hold": "hold MESSAGE [to NODE] as NAME",
    "wait": "wait 2s, or wait until CONDITION",
    "check": "check GUARANTEE",
    "load": "load 200/s for 10s, or load stop",
    "show": "show servers|ring|quorum|clocks|...",
}
"""What you can type in the lab. It must fit on one screen of 24 rows."""


class Page(msgspec.Struct, frozen=True):
    """A title and paragraphs. If they are `short`, two may stand side by side."""

    title: str
    paragraphs: tuple[str, ...]
    short: bool = False
    verbatim: bool = False  # each paragraph is a line, with its spaces


def help_on(topic: str) -> Page:
    """Return the page about a command, or about all if `topic` is "". Raises ScriptError if there is none."""
    if not topic:
        typed = tuple(OVERVIEW.values())
        return Page("LINES YOU CAN TYPE   [optional]   details: :help put", typed, short=True)
    if topic not in USAGE:
        parse_line(topic)  # raises an error that names the nearest command
    paragraphs = [_breakable(USAGE[topic]), EXPLAINED[topic]]
    conditions = "CONDITION" in USAGE[topic]
    if conditions:
        paragraphs.append("CONDITION is one of these. All accept = and !=. Numbers also accept < <= > >=")
        paragraphs += CONDITION_USAGE.values()
    if "NODE" in " ".join(paragraphs):
        paragraphs.append(NODE_BRIEFLY if conditions else NODE)
    return Page(f"HELP ON {topic}", tuple(paragraphs), short=conditions)


def _breakable(usage: str) -> str:
    """Put spaces into a long list of choices, so it can wrap."""
    return usage.replace("|", " | ") if max(map(len, usage.split())) > 40 else usage
