"""MonitoredSession: a session that checks each read, and reports what it finds as events."""

from __future__ import annotations

import asyncio
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator
from functools import cached_property
from math import inf
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.check.durability import is_stale
from kvlab.check.history import Operation, Verdict, known_to, sources_of
from kvlab.check.sessions import read_your_writes
from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.errors import NodeDown, Outcome
from kvlab.facts.operation_requests import requests_of
from kvlab.facts.stale_replicas import copies_of, values_on
from kvlab.messages import NodeId, OpId
from kvlab.monitor import fault_log
from kvlab.monitor.anomalies import Anomaly, anomaly_of, may_be_revived, missed_write
from kvlab.monitor.causes import CauseFinder
from kvlab.monitor.contract import (
    BY_FAULTS,
    NEVER_STORED,
    TEMPORARY,
    Contract,
    Ruling,
    Situation,
    declared_contract,
    verdict_of,
)
from kvlab.monitor.fault_log import DATA_LOSS, TIMEOUT, Incident, at_server
from kvlab.monitor.key_history import AcknowledgedWrite, KeyHistory, LostDisk
from kvlab.monitor.overwrites import Fate, Overwrites, fate_of, last_acknowledged, writes_after
from kvlab.monitor.read_order import client_of
from kvlab.monitor.wiped_disks import keys_on_disk
from kvlab.promises import BACK, LINEAR, LOST, OWN, SIBLINGS, Fault
from kvlab.script.client import NOTHING, Begun, SeenValues
from kvlab.script.commands import Command, Delete, Get, Put, Restart, Rot
from kvlab.script.session import ScriptSession
from kvlab.script.step_result import Step
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation
from kvlab.world.control_messages import Result
from kvlab.world.event_emitter import NO_OP
from kvlab.world.sim import SimWorld
from kvlab.world.world import World

LATE_EVENTS_MS = 200.0
"""Time until a real node has reported what it stores."""
TIMESTAMP_MS = 1.0
"""Writes that begin this close to each other may get the same timestamp. Then either may win."""
WATCHED = fault_log.EVENTS | {e.OpStarted, e.Delivered, e.Stored, e.Hinted, e.Removed, e.EventsLost}


class Finding(NamedTuple):
    """An anomaly, and the guarantees that forbid it."""

    anomaly: Anomaly
    breaks: tuple[str, ...]
    kind: e.AnomalyKind = "missed"
    by: str = ""


