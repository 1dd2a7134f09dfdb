"""Turn what a scenario or a node has reported into a violation."""

from __future__ import annotations

from kvlab.check.history import Operation
from kvlab.explain import violation as v
from kvlab.explain.analysis.contradiction import node_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.recording.value_snapshots import is_whole
from kvlab.script.conditions import Existed, GetIs, HeldIs, KeysAre, ResultIs, Sees
from kvlab.script.noderef import NodeName
from kvlab.script.step_result import StepFailure
from kvlab.trace import events
from kvlab.usercode.load_file import PieceError, shortened


def crash_of(error: PieceError | events.NodeFault, *, is_endless: bool = False) -> v.Crash:
    if isinstance(error, PieceError):
        return v.Crash(error=error.what, line=error.line, is_endless=is_endless)
    what = error.error.removeprefix(str(PieceError(error.file, error.line, "")))
    return v.Crash(node=error.node, error=what, line=error.line, at_ms=error.at_ms, is_endless=is_endless)


def violation_of(failure: StepFailure) -> v.BrokenPromise | v.FailedExpectation:
    if failure.verdict is None:
        return v.FailedExpectation(expected=failure.expected, found=shortened(failure.found))
    operations = tuple(shortened(str(operation)) for operation in failure.witness)
    return v.BrokenPromise(
        key=v.text(failure.key),
        promise=failure.expected,
        reason=shortened(failure.reason),
        operations=operations,
    )


def refined(violation: v.Violation, findings: Findings) -> v.Violation:
    """Say more exactly what a line has found, now that we have a record of its run."""
    if not isinstance(violation, v.FailedExpectation):
        return violation
    key, wrong = v.text(findings.key), findings.wrong
    match findings.condition:
        case GetIs() | ResultIs(op="=", what="ok") if wrong is not None and wrong.outcome != "ok":
            return _no_answer(findings, wrong) or violation
        case GetIs(op=op, values=values) if wrong is not None:
            allowed = (v.texts(values),) if op == "=" else ()
            return v.WrongRead(key=key, node=node_of(wrong), found=v.texts(wrong.found), allowed=allowed)
        case Existed("=", answer) if wrong is not None and wrong.outcome == "ok":
            expected = f"{answer.capitalize()} from `delete` at {node_of(wrong)}"
            return v.FailedExpectation(expected=expected, found=violation.found.capitalize())
        case HeldIs(node=NodeName(name=node), op="=", values=values) if _runs(findings, node):
            row = findings.state(findings.end)[node].get(findings.place, ())
            found = tuple(sorted({*row})) if isinstance(row, tuple) and is_whole(row) else (row,)
            if all(type(value) is str for value in found):
                found = v.texts(value.encode(errors="surrogateescape") for value in found)
                return v.WrongCopy(key=key, node=node, found=found, expected=v.texts(values))
        case KeysAre(NodeName(name=node), "=", count) if _runs(findings, node):
            rows = [one for one in findings.state(findings.end)[node] if one.place == "store"]
            if len(rows) != count:
                return v.WrongKeyCount(node=node, found=len(rows), expected=count)
        case Sees(NodeName(name=node), NodeName(name=peer), "=", belief) if _runs(findings, node):
            is_true = (belief == "alive") == _runs(findings, peer)  # the line itself may be wrong
            if is_true and belief != "suspect":
                return v.WrongBelief(node=node, peer=peer, believes_alive=belief != "alive")
    return violation


def _no_answer(findings: Findings, op: Operation) -> v.NoAnswer | None:
    if (served := findings.served(op)) is None or served.ended is None:
        return None
    return v.NoAnswer(
        key=v.text(op.key),
        node=node_of(op),
        client=findings.people.given_name(op),
        request=op.verb,
        outcome=str(op.outcome),
        reason=shortened(served.ended.text),
    )


def _runs(findings: Findings, node: str) -> bool:
    return node in findings.nodes and node not in findings.down(findings.end)
