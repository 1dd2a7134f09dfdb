"""Check a level's own win condition, if no guarantee of `kvlab.check` expresses its goal."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from kvlab.course.breaking.attempt import Became, Broken
from kvlab.facts.message_labels import values_shown
from kvlab.facts.server_status import servers_of
from kvlab.facts.stale_replicas import copies_of
from kvlab.game.level import Wins
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation

PROMISE = "the level's promise"

Begun = Mapping[str, Sequence[TracedOperation]]
"""The errands of each customer so far."""


def verdict_on(wins: Wins, model: Model, begun: Begun, *, is_over: bool) -> Broken:
    """Say whether the aim is reached. Reads count only when the game `is_over`."""
    wronged = next(_living_but_failed(model), None) if wins.marked_as_failed else None
    if wins.marked_as_failed and wronged is None:
        return Broken(Became.HELD, "no living server is marked as failed")
    if wins.unnoticed_s:
        wronged = next(_dead_but_unnoticed(model, wins.unnoticed_s), None)
        if wronged is None:
            return Broken(Became.HELD, f"no death has stayed unnoticed for {wins.unnoticed_s} seconds")
    for customer in wins.refused:
        if all(errand.outcome in ("", "ok") for errand in begun[customer]):
            return Broken(Became.ASTRAY, f"for the goal, {customer.capitalize()} must get no ok")
    for customer in wins.lost:
        if not _has_lost_a_write(begun[customer], model):
            return Broken(Became.ASTRAY, f"for the goal, a write of {customer.capitalize()} must get lost")
    for customer in (*wins.reads, *wins.errors):
        wanted = wins.reads.get(customer)
        if not is_over or not _ends_with(begun[customer], wanted):
            what = "get an error" if wanted is None else f"read {wanted}"
            return Broken(Became.ASTRAY, f"for the goal, {customer.capitalize()} must {what}")
        for writer in wins.after_ok:
            if not _has_heard_ok(begun[writer], before=begun[customer][-1]):
                return Broken(Became.ASTRAY, f"for the goal, {writer.capitalize()} must hear ok first")
    return Broken(Became.BROKEN, wronged or wins.broken.rstrip("."))


def _ends_with(errands: Sequence[TracedOperation], wanted: str | None) -> bool:
    """Return whether the last errand is a read of this value. None: one that got an error."""
    if not errands or errands[-1].kind != "get" or not errands[-1].outcome:
        return False
    return wanted == (values_shown(errands[-1].values) if errands[-1].outcome == "ok" else None)


def _has_heard_ok(errands: Sequence[TracedOperation], before: TracedOperation) -> bool:
    written = [errand for errand in errands if errand.kind != "get" and errand.outcome == "ok"]
    return any(round(write.started_ms + write.took_ms, 3) <= before.started_ms for write in written)


def _has_lost_a_write(errands: Sequence[TracedOperation], model: Model) -> bool:
    """Return whether no living server has the last value for which this customer has heard ok."""
    written = [errand for errand in errands if errand.kind == "put" and errand.outcome == "ok"]
    if not written:
        return False
    changes = [one for one in model.operations.values() if one.kind != "get" and one.key == written[-1].key]
    if changes[-1] is not written[-1]:  # a later write may have replaced it
        return False
    for server in servers_of(model, copies_of(model, written[-1].key)):
        if written[-1].value in set(server.values).union(*(hint.values for hint in server.hints)):
            return False
    return True


def _living_but_failed(model: Model) -> Iterator[str]:
    """Yield sentences. The server that most others have marked comes first: it marks all of them, too."""
    living = [node for node in model.nodes.values() if node.state == "up"]
    markers = {
        node.node: [other.node for other in living if other.beliefs.get(node.node) == "failed"]
        for node in living
    }
    for name in sorted(markers, key=lambda name: -len(markers[name])):
        if markers[name]:
            yield f"{name} is alive, but {markers[name][0]} has marked it as failed"


def _dead_but_unnoticed(model: Model, seconds: int) -> Iterator[str]:
    """Yield sentences."""
    living = [node for node in model.nodes.values() if node.state == "up"]
    for name, node in model.nodes.items():
        if node.gone_ms is not None and round(model.at_ms - node.gone_ms) >= 1000 * seconds:
            for other in living:
                if other.beliefs.get(name) != "failed":
                    yield f"{name} died {seconds} seconds ago, but {other.node} hasn't marked it as failed"
