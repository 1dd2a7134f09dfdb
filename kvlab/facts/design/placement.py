"""Where a design puts its keys, as its method with @kvlab.replicas has answered for a sample.

Put the sample's keys in the order of `self.hash`. On a ring, neighbors mostly have the same replicas. With
`hash % n`, rendezvous hashing or another hash function, they only do by chance. Then we draw no ring.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Sequence
from functools import lru_cache
from itertools import pairwise
from math import sqrt
from typing import NamedTuple

import msgspec

from kvlab.copies import Key
from kvlab.core.hashing import hash32
from kvlab.facts.server_phrases import number_of
from kvlab.facts.stale_replicas import KeyCopies
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import SAMPLE_KEYS, Placed

SIGMAS = 6
"""By how many standard deviations neighbors must agree more often than by chance."""
NO_OWNER = NodeId("")


class SampleKey(NamedTuple):
    place: float
    replicas: tuple[NodeId, ...]  # () if the method has failed

    @property
    def owner(self) -> NodeId:
        return self.replicas[0] if self.replicas else NO_OWNER


class Sample(msgspec.Struct, frozen=True, eq=False):
    """The answers of one server."""

    node: NodeId
    keys: tuple[SampleKey, ...]  # clockwise from 0
    is_ring: bool
    is_clockwise: bool  # most keys' replicas are the owners of the next arcs
    copies: Counter[NodeId]  # of how many keys each server is a replica
    errors: int

    def owner_at(self, place: float) -> NodeId:
        """Return the first replica of the next key of the sample."""
        return self.keys[bisect_left(self.keys, (place % 1,)) % len(self.keys)].owner

    def way(self, start: float, replicas: tuple[NodeId, ...]) -> list[SampleKey]:
        """Return where each replica's next arc begins. If they aren't the next ones, only the first's.

        An arc can be too short to have a key of the sample. Then it lies just before the next one that has.
        """
        wanted = replicas if self.is_clockwise else replicas[:1]
        ahead, stops = _next_arcs(self.keys, bisect_left(self.keys, (start,)), len(wanted)), []
        for number, replica in enumerate(wanted):
            following = [key.place for key in ahead if key.owner not in wanted[:number]]
            stops += [SampleKey(place, (replica,)) for place in following[:1]]
        return stops


class Placement(msgspec.Struct, frozen=True):
    sample: Sample
    disagreeing: dict[NodeId, int]
    """The servers that name other replicas than `sample.node`, and for how many keys."""
    new_copies: Counter[NodeId] | None
    """How many copies of the sample the last change of the members gives to each server."""
    moved: tuple[float, ...]
    """The places of those keys."""

    def replicas(self, key: Key, named: tuple[NodeId, ...]) -> tuple[NodeId, ...]:
        """Return those of `sample.node`, or () if that's unknown. Some server has `named` these last."""
        if named and not self.disagreeing:
            return named
        if key not in SAMPLE_KEYS:
            return ()
        return self.sample.keys[bisect_left(self.sample.keys, (place_of(key),))].replicas


class ExtraCopies(NamedTuple):
    """The running servers that have a key, but aren't among its replicas."""

    nodes: tuple[NodeId, ...]
    stand_in: bool
    """The design watches for failures, and each has the last write in place of a replica."""


def place_of(key: Key) -> float:
    """Return `self.hash(key)` as a share of a full turn."""
    return hash32(key) / 2**32


def placement_of(model: Model, preferred: NodeId | None = None) -> Placement | None:
    """Return the answers of the `preferred` server, or of the first one. None: no server has answered yet."""
    placements = model.design.placements
    if not placements:
        return None
    placed = placements[preferred if preferred in placements else min(placements, key=number_of)]
    others = {node: len(_differing(placed, other)) for node, other in sorted(placements.items())}
    disagreeing = {node: count for node, count in others.items() if count}
    if (before := model.design.placed_before) is None:
        return Placement(_sample(placed), disagreeing, None, ())
    moved = _differing(before, placed)
    new_copies = Counter(node for gained in moved.values() for node in gained)
    return Placement(_sample(placed), disagreeing, new_copies, tuple(moved))


def extra_copies(copies: KeyCopies, *, watches: bool) -> ExtraCopies:
    extra = [one for one in copies.stored if one.standing == "extra" and one.values]
    stand_in = watches and bool(extra) and all(one.stands_in for one in extra)
    return ExtraCopies(tuple(one.node for one in extra), stand_in)


@lru_cache(maxsize=16)
def _sample(placed: Placed) -> Sample:
    keys = sorted(map(SampleKey, _places(), (placed.lists[answer] for answer in placed.answers)))
    copies = Counter(node for key in keys for node in key.replicas)
    errors = sum(not key.replicas for key in keys)
    return Sample(placed.node, tuple(keys), _is_ring(keys), _is_clockwise(keys), copies, errors)


def _next_arcs(keys: Sequence[SampleKey], slot: int, count: int) -> list[SampleKey]:
    """Return the first key of each of the next owners."""
    first: dict[NodeId, SampleKey] = {}
    for step in range(len(keys)):
        if len(first) == count:
            break
        key = keys[(slot + step) % len(keys)]
        first.setdefault(key.owner, key)
    return [*first.values()]


def _is_clockwise(keys: list[SampleKey]) -> bool:
    def follows(slot: int) -> bool:
        replicas = keys[slot].replicas
        return tuple(key.owner for key in _next_arcs(keys, slot, len(replicas))) == replicas

    slots = range(0, len(keys), 20)
    return sum(map(follows, slots)) > len(slots) / 2


def _is_ring(keys: list[SampleKey]) -> bool:
    alike = sum(one.replicas == following.replicas for one, following in pairwise(keys))
    chance = sum((count / len(keys)) ** 2 for count in Counter(key.replicas for key in keys).values())
    return alike > len(keys) * chance + SIGMAS * sqrt(len(keys) * chance * (1 - chance))


@lru_cache(maxsize=32)
def _differing(one: Placed, other: Placed) -> dict[float, set[NodeId]]:
    """Return the place of each key with other replicas, and those that only `other` names."""
    found = {}
    for place, first, second in zip(_places(), one.answers, other.answers, strict=False):
        before, after = set(one.lists[first]), set(other.lists[second])
        if before != after:
            found[place] = after - before
    return found


@lru_cache(maxsize=1)
def _places() -> list[float]:
    return [place_of(key) for key in SAMPLE_KEYS]
