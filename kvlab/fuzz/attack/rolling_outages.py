"""A run in which one node after the other is taken away, in the middle of its work.

In each turn, some nodes are away. A turn ends when another node does something that it hasn't done for a
while, and then that node is often the next to go.

Random faults often do damage that no client reads, and the next write hides it. So clients read where a copy
is old. If few nodes have a value that clients know, the adversary cuts off those, and asks the others.
"""

from __future__ import annotations

import asyncio
import math
from typing import NamedTuple

from kvlab.copies import Key
from kvlab.fuzz.attack.incremental_scenario import sleep
from kvlab.fuzz.attack.instrumentation import Signal, Verb
from kvlab.fuzz.attack.run_options import FURTHER, Ending, Extra, Outage
from kvlab.fuzz.attack.targeted_reads import TargetedReads
from kvlab.fuzz.attack.triggered_faults import TriggeredFaults
from kvlab.fuzz.probabilities import PROBABILITIES
from kvlab.messages import NodeId
from kvlab.promises import Fault
from kvlab.world.control_messages import Result
from kvlab.world.sim import SimWorld

MESSAGES_MAX = 3000
"""No turn begins after this many. A short run is soon judged, and soon shrunk."""
LOOKS_MAX = 3
"""How many reads of old copies a turn has."""
CHASES_TO_HALF = 2
"""The first value in danger always ends its turn. After this many, only half of them do."""


class Cue(NamedTuple):
    """Why a turn has ended: this `node` has done something, or the value of `key` is in danger."""

    node: NodeId | None = None
    key: Key | None = None
    begins: bool = False
    """The node has begun something by itself."""


