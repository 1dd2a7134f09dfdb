"""The simulated cluster of one game, with its clients and its undelivered messages."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from contextlib import nullcontext
from functools import lru_cache
from itertools import chain
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.config import OwnCode
from kvlab.copies import Key
from kvlab.course.breaking.attempt import Attempt, Became, Broken
from kvlab.design.disk.serialize import text_of
from kvlab.errors import UserError
from kvlab.game import goals
from kvlab.game.client_requests import FOUND, RequestTemplate, errands_of
from kvlab.game.diagrams.merkle_trees import Forest
from kvlab.game.level import Level
from kvlab.game.level.setup_cache import run_setup
from kvlab.game.node_variables import Inspector, Variables
from kvlab.game.source_view import LineWatch
from kvlab.messages import OpId
from kvlab.script.commands import Deliver, Get, LoseOne, Repeat
from kvlab.script.noderef import NodeName
from kvlab.script.parse import Line, parse_line
from kvlab.script.run import config_of
from kvlab.script.validate import validated
from kvlab.trace import events
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation

ByHand = type[Deliver | LoseOne | Repeat]

_parsed = lru_cache(maxsize=512)(parse_line)
"""A search runs the same lines in each of its games."""


class Role(NamedTuple):
    """Identifies a message across replays of a game on different clusters, where its id differs."""

    errand: tuple[str, int] | None
    """The customer, and which of their errands. None: it's background work."""
    kind: str
    sender: str
    to: str
    earlier: int
    """How many messages agree with it in all other fields."""


