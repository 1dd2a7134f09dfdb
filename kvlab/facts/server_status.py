"""Each server as a reader sees it: its state, what it has of one key, and what is unusual about it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from typing import NamedTuple

import msgspec

from kvlab import stages
from kvlab.copies import Copy, Key
from kvlab.facts.ring import shares_of
from kvlab.facts.stale_replicas import KeyCopies, Standing, StoredCopy
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Holdings, KeptHint, Model, State, TracedNode


class Server(msgspec.Struct, frozen=True, kw_only=True):
    """One server. While it's down, it has nothing, and `had` says what it had."""

    node: TracedNode
    name: NodeId
    state: State
    side: int  # of a cut
    zone: str  # "" if all are in one
    replica: bool  # it may have to store the key
    values: tuple[bytes, ...]
    copy: Copy | None  # with its timestamp or clock, in stages that have them
    standing: Standing
    old: bool  # a later write has replaced one of its values
    is_partly_old: bool  # but another one is a sibling that stays
    known: bool  # False: it may have the key, but hasn't reported it, or the model has forgotten it
    hints: tuple[KeptHint, ...]
    had: tuple[bytes, ...]  # under the key. With `durable`, its disk still has all this
    had_copy: Copy | None
    had_keys: int
    had_hints: tuple[KeptHint, ...]
    items: tuple[tuple[Key, bytes], ...]  # the last keys that it stored, the newest last
    share: float  # of the ring, from 0 to 1
    slow: bool  # all its messages are delayed

    @property
    def more(self) -> int:
        """How many other keys it has."""
        return max(0, self.node.keys - 1) if self.values else self.node.keys

    @property
    def doubts(self) -> tuple[tuple[NodeId, str], ...]:
        """The peers that it suspects, or has marked as failed."""
        return tuple(belief for belief in self.node.beliefs.items() if belief[1] in ("suspect", "failed"))


def servers_of(model: Model, copies: KeyCopies) -> tuple[Server, ...]:
    """Return all servers but those that have left, with what each has of this key."""
    cluster = _Cluster.of(model)
    return tuple(_server(model, copies, node, cluster) for node in _members(model))


def server_of(model: Model, copies: KeyCopies, node: TracedNode) -> Server:
    """Return one server, with what it has of this key."""
    return _server(model, copies, node, _Cluster.of(model))


class _Cluster(NamedTuple):
    """What all servers have in common. With a hundred, it's too slow to work that out for each."""

    size: int
    zones: set[str]
    sides: dict[NodeId, int]
    shares: Mapping[NodeId, float]
    slow_links: Counter[NodeId]  # by sender

    @classmethod
    def of(cls, model: Model) -> _Cluster:
        members = _members(model)
        return cls(
            len(members),
            {node.zone for node in members},
            {name: side for side, group in enumerate(model.groups) for name in group},
            shares_of(model.ring) if stages.find(model.config.stage).ring else {},
            Counter(link.node for link in model.links.values() if link.delay_ms),
        )


def _server(model: Model, copies: KeyCopies, node: TracedNode, cluster: _Cluster) -> Server:
    name, had = node.node, model.had.get(node.node, Holdings())
    own = (one for one in copies.stored if one.node == name and one.owner is None)
    mine = next(own, StoredCopy(name, 0, ()))
    if name in model.had:
        mine = StoredCopy(name, mine.place, (), standing="down")
    return Server(
        node=node,
        name=name,
        state=node.state,
        side=cluster.sides.get(name, len(model.groups)),
        zone=node.zone if cluster.zones - {node.zone} else "",
        replica=name in copies.replicas or not copies.replicas,
        values=mine.values,
        copy=mine.copy,
        standing=mine.standing,
        old=mine.old,
        is_partly_old=mine.old and not set(mine.values).isdisjoint(copies.values),
        known=mine.known,
        hints=tuple(model.kept_hints.get(name, {}).values()),
        had=had.values(copies.key),
        had_copy=had.copies.get(copies.key),
        had_keys=had.keys,
        had_hints=tuple(had.hints.values()),
        items=tuple(model.items.get(name, {}).items()),
        share=cluster.shares.get(name, 0.0),
        slow=0 < cluster.slow_links[name] == cluster.size - 1,
    )


def _members(model: Model) -> list[TracedNode]:
    return [node for node in model.nodes.values() if node.state != "left"]


def cut_cables(model: Model) -> frozenset[frozenset[NodeId]]:
    """Return the pairs of servers whose link loses every message. A partition isn't among them."""
    return frozenset(frozenset(pair) for pair, link in model.links.items() if link.loss >= 1)
