"""Find the faults that can have caused an anomaly. Any other fault neither explains nor excuses it.

A fault is ruled out if it has struck only servers that have nothing to do with the key, or if the servers
had recovered from it before the missed write began.
Invariant: when in doubt, a fault stays. A needless one excuses a wrong file, but a missing one accuses a
right file.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from math import inf
from typing import NamedTuple

from kvlab import stages
from kvlab.check.history import Operation, sources_of
from kvlab.facts.stale_replicas import replicas_of, values_on
from kvlab.monitor.fault_log import DATA_LOSS, TIMEOUT, FaultLog, Incident
from kvlab.monitor.key_history import KeyHistory, LostDisk
from kvlab.promises import Fault
from kvlab.trace.cluster_state import Model

LOST_DISKS = (Fault.AMNESIA, Fault.BACKUP)
_ONGOING = (
    Fault.PARTITION,
    Fault.DEATH,
    Fault.PAUSE,
    Fault.CHANGE,
    Fault.LOSS,
    Fault.DELAY,
    Fault.DUPLICATION,
)
"""The faults that a store can't recover from while they last, the most telling one first."""


class Causes(NamedTuple):
    faults: tuple[str, ...]
    """The latest comes last. A death isn't among them: a promise may cover it in two ways."""
    ongoing: str
    """A fault that hasn't ended, or ""."""
    has_dead_node: bool
    last_ms: float
    """When the last fault ended."""


class CauseFinder(NamedTuple):
    """One read, and the write that it has missed."""

    model: Model
    history: KeyHistory
    read: Operation
    missed: Operation
    writes: Sequence[Operation]
    recovery_ms: float

    def causes(self, log: FaultLog) -> Causes:
        ended_ms = dict(self._incidents(log))
        lasting = {incident.fault for incident, at_ms in ended_ms.items() if at_ms == inf}
        past = [(at_ms, incident.fault) for incident, at_ms in ended_ms.items()]
        disks = [disk for disk in self.history.lost_disks if self._is_unrepaired(disk)]
        past += [(disk.at_ms, disk.fault) for disk in disks]
        lost_places = [incident.places for incident in ended_ms if incident.fault in LOST_DISKS]
        if len(disks) > 1 or len(lost_places) > 1:  # a promise covers one lost disk at a time
            past.append((-inf, DATA_LOSS))
        faults = [fault for _, fault in sorted(past, key=lambda one: one[0]) if fault != Fault.DEATH]
        # Another fault tells more than the timeouts that it has caused.
        timeouts = [Fault.DELAY] if TIMEOUT in faults and Fault.DEATH not in lasting else []
        ends_ms = [at_ms for at_ms, fault in past if at_ms < inf and (fault != TIMEOUT or self._is_real)]
        return Causes(
            faults=(*timeouts, *(fault for fault in faults if fault != TIMEOUT)),
            ongoing=next((fault for fault in _ONGOING if fault in lasting), ""),
            has_dead_node=Fault.DEATH in lasting,
            last_ms=max(ends_ms, default=-inf),
        )

    @property
    def _is_real(self) -> bool:
        return self.model.has_processes

    def _incidents(self, log: FaultLog) -> Iterator[tuple[Incident, float]]:
        replicas = replicas_of(self.model, self.read.key)
        servers = (
            {*replicas, *self.history.servers, *self.history.keepers} if replicas else set(self.model.nodes)
        )
        since_ms = self.missed.start_ms - self.recovery_ms
        if self.model.is_design and not replicas:
            since_ms = min(since_ms, self._whole_ms())
        for incident, ended_ms in log.ended_ms.items():
            if ended_ms + incident.size_ms < since_ms:
                continue
            if incident.fault == Fault.SKEW and not self._may_use_timeouts(has_replicas=bool(replicas)):
                is_a_cause = incident.touches(servers) and self._reorders(incident, ended_ms)
            else:
                is_a_cause = incident.fault == Fault.SKEW or incident.touches(servers)
            if is_a_cause:
                yield incident, ended_ms

    def _whole_ms(self) -> float:
        """Return when an earlier write began that has reached all servers.

        Without a ring, a design may have a leader. After a fault, it may have two of them forever.
        """
        model = self.model
        members = {name for name, node in model.nodes.items() if node.state != "left"}
        earlier = (op for op in reversed(model.operations.values()) if op.started_ms < self.missed.start_ms)
        return next((op.started_ms for op in earlier if members.issubset(op.stored_on())), -inf)

    def _may_use_timeouts(self, *, has_replicas: bool) -> bool:
        """Return whether a design may use its clock for more than timestamps: for leases, or heartbeats."""
        stage = stages.find(self.model.config.stage)
        return stage.calls and (stage.watches or not has_replicas)

    def _reorders(self, skew: Incident, ended_ms: float) -> bool:
        """Return whether this clock, with one that is as wrong, can make an older write look newer."""
        missed, read = self.missed, self.read
        if ended_ms + skew.size_ms < missed.start_ms:
            return False
        found = [write for value in read.found or (None,) for write in sources_of(value, read, self.writes)]
        return any(write.mortal for write in self.writes) or any(
            not write.before(missed) or missed.start_ms - write.end_ms <= 2 * skew.size_ms for write in found
        )

    def _is_unrepaired(self, disk: LostDisk) -> bool:
        stage = stages.find(self.model.config.stage)
        if stage.calls and stage.contexts:  # it may have forgotten its counter, and use a number twice
            return True
        if disk.at_ms < self.missed.start_ms:  # a design may number a write by what its replicas have
            return stage.calls and disk.refilled_ms > self.missed.end_ms
        return self.missed.value not in values_on(self.model, disk.node, self.read.key)
