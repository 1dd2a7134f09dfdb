"""The clients of the search. They remember what they have heard, and read where a node has something else."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import partial
from random import Random

from msgspec.structs import replace

from kvlab.copies import Key
from kvlab.errors import Outcome, ValueDiffers
from kvlab.fuzz.attack.faults import LiveFaults
from kvlab.fuzz.attack.incremental_scenario import Timeline, sleep
from kvlab.fuzz.attack.instrumentation import Probe
from kvlab.fuzz.attack.run_options import Options
from kvlab.fuzz.attack.workload import Repeat, Supply
from kvlab.fuzz.probabilities import PROBABILITIES
from kvlab.messages import NodeId
from kvlab.script.commands import Delete, Get, Put
from kvlab.script.noderef import NodeName
from kvlab.world.control_messages import Result
from kvlab.world.sim import SimWorld

OPERATIONS_MAX, SPAN_MS_MAX = 120, 120_000
"""After this many operations, or this long, no more turns begin."""
RELOADS_MAX = 80
"""How many changes in the stores get a read, in one run."""
READ_GAP_MS = 2
"""Between the reads of many keys."""
READ_MS = 8
"""How long a customer gives a read, before the write that follows from it."""


class Clients:
    """`heard` is told of each operation that has ended ok, and whether it was a write."""

    def __init__(
        self,
        world: SimWorld,
        timeline: Timeline,
        probe: Probe,
        faults: LiveFaults,
        options: Options,
        random: Random,
        heard: Callable[[Result, bool], None],
    ) -> None:
        self._world, self._timeline, self._probe, self._faults = world, timeline, probe, faults
        self._options, self._random, self._heard = options, random, heard
        self.known: dict[Key, tuple[bytes, ...]] = {}
        """What clients have heard last of each key."""
        self.written: dict[Key, list[bytes]] = {}
        self.key_of: dict[bytes, Key] = {}
        self.refused: set[bytes] = set()
        self.found: set[bytes] = set()
        self._reads_back = options.workload.reads_around_writes
        self._reloaded: dict[tuple[NodeId, Key], tuple[bytes, ...]] = {}
        self._reloads = 0
        if options.workload.reads_each_change:
            probe.on_change = self._reload
        self._last_via: dict[Key, NodeId] = {}
        self._supply = Supply(options.workload, random, self.written)
        self.move_on()

    def move_on(self) -> None:
        """From now on, write a new key."""
        self.key, self._writes = self.new_key(), 0

    def new_key(self) -> Key:
        key = self._supply.new_key()
        self.known[key], self.written[key] = (), []
        return key

    def customer_of(self, key: Key) -> NodeId:
        """Draw a node for this key. Mostly it has written the key last, because a session is at one node."""
        last = self._last_via.get(key)
        if last in self._faults.here and self._random.random() < PROBABILITIES.same_customer_again:
            return last
        return self._random.choice(self._faults.here)

    def write(
        self, via: NodeId, after_ms: int = 0, *, plain: bool = False, same_key: bool = False
    ) -> asyncio.Future[Result]:
        """Change the current key. After a few writes, move on to a new one: with `same_key`, later."""
        if self._writes >= self._options.key_writes * (2 if same_key else 1):
            self.move_on()
        self._writes += 1
        return self.change(self.key, via, after_ms, plain=plain)

    def change(
        self, key: Key, via: NodeId, after_ms: int = 0, *, plain: bool = False
    ) -> asyncio.Future[Result]:
        """Put, delete or swap a key. If it's `plain`, only put."""
        random, options, stage = self._random, self._options, self._world.stage
        self._last_via[key] = via
        if options.workload.reads_around_writes and random.random() < PROBABILITIES.read_before_write:
            self.read(key, via, after_ms)
        if not plain and stage.contexts and random.random() < PROBABILITIES.customer_reads_first:
            self.read(key, via, after_ms)  # the write then replaces what this has found
            after_ms += READ_MS
        if not plain and stage.deletes and self.known[key] and random.random() < options.delete_chance:
            return self._begin(Delete(key, NodeName(via), self._name("d")), after_ms)
        repeat = self._supply.repeat()
        value, only_if = self._supply.value(key, repeat), None
        self._note_write(key, value)
        if not plain and stage.conditions and random.random() < options.swap_chance:
            only_if = random.choice([self.known[key], self._probe.stored(via, key)])
        put = Put(key, value, NodeName(via), self._name("w"), only_if=only_if, within=options.patience_ms)
        if not plain and stage.contexts and random.random() < PROBABILITIES.customer_is_new:
            put = replace(put, blind=True)
        done = self._begin(put, after_ms)
        if repeat is Repeat.OF_OTHER_CLIENT:
            other = random.choice([node for node in self._faults.nodes if node != via] or [via])
            self._begin(replace(put, via=NodeName(other), name=self._name("w")), after_ms)
        return done

    def read(self, key: Key, via: NodeId, after_ms: int = 0) -> asyncio.Future[Result]:
        return self._begin(Get(key, NodeName(via), self._name("r")), after_ms)

    async def read_each(self, keys: Iterable[Key]) -> list[Result]:
        reads = [self.read(key, self.customer_of(key), READ_GAP_MS * at) for at, key in enumerate(keys)]
        return [await read for read in reads]

    def stop_reading(self) -> None:
        """From now on, read only when asked to. Otherwise, a read could follow the last line of the run."""
        self._reads_back, self._probe.on_change = False, None

    def _reload(self, node: NodeId, key: Key) -> None:
        """Read a key that has had several values, if this node has another one than at the last time."""
        there = self._probe.stored(node, key)
        is_news = there and there != self._reloaded.get((node, key))
        if is_news and len(self.written.get(key, ())) > 1 and self._reloads < RELOADS_MAX:
            self._reloads += 1
            self._reloaded[node, key] = there
            self.read(key, node)

    # -- going on for a while ----------------------------------------------------------------------

    @property
    def tired(self) -> bool:
        return len(self._timeline.operations) > OPERATIONS_MAX or self._timeline.now_ms > SPAN_MS_MAX

    async def work(self) -> None:
        """Write, and mostly read where a copy is odd. Slow down while nothing works."""
        random, options, faults, failures = self._random, self._options, self._faults, 0
        while not self.tired:
            await sleep(options.think_ms * random.random() + min(100, 4**failures - 1))
            avoids_outage = random.random() < PROBABILITIES.client_avoids_outage
            via = random.choice(faults.here if avoids_outage else faults.nodes)
            if random.random() < options.write_chance:
                operation = self.write(via)
            elif odd := self.odd([*self.known][-3:], faults.nodes):
                operation = self.read(*random.choice(odd))
            else:
                operation = self.read(self.key, via)
            await asyncio.wait([operation], timeout=2 * options.tempo_ms / 1000)
            failures = 0 if operation.done() and _is_answer(operation.result()) else failures + 1

    async def push(self, within_ms: float) -> None:
        """Get a write through the nodes that are here. Sometimes, so many follow that a snapshot is due."""
        if await self._tried(lambda: self.write(self._random.choice(self._faults.here)), within_ms):
            via = self._random.choice(self._faults.here)
            for number in range(self._random.choice([0, 0, 1, 1, 2, 3, 20])):
                self.write(via, number)

    async def served(self, within_ms: float) -> bool:
        """Return whether a write works within this time."""
        return await self._tried(
            lambda: self.write(self._random.choice(self._faults.here), plain=True), within_ms
        )

    async def asked(self, key: Key, via: NodeId | None, within_ms: float) -> bool:
        """Return whether a read works within this time."""
        here = self._faults.here
        return await self._tried(
            lambda: self.read(key, via if via in here else self._random.choice(here)), within_ms
        )

    async def _tried(self, begin: Callable[[], asyncio.Future[Result]], within_ms: float) -> bool:
        """Begin an operation again and again, ever more slowly. Return whether one is answered in time."""
        began_ms, answered = self._timeline.now_ms, asyncio.Event()

        def note(done: asyncio.Future[Result]) -> None:
            if not done.cancelled() and _is_answer(done.result()):
                answered.set()

        while not answered.is_set() and (waited_ms := self._timeline.now_ms - began_ms) < within_ms:
            begin().add_done_callback(note)
            with suppress(TimeoutError):
                async with asyncio.timeout(max(self._world.config.timeout_ms * 0.8, waited_ms / 3) / 1000):
                    await answered.wait()
        return answered.is_set()

    # -- what the nodes have -----------------------------------------------------------------------

    def odd(self, keys: Iterable[Key], nodes: Sequence[NodeId]) -> list[tuple[Key, NodeId]]:
        """Return the copies at running nodes that aren't what clients have heard last."""
        running = [node for node in nodes if node in self._world.network.lives]
        places = [(key, node) for key in keys for node in self._probe.keepers(key, running)]
        return [(key, node) for key, node in places if self._probe.stored(node, key) != self.known[key]]

    def is_wrong(self, key: Key, node: NodeId) -> bool:
        """Return whether no client should find this odd copy now: it's older, or its write has failed."""
        there, known, order = self._probe.stored(node, key), self.known[key], self.written[key]
        if not there or not known or there[0] in self.refused or not {*there, *known} <= {*order}:
            return True
        return order.index(there[0]) < order.index(known[0])

    def holders(self, key: Key) -> list[NodeId]:
        """Return the nodes that have what clients have heard last, or a later value, anywhere on disk."""
        known, order, nodes = self.known[key], self.written[key], self._faults.nodes
        if not known or known[0] not in order:
            return [node for node in nodes if not self._probe.stored(node, key)]
        values = order[order.index(known[0]) :]
        return [node for node in nodes if any(self._probe.has(node, value) for value in values)]

    def _note_write(self, key: Key, value: bytes) -> None:
        self.written[key] = [*(older for older in self.written[key] if older != value), value]
        self.key_of[value] = key

    def _name(self, letter: str) -> str:
        """Return the name of the next operation."""
        return f"{letter}{len(self._timeline.operations) + 1}"

    def _begin(self, command: Put | Get | Delete, after_ms: int) -> asyncio.Future[Result]:
        done = self._timeline.operate(command, after_ms)
        done.add_done_callback(partial(self._hear, command))
        return done

    def _hear(self, command: Put | Get | Delete, done: asyncio.Future[Result]) -> None:
        if done.cancelled():
            return
        result = done.result()
        if result.outcome is Outcome.OK:
            found = result.values if isinstance(command, Get) else ()
            self.known[command.key] = (command.value,) if isinstance(command, Put) else found
            self.found.update(found)
            self._heard(result, not isinstance(command, Get))
            may_read = self._reads_back and not isinstance(command, Get)
            if may_read and self._random.random() < PROBABILITIES.read_after_write:
                self.read(command.key, result.via, self._random.choice([0, 10, self._options.tempo_ms]))
        elif isinstance(command, Put) and result.outcome is Outcome.FAILED:
            self.refused.add(command.value)


def _is_answer(result: Result) -> bool:
    return result.outcome is Outcome.OK or result.error == ValueDiffers.__name__
