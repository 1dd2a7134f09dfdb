"""Faults: turn what the adversary wants into episodes of its timeline, and remember which nodes are away."""

from __future__ import annotations

from itertools import product
from random import Random

from msgspec.structs import replace

from kvlab.fuzz.attack.incremental_scenario import Begun, Timeline
from kvlab.fuzz.attack.run_options import OUTAGES, Options, Outage
from kvlab.messages import NodeId
from kvlab.promises import Fault
from kvlab.script import commands as c
from kvlab.script.noderef import NodeName
from kvlab.world.sim import SimWorld
from kvlab.world.sim.held_messages import ALL


class LiveFaults:
    """Each method takes effect in the next ms, or `lag_ms` later."""

    def __init__(self, world: SimWorld, timeline: Timeline, options: Options, random: Random) -> None:
        self._world, self._timeline, self._options, self._random = world, timeline, options, random
        self.nodes = world.members()
        self.away: list[NodeId] = []
        self.dead: list[NodeId] = []
        self.forgetting = options.forgetting
        """The loss of data that is still to come. No design has to survive two."""
        self._outages: list[Begun] = []

    @property
    def here(self) -> list[NodeId]:
        """Return the nodes that aren't away, or else all that are alive."""
        alive = [node for node in self.nodes if node not in self.dead]
        return [node for node in alive if node not in self.away] or alive

    @property
    def minority(self) -> int:
        """Return how many nodes can be away while a majority is left."""
        return (len(self.nodes) - 1) // 2

    def take_away(self, nodes: list[NodeId], outage: Outage, lag_ms: int = 0) -> None:
        away = tuple(NodeName(node) for node in self.nodes if node in nodes and node not in self.dead)
        rest = tuple(NodeName(node) for node in self.nodes if NodeName(node) not in away)
        if not away or not rest:
            return
        self.away = self.away + nodes
        lines: list[c.Command]
        endings: list[c.Command] = [c.Heal()]
        match outage:
            case Outage.ISOLATE:
                lines = [c.Partition((away, rest))]
            case Outage.CRASH | Outage.POWER:
                lines = [*map(c.Kill if outage is Outage.CRASH else c.Blackout, away)]
                endings = [*map(c.Restart, away)]
            case Outage.PAUSE:
                lines, endings = [*map(c.Pause, away)], [*map(c.Resume, away)]
            case Outage.DEAF:
                lines = [c.Cut(*ends) for ends in product(rest, away)]
            case Outage.MUTE:
                lines = [c.Cut(*ends) for ends in product(away, rest)]
            case Outage.STALL:
                for node in away:
                    deaf = Fault.LOSS if Fault.LOSS in self._options.faults else Fault.DELAY
                    self._outages.append(self.hold(Fault.DELAY, c.Hold(ALL, node), lag_ms))
                    self._outages.append(
                        self.hold(deaf, c.Hold(ALL, None, node, lost=deaf is Fault.LOSS), lag_ms)
                    )
                return
            case Outage.APART:
                far = self._random.sample(rest, (len(rest) + 1) // 2)
                lines = [c.Cut(*ends) for ends in (*product(away, far), *product(far, away))]
        self._outages.append(self._timeline.begin(OUTAGES[outage].fault, lines, endings, lag_ms))

    def cut_off(self, nodes: list[NodeId]) -> None:
        """End the outages, and take the first of these nodes away instead, as long as a majority is left."""
        self.bring_back()
        ways = (Outage.ISOLATE, Outage.PAUSE, Outage.MUTE, Outage.CRASH)
        if allowed := [outage for outage in ways if OUTAGES[outage].fault in self._options.faults]:
            self.take_away(nodes[: max(0, self.minority - len(self.dead))], allowed[0])

    def bring_back(self, lag_ms: int = 0) -> None:
        for outage in self._outages:
            self._timeline.end(outage, lag_ms)
        self._outages, self.away = [], []

    def restart(self, node: NodeId, lag_ms: int = 0) -> None:
        if node in self._world.network.lives and node not in self.dead:
            name, power = NodeName(node), Fault.POWER in self._options.faults
            fault, stop = (Fault.POWER, c.Blackout(name)) if power else (Fault.RESTART, c.Kill(name))
            self._timeline.begin(fault, [stop, c.Restart(name)], [], lag_ms)

    def skew(self, node: NodeId) -> None:
        pick, tempo_ms = self._random.choice, self._options.tempo_ms
        by = pick([-1, 1]) * pick([5, tempo_ms, 5000, 5000 + 3 * tempo_ms])
        self._timeline.begin(Fault.SKEW, [c.Skew(NodeName(node), by)], [])

    def forget(self, node: NodeId) -> None:
        """Let a node lose its data. An old backup comes back when the outages end."""
        name, fault, self.forgetting = NodeName(node), self.forgetting, None
        if fault is Fault.AMNESIA:
            self._timeline.begin(fault, [c.Kill(name), c.Restart(name, empty=True)], [])
        elif fault is Fault.BACKUP:
            back: list[c.Command] = [c.Kill(name), c.Restart(name, backup=True)]
            self._outages.append(self._timeline.begin(fault, [c.Backup(name)], back))
        elif fault is Fault.DEATH and len(self.nodes) > 2:
            self.bring_back()
            self._timeline.begin(fault, [c.Kill(name)], [], 10)  # after each restart that is due
            self.dead.append(node)

    def hold(self, fault: Fault, hold: c.Hold, lag_ms: int = 0) -> Begun:
        name = f"h{self._timeline.count + 1}"
        return self._timeline.begin(fault, [replace(hold, name=name)], [c.Release(name)], lag_ms)

    def bridge(self) -> None:
        """Let two sides reach each other only through one node. So their majorities share only that one."""
        _, *others = map(NodeName, self._random.sample(self.nodes, len(self.nodes)))
        for one, other in product(others[::2], others[1::2]):
            self.hold(Fault.LOSS, c.Hold(ALL, one, other, lost=True))
            self.hold(Fault.LOSS, c.Hold(ALL, other, one, lost=True))
