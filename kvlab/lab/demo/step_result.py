"""Checkpoint: how a step of a demo left the cluster. The next question is about that.

Between two steps, you can try what the class asks for. `changes` says what is different since then. It
compares the cluster with how it was just before the first thing that you did. Repairs and gossip go on by
themselves, and change nothing that a question needs.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kvlab.copies import Key
from kvlab.facts.quorum_overlap import quorums_of
from kvlab.facts.stale_replicas import known_keys, values_on
from kvlab.lab.drawing.format_values import printable
from kvlab.lab.drivers.base import WorldDriver
from kvlab.lab.drivers.event_log import Timeline
from kvlab.script.client import Client, SeenValues
from kvlab.script.load_generator import KEY
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import AnyEvent, NodeDied, OpStarted, ScriptLine, Shown

NAMES_MAX = 3
"""Changes to name. A load makes more than fit."""


class Checkpoint(NamedTuple):
    """The end of a step: its place in the log, and its time. Later events can be about earlier things."""

    log: Timeline
    place: int
    at_ms: float
    client: Client
    seen: dict[tuple[str, Key], SeenValues]
    writes_of_others: int

    @classmethod
    def now(cls, driver: WorldDriver[Any]) -> Checkpoint:
        log, client = driver.timeline, driver.client
        return cls(log, log.end, driver.world.at_ms(), client, dict(client.seen), _writes_of_others(client))

    def others_have_written(self) -> bool:
        """Return whether a Redis client has written since."""
        return _writes_of_others(self.client) > self.writes_of_others

    def asked_to_see(self) -> bool:
        """Return whether you have made a request since, or chosen a picture. A load doesn't count."""
        model = self.log.model
        requests = (op.started_ms for op in model.operations.values() if not op.key.startswith(KEY))
        if any(at_ms > self.at_ms for at_ms in (model.shown.at_ms, *requests)):
            return True
        # Simulated time may have stood still since the step. Then only the log shows the order.
        at_the_same_time = range(max(self.place, self.log.first), self.log.place_at(self.at_ms))
        return any(self._asks_now(self.log.event(place)) for place in at_the_same_time)

    def _asks_now(self, event: AnyEvent) -> bool:
        is_request = isinstance(event, OpStarted) and not event.key.startswith(KEY)
        return event.at_ms == self.at_ms and (is_request or isinstance(event, Shown))

    def changes(self) -> list[str]:
        """Name the nodes, the keys and the rest that you have changed since."""

        def by_hand(event: AnyEvent) -> bool:
            return isinstance(event, ScriptLine | OpStarted | NodeDied) and event.at_ms >= self.at_ms

        first = self.log.after(self.place, by_hand)
        if first is None:
            return []
        before, now = (_state(self.log.model_at(place)) for place in (first - 1, self.log.end))
        names = [name for name in now | before if now.get(name) != before.get(name)]
        if not names and _values(self.client.seen) != _values(self.seen):  # a next write would replace more
            names = ["what Ann or Ben has seen"]
        more = len(names) - NAMES_MAX
        return [*names[:NAMES_MAX], f"{more} more"] if more > 0 else names


def _writes_of_others(client: Client) -> int:
    return (+client.writes_of_others).total()


def _values(seen: dict[tuple[str, Key], SeenValues]) -> dict[tuple[str, Key], tuple[bytes, ...]]:
    return {reader: one.values for reader, one in seen.items() if one.values}


def _state(model: Model) -> dict[str, object]:
    """Return everything that a question can be about, by its name."""
    state: dict[str, object] = {
        name: (node.state, node.generation, node.skew_ms) for name, node in model.nodes.items()
    }
    state["the network"] = model.groups, list(model.links.values())
    state["R and W"] = quorums_of(model)
    for key in known_keys(model):
        state[printable(key)] = [values_on(model, name, key) for name in model.nodes]
    return state
