"""MonitoredSession: a session that collects evidence, and has each read checked against it."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Callable
from pathlib import Path

from msgspec.structs import replace

from kvlab.check.history import Operation
from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.errors import NodeDown, Outcome
from kvlab.messages import NodeId, OpId
from kvlab.monitor import fault_log
from kvlab.monitor.anomaly_reporter import AnomalyReporter
from kvlab.monitor.contract import Contract, declared_contract
from kvlab.monitor.evidence import Evidence
from kvlab.monitor.fault_log import DATA_LOSS, TIMEOUT, Incident, at_server
from kvlab.monitor.key_history import LostDisk
from kvlab.monitor.overwrites import Overwrites
from kvlab.monitor.read_check import Finding, ReadCheck, WrongValue
from kvlab.monitor.source_scan import string_literals_in
from kvlab.monitor.wiped_disks import keys_on_disk
from kvlab.promises import Fault
from kvlab.script.client import NOTHING, Begun, SeenValues
from kvlab.script.commands import Command, Delete, Get, Put, Restart, Rot
from kvlab.script.session import ScriptSession
from kvlab.script.step_result import Step
from kvlab.text.script_words import to_bytes
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation
from kvlab.world.control_messages import Result
from kvlab.world.event_emitter import NO_OP
from kvlab.world.world import World

TIMESTAMP_MS = 1.0
"""Writes that begin this close to each other may get the same timestamp. Then either may win."""
VERDICT_WAIT_MS = 150.0
"""Time that a verdict may wait for real nodes' events. After 200 ms, `--plain` has printed the answer."""
WATCHED = fault_log.EVENTS | {e.OpStarted, e.Sent, e.Delivered, e.Stored, e.Hinted, e.Removed, e.EventsLost}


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
        self.evidence = Evidence(world, model, contract_for)
        self._model, self._reporter = model, AnomalyReporter(self.evidence)
        self._sent: Counter[tuple[Key, bool, bytes | None]] = Counter()  # but not yet reported by their node
        self._is_incomplete = False
        world.watch(self._watch, traffic=False)

    # -- commands ----------------------------------------------------------------------------------

    async def _do(self, command: Command, at_ms: float, line: int) -> Step:
        was_up = set(self.world.up())
        saved = await self._keys_on_dead_disks() if isinstance(command, Restart) and command.empty else {}
        step = await super()._do(command, at_ms, line)
        now_ms = self.world.at_ms()
        self.evidence.faults.note_command(command, now_ms)
        self.evidence.note_held_messages()
        if isinstance(command, Restart):
            for node in set(self.world.up()) - was_up:
                self._note_restart(node, command, saved.get(node))
        elif isinstance(command, Rot):
            history = self.evidence.keys[command.key]
            history.lose_disk(LostDisk(NodeId(""), DATA_LOSS, now_ms))
            history.has_other_values = True
        return step

    async def operate(self, command: Put | Get | Delete) -> Result:
        result = await super().operate(command)
        if not self.world.stage.mirrored:  # stage 2 reports its overwrites itself
            history = self.evidence.keys[command.key]
            history.overwrites = history.overwrites or Overwrites()
            history.overwrites.note(self.history[-1], result.op)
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
        if self.evidence.is_real and not self.evidence.has_gaps:
            self._sent[request] += 1
        history, begun = self.evidence.keys[command.key], Begun(command, via, seen, self._begin_ms())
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
        self.evidence.activity.note_request(result.via)
        if isinstance(command, Delete) and not seen.context and operation.perhaps_done:
            history.blind_delete = operation
        if self.evidence.is_real:
            self._note_real(result, request)
        if not is_read:
            history.add(self._with_ties(operation), result.op, needs)
        elif result.outcome is Outcome.OK:
            await self._check(operation, result.op, needs)
        return result

    async def _check(self, read: Operation, op: OpId, r: int | None) -> None:
        running = [self._recorded(begun, None) for begun in self.evidence.keys[read.key].running]
        check = ReadCheck(self.evidence, read, running)
        result, at_ms = check.run(), self.world.at_ms()
        if isinstance(result, WrongValue) and await self._is_shared_after_all(read.key):
            result = "unchecked"
        if isinstance(result, Finding) and await self._is_rewritten_meanwhile(read.key):
            result = "unchecked"
        if result == "unchecked":
            self._report_incomplete()
        elif result == "right":
            self.world.tell(e.ReadChecked(at_ms, NodeId(read.via), op))
        elif isinstance(result, WrongValue):
            self.world.tell(replace(self._reporter.event_for_wrong_value(result, read, op), at_ms=at_ms))
        else:
            self.world.tell(replace(self._reporter.event_for(result, check, op, r), at_ms=at_ms))

    async def _is_shared_after_all(self, key: Key) -> bool:
        """Wait until real nodes have reported their last writes. Return whether a Redis client made one."""
        if self.evidence.is_real:
            await asyncio.sleep(VERDICT_WAIT_MS / 1000)
        return key in self.evidence.shared_keys

    async def _is_rewritten_meanwhile(self, key: Key) -> bool:
        """Wait for real nodes' last messages before a fault is ruled out. Return whether a write came."""
        if not (self.evidence.is_real and self.evidence.idle_faults()):
            return False
        history = self.evidence.keys[key]
        before = history.writes(), history.running.copy()
        await asyncio.sleep(VERDICT_WAIT_MS / 1000)
        return before != (history.writes(), history.running)

    def _report_incomplete(self) -> None:
        if not self._is_incomplete:
            self._is_incomplete = True
            self.world.tell(e.HistoryIncomplete(self.world.at_ms(), NodeId("")))

    def _with_ties(self, write: Operation) -> Operation:
        stage, tied_until_ms = self.world.stage, write.start_ms + TIMESTAMP_MS
        if write.end_ms < tied_until_ms and stage.calls and not stage.contexts:
            return replace(write, end_ms=tied_until_ms)
        return write

    def _note_real(self, result: Result, request: tuple[Key, bool, bytes | None]) -> None:
        if result.error == NodeDown.__name__:
            self._is_ours(request)  # no node will report it
        elif result.took_ms >= self.world.config.timeout_ms:
            self.evidence.faults.note(Incident(TIMEOUT), self.world.at_ms())

    def _is_ours(self, request: tuple[Key, bool, bytes | None]) -> bool:
        """Return whether we have sent such a request, and cross it off."""
        count = self._sent.pop(request, 0)
        if count > 1:
            self._sent[request] = count - 1
        return count > 0

    # -- events ------------------------------------------------------------------------------------

    def _watch(self, event: e.AnyEvent) -> None:
        """Follow the faults and each key's servers. Notice what Redis clients or an earlier run have done."""
        if type(event) not in WATCHED:
            return
        if type(event) is e.Sent:
            if self._model.is_design:
                self.evidence.activity.note_message(event.node, event.to)
        elif type(event) is e.Delivered:
            if event.op and (operation := self._model.operations.get(event.op)) is not None:
                self._note_delivery(event.node, operation)
        elif type(event) is e.OpStarted:
            self._note_start(event)
        elif type(event) is e.Stored or type(event) is e.Hinted:
            if (
                history := self.evidence.keys.get(event.key)
            ) is not None:  # Redis clients may write any number
                history.note_copy(event)
        elif type(event) is e.EventsLost or (type(event) is e.Removed and event.why == "flushed"):
            self.evidence.has_gaps = True
        else:
            self.evidence.faults.note_event(event)
            if type(event) is e.NodeReady and self._model.is_design:
                self.evidence.activity.note_start(self.world.stage.file)
            if type(event) is e.NodeReady and not self.history:
                self.evidence.had_data |= event.kept_keys > 0 or self._has_earlier_files()
            elif type(event) is e.NodeLeft and not event.handed_over:  # its copies go with it
                self._lose_disk(event.node, Fault.AMNESIA)

    def _has_earlier_files(self) -> bool:
        """Return whether the cluster goes on from a data folder. Its values may be in any table."""
        if not self.evidence.is_real:
            return False
        from kvlab.world.process.supervisor import ProcessWorld

        return isinstance(self.world, ProcessWorld) and bool(self.world.keys_in_log)

    def _note_delivery(self, node: NodeId, operation: TracedOperation) -> None:
        if (history := self.evidence.keys.get(operation.key)) is None:
            return
        history.servers.add(node)
        if self._model.is_design and operation.kind != "get" and node != operation.via:
            history.keepers.add(node)  # it may save a hint, and no event says so

    def _note_start(self, event: e.OpStarted) -> None:
        is_read = event.kind == "get"
        self.evidence.activity.note_request(event.node)
        if self.evidence.is_real and not self._is_ours((event.key, is_read, event.value)):
            if is_read:
                self._report_incomplete()
            else:
                self.evidence.shared_keys.add(event.key)

    # -- lost disks --------------------------------------------------------------------------------

    async def _keys_on_dead_disks(self) -> dict[NodeId, frozenset[Key] | None]:
        if not self._model.is_design:
            return {}
        written = {
            key for key, one in self.evidence.keys.items() if one.acknowledged or one.unknown or one.running
        }
        # A row such as `disk["count"]` may be about all keys, even if a client has a key of that name.
        written -= {to_bytes(word) for word in string_literals_in(Path(self.world.stage.file))}
        dead = [name for name, node in self._model.nodes.items() if node.state == "down"]
        return {node: await keys_on_disk(self.world, node, written) for node in dead}

    def _note_restart(self, node: NodeId, command: Restart, keys: frozenset[Key] | None) -> None:
        self.evidence.faults.note(at_server(Fault.RESTART, node), self.world.at_ms())
        if command.backup:
            self._lose_disk(node, Fault.BACKUP)
        elif command.empty or not self.world.config.durable:
            self._lose_disk(node, Fault.AMNESIA, keys)

    def _lose_disk(self, node: NodeId, fault: Fault, keys: frozenset[Key] | None = None) -> None:
        """`keys` are the only ones for which the disk had anything, if we know that."""
        stage, now_ms = self.world.stage, self.world.at_ms()
        # Without a ring, each node may have something that it must remember, such as its vote.
        if not (stage.ring or stage.places) or self.evidence.had_data:
            self.evidence.faults.note(at_server(fault, node)._replace(keys=keys), now_ms)
        # A design's coordinator may save a counter, and no event says for which key.
        may_save_more = stage.calls and stage.contexts
        for key, history in self.evidence.keys.items():
            if keys is not None and key not in keys:
                continue
            if node in history.keepers or (may_save_more and node in history.servers):
                history.lose_disk(LostDisk(node, fault, now_ms))
