"""Customers: who acts, which server each one talks to, and the lines of their requests.

Ann's lines have no `as`, like those of the tours and the demos. So she goes on with the context that a script
has left her. Such lines have a context for each server, so after a move her write is `roaming`.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice

from msgspec.structs import replace

from kvlab.copies import Key
from kvlab.facts.stale_replicas import copies_of, replicas_of
from kvlab.lab import sample_writes
from kvlab.messages import NodeId
from kvlab.script.client import NOTHING, Client
from kvlab.script.commands import Begin, Command, Delete, Get, Put
from kvlab.script.noderef import Outside, ReplicaOf
from kvlab.text.script_words import quoted
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation

ANN, BEN = "Ann", "Ben"
IN_A_SCRIPT = {ANN: "", BEN: "ben"}


def running(model: Model) -> list[NodeId]:
    return [name for name, node in model.nodes.items() if node.state == "up"]


def as_default_client(command: Command, model: Model, client: Client | None) -> Command:
    """Give each request that the lab calls Ann's the same context: with `as ann` or no name, at any node."""
    request = command.command if isinstance(command, Begin) else command
    if not isinstance(request, Put | Get | Delete) or (request.name or ANN).capitalize() != ANN:
        return command
    if isinstance(request, Put) and not request.blind and request.only_if is None:
        has_roamed = client is not None and client.has_roamed(request.key, _via(request, model))
        request = replace(request, roaming=request.roaming or has_roamed or bool(request.name))
    request = replace(request, name=None)
    return Begin(request) if isinstance(command, Begin) else request


def _via(request: Put, model: Model) -> NodeId:
    """Return the node that will get this request, or "" if the model can't tell."""
    match request.via:
        case None:
            nodes = running(model)
        case ReplicaOf(key, place):
            nodes = list(replicas_of(model, key)[place - 1 :])
        case Outside(key):
            nodes = [node for node in model.nodes if node not in replicas_of(model, key)]
        case _:
            nodes = [NodeId(str(request.via))]
    return next(iter(nodes), NodeId(""))


class Customers:
    """The two customers of one cluster. Its `client` remembers their requests, also those of a script."""

    def __init__(self, client: Client | None = None) -> None:
        self._client = client  # a recording has none
        self.active = ANN
        self.are_chosen = False
        """Whether you have chosen a customer or a server. Only then, the picture points them out."""
        self._servers = {} if client is None else client.last_via

    @property
    def other(self) -> str:
        return BEN if self.active == ANN else ANN

    def choose(self, name: str) -> None:
        self.active, self.are_chosen = name, True

    def reset(self) -> None:
        """Let Ann act again, and stop pointing her out."""
        self.active, self.are_chosen = ANN, False

    def connect(self, name: str, node: NodeId) -> None:
        self._servers[IN_A_SCRIPT[name]], self.are_chosen = node, True

    def server(self, model: Model, name: str = "") -> NodeId | None:
        """Return the server that a customer talks to, by default the active one. None: no server is up.

        If theirs is down, they go to another one, if possible on its side. They begin at opposite ends.
        """
        name = name or self.active
        up = running(model) if name == ANN else running(model)[::-1]
        last = self._servers.get(IN_A_SCRIPT[name])
        near = [] if last is None else [last, *(node for node in up if node in model.side_of(last))]
        return next((node for node in (*near, *up) if node in up), None)

    def are_apart(self, model: Model) -> bool:
        ann = self.server(model, ANN)
        return ann is not None and self.server(model, BEN) not in model.side_of(ann)

    def opposite_servers(self, model: Model, key: Key) -> dict[str, NodeId]:
        """Return a server for Ann on the first side of a cut, and one for Ben on the last. {}: there's none.

        A customer who has to move gets a replica of the key, if that side has one.
        """
        up = running(model)
        sides = [side for group in model.groups if (side := [node for node in group if node in up])]
        if len(sides) < 2:
            return {}
        servers = {}
        for name, side in ((ANN, sides[0]), (BEN, sides[-1])):
            wanted = (self._servers.get(IN_A_SCRIPT[name]), *replicas_of(model, key), *side)
            servers[name] = next(node for node in wanted if node is not None and node in side)
        return servers

    # -- requests ------------------------------------------------------------------------------------

    def get_line(self, model: Model, key: Key) -> str:
        return f"get {quoted(key)}{self._sender(model)}"

    def put_line(self, model: Model, key: Key, value: str = "") -> str:
        line = f"put {quoted(key)} {quoted(value or self.next_value(model, key))}{self._sender(model)}"
        via, client = self.server(model), self._client
        if client is not None and not client.world.stage.contexts:
            line = self._as_a_payment(line, model, key, has_conditions=client.world.stage.conditions)
        has_roamed = (
            self.active == ANN and client is not None and via is not None and client.has_roamed(key, via)
        )
        return f"{line} roaming" if has_roamed else line

    def _as_a_payment(self, line: str, model: Model, key: Key, *, has_conditions: bool) -> str:
        """Let a write to a gift card go by what is on the card: with an "only if", or else after a read."""
        balance = sample_writes.balance(key, self._on_their_side(model, key))
        if balance is None:
            return line
        if has_conditions:
            return f"{line} if {quoted(balance)}"
        seen = (op for op in self._requests(model, key) if op.outcome == "ok")
        knows = any(balance in (op.value, *op.values) for op in islice(seen, 1))
        return line if knows else f"{self.get_line(model, key)}\n{line}"

    def _requests(self, model: Model, key: Key) -> Iterator[TracedOperation]:
        """Yield the active customer's requests for this key, the newest first."""
        operations = reversed(model.operations.values())
        return (op for op in operations if op.key == key and (op.client.capitalize() or ANN) == self.active)

    def _on_their_side(self, model: Model, key: Key) -> list[bytes]:
        via = self.server(model)
        side = [] if via is None else model.side_of(via)
        return [value for copy in copies_of(model, key).stored if copy.node in side for value in copy.values]

    def _sender(self, model: Model) -> str:
        via = self.server(model)
        if self.active == BEN:
            return f" via {via} as {IN_A_SCRIPT[BEN]}"
        return "" if [via] == running(model)[:1] else f" via {via}"

    def next_value(self, model: Model, key: Key) -> str:
        """Return the cart that the active customer knows, with one more thing in it. Or pay from a gift card.

        With contexts, they know what they have seen. Otherwise, it's what the servers on their side have.
        """
        known, client = self._on_their_side(model, key), self._client
        everywhere = [value for copy in copies_of(model, key).stored for value in copy.values]
        has_contexts = client is not None and client.world.stage.contexts
        if client is not None and has_contexts:
            seen = client.last_seen.get((IN_A_SCRIPT[self.active], key), NOTHING).values
            known = [*seen] if seen or not sample_writes.is_a_card(key, known) else known
            last = next(self._requests(model, key), None)
            if last and last.outcome == "unknown" and last.value and not sample_writes.is_a_card(key, known):
                known = [last.value]  # they still want what they have tried to add
        return sample_writes.next_value(
            key, known, everywhere, is_ben=self.active == BEN, merges=has_contexts
        )
