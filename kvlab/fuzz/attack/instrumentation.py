"""Look into the nodes of a simulated cluster. What it sees chooses faults and reads, but never judges.

It knows no design. A value that the search has written is `v` and three digits, so it finds the values in
whatever a node saves.
"""

from __future__ import annotations

import operator
import re
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Sequence
from enum import StrEnum, auto
from functools import lru_cache, partial
from typing import Any

import msgspec

from kvlab.copies import Copy, Key
from kvlab.design.disk.aliases import ATOMS
from kvlab.design.disk.object_layout import attributes, is_yours
from kvlab.env import Change
from kvlab.messages import NodeId, OpId
from kvlab.trace import events
from kvlab.world.sim import SimWorld

VALUE = re.compile(rb"v\d\d\d")
_NUMBERED = re.compile(rb"[kv]?-?\d+")
_SINGLE = ATOMS | {tuple}


class Verb(StrEnum):
    """What a node can be seen to do. The comments say what `Signal.what` is then."""

    SENDS = auto()  # the type of the message
    BEGINS = auto()  # the same, but no message and no client has caused it
    SAVES = auto()  # the row, without its numbers
    REMEMBERS = auto()  # an attribute that has changed before a message, and that a kill would lose
    STORES = auto()  # nothing: it's the first to put a value into its store
    FORGETS = auto()  # a value that has just left its disk
    CONFIRMS = auto()  # nothing: a client has heard ok from it


class Signal(msgspec.Struct, frozen=True, gc=False, cache_hash=True):
    """What a node has just done. A run makes and looks up thousands, so this is no named tuple."""

    verb: Verb
    what: Any = None


@lru_cache(maxsize=4096)
def _saving(table: str, row: bytes, deletes: bool) -> Signal:
    """Return the signal of a saved row. Rows that differ only in a number give the same one."""
    return Signal(Verb.SAVES, (table, _NUMBERED.sub(b"", row), deletes))


class Probe:
    """Tells `notice` each signal, and the node that gave it."""

    def __init__(self, world: SimWorld, notice: Callable[[NodeId, Signal], None], *, memory: bool) -> None:
        """`memory`: also look at the nodes' attributes, which takes time."""
        self._world, self._tell, self._memory = world, notice, memory
        self.peers: dict[NodeId, NodeId] = {}
        """The node that last sent something to each node."""
        self.sent: deque[tuple[NodeId, str]] = deque(maxlen=40)
        """The senders and the types of the last messages."""
        self._heard_s: dict[NodeId, float] = {}
        self._saved: dict[NodeId, Counter[bytes]] = {}  # how often each value is on each disk
        self.ever_saved: set[bytes] = set()
        self._stored: set[bytes] = set()
        self._glances: dict[NodeId, dict[str, tuple[object, ...]]] = {}
        self._rows_saved = 0
        self._replicas: dict[Key, tuple[NodeId, ...]] = {}
        self.on_change: Callable[[NodeId, Key], None] | None = None
        """Hears of each write to a node's store."""
        world.network.tap, world.on_save = self._sends, self._saves
        world.watch(self._note, traffic=False)

    @property
    def work(self) -> int:
        """Return how many timers, messages and saved rows the cluster has had."""
        return self._world.loop.steps + self._rows_saved

    def stored(self, node: NodeId, key: Key) -> tuple[bytes, ...]:
        """Return what a node has in its store. Nothing while it's down."""
        life = self._world.network.lives.get(node)
        copy = None if life is None else life.host.node.store.peek(key, 0)
        return () if copy is None else copy.values

    def keepers(self, key: Key, nodes: Sequence[NodeId]) -> list[NodeId]:
        """Return those of these nodes that should have the key, and those that have it anyway."""
        if key not in self._replicas and (life := next(iter(self._world.network.lives.values()), None)):
            self._replicas[key] = life.host.placed(key)
        replicas = self._replicas.get(key) or nodes
        return [node for node in nodes if node in replicas or self.stored(node, key)]

    def has(self, node: NodeId, value: bytes) -> bool:
        """Return whether the value is anywhere on the node's disk."""
        return self._saved[node][value] > 0

    def busiest(self, nodes: Sequence[NodeId], beat: str = "") -> NodeId:
        """Return the last of these nodes that has sent a `beat`, or else the one that has sent most."""
        beating = (node for node, kind in reversed(self.sent) if kind == beat and node in nodes)
        return next(beating, None) or max(nodes, key=[node for node, _ in self.sent].count)

    def _notice(self, node: NodeId, signal: Signal) -> None:
        try:
            self._tell(node, signal)
        except Exception as error:  # in the node's step, a bug of ours would look like one of the design
            self._world.loop.call_exception_handler({"exception": error})

    def _note(self, event: events.AnyEvent) -> None:
        if type(event) is events.NodeReady:
            node, before = event.node, +self._saved.get(event.node, Counter())
            rows = self._world.disks[node].rows() if node in self._world.disks else []
            self._saved[node] = Counter(VALUE.findall(b" ".join(rows)))
            self._glances.pop(node, None)
            self._world.host(node).node.store.watch(partial(self._stores, node))
            for value in sorted(before.keys() - self._saved[node].keys()):
                self._notice(node, Signal(Verb.FORGETS, value))

    def _sends(self, node: NodeId, to: NodeId, kind: str, op: OpId) -> None:
        now_s = self._world.loop.now
        self.sent.append((node, kind))
        self.peers[to], self._heard_s[to] = node, now_s
        self._notice(node, Signal(Verb.SENDS, kind))
        if not op and now_s > self._heard_s.get(node, 0) + 0.005:
            self._notice(node, Signal(Verb.BEGINS, kind))
        if self._memory and (yours := getattr(self._world.host(node).node, "yours", None)):
            now = _glance(yours)
            before, self._glances[node] = self._glances.get(node, now), now
            for name in [name for name in now if _differ(before.get(name, ()), now[name])]:
                self._notice(node, Signal(Verb.REMEMBERS, name))

    def _saves(self, node: NodeId, changes: Sequence[Change]) -> None:
        if (saved := self._saved.get(node)) is None:
            return
        self._rows_saved += len(changes)
        disk, removed = self._world.disks[node], []
        for table, name, data in changes:
            removed += VALUE.findall(disk.row(table, name) or b"")
            if added := VALUE.findall(data or b""):
                saved.update(added)
                self.ever_saved.update(added)
            self._notice(node, _saving(table, name, data is None))
        for value in removed:
            saved[value] -= 1
            if not saved[value]:
                self._notice(node, Signal(Verb.FORGETS, value))

    def _stores(self, node: NodeId, key: Key, copy: Copy | None, why: str) -> None:
        if self.on_change is not None:
            self.on_change(node, key)
        if copy is not None and not self._stored.issuperset(copy.values):
            self._stored.update(copy.values)
            self._notice(node, Signal(Verb.STORES))


def _glance(node: object) -> dict[str, tuple[object, ...]]:
    """Return what each attribute has right now, without running any of the node's code."""
    found: dict[str, tuple[object, ...]] = {}
    for name, value in vars(node).items():
        if (kind := type(value)) in _SINGLE:
            found[name] = (value,)
        elif kind in (dict, defaultdict, Counter):
            found[name] = (*value, *value.values())
        elif kind in (list, set, deque):
            found[name] = tuple(value)
        elif is_yours(kind):
            found[name] = (value, *attributes(value).values())
    return found


def _differ(before: tuple[object, ...], now: tuple[object, ...]) -> bool:
    return len(before) != len(now) or not all(map(operator.is_, before, now))
