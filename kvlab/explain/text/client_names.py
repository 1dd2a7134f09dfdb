"""Name the clients. A name that the scenario gives after `as` stays. Otherwise, a node's client gets ours."""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import chain, count

from kvlab.check.history import Operation
from kvlab.explain.analysis.contradiction import node_of
from kvlab.explain.recording.replay import MARGIN_MS, Replay
from kvlab.script.commands import At, Begin, Command, Delete, Get, Put, Then
from kvlab.script.noderef import NodeName
from kvlab.script.step_result import Step

CUSTOMER = "A customer"
OUR_NAMES = ("Ann", "Ben", "Cleo", "Dan", "Eve", "Finn", "Gus", "Hana", "Ivo")
OF_AN_OPERATION = re.compile(r"[a-z]\d*|last\d+")
"""With `chance=named`, a name such as w3 or last2 stands for one operation. The fuzzer has made it up."""


class ClientNames:
    """The clients of one run. Those in the headline get the first names."""

    def __init__(self, replay: Replay, headline_ops: Sequence[Operation]) -> None:
        self._replay = replay
        self._known: dict[Operation, str] = {}  # an `expect` line has no place for a name
        taken = {self._name_in(command).lower() for command in replay.scenario.commands}
        numbered = (f"client {number}" for number in count(len(OUR_NAMES) + 1))
        free = chain((name for name in OUR_NAMES if name.lower() not in taken), numbered)
        unnamed = [op for op in headline_ops if not self.given_name(op)]
        nodes = [*map(node_of, unnamed), *map(node_of, replay.report.history), *replay.record.watches]
        self.made_up = dict(zip(dict.fromkeys(filter(None, nodes)), free, strict=False))
        """For each node, the name of its client if the scenario gives none."""

    def make_up_none(self, wrong: Operation | None, client: str) -> None:
        """Use only real names from now on, as a violation's headline does. `client` has made `wrong`."""
        self.made_up = {}
        if wrong is not None and client:
            self._known[wrong] = client

    def of(self, op: Operation) -> str:
        """Return the name of this operation's client, to begin a sentence with."""
        name = self._known.get(op) or self.given_name(op) or self.made_up.get(node_of(op), CUSTOMER)
        return name[0].upper() + name[1:]

    def within_a_sentence(self, op: Operation) -> str:
        return CUSTOMER.lower() if (name := self.of(op)) == CUSTOMER else name

    def _name_in(self, command: Command) -> str:
        if isinstance(command, At | Then | Begin):
            return self._name_in(command.command)
        if not isinstance(command, Put | Get | Delete) or not command.name:
            return ""
        names_operations = self._replay.config.chance == "named"
        return "" if names_operations and OF_AN_OPERATION.fullmatch(command.name) else command.name

    def given_name(self, op: Operation) -> str:
        """With `chance=named`, the history has no names. Then look for the operation's line."""
        client = op.session.partition(" as ")[2]
        if client or self._replay.config.chance != "named":
            return client
        lines = [line for line in self._replay.report.steps if has_made(line, op)]
        nearest = min(lines, key=lambda line: abs(line.at_ms - op.start_ms), default=None)
        return "" if nearest is None else self._name_in(nearest.command)


def has_made(line: Step, op: Operation) -> bool:
    """Return whether this line of the scenario has made this operation."""
    command = line.command.command if isinstance(line.command, Begin) else line.command
    if not isinstance(command, Put | Get | Delete) or isinstance(command, Get) != (op.kind == "get"):
        return False
    if isinstance(command.via, NodeName) and str(command.via) != node_of(op):
        return False
    end_ms = op.end_ms if isinstance(line.command, Begin) else line.at_ms + line.took_ms
    is_same_time = abs(line.at_ms - op.start_ms) + abs(end_ms - op.end_ms) < MARGIN_MS
    return is_same_time and (command.key, getattr(command, "value", None)) == (op.key, op.value)
