"""Say what the picture of the quorums shows: which replicas counted, and whether a read met the write."""

from __future__ import annotations

from kvlab import stages
from kvlab.facts.quorum_overlap import Consistency, Group, consistency_of, group_of, overlap_of, quorums_of
from kvlab.facts.server_phrases import names, they
from kvlab.lab.captions.outcome import outcome
from kvlab.lab.captions.words import client, contents, fitted, thing
from kvlab.lab.sample_writes import CART
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation

PROMISES: dict[Consistency, str] = {
    "weak": "R + W > N is false, so a read can miss a write. That's weak.",
    "eventual": "R + W > N is false, so a read can miss a write. That's weak, or eventual with repair.",
    "overlap": "R + W > N, so a read meets the last ok. To be strong, reads must also write back.",
    "strong": "R + W > N, and reads write back. That's strong.",
}


def numbers(model: Model) -> str:
    """Say how many replicas the next requests wait for. In stage 5, say what that promises."""
    quorums = quorums_of(model)
    waits = f"Writes wait for W = {quorums.w} of N = {quorums.n} replicas, reads for R = {quorums.r}."
    if stages.find(model.config.stage).contexts:
        return waits
    return f"{waits} {PROMISES[consistency_of(model.config, quorums)]}"


def counted(model: Model, op: TracedOperation) -> str:
    """Describe an operation that has ended, by the answers that counted."""
    group, usual = group_of(model, op), outcome(model, op)
    if op.kind == "get" and op.error == "QuorumNotReached":
        answers = "answer" if group.needs == 1 else "answers"
        return fitted(f"{usual} A read needs R = {group.needs} {answers}.", usual)
    if op.anomaly is not None and op.anomaly.kind != "missed":
        return usual
    if op.anomaly is not None:
        overlap = overlap_of(model, op.key)
        has_no_overlap = overlap.read is not None and overlap.read.op is op and overlap.both == ()
        return (
            fitted(f"{usual.removesuffix('.')}: no replica is in both.", usual) if has_no_overlap else usual
        )
    if op.outcome != "ok" or len(group.counted) < group.needs:  # or events were lost
        return usual
    return _read(model, group) if op.kind == "get" else _write(model, group)


def last_request(model: Model, since_ms: float) -> str:
    """Describe the last request, if it began since this time and has ended. Otherwise return ""."""
    op = next(reversed(model.operations.values()), None)
    return counted(model, op) if op is not None and op.outcome and op.started_ms >= since_ms else ""


def _write(model: Model, write: Group) -> str:
    said = f"{client(write.op)} hears ok as soon as {they(write.counted, 'has', 'have')} confirmed."
    late = f" {they(write.late, 'was', 'were')} too late to count." if write.late else ""
    heard = (*write.counted, *write.late)
    silent = [node for node in overlap_of(model, write.op.key).replicas if node not in heard]
    missing = f" No confirmation has come from {names(silent)}." if silent else ""
    return fitted(f"{said}{late}{missing}", said)


def _read(model: Model, read: Group) -> str:
    op, overlap = read.op, overlap_of(model, read.op.key)
    write, both = overlap.write, overlap.both
    gets = f"{client(op)} gets {contents(op.values)}" + (f" for {thing(op.key)}" if op.key != CART else "")
    answered = f"{names(read.counted)} answered the read"
    if write is None or both is None or overlap.read is None or overlap.read.op is not op:
        return f"{gets}: {answered}."
    if op.values != (() if write.op.value is None else (write.op.value,)):
        gets += ", not the last write"
    groups = f"{gets}. {names(write.counted)} confirmed the write, and {answered}"
    said = f"{groups}: {they(both, 'is', 'are') if both else 'no replica is'} in both."
    repaired = f" The read repaired {names(op.repaired())}." if op.repaired() else ""
    return fitted(f"{said}{repaired}", said, f"{gets}.")
