"""Short runs with dense faults, for a stage with a leader. They complement election_faults.py.

In a long run, the network is mostly healthy, so nearly every message reaches every node, and hides what a
quorum lacks. A short run has one or two keys, and faults from its first operation to its last. On a shaky
link, half of the messages are on time, and whole operations overtake the others. A restart takes 1 ms.

Source: Groce et al. 2012, "Swarm Testing": each run draws its own mix, and leaves some faults out.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import combinations, product
from random import Random

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.fuzz import election_faults
from kvlab.fuzz.fault_episodes import FORGETTING, Episode, partition
from kvlab.fuzz.probabilities import PROBABILITIES, percent
from kvlab.promises import Fault
from kvlab.script.commands import (
    At,
    Backup,
    Blackout,
    Command,
    Cut,
    Delete,
    Duplicate,
    Get,
    Heal,
    Kill,
    Lose,
    Pause,
    Put,
    Restart,
    Resume,
    Skew,
    Slow,
)
from kvlab.script.noderef import NodeName

OPERATIONS = 30
"""How many a run has. With fewer, most of the time would go into starting nodes."""

OUTAGES = (Fault.PARTITION, Fault.PAUSE, Fault.RESTART, Fault.POWER)
"""The faults that take a node away for a while."""


class ShortRun:
    """Draws the operations and the faults of one run: a quick row of operations that overlap."""

    def __init__(self, config: ClusterConfig, random: Random, kinds: Sequence[Fault]) -> None:
        """`kinds`: the faults that it may have."""
        self.config, self.random, self.kinds = config, random, kinds
        self.stage = stages.find(config.stage)
        self.nodes = [NodeName(member.node) for member in config.members()]
        random.shuffle(self.nodes)  # the first ones have the clients, and the last one restarts most
        self.begins_ms = max(100, 2 * config.timeout_ms)
        self.pace_ms = random.choice([4, 12, 30])
        self.late_ms = int(config.timeout_ms * random.choice([0.1, 0.4, 1.25]))
        self.clients = self.nodes[: random.choice([2, 2, 3, len(self.nodes)])]

    def draw(self) -> tuple[tuple[At, ...], tuple[Episode, ...]]:
        operations = tuple(self._operations())
        if self.stage.conditions:
            operations = election_faults.conditional(operations, self.random)
        moments = [at.ms for at in operations]
        episodes = [Episode(fault, (At(self.begins_ms, line),)) for fault, line in self._links()]
        episodes += [*self._restarts(moments), *self._outages(max(moments)), *self._skews(moments)]
        episodes = self._with_a_loss(episodes, self.random.choice(moments))
        return operations, tuple(episode for episode in episodes if episode.fault in self.kinds)

    def _operations(self) -> Iterator[At]:
        """Draw any mix, or rounds: two writes race, and three reads look before the next write hides it."""
        random = self.random
        rounds = random.random() < PROBABILITIES.short_run_in_rounds
        together = random.random() < PROBABILITIES.short_run_with_ties
        writes = random.choice(PROBABILITIES.short_run_write)
        deletes = random.choice(PROBABILITIES.delete) if self.stage.deletes else 0
        keys = random.choice([[b"k1"], [b"k1"], [b"k1"], [b"k1", b"k2"]])
        ms = self.begins_ms + 1.0
        for number in range(1, OPERATIONS + 1):
            key, via = random.choice(keys), random.choice(self.clients)
            is_write = number % 5 in (1, 2) if rounds else number == 1 or random.random() < writes
            if not is_write:
                yield At(int(ms), Get(key, via, f"r{number}"))
            elif random.random() < deletes:
                yield At(int(ms), Delete(key, via, f"d{number}"))
            else:
                yield At(int(ms), Put(key, b"v%d" % number, via, f"w{number}"))
            if not rounds:
                tied = together and random.random() < PROBABILITIES.same_millisecond
                ms += 0 if tied else random.expovariate(1 / self.pace_ms)
            elif number % 5 != 1:
                ms += random.uniform(0.5, 1.5) * self.pace_ms
            elif not together:
                ms += random.uniform(0, 0.5) * self.pace_ms
        for number, via in enumerate(self.clients, 1):
            yield At(int(ms) + number * self.late_ms, Get(b"k1", via, f"last{number}"))

    def _links(self) -> Iterator[tuple[Fault, Command]]:
        """Draw what is wrong with the links, for the whole run."""
        random, nodes = self.random, self.nodes
        shaky = 0, self.late_ms  # no delay is negative, so half of them are 0
        match random.choice(["bridge", "links", "all", "all", "one"]):
            case "bridge":
                yield from self._bridge(shaky)
            case "links":
                for a, b in combinations(nodes, 2):
                    if delay := random.choice([None, shaky, (self.late_ms // 2, self.late_ms // 2)]):
                        yield Fault.DELAY, Slow(a, b, delay)
            case "all":
                yield from ((Fault.DELAY, Slow(node, None, shaky)) for node in nodes[1:])
            case "one":
                yield Fault.DELAY, Slow(nodes[0], None, shaky)
        if repeated := percent(random.choice(PROBABILITIES.short_run_repeats_message)):
            yield from ((Fault.DUPLICATION, Duplicate(node, None, repeated)) for node in nodes[1:])
        if random.random() < PROBABILITIES.short_run_with_losses:
            lost = percent(PROBABILITIES.short_run_loses_message)
            yield from ((Fault.LOSS, Lose(node, None, lost)) for node in nodes[1:])

    def _bridge(self, delay: tuple[int, int]) -> Iterator[tuple[Fault, Command]]:
        """Put two sides far from each other, so their majorities share only the last node."""
        yield Fault.DELAY, Slow(self.nodes[-1], None, delay)
        for a, b in product(self.nodes[0:-1:2], self.nodes[1:-1:2]):
            yield Fault.DELAY, Slow(a, b, (2 * self.config.timeout_ms, 0))

    def _restarts(self, moments: Sequence[int]) -> Iterator[Episode]:
        """Restart a node near some of these moments. It's back before the operation that it served ends."""
        random = self.random
        share = random.choice(PROBABILITIES.restart_near_operation)
        for moment in moments:
            if random.random() < share:
                same = random.random() < PROBABILITIES.restart_hits_same_node
                node = self.nodes[-1] if same else random.choice(self.nodes)
                yield _restart(node, moment + random.randint(0, 2 * self.pace_ms))

    def _outages(self, end_ms: int) -> Iterator[Episode]:
        """Draw one outage after the other, all of one kind."""
        random, kinds = self.random, [fault for fault in OUTAGES if fault in self.kinds]
        if not kinds or random.random() > PROBABILITIES.short_run_with_outages:
            return
        fault, ms = random.choice(kinds), self.begins_ms + random.randint(0, 4 * self.pace_ms)
        while ms < end_ms:
            node, ends = random.choice(self.nodes), ms + random.randint(self.pace_ms, 8 * self.pace_ms)
            match fault:
                case Fault.PARTITION:  # the next one replaces it. `heal` would also repair the links
                    lines = [At(ms, partition(random, [one.name for one in self.nodes]))]
                case Fault.PAUSE:
                    lines = [At(ms, Pause(node)), At(ends, Resume(node))]
                case _:
                    end = Kill if fault is Fault.RESTART else Blackout
                    away, back = [node], ends
                    if random.random() < PROBABILITIES.outage_hits_all:
                        away, back = self.nodes, ms + self.pace_ms
                    lines = [At(ms, end(one)) for one in away] + [At(back, Restart(one)) for one in away]
            yield Episode(fault, tuple(lines))
            ms = ends + 1

    def _skews(self, moments: Sequence[int]) -> Iterator[Episode]:
        for _ in range(self.random.choice([0, 0, 1, 3])):
            by = self.random.choice([-1, 1]) * self.random.choice([5, 200, 5000])
            line = At(self.random.choice(moments), Skew(self.random.choice(self.nodes), by))
            yield Episode(Fault.SKEW, (line,))

    def _with_a_loss(self, episodes: list[Episode], ms: int) -> list[Episode]:
        """In some runs, let one node lose its data, or die for good."""
        kinds = [fault for fault in FORGETTING if fault in self.kinds]
        only_death = kinds == [Fault.DEATH]
        chance = (
            PROBABILITIES.short_run_with_death if only_death else PROBABILITIES.short_run_with_loss_of_data
        )
        if not kinds or self.random.random() > chance:
            return episodes
        fault, node = self.random.choice(kinds), self.random.choice([self.nodes[-1], *self.nodes])
        lines = [At(ms, Kill(node))]
        if fault is Fault.AMNESIA:
            lines.append(At(ms + 1, Restart(node, empty=True)))
        elif fault is Fault.BACKUP:
            lines = [At(self.begins_ms, Backup(node)), *lines, At(ms + 1, Restart(node, backup=True))]
        others = [one for one in episodes if Restart(node) not in [at.command for at in one.lines]]
        return [*others, Episode(fault, tuple(lines))]


