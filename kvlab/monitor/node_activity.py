"""NodeActivity: which nodes of a design have had anything to do. A fault anywhere else has changed nothing.

A node only acts on a request, on a message, or in a task that it starts by itself.
Invariant: a message counts when it's sent, because the fault may be why it never arrived.
"""

from __future__ import annotations

from itertools import permutations
from pathlib import Path

from kvlab.messages import NodeId
from kvlab.monitor.fault_log import Incident
from kvlab.monitor.source_scan import may_use_any_of
from kvlab.promises import Fault

OWN_TASKS = {"run", "spawn"}
"""The names with which a design starts a task without being asked."""
CLOCKS = {"now", "time", "uuid", "logging"}
"""The names with which a design can read the time of day."""


class NodeActivity:
    def __init__(self) -> None:
        self._active: set[NodeId] = set()
        self._ways: set[tuple[NodeId, NodeId]] = set()
        self._may_have_tasks = self._may_read_a_clock = False

    def note_start(self, file: str) -> None:
        """Note that a node has loaded this file. It may have changed since the last start."""
        self._may_have_tasks = self._may_have_tasks or may_use_any_of(Path(file), OWN_TASKS)
        self._may_read_a_clock = self._may_read_a_clock or may_use_any_of(Path(file), CLOCKS)

    def note_request(self, coordinator: NodeId) -> None:
        self._active.add(coordinator)

    def note_message(self, sender: NodeId, to: NodeId) -> None:
        self._ways.add((sender, to))
        self._active.update((sender, to))

    def rule_out(self, incident: Incident, *, is_real: bool) -> bool:
        """Return whether the run would have been the same without this fault."""
        if incident.fault == Fault.SKEW and not self._may_read_a_clock:
            return True
        places = incident.places
        if not places or (is_real and self._may_have_tasks):  # a real node reports its tasks' messages late
            return False
        if len(places) == 1:  # the fault may have kept a task from sending its first message
            return not self._may_have_tasks and self._active.isdisjoint(places[0])
        sides = permutations(map(frozenset, places), 2)
        return not any(sender in one and to in other for one, other in sides for sender, to in self._ways)
