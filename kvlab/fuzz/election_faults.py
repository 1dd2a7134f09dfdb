"""Fault schedules with many elections in a row ("storms"), for a stage with a leader.

The faults of fault_episodes.py last long, so a run has only one or two elections. But most mistakes need
several in a row, and a cut right after a certain message. A storm is a row of duels. In a duel, two nodes
can't hear each other, and take turns: one gets a majority on its side, asks for votes, and is cut off a few
messages later. In some storms, one voter loses its disk between two turns, and is the only node on both
sides. A storm ends with races, in which no cable is cut: a node asks for votes, and a newer term overtakes
the answers.
"""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

import msgspec

from kvlab.check.stage_guarantees import Fault
from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.fuzz.fault_episodes import Episode
from kvlab.fuzz.probabilities import PROBABILITIES
from kvlab.script.commands import At, Blackout, Elect, Get, Heal, Kill, Partition, Put, Restart, Slow
from kvlab.script.noderef import NodeName

DUELS = 10
"""How many a storm has."""

RACES = 3
"""How many follow the duels."""

HOP_MS = 20
"""How long each message takes in a duel. So a plan can cut the network between two steps of the protocol."""

KINDS = (Fault.DELAY, Fault.PARTITION, Fault.RESTART)
"""The faults in a storm."""


def conditional(operations: Sequence[At], random: Random) -> tuple[At, ...]:
    """Give some puts an `if`: the value of the put before, which often is still there."""
    last: dict[Key, tuple[bytes, ...]] = {}
    changed = []
    for at in operations:
        if isinstance(put := at.command, Put):
            if put.ttl is not None or random.random() < PROBABILITIES.conditional_put:
                at = At(at.ms, msgspec.structs.replace(put, ttl=None, only_if=last.get(put.key, ())))
            last[put.key] = (put.value,)
        changed.append(at)
    return tuple(changed)


def cramped(config: ClusterConfig, random: Random) -> ClusterConfig:
    """Make the limits small, or no run would be long enough for a snapshot, or for a second batch."""
    return msgspec.structs.replace(
        config, batch=random.choice([1, 1, 100]), log_bytes=random.choice([256, 4096])
    )


def storm(
    config: ClusterConfig, random: Random, span_ms: int, *, amnesia: bool, power: bool = False
) -> tuple[list[At], list[Episode]]:
    """Draw the operations and the faults of a storm. With `amnesia`, one voter loses its disk.

    With `power`, voters lose their power where they would be killed.
    """
    end, fault = (Blackout, Fault.POWER) if power else (Kill, Fault.RESTART)
    nodes = [NodeName(member.node) for member in config.members()]
    operations: list[At] = []
    episodes: list[Episode] = []
    ms = random.randint(0, span_ms // 2)
    forgetting = (random.randrange(DUELS), random.choice([0, 2, 2])) if amnesia else None  # duel and turn
    for duel in range(DUELS):
        candidate, rival, *voters = random.sample(nodes, len(nodes))
        slow = [At(ms, Slow(node, None, (HOP_MS - 2, 0))) for node in nodes]  # 2: what a message takes anyway
        episodes.append(Episode(Fault.DELAY, tuple(slow)))
        terms = {candidate: 0, rival: 0}  # counted from the start of the duel
        for turn in range(4):
            if (duel, turn - 1) == forgetting:  # the empty voter, and then those that know nothing
                voters = [voters[0], *reversed(voters[1:])]
            else:
                random.shuffle(voters)
            side = (candidate, *voters[: len(nodes) // 2])
            cut = Partition((side, tuple(node for node in nodes if node not in side)))
            # Each time it asks, its term grows. Mostly it passes its rival, and sometimes they tie.
            lead = 1 if random.random() < PROBABILITIES.term_passes_rival else 0
            times = max(1, terms[rival] - terms[candidate] + lead)
            terms[candidate] += times
            asks = [At(ms, Elect(candidate))] * times
            episodes.append(Episode(Fault.PARTITION, (At(ms, cut), *asks)))
            hops = _hops(random, turn, forgets=(duel, turn) == forgetting)
            for _ in range(random.choice([1, 1, 3])):  # a leader that is cut off collects entries
                name = f"s{len(operations)}"
                put = Put(b"k1", name.encode(), candidate, name=name)
                get = Get(b"k1", random.choice([candidate, rival]), name=f"t{len(operations)}")
                operations += [At(ms + random.randint(0, hops * HOP_MS), one) for one in (put, get)]
            ms += hops * HOP_MS + HOP_MS // 2
            if (duel, turn) == forgetting:
                lines = [At(ms - 2, Kill(voters[0])), At(ms - 1, Restart(voters[0], empty=True))]
                episodes.append(Episode(Fault.AMNESIA, tuple(lines)))
            elif random.random() < PROBABILITIES.voters_restart:
                lines = [At(ms - 2, end(node)) for node in side[1:]]
                lines += [At(ms - 1, Restart(node)) for node in side[1:]]
                episodes.append(Episode(fault, tuple(lines)))
            candidate, rival = rival, candidate
        episodes.append(Episode(Fault.PARTITION, (At(ms, Heal()),)))
        ms += 2 * (config.suspect_ms + config.gossip_ms)  # an election, and all nodes catch up
    return operations, episodes + _races(nodes, random, ms)


def _hops(random: Random, turn: int, *, forgets: bool) -> int:
    """Draw how many messages in a row a turn lasts. `forgets`: a voter loses its disk after it."""
    at_once = {0: PROBABILITIES.cut_first_winner_at_once, 1: PROBABILITIES.cut_second_winner_at_once}
    if random.random() < at_once.get(turn, 0):
        return 2  # it has just won, and none of its entries arrives
    return 10 if forgets else random.randint(3, 10)


def _races(nodes: Sequence[NodeName], random: Random, begins_ms: int) -> list[Episode]:
    """Let a second node ask for votes twice while the first one's request is in flight."""
    episodes = []
    for ms in range(begins_ms, begins_ms + RACES * 10 * HOP_MS, 10 * HOP_MS):
        first, second = random.sample(nodes, 2)
        lines = [At(ms, Slow(node, None, (HOP_MS - 2, 0))) for node in nodes]
        lines += [At(ms, Elect(first)), *[At(ms + random.randint(0, HOP_MS), Elect(second))] * 2]
        episodes.append(Episode(Fault.DELAY, (*lines, At(ms + 6 * HOP_MS, Heal()))))
    return episodes
