"""Clocks: did the writer know the other write? Then its own write may replace it.

Source: DeCandia et al. 2007, section 4.4, for vector clocks. Preguica et al. 2010 and Almeida et al. 2014 for
    dots and version vector sets. Actor epochs are Riak's fix for its lost writes (kv679).
Invariant: `merged` is commutative, associative and idempotent, and its result has only one valid form.
    So replicas that got the same writes store the same bytes, whatever the order, and however often.
Invariant: a write replaces another one only if its writer had seen it.
Invariant: no dot is given out twice. `next_dot` sees to it, and services/actor_ids.py for dots that a node
    has forgotten.
Deviation: with more than ten pairs, Dynamo drops the oldest, by a timestamp in each. `pruned` drops the
    actors with the fewest writes, because all replicas agree on these. It's off by default.

A **clock** says how many writes of each actor a client has seen: {n1: 3} means the first three writes of n1.
But a client that writes without reading may know only the third one, its own. A clock can't say that. With
{n1: 3}, the client's next write would also replace the second one, which it has never seen. With {}, it would
replace nothing, not even the client's own last write: after 99 writes, there would be 99 siblings.

So each write has a name, its **dot**: (n1, 3). A **context** is the history that a client or a replica has
seen: a clock, plus the single dots that come after a gap.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterable, Sequence
from enum import Enum
from operator import attrgetter
from typing import TypeAlias, TypeVar

from kvlab.copies import NOTHING, Actor, Context, Dot, Sibling, Siblings
from kvlab.messages import NodeId
from kvlab.moved import also_takes

Clock: TypeAlias = tuple[tuple[Actor, int], ...]
"""A vector clock: the number of writes seen of each actor. Sorted by actor, no actor twice, no zeros."""

COUNT_LIMIT = 2**53
"""Counts stay below this: no actor writes one key so often."""

S = TypeVar("S", Siblings, Siblings | None)
"""What a replica has of a key. None: it has never seen the key."""

# -- the vector clock of the paper ---------------------------------------------------------------


class Order(Enum):
    """How two histories compare. Clocks don't define `<`: `sorted()` would order concurrent ones."""

    BEFORE = "before"
    AFTER = "after"
    EQUAL = "equal"
    CONCURRENT = "concurrent"


def order(a: Clock, b: Clock) -> Order:
    """Compare a with b: BEFORE if b has seen everything that a has, and more. O(actors)."""
    match descends(a, b), descends(b, a):
        case True, True:
            return Order.EQUAL
        case True, False:
            return Order.AFTER
        case False, True:
            return Order.BEFORE
        case _:
            return Order.CONCURRENT


def descends(a: Clock, b: Clock) -> bool:
    """Return whether a has seen everything that b has."""
    counts = dict(a)
    return all(counts.get(actor, 0) >= count for actor, count in b)


def merged_clocks(a: Clock, b: Clock) -> Clock:
    """Return the clock that has seen what a or b has seen."""
    counts = dict(a)
    for actor, count in b:
        counts[actor] = max(count, counts.get(actor, 0))
    return tuple(sorted((actor, count) for actor, count in counts.items() if count > 0))


def incremented(clock: Clock, actor: Actor) -> Clock:
    """Return the clock of this actor's next write, by a client that has seen every write in `clock`."""
    return merged_clocks(clock, ((actor, dict(clock).get(actor, 0) + 1),))


# -- contexts: a clock, and dots beyond its gaps --------------------------------------------------


def contains(context: Context, dot: Dot) -> bool:
    """Return whether this write has been seen. O(actors + log(single dots))."""
    for actor, count in context.clock:
        if actor == dot.actor and dot.count <= count:
            return True
    at = bisect_left(context.dots, dot)
    return at < len(context.dots) and context.dots[at] == dot


def joined(a: Context, b: Context) -> Context:
    """Return the history that has seen what a or b has seen."""
    if a == b:
        return a
    return _compacted(merged_clocks(a.clock, b.clock), (*a.dots, *b.dots))


def with_dot(context: Context, dot: Dot) -> Context:
    """Add this write to the history."""
    return _compacted(context.clock, (*context.dots, dot))


def _compacted(clock: Clock, dots: Sequence[Dot]) -> Context:
    """Return this history in its only valid form: a dot without a gap before it is part of the clock."""
    if not dots:
        return Context(clock)
    counts = dict(clock)
    single: list[Dot] = []
    for dot in sorted(dots):
        count = counts.get(dot.actor, 0)
        if dot.count == count + 1:
            counts[dot.actor] = dot.count
        elif dot.count > count and dot not in single[-1:]:
            single.append(dot)
    return Context(tuple(sorted(counts.items())), tuple(single))


def sound(context: Context) -> bool:
    """Return whether a client's context is valid: is this its only valid form, with counts below COUNT_LIMIT?

    No node can check that the writes in it exist. A forged context can replace writes that come later.
    """
    counts = [count for _, count in context.clock] + [dot.count for dot in context.dots]
    one_form = _compacted(merged_clocks(context.clock, ()), context.dots) == context
    return one_form and max(counts, default=0) < COUNT_LIMIT