class RollingOutages:
    def __init__(self, world: SimWorld, audit: TargetedReads, reactions: TriggeredFaults) -> None:
        self.world, self.audit, self.reactions = world, audit, reactions
        self.timeline, self.probe, self.faults, self.clients = (
            audit.timeline,
            audit.probe,
            audit.faults,
            audit.clients,
        )
        self.options, self.habits, self.random = audit.options, audit.habits, audit.random
        self._cue: asyncio.Future[Cue] | None = None  # None: the adversary doesn't listen now
        self._cues: dict[Signal, bool] = {}  # the signals that end this turn
        self._until, self._cue_chance = Ending.TIME, 0.0
        self._last_news: tuple[NodeId, Signal, float] | None = None  # of a message
        self._chases = 0  # how often it has cut off the holders of a value
        self._looks = 0

    async def play(self) -> None:
        options, random, faults = self.options, self.random, self.faults
        for fault, hold in options.weather:
            faults.hold(fault, hold)
        if Extra.BRIDGE in options.extras:
            faults.bridge()
        clients = [self.timeline.spawn(self.clients.work()) for _ in range(options.clients)]
        long_turn = random.randrange(options.turns)
        forgets_at = random.randrange(options.turns // 2, options.turns)
        cue = await self._next_cue() if options.early or not options.slow else Cue()
        for turn in range(options.turns):
            if self.world.network.messages > MESSAGES_MAX or self.clients.tired or faults.dead:
                break
            if options.rivals:
                await self._ready_a_rival()
                cue = Cue()
            victim = self._begin_turn(cue)
            if turn == forgets_at and faults.forgetting:
                faults.forget(random.choice([victim, *faults.nodes]))
            cue = await self._next_cue(
                options.long_ms if turn == long_turn else 0, further=cue.node is not None
            )
            if cue.key is not None:
                self._chases += 1
                await self.audit.read_without_holders(cue.key, cue.node)
                cue = Cue()
        for client in clients:
            client.cancel()

    async def _ready_a_rival(self) -> None:
        """Stall a node until it wants to take over. So it does that at once when the busiest one goes."""
        faults, tempo_ms = self.faults, self.options.tempo_ms
        faults.bring_back()
        await self.clients.served(3 * tempo_ms)
        await sleep(tempo_ms / 8)
        busiest = self.probe.busiest(faults.here, self.habits.beat)
        rival = self.random.choice([node for node in faults.nodes if node != busiest])
        faults.take_away([rival], Outage.STALL)
        await sleep(1.3 * tempo_ms)

    def _begin_turn(self, cue: Cue) -> NodeId:
        """Bring back the nodes that are away, and take another one. Return that."""
        options, random, pick, faults = self.options, self.random, self.random.choice, self.faults
        lag_ms, victim = pick(options.lags_ms), cue.node or self.probe.busiest(faults.here, self.habits.beat)
        if random.random() > options.aim_chance:
            victim = pick([self.probe.peers.get(victim, victim), pick(faults.here), pick(faults.here)])
        others = [node for node in faults.nodes if node != victim]
        returning, bystanders = faults.away, [node for node in others if node not in faults.away]
        if random.random() < max(PROBABILITIES.bring_back, options.aim_chance):
            faults.bring_back(lag_ms)
        for _ in range(pick(options.bursts)):
            self.clients.write(victim, random.randint(0, lag_ms))
        if cue.begins and Fault.DELAY in options.faults and random.random() < PROBABILITIES.stall_beginner:
            faults.take_away([victim], Outage.STALL)  # so a rival begins the same, and both meet
            if Fault.RESTART in options.faults and random.random() < PROBABILITIES.restart_returning:
                for node in returning:
                    faults.restart(node, lag_ms)
            return victim
        if options.outages:
            more = random.sample(others, random.randint(0, max(0, faults.minority - 1)))
            faults.take_away([victim, *more], pick(options.outages), lag_ms)
        if Extra.RESTARTS_AT_TURNS in options.extras and random.random() < PROBABILITIES.restart_in_turn:
            for node in pick([[victim], bystanders, bystanders, bystanders, others, faults.nodes]):
                faults.restart(node, lag_ms)
        if Extra.SKEWS_AT_TURNS in options.extras and random.random() < PROBABILITIES.skew_in_turn:
            faults.skew(pick([victim, victim, pick(faults.nodes)]))
        return victim

    async def _next_cue(self, long_ms: int = 0, *, further: bool = False) -> Cue:
        """Wait until the turn ends. With `long_ms`, only damage ends it sooner.

        `further`: a node has ended the last turn, so the next one may get a step further.
        """
        options, random = self.options, self.random
        ending = Ending.TIME if long_ms else random.choice(options.endings)
        if further and not long_ms and random.random() < PROBABILITIES.step_further:
            ending = FURTHER.get(self._until, ending)
        self._until = ending
        signals = {
            Ending.TAKEOVER: Signal(Verb.SENDS, self.habits.beat),
            Ending.STORED: Signal(Verb.STORES),
            Ending.CONFIRMED: Signal(Verb.CONFIRMS),
        }
        self._cue, self._looks = self.world.loop.create_future(), 0
        self._cues = {signals[ending]: True} if ending in signals else {}
        self._cue_chance = random.choice(PROBABILITIES.signal_ends_turn) if ending is Ending.SIGNAL else 0
        limit_ms = long_ms or options.tempo_ms * (random.uniform(0.3, 1.7) if ending is Ending.TIME else 1.8)
        timer = self.world.loop.call_later(limit_ms / 1000, self._end_turn, Cue())
        pushes = long_ms or ending is Ending.CONFIRMED or random.random() < options.push_chance
        pushing = self.timeline.spawn(self.clients.push(limit_ms)) if pushes else None
        try:
            return await self._cue
        finally:
            self._cue = None
            timer.cancel()
            if pushing is not None:
                pushing.cancel()

    def _end_turn(self, cue: Cue) -> None:
        if self._cue is not None and not self._cue.done():
            self._cue.set_result(cue)

    # -- signals ---------------------------------------------------------------------------------

    def notice(self, node: NodeId, signal: Signal, since_ms: float) -> None:
        """Maybe end the turn, or react. `since_ms`: how long ago this node last gave this signal."""
        options, random = self.options, self.random
        now_ms = self.world.loop.now * 1000
        if self._last_news == (node, signal, now_ms) and Extra.BARE_MAJORITY in options.extras:
            self._last_news = None  # the same news for a second node, so it's for all
            self.reactions.spare_a_minority(node, signal.what)
            return
        if self._cue is None or (options.slow and signal.what and since_ms < options.tempo_ms / 4):
            return  # in a slow run, what a node does all the time is no news
        if signal.verb is Verb.FORGETS:
            self.world.loop.call_soon(self._look_at, self.clients.key_of.get(signal.what), node)
            return
        if signal not in self._cues:
            begins = signal.verb is Verb.BEGINS and self._until is Ending.BEGINNING
            self._cues[signal] = begins or random.random() < self._cue_chance
        if self._cues[signal] and node not in self.faults.away:
            self._end_turn(Cue(node, begins=signal.verb is Verb.BEGINS))
        if signal.verb is Verb.SENDS:
            self._last_news = node, signal, now_ms
        self.reactions.follow(node, signal, takes_over=signal.what == self.habits.beat)

    # -- noticing damage -------------------------------------------------------------------------

    def heard(self, result: Result, was_a_write: bool) -> None:
        """Read at once where a copy is old now, and best at a node that is away."""
        random, clients, faults = self.random, self.clients, self.faults
        if self._cue is None:
            return
        if was_a_write:
            self.notice(result.via, Signal(Verb.CONFIRMS), since_ms=math.inf)
        for key, node in clients.odd([result.key], faults.nodes):
            chance = (
                PROBABILITIES.read_old_copy_away if node in faults.away else PROBABILITIES.read_old_copy_here
            )
            if not was_a_write:
                chance *= PROBABILITIES.look_after_read
            if self._looks < LOOKS_MAX and clients.is_wrong(key, node) and random.random() < chance:
                self._looks += 1
                clients.read(key, node)
        holders = clients.holders(result.key)
        some_lack_it = 0 < len(holders) < len(faults.nodes)
        if (
            faults.forgetting is Fault.AMNESIA
            and some_lack_it
            and random.random() < PROBABILITIES.wipe_holder
        ):
            faults.forget(random.choice(holders))
        self._look_at(result.key, None)

    def _look_at(self, key: Key | None, forgetful: NodeId | None) -> None:
        """End the turn if few nodes have the key's value, or if a node has just lost it."""
        if key is None or self._cue is None or not self.clients.known[key]:
            return
        holders, nodes = self.clients.holders(key), len(self.faults.nodes)
        few = len(holders) < (nodes / 2 if self.habits.replicates_all else 2)
        lost = forgetful is not None and forgetful not in holders
        chance = CHASES_TO_HALF / (CHASES_TO_HALF + self._chases)
        if (few or lost) and self.random.random() < chance:
            self._end_turn(Cue(forgetful, key))
