"""FaultLog: which faults a cluster has had, in the words of its promises."""

from __future__ import annotations

from math import inf

from kvlab.promises import Fault
from kvlab.script import commands
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model

DATA_LOSS = "data loss"
"""What no promise covers: a second lost disk, a damaged value, or a hint that has expired."""

BACKLOG_MS = 100.0
"""A queue that takes this long is an overload, from which the servers need time to recover."""

_OF_COMMANDS: dict[type[commands.Command], tuple[str, ...]] = {
    commands.LoseMessage: (Fault.LOSS,),
    commands.LoseOne: (Fault.LOSS,),
    commands.Repeat: (Fault.DUPLICATION,),
    commands.Deliver: (Fault.DELAY,),
    commands.DecideMessage: (Fault.DELAY, Fault.DUPLICATION, Fault.LOSS),
    commands.Inbox: (Fault.DELAY,),
    commands.Hold: (Fault.DUPLICATION, Fault.LOSS, Fault.DELAY),
    commands.Rot: (DATA_LOSS,),
    commands.Add: (Fault.CHANGE,),
    commands.Remove: (Fault.CHANGE,),
}
"""The faults that have no event of their own."""

_ENDS = (e.Partitioned, e.LinkChanged, e.NodeResumed, e.MembersChanged, e.RingChanged)
"""Events with which a fault may end. The servers need time to recover after them."""

EVENTS = frozenset(
    (*_ENDS, e.NodeKilled, e.NodeDied, e.NodePaused, e.NodeLeft, e.ClockSkewed, e.Believed, e.Hinted)
) | {e.LoadSampled, e.MessageDropped}
"""Those that `note_event` looks at."""


class FaultLog:
    """A death isn't among the `faults`: until its node restarts, a promise may cover it in two ways."""

    def __init__(self, *, durable: bool) -> None:
        self.faults: list[str] = []
        """Each kind once, the latest last."""
        self.last_ms = -inf
        """When a fault last began or ended."""
        self.holds_messages = False
        """Whether a command may still keep messages back."""
        self._durable = durable
        self._is_overloaded = False  # at the last sample

    def note_command(self, command: commands.Command, at_ms: float, *, had_data: bool = True) -> None:
        """`had_data` is about the node that a `restart` has started."""
        self._add(at_ms, *_OF_COMMANDS.get(type(command), ()))
        self.holds_messages |= isinstance(command, commands.Hold | commands.Inbox)
        if isinstance(command, commands.Restart):
            if command.backup:
                self._lose_a_disk(at_ms, Fault.BACKUP)
            elif had_data and (command.empty or not self._durable):
                self._lose_a_disk(at_ms, Fault.AMNESIA)
            else:
                self._add(at_ms, Fault.RESTART)

    def note_event(self, event: e.AnyEvent) -> None:
        if isinstance(event, _ENDS) and self.last_ms > -inf:
            self.last_ms = event.at_ms
        match event:
            case e.Partitioned() if len(event.groups) > 1:
                self._add(event.at_ms, Fault.PARTITION)
            case e.LinkChanged():
                self._add(event.at_ms, *_of_a_link(event))
            case e.NodePaused():
                self._add(event.at_ms, Fault.PAUSE)
            case e.NodeKilled(power=True):
                self._add(event.at_ms, Fault.POWER)
            case e.NodeKilled() | e.NodeDied():
                self.last_ms = event.at_ms
            case e.NodeLeft(handed_over=False):  # its copies go with it
                self._lose_a_disk(event.at_ms, Fault.AMNESIA)
            case e.ClockSkewed() if event.skew_ms:
                self._add(event.at_ms, Fault.SKEW)
            case e.Hinted(what="expired"):
                self._add(event.at_ms, DATA_LOSS)
            case e.Believed(belief="suspect" | "failed"):
                self.note_timeout(event.at_ms)
            case e.MessageDropped(why="queue full"):
                self._add(event.at_ms, Fault.LOSS)
            case e.LoadSampled(servers=servers):
                self._is_overloaded = any(one.queued * one.service_ms >= BACKLOG_MS for one in servers)
                if self._is_overloaded:
                    self._add(event.at_ms, Fault.DELAY)

    def note_slow_messages(self) -> None:
        """Note that queues or distances delay messages all the time. That is no fault to recover from."""
        if Fault.DELAY not in self.faults:
            self.faults.insert(0, Fault.DELAY)

    def note_timeout(self, at_ms: float) -> None:
        """Note that a server has waited in vain. If no fault explains that, the machine was too slow."""
        if self.last_ms == -inf:
            self._add(at_ms, Fault.DELAY)

    def _lose_a_disk(self, at_ms: float, fault: Fault) -> None:
        """A promise covers a second lost disk only once the first is full again. We can't see that."""
        is_first = Fault.AMNESIA not in self.faults and Fault.BACKUP not in self.faults
        self._add(at_ms, *(() if is_first else (DATA_LOSS,)), fault)

    def _add(self, at_ms: float, *faults: str) -> None:
        if faults:
            self.faults = [*(fault for fault in self.faults if fault not in faults), *faults]
            self.last_ms = at_ms

    def ongoing(self, model: Model) -> str:
        """Return a fault that hasn't ended, or "" if there is none."""
        states = {node.state for node in model.nodes.values()}
        if model.groups:
            return Fault.PARTITION
        if states & {"down", "starting"}:
            return Fault.DEATH
        if "paused" in states:
            return Fault.PAUSE
        if model.phase or model.restarting:
            return Fault.CHANGE
        of_links = [fault for link in model.links.values() for fault in _of_a_link(link)]
        return next(iter(of_links), Fault.DELAY if self.holds_messages or self._is_overloaded else "")


def _of_a_link(link: e.LinkChanged) -> list[str]:
    amounts = {
        Fault.LOSS: link.loss,
        Fault.DELAY: link.delay_ms + link.jitter_ms,
        Fault.DUPLICATION: link.duplication,
    }
    return [fault for fault, amount in amounts.items() if amount]
