"""FaultLog: which faults a cluster has had, where and until when, in the words of its promises."""

from __future__ import annotations

from collections.abc import Iterator, Set
from math import inf
from typing import NamedTuple

from kvlab.copies import Key
from kvlab.messages import NodeId
from kvlab.promises import Fault
from kvlab.script import commands
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model

DATA_LOSS = "data loss"
"""What no promise covers: a second lost disk, a damaged value, or a hint that has expired."""
TIMEOUT = "timeout"
"""A server has waited in vain. If no other fault explains that, messages were slow."""

BACKLOG_MS = 100.0
"""A queue that takes this long is an overload, from which the servers need time to recover."""

_OF_COMMANDS: dict[type[commands.Command], tuple[str, ...]] = {
    commands.LoseMessage: (Fault.LOSS,),
    commands.LoseOne: (Fault.LOSS,),
    commands.Repeat: (Fault.DUPLICATION,),
    commands.Deliver: (Fault.DELAY,),
    commands.DecideMessage: (Fault.DELAY, Fault.DUPLICATION, Fault.LOSS),
    commands.Add: (Fault.CHANGE,),
    commands.Remove: (Fault.CHANGE,),
}
"""The faults that have no event of their own, and end at once."""

_CHANGES = (
    e.Partitioned, e.LinkChanged, e.NodePaused, e.NodeResumed, e.NodeKilled, e.NodeDied, e.NodeReady,
    e.NodeLeft, e.MembersChanged, e.RingChanged, e.ClockSkewed,
)  # fmt: skip
"""Events with which a lasting fault may begin or end."""

EVENTS = frozenset((*_CHANGES, e.Believed, e.LoadSampled, e.MessageDropped))
"""Those that `note_event` looks at."""


class Incident(NamedTuple):
    """A fault, and where it has struck."""

    fault: str
    places: tuple[tuple[NodeId, ...], ...] = ()
    """One server, the two ends of a cable, or the sides of a cut. (): the whole cluster."""
    size_ms: float = 0.0
    """How wrong the clock is, or how late the messages. The fault has effects for that long after its end."""
    is_fast: bool = False
    """Whether a wrong clock is ahead."""
    keys: frozenset[Key] | None = None
    """Those for which a lost disk had anything. None: it may matter for any key."""

    def touches(self, servers: Set[NodeId]) -> bool:
        """Return whether it has struck one of these servers, or the network between two of them."""
        touched = sum(not servers.isdisjoint(place) for place in self.places)
        return touched >= min(2, len(self.places))


class FaultLog:
    """`model` must have each event before this log gets it."""

    def __init__(self, model: Model) -> None:
        self.ended_ms: dict[Incident, float] = {}
        """When each incident ended last, or infinity while it lasts. The one that began last comes last."""
        self.began_ms: dict[Incident, float] = {}
        """When each lasting incident began for the first time."""
        self.began_last_ms: dict[Incident, float] = {}
        self._model = model
        self._held: list[Incident] = []
        self._is_overloaded = False  # at the last sample

    @property
    def holds_messages(self) -> bool:
        """Whether a command may still keep messages back."""
        return bool(self._held)

    def note_command(self, command: commands.Command, at_ms: float) -> None:
        for fault in _OF_COMMANDS.get(type(command), ()):
            self.note(Incident(fault), at_ms)

    def note_event(self, event: e.AnyEvent) -> None:
        match event:
            case e.NodeKilled(power=True):
                self.note(at_server(Fault.POWER, event.node), event.at_ms)
            case e.Believed(belief="suspect" | "failed"):
                self.note(at_server(TIMEOUT, event.peer), event.at_ms)
            case e.MessageDropped(why="queue full"):
                self.note(Incident(Fault.LOSS), event.at_ms)
            case e.LoadSampled(servers=servers):
                was_overloaded = self._is_overloaded
                self._is_overloaded = any(one.queued * one.service_ms >= BACKLOG_MS for one in servers)
                if self._is_overloaded != was_overloaded:
                    self._update(event.at_ms)
        if isinstance(event, _CHANGES):
            self._update(event.at_ms)

    def note_held(self, incidents: list[Incident], at_ms: float) -> None:
        """Note what the simulator's holds and inboxes do now. No event tells that."""
        if incidents != self._held:
            self._held = incidents
            self._update(at_ms)

    def note(self, incident: Incident, at_ms: float) -> None:
        """Note a fault that is over at once."""
        self.ended_ms[incident] = max(at_ms, self.ended_ms.pop(incident, at_ms))

    def _update(self, at_ms: float) -> None:
        lasting = dict.fromkeys(self._lasting())
        for incident, ended_ms in self.ended_ms.items():
            if ended_ms == inf and incident not in lasting:
                self.ended_ms[incident] = at_ms
        for incident in lasting:
            if self.ended_ms.get(incident) != inf:
                self.note(incident, inf)
                self.began_ms.setdefault(incident, at_ms)
                self.began_last_ms[incident] = at_ms

    def _lasting(self) -> Iterator[Incident]:
        model = self._model
        yield from self._held
        if self._is_overloaded:
            yield Incident(Fault.DELAY)
        if model.phase or model.restarting:
            yield Incident(Fault.CHANGE)
        if model.groups:
            yield Incident(Fault.PARTITION, model.groups)
        for link in model.links.values():
            yield from _of_a_link(link)
        for name, node in model.nodes.items():
            if node.state == "down" or (node.state == "starting" and node.generation):
                yield at_server(Fault.DEATH, name)
            if node.state == "paused":
                yield at_server(Fault.PAUSE, name)
            if node.skew_ms:
                yield Incident(Fault.SKEW, ((name,),), abs(node.skew_ms), node.skew_ms > 0)


def at_server(fault: str, node: NodeId) -> Incident:
    return Incident(fault, ((node,),))


def _of_a_link(link: e.LinkChanged) -> Iterator[Incident]:
    ends = (link.node,), (link.to,)
    if link.loss:
        yield Incident(Fault.LOSS, ends)
    if late_ms := link.delay_ms + link.jitter_ms:
        yield Incident(Fault.DELAY, ends, late_ms)
    if link.duplication:
        yield Incident(Fault.DUPLICATION, ends)
