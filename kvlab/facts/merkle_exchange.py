"""One comparison of two Merkle trees, level by level, and what it has cost.

It's always a comparison that has ended. Of its hashes, we know those on one way down, and count the others.
What an event doesn't say is None, or "" for a hash. Recordings before format 5 have only a few counts.
"""

from __future__ import annotations

from typing import NamedTuple

import msgspec

from kvlab.core.merkle import MerkleTree
from kvlab.facts.stale_replicas import replicas_of
from kvlab.messages import NodeId
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model

FANOUT, DEPTH = MerkleTree().fanout, MerkleTree().levels


class Bucket(NamedTuple):
    """A bucket that both nodes have compared."""

    hashes: tuple[str, str] = ("", "")  # their beginnings, in the order of `TreeComparison.nodes`
    differs: bool | None = None
    keys: int | None = None  # below it, on either node


class Level(NamedTuple):
    """One round of a comparison. Level 0 is the top."""

    number: int
    sent: int  # hashes
    differed: int
    keys_left: int | None  # below all buckets that differed
    buckets: tuple[Bucket, ...]  # the top, or the children of the first bucket that differed one level above

    @property
    def followed(self) -> int | None:
        """The place of the bucket whose children the next level has."""
        return next((place for place, bucket in enumerate(self.buckets) if bucket.differs), None)


class TreeComparison(msgspec.Struct, frozen=True, kw_only=True):
    """How two nodes have compared their trees of one range."""

    nodes: tuple[NodeId, NodeId]  # by their numbers
    at_ms: float
    replicas: tuple[NodeId, ...]  # of the range. (): it has all keys of the cluster, or we don't know
    levels: tuple[Level, ...]
    differing: int  # keys
    names: tuple[bytes, ...]  # the first of them
    hashes: int  # that were sent
    entries: int | None  # keys that were sent, each with its hash
    size: int  # bytes of these hashes and keys
    covered: int | None  # keys in the two trees
    covered_size: int | None  # bytes of a list of all these keys, each with its hash
    equal_since: bool  # they have compared these trees again, and found the same top

    @property
    def not_sent(self) -> int | None:
        """How many keys are below equal hashes."""
        left = self.levels[-1].keys_left
        return None if self.covered is None or left is None else self.covered - left


def comparison_of(model: Model, shown: e.Shown | None = None) -> TreeComparison | None:
    """Return the last comparison that found a difference, or else one that found none, or None.

    If `shown` is about a node, only its comparisons count, and if about a key, those of its range. With the
    part `next`, only later ones do.
    """
    # A wrong piece can end a comparison without noting any level.
    events = [event for event in (*model.exchanges.values(), *model.found.values()) if event.walk]
    if shown is not None and (node := shown.about.decode(errors="replace")) in model.nodes:
        events = [event for event in events if node in (event.node, event.peer)]
    elif shown is not None and shown.about:
        replicas = set(replicas_of(model, shown.about))
        events = [event for event in events if set(event.replicas) == replicas]
    if shown is not None and shown.part == "next":
        events = [event for event in events if event.at_ms >= shown.at_ms]
    if found := [event for event in events if event.keys]:
        return _comparison(model, max(found, key=lambda event: event.at_ms))
    return _comparison(model, min(events, key=_steady)) if events else None


def _steady(event: e.Exchanged) -> tuple[int, list[NodeId], tuple[NodeId, ...], float]:
    """Put the largest trees first. Many are compared each second, and to show the last would flicker."""
    covered = event.descent.covered if event.descent else 0
    return -covered, sorted((event.node, event.peer)), event.replicas, -event.at_ms


def levels_shown(comparison: TreeComparison, part: str) -> tuple[Level, ...]:
    """Return the levels down to this part."""
    return comparison.levels[: e.TREE_PARTS.get(part, DEPTH) + 1]


def _comparison(model: Model, event: e.Exchanged) -> TreeComparison:
    first, second = sorted((event.node, event.peer), key=lambda name: (len(name), name))
    descent, levels = event.descent, _levels(event, swapped=first != event.node)
    return TreeComparison(
        nodes=(first, second),
        at_ms=event.at_ms,
        replicas=event.replicas if len(event.replicas) < len(model.ring.members) else (),
        levels=levels,
        differing=event.keys,
        names=descent.names if descent else (),
        hashes=descent.hashes if descent else sum(level.sent for level in levels),
        entries=descent.entries if descent else None,
        size=event.size,
        covered=descent.covered if descent else None,
        covered_size=descent.covered_size if descent else None,
        equal_since=_equal_since(model, event),
    )


def _levels(event: e.Exchanged, *, swapped: bool) -> tuple[Level, ...]:
    rows, keys_left = (event.descent.rows, event.descent.keys_left) if event.descent else ((), ())
    levels, sent = [], 1
    for number, differed in enumerate(event.walk):
        if number < len(rows):
            buckets = _buckets(rows[number], swapped=swapped)
        elif number == 0:
            buckets = (Bucket(differs=differed > 0),)
        else:
            buckets = _old_buckets(event.leaves, number)
        left = keys_left[number] if number < len(keys_left) else None
        levels.append(Level(number, sent, differed, left, buckets))
        sent = FANOUT * differed
    return tuple(levels)


def _buckets(row: e.HashRow, *, swapped: bool) -> tuple[Bucket, ...]:
    first, second = (row.theirs, row.ours) if swapped else (row.ours, row.theirs)
    return tuple(
        Bucket((left, right), place in row.differ, keys)
        for place, (left, right, keys) in enumerate(zip(first, second, row.keys, strict=False))
    )


def _old_buckets(leaves: tuple[int, ...], level: int) -> tuple[Bucket, ...]:
    """Return a row of which we know only some leaf buckets that differed. Any other may have differed too."""
    above = [leaf // FANOUT ** (DEPTH - level) for leaf in leaves]
    differ = {bucket % FANOUT for bucket in above if bucket // FANOUT == above[0] // FANOUT}
    return tuple(Bucket(differs=True if place in differ else None) for place in range(FANOUT))


def _equal_since(model: Model, event: e.Exchanged) -> bool:
    if not event.replicas:  # a later comparison may be of another range
        return False
    pairs = (event.node, event.peer), (event.peer, event.node)
    both = filter(None, (model.exchanges.get((node, peer, event.replicas)) for node, peer in pairs))
    last = max(both, key=lambda later: later.at_ms, default=event)
    return last is not event and last.walk == (0,)
