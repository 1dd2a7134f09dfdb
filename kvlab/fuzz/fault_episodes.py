"""Draw the faults of one run: what goes wrong, where and when.

Two kinds of episodes are rare: all replicas of a key are away at once, or two large nodes join in a row while
disks are slow.
"""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

import msgspec

from kvlab import stages
from kvlab.check.stage_guarantees import Fault
from kvlab.config import ClusterConfig
from kvlab.core.placement import Placement
from kvlab.core.ring import Ring
from kvlab.fuzz.probabilities import PROBABILITIES, percent
from kvlab.messages import RingSpec
from kvlab.script.commands import (
    Add,
    At,
    Backup,
    Blackout,
    Command,
    Duplicate,
    Heal,
    Kill,
    Lose,
    Partition,
    Pause,
    Put,
    Remove,
    Restart,
    Resume,
    Skew,
    Slow,
)
from kvlab.script.noderef import NodeName

CLIENTS = 3
"""How many nodes most clients use."""

ON_THE_NETWORK = (Fault.DELAY, Fault.LOSS, Fault.DUPLICATION, Fault.PARTITION)
FORGETTING = (Fault.AMNESIA, Fault.BACKUP, Fault.DEATH)

KEYS = 12
"""How many more keys there are when two large nodes join."""

BIG = 16
"""The weight of nodes that take most keys of the others."""


class Rare(Random):
    """The random numbers for rare things. If it's off, none of them happens."""

    def __init__(self, seed: str, *, off: bool) -> None:
        super().__init__(seed)
        self.off = off

    def happens(self, share: float) -> bool:
        return not self.off and self.random() < share


class Episode(msgspec.Struct, frozen=True):
    """One fault, from its beginning to its end."""

    fault: Fault
    lines: tuple[At, ...]