class MonitoredSession(ScriptSession):
    """`model` must follow the world's events. `contract_for` runs only if a read isn't plainly right."""

    def __init__(
        self,
        world: World,
        model: Model,
        contract_for: Callable[[ClusterConfig], Contract] = declared_contract,
        *,
        history_max: int | None = None,
    ) -> None:
        super().__init__(world, history_max=history_max)
        self._model, self._contract_for = model, contract_for
        self._keys: defaultdict[Key, KeyHistory] = defaultdict(KeyHistory)
        self._faults = fault_log.FaultLog(model)
        self._overwrites: dict[Key, Overwrites] = {}
        self._is_real = world.kind == "process"
        self._sent: Counter[tuple[Key, bool, bytes | None]] = Counter()  # but not yet reported by their node
        self._shared_keys: set[Key] = set()  # a Redis client has written them
        self._last_verdict: tuple[Situation, Ruling] | None = None
        self._has_gaps = self._had_data = self._is_incomplete = False
        world.watch(self._watch, traffic=False)

    @cached_property
    def _contract(self) -> Contract:
        return self._contract_for(self.world.config)

    @property
    def _has_slow_messages(self) -> bool:
        return self.world.has_service_time or self.world.config.zone_delay_ms > 0

    # -- the history -------------------------------------------------------------------------------

    async def _do(self, command: Command, at_ms: float, line: int) -> Step:
        was_up = set(self.world.up())
        saved = await self._keys_on_dead_disks() if isinstance(command, Restart) and command.empty else {}
        step = await super()._do(command, at_ms, line)
        now_ms = self.world.at_ms()
        self._faults.note_command(command, now_ms)
        self._note_held()
        if isinstance(command, Restart):
            for node in set(self.world.up()) - was_up:
                self._note_restart(node, command, saved.get(node))
        elif isinstance(command, Rot):
            self._keys[command.key].lose_disk(LostDisk(NodeId(""), DATA_LOSS, now_ms))
        return step

    async def operate(self, command: Put | Get | Delete) -> Result:
        stage = self.world.stage
        may_overwrite = not (stage.contexts or stage.mirrored)  # stage 2 reports that itself
        result = await super().operate(command)
        if may_overwrite:
            self._overwrites.setdefault(command.key, Overwrites()).note(self.history[-1], result.op)
        return result

    async def run(
        self,
        command: Put | Get | Delete,
        via: NodeId | None = None,
        seen: SeenValues = NOTHING,
        op: OpId = NO_OP,
    ) -> Result:
        is_read = isinstance(command, Get)
        request = command.key, is_read, command.value[: e.PREVIEW] if isinstance(command, Put) else None
        needs = (command.r or self.r) if isinstance(command, Get) else (getattr(command, "w", None) or self.w)
        if self._is_real and not self._has_gaps:
            self._sent[request] += 1
        history, begun = self._keys[command.key], Begun(command, via, seen, self._begin_ms())
        if not is_read:
            history.running.append(begun)
        try:
            result = await super().run(command, via, seen, op)
        except asyncio.CancelledError:
            history.has_gaps |= not is_read
            raise
        finally:
            if not is_read:
                history.running.remove(begun)
        operation = self.history[-1]
        history.servers.add(result.via)
        if self._is_real:
            self._note_real(result, request)
        if operation.is_write:
            history.add(self._with_ties(operation), result.op, needs)
        elif is_read and result.outcome is Outcome.OK:
            self._check(operation, result.op, needs)
        return result

    def _with_ties(self, write: Operation) -> Operation:
        stage, tied_until_ms = self.world.stage, write.start_ms + TIMESTAMP_MS
        if write.end_ms < tied_until_ms and stage.calls and not stage.contexts:
            return replace(write, end_ms=tied_until_ms)
        return write

    def _note_real(self, result: Result, request: tuple[Key, bool, bytes | None]) -> None:
        if result.error == NodeDown.__name__:
            self._is_ours(request)  # no node will report it
        elif result.took_ms >= self.world.config.timeout_ms:
            self._faults.note(Incident(TIMEOUT), self.world.at_ms())

    def _is_ours(self, request: tuple[Key, bool, bytes | None]) -> bool:
        """Return whether we have sent such a request, and cross it off."""
        count = self._sent.pop(request, 0)
        if count > 1:
            self._sent[request] = count - 1
        return count > 0

    def _watch(self, event: e.AnyEvent) -> None:
        """Follow the faults and each key's servers. Notice what Redis clients or an earlier run have done."""
        if type(event) not in WATCHED:
            return
        if type(event) is e.Delivered:
            if event.op and (operation := self._model.operations.get(event.op)) is not None:
                self._note_delivery(event.node, operation)
        elif type(event) is e.OpStarted:
            self._note_start(event)
        elif type(event) is e.Stored or type(event) is e.Hinted:
            if (history := self._keys.get(event.key)) is not None:  # Redis clients may write any number
                history.note_copy(event)
        elif type(event) is e.EventsLost or (type(event) is e.Removed and event.why == "flushed"):
            self._has_gaps = True
        else:
            self._faults.note_event(event)
            if type(event) is e.NodeReady and event.kept_keys and not self.history:
                self._had_data = True
            elif type(event) is e.NodeLeft and not event.handed_over:  # its copies go with it
                self._lose_disk(event.node, Fault.AMNESIA)

    def _note_delivery(self, node: NodeId, operation: TracedOperation) -> None:
        if (history := self._keys.get(operation.key)) is None:
            return
        history.servers.add(node)
        if self._model.is_design and operation.kind != "get" and node != operation.via:
            history.keepers.add(node)  # it may save a hint, and no event says so

    def _note_start(self, event: e.OpStarted) -> None:
        is_read = event.kind == "get"
        if self._is_real and not self._is_ours((event.key, is_read, event.value)):
            if is_read:
                self._report_incomplete()
            else:
                self._shared_keys.add(event.key)

    async def _keys_on_dead_disks(self) -> dict[NodeId, frozenset[Key] | None]:
        if not self._model.is_design:
            return {}
        written = {key for key, one in self._keys.items() if one.acknowledged or one.unknown or one.running}
        dead = [name for name, node in self._model.nodes.items() if node.state == "down"]
        return {node: await keys_on_disk(self.world, node, written) for node in dead}

    def _note_restart(self, node: NodeId, command: Restart, keys: frozenset[Key] | None) -> None:
        self._faults.note(at_server(Fault.RESTART, node), self.world.at_ms())
        if command.backup:
            self._lose_disk(node, Fault.BACKUP)
        elif command.empty or not self.world.config.durable:
            self._lose_disk(node, Fault.AMNESIA, keys)

    def _lose_disk(self, node: NodeId, fault: Fault, keys: frozenset[Key] | None = None) -> None:
        """`keys` are the only ones for which the disk had anything, if we know that."""
        stage, now_ms = self.world.stage, self.world.at_ms()
        # Without a ring, each node may have something that it must remember, such as its vote.
        if not (stage.ring or stage.places) or self._had_data:
            self._faults.note(at_server(fault, node)._replace(keys=keys), now_ms)
        # A design's coordinator may save a counter, and no event says for which key.
        may_save_more = stage.calls and stage.contexts
        for key, history in self._keys.items():
            if keys is not None and key not in keys:
                continue
            if node in history.keepers or (may_save_more and node in history.servers):
                history.lose_disk(LostDisk(node, fault, now_ms))

    def _note_held(self) -> None:
        if isinstance(self.world, SimWorld):
            self._faults.note_held(list(_held_in(self.world)), self.world.at_ms())

    # -- reads -----------------------------------------------------------------------------------------

    def _check(self, read: Operation, op: OpId, r: int | None) -> None:
        """Report that the answer is right, or what is wrong with it, or that we can't tell."""
        history = self._keys[read.key]
        is_current = history.is_current(read.found)
        if self._has_unknown_writes(read.key, is_current=is_current):
            return self._report_incomplete()
        finding, writes = None, []
        if not (is_current and history.is_sequential and not history.has_expiry):
            writes = self._writes_for(read)
            if not _explain(writes, read):
                return self._report_incomplete()
            finding = self._finding(read, writes, is_current=is_current)
            if finding:
                is_in_doubt = self._may_be_right(finding, history)
            else:
                is_in_doubt = not is_current and self._may_be_wrong(read, writes)
                is_in_doubt = is_in_doubt or self._may_go_back(read, writes)
            if self.world.stage.contexts and self.world.config.resolve == "siblings":
                history.reads.note_siblings(read, writes, is_wrong=bool(finding) and not is_in_doubt)
            if is_in_doubt:
                return self._report_incomplete()
            if not finding:
                history.reads.note(read, writes)
        if not finding and (later := self._later_writes(read, writes)):
            fate = self._fate_of(later, read)
            finding = self._passed_over(later, fate, read) or self._overwrite(read)
            may_go_back = any(history.reads.may_have_been_found(write, read) for write in later)
            if not finding and (fate == "unclear" or (may_go_back and not self._is_linearizable)):
                return self._report_incomplete()
        if finding := finding or self._overwrite(read):
            return self._report(finding, read, op, writes, r)
        return self.world.tell(e.ReadChecked(self.world.at_ms(), NodeId(read.via), op))

    def _has_unknown_writes(self, key: Key, *, is_current: bool) -> bool:
        """Return whether the key may have a value that no write in its history has."""
        history = self._keys[key]
        merges_values = self.world.config.resolve not in ("siblings", "newest") and not is_current
        is_inherited = self._had_data and not history.acknowledged
        return self._has_gaps or history.has_gaps or key in self._shared_keys or merges_values or is_inherited

    def _may_be_wrong(self, read: Operation, writes: list[Operation]) -> bool:
        """Return whether the checkers have let a doubtful answer pass, because they have no proof."""
        if len(read.found) > 1 and not self.world.stage.contexts:
            return True
        history = self._keys[read.key]
        living = (write for write in writes if write.mortal and write.expires_ms > read.end_ms)
        if any(history.has_left(write) and write.value not in read.found for write in living):
            return True
        return may_be_revived(read, writes, is_whole=self._is_whole(history))

    def _may_go_back(self, read: Operation, writes: list[Operation]) -> bool:
        conflict = self._keys[read.key].reads.possible_conflict(read, writes)
        return conflict is not None and (conflict.is_newer or self._is_linearizable)

    def _writes_for(self, read: Operation) -> list[Operation]:
        history = self._keys[read.key]
        ended = history.writes() if self.world.stage.contexts else history.writes_since(read.found)
        return [*ended, *(self._recorded(begun, None) for begun in history.running)]

    def _is_whole(self, history: KeyHistory) -> bool:
        return history.forgotten_ms == -inf and not self._had_data

    def _finding(self, read: Operation, writes: list[Operation], *, is_current: bool) -> Finding | None:
        history = self._keys[read.key]
        if not is_current and (anomaly := anomaly_of(read, writes, is_whole=self._is_whole(history))):
            return Finding(anomaly, self._guarantees_against(anomaly, read, writes))
        conflict = history.reads.conflict(read, writes)
        if conflict is None or not (conflict.is_newer or self._is_linearizable):
            sibling = history.reads.missing_sibling(read, writes)
            return None if sibling is None else Finding(Anomaly(sibling), (LINEAR,), "went back")
        return Finding(Anomaly(conflict.write), (LINEAR,), "went back" if conflict.was_found else "missed")

    def _later_writes(self, read: Operation, writes: list[Operation]) -> list[Operation]:
        """Return the writes that began after the answer's write had ended without an ok.

        The checkers accept such an answer, because that write may take effect at any time.
        """
        if read.key not in self._overwrites or not self._keys[read.key].unknown:
            return []
        if self._is_linearizable and copies_of(self._model, read.key).version is None:
            return []
        return writes_after(read, writes)

    def _fate_of(self, later: list[Operation], read: Operation) -> Fate | None:
        """Return what has become of the last of these writes that got an ok, if any did."""
        history = self._keys[read.key]
        if (write := last_acknowledged(later, read)) is None:
            return None
        is_recent = self._is_real and read.end_ms <= write.end_ms + LATE_EVENTS_MS
        may_be_erased = self.world.config.memory_bytes is not None or any(
            disk.at_ms >= write.start_ms for disk in history.lost_disks
        )
        if is_recent or may_be_erased:
            return "unclear"
        return fate_of(write, history.details_of(write).op, read, self._model)

    def _passed_over(self, later: list[Operation], fate: Fate | None, read: Operation) -> Finding | None:
        """Return which of these later writes has lost to the answer, or was found by another read."""
        if fate == "beaten" and (write := last_acknowledged(later, read)) is not None:
            return Finding(Anomaly(write, b"".join(read.found)), (SIBLINGS,), "overwritten")
        found = [write for write in later if self._keys[read.key].reads.was_found(write, read)]
        if found and not self._is_linearizable:
            return Finding(Anomaly(found[-1]), (LINEAR,), "went back")
        return None

    def _overwrite(self, read: Operation) -> Finding | None:
        """If a store is linearizable, a write that comes later may replace any other."""
        overwrites = self._overwrites.get(read.key)
        found = overwrites and overwrites.found_by(read, self._model)
        if not found or self._is_linearizable:
            return None
        return Finding(Anomaly(found.lost), (SIBLINGS,), "overwritten", client_of(found.by))

    @cached_property
    def _is_linearizable(self) -> bool:
        return self._contract.makes(LINEAR, self.world.config)

    def _may_be_right(self, finding: Finding, history: KeyHistory) -> bool:
        """Return whether an eviction, or a write that we have forgotten, may explain the answer."""
        keys_max = self._contract.keys_max
        written = sum(bool(one.acknowledged or one.unknown) for one in self._keys.values()) if keys_max else 0
        may_evict = self.world.config.memory_bytes is not None or (
            keys_max is not None and written > keys_max
        )
        return may_evict or finding.anomaly.write.start_ms <= history.forgotten_ms

    def _report(
        self, finding: Finding, read: Operation, op: OpId, writes: list[Operation], r: int | None
    ) -> None:
        config, now_ms, history = self.world.config, self.world.at_ms(), self._keys[read.key]
        missed, revived, recovery_ms = (
            finding.anomaly.write,
            finding.anomaly.revived,
            self._contract.recovery_ms,
        )
        write = history.details_of(missed)
        self._note_held()
        finder = CauseFinder(self._model, history, read, missed, writes, recovery_ms)
        causes = finder.causes(self._faults)
        is_calm = not causes.ongoing and causes.last_ms < now_ms - recovery_ms
        is_old = missed.end_ms < now_ms - recovery_ms
        is_lost = finding.kind == "overwritten"
        if finding.kind == "missed" and revived is None:
            is_lost = self._is_lost(write, read, writes, is_calm and is_old)
        situation = Situation(
            config=replace(config, r=r or config.r, w=write.w or config.w),
            faults=(Fault.DELAY, *causes.faults) if self._has_slow_messages else causes.faults,
            ongoing=causes.ongoing,
            has_dead_node=causes.has_dead_node,
            is_lost=is_lost,
            is_settled=is_calm and (is_old or is_lost),
            breaks=finding.breaks,
        )
        ruling = self._ruling(finding, situation, finder)
        self.world.tell(
            e.AnomalyFound(
                now_ms, NodeId(read.via), op, read.key, missed.value and missed.value[: e.PREVIEW],
                client_of(missed), revived and revived[: e.PREVIEW], is_lost, *ruling,
                finding.kind, finding.by,
            )
        )  # fmt: skip

    def _ruling(self, finding: Finding, situation: Situation, finder: CauseFinder) -> Ruling:
        """Return the contract's verdict, unless we know that its reason isn't the cause."""
        ruling, history, missed = self._verdict(situation), finder.history, finder.missed
        if finding.kind == "overwritten":
            is_by_a_clock = finding.anomaly.revived is not None and Fault.SKEW in situation.faults
            is_covered = any(
                Fault.SKEW in (one.under or ()) for one in self._contract.promises if one.guarantee == LOST
            )
            if ruling.excuse == "no promise" and is_by_a_clock and not is_covered:
                return Ruling("fault", Fault.SKEW)
            return ruling
        if not ruling.excuse:
            history.broken = missed, situation.breaks, ruling
        elif (
            history.broken and history.broken[:2] == (missed, situation.breaks) and ruling.excuse in BY_FAULTS
        ):
            return history.broken[2]  # it was missed before this fault began
        if ruling == ("fault", Fault.DEATH) and situation.is_lost and DATA_LOSS in finder.lost_memories():
            return Ruling("fault", DATA_LOSS)  # it took more than one dead server
        if ruling.excuse in TEMPORARY and situation.is_lost and (erased := finder.lost_memories()):
            return self._verdict(replace(situation, faults=(*situation.faults, *erased)))
        if ruling.excuse == "recovery" and not situation.is_lost and finder.was_never_stored():
            is_recent = self._is_real and finder.read.end_ms <= missed.end_ms + LATE_EVENTS_MS
            return ruling if is_recent else Ruling("recovery", NEVER_STORED)
        return ruling

    def _verdict(self, situation: Situation) -> Ruling:
        """Under a load, most anomalies have the situation of the one before."""
        if self._last_verdict is None or self._last_verdict[0] != situation:
            self._last_verdict = situation, verdict_of(self._contract, situation)
        return self._last_verdict[1]

    def _guarantees_against(
        self, anomaly: Anomaly, read: Operation, writes: list[Operation]
    ) -> tuple[str, ...]:
        names = [LINEAR, SIBLINGS]
        if not self._contract.has_sessions or read_your_writes([*writes, read]).verdict is Verdict.ILLEGAL:
            names.append(OWN)
        may_be_a_sibling = self.world.stage.contexts  # no-lost-writes asks for only one of them
        if not may_be_a_sibling or is_stale(read, writes):
            names.append(LOST)
        if anomaly.write.kind == "delete":
            names.append(BACK)
        return tuple(names)

    def _is_lost(
        self, write: AcknowledgedWrite, read: Operation, writes: list[Operation], is_settled: bool
    ) -> bool:
        """Return whether a read of all servers, dead or alive, would miss this write too."""
        model, missed = self._model, write.operation
        if any(missed.value in values_on(model, node, read.key) for node in model.nodes):
            return False  # the usual case, and the quickest to tell
        copies = copies_of(model, read.key).stored
        traced = model.operations.get(write.op)
        is_recent = self._is_real and read.end_ms <= missed.end_ms + LATE_EVENTS_MS
        is_reported = not is_recent or (traced is not None and _was_ignored(traced))
        is_delayed = any(link.loss < 1 for link in model.links.values()) or self._faults.holds_messages
        is_delayed |= self._has_slow_messages and not is_settled
        is_paused = any(node.state in ("paused", "starting") for node in model.nodes.values())
        if is_delayed or is_paused or not is_reported or not all(copy.known for copy in copies):
            return False
        may_wait = self.world.stage.calls or self.world.stage.journal  # in a log, or in a table of hints
        if may_wait and not is_settled and not (traced and traced.stored_on()):
            return False
        later = [one for one in writes if not one.before(missed)]
        if any(one.value is None or one.mortal or len(one.value) > e.PREVIEW for one in later):
            return False
        everywhere = replace(read, found=tuple({value for copy in copies for value in copy.values}))
        return missed_write(everywhere, known_to(read, writes)) is missed

    def _report_incomplete(self) -> None:
        if not self._is_incomplete:
            self._is_incomplete = True
            self.world.tell(e.HistoryIncomplete(self.world.at_ms(), NodeId("")))


def _was_ignored(write: TracedOperation) -> bool:
    """Return whether each server has answered without storing it. A node's events arrive in order."""
    has_replies = all(one.replied_ms is not None for one in requests_of(write) if not one.local)
    return bool(write.outcome) and has_replies and not write.stored_on()


def _explain(writes: list[Operation], read: Operation) -> bool:
    """Return whether each value that the read has found has a write of its own, which hasn't expired."""
    return all(
        len([write for write in sources_of(value, read, writes) if write.expires_ms > read.start_ms]) >= count
        for value, count in Counter(read.found).items()
    )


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
