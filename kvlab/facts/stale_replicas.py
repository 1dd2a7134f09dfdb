"""What each node has of a key, and which of these copies are behind.

The newest copy is what all replicas would have after talking to each other. A log says which that is, or the
copies' clocks, or their timestamps. With none of these, a node only knows whether two copies are equal.
The disk of a dead node counts, because the node comes back with it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache, reduce
from typing import Literal, TypeAlias

import msgspec

from kvlab import stages
from kvlab.copies import Copy, Key, Siblings, Version
from kvlab.core import clocks
from kvlab.core.placement import preference_list
from kvlab.core.ring import Ring
from kvlab.core.versions import newest
from kvlab.messages import NodeId, RingSpec
from kvlab.trace.cluster_state import KeptHint, Model
from kvlab.trace.events import Removed, Stored

Standing: TypeAlias = Literal[
    "current", "behind", "differs", "missing", "down", "unknown", "hint", "extra", "none"
]
"""What a node has of a key: the newest copy, one that lacks a write, one that differs (and nothing on it says
which is newer), or none although it should. Or the node is down, we don't know, it keeps a hint, it has a
copy but is no replica, or it has none and needs none."""
OUT_OF_SYNC = frozenset({"behind", "differs", "missing", "hint"})
KEYS_MAX = 200


class StoredCopy(msgspec.Struct):
    """What one node stores under a key: in its memory, or on its disk while it's down."""

    node: NodeId
    place: int  # among the key's replicas on the ring, from 1, or 0
    values: tuple[bytes, ...]
    copy: Copy | None = None  # with its timestamp or clock, if it has one
    owner: NodeId | None = None  # the replica that its hint is for, if it only keeps a hint
    known: bool = True  # False: it may have the key, but hasn't reported it, or the model has forgotten it
    standing: Standing = "none"
    old: bool = False  # a later write has replaced one of its values
    stands_in: bool = False  # in a design: it has the last write in place of a replica

    @property
    def nothing(self) -> bool:
        """Whether it has no value, and no tombstone either."""
        return not self.values and self.copy is None


class KeyCopies(msgspec.Struct, frozen=True):
    """All copies of one key."""

    key: Key
    replicas: tuple[NodeId, ...] = ()  # in their order. (): no ring and no design has named them
    stored: tuple[StoredCopy, ...] = ()  # of the replicas in order, then other nodes, then hints
    values: tuple[bytes, ...] = ()  # the newest. None is a delete. Several: see `candidates`
    version: Copy | None = None  # the newest, if copies have versions
    ahead: NodeId | None = None  # the node that has carried out most of the log, if there is a log

    @property
    def standings(self) -> dict[NodeId, Standing]:
        return {one.node: one.standing for one in self.stored}

    @property
    def out_of_sync(self) -> bool:
        """Whether a replica that is up doesn't have the newest copy, or a hint waits for one."""
        return any(one.standing in OUT_OF_SYNC for one in self.stored)

    @property
    def candidates(self) -> list[tuple[bytes, ...]]:
        """The values of each copy that may be the newest.

        Values are siblings if their clocks say so, or if one node stores them side by side. Otherwise, one
        of them may just be old.
        """
        if self.version is not None or len(self.values) < 2:
            return [self.values]
        stores = {frozenset(one.values): one.values for one in self.stored if not one.old}
        return [values for store, values in stores.items() if not any(store < other for other in stores)]

    @property
    def has_siblings(self) -> bool:
        return any(len(values) > 1 for values in self.candidates)

    @property
    def notable(self) -> bool:
        """Whether it's worth a look: it has siblings, or its replicas are out of sync."""
        return self.has_siblings or self.out_of_sync


@lru_cache(maxsize=8)
def ring_of(spec: RingSpec) -> Ring:
    """Return the ring of a spec, from a cache: every picture needs it."""
    return Ring(spec)


def replicas_of(model: Model, key: Key) -> tuple[NodeId, ...]:
    """Return the key's replicas, in order, or () if no ring and no design has named them."""
    if not stages.find(model.config.stage).ring:
        return model.placed.get(key, ())
    return _replicas_on_ring(model.ring, key, model.config.n)


