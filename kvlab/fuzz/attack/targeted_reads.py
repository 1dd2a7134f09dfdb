"""Turn damage inside the nodes into a wrong answer. Let a node with an odd copy lead, and read it."""

from __future__ import annotations

from dataclasses import dataclass
from random import Random
from statistics import mode

from kvlab.copies import Key
from kvlab.errors import Outcome
from kvlab.fuzz.attack.clients import SPAN_MS_MAX, Clients
from kvlab.fuzz.attack.faults import LiveFaults
from kvlab.fuzz.attack.incremental_scenario import Timeline, sleep
from kvlab.fuzz.attack.instrumentation import Probe
from kvlab.fuzz.attack.run_options import Habits, Options
from kvlab.fuzz.plan import PATIENCE_MS
from kvlab.messages import NodeId
from kvlab.promises import Fault
from kvlab.script.commands import Get, Hold
from kvlab.script.noderef import NodeName
from kvlab.world.sim.held_messages import ALL

LOOKS = 5
"""How many odd copies it follows up at the end, and how many refused reads."""
HALF_WRITE_MS = 6
"""Enough time for a write's first messages to arrive."""


@dataclass
class TargetedReads:
    timeline: Timeline
    probe: Probe
    faults: LiveFaults
    clients: Clients
    options: Options
    habits: Habits
    random: Random
    unanswered: Get | None = None
    """A read that still doesn't work, long after the last fault."""

    async def survey(self) -> None:
        """Find out how long the design needs after its start, and without its busiest node."""
        habits, faults = self.habits, self.faults
        limit_ms: float = PATIENCE_MS
        for _ in range(3):
            began_ms = self.timeline.now_ms
            served = await self.clients.served(limit_ms)
            habits.waits_ms.append(self.timeline.now_ms - began_ms if served else 0)
            faults.bring_back()
            await sleep(100)
            self.probe.sent.clear()
            await sleep(max(300, *habits.waits_ms))
            if self.probe.sent and not habits.beat:
                _, habits.beat = mode(self.probe.sent)
            habits.replicates_all |= len(self.clients.holders(self.clients.key)) == len(faults.nodes)
            if not served:
                return
            faults.cut_off([self.probe.busiest(faults.nodes, habits.beat)])
            limit_ms = min(PATIENCE_MS, 4 * max([500, *habits.waits_ms, *habits.timers_ms]))

    async def read_without_holders(self, key: Key, via: NodeId | None) -> None:
        """Cut off nodes that have this key's value, and ask the others."""
        if key == self.clients.key:
            self.clients.move_on()
        holders = self.clients.holders(key)
        self.faults.cut_off(sorted(holders, key=lambda node: node in self.faults.away))
        await self._ask(key, via)

    async def half_write(self, node: NodeId) -> None:
        """Cut a node off when only some peers have its write. If clients then find it, cut off those too."""
        faults, key = self.faults, self.clients.new_key()
        peers = [peer for peer in faults.nodes if peer != node]
        for peer in self.random.sample(peers, len(peers) // 2):
            lost = Hold(ALL, NodeName(node), NodeName(peer), 2 * HALF_WRITE_MS, lost=True)
            self.timeline.begin(Fault.LOSS, [lost], [])
        self.clients.change(key, node, 1, plain=True)
        await sleep(HALF_WRITE_MS)
        faults.cut_off([node])
        if await self._ask(key, None) and self.clients.known[key]:
            await self.read_without_holders(key, None)
        faults.bring_back()

    async def recovery(self, *, agrees: bool) -> int:
        """After the faults, let the design recover, and look for damage. Return how long it needs to settle.

        If it `agrees` by itself, no client may come before that: a read could repair what it has missed.
        """
        settle_ms = await self._agreement() if agrees else 0
        if settle_ms == PATIENCE_MS:
            return settle_ms
        self.clients.move_on()
        if not await self.clients.served(PATIENCE_MS):
            return PATIENCE_MS
        if self.options.tour:
            await self._tour()
        await self._read_odd_copies()
        self.faults.bring_back()
        await self._read_old_keys()
        return settle_ms if self.unanswered is None else PATIENCE_MS

    async def _read_old_keys(self) -> None:
        """A store that refuses a read breaks no other promise. So ask again, for as long as it may take."""
        clients, results = self.clients, []
        for key in self.random.choices([*clients.known], k=3):
            results.append(await clients.read(key, self.random.choice(self.faults.here)))
        if self.options.workload.reads_all_keys:
            results += await clients.read_each(clients.known)
        refused = [result for result in results if result.outcome is not Outcome.OK]
        for result in refused[-LOOKS:]:
            if not await clients.asked(result.key, result.via, PATIENCE_MS):
                self.unanswered = Get(result.key, NodeName(result.via))
                return

    async def _tour(self) -> None:
        """Cut off the busiest node again and again, so each one leads and is read."""
        for _ in self.faults.nodes:
            self.faults.cut_off([self.probe.busiest(self.faults.here, self.habits.beat)])
            for key in self.random.sample([*self.clients.known], min(3, len(self.clients.known))):
                await self._ask(key, None)

    async def _agreement(self) -> int:
        await self.timeline.ended()
        began_ms = self.timeline.now_ms
        while (waited_ms := self.timeline.now_ms - began_ms) < PATIENCE_MS:
            await sleep(max(20, waited_ms / 2))
            if all(len(self._copies(key)) <= 1 for key in self.clients.known):
                return min(PATIENCE_MS - 1, int(2 * waited_ms))
        return PATIENCE_MS

    def _copies(self, key: Key) -> set[frozenset[bytes]]:
        return {frozenset(self.probe.stored(node, key)) for node in self.probe.keepers(key, self.faults.here)}

    async def _read_odd_copies(self) -> None:
        random, clients, faults, probe = self.random, self.clients, self.faults, self.probe
        for look in range(LOOKS):
            await sleep(max(self.habits.waits_ms) / 3 if self.habits.beat else 12)
            odd = [copy for copy in clients.odd(clients.known, faults.here) if self._is_suspect(*copy)]
            if not odd:
                return
            key, node = random.choice(odd)
            if look:
                others = [
                    other for other in faults.here if probe.stored(other, key) != probe.stored(node, key)
                ]
                others = sorted(others, key=lambda other: other != probe.busiest(others, self.habits.beat))
                faults.cut_off(others)
            if await self._ask(key, node):
                for other in [other for other, at in odd if at == node and other != key][:3]:
                    clients.read(other, node)
            faults.bring_back(10)

    def _is_suspect(self, key: Key, node: NodeId) -> bool:
        """An odd copy is harmless if all nodes have it and its write was unknown, or if it's no replica's."""
        if not self.probe.stored(node, key) and not self.habits.replicates_all:
            return False
        copies = self._copies(key)
        if not self.habits.replicates_all:
            copies.discard(frozenset())
        return len(copies) > 1 or self.clients.is_wrong(key, node)

    async def _ask(self, key: Key, via: NodeId | None) -> bool:
        within_ms = min(PATIENCE_MS, 3 * max(100, *self.habits.waits_ms))
        return self.timeline.now_ms < 2 * SPAN_MS_MAX and await self.clients.asked(key, via, within_ms)
