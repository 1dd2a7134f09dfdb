"""Claims: what a chapter's task demands of one step of its tour. The tour goes on if one doesn't hold."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from kvlab import stages
from kvlab.course.mydb.check_thresholds import CARTS_MAX, MOVED_PERCENT
from kvlab.facts.design.placement import placement_of
from kvlab.facts.stale_replicas import replicas_of, values_on
from kvlab.lab.captions.words import COLUMNS
from kvlab.lab.drawing.format_values import fit
from kvlab.lab.sample_writes import CART
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation

Test = Callable[[Model], bool]


class Claim(NamedTuple):
    name: str  # a few words, for a list
    check: str  # of the task. It shows why the claim doesn't hold
    holds: Test
    applies: Test = lambda _: True  # if not, the step shows nothing about it


def summary(results: Mapping[Claim, bool], *, stopped: str = "") -> str:
    """Return two lines: what has held, and what hasn't. `stopped`: what a step has waited for in vain."""
    held = [claim.name for claim, has_held in results.items() if has_held]
    failed = [claim.name for claim, has_held in results.items() if not has_held]
    if stopped:
        return f"{_listed('Held', held)}\n{fit(f'Stopped: we expected that {stopped}.', COLUMNS)}"
    if not failed:
        return f"{_listed('Held', held)}\nNothing broke on this one day. The checks try much more."
    return f"{_listed('Held', held)}\n{_listed('Broke', failed)}"


def _listed(title: str, names: list[str]) -> str:
    for shown in range(len(names), 0, -1):
        more = f", and {len(names) - shown} more" if shown < len(names) else ""
        if len(line := f"{title}: {', '.join(names[:shown])}{more}.") <= COLUMNS:
            return line
    return f"{title}: nothing."


# -- customers ---------------------------------------------------------------------------------------


def _last(model: Model, kind: str) -> TracedOperation | None:
    return next((op for op in reversed(model.operations.values()) if op.kind == kind and op.outcome), None)


def ends(kind: str, *outcomes: str, at_once: bool = False) -> Test:
    """The last request of this kind has one of these outcomes, and `at_once` has waited for no timeout."""

    def holds(model: Model) -> bool:
        op = _last(model, kind)
        return (
            op is not None
            and op.outcome in outcomes
            and not (at_once and op.took_ms >= model.config.timeout_ms)
        )

    return holds


def is_no_empty_ok(kind: str) -> Test:
    """The last request of this kind has stored or found something, or got no ok. To do nothing is quick."""

    def holds(model: Model) -> bool:
        op = _last(model, kind)
        return op is None or op.outcome != "ok" or bool(op.values if kind == "get" else op.stored_on())

    return holds


def gets_an_ok(name: str, check: str, kind: str, *, at_once: bool = True) -> Claim:
    return Claim(name, check, ends(kind, "ok", at_once=at_once), is_no_empty_ok(kind))


def finds(*values: bytes) -> Test:
    """The last read has found these values, in any order."""

    def holds(model: Model) -> bool:
        op = _last(model, "get")
        return op is not None and op.outcome == "ok" and sorted(op.values) == sorted(values)

    return holds


def misses_no_write(model: Model) -> bool:
    """The last read has given an error, or has neither a missed write nor a wrong value."""
    op = _last(model, "get")
    return op is not None and (op.anomaly is None or op.anomaly.kind in ("went back", "overwritten"))


def finds_the_last_ok(model: Model) -> bool:
    return ends("get", "ok")(model) and misses_no_write(model)


def keeps_its_promise(model: Model) -> bool:
    """A bank gives no old answer. A shop answers each request."""
    is_a_shop = any(
        promise.guarantee == "convergence" for promise in stages.find(model.config.stage).promises
    )
    is_open = all(ends(kind, "ok")(model) for kind in ("get", "put"))
    return model.tally.broken is None and (is_open or not is_a_shop)


# -- servers -----------------------------------------------------------------------------------------


def _having(model: Model, values: tuple[bytes, ...]) -> set[str]:
    return {node for node in model.nodes if sorted(values_on(model, node, CART)) == sorted(values)}


def on_replicas(*values: bytes) -> Test:
    """Exactly the cart's replicas store these values. If the file names none, all servers do."""
    return lambda model: _having(model, values) == set(replicas_of(model, CART) or model.nodes)


def on_first_replica(*values: bytes) -> Test:
    return lambda model: not _having(model, values).isdisjoint(replicas_of(model, CART)[:1])


def first_replica_has_the_answer(model: Model) -> bool:
    op = _last(model, "get")
    return op is not None and on_first_replica(*op.values)(model)


def is_the_only(value: bytes) -> Test:
    """A server stores this value, and none has a sibling next to it."""

    def holds(model: Model) -> bool:
        having = {node for node in model.nodes if value in values_on(model, node, CART)}
        return bool(having) and having == _having(model, (value,))

    return holds


def is_within_the_limit(model: Model) -> bool:
    return all(node.keys == CARTS_MAX for node in model.nodes.values())


def moves_few_carts(model: Model) -> bool:
    placement = placement_of(model)
    if placement is None or placement.new_copies is None:
        return False
    return 100 * placement.new_copies.total() <= MOVED_PERCENT * placement.sample.copies.total()


def believes_the_truth(model: Model) -> bool:
    """Each running server takes exactly the dead ones for dead."""
    return all(
        (node.beliefs.get(name) == "failed") == (peer.state == "down")
        for node in model.nodes.values()
        for name, peer in model.nodes.items()
        if node.state == "up" and peer is not node
    )