@lru_cache(maxsize=KEYS_MAX)
def _replicas_on_ring(spec: RingSpec, key: Key, n: int) -> tuple[NodeId, ...]:
    """Return the key's preference list, from a cache: under a load, each stale read needs it."""
    ring = ring_of(spec)
    return tuple(preference_list(ring, ring.slot(key), n))


def stand_ins_of(spec: RingSpec, key: Key, replicas: Sequence[NodeId]) -> tuple[NodeId, ...]:
    """Return the other servers, clockwise from the key. In that order, they stand in for its replicas."""
    ring = ring_of(spec)
    return tuple(name for name in dict.fromkeys(ring.clockwise(ring.slot(key))) if name not in replicas)


def kept_hints(model: Model) -> list[KeptHint]:
    """Return the hints of the nodes that run."""
    return [hint for hints in model.kept_hints.values() for hint in hints.values()]


def known_keys(model: Model) -> list[Key]:
    """Return the keys that some running node stores, or keeps a hint for."""
    known = [hint.key for hint in kept_hints(model)]
    known += [key for items in model.items.values() for key in items]
    known += [key for copies in model.copies.values() for key in copies]
    return list(dict.fromkeys(known))[:KEYS_MAX]


def values_on(model: Model, node: NodeId, key: Key) -> tuple[bytes, ...]:
    """Return the values of this key that the node can answer with. Several are siblings."""
    return () if node in model.had else model.holdings(node).values(key)


def all_keys(model: Model) -> tuple[KeyCopies, ...]:
    """Return the copies of each key. The notable ones come first."""
    found = [copies_of(model, key) for key in known_keys(model)]
    return tuple(sorted(found, key=lambda copies: (not copies.notable, _natural(copies.key))))


def copies_of(model: Model, key: Key) -> KeyCopies:
    """Return what each node has of this key, and how that compares with the others."""
    stage, replicas = stages.find(model.config.stage), replicas_of(model, key)
    stored = list(_own_copies(model, key, replicas))
    version, ahead = merged([one.copy for one in stored]), None
    if stage.journal and (known := [one for one in stored if one.known]):
        first = max(known, key=lambda one: model.nodes[one.node].log.committed)
        values, ahead = first.values, first.node
    else:
        values = _written_last(model, key, stored) if version is None else version.values
    found = KeyCopies(key, replicas, (*stored, *_hints(model, key)), values, version, ahead)
    for one in stored:
        one.old = not set(one.values) <= set(values)
        one.standing = _standing(model, one, found, needs_one=bool(one.place) or stage.replicated)
        one.stands_in = stage.calls and one.standing == "extra" and _stands_in(model, one, found)
    return found


def _stands_in(model: Model, one: StoredCopy, of: KeyCopies) -> bool:
    """A request has given the node a copy, it has the last write, and a replica is down or lacks that.

    So an old hint that was never handed back doesn't count. Nor does the copy of a former replica.
    During a cut, each side has a last write of its own.
    """
    side = model.side_of(one.node)
    requests = [op for op in model.operations.values() if op.key == of.key and op.via in side]
    changes = [(op, event) for op in requests for event in op.events if isinstance(event, Stored | Removed)]
    last = next((op.value for op, _ in reversed(changes) if op.kind != "get"), None)
    was_asked = any(
        isinstance(event, Stored) and event.node == one.node and one.node not in event.replicas
        for _, event in changes
    )
    replicas = (other for other in of.stored if other.place)
    is_owed = any(other.node in model.had or (other.known and last not in other.values) for other in replicas)
    return was_asked and last in one.values and is_owed


