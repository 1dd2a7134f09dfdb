"""Parse the requests ("errands") of a level's clients into scenario commands."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.errors import UserError
from kvlab.facts.message_labels import shown
from kvlab.script.commands import Delete, Get, Put
from kvlab.script.noderef import NodeName
from kvlab.script.parse import ScriptError, parse_line

Request = Put | Get | Delete

FOUND = b"?"
"""In place of a key: one that the player has found in the trees."""
CHANGE = re.compile(r"(?:add (?P<added>\w+) to|take (?P<taken>\w+) from) (?P<key>\S+)(?P<rest>.*)")


class RequestTemplate(NamedTuple):
    """One alternative for a request. The board fills in what depends on the game's state."""

    command: Request
    added: bytes = b""
    taken: bytes = b""
    """An item that the customer adds to the cart that they have last seen, or takes out of it."""

    def after(self, seen: Sequence[bytes]) -> RequestTemplate:
        """Return it for a customer who has last seen these values."""
        if not (self.added or self.taken):
            return self
        items = {item for value in seen for item in value.split(b",")} | {self.added}
        cart = b",".join(sorted(items - {self.taken, b""}))
        return self._replace(command=replace(self.command, value=cart))

    def changed(self, **fields: object) -> RequestTemplate:
        return self._replace(command=replace(self.command, **fields))

    def in_words(self, *, with_key: bool = False) -> str:
        command, key = self.command, shown(self.command.key)
        if self.added or self.taken:
            return f"adds {shown(self.added)}" if self.added else f"takes the {shown(self.taken)} out"
        if isinstance(command, Delete):
            return f"deletes {key}"
        if isinstance(command, Put):
            return f"writes {shown(command.value)}{f' to {key}' if with_key else ''}"
        if command.key == FOUND:
            return "reads the found cart"
        return f"reads {key}" if with_key else "reads"


def as_command(line: str) -> str:
    """Return an errand's line as a scenario can read it. `add` and `take` become a put of their item."""
    change = CHANGE.fullmatch(line)
    if change is None:
        return line
    return f"put {change['key']} {change['added'] or change['taken']}{change['rest']}"


def errands_of(customer: str, lines: Sequence[str | Sequence[str]]) -> list[list[RequestTemplate]]:
    """Return the ways to do each errand. Raises UserError."""
    choices = [[line] if isinstance(line, str) else line for line in lines]
    return [[_template(customer, line) for line in choice] for choice in choices]


def _template(customer: str, line: str) -> RequestTemplate:
    try:
        command = parse_line(as_command(line))
    except ScriptError:
        if line.startswith(("add ", "take ")):
            raise UserError(
                f"{customer} can't do `{line}`. Write `add ITEM to KEY` or `take ITEM from KEY`"
            ) from None
        raise
    if not isinstance(command, Request) or not isinstance(command.via, NodeName | None):
        raise UserError(f"{customer} can't do `{line}`. Write a put, get or del: `get cart:42 via n1`")
    items = change.groupdict("") if (change := CHANGE.fullmatch(line)) else {"added": "", "taken": ""}
    return RequestTemplate(replace(command, name=customer), items["added"].encode(), items["taken"].encode())
