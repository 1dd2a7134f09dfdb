"""Board: the running cluster of one game, its customers, and the messages that wait."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from contextlib import nullcontext
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.copies import Key
from kvlab.course.breaking.attempt import Attempt, Became, Broken
from kvlab.design.packing import text_of
from kvlab.errors import UserError
from kvlab.game.code import LineWatch
from kvlab.game.level import Level
from kvlab.game.variables import Variables, variables_in
from kvlab.messages import OpId
from kvlab.script.commands import Delete, Deliver, Get, LoseOne, Put, Repeat
from kvlab.script.noderef import NodeName
from kvlab.script.parse import Line, parse_line
from kvlab.script.rehearsal import rehearsed
from kvlab.trace import events
from kvlab.trace.model import Model
from kvlab.trace.operation import TracedOperation

ByHand = type[Deliver | LoseOne | Repeat]
Request = Put | Get | Delete


class Role(NamedTuple):
    """The part that a message plays. In the same game on another cluster, its name differs, but not this."""

    errand: tuple[str, int] | None
    """The customer, and which of their errands. None: it's background work."""
    kind: str
    sender: str
    to: str
    earlier: int
    """How many messages agree with it in all other fields."""


class Board:
    """Starts the level's cluster, or another one, and runs the level's setup. Raises UserError."""

    def __init__(self, level: Level, cluster: str = "") -> None:
        self.level = level
        self.errands = {name: _errands(name, lines) for name, lines in level.customers.items()}
        """For each customer and each of their errands, the commands that the player can choose from."""
        self.keys = _keys_of(self.errands)
        """Those that the player can choose from."""
        self.lines = level.opening(cluster)
        """The scenario so far."""
        scenario = rehearsed("\n".join(self.lines), level.title, folder=Path(level.folder))
        self.attempt = Attempt(level.breaks, scenario)
        self.model = Model(self.attempt.world.config)
        self.begun: dict[str, list[TracedOperation]] = {name: [] for name in level.customers}
        self.roles: dict[str, Role] = {}
        """Of each message that can wait, by its name."""
        self._errand_of: dict[OpId, tuple[str, int]] = {}
        self._alike: Counter[Role] = Counter()
        self._seen = 0  # events
        self.attempt.run(scenario.lines)
        if (failure := self.attempt.failure) is not None:
            found = f"line {failure.line} expects {failure.expected}, but finds {failure.found}"
            raise UserError(f"the level's setup fails: {found}")
        for event in self._new_events():
            self.model.apply(event)
        for sent in self.model.in_flight.values():  # the setup hasn't waited for these
            self._give_role(sent)
        stage = self.attempt.world.stage
        self.design = stage.file if stage.calls else ""
        """The file that the servers run. "": they run a stage."""
        self.line_watch = LineWatch(self.design)
        self.variables_before = self.variables()

    def close(self) -> None:
        self.attempt.close()

    def finish(self) -> Broken:
        """Let the checker judge. Its last reads need a server."""
        if not self.attempt.world.up():
            return Broken(Became.UNDECIDED, "all servers are dead")
        return self.attempt.finish()

    @property
    def key(self) -> Key:
        """Return the key that the picture shows."""
        return next((begun[0].key for begun in self.begun.values() if begun), self.keys[0])

    def variables(self) -> Variables:
        return variables_in(self.attempt.world, self.level.shows if self.design else {}, text_of(self.key))

    def begin_move(self, message: events.Sent | None) -> None:
        """Note how things are now, so the picture can show what the next lines do."""
        self.line_watch.begin("" if message is None else message.to)
        self.variables_before = self.variables()

    def run(self, texts: Sequence[str]) -> list[events.AnyEvent]:
        """Run more lines of the scenario, and return what happened."""
        numbered = enumerate(texts, start=len(self.lines) + 1)
        lines = [Line(number, text, parse_line(text)) for number, text in numbered]
        with self.line_watch.watching() if self.design else nullcontext():
            self.attempt.run(lines)
        self.lines += texts
        return self.look()

    def look(self) -> list[events.AnyEvent]:
        """Take in what has happened since the last look, and return it."""
        happened = self._new_events()
        for event in happened:
            self.model.apply(event)
            if isinstance(event, events.OpStarted) and event.client in self.begun:
                self._errand_of[event.op] = event.client, len(self.begun[event.client])
                self.begun[event.client].append(self.model.operations[event.op])
            elif isinstance(event, events.Sent):
                self._give_role(event)
        return happened

    def _give_role(self, sent: events.Sent) -> None:
        if sent.kind in self.level.inbox:
            first = Role(self._errand_of.get(sent.op), sent.kind, sent.node, sent.to, 0)
            self.roles[sent.msg] = first._replace(earlier=self._alike[first])
            self._alike[first] += 1

    def _new_events(self) -> list[events.AnyEvent]:
        happened, self._seen = self.attempt.events[self._seen :], len(self.attempt.events)
        return happened

    # -- messages --------------------------------------------------------------------------------

    def waiting(self) -> list[events.Sent]:
        """Return the messages in all inboxes, the oldest first."""
        return [self.attempt.sent(message.msg) for message in self.attempt.world.network.waiting()]

    def leftovers(self) -> list[events.Sent]:
        """Return the harmless messages whose customer has an answer already."""
        ended = {operation.op for begun in self.begun.values() for operation in begun if operation.outcome}
        return [sent for sent in self.waiting() if sent.kind in self.level.harmless and sent.op in ended]

    def line_for(self, command: ByHand, sent: events.Sent) -> str:
        """Return the line that does this to a message."""
        alike = self.attempt.world.network.between(sent.kind, sent.node, sent.to)
        nth = [message.msg for message in alike].index(sent.msg) + 1
        return str(command(sent.kind, NodeName(sent.node), NodeName(sent.to), nth if nth > 1 else None))

    # -- servers and customers -------------------------------------------------------------------

    def is_up(self, node: str) -> bool:
        return node in self.attempt.world.up()

    def next_errands(self, customer: str) -> list[Request]:
        """Return what this customer can begin now."""
        begun, errands = self.begun[customer], self.errands[customer]
        if len(begun) == len(errands) or (begun and not begun[-1].outcome):
            return []
        return [command for command in self.choices(errands[len(begun)]) if self.is_up(str(command.via))]

    def choices(self, errand: Sequence[Request]) -> list[Request]:
        """Return the ways to do an errand. Once a key is chosen, it stays."""
        is_chosen = any(self.begun.values())
        return [command for command in errand if command.key == self.key or not is_chosen]

    def is_decided(self) -> bool:
        """Return whether all reads have ended. In a level without reads: whether everything has."""
        reads: list[bool] = []  # whether each one has ended
        writes: list[bool] = []
        for customer, errands in self.errands.items():
            ended = sum(bool(operation.outcome) for operation in self.begun[customer])
            for place, choices in enumerate(errands):
                (reads if isinstance(choices[0], Get) else writes).append(place < ended)
        return all(reads) if reads else all(writes) and not self.waiting()


def _errands(customer: str, lines: Sequence[str | Sequence[str]]) -> list[list[Request]]:
    choices = [[line] if isinstance(line, str) else line for line in lines]
    return [[_errand(customer, line) for line in choice] for choice in choices]


def _errand(customer: str, line: str) -> Request:
    command = parse_line(line)
    if not isinstance(command, Request) or not isinstance(command.via, NodeName):
        raise UserError(f"{customer} can't do `{line}`. Write a put, get or del that names a server: via n1")
    return replace(command, name=customer)


def _keys_of(errands: dict[str, list[list[Request]]]) -> list[Key]:
    every = [choices for customers_own in errands.values() for choices in customers_own]
    keys = list(dict.fromkeys(command.key for choices in every for command in choices))
    if not keys or any({command.key for command in choices} != set(keys) for choices in every):
        raise UserError(f"the picture shows one key, but the level's customers use {len(keys)}")
    return keys