def episodes(
    config: ClusterConfig, random: Random, rare: Rare, kinds: Sequence[Fault], span_ms: int
) -> tuple[Episode, ...]:
    """Draw when the faults start and how long they last. Faults may overlap. The timeline skips commands that
    make no sense at that moment, such as pausing a dead node."""
    faults = [fault for fault in kinds for _ in range(1 if fault in FORGETTING else random.randint(1, 3))]
    nodes: list[str] = [member.node for member in config.members()]
    moments = sorted(random.randint(0, span_ms * 3 // 4) for _ in faults)
    random.shuffle(faults)
    found = []
    for fault, begins in zip(faults, moments, strict=True):
        ends = begins + span_ms // random.choice([40, 8, 3, 2])
        episode = _episode(config, random, fault, nodes, begins, ends)
        if fault in (Fault.RESTART, Fault.PARTITION) and rare.happens(PROBABILITIES.all_replicas_away):
            episode = _without_replicas(config, fault, begins, ends) or episode
        found.append(episode)
    return tuple(found)


def _episode(
    config: ClusterConfig, random: Random, fault: Fault, nodes: list[str], begins: int, ends: int
) -> Episode:
    """Draw one fault. If it adds or removes a node, update `nodes`."""
    node = NodeName(
        random.choice(nodes[:CLIENTS] if random.random() < PROBABILITIES.fault_at_coordinator else nodes)
    )
    others = [NodeName(other) for other in nodes if other != node.name]
    other = random.choice(others) if others and random.random() < PROBABILITIES.fault_on_one_link else None
    match fault:
        case Fault.DELAY:
            delay, jitter = random.choice([(20, 20), (60, 60), (100, 100), (150, 50), (300, 0)])
            lines: list[Command] = [Slow(node, other, (delay, jitter)), Slow(node, other, (0, 0))]
        case Fault.LOSS:
            share = percent(random.choice(PROBABILITIES.link_loses_message))
            lines = [Lose(node, other, share), Lose(node, other, 0.0)]
        case Fault.DUPLICATION:
            share = percent(random.choice(PROBABILITIES.link_repeats_message))
            lines = [Duplicate(node, other, share), Duplicate(node, other, 0.0)]
        case Fault.PARTITION:
            lines = [partition(random, nodes), Heal()]
        case Fault.PAUSE:
            lines = [Pause(node), Resume(node)]
        case Fault.DEATH:
            lines = [Kill(node)]
        case Fault.RESTART:
            lines = [Kill(node), Restart(node)]
        case Fault.POWER:
            return _outage(fault, Blackout, [node] if other is None else [node, *others], begins, ends)
        case Fault.AMNESIA:
            lines = [Kill(node), Restart(node, empty=True)]
        case Fault.BACKUP:
            return _backup(config, node, begins, ends)
        case Fault.SKEW:
            lines = [Skew(node, random.choice([-1, 1]) * random.choice([5, 200, 5000]))]
        case Fault.CHANGE:
            lines = [_change(config, random, nodes)]
    return Episode(fault, tuple(At(ms, line) for ms, line in zip((begins, ends), lines, strict=False)))


def _outage(
    fault: Fault, stop: type[Kill | Blackout], nodes: list[NodeName], begins: int, ends: int
) -> Episode:
    stops = [At(begins, stop(node)) for node in nodes]
    return Episode(fault, (*stops, *(At(ends, Restart(node)) for node in nodes)))


def _backup(config: ClusterConfig, node: NodeName, begins: int, ends: int) -> Episode:
    """Let a node go back to a backup that lacks its last start, and write through it at once each time."""
    blind = stages.find(config.stage).contexts
    lines: list[Command] = [
        *(Backup(node), Kill(node), Restart(node), Put(b"k1", b"before", node, blind=blind, name="before")),
        *(Kill(node), Restart(node, backup=True), Put(b"k1", b"after", node, blind=blind, name="after")),
    ]
    moments = (begins, begins, begins + 1, begins + 20, ends, ends + 1, ends + 20)
    return Episode(Fault.BACKUP, tuple(At(ms, line) for ms, line in zip(moments, lines, strict=True)))


def _without_replicas(config: ClusterConfig, fault: Fault, begins: int, ends: int) -> Episode | None:
    """Kill all replicas of a key, or cut them off from the others. None if no other node is left."""
    members = config.members()
    if not stages.find(config.stage).ring or config.n == len(members):
        return None
    placement = Placement(Ring(RingSpec(0, members, config.vnodes)), config.n)
    replicas = [NodeName(node) for node in placement.replicas(b"k1")]
    if fault is Fault.RESTART:
        return _outage(fault, Kill, replicas, begins, ends)
    others = [NodeName(member.node) for member in members if NodeName(member.node) not in replicas]
    return Episode(fault, (At(begins, Partition((tuple(replicas), tuple(others)))), At(ends, Heal())))


def two_changes(config: ClusterConfig, rare: Rare, span_ms: int) -> tuple[Episode, ...]:
    """Let two large nodes join, one right after the other. Then let a node miss writes."""
    nodes = [member.node for member in config.members()]
    puts = [At(0, Put(b"old%d" % i, b"o%d" % i, NodeName(nodes[0]), name=f"o{i}")) for i in range(KEYS)]
    begins = rare.randint(span_ms // 10, span_ms // 4)
    joins = [At(begins + i, Add(NodeName(f"n{len(nodes) + i}"), weight=BIG)) for i in (1, 2)]
    node = NodeName(rare.choice(nodes))
    losses = At(span_ms // 2, Lose(node, None, 100.0)), At(span_ms, Lose(node, None, 0.0))
    return Episode(Fault.CHANGE, (*puts, *joins)), Episode(Fault.LOSS, losses)


def partition(random: Random, nodes: Sequence[str]) -> Partition:
    shuffled = random.sample(nodes, len(nodes))
    cut = random.randint(1, len(nodes) - 1)
    sides = (sorted(shuffled[:cut], key=_number), sorted(shuffled[cut:], key=_number))
    return Partition(tuple(tuple(map(NodeName, side)) for side in sides))


def _number(node: str) -> int:
    return int(node[1:])


def _change(config: ClusterConfig, random: Random, nodes: list[str]) -> Add | Remove:
    if len(nodes) > config.n + 1 and random.random() < PROBABILITIES.node_leaves:
        leaver = random.choice(nodes)
        nodes.remove(leaver)
        return Remove(NodeName(leaver))
    joiner = f"n{max(map(_number, nodes)) + 1}"
    nodes.append(joiner)
    return Add(NodeName(joiner))
