"""How the ring works: the walk from a key to its servers, the keys that a change moves, and the shares.

A *place* is a point on the ring as a share of a full turn, from 0 to 1.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from typing import Literal, NamedTuple

import msgspec

from kvlab.copies import Key
from kvlab.core.hashing import RING_SIZE, Token, token
from kvlab.core.placement import preference_list
from kvlab.facts.stale_replicas import ring_of
from kvlab.messages import NodeId, RingSpec
from kvlab.trace.cluster_state import Model, RingChange


class Stop(NamedTuple):
    """A token that a walk comes to."""

    place: float
    node: NodeId
    zone: str
    copy: int = 0  # which one the node gets, from 1. 0: the token is skipped
    skipped: Literal["", "server", "zone", "reserved"] = ""
    """Why: its server has a copy, its zone has one, or the copies that are left are for zones without any."""


class Arc(NamedTuple):
    """A stretch of the ring, clockwise from `start`."""

    start: float
    length: float

    def has(self, place: float) -> bool:
        return (place - self.start) % 1 <= self.length


class Move(NamedTuple):
    """A key that gets a new server. `source` gives it up."""

    key: Key
    source: NodeId
    to: NodeId


class Moves(msgspec.Struct, frozen=True, kw_only=True):
    """What one server's joining or leaving does to the keys that were stored when it began."""

    node: NodeId
    joins: bool
    ring: RingSpec  # the new one
    arcs: tuple[Arc, ...]  # whose keys get a new server
    keys: tuple[Key, ...]
    complete: bool  # False: the servers had more keys than they have reported
    moved: tuple[Move, ...]  # clockwise from 0
    modulo: int  # how many of the same keys `hash % n` would move


def place_of(key: Key) -> float:
    return token(key) / RING_SIZE


def owner_at(spec: RingSpec, place: float) -> NodeId:
    return ring_of(spec).at(Token(int(place % 1 * RING_SIZE)))


def tokens_of(spec: RingSpec) -> list[tuple[float, NodeId]]:
    """Return the place and the server of each token, clockwise from 0."""
    return [(point / RING_SIZE, node) for point, node in ring_of(spec).tokens()]


def token_before(spec: RingSpec, key: Key) -> tuple[float, NodeId]:
    """Return the token at which the key's arc begins."""
    return tokens_of(spec)[ring_of(spec).slot(key) - 1]


def zones_used(spec: RingSpec, copies: int) -> int:
    """Return how many zones get a copy of a key. If that's fewer than its copies, a zone gets several."""
    return min(copies, len({member.zone for member in spec.members}))


@lru_cache(maxsize=8)
def walk_of(spec: RingSpec, key: Key, copies: int) -> tuple[Stop, ...]:
    """Return the tokens after the key, up to that of its last replica."""
    ring, tokens = ring_of(spec), tokens_of(spec)
    slot = ring.slot(key)
    replicas = preference_list(ring, slot, copies)
    one_per_zone = zones_used(spec, copies) == copies
    taken: list[NodeId] = []
    stops = []
    for place, node in tokens[slot:] + tokens[:slot]:
        zone = ring.members[node].zone
        if node in taken:
            stops.append(Stop(place, node, zone, skipped="server"))
        elif node not in replicas:
            stops.append(Stop(place, node, zone, skipped="zone" if one_per_zone else "reserved"))
        else:
            taken.append(node)
            stops.append(Stop(place, node, zone, copy=len(taken)))
        if len(taken) == len(replicas):
            break
    return tuple(stops)


@lru_cache(maxsize=8)
def shares_of(spec: RingSpec) -> dict[NodeId, float]:
    """Return how much of the ring each server owns, from 0 to 1."""
    return ring_of(spec).shares()


def with_one_token(spec: RingSpec) -> RingSpec:
    """Return the ring that the same servers would have with one token for each unit of weight."""
    return RingSpec(spec.epoch, spec.members, 1)


def last_moves(model: Model) -> Moves | None:
    """Return the change that is going on, or that led to today's ring. None: the events tell of none."""
    change = model.ring_change
    if change is None or model.ring not in (change.before, change.after):
        return None
    return _moves(change, model.config.n)


@lru_cache(maxsize=4)
def _moves(change: RingChange, copies: int) -> Moves | None:
    before, after = ([member.node for member in spec.members] for spec in (change.before, change.after))
    differ = set(before) ^ set(after)
    if len(differ) != 1:  # the events of a change in between are lost
        return None
    (node,) = differ
    moved = []
    for key in sorted(change.keys, key=token):
        old, new = (_replicas(spec, key, copies) for spec in (change.before, change.after))
        sources, owners = [one for one in old if one not in new], [one for one in new if one not in old]
        if owners:
            moved.append(Move(key, (sources or old)[0], owners[0]))
    modulo = [key for key in change.keys if _modulo(after, key, copies) - _modulo(before, key, copies)]
    return Moves(
        node=node,
        joins=node in after,
        ring=change.after,
        arcs=tuple(arcs_of(change.after if node in after else change.before, node, copies)),
        keys=change.keys,
        complete=change.complete,
        moved=tuple(moved),
        modulo=len(modulo),
    )


def _replicas(spec: RingSpec, key: Key, copies: int) -> list[NodeId]:
    ring = ring_of(spec)
    return preference_list(ring, ring.slot(key), copies)


def _modulo(nodes: list[NodeId], key: Key, copies: int) -> set[NodeId]:
    """Return the key's servers without a ring: number `hash % n`, and for more copies those after it."""
    return {nodes[(token(key) + copy) % len(nodes)] for copy in range(copies)}


def arcs_of(spec: RingSpec, node: NodeId, copies: int) -> Iterator[Arc]:
    """Yield the stretches, each from one token to the next, whose keys have a copy on this node."""
    ring, tokens = ring_of(spec), tokens_of(spec)
    for slot, (end, _) in enumerate(tokens):
        if node in preference_list(ring, slot, copies):
            start, _ = tokens[slot - 1]
            yield Arc(start, (end - start) % 1)
