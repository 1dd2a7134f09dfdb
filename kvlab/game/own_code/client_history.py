"""List each client's requests, up to any position in a recorded run."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kvlab.check.history import Operation
from kvlab.explain.analysis.contradiction import node_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.events.node_state import Position
from kvlab.explain.recording.steps import StepOrder, StepPhase
from kvlab.explain.text.client_names import CUSTOMER
from kvlab.facts.message_labels import shown, values_shown
from kvlab.game.view_model import Customer, Errand

ERRANDS_SHOWN = 2
"""For each customer: the last ones. Those that contradict each other are there besides."""
CUSTOMERS_SHOWN = 3
"""Likewise: those that were active last."""


class _Client(NamedTuple):
    name: str
    node: str
    """Tells apart the clients that have no name."""


class Customers:
    """The clients have the same names as in the check's report."""

    def __init__(self, findings: Findings) -> None:
        self._findings = findings
        ops = [op for op in findings.report.history if findings.is_followed(op.key)]
        ops = sorted(
            (op for op in ops if op.start_ms <= findings.record.until_ms), key=lambda op: op.start_ms
        )
        self._ops = [(op, _client_of(op, findings), findings.steps_of(op)) for op in ops]

    def at(self, position: Position) -> tuple[Customer, ...]:
        errands: dict[_Client, list[tuple[Operation, Errand]]] = {}
        for op, client, steps in self._ops:
            has_begun, has_ended = op.start_ms <= position.ms, op.end_ms <= position.ms
            if steps:  # the time alone can't say it
                has_begun = steps[0].index <= position.order.step
                has_ended &= StepOrder(steps[-1].last_index, StepPhase.ANSWER) <= position.order
            if has_begun:
                errands.setdefault(client, []).append((op, self._errand(op, has_ended)))
        proof = self._findings.ops
        needed = {client for client, own in errands.items() if any(op in proof for op, _ in own)}
        ranked = sorted(errands, key=lambda client: (client in needed, errands[client][-1][0].start_ms))
        clients = needed | {*ranked[-CUSTOMERS_SHOWN:]}
        return tuple(Customer(one.name, _last(own, proof)) for one, own in errands.items() if one in clients)

    def _errand(self, op: Operation, has_ended: bool) -> Errand:
        where = f"at {node_of(op)}" if op.key == self._findings.key else f"({shown(op.key)})"
        if not has_ended:
            return Errand(f"{_doing(op)} {where}: waits", "waiting")
        if op == self._findings.wrong:
            return Errand(f"{_done(op)} {where}", "wrong")
        return Errand(f"{_done(op)} {where}", "ok" if op.outcome == "ok" else "no ok")


def _client_of(op: Operation, findings: Findings) -> _Client:
    name = findings.people.of(op)
    return _Client(name, node_of(op) if name == CUSTOMER else "")


def _last(errands: Sequence[tuple[Operation, Errand]], proof: Sequence[Operation]) -> tuple[Errand, ...]:
    """If some are left out, give the others their numbers, so that the gap shows."""
    kept = {
        number: errand
        for number, (op, errand) in enumerate(errands, start=1)
        if op in proof or number > len(errands) - ERRANDS_SHOWN
    }
    if len(kept) == len(errands):
        return tuple(kept.values())
    return tuple(Errand(f"{errand.text} (no. {number})", errand.state) for number, errand in kept.items())


def _doing(op: Operation) -> str:
    return {"get": "reads", "delete": "deletes"}.get(op.kind, f"writes {_written(op)}")


def _done(op: Operation) -> str:
    if op.kind == "get":
        return f"read {values_shown(op.found)}" if op.outcome == "ok" else "got an error"
    is_written = op.outcome == "ok" and not op.mismatch
    return f"{'heard' if is_written else 'got no'} ok for {_written(op)}"


def _written(op: Operation) -> str:
    return "the delete" if op.value is None else shown(op.value)