class Board:
    """Starts the level's cluster, or another one, and runs the level's setup. Raises UserError.

    `pieces` are the reader's, and run in each server.
    """

    def __init__(self, level: Level, cluster: str = "", *, pieces: OwnCode | None = None) -> None:
        self.level = level
        self.errands = {name: errands_of(name, lines) for name, lines in level.customers.items()}
        """For each customer and each of their errands, the ways that the player can choose from."""
        self.keys = _keys_of(self.errands, may_differ=level.hidden)
        """Those that the customers use."""
        _check_the_board(level, self.keys)
        self.is_the_cure = bool(cluster)
        self.is_hidden = level.hidden and not self.is_the_cure
        """Whether the cards still hide what they store."""
        self.lines = level.opening(cluster)
        """The scenario so far."""
        scenario = validated("\n".join(self.lines), level.title, folder=Path(level.folder))
        self.attempt = Attempt(level.breaks, scenario, replace(config_of(scenario), own_code=pieces))
        self.error = ""
        """The first one that the code of a server has raised, with its file and line."""
        self.model = Model(self.attempt.world.config)
        self.begun: dict[str, list[TracedOperation]] = {name: [] for name in level.customers}
        self.roles: dict[str, Role] = {}
        """Of each message that can wait, by its name."""
        self._errand_of: dict[OpId, tuple[str, int]] = {}
        self._alike: Counter[Role] = Counter()
        self._seen = 0  # events
        if level.wins is not None and not self.has_cards:
            run_setup(self.attempt, scenario)
        else:  # the checker and the cards need each write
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
        self.inspector = Inspector(level, self.design, self.attempt.world)
        self.line_watch = LineWatch(self.design, [level.decides, *self.inspector.added.attributes])
        self.remember_cards()

    def close(self) -> None:
        self.attempt.close()

    def proof_so_far(self) -> Broken | None:
        """Return the verdict if the game is won already, and else None. This doesn't touch the cluster."""
        if self.level.wins is None:
            return self.attempt.proof_so_far()
        verdict = goals.verdict_on(self.level.wins, self.model, self.begun, is_over=self.is_decided())
        return verdict if verdict.became is Became.BROKEN else None

    def finish(self) -> Broken:
        """Judge the game. The checker's last reads need a server."""
        if self.level.wins is not None:
            return goals.verdict_on(self.level.wins, self.model, self.begun, is_over=True)
        if not self.attempt.world.up():
            return Broken(Became.UNDECIDED, "all servers are dead")
        return self.attempt.finish()

    @property
    def key(self) -> Key:
        """Return the key that the cards show."""
        return next((begun[0].key for begun in self.begun.values() if begun), self.keys[0])

    @property
    def has_cards(self) -> bool:
        """Return whether the level names a key. If it doesn't, its picture is the whole board."""
        return self.keys != [FOUND]

    @property
    def has_writes(self) -> bool:
        """Return whether a customer's errand changes a key."""
        return any(not isinstance(choices[0].command, Get) for choices in chain(*self.errands.values()))

    def owners(self) -> dict[Key, str]:
        """Return the first customer of each key."""
        owners: dict[Key, str] = {}
        for customer, errands in self.errands.items():
            for template in chain(*errands):
                owners.setdefault(template.command.key, customer)
        return owners

    def forest(self) -> Forest:
        return Forest(self.attempt.world, self.key, self.lines, self.level.may.look)

    def variables(self) -> Variables:
        return self.inspector.variables(text_of(self.key))

    def begin_move(self, message: events.Sent | None) -> None:
        """Note how things are now, so the picture can show what the next lines do."""
        self.line_watch.begin("" if message is None else message.to)
        self.remember_cards()

    def remember_cards(self) -> None:
        """Note what the cards show that no event compares, so a sentence can tell what has changed."""
        self.variables_before, self.data_before = self.variables(), self.inspector.all_data()
        self.roles_before = {name: (node.role, node.term) for name, node in self.model.nodes.items()}

    def run(self, texts: Sequence[str]) -> list[events.AnyEvent]:
        """Run more lines of the scenario, and return what happened."""
        numbered = enumerate(texts, start=len(self.lines) + 1)
        lines = [Line(number, text, _parsed(text)) for number, text in numbered]
        with self.line_watch.watching() if self.design else nullcontext():
            self.attempt.run(lines)
        self.lines += texts
        return self.look()

    def wait_for_answers(self) -> list[events.AnyEvent]:
        """Let time pass until no customer waits, if the player has no move that could answer one."""
        happened: list[events.AnyEvent] = []
        if self.level.wins is not None and not self.level.inbox and not self.level.may.wait:
            while self.attempt.session.is_waiting:  # each client gives up in the end
                happened += self.run(["wait 500ms"])
        return happened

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
        self.model.at_ms = self.attempt.world.at_ms()  # a heartbeat also ages between two events
        return happened

    def _give_role(self, sent: events.Sent) -> None:
        if sent.kind in self.level.inbox:
            first = Role(self._errand_of.get(sent.op), sent.kind, sent.node, sent.to, 0)
            self.roles[sent.msg] = first._replace(earlier=self._alike[first])
            self._alike[first] += 1

    def _new_events(self) -> list[events.AnyEvent]:
        happened, self._seen = self.attempt.events[self._seen :], len(self.attempt.events)
        self.error = self.error or next((one.error for one in happened if type(one) is events.NodeFault), "")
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

    def errands_so_far(self) -> list[TracedOperation]:
        """Return those of all customers, in the order in which they began."""
        return [self.begun[customer][place] for customer, place in self._errand_of.values()]

    def next_errands(self, customer: str) -> list[RequestTemplate]:
        """Return what this customer can begin now, with its key, its value and its server."""
        begun, errands = self.begun[customer], self.errands[customer]
        if len(begun) == len(errands) or (begun and not begun[-1].outcome):
            return []
        wishes = []
        for template in self.choices(errands[len(begun)]):
            via = template.command.via or NodeName(next(iter(self.attempt.world.up()), ""))
            if self.is_up(str(via)):
                keys = self.forest().found() if template.command.key == FOUND else [template.command.key]
                wishes += [
                    template.after(self._last_seen(customer, key)).changed(key=key, via=via) for key in keys
                ]
        return wishes

    def _last_seen(self, customer: str, key: Key) -> Sequence[bytes]:
        """Return what the customer has last read or written, also in the setup."""
        for operation in reversed(self.model.operations.values()):
            if (operation.client, operation.key, operation.outcome) == (customer, key, "ok"):
                return operation.values if operation.value is None else [operation.value]
        return []

    def choices(self, errand: Sequence[RequestTemplate]) -> list[RequestTemplate]:
        """Return the ways to do an errand. Once a key is chosen, it stays."""
        chosen = [template for template in errand if template.command.key == self.key]
        return chosen if chosen and any(self.begun.values()) else list(errand)

    def is_decided(self) -> bool:
        """Return whether all reads have ended. In a level without reads: whether everything has."""
        reads: list[bool] = []  # whether each one has ended
        writes: list[bool] = []
        for customer, errands in self.errands.items():
            ended = sum(bool(operation.outcome) for operation in self.begun[customer])
            for place, choices in enumerate(errands):
                (reads if isinstance(choices[0].command, Get) else writes).append(place < ended)
        return all(reads) if reads else bool(writes) and all(writes) and not self.waiting()


def _keys_of(errands: dict[str, list[list[RequestTemplate]]], *, may_differ: bool) -> list[Key]:
    every = [{template.command.key: None for template in choices} for choices in chain(*errands.values())]
    keys = list(dict.fromkeys(chain(*every)))
    if not may_differ and any(len(choices) != len(keys) for choices in every):
        raise UserError(f"the picture shows one key, but the level's customers use {len(keys)}")
    return keys or [FOUND]


def _check_the_board(level: Level, keys: Sequence[Key]) -> None:
    """Refuse a level whose player couldn't see what they need. Raises UserError."""
    if level.may.look and level.picture != "trees":
        raise UserError('the level has `look`, so it needs picture = "trees"')
    if level.customers and FOUND in keys and not level.may.look:
        raise UserError("a customer reads the key ?, which the player can only find with `look` in [may]")
    if not level.customers and level.picture != "heartbeats":
        raise UserError('a level without customers has no cards, so it needs picture = "heartbeats"')
    if level.hidden and level.picture != "ring":
        raise UserError('the level is `hidden`, so it needs picture = "ring"')