class Unanswered(ShortRun):
    """One node's writes arrive, but no answer does. When it asks again, all others have restarted.

    Another node reads each value. So it shows if a write is carried out twice.
    """

    def draw(self) -> tuple[tuple[At, ...], tuple[Episode, ...]]:
        deaf, *others = self.nodes
        operations, ms = [], self.begins_ms
        episodes = [Episode(Fault.PARTITION, (At(ms, Cut(node, deaf)),)) for node in others]
        for number in range(self.random.randint(4, 7)):
            operations.append(At(ms + 1, Put(b"k1", b"v%d" % number, deaf, f"w{number}")))
            operations.append(At(ms + 12, Get(b"k1", others[0], f"r{number}")))
            ms += 20
        notices_ms = 2 * self.config.timeout_ms  # about how long it takes to notice that a node is away
        ms += notices_ms  # time for a snapshot
        episodes += [_restart(node, ms + 10) for node in others]
        episodes.append(Episode(Fault.PARTITION, (At(ms + 12, Heal()),)))
        operations.append(At(ms + 3 * notices_ms, Get(b"k1", others[0], "later")))
        return tuple(operations), tuple(episode for episode in episodes if episode.fault in self.kinds)


def _restart(node: NodeName, ms: int) -> Episode:
    return Episode(Fault.RESTART, (At(ms, Kill(node)), At(ms + 1, Restart(node))))
