"""A run in which a node misses many writes, stays away for long, and has a hard time catching up.

In a run of turns, clients soon write each key again, and that heals it. Here, most keys are written or
deleted once, and then only read. So the design's own repair has to work: its hints, gossip or catch-up.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress

from kvlab.copies import Key
from kvlab.fuzz.attack.incremental_scenario import sleep
from kvlab.fuzz.attack.instrumentation import Signal, Verb
from kvlab.fuzz.attack.outage_schedule import NOTICE_MS_MAX, Absence, Schedule, Setback
from kvlab.fuzz.attack.run_options import Outage
from kvlab.fuzz.attack.targeted_reads import TargetedReads
from kvlab.fuzz.attack.triggered_faults import TriggeredFaults
from kvlab.fuzz.probabilities import PROBABILITIES
from kvlab.messages import NodeId
from kvlab.promises import Fault
from kvlab.script.commands import Hold
from kvlab.script.noderef import NodeName
from kvlab.world.sim.held_messages import ALL

READS_MAX, READ_ROUNDS = 5, 3
"""How many keys clients read in and after an absence, and how often. Each time, other nodes may be first."""
REWRITES_MAX = 4
"""How many keys they write again, in a conflict or during a repair."""
KEYS_PER_STEP = 40
"""A message with this many keys costs about twice as much as an empty one."""
PHASES_MAX = 3
"""No absence begins when a run has cost as much as this many long phases."""
SLICE_MS = 500
"""How often a wait looks at its cost."""


class LongOutages:
    def __init__(self, schedule: Schedule, audit: TargetedReads, reactions: TriggeredFaults) -> None:
        self.schedule, self.audit, self.reactions = schedule, audit, reactions
        self.timeline, self.probe, self.faults, self.clients = (
            audit.timeline,
            audit.probe,
            audit.faults,
            audit.clients,
        )
        self.options, self.habits, self.random = audit.options, audit.habits, audit.random
        self._returning: NodeId | None = None
        self._repair_begun = asyncio.Event()

    async def play(self) -> None:
        if self.habits.has_leader and Fault.LOSS in self.options.faults:
            for node in self.random.sample(self.faults.nodes, len(self.faults.nodes)):  # one of them leads
                await self.audit.half_write(node)
                await self._wait(int(max(self.habits.waits_ms)))
        await self._change(self._new_keys(self.schedule.first_keys))
        await self._wait(self.schedule.uptime_ms)
        for absence in self.schedule.absences:
            await self._absence(absence)
            if self.probe.work > PHASES_MAX * self.schedule.work_max:
                return

    def notice(self, node: NodeId, signal: Signal) -> None:
        """See a repair begin, and react to its messages."""
        if self._returning is None:
            return
        if node == self._returning and signal.verb is Verb.SAVES:
            self._repair_begun.set()
        self.reactions.follow(node, signal, takes_over=False)

    async def _absence(self, absence: Absence) -> None:
        faults, random = self.faults, self.random
        node = self._next_to_go()
        rest = [other for other in faults.nodes if other != node]
        others = random.sample(rest, random.randrange(max(1, faults.minority)))
        if absence.outage is not None:
            faults.take_away([node, *others], absence.outage)
        await self._wait(absence.notice_ms)
        if self.habits.has_leader:
            await self.clients.served(3 * max(self.habits.waits_ms))
        missed = [*self._old_keys(absence.changed_keys), *self._new_keys(absence.new_keys)]
        await self._change(missed)
        for _ in range(absence.conflicts):
            await self._change(missed[:REWRITES_MAX], random.choice([[node], faults.here]))
            await self._wait(absence.notice_ms)
        if absence is self.schedule.absences[-1] and faults.forgetting:
            faults.forget(random.choice(faults.nodes))
        await self._wait(absence.away_ms)
        await self._read_some()
        faults.bring_back()
        if absence.setback is not None and not faults.dead:
            await self._set_back(absence.setback, node, absence.outage, missed)
        await self._wait(absence.rest_ms)
        await self._read_some()

    def _next_to_go(self) -> NodeId:
        """Often draw a node with a value that few others have, because they were away before."""
        holders = []
        if (keys := self._weakest_keys()) and self.random.random() < PROBABILITIES.absence_hits_holder:
            holders = self.clients.holders(keys[0])
        return self.random.choice(holders or self.faults.nodes)

    def _weakest_keys(self) -> list[Key]:
        """Return the keys that were written. First come those that the fewest nodes which are here have."""
        keys = [key for key in self._old_keys(len(self.clients.known)) if self.clients.written[key]]
        here = set(self.faults.here)
        return sorted(keys, key=lambda key: len(here.intersection(self.clients.holders(key))))

    async def _wait(self, ms: int) -> None:
        """Let this time pass, or as much of it as the run can afford."""
        most = self.probe.work + self.schedule.work_max / (1 + len(self.clients.known) / KEYS_PER_STEP)
        for passed_ms in range(0, ms, SLICE_MS):
            if self.probe.work > most:
                return
            await sleep(min(SLICE_MS, ms - passed_ms))

    # -- clients ---------------------------------------------------------------------------------

    def _new_keys(self, count: int) -> list[Key]:
        return [self.clients.new_key() for _ in range(count)]

    def _old_keys(self, most: int) -> list[Key]:
        return self.random.sample([*self.clients.known], min(most, len(self.clients.known)))

    async def _change(self, keys: Sequence[Key], vias: Sequence[NodeId] = ()) -> None:
        """Write or delete each key once, in bad weather. Without `vias`, draw which nodes clients ask."""
        pick, faults = self.random.choice, self.faults
        weather = [faults.hold(fault, hold) for fault, hold in self.options.weather]
        vias = vias or pick([[pick(faults.here)], faults.here, faults.nodes])
        gap_ms = pick([1, 4, 15]) if len(keys) < KEYS_PER_STEP else 1  # with many keys, time is costly
        for write in [self.clients.change(key, pick(vias), gap_ms * at) for at, key in enumerate(keys, 1)]:
            await write
        for episode in weather:
            self.timeline.end(episode)

    async def _read_some(self) -> None:
        if self.schedule.reads_meanwhile:
            for _ in range(READ_ROUNDS):
                await self.clients.read_each(self._weakest_keys()[:READS_MAX])

    # -- a second fault during the repair --------------------------------------------------------

    async def _set_back(
        self, setback: Setback, node: NodeId, outage: Outage | None, missed: list[Key]
    ) -> None:
        faults, random = self.faults, self.random
        lasts_ms = random.choice([20, 300, NOTICE_MS_MAX // 2])
        match setback:
            case Setback.AWAY_AGAIN if outage is not None:
                await self._until_repair_of(node)
                faults.take_away([node], outage)
                await sleep(lasts_ms)
                faults.bring_back()
            case Setback.RESTART:
                if random.random() < PROBABILITIES.restart_waits_for_repair:
                    await self._until_repair_of(node)
                peers = [other for other in faults.nodes if other != node]
                for restarted in random.choice([[node], [self.probe.peers.get(node, node)], peers]):
                    faults.restart(restarted)
            case Setback.LOST_TYPE:
                kind = random.choice([*self.habits.messages] or [ALL])
                lost = faults.hold(Fault.LOSS, Hold(kind, lost=True))
                await sleep(lasts_ms)
                self.timeline.end(lost)
            case Setback.NEW_WRITES:
                await self._overtake_repair_of(node, random.sample(missed, min(REWRITES_MAX, len(missed))))

    async def _overtake_repair_of(self, node: NodeId, keys: Sequence[Key]) -> None:
        """Write these keys again: before the repair, or while its sender waits for the node's answer."""
        if self.random.random() < PROBABILITIES.writes_wait_for_repair:
            await self._until_repair_of(node)
        held = None
        if Fault.DELAY in self.options.faults:
            held = self.faults.hold(Fault.DELAY, Hold(ALL, NodeName(node)))
        for key in keys:
            self.clients.change(key, self.clients.customer_of(key))
        await sleep(20)
        if held is not None:
            self.timeline.end(held)

    async def _until_repair_of(self, node: NodeId) -> None:
        """Wait until the node saves something, but not for long: a design may have no repair."""
        self._returning = node
        self._repair_begun.clear()
        with suppress(TimeoutError):
            async with asyncio.timeout(NOTICE_MS_MAX / 1000):
                await self._repair_begun.wait()
        self._returning = None
