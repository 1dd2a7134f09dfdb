"""MonitoredSession: a session that checks each read, and reports what it finds as events."""

from __future__ import annotations

import asyncio
from collections import Counter, defaultdict
from collections.abc import Callable
from functools import cached_property
from math import inf

from msgspec.structs import replace

from kvlab.check.durability import is_stale
from kvlab.check.history import Operation, Verdict, known_to
from kvlab.check.sessions import read_your_writes
from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.errors import NodeDown, Outcome
from kvlab.facts.operation_requests import requests_of
from kvlab.facts.stale_replicas import copies_of, values_on
from kvlab.messages import NodeId, OpId
from kvlab.monitor import fault_log
from kvlab.monitor.anomalies import Anomaly, anomaly_of, missed_write
from kvlab.monitor.contract import Contract, Ruling, Situation, declared_contract, verdict_of
from kvlab.monitor.key_history import AcknowledgedWrite, KeyHistory
from kvlab.promises import BACK, LINEAR, LOST, OWN, SIBLINGS
from kvlab.script.client import NOTHING, SeenValues
from kvlab.script.commands import Command, Delete, Get, Put
from kvlab.script.session import ScriptSession
from kvlab.script.step_result import Step
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation
from kvlab.world.control_messages import Result
from kvlab.world.event_emitter import NO_OP
from kvlab.world.world import World

LATE_EVENTS_MS = 200.0
"""Time until a real node has reported what it stores."""
TIMESTAMP_MS = 1.0
"""Writes that begin this close to each other may get the same timestamp. Then either may win."""
INVOLVING = frozenset((e.OpStarted, e.Stored, e.Hinted, e.Saved))
WATCHED = INVOLVING | fault_log.EVENTS | {e.Delivered, e.EventsLost, e.Removed, e.NodeReady}


class MonitoredSession(ScriptSession):
    """`model` must follow the world's events. `contract_for` runs at the first anomaly, if there is one."""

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
        self._faults = fault_log.FaultLog(durable=world.config.durable)
        self._is_real = world.kind == "process"
        self._sent: Counter[tuple[Key, bool, bytes | None]] = Counter()  # but not yet reported by their node
        self._involved: set[NodeId] = set()  # they have stored something, or taken part in a request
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
        step = await super()._do(command, at_ms, line)
        stage = self.world.stage
        # Without a ring, each node may have something that it must remember, such as its vote.
        had_data = not (stage.ring or stage.places) or bool((self._involved - was_up) & set(self.world.up()))
        self._faults.note_command(
            command, self.world.at_ms(), had_data=had_data or self._had_data or self._has_gaps
        )
        return step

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
        try:
            result = await super().run(command, via, seen, op)
        except asyncio.CancelledError:
            self._keys[command.key].has_gaps |= not is_read
            raise
        operation = self.history[-1]
        if self._is_real:
            self._note_real(result, request)
        if operation.is_write:
            self._keys[command.key].add(self._with_ties(operation), result.op, needs)
        elif (
            is_read and result.outcome is Outcome.OK and not self._keys[command.key].is_current(result.values)
        ):
            self._check(operation, result, needs)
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
            self._faults.note_timeout(self.world.at_ms())

    def _is_ours(self, request: tuple[Key, bool, bytes | None]) -> bool:
        """Return whether we have sent such a request, and cross it off."""
        count = self._sent.pop(request, 0)
        if count > 1:
            self._sent[request] = count - 1
        return count > 0

    def _watch(self, event: e.AnyEvent) -> None:
        """Follow the faults, and notice what Redis clients or an earlier run have done."""
        if type(event) not in WATCHED:
            return
        if type(event) in INVOLVING or (type(event) is e.Delivered and event.op):
            self._involved.add(event.node)
        if type(event) is e.OpStarted:
            is_read = event.kind == "get"
            if self._is_real and not self._is_ours((event.key, is_read, event.value)):
                if is_read:
                    self._report_incomplete()
                else:
                    self._shared_keys.add(event.key)
        elif type(event) in fault_log.EVENTS:
            self._faults.note_event(event)
        elif type(event) is e.EventsLost or (type(event) is e.Removed and event.why == "flushed"):
            self._has_gaps = True
        elif type(event) is e.NodeReady and event.kept_keys and not self.history:
            self._had_data = True

    # -- a read that isn't plainly right -------------------------------------------------------------

    def _check(self, read: Operation, result: Result, r: int | None) -> None:
        history, config = self._keys[read.key], self.world.config
        running = (one for one in self._running if one.command.key == read.key)
        writes = [
            *(history.writes() if self.world.stage.contexts else history.writes_since(read.found)),
            *(one for one in (self._recorded(one, None) for one in running) if one.is_write),
        ]
        is_foreign = read.key in self._shared_keys or not _explain(writes, read)
        merges_values = config.resolve not in ("siblings", "newest")
        if self._has_gaps or history.has_gaps or is_foreign or merges_values:
            self._report_incomplete()
            return
        is_whole = history.forgotten_ms == -inf and not self._had_data
        if (anomaly := anomaly_of(read, writes, is_whole=is_whole)) is None:
            return
        keys_max = self._contract.keys_max
        written = sum(bool(one.acknowledged or one.unknown) for one in self._keys.values()) if keys_max else 0
        may_evict = config.memory_bytes is not None or (keys_max is not None and written > keys_max)
        if may_evict or anomaly.write.start_ms <= history.forgotten_ms:
            self._report_incomplete()
        else:
            self._report(anomaly, history.details_of(anomaly.write), read, result.op, writes, r)

    def _report(
        self,
        anomaly: Anomaly,
        write: AcknowledgedWrite,
        read: Operation,
        op: OpId,
        writes: list[Operation],
        r: int | None,
    ) -> None:
        config, faults, now_ms = self.world.config, self._faults, self.world.at_ms()
        if self._has_slow_messages:
            faults.note_slow_messages()
        ongoing, recovered_ms = faults.ongoing(self._model), now_ms - self._contract.recovery_ms
        is_calm = not ongoing and faults.last_ms < recovered_ms
        is_old = write.operation.end_ms < recovered_ms
        is_lost = anomaly.revived is None and self._is_lost(write, read, writes, is_calm and is_old)
        situation = Situation(
            config=replace(config, r=r or config.r, w=write.w or config.w),
            faults=tuple(faults.faults),
            ongoing=ongoing,
            has_dead_node=any(node.state == "down" for node in self._model.nodes.values()),
            is_lost=is_lost,
            is_settled=is_calm and (is_old or is_lost),
            breaks=self._guarantees_against(anomaly, read, writes),
        )
        missed = write.operation
        self.world.tell(
            e.AnomalyFound(
                now_ms, NodeId(read.via), op, read.key,
                missed.value and missed.value[: e.PREVIEW], missed.session.partition(" as ")[2],
                anomaly.revived and anomaly.revived[: e.PREVIEW], is_lost,
                *self._verdict(situation),
            )
        )  # fmt: skip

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
    """Return whether each value that the read has found is that of one of these writes."""
    return {write.value for write in writes}.issuperset(read.found)
