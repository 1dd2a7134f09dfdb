"""Find the faults that can have caused an anomaly. Any other fault neither explains nor excuses it.

A fault is ruled out if it has struck only servers that have nothing to do with the key, or if the servers
had recovered from it before the missed write began. A wrong clock must also have been able to reverse the
order of the two writes. For a design, node_activity.py rules out more.
Invariant: when in doubt, a fault stays. A needless one excuses a wrong file, but a missing one accuses a
right file.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence, Set
from math import inf
from typing import NamedTuple

from kvlab import stages
from kvlab.check.history import Operation, sources_of
from kvlab.copies import Version
from kvlab.errors import Outcome
from kvlab.facts.stale_replicas import copies_of, replicas_of, values_on
from kvlab.messages import NodeId
from kvlab.monitor.fault_log import DATA_LOSS, TIMEOUT, FaultLog, Incident
from kvlab.monitor.key_history import KeyHistory, LostDisk
from kvlab.promises import Fault
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import PREVIEW, Removed, Stored
from kvlab.trace.operation import TracedOperation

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

    def causes(self, log: FaultLog, idle: Set[Incident]) -> Causes:
        """`idle` are the faults that have changed nothing at all."""
        ended_ms = {incident: at_ms for incident, at_ms in self._incidents(log) if incident not in idle}
        lasting = {incident.fault for incident, at_ms in ended_ms.items() if at_ms == inf}
        past = [(at_ms, incident.fault) for incident, at_ms in ended_ms.items()]
        disks = [disk for disk in self.history.lost_disks if self._is_unrepaired(disk)]
        past += [(disk.at_ms, disk.fault) for disk in disks]
        lost_places = {(one.fault, one.places) for one in ended_ms if one.fault in LOST_DISKS}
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
            if incident.keys is not None and self.read.key not in incident.keys:
                continue
            if incident.fault == Fault.SKEW:
                is_a_cause = self._is_a_cause(incident, log, servers, has_replicas=bool(replicas))
            else:
                is_a_cause = incident.touches(servers)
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

    def _is_a_cause(self, skew: Incident, log: FaultLog, servers: Set[NodeId], *, has_replicas: bool) -> bool:
        """Return whether this wrong clock can have made the read miss the write."""
        if self._may_use_timeouts(has_replicas=has_replicas):
            is_later = self.missed.outcome is Outcome.OK and log.began_ms[skew] > self.missed.end_ms
            # A design without a ring may keep its values elsewhere, where no event shows them.
            uses_store = has_replicas or any(
                one.values for one in copies_of(self.model, self.read.key).stored
            )
            return not (is_later and uses_store and self.was_never_stored())
        if not skew.touches(servers) or log.ended_ms[skew] + skew.size_ms < self.missed.start_ms:
            return False
        if any(write.mortal for write in self.writes):
            return True
        read = self.read
        found = [write for value in read.found or (None,) for write in sources_of(value, read, self.writes)]
        return not self._has_later_timestamp() and any(self._reorders(skew, log, one) for one in found)

    def _reorders(self, skew: Incident, log: FaultLog, found: Operation) -> bool:
        """Return whether this clock, with one that is as wrong, can make the found write look newer."""
        missed, node, ended_ms = self.missed, skew.places[0][0], log.ended_ms[skew]
        misdated = found if skew.is_fast else missed
        if misdated.outcome is Outcome.OK and log.began_ms[skew] > misdated.end_ms:
            return False
        if not skew.is_fast and ended_ms < missed.start_ms:
            return False
        if not found.before(missed):
            return True
        if missed.start_ms - found.end_ms > 2 * skew.size_ms:
            return False
        # A design may take the time on its coordinator, or on a replica.
        is_steady = log.began_last_ms[skew] <= found.start_ms and ended_ms >= missed.end_ms
        stored_on = self._stored_on(missed)
        as_coordinator = misdated.via == node and not (is_steady and found.via == missed.via)
        is_harmless_replica = is_steady and skew.is_fast and node in stored_on
        as_replica = node in replicas_of(self.model, missed.key) and not is_harmless_replica
        return as_coordinator or as_replica or stored_on.isdisjoint(self._stored_on(found))

    def _has_later_timestamp(self) -> bool:
        """Return whether we have seen both timestamps, and the missed write's is the later one."""
        traced = self.traced(self.missed)
        events = () if traced is None else traced.events
        own = [one.copy for one in events if isinstance(one, Stored | Removed) and one.key == self.read.key]
        own_ms = [
            one.timestamp_ms for one in own if isinstance(one, Version) and one.value == self.missed.value
        ]
        if not own_ms:
            return False
        found = [
            one.copy for one in copies_of(self.model, self.read.key).stored if one.values == self.read.found
        ]
        return max((one.timestamp_ms for one in found if isinstance(one, Version)), default=inf) < min(own_ms)

    def traced(self, write: Operation) -> TracedOperation | None:
        return self.model.operations.get(self.history.details_of(write).op)

    def _stored_on(self, write: Operation) -> set[NodeId]:
        traced = self.traced(write)
        return set() if traced is None else set(traced.stored_on())

    def was_never_stored(self) -> bool:
        """Return whether no server has put the missed value into its store, as far as events tell."""
        value, key, traced = self.missed.value, self.read.key, self.traced(self.missed)
        if value is None or traced is None or traced.cut or traced.stored_on():
            return False
        return all(
            one.known and value[:PREVIEW] not in one.values for one in copies_of(self.model, key).stored
        )

    def lost_memories(self) -> tuple[str, ...]:
        """Return the faults that a dead server adds if it had the key only in its memory."""
        nodes = self.model.nodes
        dead = [node for node in self.history.keepers if node in nodes and nodes[node].state == "down"]
        if self.model.config.durable or not dead:
            return ()
        count = len(dead) + sum(map(self._is_unrepaired, self.history.lost_disks))
        return (Fault.AMNESIA, DATA_LOSS) if count > 1 else (Fault.AMNESIA,)

    def _is_unrepaired(self, disk: LostDisk) -> bool:
        stage = stages.find(self.model.config.stage)
        if stage.calls and stage.contexts:  # it may have forgotten its counter, and use a number twice
            return True
        if disk.at_ms < self.missed.start_ms:  # a design may number a write by what its replicas have
            return stage.calls and disk.refilled_ms > self.missed.end_ms
        return self.missed.value not in values_on(self.model, disk.node, self.read.key)
