"""Mark the response that violates a guarantee, and show it next to the write that it contradicts."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from kvlab.check.history import Operation
from kvlab.course.breaking import Became, Broken
from kvlab.course.breaking.diagnostics import DIGITS
from kvlab.errors import listed
from kvlab.facts.message_labels import shown, values_shown
from kvlab.game.simulated_cluster import Board
from kvlab.game.view_model import Customer, Picture


def with_the_broken_promise(picture: Picture, board: Board, verdict: Broken) -> Picture:
    """Return the last picture of a game. If the promise has held, that's this one."""
    if verdict.became is not Became.BROKEN:
        return picture
    wronged, broken = _who_and_what(picture, board, verdict)
    names = {name.capitalize() for name in wronged}
    customers = tuple(_blamed(one) if one.name in names else one for one in picture.customers)
    return replace(picture, customers=customers, broken=broken or f"{verdict.sentence}.")


def _who_and_what(picture: Picture, board: Board, verdict: Broken) -> tuple[Sequence[str], str]:
    """Return the customers with a wrong answer, and the contradiction. "": only the verdict can tell it."""
    if (wins := board.level.wins) is not None:
        # Next to an error, a read is the one that must work.
        return wins.errors or wins.refused or list(wins.reads), ""
    if (read := _wrong_read(verdict)) is None:
        return [], _disagreement(picture)
    earlier = _contradicted(verdict, read)
    reader = _customer_with(board, read, earlier)
    return [reader], _contradiction(earlier, read, reader) if earlier else ""


def _wrong_read(verdict: Broken) -> Operation | None:
    reads = [operation for operation in verdict.proof if operation.kind == "get"]
    wrong = verdict.wrong or max(reads, key=lambda read: read.start_ms, default=None)
    return wrong if wrong is not None and wrong.kind == "get" else None


def _contradicted(verdict: Broken, read: Operation) -> Operation | None:
    """Return the write that had its ok before the read, or else the earlier read that has found it."""
    ended = [one for one in verdict.proof if one.before(read)]
    return verdict.missed if verdict.missed in ended else max(ended, key=lambda one: one.end_ms, default=None)


def _customer_with(board: Board, read: Operation, earlier: Operation | None) -> str:
    """Return the customer whose last errand has read the same after `earlier`. "": only the checker has."""
    for name, begun in board.begun.items():
        if not begun or (begun[-1].kind, begun[-1].outcome, begun[-1].values) != ("get", "ok", read.found):
            continue
        if earlier is None or begun[-1].started_ms >= round(earlier.end_ms, DIGITS):
            return name
    return ""


def _contradiction(earlier: Operation, read: Operation, reader: str) -> str:
    found = values_shown(read.found)
    then = f"{reader.capitalize()} read {found}" if reader else f"a later read finds {found}"
    who = earlier.client[0].upper() + earlier.client[1:]
    if who == reader.capitalize():
        then = f"then read {found}"
    if earlier.kind == "get":
        return f"{who} read {values_shown(earlier.found)}, but {then}."
    write = "the delete" if earlier.value is None else shown(earlier.value)
    return f"{who} heard ok for {write}, but {then}."


def _disagreement(picture: Picture) -> str:
    """Say what the replicas have at rest. "": the cards show no difference."""
    holders: dict[str, list[str]] = {}
    for card in picture.servers:
        if card.up and (card.values or card.role == "replica"):
            holders.setdefault(" and ".join(card.values) or "nothing", []).append(card.name)
    parts = [
        f"{listed(names)} {'has' if len(names) == 1 else 'have'} {value}" for value, names in holders.items()
    ]
    return f"{', but '.join(parts)}, forever." if len(parts) > 1 else ""


def _blamed(customer: Customer) -> Customer:
    """Mark the last errand that has ended."""
    last = max(place for place, errand in enumerate(customer.errands) if errand.state in ("ok", "no ok"))
    errands = (
        replace(one, state="wrong") if place == last else one for place, one in enumerate(customer.errands)
    )
    return replace(customer, errands=tuple(errands))
