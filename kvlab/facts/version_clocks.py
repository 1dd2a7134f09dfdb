"""The versions of a key in stages 6 to 9, each with a vector clock of its own, as in the Dynamo paper.

A version's clock is what its writer had seen, and its own dot. A replica stores only one context for all its
siblings (core/clocks.py), and merging their clocks gives that. If no event says what a writer had seen, the
stored context stands in for it, without the dots of the other siblings.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import reduce
from typing import NamedTuple

from kvlab.copies import Actor, Context, Copy, Dot, Key, Sibling, Siblings
from kvlab.core import clocks
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import OpStarted, Removed, Stored

OPERATIONS_MAX = 12
"""How many operations on the key to look back for earlier copies."""
SHOWN = 3
"""Versions that stand side by side, unless there is room for more."""

SIGNS = {(True, False): ">", (False, True): "<", (False, False): "=", (True, True): "≠"}
"""By whether the left version is ahead, and whether the right one is."""
LEGEND = "", "A row counts the writes that one server numbered."


class Clocked(NamedTuple):
    """One version. The value None is a delete."""

    value: bytes | None
    clock: Context

    def actors(self) -> list[Actor]:
        return [*dict(self.clock.clock), *(dot.actor for dot in self.clock.dots)]

    def counts(self, actor: Actor) -> tuple[int, ...]:
        """Return how many of the actor's writes it has seen without a gap, and then those after a gap."""
        later = (dot.count for dot in self.clock.dots if dot.actor == actor)
        return dict(self.clock.clock).get(actor, 0), *later

    def dominates(self, other: Clocked) -> bool:
        return self.clock != other.clock and clocks.joined(self.clock, other.clock) == self.clock

    def is_ahead(self, other: Clocked, actor: Actor) -> bool:
        """Return whether it has seen a write of this actor that the other version hasn't."""
        mine, theirs = self.counts(actor), other.counts(actor)
        return mine[0] > theirs[0] or any(n > theirs[0] and n not in theirs for n in mine[1:])


class Versions(NamedTuple):
    stay: Sequence[Clocked] = ()  # when all copies meet. Several are siblings
    replaced: Sequence[Clocked] = ()  # by the one that stays, if it's only one


def versions_of(model: Model, key: Key, copies: Sequence[Copy | None]) -> Versions:
    """Return the versions in these copies of the key."""
    present = [copy for copy in copies if isinstance(copy, Siblings)]
    if not present:
        return Versions()
    known = clocks_of(model, key, present)
    stay = [known[one.dot] for one in reduce(clocks.merged, present).siblings]
    if len(stay) != 1:
        return Versions(stay)
    older = [one for one in known.values() if stay[0].dominates(one)]
    return Versions(stay, [one for one in older if not any(other.dominates(one) for other in older)])


def clocks_of(model: Model, key: Key, copies: Sequence[Siblings]) -> dict[Dot, Clocked]:
    """Return the versions in these copies and in the last operations on the key, by their dots."""
    known: dict[Dot, Clocked] = {}
    for op in [op for op in model.operations.values() if op.key == key][-OPERATIONS_MAX:]:
        seen = next((one.seen for one in op.events if isinstance(one, OpStarted)), None)
        for event in op.events:
            if isinstance(event, Stored | Removed) and isinstance(event.copy, Siblings):
                _learn(known, event.copy, op.value, seen)
    for copy in copies:
        _learn(known, copy)
    return known


def _learn(
    known: dict[Dot, Clocked], copy: Siblings, value: bytes | None = None, seen: Context | None = None
) -> None:
    """Note the new versions in a copy. It came from a write of this value, by a client that had seen this."""
    for one in copy.siblings:
        if one.dot not in known:
            written = one.value == value and clocks.highest(copy.context, one.dot.actor) == one.dot.count
            clock = clocks.with_dot(seen, one.dot) if written and seen is not None else _alone(one, copy)
            known[one.dot] = Clocked(one.value, _as_pruned(clock, copy.context))


def _as_pruned(clock: Context, stored: Context) -> Context:
    """Leave out the actors that the stored context has forgotten."""
    kept = set(Clocked(None, stored).actors())
    pairs = tuple(pair for pair in clock.clock if pair[0] in kept)
    return Context(pairs, tuple(dot for dot in clock.dots if dot.actor in kept))


def _alone(sibling: Sibling, copy: Siblings) -> Context:
    others = {one.dot for one in copy.siblings} - {sibling.dot}
    clock, dots = [], list(copy.context.dots)
    for actor, count in copy.context.clock:
        gap = min((dot.count for dot in others if dot.actor == actor), default=count + 1)
        clock.append((actor, min(count, gap - 1)))
        dots += [Dot(actor, later) for later in range(gap, count + 1)]
    return Context(tuple(pair for pair in clock if pair[1]), tuple(sorted(set(dots) - others)))


# -- comparing them --------------------------------------------------------------------------------


def side_by_side(found: Versions, most: int = SHOWN) -> list[Clocked]:
    """Return `most` versions to show, at most. A merged one stands after the first one that it replaced."""
    replaced = found.replaced[1 - most :]
    return [*replaced[:1], *found.stay[-most:], *replaced[1:]]


def verdict_on(found: Versions, most: int = SHOWN) -> tuple[str, str]:
    """Return the verdict, and the reason. If versions aren't shown, the verdict says so."""
    siblings, replaced = len(found.stay), len(found.replaced)
    if siblings > most:
        return f"{most} of {siblings} siblings shown", "None dominates another, so all of them stay."
    if siblings > 2:
        return "none dominates", "Each has a write that the others haven't seen."
    if siblings == 2:
        return "neither dominates", "Each has a write that the other hasn't seen."
    if replaced > 2:
        verdict = f"dominates {replaced}, {most - 1} shown" if replaced >= most else "dominates all"
        return verdict, f"The new one has seen every write of all {replaced}."
    if replaced == 2:
        return "dominates both", "The new one has seen every write of both."
    if replaced == 1:
        return "the new one dominates", "It has seen every write of the old one."
    return LEGEND


def actors_of(versions: Sequence[Clocked]) -> list[Actor]:
    return sorted({actor for version in versions for actor in version.actors()})


def sign(left: Clocked, right: Clocked, actor: Actor) -> str:
    return SIGNS[left.is_ahead(right, actor), right.is_ahead(left, actor)]


def leads(version: Clocked, actor: Actor, rivals: Sequence[Clocked]) -> bool:
    return any(version.is_ahead(rival, actor) for rival in rivals)


def count_text(version: Clocked, actor: Actor) -> str:
    """Return a count. `1 +3` means the first write and the third."""
    return " +".join(map(str, version.counts(actor)))


def gap_legend(versions: Sequence[Clocked]) -> str:
    """Explain the first count that has a gap, or return "" if none has."""
    for version in versions:
        for actor in version.actors():
            count, *later = version.counts(actor)
            if later:
                return f"+{later[0]}: saw write {later[0]}, but not {count + 1}"
    return ""
