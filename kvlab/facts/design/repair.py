"""Which replicas of a design differ, and what their last repair has cost.

kvlab can't know which method compares replicas. So it counts all calls in the background, by method.
"""

from __future__ import annotations

from collections.abc import Mapping
from itertools import combinations
from typing import NamedTuple

import msgspec

from kvlab import stages
from kvlab.copies import Key
from kvlab.facts.server_phrases import number_of
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Holdings, Model
from kvlab.trace.design_state import Repair, Traffic, Way


class Difference(NamedTuple):
    """A key, and what each of its replicas has. A dead one's values are on its disk."""

    key: Key
    values: dict[NodeId, tuple[bytes, ...]]
    unknown: tuple[NodeId, ...]  # the replicas that have more keys than the model remembers
    extra: dict[NodeId, tuple[bytes, ...]]  # what other servers have

    @property
    def differ(self) -> bool:
        return len({tuple(sorted(values)) for values in self.values.values()}) > 1


class Cost(NamedTuple):
    """The calls in the background and their answers, by method. The largest comes first."""

    since_ms: float
    until_ms: float
    by_method: dict[str, Traffic]

    @property
    def total(self) -> Traffic:
        each = self.by_method.values()
        return Traffic(sum(one.messages for one in each), sum(one.size for one in each))


class ReplicaRepair(msgspec.Struct, frozen=True):
    differences: tuple[Difference, ...]
    agreed: tuple[Difference, ...]  # the key that was asked for, if its replicas have the same
    compared: int  # how many keys
    complete: bool  # False: the servers have more keys than the model remembers
    differing_pairs: (
        tuple[tuple[NodeId, NodeId], ...] | None
    )  # of running servers, by all keys. None: not known yet
    repair: Repair | None  # the last one, unless there was a write or a fault since
    cost: Cost  # of that repair, between the servers that took part. Without one, of all until now


def repair_of(model: Model, first: Key) -> ReplicaRepair:
    """Compare the replicas of each key that the model knows. The key `first` comes first."""
    held = {name: model.holdings(name) for name, node in model.nodes.items() if node.state != "left"}
    everywhere = () if stages.find(model.config.stage).places else tuple(held)
    known = dict.fromkeys(key for one in held.values() for key in one.items)
    keys = sorted(known, key=lambda key: key != first)
    each = [_replicas(key, model.placed.get(key, everywhere), held) for key in keys]
    compared = [one for one in each if one.differ or (one.values and not one.unknown)]
    repair, cost = _last_repair(model)
    return ReplicaRepair(
        differences=tuple(one for one in each if one.differ),
        agreed=tuple(one for one in each if one.key == first and not one.differ),
        compared=len(compared),
        complete=len(compared) == len(keys) and all(one.complete for one in held.values()),
        differing_pairs=_differing_pairs(model),
        repair=repair,
        cost=cost,
    )


def _replicas(key: Key, replicas: tuple[NodeId, ...], held: Mapping[NodeId, Holdings]) -> Difference:
    members = [name for name in replicas if name in held]
    unknown = tuple(name for name in members if not held[name].complete and key not in held[name].items)
    values = {name: held[name].values(key) for name in members if name not in unknown}
    extra = {name: one.values(key) for name, one in held.items() if name not in members and key in one.items}
    return Difference(key, values, unknown, extra if members else {})


def _differing_pairs(model: Model) -> tuple[tuple[NodeId, NodeId], ...] | None:
    running = sorted((name for name, node in model.nodes.items() if node.state == "up"), key=number_of)
    if len(running) < 2 or not set(running) <= model.design.sums.keys():
        return None
    sums = {name: dict(model.design.sums[name].sums) for name in running}
    return tuple((a, b) for a, b in combinations(running, 2) if sums[a].get(b) != sums[b].get(a))


def _last_repair(model: Model) -> tuple[Repair | None, Cost]:
    design = model.design
    repair = design.repair if design.repair and design.repair.since_ms == design.since_ms else None
    if repair is None or not repair.pairs:
        return repair, _cost(design.since_ms, model.at_ms, design.traffic)
    traffic = {(pair, method): one for (pair, method), one in repair.traffic.items() if pair in repair.pairs}
    return repair, _cost(repair.since_ms, repair.last[-1].at_ms, traffic)


def _cost(since_ms: float, until_ms: float, traffic: Mapping[Way, Traffic]) -> Cost:
    by_method: dict[str, Traffic] = {}
    for (_, method), one in traffic.items():
        by_method[method] = by_method.get(method, Traffic()).plus(one)
    return Cost(since_ms, until_ms, dict(sorted(by_method.items(), key=lambda one: -one[1].size)))
