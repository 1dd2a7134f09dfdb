"""Small faults that hit a node, or its messages, right after it has done something."""

from __future__ import annotations

from random import Random
from typing import NamedTuple

from kvlab.fuzz.attack.clients import Clients
from kvlab.fuzz.attack.faults import LiveFaults
from kvlab.fuzz.attack.incremental_scenario import Begun, Timeline
from kvlab.fuzz.attack.instrumentation import Probe, Signal, Verb
from kvlab.fuzz.attack.run_options import REACTIONS, Extra, Options
from kvlab.fuzz.probabilities import PROBABILITIES
from kvlab.messages import NodeId
from kvlab.promises import Fault
from kvlab.script.commands import Hold
from kvlab.script.noderef import NodeName
from kvlab.world.sim.held_messages import ALL

REACTIONS_MAX = 60
"""The most in one run. Each is a line that has to be shrunk away."""
FLIGHT_MS = 3
"""A message that has just been sent arrives within this time."""
EFFECT_MS = 20
"""How long to leave a restart alone, or the next reaction would undo what it has prepared."""

TAKEOVER_FACTOR, OTHER_NEWS_FACTOR = 2, 0.3
"""They scale the chance of a write after news. A node that has just taken over is the best one to ask."""
REACTION_FACTORS = {Extra.REPEAT_MESSAGE: 2.5, Extra.RESTART_SENDER: 0.6}
"""They scale the chance of a reaction. A copy disturbs a run least, and a restart most."""


class Held(NamedTuple):
    """Messages that a reaction has kept back, and the node that they are probably for."""

    episode: Begun
    earliest_ms: float
    receiver: NodeId | None = None


class TriggeredFaults:
    def __init__(
        self,
        timeline: Timeline,
        probe: Probe,
        faults: LiveFaults,
        clients: Clients,
        options: Options,
        random: Random,
    ) -> None:
        self._timeline, self._probe, self._faults, self._clients = timeline, probe, faults, clients
        self._options, self._random = options, random
        self._kinds = [reaction for reaction in REACTIONS if reaction in options.extras]
        self._chances: dict[tuple[Extra, Signal], float] = {}
        self._held: list[Held] = []
        self._count = self._quiet_ms = 0

    def follow(self, node: NodeId, signal: Signal, *, takes_over: bool) -> None:
        """Maybe answer this signal with a write, a reaction, or a message that was held."""
        random, sends = self._random, signal.verb is Verb.SENDS
        if self._held:
            self._release(node if sends else None)
        if not sends and signal.verb is not Verb.REMEMBERS:
            return
        if (next_ms := self._timeline.next_ms) <= self._quiet_ms:
            return
        factor = TAKEOVER_FACTOR if takes_over else OTHER_NEWS_FACTOR
        if random.random() < self._options.write_on_news_chance * factor and not self._clients.tired:
            self._quiet_ms = next_ms
            self._clients.write(node)
        for reaction in self._kinds:
            if (chance := self._chances.get((reaction, signal))) is None:
                chance = self._chances[reaction, signal] = self._chance_of(reaction, signal)
            if self._count < REACTIONS_MAX and random.random() < chance:
                self._count += 1
                self._quiet_ms = max(self._quiet_ms, next_ms)
                if reaction is Extra.RESTART_SENDER:
                    self._restart(node, has_answered=signal.verb is Verb.REMEMBERS)
                else:
                    peer = random.choice(self._peers(node))
                    self._catch(reaction, signal.what, node, to=random.choice([None, peer]))

    def spare_a_minority(self, node: NodeId, kind: str) -> None:
        """Let what this node has just sent to all reach only a bare majority in time."""
        if self._count >= REACTIONS_MAX:
            return
        peers = self._peers(node)
        for peer in self._random.sample(peers, len(peers) // 2):
            self._count += 1
            lost = (
                Fault.LOSS in self._options.faults
                and self._random.random() < PROBABILITIES.minority_loses_message
            )
            self._catch(Extra.LOSE_MESSAGE if lost else Extra.DELAY_MESSAGE, kind, node, peer)

    def _chance_of(self, reaction: Extra, signal: Signal) -> float:
        """Draw how often, in this run, the reaction follows this signal."""
        options, random = self._options, self._random
        if signal.verb is Verb.REMEMBERS:
            return (
                random.choice(PROBABILITIES.restart_after_change_in_memory)
                if reaction is Extra.RESTART_SENDER
                else 0
            )
        if random.random() > options.react_chance * REACTION_FACTORS.get(reaction, 1):
            return 0
        return random.choice(
            PROBABILITIES.reaction_in_slow_run if options.slow else PROBABILITIES.reaction_in_quick_run
        )

    def _restart(self, node: NodeId, *, has_answered: bool) -> None:
        """Restart a node. If it has answered from memory, often slow the asker, and let a rival ask next."""
        random, faults = self._random, self._faults
        faults.restart(node)
        self._quiet_ms += EFFECT_MS
        asker = self._probe.peers.get(node, node)
        rivals = [other for other in faults.here if other not in (node, asker)]
        can_race = has_answered and rivals and Fault.DELAY in self._options.faults
        if can_race and random.random() < PROBABILITIES.rival_after_restart:
            slowed = faults.hold(Fault.DELAY, Hold(ALL, NodeName(asker), ms=EFFECT_MS // 2))
            self._held.append(Held(slowed, self._timeline.now_ms + EFFECT_MS * 0.75))
            self._clients.write(random.choice(rivals), 1, same_key=True)
        elif random.random() < PROBABILITIES.write_after_restart:
            self._clients.write(node, 1, same_key=True)

    def _catch(self, reaction: Extra, kind: str, sender: NodeId, to: NodeId | None) -> None:
        """Lose, delay or repeat a message that has just been sent."""
        lost, copies = reaction is Extra.LOSE_MESSAGE, reaction is Extra.REPEAT_MESSAGE
        hold = Hold(kind, NodeName(sender), NodeName(to) if to else None, FLIGHT_MS, copies=copies, lost=lost)
        if lost:
            self._timeline.begin(Fault.LOSS, [hold], [])
            return
        earliest_ms = self._timeline.now_ms + self._options.tempo_ms * self._random.choice([0.02, 0.3, 1, 3])
        episode = self._faults.hold(Fault.DUPLICATION if copies else Fault.DELAY, hold)
        self._held.append(Held(episode, earliest_ms, to or self._probe.peers.get(sender)))

    def _release(self, sender: NodeId | None) -> None:
        """Let some held messages arrive, mostly at a node that asks again: it may take them for answers."""
        now_ms = self._timeline.now_ms
        for held in [held for held in self._held if held.earliest_ms <= now_ms]:
            asks_again = sender is not None and sender == held.receiver
            chance = PROBABILITIES.release_to_asker if asks_again else PROBABILITIES.release_to_other
            if self._random.random() < chance:
                self._held.remove(held)
                self._timeline.end(held.episode)

    def _peers(self, node: NodeId) -> list[NodeId]:
        return [other for other in self._faults.nodes if other != node]
