"""AnomalyReporter: turn what a check has found into an event, with its cause and the contract's ruling."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.check.history import Operation, known_to
from kvlab.facts.operation_requests import requests_of
from kvlab.facts.stale_replicas import copies_of, values_on
from kvlab.messages import NodeId, OpId
from kvlab.monitor.anomalies import missed_write
from kvlab.monitor.causes import CauseFinder
from kvlab.monitor.contract import BY_FAULTS, TEMPORARY, Ruling, Situation, ruling_of
from kvlab.monitor.evidence import Evidence
from kvlab.monitor.fault_log import DATA_LOSS
from kvlab.monitor.key_history import AcknowledgedWrite, BrokenPromise
from kvlab.monitor.overwrites import DEFAULT_CLIENT
from kvlab.monitor.read_check import Finding, ReadCheck, WrongValue
from kvlab.monitor.read_order import client_of
from kvlab.promises import LOST, OWN, Fault
from kvlab.trace.events import PREVIEW, AnomalyFound
from kvlab.trace.operation import TracedOperation


class AnomalyReporter:
    def __init__(self, evidence: Evidence) -> None:
        self._evidence, self._world, self._model = evidence, evidence.world, evidence.model
        self._last_ruling: tuple[Situation, Ruling] | None = None

    def event_for(self, finding: Finding, check: ReadCheck, op: OpId, r: int | None) -> AnomalyFound:
        """Return the event for the read `op`, which has waited for `r` replicas."""
        read, (missed, revived) = check.read, finding.anomaly
        self._evidence.note_held_messages()
        recovery_ms = self._evidence.contract.recovery_ms
        finder = CauseFinder(self._model, check.history, read, missed, check.writes, recovery_ms)
        situation = self._situation(finding, finder, r)
        if finding.kind == "overwritten":
            ruling = self._ruling_on_overwrite(finding, situation)
        else:
            ruling = self._ruling_on_miss(situation, finder)
        if (
            ruling.excuse == "no promise"
            and finding.kind == "missed"
            and self._has_left_session(read, missed)
        ):
            ruling = Ruling("no promise", OWN)
        is_missed = finding.kind == "missed" and revived is None and not situation.is_lost
        return AnomalyFound(
            self._world.at_ms(),
            NodeId(read.via),
            op,
            read.key,
            value=missed.value and missed.value[:PREVIEW],
            writer=client_of(missed),
            revived=revived and revived[:PREVIEW],
            is_lost=situation.is_lost,
            excuse=ruling.excuse,
            detail=ruling.detail,
            kind=finding.kind,
            by=client_of(finding.by) if finding.by else "",
            by_delete=finding.by is not None and finding.by.value is None,
            never_stored=is_missed and finder.was_never_stored() and self._is_reported(finder),
        )

    def event_for_wrong_value(self, wrong: WrongValue, read: Operation, op: OpId) -> AnomalyFound:
        """Return the event for the read `op`. No fault and no setting excuses such a value."""
        return AnomalyFound(
            self._world.at_ms(),
            NodeId(read.via),
            op,
            read.key,
            value=wrong.value[:PREVIEW],
            writer=client_of(wrong.failed_write) if wrong.failed_write else "",
            revived=None,
            is_lost=False,
            excuse="",
            detail="",
            kind="had failed" if wrong.failed_write else "never written",
        )

    def _situation(self, finding: Finding, finder: CauseFinder, r: int | None) -> Situation:
        config, write = self._world.config, finder.history.details_of(finder.missed)
        causes = finder.causes(self._evidence.faults, self._evidence.idle_faults())
        recovered_ms = self._world.at_ms() - finder.recovery_ms
        is_calm = not causes.ongoing and causes.last_ms < recovered_ms
        is_old = finder.missed.end_ms < recovered_ms
        is_lost = finding.kind == "overwritten"
        if finding.kind == "missed" and finding.anomaly.revived is None:
            is_lost = self._is_lost(write, finder, is_settled=is_calm and is_old)
        return Situation(
            config=replace(config, r=r or config.r, w=write.w or config.w),
            faults=(Fault.DELAY, *causes.faults) if self._has_slow_messages else causes.faults,
            ongoing=causes.ongoing,
            has_dead_node=causes.has_dead_node,
            is_lost=is_lost,
            is_settled=is_calm and (is_old or is_lost),
            breaks=finding.breaks,
        )

    @property
    def _has_slow_messages(self) -> bool:
        return self._world.has_service_time or self._world.config.zone_delay_ms > 0

    def _is_lost(self, write: AcknowledgedWrite, finder: CauseFinder, *, is_settled: bool) -> bool:
        """Return whether a read of all servers, dead or alive, would miss this write too."""
        model, missed, read = self._model, write.operation, finder.read
        if any(missed.value in values_on(model, node, read.key) for node in model.nodes):
            return False  # the usual case, and the quickest to tell
        copies = copies_of(model, read.key).stored
        if not (self._is_reported(finder) and all(copy.known for copy in copies)):
            return False
        if self._may_still_arrive(write, is_settled=is_settled):
            return False
        later = [one for one in finder.writes if not one.before(missed)]
        if any(one.value is None or one.mortal or len(one.value) > PREVIEW for one in later):
            return False
        everywhere = replace(read, found=tuple({value for copy in copies for value in copy.values}))
        return missed_write(everywhere, known_to(read, finder.writes)) is missed

    def _is_reported(self, finder: CauseFinder) -> bool:
        """Return whether the nodes have reported what they did with the missed write."""
        traced = finder.traced(finder.missed)
        may_lack_events = self._evidence.may_lack_events(finder.missed, finder.read)
        return not may_lack_events or (traced is not None and _was_ignored(traced))

    def _may_still_arrive(self, write: AcknowledgedWrite, *, is_settled: bool) -> bool:
        """Return whether the write may be in the network, at a paused node, in a log, or among hints."""
        model, stage = self._model, self._world.stage
        if any(link.loss < 1 for link in model.links.values()) or self._evidence.faults.holds_messages:
            return True
        if any(node.state in ("paused", "starting") for node in model.nodes.values()):
            return True
        traced = model.operations.get(write.op)
        may_wait = (stage.calls or stage.journal) and not (traced and traced.stored_on())
        return not is_settled and (may_wait or self._has_slow_messages)

    def _ruling_on_overwrite(self, finding: Finding, situation: Situation) -> Ruling:
        """Name the wrong clock if it has let an earlier write win, and no promise covers that."""
        ruling, promises = self._ruling(situation), self._evidence.contract.promises
        is_by_a_clock = finding.anomaly.revived is not None and Fault.SKEW in situation.faults
        is_covered = any(Fault.SKEW in (one.under or ()) for one in promises if one.guarantee == LOST)
        if ruling.excuse == "no promise" and is_by_a_clock and not is_covered:
            return Ruling("fault", Fault.SKEW)
        return ruling

    def _ruling_on_miss(self, situation: Situation, finder: CauseFinder) -> Ruling:
        """Return the contract's ruling, unless we know that its reason isn't the cause."""
        ruling, history, missed = self._ruling(situation), finder.history, finder.missed
        if not ruling.excuse:
            history.broken = BrokenPromise(missed, situation.breaks, ruling)
            return ruling
        broken = history.broken
        if (
            broken
            and (broken.write, broken.breaks) == (missed, situation.breaks)
            and ruling.excuse in BY_FAULTS
        ):
            return broken.ruling  # it was missed before this fault began
        if ruling == ("fault", Fault.DEATH) and situation.is_lost and DATA_LOSS in finder.lost_memories():
            return Ruling("fault", DATA_LOSS)  # it took more than one dead server
        if ruling.excuse in TEMPORARY and situation.is_lost and (erased := finder.lost_memories()):
            return self._ruling(replace(situation, faults=(*situation.faults, *erased)))
        return ruling

    def _has_left_session(self, read: Operation, missed: Operation) -> bool:
        """Return whether read-your-writes would cover this read, if its client had kept its coordinator."""
        contract = self._evidence.contract
        is_own = (client_of(read) or DEFAULT_CLIENT) == (client_of(missed) or DEFAULT_CLIENT)
        is_promised = contract.has_sessions and contract.makes(OWN, self._world.config)
        return is_promised and is_own and read.via != missed.via

    def _ruling(self, situation: Situation) -> Ruling:
        """Return the contract's ruling. Under a load, most anomalies have the situation of the one before."""
        if self._last_ruling is None or self._last_ruling[0] != situation:
            self._last_ruling = situation, ruling_of(self._evidence.contract, situation)
        return self._last_ruling[1]


def _was_ignored(write: TracedOperation) -> bool:
    """Return whether each server has answered without storing it. A node's events arrive in order."""
    has_replies = all(one.replied_ms is not None for one in requests_of(write) if not one.local)
    return bool(write.outcome) and has_replies and not write.stored_on()