def highest(context: Context, actor: Actor) -> int:
    """Return the count of the last write seen of this actor, gaps or not. 0 if there is none."""
    last = 0
    for name, count in context.clock:
        if name == actor:
            last = count
    for dot in context.dots:
        if dot.actor == actor:
            last = max(last, dot.count)
    return last


def next_dot(context: Context, actor: Actor) -> Dot:
    """Return a new dot. `context` must have seen all writes of this actor."""
    return Dot(actor, highest(context, actor) + 1)


def node_of(actor: Actor) -> NodeId:
    """Return the node that writes under this name."""
    return NodeId(actor.partition(".")[0])


def readable(context: Context) -> str:
    """Write a history for people: `n1:3 n2:1`, and `+n1:5` for a write after a gap.

    A node that has written under several names appears once for each.
    """
    clock = [f"{node_of(actor)}:{count}" for actor, count in context.clock]
    return " ".join([*clock, *(f"+{node_of(dot.actor)}:{dot.count}" for dot in context.dots)])


# -- siblings: the writes that nothing seen so far replaces ---------------------------------------


def merged(a: Siblings | None, b: S) -> S:
    """Return what both replicas should have.

    A sibling stays if both have it, or if the other replica hasn't seen its dot. If the other has seen the
    dot but doesn't have the sibling, a later write has replaced it there.
    """
    if a is None or a == b:
        return b
    if b is None:
        return a
    theirs = {sibling.dot: sibling for sibling in b.siblings}
    stay: list[Sibling] = []
    for sibling in a.siblings:
        other = theirs.pop(sibling.dot, None)
        if other is not None:
            stay.append(max(sibling, other, key=_rank))
        elif not contains(b.context, sibling.dot):
            stay.append(sibling)
    stay += [sibling for sibling in theirs.values() if not contains(a.context, sibling.dot)]
    return Siblings(joined(a.context, b.context), _in_order(stay))


def _rank(sibling: Sibling) -> tuple[bool, bytes, float, int]:
    """Rank two copies of one write. An expired copy wins: one replica's clock may be ahead of the other's."""
    expires_ms = -1 if sibling.expires_ms is None else sibling.expires_ms
    return sibling.value is None, sibling.value or b"", sibling.timestamp_ms, expires_ms


_dot = attrgetter("dot")


def _in_order(siblings: Iterable[Sibling]) -> tuple[Sibling, ...]:
    return tuple(sorted(siblings, key=_dot))


@also_takes(stamp_ms="timestamp_ms")
def written(
    held: Siblings | None,
    context: Context,
    actor: Actor,
    value: bytes | None,
    timestamp_ms: float,
    expires_ms: int | None = None,
) -> tuple[Siblings, Context]:
    """Write a value at a replica that has `held`. Returns its new copy, and the new context of the writer.

    The write replaces what its writer has seen (`context`) and nothing else. From now on the writer has seen
    its own write as well, but no siblings that it was never shown. So a client that writes without reading
    gets a longer context with every write, until it reads.
    """
    held = held or Siblings(NOTHING, ())
    known = joined(held.context, context)
    dot = next_dot(known, actor)
    unseen = [sibling for sibling in held.siblings if not contains(context, sibling.dot)]
    # An int would be equal, but not in bytes, and replicas compare the hashes of bytes.
    mine = Sibling(dot, value, float(timestamp_ms), expires_ms)
    seen = with_dot(context, dot)
    history = seen if known == context else with_dot(known, dot)
    return Siblings(history, _in_order((*unseen, mine))), seen


def values_seen(held: Siblings, context: Context) -> tuple[bytes, ...]:
    """Return the values that a client with this context has seen: its delete removes these."""
    seen = [sibling for sibling in held.siblings if contains(context, sibling.dot)]
    return Siblings(context, tuple(seen)).values


def pruned(held: Siblings, limit: int | None) -> Siblings:
    """Keep at most `limit` actors in the context, besides those of the siblings. None prunes nothing.

    Drops the actors with the fewest writes. Names break ties. All replicas choose the same, so they
    still agree. But the context no longer says that the writes of a dropped actor were replaced. If a replica
    still has one of them, it comes back, as a sibling of the write that replaced it.
    """
    if limit is None:
        return held
    context = held.context
    actors = {actor for actor, _ in context.clock} | {dot.actor for dot in context.dots}
    if len(actors) <= limit:
        return held
    most = sorted(actors, key=lambda actor: (highest(context, actor), actor), reverse=True)
    named = {*most[:limit], *(sibling.dot.actor for sibling in held.siblings)}
    clock = tuple(pair for pair in context.clock if pair[0] in named)
    dots = tuple(dot for dot in context.dots if dot.actor in named)
    return Siblings(Context(clock, dots), held.siblings)


class Agreement:
    """Merges two copies and prunes the result.

    A write itself isn't pruned: the copy that is sent has to name the writes that it replaces.
    """

    def __init__(self, limit: int | None) -> None:
        self.limit = limit

    def __call__(self, a: Siblings | None, b: S) -> S:
        both = merged(a, b)
        return both if both is None else pruned(both, self.limit)
