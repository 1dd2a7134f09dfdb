"""Evidence: all that the monitor knows about a running cluster. The session collects it for the checks."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import cached_property
from math import inf

from kvlab.check.history import Operation
from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.monitor.contract import Contract
from kvlab.monitor.fault_log import FaultLog, Incident
from kvlab.monitor.key_history import KeyHistory
from kvlab.monitor.node_activity import NodeActivity
from kvlab.promises import LINEAR, Fault
from kvlab.trace.cluster_state import Model
from kvlab.world.sim import SimWorld
from kvlab.world.world import World

LATE_EVENTS_MS = 200.0
"""Time until a real node has reported what it stores."""


class Evidence:
    def __init__(self, world: World, model: Model, contract_for: Callable[[ClusterConfig], Contract]) -> None:
        self.world, self.model, self._contract_for = world, model, contract_for
        self.keys: defaultdict[Key, KeyHistory] = defaultdict(KeyHistory)
        self.faults = FaultLog(model)
        self.activity = NodeActivity()
        self.is_real = world.kind == "process"
        self.shared_keys: set[Key] = set()
        """Those that a Redis client has written."""
        self.has_gaps = False
        """Whether any key may have changed unnoticed."""
        self.had_data = False
        """Whether the cluster has data from an earlier run."""

    @cached_property
    def contract(self) -> Contract:
        return self._contract_for(self.world.config)

    @cached_property
    def is_linearizable(self) -> bool:
        return self.contract.makes(LINEAR, self.world.config)

    def has_all_writes(self, key: Key) -> bool:
        """Return whether no write of the key came before those in its history."""
        return self.keys[key].forgotten_ms == -inf and not self.had_data

    def may_lack_events(self, write: Operation, read: Operation) -> bool:
        """Return whether a node may have stored the write before the read, but not reported that yet."""
        return self.is_real and read.end_ms <= write.end_ms + LATE_EVENTS_MS

    def idle_faults(self) -> set[Incident]:
        """Return the faults that have met no request and no message of a design."""
        incidents = self.faults.ended_ms if self.model.is_design else ()
        return {one for one in incidents if self.activity.rule_out(one, is_real=self.is_real)}

    def note_held_messages(self) -> None:
        if isinstance(self.world, SimWorld):
            self.faults.note_held(list(_held_in(self.world)), self.world.at_ms())


def _held_in(world: SimWorld) -> Iterator[Incident]:
    """Yield the faults of the holds and inboxes that still take messages, or keep some."""
    network = world.network
    if network.inbox_kinds is not None:
        yield Incident(Fault.DELAY)
    for hold in network.holds.open:
        if hold.name or network.loop.now < hold.ends_s + (hold.late_ms or 0) / 1000:
            if hold.copies:
                yield Incident(Fault.DUPLICATION)
            yield Incident(Fault.LOSS if hold.lost else Fault.DELAY)
