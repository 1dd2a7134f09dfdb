"""What a command is, and how a request finds its command. commands.py fills the table."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import TypeAlias

from kvlab.env import Work
from kvlab.world.process.resp.parser import Request
from kvlab.world.process.resp.replies import ErrorReply, bulks, text_of, wrong_number
from kvlab.world.process.resp.session import RedisSession

Handler: TypeAlias = Callable[[RedisSession, Request], Work[bytes]]


class Command:
    """A command. `usage` says which words it takes: "GET key", "PING [message]", "DEL key ...".

    Some have two words in their name, such as "CLIENT ID". Redis writes that as client|id.
    """

    def __init__(self, usage: str, summary: str, handler: Handler, group: str = "") -> None:
        self.usage, self.summary, self.handler, self.group = usage, summary, handler, group
        needed = re.sub(r"\[.*?\]|\.\.\.", "", usage).split()
        self.name = "|".join([word for word in needed if word.isupper()])
        self.least, self.most = len(needed), 2**31 if "[" in usage or "..." in usage else len(needed)

    def takes(self, request: Request) -> bool:
        """Return whether a request has enough words, and not too many for a command without options."""
        return self.least <= len(request) <= self.most


COMMANDS: dict[bytes, Command] = {}
"""All commands by name, in capitals."""

_SCRIPTS = (
    "ERR a node runs no scripts. For a lock in stages 1 and 10, use SET with NX, and DEL. Only in stage 1 "
    "can it expire"
)
REFUSED = {
    b"WATCH": "ERR a node has no WATCH. In stages 1 and 10, use SET with IFEQ or NX, or INCR",
    b"EVAL": _SCRIPTS,
    b"EVALSHA": _SCRIPTS,
    b"SCRIPT": _SCRIPTS,
}
"""Commands that are missing for a reason."""


def find(request: Request) -> Command:
    """Return the command that a request names. Raises ErrorReply if there is none that takes these words."""
    name = request[0].upper()
    row = COMMANDS.get(name)
    if row is None:
        unknown = f"ERR unknown command '{text_of(request[0])}'. KV.HELP lists those that a node has"
        raise ErrorReply(REFUSED.get(name, unknown))
    if not row.takes(request):
        raise wrong_number(row.name, row.usage)
    return row


async def subcommand(session: RedisSession, args: Request) -> bytes:
    """Carry out a command with two words in its name. With HELP as the second word, list them."""
    name, word = args[0].upper(), args[1].upper()
    if word == b"HELP":
        return bulks(described(name.decode() + " "))
    if name + b"|" + word not in COMMANDS:
        raise ErrorReply(f"ERR unknown subcommand '{text_of(args[1])}'. Try {name.decode()} HELP.")
    return await find([name + b"|" + word, *args[1:]]).handler(session, args)


def described(beginning: str) -> list[str]:
    """Return the usage and the summary of all commands that begin like this."""
    rows = [row for row in COMMANDS.values() if row.usage.startswith(beginning)]
    return [line for row in rows for line in (row.usage, f"    {row.summary}")]