def _own_copies(model: Model, key: Key, replicas: tuple[NodeId, ...]) -> Iterator[StoredCopy]:
    """Yield the replicas in order, then the others that have a copy. Without a ring, yield every node."""
    places = {replica: place for place, replica in enumerate(replicas, start=1)}
    there = [name for name, node in model.nodes.items() if node.state != "left"]
    if places:  # in a large cluster, most nodes have nothing to do with the key
        there = [name for name in there if name in places or _may_have(model, name, key)]
    for name in sorted(there, key=lambda name: places.get(name, len(places) + 1)):
        one, held = StoredCopy(name, places.get(name, 0), ()), model.holdings(name)
        if name not in model.had or model.config.durable:
            one.values, one.copy = held.values(key), held.copies.get(key)
            if stages.find(model.config.stage).calls:  # only the design knows which of two copies is newer
                one.copy = None
            one.known = held.complete or not one.nothing
        if one.place or not places or not one.nothing:
            yield one


def _may_have(model: Model, name: NodeId, key: Key) -> bool:
    return name in model.had or key in model.items.get(name, ()) or key in model.copies.get(name, ())


def _hints(model: Model, key: Key) -> Iterator[StoredCopy]:
    on_disks = [held.hints for held in model.had.values() if model.config.durable]
    for hints in (*model.kept_hints.values(), *on_disks):
        for hint in hints.values():
            if hint.key == key:
                standing: Standing = "down" if hint.keeper in model.had else "hint"
                yield StoredCopy(hint.keeper, 0, hint.values, None, hint.owner, bool(hint.values), standing)


def merged(copies: Sequence[Copy | None]) -> Copy | None:
    """Return what these copies become when their nodes talk, or None if none has a version."""
    if siblings := [one for one in copies if isinstance(one, Siblings)]:
        return reduce(clocks.merged, siblings)
    versions = [one for one in copies if isinstance(one, Version)]
    return reduce(newest, versions) if versions else None


def _written_last(model: Model, key: Key, stored: list[StoredCopy]) -> tuple[bytes, ...]:
    """Return the value that a client wrote last, of those that are stored. The nodes can't know this.

    If we have seen none of these writes, no value is known to be replaced, so return all. With contexts,
    an earlier value may be a sibling. Then only dead nodes are left out, if the others have the last write.
    """
    values = tuple(dict.fromkeys(value for one in stored for value in one.values))
    writes = reversed(model.operations.values()) if len(values) > 1 else ()
    last = next((op.value for op in writes if op.key == key and op.value in values and op.stored_on()), None)
    if stages.find(model.config.stage).contexts:
        running = [value for one in stored if one.node not in model.had for value in one.values]
        return tuple(dict.fromkeys(running)) if last in running else values
    return values if last is None else (last,)


def _standing(model: Model, one: StoredCopy, of: KeyCopies, *, needs_one: bool) -> Standing:
    if one.node in model.had:
        return "down"
    if not one.known:
        return "unknown"
    if of.replicas and not one.place:
        return "extra"
    if one.nothing:
        deleted = not of.values and of.version is None
        return "missing" if needs_one and not deleted else "none"
    if of.version is not None:
        return "current" if _same(one.copy, of.version) else "behind"
    if of.ahead is None:
        others = of.stored
        if stages.find(model.config.stage).calls and set(one.values) == set(of.values):
            # It has all that counts, so a dead node with something else only has to catch up.
            others = tuple(other for other in others if other.node not in model.had)
        alike = all(set(other.values) in (set(), set(one.values)) for other in others)
        return "current" if alike else "differs"
    if one.values == of.values:
        return "current"
    mine, most = (model.nodes[name].log.committed for name in (one.node, of.ahead))
    return "behind" if mine < most else "differs"  # one of the two is carrying out its last entry


def _same(copy: Copy | None, current: Copy) -> bool:
    """Return whether they have the same writes. What else siblings have seen doesn't matter."""
    if isinstance(copy, Siblings) and isinstance(current, Siblings):
        return {one.dot for one in copy.siblings} == {one.dot for one in current.siblings}
    return copy == current


def _natural(key: Key) -> tuple[object, ...]:
    """Sort key:9 before key:10."""
    head = key.rstrip(b"0123456789")
    return (head, int(key[len(head) :] or b"-1"))
